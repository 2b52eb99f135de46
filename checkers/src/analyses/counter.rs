//! Checks that every read of a counter lies within the possible bounds.
//!
//! A read must include every add that was acknowledged before the read began. It may include any
//! other add that did not fail and began before the read completed. The lower bound is the sum of
//! the required adds and all optional negative ones. The upper bound uses the positive ones.

use std::collections::BTreeSet;

use histories::{Operation, Value};

use super::tally::Tally;
use super::{AnalysisContext, by_key, done_at, is_ok, may_have_happened, name_of};
use crate::Check;
use crate::words::amount;

/// Maximum number of possible sums tracked for adds with unknown outcomes. Beyond it, only the
/// bounds are checked.
const SUMS_MAX: usize = 1 << 16;

struct Change<'a> {
    operation: &'a Operation,
    amount: i128,
}

/// An operation that returned the counter's value.
struct Read<'a> {
    operation: &'a Operation,
    found: i128,
    /// The amount that the operation itself added before reading.
    own: i128,
}

#[derive(Default)]
struct Changes<'a> {
    changes: Vec<Change<'a>>,
    reads: Vec<Read<'a>>,
    strange: usize,
}

/// Checks every read in a history of `add`, `increment`, `decrement`, `add-and-get` and `read` (or
/// `get`).
pub(super) fn check(operations: &[Operation], initial: Option<&Value>) -> Check {
    let counts = [
        "adds",
        "acknowledged",
        "reads",
        "too low",
        "too high",
        "strange",
    ];
    let mut tally = Tally::new("counter", &counts);
    let start = initial.and_then(Value::as_int).map_or(0, i128::from);
    for (key, operations) in by_key(operations) {
        let all = Changes::of(&operations, &mut tally);
        let bounds = Bounds::of(&all.changes);
        for read in &all.reads {
            let Some(ended) = done_at(read.operation) else {
                continue;
            };
            tally.add("reads", 1);
            let (low, high) = bounds.at(read.operation.invoked.index, ended);
            let (low, high) = (
                start + low + read.own.max(0),
                start + high + read.own.min(0),
            );
            let name = name_of(read.operation);
            let found = read.found;
            let text = || format!("{name} found {found}, and only {low} to {high} is possible");
            if found < low {
                tally.violation("too low", &key, text, &[read.operation]);
            } else if found > high {
                tally.violation("too high", &key, text, &[read.operation]);
            }
        }
    }
    if tally.count("reads") == 0 {
        tally.unknown("no read was answered");
    }
    report_unknowns(&mut tally);
    tally.finish()
}

/// Checks only the reads that began after all acknowledged adds completed. If the history records
/// when the nodes had settled, earlier reads are skipped too.
pub(super) fn check_final(operations: &[Operation], context: &AnalysisContext<'_>) -> Check {
    let counts = [
        "adds",
        "acknowledged",
        "reads",
        "final reads",
        "impossible",
        "strange",
    ];
    let mut tally = Tally::new("final-counter", &counts);
    let start = context
        .initial
        .and_then(Value::as_int)
        .map_or(0, i128::from);
    for (key, operations) in by_key(operations) {
        let all = Changes::of(&operations, &mut tally);
        let certain = all.changes.iter().filter(|change| is_ok(change.operation));
        let settled = certain
            .clone()
            .map(|change| done_at(change.operation).unwrap_or(u64::MAX));
        let settled = settled.max();
        let sum: i128 = start + certain.map(|change| change.amount).sum::<i128>();
        let open: Vec<&Change<'_>> = all
            .changes
            .iter()
            .filter(|change| !is_ok(change.operation))
            .collect();
        let mut sums = Sums::of(sum);
        let mut counted = 0;
        let mut reads: Vec<&Read<'_>> = all.reads.iter().collect();
        reads.sort_by_key(|read| done_at(read.operation));
        for read in reads {
            let Some(ended) = done_at(read.operation) else {
                continue;
            };
            tally.add("reads", 1);
            let invoked = read.operation.invoked.index;
            let is_early = context
                .settled_index
                .is_some_and(|settled| invoked < settled);
            if is_early || settled.is_some_and(|settled| settled >= invoked) {
                continue;
            }
            tally.add("final reads", 1);
            while let Some(change) = open
                .get(counted)
                .filter(|one| one.operation.invoked.index < ended)
            {
                sums.add(change.amount);
                counted += 1;
            }
            if !sums.may_be(read.found) {
                let (name, found) = (name_of(read.operation), read.found);
                let text = || {
                    format!(
                        "{name} found {found}, but {sum} was acknowledged, and {} of unknown outcome \
                         cannot make up for it",
                        amount(counted as u64, "add")
                    )
                };
                tally.violation("impossible", &key, text, &[read.operation]);
            }
        }
    }
    if tally.count("final reads") == 0 {
        tally.unknown("no read began after the last acknowledged add");
    }
    report_unknowns(&mut tally);
    tally.finish()
}

