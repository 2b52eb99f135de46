//! A counter with additions and reads.

use std::collections::BTreeSet;

use histories::{Operation, Value};

use super::{Descriptor, Object};
use super::{InitialError, parse_initial};
use crate::model::erased::Erased;
use crate::model::{Interval, Model, ModelError, Monitored, NilReads, Recorded, is_done, key_of};
use crate::models::monitors::counter;
use crate::models::monitors::sums::{self, Sum};

pub(super) static COUNTER: Descriptor = Descriptor {
    name: "counter",
    build: |initial, nil_reads| Ok(Erased::new(Counter::new(initial, nil_reads)?)),
    object: Object::Counter,
    is_by_key: true,
    are_parts_keys: true,
    reads: &["read", "get"],
    easier: "changes by one amount",
};

/// `states_after` gives up above this many states.
const STATES_MAX: usize = 1_024;
const EXPECTED: &str = "add or increment, decrement, add-and-get, or read (get)";

/// The model `counter`: each key is a number that starts with 0.
#[derive(Debug, Clone)]
pub struct Counter {
    initial: i128,
    nil_reads: NilReads,
}

impl Counter {
    /// Creates the model. Counters start at `initial`, or 0.
    ///
    /// # Errors
    ///
    /// Fails if `initial` is not an integer.
    pub fn new(initial: Option<&Value>, nil_reads: NilReads) -> Result<Self, InitialError> {
        let initial = parse_initial("counter", initial, "a whole number", Value::as_int)?.into();
        Ok(Counter { initial, nil_reads })
    }
}

impl Model for Counter {
    /// Wide enough for any sum of changes.
    type State = i128;
    type Op = CounterOp;

