//! The state before the first transaction.

use histories::{Events, List, Packed, Value};
use rustc_hash::FxHashMap;

use super::parse::Objects;

static NIL: Value = Value::Nil;

/// The initial value of each key: one shared value, or a map by key. The default is nil.
pub(super) struct Initial<'a> {
    objects: Objects,
    all: Start<'a>,
    /// The initial values of the keys that occur in the history.
    by_key: FxHashMap<Packed, Start<'a>>,
    /// Whether initial values were given per key.
    is_by_key: bool,
}

/// An initial value with its packed form, which is `None` if the history never mentions it.
struct Start<'a> {
    value: &'a Value,
    packed: Option<Packed>,
    elements: Vec<Option<Packed>>,
}

impl<'a> Start<'a> {
    fn new(value: &'a Value, events: &Events) -> Self {
        let elements = value.as_list().unwrap_or_default().iter();
        Start {
            value,
            packed: events.find(value),
            elements: elements.map(|element| events.find(element)).collect(),
        }
    }
}

impl<'a> Initial<'a> {
    /// # Errors
    /// Fails if the initial value of a list is neither a list nor nil.
    pub(crate) fn new(
        initial: Option<&'a Value>,
        objects: Objects,
        events: &Events,
    ) -> basics::Result<Self> {
        let (all, entries) = match initial {
            Some(Value::Map(entries)) => (&NIL, &entries[..]),
            Some(value) => (value, &[][..]),
            None => (&NIL, &[][..]),
        };
        let is_valid = |value: &Value| {
            objects == Objects::Registers || value.is_nil() || value.as_list().is_some()
        };
        let mut values = entries.iter().map(|(_, value)| value).chain([all]);
        if let Some(value) = values.find(|value| !is_valid(value)) {
            return Err(basics::Error::usage(format!(
                "a list cannot be {value} at the start (hint: --initial with a list, or none)"
            )));
        }
        let of_key = |(key, value)| Some((events.find(key)?, Start::new(value, events)));
        Ok(Initial {
            objects,
            all: Start::new(all, events),
            by_key: entries
                .iter()
                .map(|(key, value)| (key, value))
                .filter_map(of_key)
                .collect(),
            is_by_key: !entries.is_empty(),
        })
    }

    fn start(&self, key: Packed) -> &Start<'a> {
        match self.is_by_key {
            true => self.by_key.get(&key).unwrap_or(&self.all),
            false => &self.all,
        }
    }

    /// Returns the initial value of a key.
    pub(crate) fn value(&self, key: Packed) -> &'a Value {
        self.start(key).value
    }

    /// Returns the same packed, or `None` if the history never mentions it.
    pub(crate) fn packed(&self, key: Packed) -> Option<Packed> {
        self.start(key).packed
    }

    /// Returns the initial elements of a list, with `None` for those absent from the history.
    pub(crate) fn list(&self, key: Packed) -> &[Option<Packed>] {
        &self.start(key).elements
    }

    /// Returns whether `value` is a register's initial value or one of a list's initial elements.
    pub(crate) fn has(&self, key: Packed, value: Packed) -> bool {
        match self.objects {
            Objects::Registers => self.packed(key) == Some(value),
            Objects::Lists => self.list(key).contains(&Some(value)),
        }
    }

    /// Returns whether `found` starts with the key's initial list.
    pub(crate) fn is_prefix_of(&self, key: Packed, found: List<'_>) -> bool {
        let initial = self.list(key);
        let mut both = initial.iter().zip(found.iter());
        initial.len() <= found.len() && both.all(|(initial, found)| *initial == Some(found))
    }
}
