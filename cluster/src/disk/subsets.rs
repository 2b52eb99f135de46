//! Chooses, among the many subsets of the unsynced changes, those that tend to show a missing sync.

use std::collections::BTreeSet;
use std::ops::Range;

use faults::target::Reordering;
use seeds::Stream;

use super::files::Files;
use super::reorder::{Pending, What};
use super::unsynced::{SECTOR_BYTES, whole_sectors};
use crate::selection::{Draw, Lost, Remnant};

/// Half of all single losses hit one of a file's last few changes, which a commit tends to rely on.
const RECENT_CHANGES: usize = 4;

impl Files {
    /// Returns the patterns that can leave something else now than a kill or a plain power loss does.
    /// `has_sectors` says that the last change was a write to several sectors.
    pub(super) fn telling_patterns(&self, has_sectors: bool) -> Vec<Reordering> {
        let names = self.journal.len();
        let (mut changes, mut groups) = (names, usize::from(names > 0));
        let mut has_grown = false;
        for (_, file) in (self.unsynced.iter()).filter(|(ino, _)| self.may_survive(**ino)) {
            (changes, groups) = (changes + file.len(), groups + 1);
            has_grown |= file.has_grown();
        }
        let patterns = [
            (Reordering::OnlyLast, changes > 1),
            (Reordering::AllButOne, changes > 1),
            (Reordering::OneFile, groups > 1 && changes > 2),
            (Reordering::LengthOnly, has_grown),
            (Reordering::AllButOneSector, has_sectors),
            (Reordering::Random, changes > 2),
        ];
        let telling = patterns.into_iter().filter(|(_, is_telling)| *is_telling);
        telling.map(|(pattern, _)| pattern).collect()
    }
}

/// Draws the changes to lose. `newest` is the number of the disk's last change, which may be durable.
/// `is_in_order` says that directory changes and lengths reach the disk in order.
pub(super) fn draw(
    draw: Draw,
    pending: &[Pending],
    newest: u64,
    is_in_order: bool,
    stream: &mut Stream,
) -> Lost {
    let Some((last, earlier)) = pending.split_last() else {
        return Lost::new();
    };
    let mut lost = match draw.pattern {
        // Without its name, a write would not show.
        Reordering::OnlyLast => {
            return lose(earlier, |change| {
                change.file.is_some() || last.file.is_none()
            });
        }
        Reordering::AllButOne => {
            let aimed = (draw.back).and_then(|back| (newest + 1).checked_sub(back));
            // The loss of the newest change is what the crash before it tries.
            let is_newest = last.number == newest && !earlier.is_empty();
            let number = aimed
                .filter(|number| pending.iter().any(|change| change.number == *number))
                .or_else(|| pick(if is_newest { earlier } else { pending }, stream));
            lose(pending, |change| Some(change.number) == number)
        }
        Reordering::OneFile => {
            let (file, is_kept) = (pick_file(pending, stream), stream.chance(1, 2));
            lose(pending, |change| match is_kept {
                true => change.file != file && change.file.is_some(),
                false => change.file == file,
            })
        }
        Reordering::LengthOnly => Lost::from_iter(pending.iter().filter_map(|change| {
            let (_, length) = sectors_of(change).filter(|(_, length)| *length > 0)?;
            let sectors = Vec::new();
            Some((change.number, Remnant { sectors, length }))
        })),
        Reordering::AllButOneSector => Lost::from_iter(pending.iter().rev().find_map(|change| {
            let (mut sectors, length) = sectors_of(change).filter(|(all, _)| all.len() > 1)?;
            // The first tends to have a header, and a torn write tries the loss of the last.
            let missing = match stream.chance(1, 2) {
                true => 0,
                false => stream.below(sectors.len() as u64 - 1),
            };
            sectors.remove(missing as usize);
            Some((change.number, Remnant { sectors, length }))
        })),
        _ => random(pending, stream),
    };
    if is_in_order {
        end_journal_at_first_loss(pending, &mut lost);
    }
    lost
}

fn lose(pending: &[Pending], is_lost: impl Fn(&Pending) -> bool) -> Lost {
    let lost = pending.iter().filter(|change| is_lost(change));
    Lost::from_iter(lost.map(|change| (change.number, Remnant::default())))
}

/// Picks a file, or `None` for the directory changes. Each has the same chance, so that a busy text
/// log does not hide the others.
fn pick_file(pending: &[Pending], stream: &mut Stream) -> Option<u64> {
    // The order is that of the changes, since a replay gives its files other numbers.
    let mut seen = BTreeSet::new();
    let files = pending.iter().map(|change| change.file);
    *stream.pick(&Vec::from_iter(files.filter(|file| seen.insert(*file))))?
}

fn pick(pending: &[Pending], stream: &mut Stream) -> Option<u64> {
    let file = pick_file(pending, stream);
    let own = Vec::from_iter(pending.iter().filter(|change| change.file == file));
    let old = match stream.chance(1, 2) {
        true => own.len().saturating_sub(RECENT_CHANGES),
        false => 0,
    };
    Some(stream.pick(&own[old..])?.number)
}

/// Returns each sector of a write, and the length that they need.
fn sectors_of(change: &Pending) -> Option<(Vec<Range<u64>>, u64)> {
    let What::Write { range, length, .. } = &change.what else {
        return None;
    };
    let starts = whole_sectors(range).step_by(SECTOR_BYTES as usize);
    let sectors = starts.map(|start| start..start + SECTOR_BYTES);
    Some((sectors.collect(), *length))
}

fn random(pending: &[Pending], stream: &mut Stream) -> Lost {
    let one_in = stream.pick(&[2, 2, 4, 16]).copied().unwrap_or(2);
    let mut lost = Lost::new();
    for change in pending {
        if stream.chance(1, one_in) {
            let torn = sectors_of(change).filter(|_| stream.chance(1, 2));
            let (mut sectors, length) = torn.unwrap_or_default();
            sectors.retain(|_| stream.chance(1, 2));
            lost.insert(change.number, Remnant { sectors, length });
        }
    }
    lost
}

/// Loses every entry of the journal after the first lost one. They would bring that one back.
fn end_journal_at_first_loss(pending: &[Pending], lost: &mut Lost) {
    let is_write = |change: &Pending| matches!(change.what, What::Write { .. });
    let first =
        (pending.iter()).position(|change| !is_write(change) && lost.contains_key(&change.number));
    let later = &pending[first.unwrap_or(pending.len())..];
    lost.extend(lose(later, |change| {
        !matches!(change.what, What::Write { length: 0, .. })
    }));
}