    fn name(&self) -> &'static str {
        COUNTER.name
    }

    fn parse(&self, operation: &Operation) -> Result<Option<CounterOp>, ModelError> {
        let operation = Recorded::new(self.name(), operation);
        let amount = || match operation.input {
            Value::Nil => Ok(1),
            Value::Int(amount) => Ok(amount),
            _ => Err(operation.bad_argument("a whole number, or nothing for 1")),
        };
        let add = |amount| match is_done(&operation) {
            true => Ok(Some(CounterOp::Add(amount))),
            false => Err(operation.bad_call(
                "nil, true or the argument (hint: add-and-get answers the new value; fail is for \
                 a change that was not made)",
            )),
        };
        match &*operation.f {
            "add" | "increment" => add(amount()?),
            "decrement" => match i64::checked_neg(amount()?) {
                Some(amount) => add(amount),
                None => Err(operation.bad_argument("a smaller number")),
            },
            "add-and-get" => match (amount()?, operation.result()) {
                (amount, None) => Ok(Some(CounterOp::Add(amount))),
                (amount, Some(Value::Int(sum))) => Ok(Some(CounterOp::AddAndGet(amount, *sum))),
                _ => Err(operation.bad_result("the whole number it led to")),
            },
            "read" | "get" => match operation.read(self.nil_reads)? {
                None => Ok(None),
                Some(Value::Int(found)) => Ok(Some(CounterOp::Read(*found))),
                Some(_) => Err(operation.bad_result("a whole number")),
            },
            _ => Err(operation.unknown(EXPECTED)),
        }
    }

    fn part(&self, operation: &Operation, _op: &CounterOp) -> Option<Value> {
        Some(key_of(operation))
    }

    fn initial(&self, _part: Option<&Value>) -> i128 {
        self.initial
    }

    fn step(&self, state: &i128, op: &CounterOp) -> Option<i128> {
        match op {
            CounterOp::Add(amount) => state.checked_add(i128::from(*amount)),
            CounterOp::AddAndGet(amount, result) => state
                .checked_add(i128::from(*amount))
                .filter(|sum| *sum == i128::from(*result)),
            CounterOp::Read(found) => (*state == i128::from(*found)).then_some(*state),
            CounterOp::Reached(least) => Some(i128::from(*least).max(*state)),
            CounterOp::Below(limit) => (*state < i128::from(*limit)).then_some(*state),
        }
    }

    /// Returns thresholds at and just above each observed count. Other reads may fall below them.
    fn things(&self, ops: &[&CounterOp], among: &[&CounterOp]) -> Vec<Value> {
        // A count that the additions cannot reach is wrong by itself, not the reads below it.
        let most = self.initial + among.iter().map(|op| amount(op).max(0)).sum::<i128>();
        let found = ops.iter().filter_map(|op| count(op));
        let found = found.filter(|found| i128::from(*found) <= most);
        let limits = found.flat_map(|found| [found.checked_add(1), Some(found)]);
        limits.flatten().map(Value::Int).collect()
    }

    /// Projects onto whether the count has reached a threshold. Positive additions are dropped.
    /// That can only lower the count, so a read below the threshold stays legal.
    fn aspect(&self, op: &CounterOp, thing: &Value) -> Option<CounterOp> {
        let limit = thing.as_int()?;
        let seen = |found: i64| match found >= limit {
            true => CounterOp::Reached(limit),
            false => CounterOp::Below(limit),
        };
        match op {
            CounterOp::Add(amount) | CounterOp::AddAndGet(amount, _) if *amount < 0 => {
                Some(CounterOp::Add(*amount))
            }
            CounterOp::Read(found) | CounterOp::AddAndGet(_, found) => Some(seen(*found)),
            CounterOp::Add(_) | CounterOp::Reached(_) | CounterOp::Below(_) => None,
        }
    }

    fn is_observer(&self, op: &CounterOp) -> bool {
        match op {
            CounterOp::Read(_) | CounterOp::Below(_) => true,
            CounterOp::Reached(_) => false,
            CounterOp::Add(amount) | CounterOp::AddAndGet(amount, _) => *amount == 0,
        }
    }

    /// Without observations, every open update is unobserved. If all updates have the same sign,
    /// so is one that would pass every observed count: all observations must precede it.
    fn unobserved(
        &self,
        starts: &[i128],
        completed: &[&CounterOp],
        open: &[&CounterOp],
    ) -> Vec<bool> {
        let all = completed.iter().chain(open);
        if all.clone().any(|op| is_projected(op)) {
            // A lower count never makes a projected operation illegal.
            return open.iter().map(|op| amount(op) >= 0).collect();
        }
        let found = all.clone().filter_map(|op| count(op)).map(i128::from);
        let (Some(least), Some(most)) = (found.clone().min(), found.max()) else {
            return vec![true; open.len()];
        };
        let up = all.clone().all(|op| amount(op) >= 0);
        let down = all.clone().all(|op| amount(op) <= 0);
        let overshoots = |amount: i128| {
            starts.iter().all(|start| match amount > 0 {
                true => up && start.saturating_add(amount) > most,
                false => down && start.saturating_add(amount) < least,
            })
        };
        open.iter().map(|op| overshoots(amount(op))).collect()
    }

    fn leaves(&self, op: &CounterOp, _among: &[&CounterOp]) -> Option<i128> {
        count(op).map(i128::from)
    }

    /// Returns the counts from which additions in `rest` can reach a count that `rest` observes,
    /// and one count from which they cannot.
    fn states_after(&self, updates: &[&CounterOp], rest: &[&CounterOp]) -> Option<Vec<i128>> {
        if updates.is_empty() {
            return Some(Vec::new());
        }
        if updates.iter().chain(rest).any(|op| is_projected(op)) {
            return None;
        }
        let (mut added, mut found) = (BTreeSet::from([0_i128]), BTreeSet::new());
        for op in rest {
            let amount = amount(op);
            found.extend(count(op).map(|count| i128::from(count) - amount));
            if amount != 0 {
                let with: Vec<i128> = added.iter().map(|sum| sum + amount).collect();
                added.extend(with);
            }
            if added.len() * found.len().max(1) > STATES_MAX {
                return None;
            }
        }
        let before = |found: i128| added.iter().map(move |sum| found - sum);
        let mut states: BTreeSet<i128> = found.iter().flat_map(|&found| before(found)).collect();
        states.insert(states.last().map_or(0, |most| most + 1));
        Some(states.into_iter().collect())
    }

    fn monitor(
        &self,
        initial: &i128,
        history: &[Interval<CounterOp>],
        is_late: &dyn Fn() -> bool,
    ) -> Option<Monitored> {
        if history.iter().any(|interval| is_projected(&interval.op)) {
            return None;
        }
        counter::decide(*initial, history).or_else(|| {
            let sums: Vec<Sum> = history.iter().map(|interval| sum(&interval.op)).collect();
            sums::decide(self, (initial, *initial as u64), history, &sums, is_late)
        })
    }

    fn term(&self, op: &CounterOp) -> Option<(i128, Option<i128>)> {
        let found = count(op).map(|count| i128::from(count) - amount(op) - self.initial);
        (!is_projected(op)).then_some((amount(op), found))
    }

    fn describe(&self, op: &CounterOp) -> String {
        match op {
            CounterOp::Add(amount) => format!("addition of {amount}"),
            CounterOp::AddAndGet(amount, result) => {
                format!("addition of {amount} that led to {result}")
            }
            CounterOp::Read(found) => format!("read of {found}"),
            CounterOp::Reached(least) => format!("read of {least} or more"),
            CounterOp::Below(limit) => format!("read of less than {limit}"),
        }
    }

    fn describe_state(&self, state: &i128) -> String {
        format!("the count is {state}")
    }
}

fn amount(op: &CounterOp) -> i128 {
    match op {
        CounterOp::Add(amount) | CounterOp::AddAndGet(amount, _) => i128::from(*amount),
        CounterOp::Read(_) | CounterOp::Reached(_) | CounterOp::Below(_) => 0,
    }
}

/// Returns the count right after the operation, if it reports it.
fn count(op: &CounterOp) -> Option<i64> {
    match op {
        CounterOp::Read(count) | CounterOp::AddAndGet(_, count) => Some(*count),
        CounterOp::Add(_) | CounterOp::Reached(_) | CounterOp::Below(_) => None,
    }
}

/// Returns whether the operation is a projection ([`Model::aspect`]).
fn is_projected(op: &CounterOp) -> bool {
    matches!(op, CounterOp::Reached(_) | CounterOp::Below(_))
}

/// Returns the amount that the operation adds, and the count that it observed before adding.
fn sum(op: &CounterOp) -> Sum {
    let adds = amount(op) as u64;
    let finds = count(op).map(|count| (count as u64).wrapping_sub(adds));
    Sum { adds, finds }
}

/// An operation on a counter.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum CounterOp {
    /// Added this amount.
    Add(i64),
    /// Added the first number. The new count was the second.
    AddAndGet(i64, i64),
    /// Found this count.
    Read(i64),
    /// Raises the count to at least this value. Stands for a read when additions are omitted.
    Reached(i64),
    /// Found a count below this value.
    Below(i64),
}

#[cfg(test)]
mod tests;
