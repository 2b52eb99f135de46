//! What is known of a log: the terms of its entries, as one span for each term.

use serde::{Deserialize, Serialize};

use super::event::EntryId;

/// How many terms are remembered, in a log and elsewhere.
pub(super) const TERMS_MAX: usize = 65_536;
/// How many terms a copy of the end of a log has.
const TAIL_TERMS_MAX: usize = 64;

/// Consecutive entries of one term.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Span {
    /// Their term.
    pub term: u64,
    /// The index of the first.
    pub first: u64,
    /// The index of the last.
    pub last: u64,
}

/// Spans in the order of their indexes. The entries between two spans are not known.
#[derive(Debug, Clone, Default)]
pub(super) struct Log(Vec<Span>);

impl Log {
    pub(crate) fn spans(&self) -> &[Span] {
        &self.0
    }

    pub(crate) fn last(&self) -> EntryId {
        self.0.last().map_or_else(EntryId::default, |span| EntryId {
            term: span.term,
            index: span.last,
        })
    }

    /// Returns the position of the first span that reaches `index`.
    fn position(&self, index: u64) -> usize {
        self.0.partition_point(|span| span.last < index)
    }

    /// Returns a copy without the terms that end before `index`.
    pub(crate) fn tail(&self, index: u64) -> Log {
        let first = self.position(index.min(self.last().index));
        Log(self.0[first.max(self.0.len().saturating_sub(TAIL_TERMS_MAX))..].to_vec())
    }

    pub(crate) fn get(&self, index: u64) -> Option<EntryId> {
        let span = self.0.get(self.position(index))?;
        (span.first <= index).then_some(EntryId {
            term: span.term,
            index,
        })
    }

    pub(crate) fn holds(&self, entry: EntryId) -> bool {
        self.get(entry.index) == Some(entry)
    }

    /// Whether it certainly does not have the entry.
    pub(crate) fn lacks(&self, entry: EntryId) -> bool {
        entry.index > self.last().index || self.get(entry.index).is_some_and(|own| own != entry)
    }

    /// Returns an own entry that cannot be in one log with `entry`, since terms rise with indexes.
    pub(crate) fn rival_of(&self, entry: EntryId) -> Option<EntryId> {
        if let Some(own) = self.get(entry.index) {
            return (own != entry).then_some(own);
        }
        let (before, after) = self.0.split_at(self.position(entry.index));
        let before = before
            .last()
            .filter(|span| span.term > entry.term)
            .map(|span| span.last);
        let after = after
            .first()
            .filter(|span| span.term < entry.term)
            .map(|span| span.first);
        self.get(before.or(after)?)
    }

    /// Returns the first and last entry of each term, among those from `first` to `last`.
    pub(crate) fn bounds(&self, first: u64, last: u64) -> impl Iterator<Item = EntryId> {
        let spans = self.0[self.position(first)..]
            .iter()
            .take_while(move |span| span.first.max(first) <= last);
        spans.flat_map(move |span| {
            [span.first.max(first), span.last.min(last)].map(|index| EntryId {
                term: span.term,
                index,
            })
        })
    }

    /// Adds an entry unless its index is known. All entries between two of one term have that term.
    pub(crate) fn learn(&mut self, EntryId { term, index }: EntryId) {
        let position = self.position(index);
        let (before, after) = self.0.split_at_mut(position);
        match (before.last_mut(), after.first_mut()) {
            (_, Some(span)) if span.first <= index => {}
            (Some(span), _) if span.term == term => span.last = index,
            (_, Some(span)) if span.term == term => span.first = index,
            _ => self.0.insert(
                position,
                Span {
                    term,
                    first: index,
                    last: index,
                },
            ),
        }
        if self.0.len() > TERMS_MAX {
            self.0.remove(0);
        }
    }

    /// Removes the entries from `index` on.
    pub(crate) fn truncate(&mut self, index: u64) {
        self.0
            .truncate(self.0.partition_point(|span| span.first < index));
        if let Some(span) = self.0.last_mut() {
            span.last = span.last.min(index - 1);
        }
    }
}
