//! The possible interpretations ("readings") of positions, and the evidence against each.

use histories::Value;

use super::{BACK, MOVED, SHARED};

/// How many contradictions of each kind are kept; all are counted.
const KEPT_MAX: u64 = 20;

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
    as_of_like_reads: u64,
    /// The operation number of the last such read.
    last_as_of_like_read: Option<u32>,
    /// Whether a read reported both a change position and a different `as_of`.
    has_distinct_as_of: bool,
    /// Whether per-key counters are ruled out as an explanation.
    rules_out_key_counters: bool,
    /// Whether a change's position exceeded the possible number of changes of its key.
    is_above_count: bool,
    /// The numbers of changes whose position was, and was not, above that of a preceding change of
    /// another key.
    in_order: u64,
    out_of_order: u64,
}

/// The contradictions under one reading.
#[derive(Debug, Default)]
pub(super) struct Ledger {
    counts: [u64; 3],
    /// The first `KEPT_MAX` contradictions of each kind.
    pub first: Vec<Contradiction>,
}

/// Two answers that cannot both be right.
#[derive(Debug, Clone)]
pub(super) struct Contradiction {
    pub kind: &'static str,
    /// The key that both operations share, or nil.
    pub key: Value,
    pub text: String,
    /// The numbers of the operations.
    pub shown_by: [u32; 2],
}

/// The readings under which a contradiction holds.
#[derive(Debug, Clone, Copy)]
pub(super) struct HoldsUnder {
    pub as_documented: bool,
    pub if_reads_are_states: bool,
    pub if_counted_by_key: bool,
}

impl Readings {
    /// Records a contradiction.
    pub fn note(
        &mut self,
        kind: &'static str,
        holds_under: HoldsUnder,
        of: impl Fn() -> Contradiction,
    ) {
        let ledgers = [
            (&mut self.documented, holds_under.as_documented),
            (&mut self.states, holds_under.if_reads_are_states),
        ];
        for (ledger, holds_under) in ledgers {
            if holds_under {
                ledger.add(kind, &of);
            }
        }
        self.rules_out_key_counters |= holds_under.as_documented && holds_under.if_counted_by_key;
    }

    /// Records a read whose position looks like `as_of`.
    pub fn note_as_of_like_read(&mut self, number: u32) {
        if self.last_as_of_like_read.replace(number) != Some(number) {
            self.as_of_like_reads += 1;
        }
    }

    /// Records a read that reported both `as_of` and a lower change position.
    pub fn note_distinct_as_of(&mut self) {
        self.has_distinct_as_of = true;
    }

    /// Records a change whose position exceeds the possible number of changes of its key.
    pub fn note_above_count(&mut self) {
        self.is_above_count = true;
    }

    /// Records whether a change was in order with a preceding change of another key.
    pub fn vote(&mut self, is_in_order: bool) {
        let count = match is_in_order {
            true => &mut self.in_order,
            false => &mut self.out_of_order,
        };
        *count += 1;
        // With per-key counters, at least half would be out of order.
        self.rules_out_key_counters |=
            self.in_order >= VOTES_MIN && self.out_of_order * 4 <= self.in_order;
    }

    /// Returns whether every reading is contradicted.
    pub fn are_all_contradicted(&self) -> bool {
        !self.documented.is_empty() && !self.may_reads_be_states() && self.rules_out_key_counters
    }

    /// Returns whether the history is consistent if the positions of reads mean `as_of`.
    pub fn may_reads_be_states(&self) -> bool {
        !self.has_distinct_as_of && self.states.is_empty()
    }

    /// Returns the number of reads whose position looks like `as_of`.
    pub fn as_of_like_reads(&self) -> u64 {
        self.as_of_like_reads
    }

    /// Returns whether positions look like per-key counters and nothing rules that out.
    pub fn seem_counted_by_key(&self) -> bool {
        let are_many = self.out_of_order >= 3 && self.out_of_order * 2 >= self.in_order;
        let are_small = self.out_of_order > 0 && !self.is_above_count;
        !self.rules_out_key_counters && (are_many || are_small)
    }

    /// Returns whether treating the positions of reads as `as_of` leaves fewer contradictions.
    pub fn are_reads_likely_states(&self) -> bool {
        !self.has_distinct_as_of && self.states.len() < self.documented.len()
    }

    /// Returns the contradictions to report: those of the more likely reading.
    pub fn likely(&self) -> &Ledger {
        match self.are_reads_likely_states() {
            true => &self.states,
            false => &self.documented,
        }
    }
}

impl Ledger {
    pub fn is_empty(&self) -> bool {
        self.first.is_empty()
    }

    fn len(&self) -> u64 {
        self.counts.iter().sum()
    }

    /// Returns the number of contradictions of each kind that were counted but not kept.
    pub fn not_kept(&self) -> impl Iterator<Item = (&'static str, u64)> + '_ {
        let counts = KINDS.into_iter().zip(self.counts);
        counts.map(|(kind, count)| (kind, count.saturating_sub(KEPT_MAX)))
    }

    fn add(&mut self, kind: &'static str, of: impl Fn() -> Contradiction) {
        for (known, count) in KINDS.into_iter().zip(&mut self.counts) {
            if known == kind {
                *count += 1;
                if *count <= KEPT_MAX {
                    self.first.push(of());
                }
            }
        }
    }
}

const KINDS: [&str; 3] = [SHARED, MOVED, BACK];

impl Contradiction {
    /// Formats the message, such as `key "k": the writes of 17 and 21 …`.
    pub fn message(&self) -> String {
        match &self.key {
            Value::Nil => self.text.clone(),
            key => format!("key {key}: {}", self.text),
        }
    }
}
