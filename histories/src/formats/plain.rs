//! The fast path for plain lines. A line is plain if it has only known fields, no duplicates,
//! integer numbers and ASCII strings without escapes. All other lines, including invalid ones, go
//! to the exact readers. The fast path may reject any line, but must be correct when it accepts.

mod event;
mod line;

use super::fields::Style;
use crate::event::EventType;
use crate::events::{Events, Packed, Symbol};
use crate::position::Position;
use event::Reader;
use line::Text;

/// A parsed plain line, with its names and values interned.
pub(crate) struct PlainEvent {
    pub index: Option<u64>,
    pub time_ns: Option<u64>,
    pub process: u64,
    pub kind: EventType,
    pub f: Symbol,
    pub key: Packed,
    pub value: Packed,
    pub node: Option<Symbol>,
    pub error: Option<Symbol>,
    /// Whether its path was pushed to `events.path_nodes`.
    pub has_path: bool,
    pub position: Position,
}

impl PlainEvent {
    fn new() -> Self {
        PlainEvent {
            index: None,
            time_ns: None,
            process: 0,
            kind: EventType::Info,
            f: Symbol(0),
            key: Packed::NIL,
            value: Packed::NIL,
            node: None,
            error: None,
            has_path: false,
            position: Position::default(),
        }
    }
}

/// Parses the first line of `text`. Returns the event and the line's length, with the line ending.
///
/// Returns `None` if the line is not plain. That may leave some names interned, which is harmless.
#[inline]
pub(crate) fn read(
    text: &[u8],
    style: Style,
    events: &mut Events,
    cache: &mut InternCache,
) -> Option<(PlainEvent, usize)> {
    let (path_start, list_start) = (events.path_nodes.len(), events.table.begin());
    let event = match style {
        Style::Json => Reader::<false>::read(text, events, cache),
        Style::Edn => Reader::<true>::read(text, events, cache),
    };
    if event.is_none() {
        // Roll back any partial path or list.
        events.path_nodes.truncate(path_start);
        events.table.discard_list(list_start);
    }
    event
}

/// A direct-mapped cache of names and strings of up to seven bytes, keyed by their bytes as an
/// integer. A hit avoids hashing the string.
#[derive(Debug, Clone)]
pub(crate) struct InternCache {
    names: [(u64, Symbol); CACHE_SLOTS],
    texts: [(u64, Packed); CACHE_SLOTS],
}

const CACHE_BITS: u32 = 8;
const CACHE_SLOTS: usize = 1 << CACHE_BITS;

impl Default for InternCache {
    fn default() -> Self {
        // Plain strings have no zero bytes, so 0 marks an empty slot.
        InternCache {
            names: [(0, Symbol(0)); CACHE_SLOTS],
            texts: [(0, Packed::NIL); CACHE_SLOTS],
        }
    }
}

/// Returns the cache slot for a short string.
#[inline]
fn place(short: u64) -> usize {
    (short.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (64 - CACHE_BITS)) as usize
}

impl InternCache {
    #[inline(always)]
    fn symbol(&mut self, text: Text<'_>, events: &mut Events) -> Option<Symbol> {
        look_up(&mut self.names, text, |name| events.symbols.intern(name))
    }

    #[inline(always)]
    fn value(&mut self, text: Text<'_>, events: &mut Events) -> Option<Packed> {
        look_up(&mut self.texts, text, |text| events.table.pack_text(text))
    }
}

/// Looks `text` up in the cache, and interns it on a miss.
#[inline(always)]
fn look_up<T: Copy>(
    cache: &mut [(u64, T); CACHE_SLOTS],
    text: Text<'_>,
    intern: impl FnOnce(&str) -> T,
) -> Option<T> {
    match text {
        Text::Short(short, bytes) => {
            let place = &mut cache[place(short)];
            if place.0 != short {
                *place = (short, intern(std::str::from_utf8(bytes).ok()?));
            }
            Some(place.1)
        }
        Text::Long(bytes) => Some(intern(std::str::from_utf8(bytes).ok()?)),
    }
}
