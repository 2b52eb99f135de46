//! Finds the rows in EDN: maps in a sequence, or in vectors or lists.

use basics::Result;

use super::table::Row;
use super::{Lines, Surroundings, malformed_at};
use crate::edn::Reader;
use crate::formats::error::ReadError;
use crate::scanner::SyntaxError;
use crate::value::Value;

/// Passes each map to `add`.
pub(super) fn read(
    text: &str,
    add: &mut dyn FnMut(Row<'_>) -> Result<()>,
) -> Result<Surroundings, ReadError> {
    let failed = |error: SyntaxError| Lines::new(text.as_bytes()).locate(&error);
    let (mut reader, mut lines) = (Reader::lenient(text), Lines::new(text.as_bytes()));
    let (mut surroundings, mut close) = (Surroundings::default(), None);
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
                let (record, marks) = (Value::Map(members), std::mem::take(&mut reader.marks));
                let row = Row {
                    marks,
                    ..Row::new(&record, line)
                };
                add(row).map_err(|what| malformed_at(line, what))?;
            }
        }
    }
    Ok(surroundings)
}
