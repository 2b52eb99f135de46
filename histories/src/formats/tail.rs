//! Follows a Whitewater history while it is being written.

use super::binary::{self, IncrementalReader};
use super::error::{ReadError, ReadErrorKind};
use super::fields::Style;
use super::lines::Lines;
use crate::event::Event;
use crate::events::Events;

/// The line length limit. Whitewater's events are shorter.
pub(super) const LINE_BYTES_MAX: usize = 64 << 20;

/// An incremental parser for JSON lines and binary histories. Input may be split at any byte.
///
/// It does not check that the events are consistent with each other. [`crate::formats::read`] does that for
/// a whole history.
#[derive(Debug, Default)]
pub struct Tail {
    /// The buffered start of an incomplete line.
    rest: Vec<u8>,
    /// The number of lines read.
    lines: u32,
    /// `None` before the first byte. Then the binary reader, or `Some(None)` for JSON lines.
    chunks: Option<Option<IncrementalReader>>,
}

impl Tail {
    /// Creates a parser at the start of a history.
    pub fn new() -> Self {
        Tail::default()
    }

    /// Like [`Tail::take`], but returns the events without their log positions.
    ///
    /// # Errors
    ///
    /// Fails in the same cases as `take`.
    pub fn push(&mut self, bytes: &[u8]) -> Result<Vec<Event>, ReadError> {
        Ok(self.take(bytes)?.iter().collect())
    }

    /// Consumes the next bytes and returns the events of the lines or chunks they complete.
    ///
    /// # Errors
    ///
    /// Fails if a complete line is not an event, naming the line, or a complete chunk is damaged.
    pub fn take(&mut self, bytes: &[u8]) -> Result<Events, ReadError> {
        let Some(first) = bytes.first() else {
            return Ok(Events::new());
        };
        // UTF-8 text cannot start with this byte.
        let is_binary = *first == binary::MAGIC[0];
        let chunks = self
            .chunks
            .get_or_insert_with(|| is_binary.then(IncrementalReader::default));
        if let Some(chunks) = chunks {
            return chunks.take(bytes);
        }
        let (whole, rest) = bytes.split_at(memchr::memrchr(b'\n', bytes).map_or(0, |at| at + 1));
        let mut lines = Lines::new(Style::Json, true);
        lines.count = self.lines;
        if !whole.is_empty() {
            lines.read(&[&std::mem::take(&mut self.rest), whole].concat())?;
        }
        self.lines = lines.count;
        self.rest.extend_from_slice(rest);
        match self.rest.len() > LINE_BYTES_MAX {
            true => Err(ReadErrorKind::TooLong.at_line(self.lines as usize + 1)),
            false => Ok(lines.finish().events),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::{EventType, Process};
    use crate::formats::{write_binary, write_jsonl};
    use crate::history::{Header, History, RunInfo};
    use crate::position::Position;
    use crate::value::Value;

    fn history() -> History {
        let event = |index: u64| Event {
            index,
            time_ns: 7 * index,
            process: match index % 5 {
                0 => Process::Nemesis,
                process => Process::Client(process),
            },
            kind: EventType::Info,
            f: "write".into(),
            key: Some("käse".into()),
            value: Value::Int(index.cast_signed()),
            node: None,
            error: Some("a \"quoted\" text\n".into()),
            path: Vec::new(),
        };
        let mut events = Events::new();
        for index in 0..40 {
            events.push_at(event(index), Position::of_change(index / 3));
        }
        History {
            header: Header {
                run: Some(RunInfo::default()),
            },
            events,
            ..History::default()
        }
    }

    /// The events do not depend on how the input is split.
    #[test]
    fn pieces_may_end_anywhere() {
        let history = history();
        let (mut text, mut binary) = (Vec::new(), Vec::new());
        write_jsonl(&history, &mut text).unwrap();
        write_binary(&history, &mut binary).unwrap();
        for size in 1..200 {
            for bytes in [&text, &binary] {
                let mut tail = Tail::new();
                let mut events = Events::new();
                for piece in bytes.chunks(size) {
                    events.append(tail.take(piece).unwrap(), 0);
                }
                assert_eq!(events, history.events, "{size}");
            }
        }
    }

    #[test]
    fn a_damaged_chunk_is_reported() {
        let mut bytes = Vec::new();
        write_binary(&history(), &mut bytes).unwrap();
        let last = bytes.len() - 1;
        bytes[last] ^= 1;
        let mut tail = Tail::new();
        assert_eq!(tail.push(&bytes[..last]).unwrap(), []);
        let error = tail.push(&bytes[last..]).unwrap_err();
        assert!(
            error.to_string().contains("chunk 0, events 0 to 39"),
            "{error}"
        );
    }

    #[test]
    fn a_partial_line_is_buffered_and_an_invalid_line_is_reported() {
        let mut tail = Tail::new();
        let line = br#"{"index":0,"time":1,"process":0,"type":"invoke","f":"read"}"#;
        assert_eq!(tail.push(line).unwrap(), []);
        assert_eq!(tail.push(b"\n\n").unwrap().len(), 1);
        let error = tail.push(b"{\"index\":1}\n").unwrap_err();
        assert!(error.to_string().starts_with("history:3: "), "{error}");
    }
}
