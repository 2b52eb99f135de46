//! Finds the rows in EDN: maps in a sequence, in vectors or lists, or in one such member of a map.

use basics::Result;

use super::table::Row;
use super::{Lines, Mapping, Surroundings, json, malformed_at};
use crate::edn::Reader;
use crate::formats::error::ReadError;
use crate::scanner::SyntaxError;
use crate::value::Value;

/// Passes each map to `add`.
pub(super) fn read(
    text: &str,
    mapping: &Mapping,
    add: &mut dyn FnMut(Row<'_>) -> Result<()>,
) -> Result<Surroundings, ReadError> {
    let failed = |error: SyntaxError| Lines::new(text.as_bytes()).locate(&error);
    let (mut reader, mut lines) = (Reader::lenient(text), Lines::new(text.as_bytes()));
    let (mut surroundings, mut close) = (Surroundings::default(), None);
    let mut is_first = true;
    while close.is_some() || !reader.at_end().map_err(failed)? {
        match (reader.peek().map_err(failed)?, close) {
            (Some(open @ (b'[' | b'(')), None) => {
                reader.open();
                close = Some(if open == b'[' { b']' } else { b')' });
                surroundings.lists += 1;
            }
            (_, Some(bracket)) if reader.take(bracket) => close = None,
            _ => {
                let (line, mut members) = (lines.at(reader.offset()), Vec::new());
                let parsed = reader.map(|name, _, value| members.push((name, value)));
                parsed.map_err(failed)?;
                let marks = std::mem::take(&mut reader.marks);
                let may_wrap = std::mem::take(&mut is_first)
                    && close.is_none()
                    && reader.at_end().map_err(failed)?;
                let rows = match may_wrap.then(|| take_rows(&mut members, mapping)).flatten() {
                    Some(rows) => {
                        surroundings.members = members;
                        rows
                    }
                    None => vec![Value::Map(members)],
                };
                for (line, record) in (line..).zip(&rows) {
                    add(Row {
                        marks,
                        ..Row::new(record, line)
                    })
                    .map_err(|what| malformed_at(line, what))?;
                }
            }
        }
    }
    Ok(surroundings)
}

/// Takes the rows out of a map such as `{:initial 7, :history […]}`. Each then counts as a line.
fn take_rows(members: &mut Vec<(Value, Value)>, mapping: &Mapping) -> Option<Vec<Value>> {
    let mut holders = (0..members.len()).filter(|at| json::hides_records(&members[*at].1, mapping));
    let at = holders.next().filter(|_| holders.next().is_none())?;
    let rows = members[at].1.as_list()?.to_vec();
    members.remove(at);
    Some(rows)
}
