//! What each sync makes durable, under each model of a file system (docs/disk-faults.md).

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::time::{SystemTime, UNIX_EPOCH};

use faults::target::DiskModel;
use nix::errno::Errno;
use serde::{Deserialize, Serialize};

use super::files::Files;
use super::journal::Ino;
use super::recording::Edit;
use super::tree::{FileKind, ROOT};
use super::unsynced::Unsynced;

/// A write with O_DSYNC looks at each unsynced change of its file. Above this many, it syncs them all.
const CHANGES_BESIDE_DSYNC_MAX: usize = 1_024;

/// The resolution of modification times, in a kernel with the usual 250 ticks a second.
const TICK_MS: u128 = 4;

/// What a sync is to make durable.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) enum Extent {
    /// A file or a folder.
    One(Ino),
    /// A file's data from `start` to `end`. For an fdatasync that is all of it.
    Part {
        ino: Ino,
        start: u64,
        end: u64,
        /// Whether the inode is synced too, as with O_SYNC.
        has_inode: bool,
    },
    Disk,
}

impl Extent {
    /// Returns what an fsync or fdatasync covers. `written` is set if it completes a synchronous write.
    pub(crate) fn of(ino: Ino, written: Option<Range<u64>>, is_data_only: bool) -> Self {
        let Range { start, end } = written.unwrap_or(0..u64::MAX);
        Extent::Part {
            ino,
            start,
            end,
            has_inode: !is_data_only,
        }
    }
}

impl Files {
    /// Makes a part of the disk durable, except for what a failed sync has stranded.
    pub(crate) fn sync_extent(&mut self, extent: Extent) -> Result<(), Errno> {
        self.record(&Edit::Sync(extent), &[]);
        self.synced_after = self.changes;
        match extent {
            Extent::One(ino) => self.sync(ino),
            Extent::Part {
                ino,
                start,
                end,
                has_inode,
            } => self.sync_part(ino, start..end, has_inode),
            Extent::Disk => {
                self.sync_names();
                let mut files = self.covered(extent);
                // A removed file may be gone from the real folder before the kernel forgets it.
                files.retain(|ino| self.tree.has_name(*ino));
                files.into_iter().try_for_each(|ino| self.sync(ino))
            }
        }
    }

    /// Makes a file's writes durable, or a directory's entries.
    pub(crate) fn sync(&mut self, ino: Ino) -> Result<(), Errno> {
        if self.tree.kind(ino)? != FileKind::Directory {
            return self.sync_part(ino, 0..u64::MAX, true);
        }
        if self.model == DiskModel::Strict {
            let durable = self.journal.commit(ino);
            self.made_durable(durable);
        } else {
            self.sync_names();
        }
        Ok(())
    }

    fn sync_part(&mut self, ino: Ino, range: Range<u64>, has_inode: bool) -> Result<(), Errno> {
        let is_ext4 = self.model == DiskModel::Ext4;
        if is_ext4 {
            self.note_writeback(ino, &range);
            let inode = self.tree.inode(ino).ok_or(Errno::ESTALE)?;
            let resized_at = (self.unsynced.get(&ino)).map_or(0, |file| file.resized_at(range.end));
            let changed_at = if has_inode { inode.changed_at } else { 0 };
            let number = inode.made_at.max(resized_at).max(changed_at);
            self.commit_journal(number);
        } else if self.model == DiskModel::Ordered {
            self.sync_names();
        }
        if !self.unsynced.contains_key(&ino) {
            return Ok(());
        }
        let size = self.size(ino)?;
        self.update_unsynced(ino, |unsynced| {
            let is_whole = range.end == u64::MAX || unsynced.len() > CHANGES_BESIDE_DSYNC_MAX;
            if is_whole {
                return unsynced.commit(size);
            }
            unsynced.commit_range(range.start..range.end.min(size));
        });
        Ok(())
    }

    /// Makes all directory changes durable.
    pub(super) fn sync_names(&mut self) {
        self.commit_flushes(u64::MAX);
        self.commit_journal(self.changes);
    }

