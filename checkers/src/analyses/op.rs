//! An operation as the analyses see it: its outcome, its place in real time, and its name.

use std::borrow::Borrow;
use std::collections::BTreeMap;
use std::fmt;
use std::ops::Deref;

use histories::{Operation, Operations, Outcome, Value};

use super::tally::Tally;
use crate::model::is_done;

/// An operation. It is displayed by its [name](name_of).
pub(super) struct Op(pub Operation);

/// Unpacks all operations.
pub(super) fn ops(operations: &Operations<'_>) -> Vec<Op> {
    operations.iter().map(Op).collect()
}

impl Op {
    pub(crate) fn is(&self, f: &str) -> bool {
        &*self.f == f
    }

    pub(crate) fn is_ok(&self) -> bool {
        self.outcome == Outcome::Ok
    }

    pub(crate) fn may_have_happened(&self) -> bool {
        self.outcome != Outcome::Fail
    }

    /// Returns whether the system answered that it did nothing.
    pub(crate) fn is_refused(&self) -> bool {
        self.output == Value::Bool(false)
    }

    /// Returns the event index of the invocation.
    pub(crate) fn began(&self) -> u64 {
        self.invoked.index
    }

    /// Returns the event index by which the operation had certainly taken effect, if there is one.
    pub(crate) fn done(&self) -> Option<u64> {
        let ended = self.ended?.index;
        (self.is_ok() && ended >= self.began()).then_some(ended)
    }

    /// Returns whether this operation was acknowledged before `other` was invoked.
    pub(crate) fn precedes(&self, other: &Op) -> bool {
        self.done().is_some_and(|done| done < other.began())
    }
}

impl Deref for Op {
    type Target = Operation;

    fn deref(&self) -> &Operation {
        &self.0
    }
}

impl Borrow<Operation> for Op {
    fn borrow(&self) -> &Operation {
        &self.0
    }
}

impl fmt::Display for Op {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&name_of(self))
    }
}

/// Names an operation in messages: `operation 12 (at 1.203 s)`. Omits the time if the history has
/// no timestamps, which is possible for histories from other tools.
pub(crate) fn name_of(operation: &Operation) -> String {
    let (index, time_ns) = (operation.invoked.index, operation.invoked.time_ns);
    match time_ns == index {
        true => format!("operation {index}"),
        false => format!("operation {index} (at {:.3} s)", time_ns as f64 / 1e9),
    }
}

/// Gives an unknown outcome to each of these `updates` that was answered with false, which may mean
/// a refusal or something else. Returns their number.
pub(super) fn doubt_refusals(ops: &mut [Op], updates: &[&str]) -> usize {
    let is_doubtful = |op: &&mut Op| updates.contains(&&*op.f) && op.is_refused() && !is_done(op);
    let mut count = 0;
    for op in ops.iter_mut().filter(is_doubtful) {
        op.0.outcome = Outcome::Info;
        count += 1;
    }
    count
}

/// Reports what `reader` `saw` as unexpected unless it can have been `written` by then, and returns
/// whether it can. `write` is the first attempt that did not fail.
pub(super) fn judge_origin(
    key: &Value,
    (reader, saw): (&Op, fmt::Arguments<'_>),
    (write, written): (Option<&Op>, &str),
    tally: &mut Tally,
) -> bool {
    if write.is_some_and(|write| !reader.precedes(write)) {
        return true;
    }
    let text = || match write {
        None => format!("{reader} {saw}, which no client {written}"),
        Some(write) => format!("{reader} {saw}, which was {written} later, by {write}"),
    };
    let shown_by = [&[reader], write.as_slice()].concat();
    tally.violation("unexpected", key, text, &shown_by);
    false
}

/// Groups operations by key, in invocation order. Operations without a key go under nil.
pub(super) fn by_key(ops: &[Op]) -> BTreeMap<&Value, Vec<&Op>> {
    let mut keys: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for op in ops {
        let key = op.key.as_ref().unwrap_or(&Value::Nil);
        keys.entry(key).or_default().push(op);
    }
    keys
}

/// Finds the highest item among those of the operations that precede a given one.
pub(super) struct Highest<'a, T> {
    /// The items that outrank all that were acknowledged earlier, in order of acknowledgement.
    records: Vec<(&'a Op, T)>,
}

impl<'a, T: Copy> Highest<'a, T> {
    pub(crate) fn of<R: Ord>(items: &[(&'a Op, T)], rank: impl Fn(T) -> R) -> Self {
        let mut records = items.to_vec();
        records.retain(|(op, _)| op.done().is_some());
        records.sort_by_key(|(op, _)| op.done());
        records.dedup_by(|later, earlier| rank(later.1) <= rank(earlier.1));
        Highest { records }
    }

    pub(crate) fn before(&self, op: &Op) -> Option<(&'a Op, T)> {
        let count = self.records.partition_point(|(one, _)| one.precedes(op));
        self.records[..count].last().copied()
    }
}
