//! Checks sets and logs: every acknowledged element is in every later read, once, and nothing else
//! is. The reads of a log must also be prefixes of one sequence.
//!
//! An element of a key is:
//!
//! - *known* once an add of it is acknowledged or a read returns it. Every read that begins later
//!   must contain it.
//! - *lost* if a read that began after its acknowledgement misses it, and so does every read that
//!   completed after that read began.
//! - *vanished* if the same happens to an element that is known only from a read.
//! - *stale* if a read misses it although it is known, but a later read contains it. A system that
//!   promises less than linearizability may do this, so the verdict is left to the models.
//! - *unexpected* if a read returned it before any add of it began. Failed adds do not count.

use histories::Value;
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashSet};

use super::descriptor::{Descriptor, Patterns, Start};
use super::op::{Op, by_key, doubt_refusals, judge_origin, ops};
use super::tally::Tally;
use crate::models::Object;
use crate::results::{Check, Pattern};
use crate::words::amount;

pub(super) static SET: Descriptor = Descriptor {
    name: "set",
    check: |operations, _| check(&mut ops(operations), false),
    object: Object::Set,
    is_of_transactions: false,
    is_by_key: true,
    implied_by: None,
    start: Start::Empty,
    reads: &["read"],
    patterns: PATTERNS,
};

pub(super) static LOG: Descriptor = Descriptor {
    name: "log",
    check: |operations, _| check(&mut ops(operations), true),
    object: Object::List,
    is_of_transactions: false,
    is_by_key: true,
    implied_by: None,
    start: Start::Empty,
    reads: &["read"],
    patterns: PATTERNS,
};

const PATTERNS: Patterns = &[
    ("lost", Pattern::LostWrite),
    ("stale", Pattern::StaleRead),
    ("duplicated", Pattern::AppliedTwice),
    ("unexpected", Pattern::OutOfNowhere),
    ("reordered", Pattern::OrderReversed),
];

const COUNTS: [&str; 10] = [
    "attempts",
    "acknowledged",
    "read",
    "recovered",
    "lost",
    "vanished",
    "stale",
    "never read",
    "duplicated",
    "unexpected",
];

/// Checks `read` and the adds: `add` or `broadcast` for a set, and `append`, `broadcast` or `send`
/// for a log. Reads may omit elements that may have been removed.
fn check(ops: &mut [Op], is_log: bool) -> Check {
    let (descriptor, of_order): (_, &[_]) = match is_log {
        true => (&LOG, &["gaps", "reordered"]),
        false => (&SET, &[]),
    };
    let mut tally = Tally::of(descriptor, &[&COUNTS, of_order, &["strange"]].concat());
    // To a set, false means that the element was there already.
    if is_log {
        tally.add(
            "strange",
            doubt_refusals(ops, &["append", "broadcast", "send"]),
        );
    }
    for (key, ops) in by_key(ops) {
        // A read from an offset may or may not show what the others lack.
        let has_offset = |op: &&&Op| is_log && op.is("read") && op.input.as_int().is_some();
        if let partial @ 1.. = ops.iter().filter(has_offset).count() {
            tally.add("strange", partial);
            continue;
        }
        let mut reads = Vec::new();
        let mut elements: IndexMap<&Value, Element<'_>, FxBuildHasher> = IndexMap::default();
        let mut removed = FxHashSet::default();
        for op in ops {
            match (&*op.f, is_log) {
                ("broadcast", _) | ("add", false) | ("append" | "send", true) => {
                    elements.entry(&op.input).or_default().adds.push(op);
                }
                ("read", _) if op.done().is_none() => {}
                ("read", _) if matches!(op.output, Value::List(_) | Value::Nil) => {
                    for value in found(op) {
                        let element = elements.entry(value).or_default();
                        element.found_by.push(reads.len());
                    }
                    reads.push(op);
                }
                ("remove", _) => removed.extend(op.may_have_happened().then_some(&op.input)),
                ("contains", _) => {}
                _ => tally.add("strange", 1),
            }
        }
        for (value, element) in elements {
            element.judge_adds(key, value, &reads, is_log, &mut tally);
            if !removed.contains(value) {
                element.judge_survival(key, value, &reads, &mut tally);
            }
        }
        if is_log {
            judge_order(key, &reads, &mut tally);
        }
    }
    match ["acknowledged", "never read"].map(|name| tally.count(name)) {
        [0, _] => tally.unknown("no add was acknowledged"),
        [_, 0] => {}
        [acknowledged, unread] => tally.unknown(format!(
            "unchecked, as no read began after their add: {unread} of {}",
            amount(acknowledged, "acknowledged element")
        )),
    }
    tally.finish_about("elements")
}

fn found(read: &Op) -> &[Value] {
    read.output.as_list().unwrap_or_default()
}

#[derive(Default)]
struct Element<'a> {
    adds: Vec<&'a Op>,
    /// Ascending indexes of the reads that contain the element, once for each copy.
    found_by: Vec<usize>,
}

