//! Jepsen's `set-full`, which also judges Maelstrom's `broadcast` and `g-set`.
//!
//! An element is *known* once its add is acknowledged or a read returns it. The last read to begin
//! decides its fate, even if an earlier read ends later. The element is:
//!
//! - *stable* if that read has it, and *stale* too if another read began after it was known and
//!   lacks it.
//! - *lost* if that read began after it was known and lacks it.
//! - *never read* otherwise, which is no fault.
//!
//! Another add of an element starts it anew: what completed before that add began does not count.

use histories::Value;
use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;

use super::{elements, stricter_than};
use crate::analyses::descriptor::{Descriptor, Start};
use crate::analyses::op::{Op, by_key, ops};
use crate::analyses::tally::Tally;
use crate::analyses::{Analysis, AnalysisContext};
use crate::models::Object;
use crate::results::{Check, Pattern, Verdict};

pub(in crate::analyses) static SET_FULL: Descriptor = Descriptor {
    name: "set-full",
    check: |operations, context| check(&ops(operations), context),
    object: Object::Set,
    is_of_transactions: false,
    is_by_key: true,
    implied_by: None,
    start: Start::Empty,
    reads: &["read"],
    patterns: &[
        ("lost", Pattern::LostWrite),
        ("stale", Pattern::StaleRead),
        ("duplicated", Pattern::AppliedTwice),
        ("unexpected", Pattern::OutOfNowhere),
    ],
};

const COUNTS: [&str; 8] = [
    "attempts",
    "stable",
    "lost",
    "stale",
    "never read",
    "duplicated",
    "unexpected",
    "strange",
];

const NOTHING_STABLE: &str = "no added element is in the last read";

/// Jepsen measures in whole milliseconds, so it overlooks a read that is stale by less.
const MILLISECOND_NS: u64 = 1_000_000;

/// Checks `add` (or `broadcast`) and `read`.
fn check(ops: &[Op], context: &AnalysisContext<'_>) -> Check {
    let mut tally = Tally::of(&SET_FULL, &COUNTS);
    let (mut unstable, mut stalest_ns) = (None, 0);
    for (key, ops) in by_key(ops) {
        let stable = tally.count("stable");
        let set = Set::of(key, &ops, &mut tally);
        stalest_ns = stalest_ns.max(set.judge(key, context.forbids_stale_reads, &mut tally));
        // In a history with keys, a read that failed may have none.
        let is_set = !key.is_nil() || !set.elements.is_empty();
        unstable = unstable.or((is_set && tally.count("stable") == stable).then_some(key));
    }
    match unstable.filter(|key| !key.is_nil()) {
        Some(key) => tally.unknown(format!("key {key}: {NOTHING_STABLE}")),
        None if unstable.is_some() => tally.unknown(NOTHING_STABLE),
        None => tally.require("stable", NOTHING_STABLE),
    }
    let is_timed = ops.iter().any(|op| op.invoked.time_ns != op.invoked.index);
    let is_only_stale = tally.count("lost") + tally.count("strange") == 0 && unstable.is_none();
    let is_overlooked = is_only_stale && is_timed && stalest_ns < MILLISECOND_NS - 1;
    let check = tally.finish_about("sets");
    match check.verdict == Verdict::Invalid && is_overlooked {
        true => stricter_than(Analysis::SetFull, check, " without --linearizable"),
        false => check,
    }
}

#[derive(Default)]
struct Set<'a> {
    elements: IndexMap<&'a Value, Element<'a>, FxBuildHasher>,
    /// The acknowledged reads, in the order in which they began.
    reads: Vec<&'a Op>,
}

#[derive(Default)]
struct Element<'a> {
    /// The last add to begin.
    add: Option<&'a Op>,
    /// Whether an add did not fail.
    may_be_added: bool,
    /// Whether an operation that this check does not know, such as a `remove`, may have taken it.
    may_be_removed: bool,
    /// The first add or read to complete that shows it.
    known: Option<&'a Op>,
    /// The last run of consecutive reads that have it: the numbers of the first and the last.
    present: Option<(usize, usize)>,
    /// The number of the last read that has it, even if that completed before the add.
    last_read: Option<usize>,
    is_duplicated: bool,
}

