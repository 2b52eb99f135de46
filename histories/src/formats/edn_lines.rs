//! A parallel reader for EDN with one operation per line, as Jepsen saves it.
//!
//! Other layouts and malformed input fall back to the general EDN reader.

use std::io::{Read, Seek};
use std::str;

use super::error::{ReadError, ReadErrorKind};
use super::fields::{HistoryBuilder, Style};
use super::maps;
use super::threads::{self, Lines};
use super::window::Window;
use crate::edn::Reader;
use crate::history::History;
use crate::scanner::SyntaxDeviations;
use crate::value::Value;

/// Reads a history of about `length` bytes from the beginning of `source`.
pub(super) fn read(mut source: impl Read + Seek + Send, length: u64) -> Result<History, ReadError> {
    let unreadable = |error| ReadErrorKind::Unreadable(error).nowhere();
    source.rewind().map_err(unreadable)?;
    if let Some(lines) = threads::read::<Operations>(&mut source, length)? {
        return lines.builder.finish();
    }
    source.rewind().map_err(unreadable)?;
    maps::read_edn(Window::new(source))
}

/// The operations parsed so far.
struct Operations {
    builder: HistoryBuilder,
    /// The number of lines read.
    count: u32,
}

impl Lines for Operations {
    fn new(_: bool) -> Self {
        Operations {
            builder: HistoryBuilder::new(Style::Edn),
            count: 0,
        }
    }

    fn read(&mut self, block: &[u8]) -> bool {
        let mut rest = block;
        while !rest.is_empty() {
            self.count = self.count.saturating_add(1);
            let length = self.builder.push_plain(rest, self.count).or_else(|| {
                let newline = rest.iter().position(|byte| *byte == b'\n');
                let length = newline.map_or(rest.len(), |newline| newline + 1);
                self.read_line(&rest[..length]).map(|()| length)
            });
            match length {
                Some(length) => rest = &rest[length..],
                None => return false,
            }
        }
        true
    }

    fn append(&mut self, next: Self) -> bool {
        let base = self.count;
        self.count = base.saturating_add(next.count);
        self.builder.append(next.builder, base)
    }

    fn is_torn(&self) -> bool {
        false
    }

    fn builder(&mut self) -> &mut HistoryBuilder {
        &mut self.builder
    }
}

impl Operations {
    /// Parses a line that the fast path rejected. Accepts a blank line or one complete operation.
    fn read_line(&mut self, line: &[u8]) -> Option<()> {
        let mut reader = Reader::lenient(str::from_utf8(line).ok()?);
        if !reader.at_end().ok()? {
            let fields = maps::operation(&mut reader, (self.count, 1)).ok()?.ok()?;
            let has = |field: &Option<Value>| field.as_ref().is_some_and(|value| !value.is_nil());
            let is_whole = has(&fields.process) && has(&fields.f) && reader.at_end().ok()?;
            is_whole.then_some(())?;
            self.builder.push(fields).ok()?;
        }
        (reader.deviations() == SyntaxDeviations::default()).then_some(())
    }
}

/// Checks that this reader agrees with the general one on any input that it accepts.
#[cfg(any(test, feature = "fuzz"))]
pub(crate) fn readers_agree(bytes: &[u8]) -> bool {
    let lines = threads::read::<Operations>(bytes, bytes.len() as u64).unwrap_or_default();
    lines.is_none_or(|lines| {
        let found = lines.builder.finish();
        let exact = maps::read_edn(Window::new(bytes));
        match (found, exact) {
            (Ok(found), Ok(exact)) => found == exact && found.notes() == exact.notes(),
            (found, exact) => {
                found.err().map(|it| it.to_string()) == exact.err().map(|it| it.to_string())
            }
        }
    })
}

#[cfg(test)]
mod tests;
