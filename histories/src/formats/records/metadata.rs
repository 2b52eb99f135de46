//! Collects what the files say beside their operations. Only the initial value counts.

use std::collections::BTreeSet;

use basics::{Error, Result};

use super::mapping::Mapping;
use super::names::{self, Role};
use super::roles::{UNKNOWN_MAX, follow};
use crate::events::Events;
use crate::value::Value;

/// What headers, and the members around the operations, have said so far.
#[derive(Default)]
pub(super) struct Metadata {
    pub initial: Option<Value>,
    /// The names of the other members.
    pub ignored: BTreeSet<String>,
    /// The number of rows that are no operations.
    pub rows: usize,
}

impl Metadata {
    /// Takes the initial value from a row that is no operation.
    pub fn add_row(&mut self, row: &Value, mapping: &Mapping) -> Result<()> {
        self.rows += 1;
        self.find_initial(row, mapping)
    }

    /// Takes the initial value from the members beside the arrays of operations.
    pub fn add_members(&mut self, members: &Value, mapping: &Mapping) -> Result<()> {
        let names = names::members(members).map(|(name, _)| name);
        let others = names.filter(|name| !mapping.gives(name, Role::Initial));
        self.ignored
            .extend(others.take(UNKNOWN_MAX).map(str::to_owned));
        self.find_initial(members, mapping)
    }

    fn find_initial(&mut self, map: &Value, mapping: &Mapping) -> Result<()> {
        if let Some(path) = mapping.path(Role::Initial) {
            let value = follow(map, path, &mut Vec::new());
            return value.map_or(Ok(()), |value| self.set(value, mapping));
        }
        let mut members = names::members(map).filter(|(name, _)| !mapping.ignores(name));
        members.try_for_each(|(name, value)| match names::is_of_initial(name) {
            true => self.set(value, mapping),
            false => self.find_initial(value, mapping),
        })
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

/// The names of a JSON object are texts, also if the keys of the operations are numbers.
pub(super) fn with_keys_of(events: &Events, mut initial: Value) -> Value {
    if let Value::Map(entries) = &mut initial {
        for (key, _) in entries
            .iter_mut()
            .filter(|(key, _)| events.find(key).is_none())
        {
            if let Some(number) = key.as_text().and_then(|text| text.parse().ok()) {
                *key = Value::Int(number);
            }
        }
    }
    initial
}
