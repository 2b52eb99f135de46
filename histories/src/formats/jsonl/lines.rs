//! Parses JSON lines sequentially, with an optional fast path for plain lines.

use std::io::Read;
use std::str;

use super::header::read_header;
use crate::event::Process;
use crate::fault::Fault;
use crate::formats::HISTORY_BYTES_MAX;
use crate::formats::blocks::Blocks;
use crate::formats::error::{ReadError, ReadErrorKind, column};
use crate::formats::fields::{Fields, HistoryBuilder, Style};
use crate::formats::threads;
use crate::history::{FailedCas, Header, History};
use crate::json;
use crate::scanner::SyntaxError;

/// Reads all lines without the fast path.
pub(super) fn read(source: impl Read) -> Result<Lines, ReadError> {
    let mut blocks = Blocks::new(source, HISTORY_BYTES_MAX);
    let mut lines = Lines::new(true);
    let mut block = Vec::new();
    while blocks.next_into(&mut block)? && !lines.torn {
        lines.read(&block, false)?;
    }
    Ok(lines)
}

/// The line reader's state.
pub(crate) struct Lines {
    pub builder: HistoryBuilder,
    pub header: Option<(Header, FailedCas)>,
    /// Whether the last line was torn.
    pub torn: bool,
    /// The number of lines read.
    pub count: usize,
    /// Whether reading starts at the file's first line, which may be a header.
    is_beginning: bool,
}

impl Lines {
    pub(crate) fn new(is_beginning: bool) -> Self {
        Lines {
            builder: HistoryBuilder::new(Style::Json),
            header: None,
            torn: false,
            count: 0,
            is_beginning,
        }
    }

    /// Reads a block of lines. `use_fast_path` enables the fast path.
    ///
    /// # Errors
    ///
    /// Fails at the first malformed line. Line numbers continue from `count`.
    pub(crate) fn read(&mut self, block: &[u8], use_fast_path: bool) -> Result<(), ReadError> {
        let mut rest = block;
        while !rest.is_empty() && !self.torn {
            self.count += 1;
            let line = u32::try_from(self.count).unwrap_or(u32::MAX);
            let plain = if use_fast_path {
                self.builder.push_plain(rest, line)
            } else {
                None
            };
            let length = match plain {
                Some(length) => length,
                None => {
                    let newline = rest.iter().position(|byte| *byte == b'\n');
                    let length = newline.map_or(rest.len(), |newline| newline + 1);
                    self.read_line(&rest[..length])?;
                    length
                }
            };
            rest = &rest[length..];
        }
        Ok(())
    }

    /// Validates and returns the history.
    pub(crate) fn into_validated(self) -> Result<History, ReadError> {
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
    pub(crate) fn finish(self) -> History {
        let (header, failed_cas) = self.header.unwrap_or_default();
        let (events, passed_over) = self.builder.into_events();
        History {
            header,
            failed_cas,
            torn: self.torn,
            events,
            passed_over,
        }
    }

    /// Reads one line with the full JSON parser.
    fn read_line(&mut self, line: &[u8]) -> Result<(), ReadError> {
        let number = self.count;
        let whole = line.ends_with(b"\n");
        let text = match str::from_utf8(line) {
            Ok(text) => text.trim_ascii_end(),
            Err(error) if !whole && error.error_len().is_none() => {
                self.torn = true;
                return Ok(());
            }
            Err(_) => return Err(ReadErrorKind::NotText.at_line(number)),
        };
        if text.is_empty() {
            return Ok(());
        }
        match read_text(text, number, self.is_beginning) {
            Ok(Line::Header(header, failed_cas)) => self.header = Some((header, failed_cas)),
            Ok(Line::Event(fields)) => self.push(*fields)?,
            Err(LineError::Syntax(error)) if !whole && error.cut_off() => self.torn = true,
            Err(LineError::Syntax(error)) => return Err(malformed(text, number, &error)),
            Err(LineError::Other(kind)) => return Err(kind.at_line(number)),
        }
        Ok(())
    }

    /// Adds an event. After a header, every event needs an index and a time. An event that looks
    /// like a fault must parse as one, so that no fault goes unnoticed.
    pub(crate) fn push(&mut self, fields: Fields) -> Result<(), ReadError> {
        let line = fields.line as usize;
        let event = self.builder.push(fields)?;
        let looks_like_fault = event.process == Process::Nemesis
            && event.value.get("id").is_some()
            && event.value.get("phase").is_some();
        if looks_like_fault {
            Fault::try_from(&event)
                .map_err(|error| ReadErrorKind::Malformed(error.to_string()).at_line(line))?;
        }
        if self.header.is_some() && !self.builder.is_stamped() {
            let what = "expected \"index\" and \"time\", found only one of them or none".to_owned();
            return Err(ReadErrorKind::Malformed(what).at_line(line));
        }
        Ok(())
    }
}

impl threads::Lines for Lines {
    fn new(is_beginning: bool) -> Self {
        Lines::new(is_beginning)
    }

    fn read(&mut self, block: &[u8]) -> bool {
        Lines::read(self, block, true).is_ok()
    }

    fn append(&mut self, next: Self) -> bool {
        let base = u32::try_from(self.count).unwrap_or(u32::MAX);
        self.count += next.count;
        self.torn = next.torn;
        self.builder.append(next.builder, base)
            && (self.header.is_none() || self.builder.is_stamped())
    }

    fn is_torn(&self) -> bool {
        self.torn
    }

    fn builder(&mut self) -> &mut HistoryBuilder {
        &mut self.builder
    }
}

/// A parsed line.
enum Line {
    Header(Header, FailedCas),
    Event(Box<Fields>),
}

/// An error from parsing a line.
enum LineError {
    /// The line is not a JSON object. It may be torn.
    Syntax(SyntaxError),
    /// The object has invalid contents.
    Other(ReadErrorKind),
}

fn read_text(text: &str, number: usize, is_beginning: bool) -> Result<Line, LineError> {
    if number == 1 && is_beginning {
        let value = json::parse(text).map_err(LineError::Syntax)?;
        if value.get("format").is_some() {
            let (header, failed_cas) = read_header(&value).map_err(LineError::Other)?;
            return Ok(Line::Header(header, failed_cas));
        }
    }
    let line = u32::try_from(number).unwrap_or(u32::MAX);
    let mut fields = Box::new(Fields {
        line,
        ..Fields::default()
    });
    json::parse_object(text, |name, value| fields.set(Style::Json, name, value))
        .map_err(LineError::Syntax)?;
    fields
        .refuse_repeats()
        .map_err(|error| LineError::Other(error.kind))?;
    Ok(Line::Event(fields))
}

/// Converts a syntax error to a read error with a line and column.
fn malformed(text: &str, line: usize, error: &SyntaxError) -> ReadError {
    let kind = ReadErrorKind::Malformed(error.to_string());
    ReadError {
        column: Some(column(text, error.offset)),
        ..kind.at_line(line)
    }
}