fn report_unknowns(tally: &mut Tally) {
    if tally.count("acknowledged") == 0 {
        tally.unknown("no add was acknowledged");
    }
    tally.unknown_if_strange("counters");
}

impl<'a> Changes<'a> {
    fn of(operations: &[&'a Operation], tally: &mut Tally) -> Self {
        let mut all = Changes::default();
        for operation in operations {
            all.take(operation);
        }
        let acknowledged = all.changes.iter().filter(|change| is_ok(change.operation));
        tally.add("adds", all.changes.len());
        tally.add("acknowledged", acknowledged.count());
        tally.add("strange", all.strange);
        all
    }

    fn take(&mut self, operation: &'a Operation) {
        if !may_have_happened(operation) {
            return;
        }
        let amount = match &operation.input {
            Value::Nil => Some(1),
            Value::Int(amount) => Some(i128::from(*amount)),
            _ => None,
        };
        let found = operation.output.as_int().map(i128::from);
        match (&*operation.f, amount, found) {
            ("add" | "increment", Some(amount), _) => {
                self.changes.push(Change { operation, amount })
            }
            ("decrement", Some(amount), _) => {
                self.changes.push(Change {
                    operation,
                    amount: -amount,
                });
            }
            ("add-and-get", Some(amount), found) => {
                self.changes.push(Change { operation, amount });
                if let Some(found) = found.filter(|_| is_ok(operation)) {
                    self.reads.push(Read {
                        operation,
                        found,
                        own: amount,
                    });
                }
            }
            ("read" | "get", _, Some(found)) if is_ok(operation) => {
                self.reads.push(Read {
                    operation,
                    found,
                    own: 0,
                });
            }
            ("read" | "get", ..) if !is_ok(operation) => {}
            _ => self.strange += 1,
        }
    }
}

/// Prefix sums of the amounts, by invocation and by acknowledgement.
struct Bounds {
    /// The invocation index of each add, with the running sums of negative and positive amounts.
    begun: Vec<(u64, i128, i128)>,
    /// The same, by acknowledgement index.
    done: Vec<(u64, i128, i128)>,
}

impl Bounds {
    fn of(changes: &[Change<'_>]) -> Self {
        let begun = changes
            .iter()
            .map(|one| (one.operation.invoked.index, one.amount));
        let done = changes
            .iter()
            .filter_map(|one| Some((done_at(one.operation)?, one.amount)));
        Bounds {
            begun: prefix_sums(begun.collect()),
            done: prefix_sums(done.collect()),
        }
    }

    /// Returns the smallest and the largest sum that a read with this interval can see.
    fn at(&self, invoked: u64, ended: u64) -> (i128, i128) {
        let (may_lose, may_gain) = before(&self.begun, ended);
        let (lost, gained) = before(&self.done, invoked);
        (gained + may_lose, lost + may_gain)
    }
}

fn prefix_sums(mut amounts: Vec<(u64, i128)>) -> Vec<(u64, i128, i128)> {
    amounts.sort_unstable();
    let mut sums = (0, 0);
    let add = |(at, amount): (u64, i128)| {
        sums = (sums.0 + amount.min(0), sums.1 + amount.max(0));
        (at, sums.0, sums.1)
    };
    amounts.into_iter().map(add).collect()
}

fn before(sums: &[(u64, i128, i128)], time: u64) -> (i128, i128) {
    let place = sums.partition_point(|(at, ..)| *at < time);
    place
        .checked_sub(1)
        .map_or((0, 0), |last| (sums[last].1, sums[last].2))
}

/// The possible values of a sum with optional terms.
struct Sums {
    exact: Option<BTreeSet<i128>>,
    low: i128,
    high: i128,
}

impl Sums {
    fn of(sum: i128) -> Self {
        Sums {
            exact: Some(BTreeSet::from([sum])),
            low: sum,
            high: sum,
        }
    }

    fn add(&mut self, amount: i128) {
        self.low += amount.min(0);
        self.high += amount.max(0);
        if let Some(exact) = &mut self.exact {
            let more: Vec<i128> = exact.iter().map(|sum| sum + amount).collect();
            exact.extend(more);
            if exact.len() > SUMS_MAX {
                self.exact = None;
            }
        }
    }

    fn may_be(&self, sum: i128) -> bool {
        match &self.exact {
            Some(exact) => exact.contains(&sum),
            None => (self.low..=self.high).contains(&sum),
        }
    }
}
