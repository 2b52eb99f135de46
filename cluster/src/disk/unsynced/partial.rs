//! Makes some of a file's unsynced changes durable, in any order.

use std::ops::Range;

use rangemap::RangeSet;

use super::{Change, Old, PAGE_BYTES, Unsynced, supersede};
use crate::disk::journal::Ino;
use crate::disk::reorder::{Pending, What};
use crate::selection::{Lost, Remnant};

/// Disks write sectors atomically, and systems may rely on that.
pub(in crate::disk) const SECTOR_BYTES: u64 = 512;

/// Widens a range to the sectors that it touches.
pub(in crate::disk) fn whole_sectors(range: &Range<u64>) -> Range<u64> {
    range.start / SECTOR_BYTES * SECTOR_BYTES..range.end.next_multiple_of(SECTOR_BYTES)
}

/// Widens a range to the pages that it touches.
pub(in crate::disk) fn whole_pages(range: &Range<u64>) -> Range<u64> {
    let end = range.end.checked_next_multiple_of(PAGE_BYTES);
    range.start / PAGE_BYTES * PAGE_BYTES..end.unwrap_or(u64::MAX)
}

static NOTHING: Remnant = Remnant {
    sectors: Vec::new(),
    length: 0,
};

impl Unsynced {
    pub(crate) fn len(&self) -> usize {
        self.changes.len()
    }

    /// Returns whether the file is longer than on the disk.
    pub(crate) fn has_grown(&self) -> bool {
        (self.changes.last()).is_some_and(|last| last.size_after > self.durable_size)
    }

    /// Returns the number of the last change of the length that a sync of the bytes before `end` needs.
    pub(crate) fn resized_at(&self, end: u64) -> u64 {
        let resizes = |change: &&Change| {
            change.is_truncation() || change.size_before < change.size_after.min(end)
        };
        (self.changes.iter().rfind(resizes)).map_or(0, |change| change.number)
    }

    /// Lists the changes that can still reach the disk, as those of this file.
    pub(crate) fn pending(&self, ino: Ino) -> impl Iterator<Item = Pending> {
        let mut shortest = self.durable_size;
        let unstranded = self.changes.iter().filter(|change| !change.is_stranded());
        unstranded.map(move |change| {
            let what = if change.is_truncation() {
                shortest = shortest.min(change.offset);
                What::Resize {
                    cut: change.offset,
                    length: change.size_after,
                }
            } else {
                let unsynced = change.old.iter().map(|old| {
                    let range = old.range();
                    range.start.max(change.offset)..range.end
                });
                let length = change.length_of_sectors();
                What::Write {
                    range: change.offset..change.end,
                    unsynced: unsynced.filter(|range| !range.is_empty()).collect(),
                    length: if length > shortest { length } else { 0 },
                }
            };
            Pending {
                number: change.number,
                file: Some(ino),
                what,
            }
        })
    }

    /// Records the sync of a write with O_DSYNC. Its pages become durable, and the length that it needs.
    pub(crate) fn commit_range(&mut self, range: Range<u64>) {
        self.went_on = self.has_failed;
        let pages = whole_pages(&range);
        supersede(&mut self.changes, pages.start, pages.end);
        self.commit_truncations(u64::MAX);
        self.durable_size = self.durable_size.max(range.end);
        self.drop_durable();
    }

    /// Makes the truncations up to this number durable, but no write.
    pub(crate) fn commit_truncations(&mut self, number: u64) {
        self.keep_remnants(|change| {
            (!change.is_truncation() || change.number > number).then_some(&NOTHING)
        });
    }

    /// Makes the changes up to this number durable, except those that a failed fsync has stranded.
    pub(crate) fn commit_up_to(&mut self, number: u64) {
        self.keep_remnants(|change| {
            (change.is_stranded() || change.number > number).then_some(&NOTHING)
        });
    }

    /// Makes all changes durable except for the lost ones, and those that a failed fsync has stranded.
    pub(crate) fn keep_all_but(&mut self, lost: &Lost) {
        self.keep_remnants(|change| match change.is_stranded() {
            true => Some(&NOTHING),
            false => lost.get(&change.number),
        });
    }

    /// Makes the remnant of each change durable, or all of a change that has none.
    fn keep_remnants<'a>(&mut self, remnant_of: impl Fn(&Change) -> Option<&'a Remnant>) {
        // Going backwards, these describe what the later changes have put on the disk.
        let (mut durable, mut cut) = (RangeSet::new(), u64::MAX);
        let (mut written_size, mut truncated_size) = (0, None);
        let mut left = Vec::new();
        for mut change in self.changes.drain(..).rev() {
            let length = match remnant_of(&change) {
                Some(remnant) => {
                    durable.extend(remnant.sectors.iter().cloned());
                    remnant.length
                }
                None if change.is_truncation() => {
                    durable.insert(change.offset..u64::MAX);
                    cut = cut.min(change.offset);
                    truncated_size.get_or_insert(change.size_after);
                    continue;
                }
                None => {
                    let sectors = whole_sectors(&(change.offset..change.end));
                    durable.extend(Some(sectors).filter(|sectors| !sectors.is_empty()));
                    change.length_of_sectors()
                }
            };
            if truncated_size.is_none() {
                written_size = written_size.max(length);
            }
            change.forget(&durable, cut);
            left.push(change);
        }
        left.reverse();
        self.changes = left;
        self.durable_size = written_size.max(truncated_size.unwrap_or(self.durable_size));
        self.drop_durable();
    }

    /// Drops the writes that have nothing left to lose.
    fn drop_durable(&mut self) {
        let size = self.durable_size;
        (self.changes).retain(|change| {
            change.is_truncation() || change.lost_bytes() > 0 || change.end > size
        });
    }
}

impl Change {
    /// Returns the length of a file that ends with the sectors of this write.
    fn length_of_sectors(&self) -> u64 {
        self.end.next_multiple_of(SECTOR_BYTES).min(self.size_after)
    }

    /// Drops the undo data where newer data is durable. A later truncation is durable from `cut` on.
    fn forget(&mut self, durable: &RangeSet<u64>, cut: u64) {
        if self.old.iter().any(|old| durable.overlaps(&old.range())) {
            let left = |old: Old| {
                let range = old.range();
                let part = |gap: Range<u64>| old.part(gap.start - old.offset, gap.end - old.offset);
                Vec::from_iter(durable.gaps(&range).map(part))
            };
            self.old = (std::mem::take(&mut self.old).into_iter())
                .flat_map(left)
                .collect();
        }
        if !self.is_truncation() {
            (self.offset, self.end) = (self.offset.min(cut), self.end.min(cut));
            self.size_before = self.size_before.min(cut);
            self.size_after = self.size_after.min(cut);
        }
    }
}
