//! A sliding window for streaming formats that are not line-based.
//!
//! Parsers consume items from the start of the window. If an item may extend past the buffered
//! text, the window grows and the parser runs again.

use std::io::Read;

use super::HISTORY_BYTES_MAX;
use super::error::{ReadError, ReadErrorKind};
use crate::scanner::SyntaxError;

/// How much is read at once, in bytes.
const BLOCK_BYTES: usize = 1 << 20;

/// An error this far before the end of the buffer cannot be due to missing input, because no name
/// or number is this long.
const MARGIN_BYTES: usize = 1 << 16;

/// The parsers' lookahead. For example, `#` may be the start of `#_`.
const AHEAD_BYTES: usize = 1;

/// A buffered view of the unparsed text.
pub(super) struct Window<R> {
    source: R,
    block_bytes: usize,
    /// The buffer. Everything before `at` is consumed.
    text: String,
    at: usize,
    /// An incomplete UTF-8 sequence left over from the last read.
    torn: Vec<u8>,
    /// The number of bytes read from the source.
    bytes: u64,
    /// Whether the first character has been read.
    begun: bool,
    ended: bool,
    /// The location of `at`.
    place: Place,
    /// The start of the current or most recent operation.
    begin: Place,
}

/// A line and a column, both 1-based.
type Place = (u32, u32);

impl<R: Read> Window<R> {
    /// Creates a window over `source`. A leading byte order mark is skipped.
    pub(crate) fn new(source: R) -> Self {
        Window::with_blocks(source, BLOCK_BYTES)
    }

    /// Like `new`, with a custom block size.
    pub(super) fn with_blocks(source: R, block_bytes: usize) -> Self {
        Window {
            source,
            block_bytes,
            text: String::new(),
            at: 0,
            torn: Vec::new(),
            bytes: 0,
            begun: false,
            ended: false,
            place: (1, 1),
            begin: (1, 1),
        }
    }

    /// Marks the current location as the start of an operation, and returns it.
    pub(crate) fn begin(&mut self) -> Place {
        self.begin = self.place;
        self.begin
    }

    /// Parses the next item with `read`, which returns the item and its length in bytes.
    ///
    /// # Errors
    ///
    /// Fails on a syntax error from `read`, or if the source cannot be read as text.
    pub(crate) fn take<T>(
        &mut self,
        read: impl Fn(&str) -> Result<(T, usize), SyntaxError>,
    ) -> Result<T, ReadError> {
        loop {
            let rest = &self.text[self.at..];
            let found = read(rest);
            let reached = match &found {
                Ok((_, length)) => *length + AHEAD_BYTES >= rest.len(),
                Err(error) => error.cut_off() || error.offset + MARGIN_BYTES >= rest.len(),
            };
            if reached && !self.ended {
                self.read_more()?;
                continue;
            }
            return match found {
                Ok((found, length)) => {
                    self.place = self.place_of(length);
                    self.at += length;
                    Ok(found)
                }
                Err(error) => Err(self.malformed(&error)),
            };
        }
    }

    /// Returns the location `offset` bytes ahead.
    fn place_of(&self, offset: usize) -> Place {
        let rest = &self.text[self.at..];
        let passed = rest.get(..offset).unwrap_or(rest);
        let lines = passed.bytes().filter(|byte| *byte == b'\n').count();
        let (line, column) = self.place;
        let (column, on_line) = match passed.rfind('\n') {
            Some(newline) => (1, &passed[newline + 1..]),
            None => (column, passed),
        };
        (add(line, lines), add(column, on_line.chars().count()))
    }

    /// Converts a syntax error to a read error with a line and column.
    fn malformed(&self, error: &SyntaxError) -> ReadError {
        let place = self.place_of(error.offset);
        let what = match self.begin.0 {
            line if line != place.0 => {
                format!("{error} (the last operation begins on line {line})")
            }
            _ => error.to_string(),
        };
        match error.cut_off() {
            true => ReadErrorKind::CutOff(what).at(place),
            false => ReadErrorKind::Malformed(what).at(place),
        }
    }

    /// Drops the consumed text, then at least doubles the rest unless the source ends.
    fn read_more(&mut self) -> Result<(), ReadError> {
        self.text.drain(..self.at);
        self.at = 0;
        let wanted = self.text.len().max(self.block_bytes) as u64;
        let mut bytes = std::mem::take(&mut self.torn);
        let before = bytes.len();
        let mut some = (&mut self.source).take(wanted);
        let unreadable = |error| ReadErrorKind::Unreadable(error).nowhere();
        some.read_to_end(&mut bytes).map_err(unreadable)?;
        let count = (bytes.len() - before) as u64;
        self.ended = count < wanted;
        self.bytes += count;
        if self.bytes > HISTORY_BYTES_MAX {
            return Err(ReadErrorKind::TooLong.nowhere());
        }
        self.add(&bytes)?;
        if !self.begun && !self.text.is_empty() {
            self.begun = true;
            if self.text.starts_with('\u{feff}') {
                self.text.remove(0);
            }
        }
        Ok(())
    }

    /// Appends `bytes` as UTF-8, holding back an incomplete last character.
    fn add(&mut self, bytes: &[u8]) -> Result<(), ReadError> {
        let (text, torn) = match std::str::from_utf8(bytes) {
            Ok(text) => (text, &[][..]),
            Err(error) => {
                let (text, rest) = bytes.split_at(error.valid_up_to());
                let is_wrong = error.error_len().is_some() || self.ended;
                let text = std::str::from_utf8(text).unwrap_or_default();
                if is_wrong {
                    self.text.push_str(text);
                    let (line, _) = self.place_of(self.text.len());
                    return Err(ReadErrorKind::NotText.at_line(line as usize));
                }
                (text, rest)
            }
        };
        self.text.push_str(text);
        self.torn = torn.to_vec();
        Ok(())
    }
}

fn add(number: u32, more: usize) -> u32 {
    number.saturating_add(u32::try_from(more).unwrap_or(u32::MAX))
}

/// Checks that the result does not depend on the block size.
#[cfg(any(test, feature = "fuzz"))]
pub(crate) fn readers_agree(format: super::Format, bytes: &[u8]) -> bool {
    let read = |block_bytes| {
        let window = Window::with_blocks(bytes, block_bytes);
        match format {
            super::Format::Edn => super::maps::read_edn(window),
            _ => super::elle_json::read(window),
        }
    };
    let whole = read(bytes.len() + 1);
    [1, 7, 100]
        .into_iter()
        .all(|size| match (&whole, read(size)) {
            (Ok(whole), Ok(pieces)) => *whole == pieces,
            (Err(whole), Err(pieces)) => {
                // A larger block can reveal invalid UTF-8 ahead of an earlier syntax error.
                matches!(whole.kind, ReadErrorKind::NotText)
                    || whole.to_string() == pieces.to_string()
            }
            _ => false,
        })
}

#[cfg(test)]
mod tests;
