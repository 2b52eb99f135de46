//! An undo log of a file's writes since its last fsync.
//!
//! The real file always matches the node's view. The log keeps the bytes that each unsynced change
//! replaced. An append therefore stores only its length, and a large preallocated file is not held
//! twice. A power failure restores the old bytes, newest change first.
//!
//! A failed fsync is modelled on Linux (docs/disk-faults.md). The pages that it could not write
//! stay in the page cache, marked clean, so no later fsync writes them. A later change anywhere in
//! such a page makes it dirty again, and the next fsync writes the whole page.

mod partial;

use std::ops::Range;

use faults::Crash;
use rangemap::RangeSet;
use serde::{Deserialize, Serialize};

pub(super) use partial::{SECTOR_BYTES, whole_pages, whole_sectors};

/// The unit in which Linux writes a file back.
pub(super) const PAGE_BYTES: u64 = 4096;

/// The unsynced changes of one file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Unsynced {
    /// The file's size after a power failure.
    durable_size: u64,
    changes: Vec<Change>,
    /// Whether an fsync of the file failed.
    has_failed: bool,
    /// Whether the node changed or synced the file after that.
    went_on: bool,
}

/// How a change gets to the disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Route {
    /// Through the page cache, where a failed fsync strands it.
    Cached,
    /// Past the page cache: a write with O_DIRECT, or a change of the size or of extents.
    Direct,
}

/// One write or truncation.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Change {
    /// Its place among all changes of the disk.
    number: u64,
    /// The start of the affected range.
    offset: u64,
    /// The end of the range, or `u64::MAX` for a truncation.
    end: u64,
    /// The file's size before it.
    size_before: u64,
    /// The file's size after it.
    size_after: u64,
    /// The replaced content, except ranges that a later durable change superseded.
    old: Vec<Old>,
    route: Route,
    /// Whether an fsync failed after it, which left its pages clean.
    has_failed: bool,
}

/// The previous content of a range.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Old {
    /// The start of the range.
    pub offset: u64,
    /// The content to restore.
    pub content: Content,
}

/// Literal bytes or a run of zeros.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Content {
    /// These bytes.
    Bytes(Vec<u8>),
    /// This many zero bytes, as in a hole or past the end of the file.
    Zeros(u64),
}

/// How much unsynced data survives a torn write.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Torn {
    /// The surviving share of the file's unsynced bytes, in thousandths, in write order.
    pub keep_permille: u64,
    /// The file offset of the tear is rounded down to a multiple of this.
    pub boundary_bytes: u64,
}

impl Torn {
    pub(crate) fn of(crash: Crash) -> Option<Self> {
        match crash {
            Crash::TornWrite {
                keep_permille,
                boundary_bytes,
            } => Some(Torn {
                keep_permille,
                boundary_bytes,
            }),
            Crash::Kill | Crash::PowerLoss => None,
        }
    }
}

/// The steps that revert a file to its state after a power failure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Reversal {
    /// The writes to apply, in order.
    pub writes: Vec<Old>,
    /// The final size of the file.
    pub size: u64,
    /// How many written bytes are lost.
    pub lost_bytes: u64,
    /// How many of those a failed fsync stranded, in a file that the node went on using.
    pub stranded_bytes: u64,
    /// How many truncations are lost.
    pub lost_truncations: u64,
    /// How many bytes of the torn write were kept.
    pub kept_bytes: u64,
}

