//! Independent keys as Jepsen writes them: the value of an operation is a tuple `[key value]`.

use crate::drains::{DEQUEUE, DRAIN};
use crate::event::{EventType, Process};
use crate::events::{Events, NEMESIS, Packed};
use crate::history::History;
use crate::operations::CAS;
use crate::value::Value;

/// Operations that take no argument besides the key, and whose value is their result.
pub(crate) const QUERIES: [&str; 7] = [
    "read",
    "get",
    "dequeue",
    "drain",
    "pop",
    "remove-min",
    "generate",
];

/// Operations that may have a condition, a lifetime or a token.
pub(crate) const WRITES: [&str; 6] = ["write", "put", "cas", "delete", "acquire", "release"];

/// Operations whose own argument is a number.
const ON_NUMBERS: [&str; 3] = ["increment", "decrement", "add-and-get"];

/// Operations for which `[key nil]` and `[key map]` have no other meaning. Another pair may name
/// the owner of a lock.
const ON_MAPS: [&str; 3] = ["acquire", "release", "transfer"];

/// Whether the values of a history are tuples of key and value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Tuples {
    /// They are not.
    No,
    /// They could be either tuples or ordinary two-element lists.
    Perhaps,
    /// They must be tuples. No event has a key, every argument is a two-element list or nil, and
    /// some operation has no other use for such a list: a query with `[key nil]`, a keyed
    /// transaction, a lock with `[key nil]`. Every `cas` has `[key [expected new]]` or
    /// `[key expected new]`, and no operation without an argument has a result.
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
        let (mut surely, mut has_proof, mut any, mut has_nil) = (true, false, false, false);
        for position in 0..events.len() {
            if events.process(position) == Process::Nemesis {
                continue;
            }
            let name = events.symbol_name(events.fs[position]);
            // An id with its key is unique among all keys, so it needs no splitting.
            if !events.key(position).is_nil() || name == "generate" {
                return Tuples::No;
            }
            if events.kinds[position] != EventType::Invoke {
                continue;
            }
            if events.values[position].is_nil() {
                has_nil = true;
                continue;
            }
            let Some([key, value]) = tuple(events, position) else {
                return Tuples::No;
            };
            // This is a two-step transaction, whatever the operation's name.
            if is_step(&key) && is_step(&value) && name != "cas" {
                return Tuples::No;
            }
            any = true;
            match name {
                _ if has_steps(&value) || ON_NUMBERS.contains(&name) => has_proof = true,
                _ if ON_MAPS.contains(&name) => {
                    has_proof = true;
                    surely &= matches!(value, Value::Nil | Value::Map(_));
                }
                "cas" => surely &= value.as_list().is_some_and(|pair| pair.len() == 2),
                _ if QUERIES.contains(&name) => {
                    has_proof = true;
                    surely &= value.is_nil() || value.as_list() == Some(&[]);
                }
                _ => {}
            }
        }
        if !any || (has_nil && !(has_proof && surely)) {
            return Tuples::No;
        }
        let answers = answers(events);
        // Such a result may be about any key, or all.
        if answers.iter().any(|it| matches!(it, Answer::Unasked(_))) {
            return Tuples::No;
        }
        // `contains [key element]` is answered with `[key true]`.
        has_proof |= answers.contains(&Answer::Keyed);
        match surely && has_proof {
            true => Tuples::Surely,
            false => Tuples::Perhaps,
        }
    }

    /// Splits each operation's `[key value]` tuple into a key and a value.
    ///
    /// An operation without an argument takes the key of its result, or the history's only key if
    /// such results omit it. Other completions may have an acknowledgement or a reason instead of
    /// the tuple, and some clients return all results without the key. Those values are kept
    /// unchanged.
    ///
    /// # Errors
    ///
    /// Fails at the first client value that is not a tuple, and leaves the history unchanged.
    pub fn split_tuples(&mut self) -> Result<(), NotTuples> {
        let answers = answers(&self.events);
        let answers_are_bare = self.answers_are_bare(&answers);
        let omitted = omitted_key(&self.events, &answers);
        let mut split: Vec<(Packed, Packed)> = Vec::with_capacity(self.events.len());
        for (position, answer) in (0..).zip(answers) {
            let (key, value) = (self.events.key(position), self.events.values[position]);
            let nemesis = self.events.slots[position] == NEMESIS;
            let is_bare = match answer {
                Answer::None => false,
                Answer::Unasked(_) => omitted.is_some(),
                Answer::Word => true,
                Answer::Keyed | Answer::List | Answer::Other => answers_are_bare,
            };
            if nemesis || value.is_nil() || is_bare {
                let invokes = !nemesis && self.events.kinds[position] == EventType::Invoke;
                let omitted = omitted.filter(|_| invokes && key.is_nil());
                split.push((omitted.unwrap_or(key), value));
                continue;
            }
            // Such a result is a list of two tuples.
            let is_unasked = matches!(answer, Answer::Unasked(_));
            let pair = tuple(&self.events, position);
            match pair.filter(|[first, _]| !is_unasked || first.as_list().is_none()) {
                Some([first, second]) if key.is_nil() => {
                    let second = self.events.pack(&second);
                    let key = self.events.pack(&first);
                    if let Answer::Unasked(invocation) = answer {
                        split[invocation].0 = key;
                    }
                    split.push((key, second));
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

    /// Returns true if results omit the key: none repeats it, or all are plain lists of elements, of
    /// which one may begin with the key by chance.
    fn answers_are_bare(&self, answers: &[Answer]) -> bool {
        let events = &self.events;
        let has = |answer: Answer| answers.contains(&answer);
        let is_plain_list = |position: usize| {
            let pair = tuple(events, position);
            pair.is_none_or(|[_, second]| second.as_list().is_none())
        };
        let mut pairs = (0..).zip(answers);
        let are_lists = !has(Answer::Other)
            && pairs.all(|(at, answer)| *answer != Answer::Keyed || is_plain_list(at));
        match has(Answer::Keyed) {
            true => has(Answer::List) && are_lists,
            false => has(Answer::List) || has(Answer::Other),
        }
    }
}

/// Returns the only key of all arguments, if the operations without an argument have results and
/// omit it there too.
fn omitted_key(events: &Events, answers: &[Answer]) -> Option<Packed> {
    let invocations = (0..events.len())
        .filter(|at| events.kinds[*at] == EventType::Invoke && events.slots[*at] != NEMESIS);
    let mut keys = invocations.filter_map(|at| events.list(events.values[at])?.get(0));
    let key = keys.next()?;
    let has_elements = ["add", "append", "broadcast", DRAIN].map(|f| events.symbol(f).is_some());
    let is_element = |it: Packed| !it.is_nil() && events.list(it).is_none();
    let results = (0..events.len()).filter(|at| matches!(answers[*at], Answer::Unasked(_)));
    let mut results = results.map(|at| (at, events.list(events.values[at])));
    let are_bare = results.clone().all(|(at, list)| {
        let is_whole = events.symbol_name(events.fs[at]) != DEQUEUE && has_elements.contains(&true);
        list.is_none_or(|list| is_whole && list.iter().all(is_element))
    });
    // Two elements may begin with the key by chance, but so does the tuple of a counter.
    let is_proved =
        results.any(|(_, it)| it.is_none_or(|it| it.len() != 2 || it.get(0) != Some(key)));
    (are_bare && is_proved && keys.all(|other| other == key)).then_some(key)
}

/// Returns true if `value` is the list of a transaction's steps.
pub(crate) fn has_steps(value: &Value) -> bool {
    let is_known = |step: &Value| {
        let name = step.as_list().and_then(|step| step.first()?.as_text());
        is_step(step) && matches!(name, Some("r" | "w" | "read" | "write" | "append"))
    };
    let steps = value.as_list().unwrap_or_default();
    !steps.is_empty() && steps.iter().all(is_known)
}

/// Returns true if `value` looks like a transaction step: `[f key value]`, or Kafka's `[:poll]`.
fn is_step(value: &Value) -> bool {
    let step = value.as_list().unwrap_or_default();
    let f = step.first().and_then(Value::as_text);
    f.is_some_and(|f| step.len() >= 2 || f == "poll")
}

/// What an event's value adds to its operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Answer {
    /// Nothing: it is the argument, a copy of it, or nil.
    None,
    /// An acknowledgement such as `true` or `:exhausted`, or the reason for a failure.
    Word,
    /// A result that can be a tuple.
    Keyed,
    /// A list that is no tuple.
    List,
    /// The result of an operation without an argument, which was invoked at this position.
    Unasked(usize),
    /// Any other result.
    Other,
}

/// Classifies the value of each event.
fn answers(events: &Events) -> Vec<Answer> {
    let mut asked = vec![(0, Packed::NIL); events.processes.len()];
    // In a set, any two elements look like a tuple.
    let has_adds = events.symbol("add").is_some();
    let answers = (0..events.len()).map(|position| {
        let (value, kind) = (events.values[position], events.kinds[position]);
        let Some((invocation, asked)) = asked.get_mut(events.slots[position] as usize) else {
            return Answer::None;
        };
        if kind == EventType::Invoke {
            (*invocation, *asked) = (position, value);
        }
        if value.is_nil() || value == *asked {
            return Answer::None;
        }
        let first = |packed: Packed| events.list(packed).and_then(|list| list.get(0));
        let has_key = first(value) == first(*asked);
        match events.list(value).map(|list| list.len()) {
            Some(2) if has_key && kind != EventType::Ok => Answer::None,
            _ if kind != EventType::Ok => Answer::Word,
            _ if asked.is_nil() => Answer::Unasked(*invocation),
            Some(2) if has_key || !has_adds => Answer::Keyed,
            // It may come without the key where dequeues have theirs.
            Some(_) if events.symbol_name(events.fs[position]) == DRAIN => Answer::Word,
            Some(_) => Answer::List,
            None => match events.value_of(value) {
                Value::Bool(_) | Value::Text(_) => Answer::Word,
                _ => Answer::Other,
            },
        }
    });
    answers.collect()
}

/// Returns the key and the value of an event, if it has a pair or a `cas` has `[key expected new]`.
fn tuple(events: &Events, position: usize) -> Option<[Value; 2]> {
    let Value::List(mut values) = events.value_of(events.values[position]) else {
        return None;
    };
    if values.len() == 3 && events.symbol_name(events.fs[position]) == CAS {
        let pair = values.split_off(1);
        values.push(Value::List(pair));
    }
    values.try_into().ok()
}
