//! Collects what the files say beside their operations. Only the initial value counts.

use std::collections::BTreeSet;

use basics::{Error, Result};
use rustc_hash::FxHashSet;

use super::columns::follow;
use super::mapping::Mapping;
use super::names::{self, Role};
use crate::events::Events;
use crate::value::Value;

/// At most this many ignored members are named.
const NAMED_MAX: usize = 20;

/// What headers, and the members around the operations, have said so far.
#[derive(Default)]
pub(super) struct Metadata {
    pub initial: Option<Value>,
    /// Whether it is made of rows that each name a key.
    pub is_by_key: bool,
    /// The names of the other members.
    pub ignored: BTreeSet<String>,
    /// The number of rows that are no operations.
    pub rows: usize,
}

impl Metadata {
    /// Takes the initial value from a row that is no operation.
    pub(crate) fn add_row(&mut self, row: &Value, mapping: &Mapping) -> Result<()> {
        self.rows += 1;
        let field = |role| row.get(mapping.name_in(row, role)?);
        let value = field(Role::Value).filter(|_| is_about_start(row, mapping));
        match (field(Role::Key), value.or(field(Role::Initial))) {
            _ if mapping.path(Role::Initial).is_some() => self.find_initial(row, mapping),
            (Some(key), Some(value)) if !matches!(value, Value::Map(_)) => {
                self.set_key(key, value, mapping)
            }
            _ => match value {
                Some(value) => self.set(value, mapping),
                None => self.find_initial(row, mapping),
            },
        }
    }

    /// Takes the initial value from the members beside the arrays of operations.
    pub(crate) fn add_members(&mut self, members: &Value, mapping: &Mapping) -> Result<()> {
        let names = names::members(members).map(|(name, _)| name);
        let others = names.filter(|name| !mapping.gives(name, Role::Initial));
        self.ignored
            .extend(others.take(NAMED_MAX).map(str::to_owned));
        self.find_initial(members, mapping)
    }

    fn find_initial(&mut self, map: &Value, mapping: &Mapping) -> Result<()> {
        if let Some(path) = mapping.path(Role::Initial) {
            let value = follow(map, path);
            return value.map_or(Ok(()), |value| self.set(value, mapping));
        }
        let mut members = names::members(map).filter(|(name, _)| !mapping.ignores(name));
        members.try_for_each(|(name, value)| match names::is_of_initial(name) {
            true => self.set(value, mapping),
            false => self.find_initial(value, mapping),
        })
    }

    fn set_key(&mut self, key: &Value, value: &Value, mapping: &Mapping) -> Result<()> {
        let entry = (key.clone(), value.clone());
        self.is_by_key = true;
        match &mut self.initial {
            Some(Value::Map(entries)) if entries.contains(&entry) => {}
            Some(Value::Map(entries)) if entries.iter().all(|(other, _)| other != key) => {
                entries.push(entry)
            }
            _ => return self.set(&Value::Map(vec![entry]), mapping),
        }
        Ok(())
    }

    fn set(&mut self, value: &Value, mapping: &Mapping) -> Result<()> {
        let first = self.initial.get_or_insert_with(|| value.clone());
        match first == value || mapping.initial.is_some() {
            true => Ok(()),
            false => Err(Error::usage(format!(
                "the initial value is given as {first} and as {value}"
            ))
            .with_hint("--initial VALUE, or --field initial=PATH")),
        }
    }
}

/// Returns true for a row such as `{"type":"init","value":7}`, which no client has called.
pub(super) fn is_about_start(row: &Value, mapping: &Mapping) -> bool {
    let mut types = ["type", "kind", "event"]
        .into_iter()
        .filter_map(|name| row.get(name)?.as_text());
    types.any(|word| ["init", "initial"].contains(&word))
        && [Role::Call, Role::Client]
            .into_iter()
            .all(|role| mapping.name_in(row, role).is_none())
}

/// The names of a JSON object are texts, also if the keys of the operations are numbers.
pub(super) fn with_keys_of(events: &Events, mut initial: Value, is_by_key: bool) -> Value {
    if let Value::Map(entries) = &mut initial {
        // A header may name the only key, which the operations then leave out.
        if let ([(_, value)], true) = (&entries[..], is_by_key && events.keys.is_empty()) {
            return value.clone();
        }
        let used = FxHashSet::from_iter(&events.keys);
        let is_used = |key: &Value| events.find(key).is_some_and(|key| used.contains(&key));
        for (key, _) in entries.iter_mut().filter(|(key, _)| !is_used(key)) {
            if let Some(number) = key.as_text().and_then(|text| text.parse().ok()) {
                *key = Value::Int(number);
            }
        }
    }
    initial
}
