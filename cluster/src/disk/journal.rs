//! Tracks directory changes that are not durable yet.
//!
//! An fsync of a directory makes all earlier changes to that directory durable, and no others.
//! There are three exceptions: a rename across directories, the removal of one of several hard
//! links, and the removal of a directory. When one of these becomes durable, so do all changes
//! before it. Otherwise a file could vanish from both places, which no journaling file system
//! allows.
//!
//! A power failure may also keep any other change. That needs only the earlier changes of its names.
//! If it moves a file, it needs those of the file and of all directories too.

use std::collections::BTreeSet;
use std::ffi::OsString;

use crate::selection::Lost;

/// An inode number.
pub(super) type Ino = u64;

/// A name in a directory.
pub(super) type Name = (Ino, OsString);

/// One change of one directory, or of two.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Change {
    /// A name was added.
    Added {
        /// The name.
        at: Name,
        /// The inode that it refers to.
        ino: Ino,
    },
    /// A name was removed. The file is kept under another name, hidden from the node.
    Removed {
        /// The name.
        at: Name,
        /// The inode that it referred to.
        ino: Ino,
        /// The file's name in the `kept` folder.
        kept: OsString,
    },
    /// A file was renamed.
    Renamed {
        /// The name before.
        from: Name,
        /// The name after.
        to: Name,
        /// The renamed inode.
        ino: Ino,
        /// The inode that the rename replaced, and its name in the `kept` folder.
        replaced: Option<(Ino, OsString)>,
    },
}

impl Change {
    /// Whether it changed this directory.
    fn touches(&self, dir: Ino) -> bool {
        self.names().iter().any(|name| name.0 == dir)
    }

    fn names(&self) -> [&Name; 2] {
        match self {
            Change::Added { at, .. } | Change::Removed { at, .. } => [at, at],
            Change::Renamed { from, to, .. } => [from, to],
        }
    }

    /// Returns the file or directory whose name it changed.
    pub(crate) fn ino(&self) -> Ino {
        match self {
            Change::Added { ino, .. }
            | Change::Removed { ino, .. }
            | Change::Renamed { ino, .. } => *ino,
        }
    }

    /// Returns the name of the file kept to undo this change, if any.
    pub(crate) fn kept(&self) -> Option<&OsString> {
        match self {
            Change::Added { .. } => None,
            Change::Removed { kept, .. } => Some(kept),
            Change::Renamed { replaced, .. } => replaced.as_ref().map(|(_, kept)| kept),
        }
    }
}

/// The changes that are not durable, in order.
#[derive(Debug, Default)]
pub(super) struct Journal {
    changes: Vec<Pending>,
}

#[derive(Debug)]
struct Pending {
    /// Its place among all changes of the disk.
    number: u64,
    change: Change,
    is_of_directory: bool,
    /// Whether making this change durable also makes all earlier changes durable.
    is_barrier: bool,
}

impl Journal {
    pub(crate) fn push(
        &mut self,
        number: u64,
        change: Change,
        is_of_directory: bool,
        is_barrier: bool,
    ) {
        self.changes.push(Pending {
            number,
            change,
            is_of_directory,
            is_barrier,
        });
    }

    pub(crate) fn numbers(&self) -> impl Iterator<Item = u64> {
        self.changes.iter().map(|pending| pending.number)
    }

    pub(crate) fn get(&self, number: u64) -> Option<&Change> {
        let place = (self.changes).binary_search_by_key(&number, |pending| pending.number);
        Some(&self.changes[place.ok()?].change)
    }

    pub(crate) fn len(&self) -> usize {
        self.changes.len()
    }

    /// Records a successful directory fsync. Returns the changes that became durable, in order.
    pub(crate) fn commit(&mut self, dir: Ino) -> Vec<Change> {
        let whole = self
            .changes
            .iter()
            .rposition(|pending| pending.is_barrier && pending.change.touches(dir))
            .map_or(0, |last| last + 1);
        let mut number = 0;
        let durable = self.changes.extract_if(.., |pending| {
            number += 1;
            number <= whole || pending.change.touches(dir)
        });
        durable.map(|pending| pending.change).collect()
    }

    /// Makes a file's name durable, and all earlier changes with it. Returns those, in order.
    pub(crate) fn commit_name(&mut self, file: Ino) -> Vec<Change> {
        let names_it = |pending: &Pending| match pending.change {
            Change::Added { ino, .. } | Change::Renamed { ino, .. } => ino == file,
            Change::Removed { .. } => false,
        };
        let count = self
            .changes
            .iter()
            .rposition(names_it)
            .map_or(0, |last| last + 1);
        self.changes
            .drain(..count)
            .map(|pending| pending.change)
            .collect()
    }

    /// Removes and returns the changes up to this number, in order, to be committed or undone.
    pub(crate) fn take_up_to(&mut self, number: u64) -> Vec<Change> {
        let count = (self.changes).partition_point(|pending| pending.number <= number);
        let taken = self.changes.drain(..count);
        taken.map(|pending| pending.change).collect()
    }

    /// Makes all changes durable that are not lost. Returns them, in order.
    pub(crate) fn commit_all_but(&mut self, lost: &Lost) -> Vec<Change> {
        let kept = (self.changes).extract_if(.., |pending| !lost.contains_key(&pending.number));
        kept.map(|pending| pending.change).collect()
    }

    /// Takes each change out of `lost` that a later one needs which is not lost.
    pub(crate) fn keep_needed(&self, lost: &mut Lost) {
        let (mut names, mut moved, mut needs_all) = (BTreeSet::new(), BTreeSet::new(), false);
        for pending in self.changes.iter().rev() {
            let change = &pending.change;
            if needs_all
                || change.names().iter().any(|name| names.contains(name))
                || moved.contains(&change.ino())
                || pending.is_of_directory && !moved.is_empty()
            {
                lost.remove(&pending.number);
            }
            if !lost.contains_key(&pending.number) {
                names.extend(change.names());
                moved.extend(pending.is_barrier.then_some(change.ino()));
                needs_all |= pending.is_barrier && pending.is_of_directory;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn added(dir: Ino, name: &str) -> Change {
        Change::Added {
            at: (dir, name.into()),
            ino: 9,
        }
    }

    fn renamed(from: Ino, to: Ino) -> Change {
        Change::Renamed {
            from: (from, "x".into()),
            to: (to, "y".into()),
            ino: 9,
            replaced: None,
        }
    }

    #[test]
    fn a_directory_fsync_commits_its_changes_and_all_before_a_barrier() {
        let journal = || {
            let mut journal = Journal::default();
            journal.push(1, added(1, "a"), false, false);
            journal.push(2, added(2, "b"), false, false);
            journal.push(3, renamed(2, 3), false, true);
            journal.push(4, added(1, "c"), false, false);
            journal.push(5, added(3, "d"), false, false);
            journal
        };
        let rows = [
            (1, vec![added(1, "a"), added(1, "c")], 3),
            (2, vec![added(1, "a"), added(2, "b"), renamed(2, 3)], 2),
            (
                3,
                vec![added(1, "a"), added(2, "b"), renamed(2, 3), added(3, "d")],
                1,
            ),
            (4, vec![], 5),
        ];
        for (dir, expected, left) in rows {
            let mut journal = journal();
            assert_eq!(journal.commit(dir), expected, "directory {dir}");
            assert_eq!(journal.len(), left);
            assert_eq!(journal.commit(dir), []);
        }
    }
}
