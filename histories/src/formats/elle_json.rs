//! Reads JSON in any layout: an array or a sequence of objects, with arbitrary line breaks. Elle's
//! command line reads this form, and tools such as `jq` print it.
//!
//! ```text
//! [{"index":0,"process":0,"type":"invoke","f":"txn","value":[["append",3,1],["r",3,null]]},
//!  {"index":1,"process":0,"type":"ok","f":"txn","value":[["append",3,1],["r",3,[1]]]}]
//! ```
//!
//! The fields are those of the native format, and its header may come first. Without a header, an
//! operation with no `f` is a transaction. If no operation has a `process` either, they are read as
//! sequential calls by one process.

use std::cell::Cell;
use std::io::Read;

use super::error::{ReadError, ReadErrorKind};
use super::fields::{Fields, Style};
use super::jsonl::{Lines, read_header};
use super::window::Window;
use crate::history::{FailedCas, Header, History};
use crate::json;
use crate::scanner::{Scanner, SyntaxDeviations, SyntaxError};

/// The default operation name.
const TRANSACTION: &str = "txn";

/// Reads an array or a sequence of objects.
pub(super) fn read(mut text: Window<impl Read>) -> Result<History, ReadError> {
    let layout = Layout::default();
    let mut objects = Lines::new(true);
    let is_array = text.take(|rest| Ok(layout.consume(rest, b'[')))?;
    // `jq -s` puts an array into another.
    let is_slurped = is_array && text.take(|rest| Ok(layout.consume(rest, b'[')))?;
    let mut more = text.take(|rest| Ok(layout.first(rest, is_array)))?;
    if more {
        let begin = text.begin();
        let header = text.take(|rest| layout.header(rest))?;
        objects.header = header.transpose().map_err(|kind| kind.at(begin))?;
        if objects.header.is_some() {
            more = text.take(|rest| layout.has_next(rest, is_array))?;
        }
    }
    while more {
        let begin = text.begin();
        let mut fields = text.take(|rest| layout.operation(rest, begin))??;
        if objects.header.is_none() {
            objects.builder.assign_process(&mut fields)?;
            fields.f.get_or_insert_with(|| TRANSACTION.into());
        }
        objects.push(fields)?;
        more = text.take(|rest| layout.has_next(rest, is_array))?;
    }
    text.take(|rest| layout.end(rest, is_slurped))?;
    let mut history = objects.into_validated()?;
    history.events.notes.extend(layout.seen.get().notes());
    Ok(history)
}

/// Parsers for a prefix of the text. Each returns its result and the number of bytes consumed.
#[derive(Default)]
struct Layout {
    /// The syntax deviations seen so far.
    seen: Cell<SyntaxDeviations>,
}

impl Layout {
    /// Records the scanner's syntax deviations and returns its offset.
    fn at(&self, scanner: &Scanner<'_>) -> usize {
        self.seen.set(self.seen.get().and(scanner.deviations()));
        scanner.offset()
    }

    /// Skips whitespace, then consumes `byte` if it is next. Returns true if it was.
    fn consume(&self, text: &str, byte: u8) -> (bool, usize) {
        let mut scanner = Scanner::lenient(text);
        json::skip_space(&mut scanner);
        (scanner.take(byte), self.at(&scanner))
    }

    /// Advances to the first operation. Returns false after consuming an empty history.
    fn first(&self, text: &str, is_array: bool) -> (bool, usize) {
        let mut scanner = Scanner::lenient(text);
        json::skip_space(&mut scanner);
        let end = match is_array {
            true => scanner.take(b']'),
            false => scanner.peek().is_none(),
        };
        (!end, self.at(&scanner))
    }

    /// Advances to the next operation. Returns false after consuming the end of the history.
    fn has_next(&self, text: &str, is_array: bool) -> Result<(bool, usize), SyntaxError> {
        let mut scanner = Scanner::lenient(text);
        json::skip_space(&mut scanner);
        if !is_array {
            // An excerpt from an array still has its commas.
            scanner.skip_extra_comma();
            json::skip_space(&mut scanner);
            return Ok((scanner.peek().is_some(), self.at(&scanner)));
        }
        if scanner.take(b']') {
            return Ok((false, self.at(&scanner)));
        }
        if !scanner.take(b',') {
            return Err(scanner.error("`,` or the `]` of the history"));
        }
        json::skip_space(&mut scanner);
        let end = scanner.take_after_comma(b']');
        Ok((!end, self.at(&scanner)))
    }

    /// Parses the next object if it is a Whitewater header.
    fn header(&self, text: &str) -> Result<(Option<FoundHeader>, usize), SyntaxError> {
        let mut scanner = Scanner::lenient(text);
        let object = json::next_value(&mut scanner)?;
        match object.get("format") {
            Some(_) => Ok((Some(read_header(&object)), self.at(&scanner))),
            None => Ok((None, 0)),
        }
    }

    /// Reads the fields of one operation, which begins at `begin` (line and column).
    fn operation(
        &self,
        text: &str,
        begin: (u32, u32),
    ) -> Result<(Result<Fields, ReadError>, usize), SyntaxError> {
        let mut scanner = Scanner::lenient(text);
        let mut fields = Fields {
            line: begin.0,
            column: Some(begin.1),
            ..Fields::default()
        };
        json::next_object(&mut scanner, |name, value| {
            fields.set(Style::Json, name, value)
        })?;
        let fields = fields.refuse_repeats().map(|()| fields);
        Ok((fields, self.at(&scanner)))
    }

    /// Checks that only whitespace remains, after the end of the outer array if there is one.
    fn end(&self, text: &str, is_slurped: bool) -> Result<((), usize), SyntaxError> {
        let mut scanner = Scanner::lenient(text);
        json::skip_space(&mut scanner);
        if is_slurped && !scanner.take(b']') {
            return Err(scanner.error("one history in the outer array, and its `]`"));
        }
        json::skip_space(&mut scanner);
        match scanner.peek() {
            Some(_) => Err(scanner.error("the end of the history")),
            None => Ok(((), self.at(&scanner))),
        }
    }
}

type FoundHeader = Result<(Header, FailedCas), ReadErrorKind>;
