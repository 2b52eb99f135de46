//! The first pass over a long history. It decides what the parts are.

use std::fs::File;
use std::io::{BufRead, BufReader};
use std::ops::Range;
use std::path::Path;

use super::sections::{Sections, Start};
use super::{Keys, Parts, own_encoding};
use crate::event::EventType;
use crate::events::{Events, NEMESIS};
use crate::formats::Encoding;
use crate::formats::error::ReadError;
use crate::formats::input::unreadable;
use crate::history::History;
use crate::validate;

const SECTION_BYTES_MAX: u64 = 1 << 20;
/// A binary history takes up to this many times its length in memory.
const BINARY_GROWTH: u64 = 8;
/// A part takes this fraction of the memory. Checkers need the rest.
const PARTS_PER_MEMORY: u64 = 4;

/// Indexes and validates a long history section by section, to split it into [`Parts`].
#[derive(Debug)]
pub(super) struct Splitter {
    /// The index so far.
    indexed: Parts,
    part_bytes: u64,
    next: Start,
    /// The events that the next section can contradict.
    carried: Events,
    /// False after an operation without a key.
    has_keys: bool,
}

impl Splitter {
    /// Opens a file that is too long to judge within `memory_bytes`. Returns `None` if it is
    /// missing, short enough, or without a Whitewater header.
    ///
    /// # Errors
    ///
    /// Fails if the file cannot be read.
    pub(crate) fn open(path: &Path, memory_bytes: u64) -> Result<Option<Splitter>, ReadError> {
        let name = path.display().to_string();
        let failed = |error| unreadable(error).in_file(&name);
        // A pipe cannot be read twice. The reader of whole files reports a missing one.
        let length = path
            .metadata()
            .ok()
            .filter(|it| it.is_file())
            .map_or(0, |it| it.len());
        if length <= memory_bytes / BINARY_GROWTH {
            return Ok(None);
        }
        let mut file = BufReader::new(File::open(path).map_err(failed)?);
        let encoding = match own_encoding(file.fill_buf().map_err(failed)?) {
            Some(Encoding::Jsonl) if length <= memory_bytes => return Ok(None),
            Some(encoding) => encoding,
            None => return Ok(None),
        };
        let part_bytes = (memory_bytes / PARTS_PER_MEMORY).max(1);
        let section_bytes = (part_bytes / 16).clamp(1, SECTION_BYTES_MAX);
        let indexed = Parts {
            name,
            sections: Sections {
                file,
                encoding,
                section_bytes,
            },
            outline: History::default(),
            index: Vec::new(),
            keys: Keys::default(),
            parts: Vec::new(),
            operations: 0,
            acknowledged: 0,
        };
        Ok(Some(Splitter {
            indexed,
            part_bytes,
            next: Start::default(),
            carried: Events::new(),
            has_keys: true,
        }))
    }

    /// Indexes the file. Returns `None` if the history should be
    /// read whole: it has a single part, or an operation without a key.
    ///
    /// # Errors
    ///
    /// Fails in the same cases as [`read_file`](crate::formats::read_file).
    pub(crate) fn finish(mut self) -> Result<Option<Parts>, ReadError> {
        while self
            .index_section()
            .map_err(|error| error.in_file(&self.indexed.name))?
        {}
        self.indexed.parts = self.divide();
        Ok((self.has_keys && self.indexed.count() > 1).then_some(self.indexed))
    }

    /// Indexes the next section, if there is one.
    fn index_section(&mut self) -> Result<bool, ReadError> {
        let indexed = &mut self.indexed;
        if indexed.outline.torn || !self.has_keys {
            return Ok(false);
        }
        let (start, mut next) = (self.next, self.next);
        let section = indexed.sections.read(&mut next)?;
        if next.offset == start.offset {
            return Ok(false);
        }
        self.next = next;
        if start.offset == 0 {
            (indexed.outline.header, indexed.outline.failed_cas) =
                (section.header, section.failed_cas);
            indexed.outline.passed_over = section.passed_over;
        }
        indexed.outline.torn = section.torn;
        let Some(numbers) = indexed.keys.number(&section.events) else {
            self.has_keys = false;
            return Ok(false);
        };
        indexed.add(start, next.offset - start.offset, &section.events, &numbers);
        self.carried.append(section.events, 0);
        validate::validate(&self.carried)?;
        self.carried = last_operations(&self.carried);
        Ok(true)
    }

    /// Divides the keys into parts of about equal size.
    fn divide(&self) -> Vec<Range<usize>> {
        let sizes = &self.indexed.keys.bytes;
        let mut left: u64 = sizes.iter().sum();
        let share = left / left.div_ceil(self.part_bytes).max(1);
        let (mut parts, mut start, mut bytes) = (Vec::new(), 0, 0);
        for (key, size) in sizes.iter().enumerate() {
            (bytes, left) = (bytes + size, left - size);
            // Merge a small remainder into the last part. Alone, it might show too little to be
            // valid.
            if left == 0 || (bytes >= share && left >= share / 4) {
                parts.push(start..key + 1);
                (start, bytes) = (key + 1, 0);
            }
        }
        parts
    }
}

/// Returns the events that later ones can contradict: the open invocations, and the last event
/// with its invocation.
fn last_operations(events: &Events) -> Events {
    let mut kept = Events::new();
    let Some(last) = events.len().checked_sub(1) else {
        return kept;
    };
    let mut open = vec![None; events.processes.len()];
    for at in (0..last).filter(|at| events.slots[*at] != NEMESIS) {
        open[events.slots[at] as usize] = (events.kinds[at] == EventType::Invoke).then_some(at);
    }
    let mut positions: Vec<usize> = open.into_iter().flatten().chain([last]).collect();
    positions.sort_unstable();
    kept.copy_from(events, positions);
    kept
}
