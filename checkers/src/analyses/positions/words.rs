//! Stores responses compactly and describes them in messages.

use std::sync::Arc;

use histories::{Event, Events, Packed, Value};
use rustc_hash::FxHashMap;

use crate::model::brief;

/// Marks a missing timestamp.
const NO_TIME: u64 = u64::MAX;

/// A response, with its operation, time and node.
#[derive(Debug, Clone, Copy)]
pub struct Response {
    at_ns: u64,
    /// The value written, added or read.
    pub value: Packed,
    /// The operation's number in invocation order.
    pub number: u32,
    /// The key's number.
    pub key: u32,
    f: u16,
    node: u16,
    /// Whether the operation made the change at its position, as opposed to observing it.
    pub is_change: bool,
    /// Whether `value` is the key's entire value after that change.
    pub is_whole: bool,
}

/// Interns the values, keys and names of responses.
#[derive(Debug, Default)]
pub struct Words {
    /// Used only for its value table. It holds no events.
    table: Events,
    /// The keys by number. Nil stands for no key.
    keys: Vec<Packed>,
    key_numbers: FxHashMap<Packed, u32>,
    names: Vec<Arc<str>>,
    name_numbers: FxHashMap<Arc<str>, u16>,
}

impl Words {
    /// Interns a value.
    pub fn value(&mut self, value: &Value) -> Packed {
        self.table.pack(value)
    }

    /// Interns a key and returns its number.
    pub fn key(&mut self, key: Option<&Value>) -> u32 {
        let key = key.map_or(Packed::NIL, |key| self.table.pack(key));
        let next = self.keys.len() as u32;
        let number = *self.key_numbers.entry(key).or_insert(next);
        if number == next {
            self.keys.push(key);
        }
        number
    }

    /// Returns the key with this number. Nil stands for no key.
    pub fn key_of(&self, number: u32) -> Value {
        self.table.value_of(self.keys[number as usize])
    }

    /// Builds the response record for a completion event.
    pub fn response(&mut self, event: &Event, number: u32, key: u32, value: Packed) -> Response {
        let has_time = event.time_ns != event.index;
        let no_node: Arc<str> = "".into();
        Response {
            at_ns: if has_time { event.time_ns } else { NO_TIME },
            value,
            number,
            key,
            f: self.name(&event.f),
            node: self.name(event.node.as_ref().unwrap_or(&no_node)),
            is_change: false,
            is_whole: false,
        }
    }

    /// Returns whether the history records the same node for both responses.
    pub fn same_node(one: &Response, other: &Response) -> bool {
        one.node == other.node
    }

    /// Formats an operation as `the write of 17`, optionally with its key.
    pub fn operation(&self, response: &Response, with_key: bool) -> String {
        let f = &self.names[usize::from(response.f)];
        let object = self.object(response);
        let key = match with_key {
            true => format!(" on key {}", self.key_of(response.key)),
            false => String::new(),
        };
        format!("the {f}{object}{key}")
    }

    /// Formats two operations as `the writes of 17 and 21` if they are alike, or else separately.
    pub fn both(&self, one: &Response, other: &Response) -> String {
        let f = &self.names[usize::from(one.f)];
        let object = |response: &Response| self.object(response);
        let with_keys = one.key != other.key;
        let alike = one.f == other.f && !with_keys;
        match (
            object(one).strip_prefix(" of "),
            object(other).strip_prefix(" of "),
        ) {
            (Some(one), Some(other)) if alike => format!("the {f}s of {one} and {other}"),
            _ => format!(
                "{} and {}",
                self.operation(one, with_keys),
                self.operation(other, with_keys)
            ),
        }
    }

    /// Formats ` through n1 (at 1.203 s)`, omitting unrecorded parts.
    pub fn place(&self, response: &Response) -> String {
        let node = match &*self.names[usize::from(response.node)] {
            "" => String::new(),
            node => format!(" through {node}"),
        };
        match response.at_ns {
            NO_TIME => node,
            at_ns => format!("{node} (at {:.3} s)", at_ns as f64 / 1e9),
        }
    }

    /// Formats `, through n1 (at 1.203 s) and n2 (at 2.317 s)`, omitting unrecorded parts.
    pub fn places(&self, one: &Response, other: &Response) -> String {
        let [one, other] = [one, other].map(|response| self.place(response));
        let also = other.strip_prefix(" through").unwrap_or(&other);
        match one.starts_with(" through") {
            true => format!(",{one} and{also}"),
            false if one.is_empty() || also.is_empty() => String::new(),
            false => format!("{one} and{also}"),
        }
    }

    /// Returns the value of a response.
    pub fn value_of(&self, response: &Response) -> Value {
        self.table.value_of(response.value)
    }

    /// Returns the approximate memory use in bytes.
    pub fn bytes(&self) -> usize {
        let names = self.names.len() * 2 * size_of::<Arc<str>>();
        let keys = self.keys.len() * (size_of::<Packed>() * 2 + size_of::<u32>());
        self.table.heap_bytes() + names + keys
    }

    /// Formats ` of 17`, or an empty string if there is no value.
    fn object(&self, response: &Response) -> String {
        let is_cas = &*self.names[usize::from(response.f)] == "cas";
        match self.value_of(response) {
            Value::Nil => String::new(),
            value if is_cas => format!(" to {}", brief(&value.to_string())),
            value => format!(" of {}", brief(&value.to_string())),
        }
    }

    fn name(&mut self, name: &Arc<str>) -> u16 {
        if let Some(number) = self.name_numbers.get(name) {
            return *number;
        }
        // No real cluster has this many names. Further names share the last number.
        let number = u16::try_from(self.names.len()).unwrap_or(u16::MAX);
        if number < u16::MAX {
            self.names.push(name.clone());
            self.name_numbers.insert(name.clone(), number);
            return number;
        }
        number - 1
    }
}
