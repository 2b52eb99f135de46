//! Checks that every read of a counter lies within the possible bounds.
//!
//! A read must include every add that was acknowledged before the read began. It may include any
//! other add that did not fail and began before the read completed. The lower bound is the sum of
//! the required adds and all optional negative ones. The upper bound uses the positive ones.

use std::collections::BTreeSet;

use histories::Value;

use super::AnalysisContext;
use super::descriptor::{Descriptor, Start};
use super::op::{Op, by_key, doubt_refusals, ops};
use super::tally::Tally;
use crate::models::Object;
use crate::results::Check;
use crate::words::amount;

pub(super) static COUNTER: Descriptor = Descriptor {
    name: "counter",
    aliases: &[],
    check: |operations, context| check(&mut ops(operations), context.initial),
    object: Object::Counter,
    is_of_transactions: false,
    is_by_key: true,
    implied_by: None,
    start: Start::Number,
    reads: &["read", "get"],
    patterns: &[],
};

pub(super) static FINAL_COUNTER: Descriptor = Descriptor {
    name: "final-counter",
    aliases: &[],
    check: |operations, context| check_final(&mut ops(operations), context),
    object: Object::Counter,
    is_of_transactions: false,
    is_by_key: true,
    implied_by: None,
    start: Start::Number,
    reads: &["read", "get"],
    patterns: &[],
};

/// Maximum number of possible sums tracked for adds with unknown outcomes. Beyond it, only the
/// bounds are checked.
const SUMS_MAX: usize = 1 << 16;
const ADDS: [&str; 4] = ["add", "increment", "decrement", "add-and-get"];

/// Checks every read in a history of `add`, `increment`, `decrement`, `add-and-get` and `read` (or
/// `get`).
fn check(ops: &mut [Op], initial: Option<&Value>) -> Check {
    let mut tally = tally(&COUNTER, ["too low", "too high"]);
    let start = initial.and_then(Value::as_int).map_or(0, i128::from);
    tally.add("strange", doubt_refusals(ops, &ADDS));
    for (key, ops) in by_key(ops) {
        let Some(Counter { adds, reads }) = Counter::of(&ops, &mut tally) else {
            continue;
        };
        let begun = Totals::of(&adds, |add| Some(add.began()));
        let done = Totals::of(&adds, Op::done);
        for read in reads {
            let Read { op, found, own, .. } = read;
            let (may_lose, may_gain) = begun.before(read.ended);
            let (lost, gained) = done.before(op.began());
            let low = start + gained + may_lose + own.max(0);
            let high = start + lost + may_gain + own.min(0);
            if !(low..=high).contains(&found) {
                let kind = if found < low { "too low" } else { "too high" };
                let text = || format!("{op} found {found}, and only {low} to {high} is possible");
                tally.violation(kind, key, text, &[op]);
            }
        }
    }
    tally.require("reads", "no read was answered");
    tally.require("acknowledged", "no add was acknowledged");
    tally.finish_about("counters")
}

/// Checks only the reads that began after all acknowledged adds completed. If the history records
/// when the nodes had settled, earlier reads are skipped too.
fn check_final(ops: &mut [Op], context: &AnalysisContext<'_>) -> Check {
    let mut tally = tally(&FINAL_COUNTER, ["final reads", "impossible"]);
    let start = i128::from(context.initial.and_then(Value::as_int).unwrap_or(0));
    tally.add("strange", doubt_refusals(ops, &ADDS));
    for (key, ops) in by_key(ops) {
        let Some(Counter { adds, mut reads }) = Counter::of(&ops, &mut tally) else {
            continue;
        };
        let (certain, open): (Vec<_>, Vec<_>) = adds.into_iter().partition(|(add, _)| add.is_ok());
        let sum = start + certain.iter().map(|(_, by)| by).sum::<i128>();
        let end = |(add, _): &(&Op, _)| add.done().unwrap_or(u64::MAX);
        let added = certain.iter().map(end).max();
        reads.retain(|read| added.is_none_or(|added| added < read.op.began()));
        reads.retain(|read| context.settled_index.unwrap_or(0) <= read.op.began());
        reads.sort_by_key(|read| read.ended);
        tally.add("final reads", reads.len());
        // The sums that are possible with the first `counted` adds of unknown outcome.
        let (mut counted, mut sums) = (0, BTreeSet::from([sum]));
        let (mut low, mut high) = (sum, sum);
        for read in reads {
            while let Some(&(_, by)) = open.get(counted).filter(|it| it.0.began() < read.ended) {
                (counted, low, high) = (counted + 1, low + by.min(0), high + by.max(0));
                if sums.len() <= SUMS_MAX {
                    sums.extend(sums.iter().map(|sum| sum + by).collect::<Vec<_>>());
                }
            }
            let Read { op, found, .. } = read;
            let is_possible = match sums.len() <= SUMS_MAX {
                true => sums.contains(&found),
                false => (low..=high).contains(&found),
            };
            if !is_possible {
                let text = || {
                    format!(
                        "{op} found {found}, but {sum} was acknowledged, and {} of unknown outcome \
                         cannot make up for it",
                        amount(counted as u64, "add")
                    )
                };
                tally.violation("impossible", key, text, &[op]);
            }
        }
    }
    if tally.count("strange") == 0 {
        let otherwise = "no read began after the last acknowledged add";
        tally.require("final reads", otherwise);
    }
    tally.require("acknowledged", "no add was acknowledged");
    tally.finish_about("counters")
}

