//! Reads a history that is larger than memory, in parts of whole keys.
//!
//! A first pass validates the file, numbers the keys in order of appearance, and notes the range of
//! key numbers in each section. A part is a range of key numbers, and is read from the sections
//! that overlap it. Runs retire their keys, so most sections belong to one part.

mod sections;
mod splitter;

use std::collections::HashMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::ops::Range;
use std::path::Path;

use super::error::{ReadError, ReadErrorKind};
use super::{Encoding, binary};
use crate::event::EventType;
use crate::events::{Events, NEMESIS, Packed};
use crate::history::History;
use sections::Sections;
pub(crate) use sections::Start;
use splitter::Splitter;

/// The memory of an event, besides its texts and lists.
const EVENT_BYTES: u64 = 64;
/// Further keys share the numbers of earlier ones, which bounds the index.
const KEYS_MAX: usize = 7 << 20;

/// A long history, split by key. Each part has all events of its keys and all nemesis events.
#[derive(Debug)]
pub struct Parts {
    name: String,
    sections: Sections,
    /// The header and the nemesis events.
    outline: History,
    index: Vec<Entry>,
    keys: Keys,
    /// The key numbers of each.
    parts: Vec<Range<usize>>,
    operations: u64,
    acknowledged: u64,
}

/// The contents of one section.
#[derive(Debug)]
struct Entry {
    start: Start,
    keys: Range<usize>,
    /// Its positions in the outline.
    nemesis: Range<usize>,
}

impl Parts {
    /// Indexes and validates a file that is too long to judge within `memory_bytes`.
    ///
    /// Returns `None` if the history should be read whole: it is short enough, it has no Whitewater
    /// header, or one of its operations has no key.
    ///
    /// # Errors
    ///
    /// Fails in the same cases as [`read_file`](crate::formats::read_file).
    pub fn open(path: &Path, memory_bytes: u64) -> Result<Option<Parts>, ReadError> {
        Splitter::open(path, memory_bytes)?.map_or(Ok(None), Splitter::finish)
    }

    /// Returns the history without its clients' events.
    pub fn outline(&self) -> &History {
        &self.outline
    }

    /// Returns the number of parts, at least two.
    pub fn count(&self) -> usize {
        self.parts.len()
    }

    /// Returns the number of operations in all parts.
    pub fn operations(&self) -> u64 {
        self.operations
    }

    /// Returns the number of acknowledged operations in all parts.
    pub fn acknowledged(&self) -> u64 {
        self.acknowledged
    }

    /// Reads a part. Its events keep their indexes and line numbers.
    ///
    /// # Errors
    ///
    /// Fails if the file has changed or can no longer be read.
    ///
    /// # Panics
    ///
    /// Panics if `number` is not below [`Parts::count`].
    pub fn read(&mut self, number: usize) -> Result<History, ReadError> {
        self.select(self.parts[number].clone())
            .map_err(|error| error.in_file(&self.name))
    }

    fn select(&mut self, keys: Range<usize>) -> Result<History, ReadError> {
        let mut events = Events::new();
        // The nemesis events before this position are in the part.
        let mut copied = 0;
        for entry in self
            .index
            .iter()
            .filter(|it| it.keys.start < keys.end && keys.start < it.keys.end)
        {
            events.copy_from(&self.outline.events, copied..entry.nemesis.start);
            copied = entry.nemesis.end;
            let section = self.sections.read(&mut { entry.start })?.events;
            let numbers = self.keys.number(&section).filter(|_| !section.is_empty());
            let numbers = numbers.ok_or_else(|| {
                ReadErrorKind::Malformed("the file changed while it was read".to_owned()).nowhere()
            })?;
            let wanted =
                (0..section.len()).filter(|at| numbers[*at].is_none_or(|key| keys.contains(&key)));
            events.copy_from(&section, wanted);
        }
        events.copy_from(&self.outline.events, copied..self.outline.events.len());
        let part = History {
            events,
            ..self.outline.clone()
        };
        part.validate()?;
        Ok(part)
    }

    fn add(&mut self, start: Start, bytes: u64, events: &Events, numbers: &[Option<usize>]) {
        let event_bytes = EVENT_BYTES + bytes / events.len().max(1) as u64;
        let (mut first, mut end) = (usize::MAX, 0);
        for (key, kind) in numbers.iter().zip(events.kinds()) {
            let Some(key) = *key else { continue };
            (first, end) = (first.min(key), end.max(key + 1));
            self.keys.bytes[key] += event_bytes;
            self.operations += u64::from(*kind == EventType::Invoke);
            self.acknowledged += u64::from(*kind == EventType::Ok);
        }
        let outline = &mut self.outline.events;
        let before = outline.len();
        outline.copy_from(
            events,
            events.nemesis_positions().iter().map(|at| *at as usize),
        );
        self.index.push(Entry {
            start,
            keys: first..end,
            nemesis: before..outline.len(),
        });
    }
}

/// Returns the encoding of a file that begins as Whitewater writes it.
pub(super) fn own_encoding(beginning: &[u8]) -> Option<Encoding> {
    if beginning.starts_with(&binary::MAGIC) {
        return Some(Encoding::Binary);
    }
    beginning
        .starts_with(br#"{"format":"whitewater-history""#)
        .then_some(Encoding::Jsonl)
}

/// Key numbers by hash. Keys with equal hashes share a number, and so a part.
#[derive(Debug, Default)]
struct Keys {
    numbers: HashMap<u64, usize>,
    /// The estimated memory of each key's events.
    bytes: Vec<u64>,
}

impl Keys {
    /// Returns each event's key number, none for the nemesis. `None` if an operation has no key.
    fn number(&mut self, events: &Events) -> Option<Vec<Option<usize>>> {
        // A section has few keys. This cache saves hashing one for each event.
        let mut recent = [(Packed::NIL, 0); 1021];
        let number = |at| match events.key(at) {
            _ if events.slots[at] == NEMESIS => Some(None),
            key if key.is_nil() => None,
            key => {
                let cached = &mut recent[key.to_bits() as usize % recent.len()];
                if cached.0 != key {
                    let hash =
                        BuildHasherDefault::<DefaultHasher>::new().hash_one(events.value_of(key));
                    *cached = (key, self.by_hash(hash));
                }
                Some(Some(cached.1))
            }
        };
        (0..events.len()).map(number).collect()
    }

    fn by_hash(&mut self, hash: u64) -> usize {
        match self.numbers.get(&hash) {
            Some(number) => *number,
            None if self.bytes.len() == KEYS_MAX => hash as usize % KEYS_MAX,
            None => {
                self.numbers.insert(hash, self.bytes.len());
                self.bytes.push(0);
                self.bytes.len() - 1
            }
        }
    }
}
