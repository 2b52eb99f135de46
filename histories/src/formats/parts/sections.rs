//! Reads a history file in sections of whole lines or chunks. Each can be read again by its start.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom};

use crate::formats::error::{ReadError, ReadErrorKind};
use crate::formats::{Encoding, binary, jsonl};
use crate::history::History;

/// The line length limit. Whitewater's events are shorter.
const LINE_BYTES_MAX: u64 = 64 << 20;

/// The start of a section, with the counts that error messages need.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Start {
    pub offset: u64,
    /// The lines or chunks before it.
    pub records: usize,
    pub events: usize,
}

/// An open history file.
#[derive(Debug)]
pub(super) struct Sections {
    pub file: BufReader<File>,
    pub encoding: Encoding,
    /// A section ends with the line or chunk that reaches this length.
    pub section_bytes: u64,
}

impl Sections {
    /// Reads the section at `start` and moves `start` to the next. Only the first has the header.
    /// The events are not validated.
    pub(crate) fn read(&mut self, start: &mut Start) -> Result<History, ReadError> {
        self.file
            .seek(SeekFrom::Start(start.offset))
            .map_err(unreadable)?;
        let section = match self.encoding {
            Encoding::Jsonl => self.read_lines(start)?,
            Encoding::Binary => binary::read_section(&mut self.file, start, self.section_bytes)?,
        };
        start.offset = self.file.stream_position().map_err(unreadable)?;
        start.events += section.events.len();
        Ok(section)
    }

    fn read_lines(&mut self, start: &mut Start) -> Result<History, ReadError> {
        let mut text = Vec::with_capacity(self.section_bytes as usize + 4096);
        (&mut self.file)
            .take(self.section_bytes)
            .read_to_end(&mut text)
            .map_err(unreadable)?;
        let mut rest = (&mut self.file).take(LINE_BYTES_MAX);
        rest.read_until(b'\n', &mut text).map_err(unreadable)?;
        let is_overlong = rest.limit() == 0;
        let mut lines = jsonl::Lines::new(start.offset == 0);
        lines.count = start.records;
        lines.read(&text, true)?;
        let malformed =
            |what: &str, line| Err(ReadErrorKind::Malformed(what.to_owned()).at_line(line));
        if is_overlong {
            return malformed("the line is longer than 64 MiB", lines.count);
        }
        if !lines.builder.is_stamped() {
            return malformed(
                "expected \"index\" and \"time\" in every event",
                start.records + 1,
            );
        }
        start.records = lines.count;
        Ok(lines.finish())
    }
}

pub(super) fn unreadable(error: io::Error) -> ReadError {
    ReadErrorKind::Unreadable(error).nowhere()
}
