//! Reads JSON or EDN with one event in each line. Plain lines take a fast path.

use super::error::{ReadError, ReadErrorKind, column};
use super::fields::{Fields, HistoryBuilder, Style};
use super::jsonl::read_header;
use super::records::edn;
use crate::edn::{Marks, Reader};
use crate::fault::Fault;
use crate::history::{FailedCas, Header, History};
use crate::json::rows::RowParser;
use crate::scanner::SyntaxDeviations;
use crate::value::Value;

/// The events so far.
pub(super) struct Lines {
    pub builder: HistoryBuilder,
    pub header: Option<(Header, FailedCas)>,
    /// Whether the last line was torn.
    pub torn: bool,
    /// The number of lines read.
    pub count: u32,
    /// Whether reading starts at the file's first line, which may be a header.
    is_beginning: bool,
    parser: RowParser,
    row: Value,
}

impl Lines {
    pub(super) fn new(style: Style, is_beginning: bool) -> Self {
        Lines {
            builder: HistoryBuilder::new(style),
            header: None,
            torn: false,
            count: 0,
            is_beginning,
            parser: RowParser::default(),
            row: Value::Nil,
        }
    }

    /// Reads a block of lines, up to the first that is not one event. Their numbers go on from `count`.
    pub(super) fn read(&mut self, mut block: &[u8]) -> Result<(), ReadError> {
        while !block.is_empty() && !self.torn {
            self.count = self.count.saturating_add(1);
            let length = match self.builder.push_plain(block, self.count) {
                Some(length) => length,
                None => self.read_line(block)?,
            };
            block = &block[length..];
        }
        Ok(())
    }

    /// Appends the next block's events. Returns false if they do not go with these.
    pub(super) fn append(&mut self, next: Self) -> bool {
        let (base, was_torn) = (self.count, self.torn);
        (self.count, self.torn) = (base.saturating_add(next.count), next.torn);
        !was_torn
            && self.builder.append(next.builder, base)
            && (self.header.is_none() || self.builder.is_stamped())
    }

    /// Validates and returns the history.
    pub(super) fn into_validated(self) -> Result<History, ReadError> {
        if self.header.is_none() {
            let torn = self.torn;
            let history = self.builder.finish()?;
            return Ok(History { torn, ..history });
        }
        let history = self.finish();
        history.validate()?;
        Ok(history)
    }

    /// Returns the history without validating it.
    pub(super) fn finish(self) -> History {
        let (header, failed_cas) = self.header.unwrap_or_default();
        History {
            header,
            failed_cas,
            torn: self.torn,
            ..self.builder.into_history()
        }
    }

    /// Reads the first line of a block with the full parser, and returns its length.
    fn read_line(&mut self, block: &[u8]) -> Result<usize, ReadError> {
        let newline = memchr::memchr(b'\n', block);
        let line = &block[..newline.map_or(block.len(), |at| at + 1)];
        let may_be_torn = newline.is_none() && self.builder.style == Style::Json;
        match str::from_utf8(line).map(str::trim_ascii_end) {
            Ok("") => {}
            Ok(text) if self.builder.style == Style::Json => self.read_json(text, may_be_torn)?,
            // The reader of any layout says what is wrong.
            Ok(text) => {
                (self.read_edn(text)).ok_or_else(|| ReadErrorKind::Unrecognised.nowhere())?
            }
            Err(error) if may_be_torn && error.error_len().is_none() => self.torn = true,
            Err(_) => return Err(ReadErrorKind::NotText.at_line(self.count as usize)),
        }
        Ok(line.len())
    }

    fn read_json(&mut self, text: &str, may_be_torn: bool) -> Result<(), ReadError> {
        let line = self.count;
        match self.parser.line_into(text, &mut self.row) {
            Ok(()) if line == 1 && self.is_beginning && self.row.get("format").is_some() => {
                self.header = Some(read_header(&self.row).map_err(|kind| kind.at_line(1))?);
            }
            Ok(()) => {
                let fields = Fields::of(&mut self.row, line, None, Marks::default(), Style::Json);
                self.push(fields?)?;
            }
            Err(error) if may_be_torn && error.cut_off() => self.torn = true,
            Err(error) => {
                let place = (line, column(text, error.offset));
                return Err(ReadErrorKind::Malformed(error.to_string()).at(place));
            }
        }
        Ok(())
    }

    fn read_edn(&mut self, text: &str) -> Option<()> {
        let mut reader = Reader::lenient(text);
        if !reader.at_end().ok()? {
            let (mut row, marks) = edn::row(&mut reader).ok()?;
            let fields = Fields::of(&mut row, self.count, None, marks, Style::Edn).ok()?;
            reader.at_end().ok()?.then_some(())?;
            self.push(fields).ok()?;
        }
        (reader.deviations() == SyntaxDeviations::default()).then_some(())
    }

    /// Adds an event. After a header, every event needs an index and a time.
    pub(super) fn push(&mut self, fields: Fields) -> Result<(), ReadError> {
        let line = fields.line as usize;
        let event = self.builder.push(fields)?;
        if self.builder.style == Style::Json {
            Fault::check(&event).map_err(|what| ReadErrorKind::Malformed(what).at_line(line))?;
        }
        if self.header.is_some() && !self.builder.is_stamped() {
            let what = "expected \"index\" and \"time\", found only one of them or none".to_owned();
            return Err(ReadErrorKind::Malformed(what).at_line(line));
        }
        Ok(())
    }
}

/// Checks that the parallel fast path gives what the full parser does, on any input that it accepts.
#[cfg(any(test, feature = "fuzz"))]
pub(crate) fn readers_agree(bytes: &[u8], style: Style) -> bool {
    let Ok(Some(fast)) = super::threads::read(bytes, bytes.len() as u64, style) else {
        return true;
    };
    let whole = |it: &[u8]| it.iter().rposition(|byte| *byte == b'\n');
    let end = (fast.torn).then(|| whole(bytes).map_or(0, |at| at + 1));
    let text = String::from_utf8_lossy(&bytes[..end.unwrap_or(bytes.len())]);
    let facts = |read: Result<History, ReadError>| {
        read.map_err(|error| error.to_string()).map(|it| {
            let lines = Vec::from_iter((0..it.events.len()).map(|at| it.events.line(at)));
            (it.notes().to_vec(), lines, it.header, it.events)
        })
    };
    facts(fast.into_validated()) == facts(super::records::standard::parse_rows(&text, style))
}

#[cfg(test)]
mod tests;