fn tally(descriptor: &Descriptor, [one, other]: [&'static str; 2]) -> Tally {
    let counts = ["adds", "acknowledged", "reads", one, other, "strange"];
    Tally::of(descriptor, &counts)
}

struct Counter<'a> {
    /// The adds that did not fail, with their amounts.
    adds: Vec<(&'a Op, i128)>,
    reads: Vec<Read<'a>>,
}

/// An operation that returned the counter's value.
struct Read<'a> {
    op: &'a Op,
    ended: u64,
    found: i128,
    /// The amount that the operation itself added before reading.
    own: i128,
}

impl<'a> Counter<'a> {
    /// Returns `None` if the effect of an add is unclear, because then no read is certainly wrong.
    fn of(ops: &[&'a Op], tally: &mut Tally) -> Option<Self> {
        let (mut adds, mut reads, mut is_clear) = (Vec::new(), Vec::new(), true);
        for &op in ops.iter().filter(|op| op.may_have_happened()) {
            let by = op.input.as_int().or(op.input.is_nil().then_some(1));
            let by = by.map(i128::from);
            let found = op.output.as_int().map(i128::from);
            let mut read = |own| {
                let read = |(ended, found)| Read {
                    op,
                    ended,
                    found,
                    own,
                };
                reads.extend(op.done().zip(found).map(read));
                found.is_some() || !op.is_ok()
            };
            let is_understood = match (&*op.f, by) {
                ("add" | "increment" | "decrement", Some(by)) => {
                    adds.push((op, if op.is("decrement") { -by } else { by }));
                    true
                }
                ("add-and-get", Some(by)) => {
                    adds.push((op, by));
                    read(by)
                }
                ("read" | "get", _) => read(0),
                // An operation of another name may be an add too.
                _ => {
                    is_clear = false;
                    false
                }
            };
            tally.add("strange", usize::from(!is_understood));
        }
        let acknowledged = adds.iter().filter(|(add, _)| add.is_ok());
        tally.add("adds", adds.len());
        tally.add("acknowledged", acknowledged.count());
        tally.add("reads", reads.len());
        is_clear.then_some(Counter { adds, reads })
    }
}

/// The running sums of the negative and of the positive amounts, by event index.
struct Totals(Vec<(u64, (i128, i128))>);

impl Totals {
    /// Counts each add from the index `at` on.
    fn of(adds: &[(&Op, i128)], at: impl Fn(&Op) -> Option<u64>) -> Self {
        let amounts = adds.iter().filter_map(|(add, by)| Some((at(add)?, *by)));
        let mut amounts: Vec<(u64, i128)> = amounts.collect();
        amounts.sort_unstable();
        let mut sums = (0, 0);
        let add = |(at, by): (u64, i128)| {
            sums = (sums.0 + by.min(0), sums.1 + by.max(0));
            (at, sums)
        };
        Totals(amounts.into_iter().map(add).collect())
    }

    fn before(&self, index: u64) -> (i128, i128) {
        let count = self.0.partition_point(|(at, _)| *at < index);
        self.0[..count].last().map_or((0, 0), |(_, sums)| *sums)
    }
}
