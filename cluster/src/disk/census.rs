//! What a node does to its files: how often each kind of operation occurs, and whether an awaited
//! one did.

use std::collections::BTreeMap;

use faults::target::{Census, FileAccess, FileOperation};

use super::pattern::{kind_of, selects};

/// The most kinds that are counted. Only names that [`kind_of`] fails to generalise come near it.
const KINDS_MAX: usize = 128;

#[derive(Debug, Default)]
pub(super) struct Activity {
    census: Census,
    /// The awaited operations, and whether each has occurred since it was last asked for.
    awaited: BTreeMap<FileAccess, bool>,
}

impl Activity {
    /// Notes an operation on these paths. The last of them names its kind.
    pub(crate) fn note(&mut self, operation: FileOperation, paths: &[String]) {
        for (access, has_occurred) in &mut self.awaited {
            *has_occurred |= selects(access, operation, paths).is_some();
        }
        // A crash at a read leaves the same files as a crash before the next change.
        let Some(path) = paths.last().filter(|_| operation != FileOperation::Read) else {
            return;
        };
        let kind = FileAccess::new(operation, kind_of(path));
        if self.census.len() < KINDS_MAX || self.census.contains_key(&kind) {
            *self.census.entry(kind).or_default() += 1;
        }
    }

    /// Returns the counts, and begins anew.
    pub(crate) fn take_census(&mut self) -> Census {
        std::mem::take(&mut self.census)
    }

    /// Returns whether such an operation occurred since the previous call for it.
    pub(crate) fn has_seen(&mut self, access: &FileAccess) -> bool {
        self.awaited.insert(access.clone(), false) == Some(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_kinds_are_counted_on_when_the_census_is_full() {
        let mut activity = Activity::default();
        for length in 1..=2 * KINDS_MAX {
            activity.note(FileOperation::Create, &["x".repeat(length)]);
            activity.note(
                FileOperation::Rename,
                &["new".into(), format!("{length}.log")],
            );
            activity.note(FileOperation::Read, &["log".into()]);
        }
        let census = activity.take_census();
        let renames = census[&"rename #.log".parse().unwrap()];
        assert_eq!((census.len(), renames), (KINDS_MAX, 2 * KINDS_MAX as u64));
        assert!(census.keys().all(|it| it.operation != FileOperation::Read));
        assert!(activity.take_census().is_empty());
    }
}
