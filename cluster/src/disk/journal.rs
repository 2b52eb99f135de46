//! Tracks directory changes that are not durable yet.
//!
//! An fsync of a directory makes all earlier changes to that directory durable, and no others.
//! There are three exceptions: a rename across directories, the removal of one of several hard
//! links, and the removal of a directory. When one of these becomes durable, so do all changes
//! before it. Otherwise a file could vanish from both places, which no journaling file system
//! allows.

use std::ffi::OsString;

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
        match self {
            Change::Added { at, .. } | Change::Removed { at, .. } => at.0 == dir,
            Change::Renamed { from, to, .. } => from.0 == dir || to.0 == dir,
        }
    }

    /// Returns the name of the file kept to undo this change, if any.
    pub fn kept(&self) -> Option<&OsString> {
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
    change: Change,
    /// Whether making this change durable also makes all earlier changes durable.
    is_barrier: bool,
}

impl Journal {
    pub fn push(&mut self, change: Change, is_barrier: bool) {
        self.changes.push(Pending { change, is_barrier });
    }

    pub fn len(&self) -> usize {
        self.changes.len()
    }

    /// Records a successful directory fsync. Returns the changes that became durable, in order.
    pub fn commit(&mut self, dir: Ino) -> Vec<Change> {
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
    pub fn commit_name(&mut self, file: Ino) -> Vec<Change> {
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

    /// Removes and returns all changes, in order, to be committed or undone.
    pub fn take(&mut self) -> Vec<Change> {
        let all = std::mem::take(&mut self.changes);
        all.into_iter().map(|pending| pending.change).collect()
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
            journal.push(added(1, "a"), false);
            journal.push(added(2, "b"), false);
            journal.push(renamed(2, 3), true);
            journal.push(added(1, "c"), false);
            journal.push(added(3, "d"), false);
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
