//! Checks that every read of a counter lies within the possible bounds.
//!
//! A read must include every add that was acknowledged before the read began. It may include any
//! other add that did not fail and began before the read completed. The lower bound is the sum of
//! the required adds and all optional negative ones. The upper bound uses the positive ones.

use histories::{Operations, Value};
use rustc_hash::FxHashMap;

use super::AnalysisContext;
use super::descriptor::{Descriptor, Start};
use super::finals::Finals;
use super::op::{Op, by_key, doubt_refusals, ops};
use super::tally::Tally;
use crate::models::Object;
use crate::results::Check;
use crate::words::amount;

pub(super) static COUNTER: Descriptor = Descriptor {
    name: "counter",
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
    check: |operations, context| check_final(operations, context, false),
    object: Object::Counter,
    is_of_transactions: false,
    is_by_key: true,
    implied_by: None,
    start: Start::Number,
    reads: &["read", "get"],
    patterns: &[],
};

pub(super) static PN_COUNTER: Descriptor = Descriptor {
    name: "pn-counter",
    check: |operations, context| check_final(operations, context, true),
    ..FINAL_COUNTER
};

/// Maximum number of ranges of possible sums tracked for adds with unknown outcomes. Beyond it, only
/// the bounds are checked.
const RANGES_MAX: usize = 1 << 16;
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

/// Checks only the final reads. If the history does not say which they are and `ends_process`, a
/// final read is also the last operation of its process, as in Maelstrom's tests.
fn check_final(
    operations: &Operations<'_>,
    context: &AnalysisContext<'_>,
    ends_process: bool,
) -> Check {
    let descriptor = if ends_process {
        &PN_COUNTER
    } else {
        &FINAL_COUNTER
    };
    let mut tally = tally(descriptor, ["final reads", "impossible"]);
    let start = i128::from(context.initial.and_then(Value::as_int).unwrap_or(0));
    let (mut ops, finals) = (ops(operations), Finals::of(operations, context));
    tally.add("strange", doubt_refusals(&mut ops, &ADDS));
    for (key, ops) in by_key(&ops) {
        let Some(mut counter) = Counter::of(&ops, &mut tally) else {
            continue;
        };
        let added = counter.adds.iter().filter_map(|(add, _)| add.done()).max();
        let reads = &mut counter.reads;
        reads.retain(|read| finals.contains(read.op, added));
        if ends_process && matches!(finals, Finals::AfterUpdates) {
            let last: FxHashMap<u64, u64> = ops.iter().map(|op| (op.process, op.began())).collect();
            reads.retain(|read| last.get(&read.op.process) == Some(&read.op.began()));
        }
        let count = reads.len();
        reads.retain(|read| Finals::AfterUpdates.contains(read.op, added));
        if reads.len() < count && matches!(finals, Finals::Marked(_)) {
            tally.unknown("a read that is marked as final began before the last add completed");
        }
        tally.add("final reads", reads.len());
        judge_sums(key, start, counter, &mut tally);
    }
    if tally.count("strange") == 0 {
        tally.require("final reads", finals.why_none());
    }
    tally.require("acknowledged", "no add was acknowledged");
    tally.finish_about("counters")
}

/// Checks that each read is the sum of the acknowledged adds and of some with an unknown outcome.
fn judge_sums(
    key: &Value,
    start: i128,
    Counter { adds, mut reads }: Counter<'_>,
    tally: &mut Tally,
) {
    let (certain, open): (Vec<_>, Vec<_>) = adds.into_iter().partition(|(add, _)| add.is_ok());
    let sum = start + certain.iter().map(|(_, by)| by).sum::<i128>();
    reads.sort_by_key(|read| read.ended);
    // The sums that are possible with the first `counted` adds of unknown outcome.
    let (mut counted, mut sums) = (0, Sums::of(sum));
    for Read {
        op, ended, found, ..
    } in reads
    {
        while let Some(&(_, by)) = open.get(counted).filter(|it| it.0.began() < ended) {
            counted += 1;
            sums.allow(by);
        }
        if !sums.contains(found) {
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
    if !sums.is_exact {
        tally.unknown(format!(
            "the adds of unknown outcome give more than {RANGES_MAX} separate ranges of sums, so \
             only the bounds were checked"
        ));
    }
}

/// A set of sums, as ascending closed ranges that do not touch.
struct Sums {
    ranges: Vec<(i128, i128)>,
    /// False once the gaps between the ranges were given up.
    is_exact: bool,
}

impl Sums {
    fn of(sum: i128) -> Self {
        Sums {
            ranges: vec![(sum, sum)],
            is_exact: true,
        }
    }

    /// Adds the sums that result if `by` is added to any of them.
    fn allow(&mut self, by: i128) {
        let ranges = &mut self.ranges;
        for at in 0..ranges.len() {
            ranges.push((ranges[at].0 + by, ranges[at].1 + by));
        }
        // The stable sort merges the two sorted halves in linear time.
        ranges.sort();
        self.is_exact &= ranges.len() <= 2 * RANGES_MAX;
        ranges.dedup_by(|next, kept| {
            let joins = !self.is_exact || next.0 <= kept.1 + 1;
            if joins {
                kept.1 = kept.1.max(next.1);
            }
            joins
        });
    }

    fn contains(&self, sum: i128) -> bool {
        let at = self.ranges.partition_point(|(_, high)| *high < sum);
        self.ranges.get(at).is_some_and(|(low, _)| *low <= sum)
    }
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
