//! The possible interpretations ("readings") of positions, and the evidence against each.

use std::collections::BTreeMap;

use super::words::Contradiction;
use crate::analyses::tally::KEPT_MAX;

/// Per-key counters are ruled out once this many changes were in order across keys and few were out
/// of order.
const VOTES_MIN: u64 = 32;

/// The evidence for and against each reading.
///
/// A contradiction is never withdrawn, so a violation is final once all readings are contradicted.
#[derive(Debug, Default)]
pub(super) struct Readings {
    /// Contradictions if positions have their documented meaning.
    pub documented: Ledger,
    /// Contradictions if a read's position is really `as_of`, the position of the whole state.
    pub states: Ledger,
    /// The number of reads whose position looks like `as_of`.
    pub as_of_like_reads: u64,
    /// The operation number of the last such read.
    last_as_of_like_read: Option<u32>,
    /// Whether a read reported both `as_of` and a lower change position.
    pub has_distinct_as_of: bool,
    /// Whether per-key counters are ruled out as an explanation.
    rules_out_key_counters: bool,
    /// Whether a change's position exceeded the possible number of changes of its key.
    pub is_above_count: bool,
    /// The numbers of changes whose position was, and was not, above that of a preceding change of
    /// another key.
    in_order: u64,
    out_of_order: u64,
}

/// The contradictions under one reading.
#[derive(Debug, Default)]
pub(super) struct Ledger {
    pub counts: BTreeMap<&'static str, u64>,
    /// The first `KEPT_MAX` contradictions of each kind.
    pub kept: Vec<Contradiction>,
}

impl Ledger {
    pub(crate) fn add(&mut self, found: Contradiction) {
        let count = self.counts.entry(found.0).or_default();
        *count += 1;
        self.kept.extend((*count <= KEPT_MAX).then_some(found));
    }
}

impl Readings {
    /// Records a contradiction of the documented reading, and whether it also holds if reads report
    /// states, and if positions are counted by key.
    pub(crate) fn note(&mut self, found: Contradiction, if_states: bool, if_by_key: bool) {
        self.documented.add(found);
        if if_states {
            self.states.add(found);
        }
        self.rules_out_key_counters |= if_by_key;
    }

    /// Records a read whose position looks like `as_of`.
    pub(crate) fn note_as_of_like_read(&mut self, number: u32) {
        let is_new = self.last_as_of_like_read.replace(number) != Some(number);
        self.as_of_like_reads += u64::from(is_new);
    }

    /// Records whether a change was in order with a preceding change of another key.
    pub(crate) fn vote(&mut self, is_in_order: bool) {
        self.in_order += u64::from(is_in_order);
        self.out_of_order += u64::from(!is_in_order);
        // With per-key counters, at least half would be out of order.
        self.rules_out_key_counters |=
            self.in_order >= VOTES_MIN && self.out_of_order * 4 <= self.in_order;
    }

    /// Returns the first contradiction to report, if every reading is contradicted.
    pub(crate) fn violation(&self) -> Option<&Contradiction> {
        let is_certain = !self.may_reads_be_states() && self.rules_out_key_counters;
        is_certain.then(|| self.likely().kept.first())?
    }

    /// Returns whether the history is consistent if the positions of reads mean `as_of`.
    pub(crate) fn may_reads_be_states(&self) -> bool {
        !self.has_distinct_as_of && self.states.kept.is_empty()
    }

    /// Returns whether positions look like per-key counters and nothing rules that out.
    pub(crate) fn seem_counted_by_key(&self) -> bool {
        let are_many = self.out_of_order >= 3 && self.out_of_order * 2 >= self.in_order;
        let are_small = self.out_of_order > 0 && !self.is_above_count;
        !self.rules_out_key_counters && (are_many || are_small)
    }

    /// Returns whether treating the positions of reads as `as_of` leaves fewer contradictions.
    pub(crate) fn are_reads_likely_states(&self) -> bool {
        let total = |ledger: &Ledger| ledger.counts.values().sum::<u64>();
        !self.has_distinct_as_of && total(&self.states) < total(&self.documented)
    }

    /// Returns the contradictions to report: those of the more likely reading.
    pub(crate) fn likely(&self) -> &Ledger {
        match self.are_reads_likely_states() {
            true => &self.states,
            false => &self.documented,
        }
    }
}
