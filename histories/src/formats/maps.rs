//! Histories of EDN maps: Jepsen's `history.edn`, and the key-value histories of Porcupine's tests.

use std::cell::Cell;
use std::io::Read;
use std::str;

use super::blocks::each_line;
use super::error::{ReadError, ReadErrorKind, column};
use super::fields::{Fields, HistoryBuilder, Style};
use super::window::Window;
use crate::edn::Reader;
use crate::history::History;
use crate::scanner::{SyntaxDeviations, SyntaxError};
use crate::value::Value;

/// The default operation name in a history of unnamed transactions.
const TRANSACTION: &str = "txn";

/// The operations of a key-value history of Porcupine.
const KV_OPERATIONS: [&str; 3] = ["get", "put", "append"];

/// Reads a list, a vector or a bare sequence of operation maps.
pub(super) fn read_edn(mut text: Window<impl Read>) -> Result<History, ReadError> {
    let mut operations = Operations {
        builder: HistoryBuilder::new(Style::Edn),
        unnamed: None,
    };
    let seen = SeenDeviations::default();
    let close = text.take(|rest| opening(rest, &seen))?;
    while text.take(|rest| has_next(rest, close, &seen))? {
        let begin = text.begin();
        let fields = text.take(|rest| {
            let mut reader = Reader::lenient(rest);
            Ok((operation(&mut reader, begin)?, seen.record(&reader)))
        })?;
        operations.push(fields?)?;
    }
    seen.note(operations.builder.finish()?)
}

/// The syntax deviations seen so far.
#[derive(Default)]
struct SeenDeviations(Cell<SyntaxDeviations>);

impl SeenDeviations {
    /// Records the reader's syntax deviations and returns its offset.
    fn record(&self, reader: &Reader<'_>) -> usize {
        self.0.set(self.0.get().and(reader.deviations()));
        reader.offset()
    }

    /// Adds the deviations to the history's notes.
    fn note(self, mut history: History) -> Result<History, ReadError> {
        history.events.notes.extend(self.0.get().notes());
        Ok(history)
    }
}

/// Consumes the opening bracket of an enclosing list or vector, and returns its closing bracket.
fn opening(text: &str, seen: &SeenDeviations) -> Result<(Option<u8>, usize), SyntaxError> {
    let mut reader = Reader::lenient(text);
    if reader.at_end()? {
        return Ok((None, text.len()));
    }
    let close = match reader.peek()? {
        Some(b'[') => Some(b']'),
        Some(b'(') => Some(b')'),
        Some(_) => return Ok((None, 0)),
        None => return Err(reader.error("a value")),
    };
    reader.open();
    Ok((close, seen.record(&reader)))
}

/// Advances to the next operation. Returns false after consuming the end of the history.
fn has_next(
    rest: &str,
    close: Option<u8>,
    seen: &SeenDeviations,
) -> Result<(bool, usize), SyntaxError> {
    let mut reader = Reader::lenient(rest);
    let mut end = reader.at_end()?;
    if let Some(close) = close {
        end = reader.take(close);
        if end && !reader.at_end()? {
            return Err(reader.error("the end of the history"));
        }
    }
    Ok((!end, seen.record(&reader)))
}

/// Reads one operation per line.
pub(super) fn read_porcupine_kv(source: impl Read) -> Result<History, ReadError> {
    let mut builder = HistoryBuilder::new(Style::Edn);
    let seen = SeenDeviations::default();
    each_line(source, |number, line| {
        let line = str::from_utf8(line);
        let line = line.map_err(|_| ReadErrorKind::NotText.at_line(number as usize))?;
        let (line, whole) = (line.trim_ascii_end(), line.ends_with('\n'));
        let failed = |error: SyntaxError| {
            let place = (number, column(line, error.offset));
            match error.cut_off() && !whole {
                true => ReadErrorKind::CutOff(error.to_string()).at(place),
                false => ReadErrorKind::Malformed(error.to_string()).at(place),
            }
        };
        if let Some(fields) = kv_line(line, number, &seen).map_err(failed)? {
            builder.push(fields?)?;
        }
        Ok(())
    })?;
    seen.note(builder.finish()?)
}

/// Parses the operation on a line, if there is one.
fn kv_line(
    line: &str,
    number: u32,
    seen: &SeenDeviations,
) -> Result<Option<Result<Fields, ReadError>>, SyntaxError> {
    let mut reader = Reader::lenient(line);
    if reader.at_end()? {
        seen.record(&reader);
        return Ok(None);
    }
    let fields = operation(&mut reader, (number, 1))?;
    if !reader.at_end()? {
        return Err(reader.error("the end of the line"));
    }
    seen.record(&reader);
    let name = |fields: &Fields| {
        fields
            .f
            .as_ref()
            .and_then(Value::as_text)
            .map(str::to_owned)
    };
    Ok(Some(fields.and_then(|fields| match name(&fields) {
        Some(name) if !KV_OPERATIONS.contains(&&*name) => {
            let wanted = KV_OPERATIONS.map(|name| format!(":{name}")).join(", ");
            Err(fields.malformed(format!("expected :f to be one of {wanted}, found :{name}")))
        }
        _ => Ok(fields),
    })))
}

/// Whether the first line is an operation of a key-value history.
pub(crate) fn is_porcupine_kv(bytes: &[u8]) -> bool {
    let line = bytes
        .split(|byte| *byte == b'\n')
        .next()
        .unwrap_or_default();
    let Ok(line) = str::from_utf8(line) else {
        return false;
    };
    let Ok(Ok(fields)) = operation(&mut Reader::new(line), (1, 1)) else {
        return false;
    };
    let name = fields.f.as_ref().and_then(Value::as_text);
    name.is_some_and(|name| KV_OPERATIONS.contains(&name))
        && fields
            .key
            .as_ref()
            .is_some_and(|key| key.as_text().is_some())
}

/// Reads the fields of one operation, which begins at `begin` (line and column).
pub(super) fn operation(
    reader: &mut Reader<'_>,
    begin: (u32, u32),
) -> Result<Result<Fields, ReadError>, SyntaxError> {
    let mut fields = Fields {
        line: begin.0,
        column: Some(begin.1),
        ..Fields::default()
    };
    reader.map(|key, is_keyword, value| {
        if let Some(name) = key.as_text() {
            fields.value_is_keyword |= is_keyword && name == "value";
            fields.set(Style::Edn, name, value);
        }
    })?;
    fields.marks = std::mem::take(&mut reader.marks);
    Ok(fields.refuse_repeats().map(|()| fields))
}

/// Collects the operations of an EDN history.
struct Operations {
    builder: HistoryBuilder,
    /// Whether the operations omit `:f`, as in some of Elle's examples. They are then transactions.
    unnamed: Option<bool>,
}

impl Operations {
    fn push(&mut self, mut fields: Fields) -> Result<(), ReadError> {
        self.builder.assign_process(&mut fields)?;
        let is_client = fields
            .process
            .as_ref()
            .is_some_and(|it| it.as_u64().is_some());
        if is_client && *self.unnamed.get_or_insert(fields.f.is_none()) {
            fields.f.get_or_insert_with(|| TRANSACTION.into());
        }
        self.builder.push(fields)?;
        Ok(())
    }
}
