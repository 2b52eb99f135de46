//! A power failure that keeps some unsynced changes and loses others.
//!
//! Any sector may be as new or as old as it likes. The only rules are these:
//!
//! * A sector that reaches the disk has all earlier changes to it.
//! * A file's length changes in order.
//! * On a strict disk, a directory change needs those that [the journal](super::journal) names.
//! * On the others, directory changes and lengths share one order.
//! * On ext4, each of those needs the writes that were [flushed](super::allocation) before it.

use std::collections::HashMap;
use std::ops::Range;

use faults::evidence::{FileChange, Losses, Reordered};
use nix::errno::Errno;
use rangemap::RangeSet;
use seeds::{Purpose, Stream};

use super::files::Files;
use super::journal::Ino;
use super::recording::Edit;
use super::subsets;
use super::unsynced::whole_sectors;
use crate::selection::{Lost, Remnant, Selection};
use faults::target::DiskModel;

/// A pattern is drawn again if it loses nothing, as when a later write covers the lost one.
const DRAWS_MAX: usize = 8;
/// How many lost changes evidence lists.
const LISTED_MAX: usize = 3;

/// A change that may or may not reach the disk.
#[derive(Debug, Clone)]
pub(super) struct Pending {
    pub number: u64,
    /// `None` for a directory change.
    pub file: Option<Ino>,
    pub what: What,
}

#[derive(Debug, Clone)]
pub(super) enum What {
    Write {
        range: Range<u64>,
        /// The parts of it that no later write with O_DSYNC has made durable.
        unsynced: Vec<Range<u64>>,
        /// The length that the file needs for its sectors, or 0 if it is that long in any case.
        length: u64,
    },
    /// Nothing of the file's earlier content stays from `cut` on.
    Resize {
        cut: u64,
        length: u64,
    },
    Name,
}

/// A change that is missing from the disk. For a write, it has the missing bytes.
type Missing<'a> = (&'a Pending, Vec<Range<u64>>);

/// What the later changes of a file have brought to the disk.
#[derive(Default)]
struct Later {
    bytes: RangeSet<u64>,
    has_length: bool,
}

impl Files {
    /// Reverts the folder to its state after a power failure that loses only the selected changes.
    pub(crate) fn lose_selected(&mut self, selection: &Selection) -> Result<Losses, Errno> {
        let reordered = self.keep_unselected(selection);
        let mut losses = self.lose_unsynced(None)?;
        losses.reordered = reordered;
        Ok(losses)
    }

    /// Makes the other changes durable. Returns `None` if that is all of them.
    pub(super) fn keep_unselected(&mut self, selection: &Selection) -> Option<Reordered> {
        self.record(&Edit::Select(selection.clone()), &[]);
        let pending = self.pending();
        let (lost, missing) = self.resolve(&pending, selection);
        let reordered = self.evidence(&pending, &lost, &missing);
        for ino in Vec::from_iter(self.unsynced.keys().copied()) {
            self.update_unsynced(ino, |unsynced| unsynced.keep_all_but(&lost));
        }
        let kept = self.journal.commit_all_but(&lost);
        self.made_durable(kept);
        reordered
    }

    /// Returns the changes that a selection takes from the disk now.
    pub(super) fn draw(&self, selection: &Selection) -> Selection {
        Selection::of(self.resolve(&self.pending(), selection).0)
    }

    /// Lists the unsynced changes in order. No crash brings back a file without a name.
    pub(super) fn pending(&self) -> Vec<Pending> {
        let files = (self.unsynced.iter()).filter(|(ino, _)| self.may_survive(**ino));
        let names = self.journal.numbers().map(|number| Pending {
            number,
            file: None,
            what: What::Name,
        });
        let contents = files.flat_map(|(ino, unsynced)| unsynced.pending(*ino));
        let mut pending = Vec::from_iter(contents.chain(names));
        pending.sort_by_key(|change| change.number);
        pending
    }

