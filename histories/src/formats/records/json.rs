//! Finds the rows in JSON: a sequence of objects, arrays of them, or such arrays in one object.

use basics::Error;

use super::mapping::Mapping;
use super::names::{self, Role};
use super::{AddRow, Lines, Row, Surroundings, Text, malformed_at, shape};
use crate::edn::Marks;
use crate::formats::error::ReadError;
use crate::json::rows::RowParser;
use crate::json::{next_value, parse, skip_space};
use crate::scanner::{Scanner, SyntaxError};
use crate::value::Value;

/// Arrays may be nested this deep, as with one for each client.
const DEPTH_MAX: usize = 3;

/// Returns true if the text begins with records, and not with the events of another format.
pub(super) fn has_records(text: &str, mapping: &Mapping) -> bool {
    if is_wrapper(text, mapping) {
        return true;
    }
    let Some(first) = first_object(text) else {
        return false;
    };
    let is = |name, text| first.get(name).and_then(Value::as_text) == Some(text);
    let is_timed = has(&first, Role::Call, mapping) && has(&first, Role::Return, mapping);
    let is_event = ["type", "f", "process", "index", "format"]
        .iter()
        .any(|it| first.get(it).is_some());
    let is_like_record = [Role::Call, Role::Input, Role::Op]
        .iter()
        .any(|it| has(&first, *it, mapping));
    let is_other =
        is("type", "invoke") || is("process", "nemesis") || is("format", "whitewater-history");
    let has_type = ["ok", "fail", "info"].iter().any(|it| is("type", it));
    let has_call = has(&first, Role::Call, mapping) && !has_type;
    !is_other && (is_timed || has_call || (is_like_record && !is_event))
}

fn has(record: &Value, role: Role, mapping: &Mapping) -> bool {
    mapping.name_in(record, role).is_some()
}

/// Returns the first object, which may be inside arrays.
fn first_object(text: &str) -> Option<Value> {
    let mut scanner = Scanner::lenient(text);
    while take(&mut scanner, b'[') {}
    (scanner.peek() == Some(b'{')).then(|| next_value(&mut scanner).ok())?
}

/// Returns true if the text begins with an array of records or events.
fn is_list_of_records(text: &str, mapping: &Mapping) -> bool {
    let is_record = |first: Value| {
        let mut roles = [Role::Op, Role::Input].into_iter();
        (has(&first, Role::Call, mapping) && roles.any(|role| has(&first, role, mapping)))
            || shape::type_of(&first, mapping).is_some()
    };
    text.starts_with('[') && first_object(text).is_some_and(is_record)
}

/// Returns true if the text begins with an object that has an array of records.
fn is_wrapper(text: &str, mapping: &Mapping) -> bool {
    let mut scanner = Scanner::lenient(text);
    let mut goes_on = take(&mut scanner, b'{');
    while goes_on && member_name(&mut scanner).is_ok() {
        if is_list_of_records(&text[scanner.offset()..], mapping) {
            return true;
        }
        goes_on = next_value(&mut scanner).is_ok() && take(&mut scanner, b',');
    }
    false
}

/// Returns true if lines cannot tell the records apart, so that their numbers must.
pub(super) fn is_one_line(text: &str) -> bool {
    !text.trim_end().contains('\n')
}

fn take(scanner: &mut Scanner<'_>, byte: u8) -> bool {
    skip_space(scanner);
    scanner.take(byte)
}

/// Reads a name and its colon.
fn member_name(scanner: &mut Scanner<'_>) -> Result<Value, SyntaxError> {
    let name = next_value(scanner)?;
    if !take(scanner, b':') {
        return Err(scanner.error("`:`"));
    }
    skip_space(scanner);
    Ok(name)
}

/// Returns true if an array in this value has an object with a time of call, or an event.
pub(super) fn hides_records(value: &Value, mapping: &Mapping) -> bool {
    match value {
        Value::Map(members) => members.iter().any(|it| hides_records(&it.1, mapping)),
        Value::List(items) => items.iter().any(|item| {
            has(item, Role::Call, mapping)
                || shape::type_of(item, mapping).is_some()
                || hides_records(item, mapping)
        }),
        _ => false,
    }
}

/// Returns the text without its last line, if that is an object that was cut off.
pub(super) fn without_torn_line<'a>(whole: &'a Text<'_>) -> Option<Text<'a>> {
    let (text, last) = whole.text.rsplit_once('\n')?;
    let is_torn = last.starts_with('{') && parse(last).is_err_and(|error| error.cut_off());
    (is_torn && !whole.is_edn()).then(|| whole.with(text.into()))
}