impl<'a> Element<'a> {
    /// Takes note of an operation that shows the element, and returns true, unless it completed
    /// before the add began.
    fn show(&mut self, op: &'a Op) -> bool {
        let counts = op.done().is_some() && self.add.is_some_and(|add| !op.precedes(add));
        if counts && self.known.is_none_or(|known| op.done() < known.done()) {
            self.known = Some(op);
        }
        counts
    }
}

impl<'a> Set<'a> {
    fn of(key: &Value, ops: &[&'a Op], tally: &mut Tally) -> Self {
        let mut set = Set::default();
        // Backwards, so that an element's last add comes before the others.
        for &op in ops.iter().rev() {
            match &*op.f {
                "add" | "broadcast" => {
                    let element = set.elements.entry(&op.input).or_default();
                    element.add.get_or_insert(op);
                    element.may_be_added |= op.may_have_happened();
                    element.show(op);
                }
                "read" if op.done().is_none() => {}
                "read" if elements(op).is_some() => set.reads.push(op),
                _ => {
                    tally.add("strange", 1);
                    let element = set.elements.entry(&op.input).or_default();
                    element.may_be_removed |= op.may_have_happened();
                }
            }
        }
        set.reads.reverse();
        set.elements.reverse();
        for (number, &read) in set.reads.iter().enumerate() {
            for value in elements(read).unwrap_or_default() {
                let element = set.elements.entry(value).or_default();
                match element.last_read.replace(number) {
                    None if !element.may_be_added => {
                        let text = || format!("{read} found {value}, which no client added");
                        tally.harmless("unexpected", key, text, &[read]);
                    }
                    Some(last) if last == number => {
                        if !std::mem::replace(&mut element.is_duplicated, true) {
                            let text = || format!("{read} found {value} more than once");
                            tally.harmless("duplicated", key, text, &[read]);
                        }
                        continue;
                    }
                    _ => {}
                }
                if element.show(read) {
                    let run = element.present.filter(|(_, last)| last + 1 == number);
                    element.present = Some((run.map_or(number, |(first, _)| first), number));
                }
            }
        }
        set
    }

    /// Classifies the elements. Returns the longest time for which one was stale, in nanoseconds.
    fn judge(&self, key: &Value, forbids_stale: bool, tally: &mut Tally) -> u64 {
        // For each read, the latest completion among it and the reads that began after it.
        let mut ends: Vec<Option<u64>> = self.reads.iter().map(|read| read.done()).collect();
        for number in (1..ends.len()).rev() {
            ends[number - 1] = ends[number - 1].max(ends[number]);
        }
        let mut stalest_ns = 0;
        for (value, element) in &self.elements {
            let Some(add) = element.add else { continue };
            tally.add("attempts", 1);
            // The last read to begin, among those that did not complete before the add began.
            let last = ends
                .partition_point(|end| *end > Some(add.began()))
                .checked_sub(1);
            let (Some(last), Some(known)) = (last, element.known) else {
                tally.add("never read", 1);
                continue;
            };
            let how = if known.is("read") {
                "found"
            } else {
                "acknowledged"
            };
            let is_missed_by = |read: &&Op| known.precedes(read) && !element.may_be_removed;
            let known_ns = known.ended.map_or(0, |end| end.time_ns);
            let since = |read: &Op| read.invoked.time_ns.saturating_sub(known_ns);
            if let Some((first, _)) = element.present.filter(|run| run.1 == last) {
                let missed = self.reads[..first].last().copied().filter(is_missed_by);
                tally.add("stable", 1);
                tally.time("stable latency", missed.map_or(0, since));
                if let Some(read) = missed {
                    let text = || {
                        format!(
                            "element {value} was {how} by {known}, but is missing from the read in {read}; a later read has it"
                        )
                    };
                    tally.anomaly("stale", forbids_stale, key, text, &[known, read]);
                    stalest_ns = stalest_ns.max(since(read));
                }
            } else if let Some(read) = Some(self.reads[last]).filter(is_missed_by) {
                let text = || {
                    format!(
                        "element {value} was {how} by {known}, but is missing from the last read, {read}"
                    )
                };
                tally.violation("lost", key, text, &[known, read]);
            } else {
                tally.add("never read", 1);
            }
        }
        stalest_ns
    }
}
