//! Independent keys as Jepsen writes them: the value of an operation is a tuple `[key value]`.

use crate::events::NEMESIS;
use crate::{EventType, Events, History, Packed, Process, Value};

/// Operations that take no argument besides the key.
const QUERIES: [&str; 8] = [
    "read", "get", "dequeue", "drain", "pop", "acquire", "release", "generate",
];

/// Whether the values of a history are tuples of key and value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tuples {
    /// They are not.
    No,
    /// They could be either tuples or ordinary two-element lists.
    Perhaps,
    /// They must be tuples. No event has a key, and every argument is a two-element list. Reads and
    /// similar queries have `[key nil]`, and there is at least one query or keyed transaction.
    /// Every `cas` has `[key [expected new]]`, and results include the key too.
    Surely,
}

/// The error for a value that is not a `[key value]` tuple.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("event {index}: expected a tuple [key value], found {found}")]
pub struct NotTuples {
    /// The event's index.
    pub index: u64,
    /// The actual value.
    pub found: String,
}

impl History {
    /// Detects whether the values are `[key value]` tuples.
    pub fn tuples(&self) -> Tuples {
        let events = &self.events;
        let (mut surely, mut has_query, mut any) = (true, false, false);
        for position in 0..events.len() {
            if events.process(position) == Process::Nemesis {
                continue;
            }
            if !events.key(position).is_nil() {
                return Tuples::No;
            }
            if events.kinds[position] != EventType::Invoke {
                continue;
            }
            let Some([key, value]) = tuple(events, events.values[position]) else {
                return Tuples::No;
            };
            // This is a two-step transaction, whatever the operation's name.
            if is_step(&key) && is_step(&value) {
                return Tuples::No;
            }
            any = true;
            match events.symbol_name(events.fs[position]) {
                "cas" => surely &= value.as_list().is_some_and(|pair| pair.len() == 2),
                "write" => {}
                name if QUERIES.contains(&name) => {
                    has_query = true;
                    surely &= value.is_nil();
                }
                _ if key.as_list().is_some() => return Tuples::No,
                // This may be a keyed transaction: `[key steps]`.
                _ => {
                    let steps = value.as_list().unwrap_or_default();
                    has_query |= !steps.is_empty() && steps.iter().all(is_step);
                }
            }
        }
        match (any, surely && has_query && !self.answers_are_bare()) {
            (false, _) => Tuples::No,
            (true, true) => Tuples::Surely,
            (true, false) => Tuples::Perhaps,
        }
    }

    /// Splits each operation's `[key value]` tuple into a key and a value.
    ///
    /// A completion may have nil instead, as after a timeout. Some clients return results without
    /// the key; those results are kept unchanged.
    ///
    /// # Errors
    ///
    /// Fails at the first client value that is not a tuple, and leaves the history unchanged.
    pub fn split_tuples(&mut self) -> Result<(), NotTuples> {
        let answers_are_bare = self.answers_are_bare();
        let mut split: Vec<(Packed, Packed)> = Vec::with_capacity(self.events.len());
        for (position, answers) in (0..).zip(answers(&self.events)) {
            let (key, value) = (self.events.key(position), self.events.values[position]);
            let completes = self.events.kinds[position] != EventType::Invoke;
            let nemesis = self.events.slots[position] == NEMESIS;
            if nemesis || (completes && value.is_nil()) || (answers && answers_are_bare) {
                split.push((key, value));
                continue;
            }
            match tuple(&self.events, value) {
                Some([first, second]) if key.is_nil() => {
                    let second = self.events.pack(&second);
                    split.push((self.events.pack(&first), second));
                }
                _ => {
                    let value = self.events.value_of(value);
                    let found = match key.is_nil() {
                        true => value.to_string(),
                        false => format!("{value} and a key of its own"),
                    };
                    let index = self.events.index(position);
                    return Err(NotTuples { index, found });
                }
            }
        }
        let len = self.events.len();
        self.events.keys.resize(len, Packed::NIL);
        let columns = self.events.keys.iter_mut().zip(&mut self.events.values);
        for ((key, value), split) in columns.zip(split) {
            (*key, *value) = split;
        }
        Ok(())
    }

    /// Returns true if results omit the key. That requires a result that cannot be a tuple, and
    /// either that no result can be one or that all results are plain lists of elements.
    fn answers_are_bare(&self) -> bool {
        let events = &self.events;
        let positions = (0..events.len()).zip(answers(events));
        let (mut bare, mut tuples, mut lists) = (false, false, true);
        for (position, _) in positions.filter(|(_, answers)| *answers) {
            let value = events.value_of(events.values[position]);
            lists &= value.as_list().is_some();
            match value.as_list() {
                Some([_, second]) => {
                    tuples = true;
                    lists &= second.as_list().is_none();
                }
                _ => bare = true,
            }
        }
        bare && (lists || !tuples)
    }
}

/// Returns true if `value` looks like a transaction step: `[f key value]`.
fn is_step(value: &Value) -> bool {
    let step = value.as_list().unwrap_or_default();
    step.len() >= 2 && step[0].as_text().is_some()
}

/// Marks the events that carry a result: `ok` completions whose value is neither nil nor the
/// invocation's argument.
fn answers(events: &Events) -> Vec<bool> {
    let mut asked = vec![Packed::NIL; events.processes.len()];
    let answers = (0..events.len()).map(|position| {
        let value = events.values[position];
        let Some(asked) = asked.get_mut(events.slots[position] as usize) else {
            return false;
        };
        match events.kinds[position] {
            EventType::Invoke => {
                *asked = value;
                false
            }
            EventType::Ok => !value.is_nil() && value != *asked,
            EventType::Fail | EventType::Info => false,
        }
    });
    answers.collect()
}

/// Returns the elements of a two-element list.
fn tuple(events: &Events, packed: Packed) -> Option<[Value; 2]> {
    match events.value_of(packed) {
        Value::List(values) => values.try_into().ok(),
        _ => None,
    }
}