impl Element<'_> {
    /// Counts the element, and checks that it was added before it was read, and often enough.
    fn judge_adds(
        &self,
        key: &Value,
        value: &Value,
        reads: &[&Op],
        is_log: bool,
        tally: &mut Tally,
    ) {
        let is_acknowledged = self.adds.iter().any(|add| add.done().is_some());
        tally.add("attempts", usize::from(!self.adds.is_empty()));
        tally.add("acknowledged", usize::from(is_acknowledged));
        let readers = self.found_by.iter().map(|&number| reads[number]);
        let Some(first) = readers.min_by_key(|read| read.done()) else {
            return;
        };
        let possible = self.adds.iter().filter(|add| add.may_have_happened());
        let begun = possible.clone().next();
        tally.add("read", 1);
        tally.add(
            "recovered",
            usize::from(!is_acknowledged && begun.is_some()),
        );
        if let (None, Some(failed)) = (begun, self.adds.first()) {
            let text = || format!("{first} found {value}, but every add of it failed");
            tally.violation("unexpected", key, text, &[first, failed]);
        } else {
            let seen = (first, format_args!("found {value}"));
            judge_origin(key, seen, (begun.copied(), "added"), tally);
        }
        // A log may have an element as often as it was added.
        let allowed = if is_log { possible.count().max(1) } else { 1 };
        // `rev` makes the first read win a tie.
        let by_read = self.found_by.chunk_by(PartialEq::eq).rev();
        if let Some(copies) = by_read.max_by_key(|copies| copies.len())
            && copies.len() > allowed
        {
            let read = reads[copies[0]];
            let text = || format!("{read} found {value} {} times", copies.len());
            tally.violation("duplicated", key, text, &[read]);
        }
    }

    /// Checks that the element stays visible once it is known.
    fn judge_survival(&self, key: &Value, value: &Value, reads: &[&Op], tally: &mut Tally) {
        let readers = self.found_by.iter().map(|&number| reads[number]);
        let acknowledged = self.adds.iter().copied().filter(|add| add.done().is_some());
        let witness = acknowledged
            .chain(readers.clone())
            .min_by_key(|op| op.done());
        let Some(witness) = witness else { return };
        let Some(known) = witness.ended else { return };
        let how = if witness.is("read") { "read" } else { "added" };
        let absence = |read: &Op| {
            format!(
                "element {value} was {how} by {witness}, but is missing from the read in {read}"
            )
        };
        let since = |read: &Op| read.invoked.time_ns.saturating_sub(known.time_ns);
        let first_after = |index| reads.partition_point(|read| read.began() <= index);
        let known_until = readers.filter_map(Op::done).fold(known.index, u64::max);
        if let [gone, ..] = reads[first_after(known_until)..] {
            let last = reads[reads.len() - 1];
            let (kind, after) = match self.adds.iter().any(|add| add.precedes(last)) {
                true => ("lost", "lost after"),
                false => ("vanished", "vanished after"),
            };
            let text = || format!("{} and from every later read", absence(gone));
            tally.violation(kind, key, text, &[witness, gone]);
            return tally.time(after, since(gone));
        }
        if self.found_by.is_empty() {
            return tally.add("never read", 1);
        }
        let mut later = first_after(known.index)..reads.len();
        let missed = later.rfind(|number| self.found_by.binary_search(number).is_err());
        let missed = missed.map(|number| reads[number]);
        if let Some(missed) = missed {
            let text = || format!("{}; a later read has it", absence(missed));
            tally.harmless("stale", key, text, &[witness, missed]);
            tally.time("stale for", since(missed));
        }
        // A broadcast's stable latency is how long reads kept missing it, or zero if none did.
        if self.adds.iter().any(|add| add.is("broadcast")) {
            tally.time("stable latency", missed.map_or(0, since));
        }
    }
}

/// Checks that every read is a prefix of the longest read.
fn judge_order(key: &Value, reads: &[&Op], tally: &mut Tally) {
    // `rev` makes the first read win a tie.
    let longest = reads.iter().rev().max_by_key(|read| found(read).len());
    let Some(&longest) = longest else { return };
    for &read in reads {
        let (own, all) = (found(read), found(longest));
        let Some(place) = own.iter().zip(all).position(|(one, other)| one != other) else {
            continue;
        };
        let (has, expected) = (&own[place], &all[place]);
        let mut rest = all[place..].iter();
        let is_subsequence = own[place..].iter().all(|one| rest.any(|it| it == one));
        if is_subsequence {
            let text = || format!("{read} has {has} where {longest} has {expected} before it");
            tally.violation("gaps", key, text, &[read, longest]);
        } else {
            let text =
                || format!("{read} has {has} in place {place}, where {longest} has {expected}");
            tally.violation("reordered", key, text, &[read, longest]);
        }
    }
}
