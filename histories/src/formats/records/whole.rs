//! Finds what a user's model gets of a record whose input is not all that was asked.

use std::ptr;

use super::columns::{Heading, Kept};
use super::mapping::Mapping;
use super::names::{self, Role};
use crate::value::Value;

/// The name of every operation of a record.
pub(super) const NAME: &str = "call";

/// Returns the argument and the result of such a record: all its fields but the client and the times.
pub(super) fn rest(
    row: &Value,
    heading: &Heading<'_>,
    fields: &[Kept],
    mapping: &Mapping,
) -> Option<Value> {
    let has = |role| fields.iter().any(|field| field.role == Some(role));
    let is_beside = |role| has(role) && mapping.path(role).is_none();
    let is_mixed =
        || mapping.path(Role::Input).is_none() && (is_beside(Role::Op) || is_beside(Role::Key));
    (mapping.is_whole && (!has(Role::Input) || is_mixed())).then_some(())?;
    let frame = [Role::Client, Role::Call, Role::Return].map(|role| heading.slots[role as usize]);
    let is_frame = |value| frame.iter().flatten().any(|(_, it)| ptr::eq(*it, value));
    let rest = || names::members(row).filter(|(_, value)| !is_frame(*value));
    // A table has the input's `Key` in the column `Input.Key`.
    let parts = [Role::Input, Role::Output].map(|role| {
        let own = names::members(row).filter_map(|(name, value)| {
            let (outer, inner) = name.split_once('.')?;
            (names::at_top(outer).role == Some(role) && row.get(inner).is_none())
                .then_some((inner, value))
        });
        Value::Map(
            rest()
                .chain(own)
                .map(|(name, value)| (name.into(), value.clone()))
                .collect(),
        )
    });
    Some(Value::List(parts.into()))
}
