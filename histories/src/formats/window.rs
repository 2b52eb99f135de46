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
mod tests {
    use std::io;

    use super::*;
    use crate::formats::{Format, read_source};

    /// A reader that counts the bytes read from it.
    struct Counted<'a> {
        text: &'a [u8],
        read: &'a mut usize,
    }

    impl Read for Counted<'_> {
        fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
            // Return short reads, like a pipe.
            let most = out.len().min(4_096);
            let count = self.text.read(&mut out[..most])?;
            *self.read += count;
            Ok(count)
        }
    }

    /// Generates `operations` events with the given prefix, separator and suffix.
    fn history(format: Format, operations: usize, [before, between, after]: [&str; 3]) -> String {
        let row = |number: usize| {
            let (process, kind) = (number % 5, if number % 10 < 5 { "invoke" } else { "ok" });
            match format {
                Format::Edn => format!(
                    "{{:process {process}, :type :{kind}, :f :write, :value \"é{}\"}}",
                    number % 5
                ),
                _ => format!(
                    r#"{{"process":{process},"type":"{kind}","f":"write","value":"é{}"}}"#,
                    number % 5
                ),
            }
        };
        let rows: Vec<String> = (0..operations).map(row).collect();
        format!("{before}{}{after}", rows.join(between))
    }

    /// The layouts to test, as prefix, separator and suffix.
    const SHAPES: [(Format, [&str; 3]); 7] = [
        (Format::Edn, ["", "\n", "\n"]),
        (Format::Edn, ["[", ", ", "]\n"]),
        (
            Format::Edn,
            ["\u{feff}; é\n(", " #_{:a 1} ; é }\n", " ) ; end"],
        ),
        (Format::Edn, ["#tag ^{:a 1} [", "\n\n", "]"]),
        (Format::ElleJson, ["[", ",", "]"]),
        (Format::ElleJson, ["\u{feff} [\n", " ,\n", "\n]\n"]),
        (Format::ElleJson, ["", "\n", "\n"]),
    ];

    #[test]
    #[ignore = "slow, in CI"]
    fn the_result_does_not_depend_on_the_block_size() {
        for (format, around) in SHAPES {
            for operations in [0, 1, 2, 7] {
                let text = history(format, operations, around);
                let read = read_source(text.as_bytes(), 0, format);
                let read = read.unwrap_or_else(|error| panic!("{text}: {error}"));
                assert_eq!(read.events.len(), operations, "{text}");
                for end in 0..=text.len() {
                    let bytes = &text.as_bytes()[..end];
                    assert!(readers_agree(format, bytes), "{text} cut at {end}");
                    let wrong = [bytes, b" }\xff ", bytes].concat();
                    assert!(readers_agree(format, &wrong), "{text} wrong at {end}");
                }
            }
        }
    }

    #[test]
    #[ignore = "slow, in CI"]
    fn errors_late_in_a_long_text_have_the_right_location() {
        for (format, around) in SHAPES {
            let good = history(format, 30_000, around);
            let (rest, end) = good.split_at(good.len() - around[2].len());
            let bad = match format {
                Format::Edn => "\n{:process x}",
                _ if around[0].is_empty() => "\n{\"process\": x}",
                _ => ",\n{\"process\": x}",
            };
            let text = format!("{rest}{bad}{end}");
            let error = read_source(text.as_bytes(), 0, format).expect_err("it is wrong");
            let line = 2 + rest.matches('\n').count();
            assert_eq!(error.line, Some(line as u32), "{format}: {error}");
            assert!(error.column.is_some_and(|column| column < 15), "{error}");
        }
    }

    #[test]
    fn an_early_error_stops_reading() {
        for (format, around) in SHAPES {
            let text = history(format, 30_000, around);
            let wrong = text.replacen("write", "\" \"", 1);
            let mut read = 0;
            let source = Counted {
                text: wrong.as_bytes(),
                read: &mut read,
            };
            assert!(read_source(source, 0, format).is_err());
            assert!(read <= BLOCK_BYTES, "{format}: {read} of {}", wrong.len());
        }
    }

    #[test]
    fn the_buffer_stays_bounded_without_newlines() {
        let text = history(Format::ElleJson, 60_000, ["[", ",", "]"]);
        let mut window = Window::new(text.as_bytes());
        let mut taken = 0;
        while taken < text.len() {
            let length = 1_000.min(text.len() - taken);
            let some = |rest: &str| match rest.char_indices().find(|(at, _)| *at >= length) {
                Some((at, _)) => Ok((at, at)),
                None => Ok((rest.len(), rest.len())),
            };
            taken += window.take(some).expect("it is text");
            assert!(window.text.capacity() <= 4 * BLOCK_BYTES);
        }
    }
}
