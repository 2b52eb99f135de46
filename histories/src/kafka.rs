//! What the histories of Jepsen's Kafka workload have outside their values.

use crate::event::{EventType, Process};
use crate::events::Events;
use crate::history::History;
use crate::value::Value;

/// The field that lists the changes to a consumer's logs during an operation.
pub const REBALANCE_LOG: &str = "rebalance-log";
/// The field of an `assign` that rewinds the consumer.
pub const SEEK_TO_BEGINNING: &str = "seek-to-beginning?";

/// Appends these fields to a list as pairs `[name value]`, so that every format keeps them.
pub(crate) fn append_fields(value: &mut Value, fields: Vec<(Value, Value)>) {
    if let Value::List(list) = value {
        let is_set =
            |(_, value): &(Value, Value)| !matches!(value, Value::Nil | Value::Bool(false));
        let set = fields.into_iter().filter(is_set);
        list.extend(set.map(|(name, value)| Value::List(vec![name, value])));
    }
}

impl History {
    /// Returns whether a successful poll has no result. Jepsen 0.3.1, and so Maelstrom 0.2.3, writes
    /// the final polls into `history.edn` as they were invoked. Its text files have the results.
    pub fn has_blank_polls(&self) -> bool {
        polls(&self.events).any(|at| is_blank(&self.events, at))
    }

    /// Takes the missing results of polls from another record of the same run, and returns their
    /// number. Takes none unless both have the same successful polls otherwise.
    pub fn fill_blank_polls(&mut self, other: &History) -> usize {
        let (events, others) = (&mut self.events, &other.events);
        let (own, theirs) = (by_process(events), by_process(others));
        let is_same = |&(process, at): &(Process, usize), &(other, there): &(Process, usize)| {
            let is_equal = || first_step(events, at) == first_step(others, there);
            process == other && (is_blank(events, at) || is_equal())
        };
        if own.len() != theirs.len() || !own.iter().zip(&theirs).all(|(a, b)| is_same(a, b)) {
            return 0;
        }
        let mut filled = 0;
        for ((_, at), (_, there)) in own.into_iter().zip(theirs) {
            if is_blank(events, at)
                && !is_blank(others, there)
                && let Value::List(blank) = events.value_of(events.values[at])
                && let Value::List(mut steps) = others.value_of(others.values[there])
            {
                // What follows the steps are the appended fields.
                steps.extend(blank.into_iter().skip(steps.len()));
                events.values[at] = events.pack(&Value::List(steps));
                filled += 1;
            }
        }
        filled
    }
}

/// Returns the positions at which polls succeed.
fn polls(events: &Events) -> impl Iterator<Item = usize> {
    let poll = events.symbol("poll");
    let all = 0..poll.map_or(0, |_| events.len());
    all.filter(move |at| Some(events.fs[*at]) == poll && events.kinds[*at] == EventType::Ok)
}

/// Sorts the polls by process, since a log may have those of two processes in another order.
fn by_process(events: &Events) -> Vec<(Process, usize)> {
    let mut all: Vec<_> = polls(events).map(|at| (events.process(at), at)).collect();
    all.sort_unstable();
    all
}

fn first_step(events: &Events, at: usize) -> Option<Value> {
    Some(events.value_of(events.list(events.values[at])?.get(0)?))
}

fn is_blank(events: &Events, at: usize) -> bool {
    let first = events.list(events.values[at]).and_then(|it| it.get(0));
    let step = first.and_then(|step| events.list(step));
    step.is_some_and(|step| {
        step.len() == 1 && step.get(0).and_then(|f| events.text(f)) == Some("poll")
    })
}
