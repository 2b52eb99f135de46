//! Finds the rows in EDN: maps in a sequence, in vectors or lists, or in one such member of a map.

use super::{AddRow, Lines, Mapping, Row, Surroundings, json};
use crate::edn::{Marks, Reader};
use crate::formats::error::ReadError;
use crate::scanner::SyntaxError;
use crate::value::Value;

/// Passes each map to `add`.
pub(super) fn read(
    text: &str,
    mapping: &Mapping,
    add: &mut AddRow<'_>,
) -> Result<Surroundings, ReadError> {
    let (mut reader, mut lines) = (Reader::lenient(text), Lines::new(text));
    let (mut around, mut close, mut is_first) = (Surroundings::default(), None, true);
    while close.is_some() || !reader.at_end().map_err(|it| lines.locate(&it))? {
        let offset = reader.offset();
        match (reader.peek().map_err(|it| lines.locate(&it))?, close) {
            (Some(open @ (b'[' | b'(')), None) => {
                reader.open();
                close = Some(if open == b'[' { b']' } else { b')' });
                around.lists += 1;
            }
            (_, Some(bracket)) if reader.take(bracket) => close = None,
            (next, _) => {
                let (line, column) = lines.at(next.map_or(0, |_| {
                    if close.is_some() {
                        reader.offset()
                    } else {
                        offset
                    }
                }));
                let (mut record, marks) = row(&mut reader).map_err(|it| lines.locate(&it))?;
                let may_wrap = std::mem::take(&mut is_first)
                    && close.is_none()
                    && reader.at_end().is_ok_and(|it| it);
                let mut rows = None;
                if let (true, Value::Map(members)) = (may_wrap, &mut record) {
                    rows = take_rows(members, mapping)
                        .inspect(|_| around.members = std::mem::take(members));
                }
                for (line, record) in (line..).zip(
                    rows.as_deref_mut()
                        .unwrap_or(std::slice::from_mut(&mut record)),
                ) {
                    add(&mut Row {
                        record,
                        line,
                        column,
                        trimmed: &[],
                        marks,
                    })?;
                }
            }
        }
    }
    around.deviations = reader.deviations();
    Ok(around)
}

/// Parses the next map.
pub(in crate::formats) fn row(reader: &mut Reader<'_>) -> Result<(Value, Marks), SyntaxError> {
    let (mut members, mut is_keyword) = (Vec::with_capacity(8), false);
    reader.map(|name, is_word, value| {
        is_keyword |= is_word && name.as_text() == Some("value");
        members.push((name, value));
    })?;
    let marks = std::mem::take(&mut reader.marks);
    Ok((
        Value::Map(members),
        Marks {
            is_keyword,
            ..marks
        },
    ))
}

/// Takes the rows out of a map such as `{:initial 7, :history […]}`. Each then counts as a line.
fn take_rows(members: &mut Vec<(Value, Value)>, mapping: &Mapping) -> Option<Vec<Value>> {
    let mut holders = (0..members.len()).filter(|at| json::hides_records(&members[*at].1, mapping));
    let at = holders.next().filter(|_| holders.next().is_none())?;
    let rows = members[at].1.as_list()?.to_vec();
    members.remove(at);
    Some(rows)
}
