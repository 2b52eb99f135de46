//! ext4's delayed allocation, as far as its default option `auto_da_alloc` depends on it.
//!
//! A buffered write gets its blocks only when it is written back. If a file still waits for blocks when
//! it replaces another by a rename, or at its first close after a truncation to zero, ext4 flushes it
//! (`ext4_alloc_da_blocks`). That is no sync: the data is durable with the next commit of the journal.

use std::ops::Range;

use rangemap::RangeSet;

use super::files::Files;
use super::journal::Ino;
use super::recording::Edit;
use super::unsynced::{PAGE_BYTES, Route, whole_pages};
use faults::target::DiskModel;

/// Which blocks a file has, as ranges of bytes.
#[derive(Debug, Default)]
pub(super) struct Allocation {
    /// Those that are allocated or delayed.
    blocks: RangeSet<u64>,
    delayed: RangeSet<u64>,
    is_flushed_at_close: bool,
}

/// What happens to a range of a file.
#[derive(Debug, Clone, Copy)]
pub(super) enum Blocks {
    Written(Route),
    Preallocated,
    Freed,
}

/// A flush that the journal has not committed. Any later entry of the journal brings it to the disk.
#[derive(Debug, Clone, Copy)]
pub(super) struct Flush {
    pub ino: Ino,
    /// The number of the disk's last change before it.
    pub after: u64,
}

impl Files {
    /// Notes what happens to a range of a file that had `size` bytes.
    pub(super) fn note_blocks(&mut self, ino: Ino, size: u64, range: Range<u64>, what: Blocks) {
        let Some(inode) = self
            .tree
            .inode(ino)
            .filter(|_| self.model == DiskModel::Ext4)
        else {
            return;
        };
        let file = inode.allocation.get_or_insert_with(|| Allocation {
            blocks: RangeSet::from_iter((size > 0).then(|| whole_pages(&(0..size)))),
            ..Allocation::default()
        });
        let pages = match what {
            Blocks::Freed => {
                range.start.next_multiple_of(PAGE_BYTES)..range.end / PAGE_BYTES * PAGE_BYTES
            }
            _ => whole_pages(&range),
        };
        if range.is_empty() || pages.is_empty() {
            return;
        }
        match what {
            Blocks::Written(Route::Cached) => file.delayed.extend(file.blocks.gaps(&pages)),
            Blocks::Written(Route::Direct) | Blocks::Freed => file.delayed.remove(pages.clone()),
            Blocks::Preallocated => {}
        }
        match what {
            Blocks::Freed => file.blocks.remove(pages),
            _ => file.blocks.insert(pages),
        }
    }

    /// Notes a truncation, also one that changes nothing.
    pub(super) fn note_truncation(&mut self, ino: Ino, size: u64, new_size: u64) {
        let end = if new_size < size { u64::MAX } else { new_size };
        self.note_blocks(ino, size, new_size..end, Blocks::Freed);
        if let Some(file) = self.allocation(ino) {
            file.is_flushed_at_close |= new_size == 0;
        }
    }

    /// Notes that a sync has allocated the blocks of a range.
    pub(super) fn note_writeback(&mut self, ino: Ino, range: &Range<u64>) {
        if let Some(file) = self.allocation(ino).filter(|_| !range.is_empty()) {
            file.delayed.remove(whole_pages(range));
        }
    }

    /// Notes that the last descriptor from one `open` of a file is closed.
    pub(crate) fn note_close(&mut self, ino: Ino) {
        if (self.allocation(ino)).is_some_and(|file| std::mem::take(&mut file.is_flushed_at_close))
        {
            self.record(&Edit::Flush(ino), &[]);
            self.flush(ino);
        }
    }

    /// Starts to write a file back, if it waits for blocks.
    pub(super) fn flush(&mut self, ino: Ino) {
        if (self.allocation(ino)).is_some_and(|file| !std::mem::take(&mut file.delayed).is_empty())
        {
            let after = self.changes;
            self.flushes.push(Flush { ino, after });
        }
    }

    /// Returns the flushes that are durable if the journal is so up to the change with this number.
    pub(super) fn flushes_before(&self, number: u64) -> &[Flush] {
        &self.flushes[..self.flushes.partition_point(|flush| flush.after < number)]
    }

    /// From now on, each file counts as having all its blocks.
    pub(super) fn forget_allocations(&mut self) {
        self.flushes.clear();
        self.tree.inodes().for_each(|inode| inode.allocation = None);
    }

    fn allocation(&mut self, ino: Ino) -> Option<&mut Allocation> {
        self.tree.inode(ino)?.allocation.as_mut()
    }
}
