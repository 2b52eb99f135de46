//! Reads a history file in sections of whole lines or chunks. Each can be read again by its start.

use std::fs::File;
use std::io::{BufReader, Read, Seek, SeekFrom};

use crate::formats::error::{ReadError, ReadErrorKind};
use crate::formats::fields::Style;
use crate::formats::input::unreadable;
use crate::formats::lines::Lines;
use crate::formats::tail::LINE_BYTES_MAX;
use crate::formats::threads::next_block;
use crate::formats::{Encoding, binary};
use crate::history::History;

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
            Encoding::Binary => binary::read_section(
                &mut self.file,
                start,
                self.section_bytes..=self.section_bytes,
            )?,
        };
        start.offset = self.file.stream_position().map_err(unreadable)?;
        start.events += section.events.len();
        Ok(section)
    }

    fn read_lines(&mut self, start: &mut Start) -> Result<History, ReadError> {
        let mut source = (&mut self.file).take(self.section_bytes + LINE_BYTES_MAX as u64);
        let (mut text, mut lines) = (Vec::new(), Lines::new(Style::Json, start.offset == 0));
        next_block(&mut source, self.section_bytes, &mut text)?;
        lines.count = start.records as u32;
        lines.read(&text)?;
        let malformed =
            |what: &str, line| Err(ReadErrorKind::Malformed(what.to_owned()).at_line(line));
        if source.limit() == 0 {
            return malformed("the line is longer than 64 MiB", lines.count as usize);
        }
        if !lines.builder.is_stamped() {
            return malformed(
                "expected \"index\" and \"time\" in every event",
                start.records + 1,
            );
        }
        start.records = lines.count as usize;
        Ok(lines.finish())
    }
}