    fn resolve<'a>(
        &self,
        pending: &'a [Pending],
        selection: &Selection,
    ) -> (Lost, Vec<Missing<'a>>) {
        let Some(draw) = selection.draw else {
            return self.obey_rules(pending, selection.lost.clone());
        };
        let mut stream = Stream::new(draw.seed, Purpose::Services, 0);
        let mut drawn = (0..DRAWS_MAX).map(|_| {
            let is_in_order = self.model != DiskModel::Strict;
            let lost = subsets::draw(draw, pending, self.changes, is_in_order, &mut stream);
            self.obey_rules(pending, lost)
        });
        let telling = drawn.find(|(_, missing)| !missing.is_empty());
        telling.unwrap_or_default()
    }

    /// Keeps each change that a kept one needs. Returns the rest, and what is then missing.
    fn obey_rules<'a>(&self, pending: &'a [Pending], mut lost: Lost) -> (Lost, Vec<Missing<'a>>) {
        self.journal.keep_needed(&mut lost);
        let (mut files, mut missing) = (HashMap::<_, Later>::new(), Vec::new());
        let (mut is_committed, mut flushed) = (false, HashMap::new());
        for change in pending.iter().rev() {
            let later = files.entry(change.file).or_default();
            let is_needed = match change.what {
                What::Write { .. } => (change.file.and_then(|ino| flushed.get(&ino)))
                    .is_some_and(|after| change.number <= *after),
                What::Resize { .. } => is_committed || later.has_length,
                What::Name => is_committed,
            };
            if is_needed {
                lost.remove(&change.number);
            }
            let remnant = lost.get(&change.number);
            let (bytes, is_in_journal) = match (&change.what, remnant) {
                (_, Some(Remnant { sectors, length })) => (sectors.clone(), *length > 0),
                (What::Write { range, length, .. }, None) => {
                    (vec![whole_sectors(range)], *length > 0)
                }
                (What::Resize { cut, .. }, None) => (Vec::from_iter(Some(*cut..u64::MAX)), true),
                (What::Name, None) => (Vec::new(), true),
            };
            later.bytes.extend(bytes);
            later.has_length |= is_in_journal;
            if !is_committed && is_in_journal && self.model != DiskModel::Strict {
                is_committed = true;
                let flushes = self.flushes_before(change.number).iter();
                flushed.extend(flushes.map(|flush| (flush.ino, flush.after)));
            }
            if let What::Write { unsynced, .. } = &change.what {
                let gaps = Vec::from_iter(unsynced.iter().flat_map(|part| later.bytes.gaps(part)));
                missing.extend((!gaps.is_empty()).then_some((change, gaps)));
            } else if remnant.is_some() {
                missing.push((change, Vec::new()));
            }
        }
        missing.reverse();
        (lost, missing)
    }

    fn evidence(&self, pending: &[Pending], lost: &Lost, missing: &[Missing]) -> Option<Reordered> {
        let first = missing.first()?.0.number;
        let later = pending.iter().filter(|change| change.number >= first);
        let kept = later.rev().find_map(|change| {
            let described = match lost.get(&change.number) {
                None => self.change_of(change, &[]),
                Some(remnant) if remnant.sectors.is_empty() && remnant.length > 0 => {
                    let path = self.visible_path(change.file?);
                    let bytes = remnant.length;
                    Some(FileChange::Length { path, bytes })
                }
                // The description of its missing part says that the rest has arrived.
                Some(_) => None,
            };
            Some((change.number, described?))
        });
        let last = kept.as_ref().map_or(u64::MAX, |(number, _)| *number);
        let earlier = missing.iter().filter(|(change, _)| change.number <= last);
        let mut reordered = Reordered::default();
        reordered.lost = (earlier.take(LISTED_MAX))
            .filter_map(|(change, gaps)| self.change_of(change, gaps))
            .collect();
        reordered.others = (missing.len() - reordered.lost.len()) as u64;
        reordered.kept = kept.map(|(_, described)| described);
        reordered.has_later_sync = self.synced_after >= first;
        Some(reordered)
    }

    /// Describes a change, or these parts of a write.
    fn change_of(&self, change: &Pending, parts: &[Range<u64>]) -> Option<FileChange> {
        let path = change.file.map(|ino| self.visible_path(ino));
        let bytes: u64 = parts.iter().map(|part| part.end - part.start).sum();
        Some(match &change.what {
            What::Write { range, .. } if (1..range.end - range.start).contains(&bytes) => {
                FileChange::Part {
                    path: path?,
                    offset: parts.first()?.start,
                    bytes,
                    write_offset: range.start,
                }
            }
            What::Write { range, .. } => FileChange::Write {
                path: path?,
                offset: range.start,
                bytes: range.end - range.start,
            },
            What::Resize { length, .. } => FileChange::Length {
                path: path?,
                bytes: *length,
            },
            What::Name => FileChange::Name(self.describe(self.journal.get(change.number)?)),
        })
    }
}