    /// Makes the directory changes up to this number durable, and on ext4 the truncations and flushes too.
    fn commit_journal(&mut self, number: u64) {
        let durable = self.journal.take_up_to(number);
        self.made_durable(durable);
        self.commit_flushes(number);
        if self.model == DiskModel::Ext4 && self.truncated_at.min(number) > self.committed_at {
            for ino in Vec::from_iter(self.unsynced.keys().copied()) {
                self.update_unsynced(ino, |unsynced| unsynced.commit_truncations(number));
            }
        }
        self.committed_at = self.committed_at.max(number);
    }

    fn commit_flushes(&mut self, number: u64) {
        let count = self.flushes_before(number).len();
        let last = self.flushes.drain(..count).map(|it| (it.ino, it.after));
        for (ino, after) in BTreeMap::from_iter(last) {
            self.update_unsynced(ino, |unsynced| unsynced.commit_up_to(after));
        }
    }

    /// Lets `commit` make some of a file's changes durable, and frees their memory.
    pub(super) fn update_unsynced(&mut self, ino: Ino, commit: impl FnOnce(&mut Unsynced)) {
        if let Some(mut unsynced) = self.unsynced.remove(&ino) {
            self.held_bytes = self.held_bytes.saturating_sub(unsynced.held_bytes());
            commit(&mut unsynced);
            if !unsynced.is_empty() {
                self.held_bytes += unsynced.held_bytes();
                self.unsynced.insert(ino, unsynced);
            }
        }
    }

    /// Notes that a file is written now. ext4 changes its inode for that at most once in each tick.
    pub(crate) fn update_modification_time(&mut self, ino: Ino) {
        if self.model == DiskModel::Ext4 {
            let now = SystemTime::now().duration_since(UNIX_EPOCH);
            let tick = now.unwrap_or_default().as_millis() / TICK_MS;
            let earlier =
                (self.tree.inode(ino)).map(|inode| std::mem::replace(&mut inode.tick, tick));
            if earlier != Some(tick) {
                self.touch(ino);
            }
        }
    }

    /// Notes a change of a file's times.
    pub(super) fn touch(&mut self, ino: Ino) {
        // It matters only to what an fsync of the file commits.
        let has_uncommitted = self.journal.len() > 0
            || self.truncated_at > self.committed_at
            || !self.flushes.is_empty();
        if self.model == DiskModel::Ext4 && has_uncommitted {
            self.record(&Edit::Touch(ino), &[]);
            self.note_inode_change(ino);
        }
    }

    pub(super) fn note_inode_change(&mut self, ino: Ino) {
        if let Some(inode) = self.tree.inode(ino) {
            inode.changed_at = self.changes;
        }
    }

    /// Returns the files and folders that a sync covers. The one that stands for it comes last.
    pub(crate) fn covered(&self, extent: Extent) -> Vec<Ino> {
        match extent {
            Extent::One(ino) | Extent::Part { ino, .. } => vec![ino],
            Extent::Disk => {
                let files = BTreeSet::from_iter(self.unsynced.keys().copied());
                files.into_iter().chain([ROOT]).collect()
            }
        }
    }

    /// Makes everything durable.
    pub(crate) fn sync_all(&mut self) {
        self.record(&Edit::Settle(self.model), &[]);
        self.unsynced.clear();
        self.held_bytes = 0;
        self.forget_allocations();
        self.sync_names();
    }

    /// Returns whether a power failure would lose anything.
    pub(crate) fn has_unsynced(&self) -> bool {
        self.unsynced.values().any(|it| !it.is_empty()) || self.journal.len() > 0
    }

    /// Records a failed fsync. A later fsync writes only the pages that change again.
    pub(crate) fn fail_sync(&mut self, ino: Ino) {
        self.record(&Edit::FailSync(ino), &[]);
        self.note_writeback(ino, &(0..u64::MAX));
        if let Some(unsynced) = self.unsynced.get_mut(&ino) {
            unsynced.fail();
        }
    }
}