impl Unsynced {
    /// Creates an empty log for a file of this size.
    pub(crate) fn new(size: u64) -> Self {
        Self {
            durable_size: size,
            changes: Vec::new(),
            has_failed: false,
            went_on: false,
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.changes.is_empty()
    }

    /// Returns whether a failed fsync may have stranded writes.
    pub(crate) fn has_failed(&self) -> bool {
        self.has_failed
    }

    /// Returns the approximate memory use of the old content.
    pub(crate) fn held_bytes(&self) -> u64 {
        self.changes.iter().map(Change::held_bytes).sum()
    }

    /// Notes a change under this number, and returns how many bytes of memory it takes.
    pub(crate) fn record(&mut self, number: u64, change: impl FnOnce(&mut Self)) -> u64 {
        let known = self.changes.len();
        change(self);
        let added = &mut self.changes[known..];
        added.iter_mut().for_each(|change| change.number = number);
        added.iter().map(Change::held_bytes).sum()
    }

    /// Records a write to a file of `size` bytes. `old` holds the replaced bytes, up to the
    /// previous end of the file.
    pub(crate) fn wrote(
        &mut self,
        size: u64,
        offset: u64,
        length: u64,
        mut old: Vec<Old>,
        route: Route,
    ) {
        self.went_on = self.has_failed;
        let end = offset + length;
        old.extend(Old::zeros(size..end));
        self.changes.push(Change {
            number: 0,
            offset,
            end,
            size_before: size,
            size_after: size.max(end),
            old,
            route,
            has_failed: false,
        });
    }

    /// Records a resize from `size` to `new_size`. `old` holds the bytes that were cut off.
    pub(crate) fn truncated(&mut self, size: u64, new_size: u64, old: Vec<Old>) {
        self.changes.push(Change {
            number: 0,
            offset: size.min(new_size),
            end: u64::MAX,
            size_before: size,
            size_after: new_size,
            old,
            route: Route::Direct,
            has_failed: false,
        });
    }

    /// Records a successful fsync of the file, which has `size` bytes. Everything becomes durable
    /// except pages that an earlier fsync failed on and that were not changed since.
    pub(crate) fn commit(&mut self, size: u64) {
        self.went_on = self.has_failed;
        let mut left: Vec<Change> = Vec::new();
        for change in self.changes.drain(..) {
            if change.is_stranded() {
                left.push(change);
            } else {
                let (begin, end) = change.reach();
                supersede(&mut left, begin, end);
            }
        }
        left.retain(|change| change.lost_bytes() > 0);
        self.changes = left;
        self.durable_size = size;
    }

    /// Records a failed fsync.
    pub(crate) fn fail(&mut self) {
        self.has_failed = true;
        for change in &mut self.changes {
            change.has_failed = true;
        }
    }

    /// Puts the disk's content in place of the stranded writes, in bytes that were read at `offset`.
    /// A direct read first writes the dirty pages, and with them what was stranded in those.
    pub(crate) fn hide_stranded(&self, offset: u64, bytes: &mut [u8]) {
        if !self.has_failed {
            return;
        }
        let (read, mut dirty) = (offset..offset + bytes.len() as u64, RangeSet::new());
        for change in self.changes.iter().rev() {
            if !change.is_stranded() {
                let (begin, end) = change.reach();
                dirty.extend((begin < end).then_some(begin..end));
                continue;
            }
            for old in &change.old {
                let both = old.offset.max(read.start)..old.range().end.min(read.end);
                if both.is_empty() {
                    continue;
                }
                for gap in dirty.gaps(&both) {
                    let from =
                        |start: u64| (gap.start - start) as usize..(gap.end - start) as usize;
                    match &old.content {
                        Content::Bytes(it) => {
                            bytes[from(offset)].copy_from_slice(&it[from(old.offset)])
                        }
                        Content::Zeros(_) => bytes[from(offset)].fill(0),
                    }
                }
            }
        }
    }

    /// Returns the effect of a power failure on the file.
    pub(crate) fn revert(mut self, torn: Option<Torn>) -> Reversal {
        let kept_bytes = torn.map_or(0, |torn| self.keep(torn));
        let mut reversal = Reversal {
            writes: Vec::new(),
            size: self.durable_size,
            lost_bytes: 0,
            stranded_bytes: 0,
            lost_truncations: 0,
            kept_bytes,
        };
        for change in self.changes.into_iter().rev() {
            if change.is_truncation() {
                reversal.lost_truncations += u64::from(change.size_before != change.size_after);
            } else {
                reversal.lost_bytes += change.lost_bytes();
            }
            if change.is_stranded() && self.went_on {
                reversal.stranded_bytes += change.lost_bytes();
            }
            let clipped = change.old.into_iter().filter_map(|old| {
                let length = old
                    .length()
                    .min(self.durable_size.saturating_sub(old.offset));
                (length > 0).then(|| old.part(0, length))
            });
            reversal.writes.extend(clipped);
        }
        reversal
    }

    /// Makes a prefix of the unsynced changes durable. Returns how many bytes of the torn write
    /// survive.
    fn keep(&mut self, torn: Torn) -> u64 {
        let written = |change: &Change| match change.is_truncation() || change.is_stranded() {
            true => 0,
            false => change.end - change.offset,
        };
        let total: u64 = self.changes.iter().map(written).sum();
        let mut budget = (u128::from(total) * u128::from(torn.keep_permille.min(1000)) / 1000)
            .try_into()
            .unwrap_or(u64::MAX);
        let mut left: Vec<Change> = Vec::new();
        let mut changes = std::mem::take(&mut self.changes).into_iter();
        for mut change in changes.by_ref() {
            if change.is_stranded() {
                left.push(change);
                continue;
            }
            let (begin, end) = change.reach();
            let bytes = written(&change);
            if bytes <= budget {
                budget -= bytes;
                supersede(&mut left, begin, end);
                self.durable_size = match change.is_truncation() {
                    true => change.size_after,
                    // A later write with O_DSYNC may have made it longer already.
                    false => self.durable_size.max(change.size_after),
                };
                continue;
            }
            let boundary = torn.boundary_bytes.max(1);
            let cut = (change.offset + budget) / boundary * boundary;
            let cut = cut.max(change.offset);
            let kept = cut - change.offset;
            if kept > 0 {
                supersede(&mut left, begin, cut);
                self.durable_size = self.durable_size.max(change.size_before.max(cut));
                supersede_one(&mut change, 0, cut);
            }
            change.offset = cut;
            left.push(change);
            left.extend(changes);
            self.changes = left;
            return kept;
        }
        self.changes = left;
        0
    }
}

/// The approximate memory use of a change, excluding its old bytes.
const CHANGE_BYTES: u64 = 96;

impl Change {
    fn held_bytes(&self) -> u64 {
        let held = |old: &Old| match &old.content {
            Content::Bytes(bytes) => bytes.len() as u64,
            Content::Zeros(_) => 0,
        };
        CHANGE_BYTES + self.old.iter().map(held).sum::<u64>()
    }

