//! Stores responses compactly and describes their contradictions.

use histories::{Event, Events, Packed, Value};
use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;

use crate::model::brief;

/// Two changes have one position.
pub(super) const SHARED: &str = "one position twice";
/// One change has two positions.
pub(super) const MOVED: &str = "two positions";
/// A position is lower than that of an operation that had already completed.
pub(super) const BACK: &str = "went back";

/// Marks a missing timestamp.
const NO_TIME: u64 = u64::MAX;

/// A response, with its operation, time and node.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Response {
    at_ns: u64,
    /// The value written, added or read.
    pub value: Packed,
    /// The operation's number in invocation order.
    pub number: u32,
    /// The key's number.
    pub key: u32,
    f: u16,
    pub node: u16,
    /// Whether the operation made the change at its position, as opposed to observing it.
    pub is_change: bool,
    /// Whether `value` is the key's entire value after that change.
    pub is_whole: bool,
    /// Whether its position is that of the whole state, as opposed to a change of the key.
    pub is_state: bool,
}

/// A position and the response that reported it.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Mark {
    pub(crate) position: u64,
    pub(crate) by: Response,
}

impl Mark {
    /// Takes the position as that of the whole state.
    pub(crate) fn of_state(mut self) -> Mark {
        self.by.is_state = true;
        self
    }
}

/// The kind of a contradiction, and the earlier and the later mark that cannot both be right.
pub(crate) type Contradiction = (&'static str, Mark, Mark);

/// Interns the values, keys and names of responses.
#[derive(Debug, Default)]
pub(crate) struct Words {
    /// Used only for its value table. It holds no events.
    pub(crate) values: Events,
    /// Nil stands for no key.
    keys: IndexSet<Packed, FxBuildHasher>,
    names: IndexSet<String, FxBuildHasher>,
}

impl Words {
    /// Interns a key and returns its number.
    pub(crate) fn key(&mut self, key: Option<&Value>) -> u32 {
        let key = key.map_or(Packed::NIL, |key| self.values.pack(key));
        self.keys.insert_full(key).0 as u32
    }

    /// Returns the key of a response, or nil.
    pub(crate) fn key_of(&self, response: &Response) -> Value {
        self.values.value_of(self.keys[response.key as usize])
    }

    /// Builds the response record for a completion event, as yet without a value.
    pub(crate) fn response(&mut self, event: &Event, number: u32, key: u32) -> Response {
        let has_time = event.time_ns != event.index;
        Response {
            at_ns: if has_time { event.time_ns } else { NO_TIME },
            value: Packed::NIL,
            number,
            key,
            f: self.name(&event.f),
            node: self.name(event.node.as_deref().unwrap_or_default()),
            is_change: false,
            is_whole: false,
            is_state: false,
        }
    }

    fn name(&mut self, name: &str) -> u16 {
        let known = self.names.get_index_of(name);
        let number = known.unwrap_or_else(|| self.names.insert_full(name.to_owned()).0);
        // No real cluster has this many names. Further names share the last number.
        u16::try_from(number).unwrap_or(u16::MAX)
    }

    /// Returns the approximate memory use in bytes.
    pub(crate) fn bytes(&self) -> usize {
        // An entry has a hash and an index besides its item.
        let entries = self.keys.len() + self.names.len();
        self.values.heap_bytes() + entries * size_of::<(Packed, u64, usize)>()
    }

    /// Formats a contradiction, such as `key "k": the writes of 17 and 21 …`.
    pub(crate) fn message(&self, found: &Contradiction) -> String {
        match self.describe(found) {
            (Value::Nil, text) => text,
            (key, text) => format!("key {key}: {text}"),
        }
    }

    /// Returns the key that both operations share, or nil, and the rest of the message.
    pub(crate) fn describe(&self, &(kind, earlier, later): &Contradiction) -> (Value, String) {
        let (known, position) = (earlier.position, later.position);
        let both = [&earlier.by, &later.by];
        let is_one_key = earlier.by.key == later.by.key;
        let [there, here] = both.map(|response| self.place(response));
        let [one, other] = both.map(|response| match is_one_key {
            true => self.operation(response),
            false => format!(
                "{} on key {}",
                self.operation(response),
                self.key_of(response)
            ),
        });
        let text = match kind {
            SHARED => {
                let plural = self.plural(both).filter(|_| is_one_key);
                let subject = plural.unwrap_or(format!("{one} and {other}"));
                format!(
                    "{subject} both have position {position}{}",
                    self.places(both)
                )
            }
            MOVED => {
                let value = self.value(&later.by).unwrap_or("nil".to_owned());
                format!("{value} has position {known}{there}, and {position}{here}")
            }
            _ => {
                let has = match later.by.is_state {
                    true => "was answered from the state as of",
                    false => "has",
                };
                format!(
                    "{other}{here} {has} position {position}, but before it began, position \
                     {known} had already been reported by {one}{there}"
                )
            }
        };
        let key = is_one_key.then(|| self.key_of(&later.by));
        (key.unwrap_or_default(), text)
    }

    fn value(&self, response: &Response) -> Option<String> {
        let value = self.values.value_of(response.value);
        (!value.is_nil()).then(|| brief(&value.to_string()))
    }

    /// Formats `the write of 17`.
    fn operation(&self, response: &Response) -> String {
        match (&*self.names[usize::from(response.f)], self.value(response)) {
            (f, None) => format!("the {f}"),
            ("cas", Some(value)) => format!("the cas to {value}"),
            (f, Some(value)) => format!("the {f} of {value}"),
        }
    }

    /// Formats `the writes of 17 and 21`, if the operations are alike.
    fn plural(&self, [one, other]: [&Response; 2]) -> Option<String> {
        let f = &self.names[usize::from(one.f)];
        let (first, second) = (self.value(one)?, self.value(other)?);
        (one.f == other.f && f != "cas").then(|| format!("the {f}s of {first} and {second}"))
    }

    fn node(&self, response: &Response) -> Option<&str> {
        Some(&*self.names[usize::from(response.node)]).filter(|node| !node.is_empty())
    }

    /// Formats ` through n1 (at 1.203 s)`, omitting unrecorded parts.
    fn place(&self, response: &Response) -> String {
        let through = self.node(response).map_or("", |_| " through");
        format!("{through}{}", self.node_and_time(response))
    }

    /// Formats ` n1 (at 1.203 s)`, omitting unrecorded parts.
    fn node_and_time(&self, response: &Response) -> String {
        let node = self
            .node(response)
            .map_or(String::new(), |node| format!(" {node}"));
        match response.at_ns {
            NO_TIME => node,
            at_ns => format!("{node} (at {:.3} s)", at_ns as f64 / 1e9),
        }
    }

    /// Formats `, through n1 (at 1.203 s) and n2 (at 2.317 s)`.
    fn places(&self, both: [&Response; 2]) -> String {
        let [one, other] = both.map(|response| self.node_and_time(response));
        match self.node(both[0]) {
            Some(_) => format!(", through{one} and{other}"),
            None if one.is_empty() || other.is_empty() => String::new(),
            None => format!("{one} and{other}"),
        }
    }
}
