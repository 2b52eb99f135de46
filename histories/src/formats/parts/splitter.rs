//! The first pass over a long history, which may still be growing. It decides what the parts are.
//!
//! A part is cut off as soon as the keys after it fill another, when a run has usually retired its
//! keys. The cuts depend only on the file's contents, so following a file gives the same parts as
//! reading it afterwards.

use std::fs::File;
use std::io::{BufRead, BufReader};
use std::ops::Range;
use std::path::Path;

use super::sections::{Sections, Start, unreadable};
use super::{Keys, PartId, Parts, in_file, own_encoding};
use crate::event::EventType;
use crate::events::{Events, NEMESIS};
use crate::formats::Encoding;
use crate::formats::error::ReadError;
use crate::history::History;
use crate::validate;

const SECTION_BYTES_MAX: u64 = 1 << 20;
/// A binary history takes up to this many times its length in memory.
const BINARY_GROWTH: u64 = 8;
/// A part takes this fraction of the memory. Checkers need the rest.
const PARTS_PER_MEMORY: u64 = 4;

/// Indexes and validates a long history section by section, to split it into [`Parts`].
#[derive(Debug)]
pub struct Splitter {
    /// The index so far. Its parts are those that were cut off, as they were then.
    indexed: Parts,
    part_bytes: u64,
    next: Start,
    /// The events that the next section can contradict.
    carried: Events,
    /// False after an operation without a key.
    has_keys: bool,
    /// The number of parts that [`Splitter::next_part`] has returned.
    returned: usize,
}

impl Splitter {
    /// Opens a file that is too long to judge within `memory_bytes`. Returns `None` if it is
    /// missing, short enough, or without a Whitewater header.
    ///
    /// # Errors
    ///
    /// Fails if the file cannot be read.
    pub fn open(path: &Path, memory_bytes: u64) -> Result<Option<Splitter>, ReadError> {
        let name = path.display().to_string();
        let failed = |error| in_file(&name, unreadable(error));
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
            returned: 0,
        }))
    }

    /// Indexes the next section of a growing file. Returns false if there is no complete one yet.
    ///
    /// # Errors
    ///
    /// Fails in the same cases as [`read_file`](crate::formats::read_file).
    pub fn advance(&mut self) -> Result<bool, ReadError> {
        let sections = &self.indexed.sections;
        let advanced = match sections.file.get_ref().metadata() {
            Ok(file) if file.len() <= self.next.offset + sections.section_bytes => Ok(false),
            // A section that reaches the end of the file may still grow.
            Ok(file) => self.index_section(file.len()),
            Err(error) => Err(unreadable(error)),
        };
        advanced.map_err(|error| in_file(&self.indexed.name, error))
    }

    /// Reads the next part that was cut off, if any, with the events that are indexed so far.
    ///
    /// # Errors
    ///
    /// Fails in the same cases as [`Parts::read`].
    pub fn next_part(&mut self) -> Result<Option<(PartId, History)>, ReadError> {
        let Some(cut) = self.indexed.parts.get(self.returned) else {
            return Ok(None);
        };
        let id = self.indexed.keys.part(cut.keys.clone());
        let part = self.indexed.read(self.returned)?;
        self.returned += 1;
        Ok(Some((id, part)))
    }

    /// Indexes the rest of a file that no longer grows. Returns `None` if the history should be
    /// read whole: it has a single part, or an operation without a key.
    ///
    /// # Errors
    ///
    /// Fails in the same cases as [`read_file`](crate::formats::read_file).
    pub fn finish(mut self) -> Result<Option<Parts>, ReadError> {
        while self
            .index_section(u64::MAX)
            .map_err(|error| in_file(&self.indexed.name, error))?
        {}
        let keys = &self.indexed.keys;
        let mut parts = Vec::new();
        for cut in &self.indexed.parts {
            match keys.part(cut.keys.clone()) == *cut {
                true => parts.push(cut.clone()),
                // Its keys were not retired, so it may have outgrown the memory.
                false => parts.extend(self.divide(cut.keys.clone())),
            }
        }
        parts.extend(self.divide(self.first_uncut_key()..keys.bytes.len()));
        self.indexed.parts = parts;
        Ok((self.has_keys && self.indexed.count() > 1).then_some(self.indexed))
    }

    /// Indexes the next section, if there is one that ends before the offset `end`.
    fn index_section(&mut self, end: u64) -> Result<bool, ReadError> {
        let indexed = &mut self.indexed;
        if indexed.outline.torn || !self.has_keys {
            return Ok(false);
        }
        let (start, mut next) = (self.next, self.next);
        let section = indexed.sections.read(&mut next)?;
        if next.offset == start.offset || next.offset >= end {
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
        let cut = self.next_cut();
        self.indexed.parts.extend(cut);
        Ok(true)
    }

    /// Returns the next part if the keys after it fill another. One with an oversized key waits for
    /// the end, because it may not fit into memory beside the run.
    fn next_cut(&self) -> Option<PartId> {
        let part = self.fill(self.first_uncut_key())?;
        self.fill(part.keys.end)?;
        (part.bytes <= 2 * self.part_bytes).then_some(part)
    }

    fn first_uncut_key(&self) -> usize {
        self.indexed.parts.last().map_or(0, |part| part.keys.end)
    }

    /// Returns the fewest keys from `start` on that fill a part.
    fn fill(&self, start: usize) -> Option<PartId> {
        let mut bytes = 0;
        let last = self.indexed.keys.bytes[start..].iter().position(|size| {
            bytes += size;
            bytes >= self.part_bytes
        })?;
        let keys = start..start + last + 1;
        Some(PartId { keys, bytes })
    }

    /// Divides these keys into parts of about equal size.
    fn divide(&self, keys: Range<usize>) -> Vec<PartId> {
        let sizes = &self.indexed.keys.bytes[keys.clone()];
        let mut left: u64 = sizes.iter().sum();
        let share = left / left.div_ceil(self.part_bytes).max(1);
        let (mut parts, mut start, mut bytes) = (Vec::new(), keys.start, 0);
        for (key, size) in keys.zip(sizes) {
            (bytes, left) = (bytes + size, left - size);
            // Merge a small remainder into the last part. Alone, it might show too little to be
            // valid.
            if left == 0 || (bytes >= share && left >= share / 4) {
                let keys = start..key + 1;
                parts.push(PartId { keys, bytes });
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