    /// Returns the range that becomes durable with this change: the pages that it made dirty. A
    /// write past the end also fills the gap with zeros, and a truncation clears the rest of a page.
    fn reach(&self) -> (u64, u64) {
        let begin = self.offset.min(self.size_before);
        if self.has_failed {
            return (begin, self.end);
        }
        let end = self.end.checked_next_multiple_of(PAGE_BYTES);
        (begin - begin % PAGE_BYTES, end.unwrap_or(u64::MAX))
    }

    /// Whether no fsync will write it.
    fn is_stranded(&self) -> bool {
        self.has_failed && self.route == Route::Cached
    }

    /// Returns how many bytes of a write are not durable, without the gap before it.
    fn lost_bytes(&self) -> u64 {
        let within = |old: &Old| {
            let end = old.offset + old.length();
            end.saturating_sub(old.offset.max(self.offset))
        };
        self.old.iter().map(within).sum()
    }

    fn is_truncation(&self) -> bool {
        self.end == u64::MAX
    }
}

impl Old {
    /// Returns `None` for an empty range.
    pub(crate) fn zeros(range: Range<u64>) -> Option<Old> {
        (!range.is_empty()).then(|| Old {
            offset: range.start,
            content: Content::Zeros(range.end - range.start),
        })
    }

    fn length(&self) -> u64 {
        match &self.content {
            Content::Bytes(bytes) => bytes.len() as u64,
            Content::Zeros(length) => *length,
        }
    }

    fn range(&self) -> Range<u64> {
        self.offset..self.offset + self.length()
    }

    /// Returns the part `from..to`, relative to `self.offset`.
    fn part(&self, from: u64, to: u64) -> Old {
        let content = match &self.content {
            // Both are within the length of a vector.
            Content::Bytes(bytes) => Content::Bytes(bytes[from as usize..to as usize].to_vec()),
            Content::Zeros(_) => Content::Zeros(to - from),
        };
        Old {
            offset: self.offset + from,
            content,
        }
    }

    /// Returns the parts outside `begin..end`.
    fn without(self, begin: u64, end: u64) -> Vec<Old> {
        let (first, last) = (self.offset, self.offset + self.length());
        if end <= first || last <= begin {
            return vec![self];
        }
        let mut left = Vec::new();
        if first < begin {
            left.push(self.part(0, begin - first));
        }
        if end < last {
            left.push(self.part(end - first, last - first));
        }
        left
    }
}

/// Drops the undo data of these changes in a range where newer data is durable.
fn supersede(changes: &mut [Change], begin: u64, end: u64) {
    for change in changes {
        supersede_one(change, begin, end);
    }
}

fn supersede_one(change: &mut Change, begin: u64, end: u64) {
    let old = std::mem::take(&mut change.old).into_iter();
    change.old = old.flat_map(|old| old.without(begin, end)).collect();
}

#[cfg(test)]
mod tests;
