//! Keeps the input and output of a record as they are, for a model that knows them.

use std::borrow::Cow;
use std::ptr;

use basics::{Error, Result};

use super::mapping::Mapping;
use super::names::{self, Role};
use super::outcomes::{self, Meaning, Said};
use super::roles::Record;
use crate::value::Value;

/// The name of every such operation.
pub(super) const NAME: &str = "call";

/// Returns the key, the input and the output of a record, and what it says of its outcome.
pub(super) fn read<'a>(
    fields: &Value,
    record: &Record<'a>,
    mapping: &Mapping,
) -> Result<([Cow<'a, Value>; 3], Said)> {
    let part = |role| {
        let value = record.value(role)?;
        Ok::<_, Error>(value.map_or_else(Cow::default, Cow::Borrowed))
    };
    let is_mapped = |role| mapping.path(role).is_some();
    let is_beside = |role| record.has(role) && !is_mapped(role);
    let is_mixed = !is_mapped(Role::Input) && (is_beside(Role::Op) || is_beside(Role::Key));
    let key = if is_mapped(Role::Key) {
        part(Role::Key)?
    } else {
        Cow::default()
    };
    if record.has(Role::Input) && !is_mixed {
        let mut said = outcomes::said(record, NAME, mapping);
        if said.meaning == Some(Meaning::Negative) {
            let what = "the status beside the output would not reach the model";
            said.doubt = Some(format!(
                "{what} (hint: --field input= passes on the whole record)"
            ));
        }
        outcomes::add_shown(&mut said, &record.inner, NAME, mapping);
        return Ok(([key, part(Role::Input)?, part(Role::Output)?], said));
    }
    let (mut said, shown) = (
        Said::default(),
        [&record.outcomes[..], &record.inner].concat(),
    );
    outcomes::add_shown(&mut said, &shown, NAME, mapping);
    let frame = [Role::Client, Role::Call, Role::Return].map(|role| record.value(role));
    let is_frame = |value| {
        frame
            .iter()
            .flatten()
            .flatten()
            .any(|it| ptr::eq(*it, value))
    };
    let members = match fields {
        Value::Map(members) => &members[..],
        _ => &[],
    };
    let rest = members.iter().filter(|(_, value)| !is_frame(value));
    // A table has the input's `Key` in the column `Input.Key`.
    let [input, output] = [Role::Input, Role::Output].map(|role| {
        let own = names::members(fields).filter_map(|(name, value)| {
            let (outer, inner) = name.split_once('.')?;
            let is_own = names::at_top(outer).role == Some(role) && fields.get(inner).is_none();
            is_own.then(|| (inner.into(), value.clone()))
        });
        Cow::Owned(Value::Map(rest.clone().cloned().chain(own).collect()))
    });
    Ok(([key, input, output], said))
}