/// Passes each row to `add`.
pub(super) fn read(
    text: &str,
    mapping: &Mapping,
    add: &mut AddRow<'_>,
) -> Result<Surroundings, ReadError> {
    let mut reader = Reader {
        scanner: Scanner::lenient(text),
        lines: Lines::new(text),
        lists: 0,
        parser: RowParser::default(),
        row: Value::Nil,
        add,
    };
    let mut around = Surroundings::default();
    if is_wrapper(text, mapping) {
        take(&mut reader.scanner, b'{');
        reader.until(b'}', |reader| {
            let name = member_name(&mut reader.scanner).map_err(|it| reader.failed(&it))?;
            let name = name.as_text().unwrap_or_default().to_owned();
            let (line, _) = reader.lines.at(reader.scanner.offset());
            let refuse = |what: &str, remedy: &str| {
                let hint = format!("{remedy}; --field ignore={name} leaves them out");
                Err(malformed_at(
                    line,
                    Error::usage(format!("{name} {what}")).with_hint(hint),
                ))
            };
            let is_wanted = !mapping.ignores(&name);
            if is_wanted && is_list_of_records(&text[reader.scanner.offset()..], mapping) {
                if names::at_top(&name).role == Some(Role::Error) {
                    return refuse("may be the outcome of its records", "give each a status");
                }
                around.arrays.push(name);
                return reader.item(0);
            }
            let skipped = next_value(&mut reader.scanner).map_err(|it| reader.failed(&it))?;
            if is_wanted && hides_records(&skipped, mapping) {
                let remedy = "put all records into one array, each with its operation";
                return refuse("has objects with times, which may be operations", remedy);
            }
            around.members.push((name.into(), skipped));
            Ok(())
        })?;
    }
    loop {
        // An excerpt from an array still has its commas.
        skip_space(&mut reader.scanner);
        reader.scanner.skip_extra_comma();
        skip_space(&mut reader.scanner);
        if reader.scanner.peek().is_none() {
            (around.lists, around.deviations) = (reader.lists, reader.scanner.deviations());
            return Ok(around);
        }
        reader.item(0)?;
    }
}

struct Reader<'a, 'f, 'g> {
    scanner: Scanner<'a>,
    lines: Lines<'a>,
    /// The number of arrays of rows so far.
    lists: usize,
    parser: RowParser,
    /// The last row, to be written over.
    row: Value,
    add: &'f mut AddRow<'g>,
}

impl Reader<'_, '_, '_> {
    /// Reads a record, or an array of records.
    fn item(&mut self, depth: usize) -> Result<(), ReadError> {
        if depth < DEPTH_MAX && take(&mut self.scanner, b'[') {
            skip_space(&mut self.scanner);
            self.lists += usize::from(self.scanner.peek() == Some(b'{'));
            return self.until(b']', |reader| reader.item(depth + 1));
        }
        skip_space(&mut self.scanner);
        let (line, column) = self.lines.at(self.scanner.offset());
        if self.scanner.peek() != Some(b'{') {
            return Err(self.failed(&self.scanner.error("a JSON object, `{`")));
        }
        let parsed = self.parser.next_into(&mut self.scanner, &mut self.row, 0);
        parsed.map_err(|error| self.failed(&error))?;
        let (record, trimmed, marks) = (&mut self.row, &[], Marks::default());
        (self.add)(&mut Row {
            record,
            line,
            column,
            trimmed,
            marks,
        })
    }

    /// Reads items between commas, and the bracket that closes them.
    fn until(
        &mut self,
        close: u8,
        mut item: impl FnMut(&mut Self) -> Result<(), ReadError>,
    ) -> Result<(), ReadError> {
        while !take(&mut self.scanner, close) {
            item(self)?;
            if take(&mut self.scanner, b',') {
                skip_space(&mut self.scanner);
                if self.scanner.take_after_comma(close) {
                    break;
                }
            } else if self.scanner.peek() != Some(close) {
                let expected = format!("`,` or `{}`", char::from(close));
                return Err(self.failed(&self.scanner.error(expected)));
            }
        }
        Ok(())
    }

    fn failed(&mut self, error: &SyntaxError) -> ReadError {
        self.lines.locate(error)
    }
}
