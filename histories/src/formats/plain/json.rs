//! The fast path for JSON lines.

use super::line::{Line, low, word_of};
use super::{
    AS_OF, ERROR, F, INDEX, InternCache, KEY, LIST_DEPTH_MAX, NODE, PATH, POSITION, PROCESS,
    PlainEvent, REQUIRED, STALE, TIME, TYPE, VALUE,
};
use crate::event::EventType;
use crate::events::{Events, Packed};
use crate::json;

/// Reads a line.
#[inline]
pub(super) fn event(
    line: &mut Line<'_>,
    events: &mut Events,
    cache: &mut InternCache,
) -> Option<PlainEvent> {
    line.expect(b'{')?;
    let mut object = Object {
        line,
        events,
        cache,
        event: PlainEvent::new(),
        seen: 0,
        is_closed: false,
    };
    // Fields in the usual order take a straight path, without two indirect jumps for each.
    object.if_next(b"\"index\":", INDEX)?;
    object.if_next(b"\"time\":", TIME)?;
    object.if_next(b"\"process\":", PROCESS)?;
    object.if_next(b"\"type\":", TYPE)?;
    object.if_next(b"\"f\":", F)?;
    object.if_next(b"\"key\":", KEY)?;
    object.if_next(b"\"value\":", VALUE)?;
    while !object.is_closed {
        let field = name(object.line)?;
        object.member(field)?;
    }
    (object.seen & REQUIRED == REQUIRED).then_some(())?;
    object.line.end()?;
    Some(object.event)
}

/// The object of a line, as far as it is read.
struct Object<'a, 't> {
    line: &'a mut Line<'t>,
    events: &'a mut Events,
    cache: &'a mut InternCache,
    event: PlainEvent,
    seen: u16,
    is_closed: bool,
}

impl Object<'_, '_> {
    /// Reads the next member if it has this name.
    #[inline(always)]
    fn if_next(&mut self, name: &[u8], field: u16) -> Option<()> {
        match !self.is_closed && self.line.constant(name).is_some() {
            true => self.member(field),
            false => Some(()),
        }
    }

    /// Reads the value of a field, and the comma or brace after it.
    #[inline(always)]
    fn member(&mut self, field: u16) -> Option<()> {
        let (line, events, cache) = (&mut *self.line, &mut *self.events, &mut *self.cache);
        let event = &mut self.event;
        if self.seen & field != 0 {
            return None;
        }
        self.seen |= field;
        line.spaces();
        match field {
            INDEX => event.index = Some(line.natural()?),
            TIME => event.time_ns = Some(line.natural()?),
            PROCESS => event.process = line.natural()?,
            TYPE => event.kind = kind(line)?,
            F => event.f = cache.symbol(line.text()?.not_empty()?, events)?,
            KEY => event.key = value(line, events, cache)?,
            VALUE => event.value = value(line, events, cache)?,
            NODE => event.node = Some(cache.symbol(line.text()?, events)?),
            ERROR => event.error = Some(cache.symbol(line.text()?, events)?),
            POSITION => event.position.change = Some(line.natural()?),
            AS_OF => event.position.as_of = Some(line.natural()?),
            STALE => event.position.stale = truth(line)?,
            _ => event.has_path = path(line, events, cache)?,
        }
        line.spaces();
        match line.next()? {
            b',' => line.spaces(),
            b'}' => self.is_closed = true,
            _ => return None,
        }
        Some(())
    }
}

/// Parses a quoted field name and its colon, and returns the field's flag.
#[inline(always)]
fn name(line: &mut Line<'_>) -> Option<u16> {
    let word = line.word()?;
    let (is_match, length, field) = match (word >> 8) as u8 {
        b'i' => (word == const { word_of("\"index\":") }, 8, INDEX),
        b'v' => (word == const { word_of("\"value\":") }, 8, VALUE),
        b'e' => (word == const { word_of("\"error\":") }, 8, ERROR),
        b'f' => (low(word, 4) == const { word_of("\"f\":") }, 4, F),
        b'k' => (low(word, 6) == const { word_of("\"key\":") }, 6, KEY),
        b'n' => (low(word, 7) == const { word_of("\"node\":") }, 7, NODE),
        b't' if low(word, 7) == const { word_of("\"time\":") } => (true, 7, TIME),
        b't' => (low(word, 7) == const { word_of("\"type\":") }, 7, TYPE),
        b'p' if low(word, 7) == const { word_of("\"path\":") } => (true, 7, PATH),
        b'p' if word == const { word_of("\"process") } => {
            let colon = line.text.get(line.at + 8..line.at + 10) == Some(b"\":");
            (colon, 10, PROCESS)
        }
        b'p' => {
            let end = line.text.get(line.at + 8..line.at + 11) == Some(b"n\":");
            let position = word == const { word_of("\"positio") };
            (position && end, 11, POSITION)
        }
        b'a' => (word == const { word_of("\"as_of\":") }, 8, AS_OF),
        b's' => (word == const { word_of("\"stale\":") }, 8, STALE),
        _ => return None,
    };
    line.at += length;
    is_match.then_some(field)
}

#[inline(always)]
fn kind(line: &mut Line<'_>) -> Option<EventType> {
    let word = line.word()?;
    let (length, kind) = if word == const { word_of("\"invoke\"") } {
        (8, EventType::Invoke)
    } else if low(word, 4) == const { word_of("\"ok\"") } {
        (4, EventType::Ok)
    } else if low(word, 6) == const { word_of("\"info\"") } {
        (6, EventType::Info)
    } else if low(word, 6) == const { word_of("\"fail\"") } {
        (6, EventType::Fail)
    } else {
        return None;
    };
    line.at += length;
    Some(kind)
}

fn path(line: &mut Line<'_>, events: &mut Events, cache: &mut InternCache) -> Option<bool> {
    line.expect(b'[')?;
    line.spaces();
    if line.take(b']') {
        return Some(false);
    }
    loop {
        let node = cache.symbol(line.text()?, events)?;
        events.path_nodes.push(node);
        line.spaces();
        match line.next()? {
            b',' => line.spaces(),
            b']' => return Some(true),
            _ => return None,
        }
    }
}

#[inline(always)]
fn value(line: &mut Line<'_>, events: &mut Events, cache: &mut InternCache) -> Option<Packed> {
    match line.peek()? {
        b'"' => cache.value(line.text()?, events),
        b'-' | b'0'..=b'9' => Packed::from_int(line.whole()?),
        _ => rarer_value(line, events, cache),
    }
}

/// Parses a value that is neither a string nor a number.
fn rarer_value(
    line: &mut Line<'_>,
    events: &mut Events,
    cache: &mut InternCache,
) -> Option<Packed> {
    match line.peek()? {
        b'n' => line.constant(b"null").map(|()| Packed::NIL),
        b't' | b'f' => truth(line).map(Packed::from_bool),
        b'[' | b'{' => {
            let (begin, list_start) = (line.at, events.table.begin());
            list(line, events, cache, 0).or_else(|| {
                line.at = begin;
                events.table.discard_list(list_start);
                nested(line, events)
            })
        }
        _ => None,
    }
}

fn truth(line: &mut Line<'_>) -> Option<bool> {
    let truth = line.constant(b"true").map(|()| true);
    truth.or_else(|| line.constant(b"false").map(|()| false))
}

/// Parses a list that contains no maps.
#[inline]
fn list(
    line: &mut Line<'_>,
    events: &mut Events,
    cache: &mut InternCache,
    depth: usize,
) -> Option<Packed> {
    line.expect(b'[')?;
    let begin = events.table.begin();
    line.spaces();
    while !line.take(b']') {
        let element = match line.peek()? {
            b'[' if depth < LIST_DEPTH_MAX => list(line, events, cache, depth + 1)?,
            b'[' | b'{' => return None,
            _ => value(line, events, cache)?,
        };
        events.table.add(element);
        line.spaces();
        if line.take(b',') {
            line.spaces();
            // Reject a trailing comma.
            if line.peek()? == b']' {
                return None;
            }
        } else if line.peek()? != b']' {
            return None;
        }
    }
    Some(events.table.end_list(begin))
}

/// Parses a list or map with the exact parser.
fn nested(line: &mut Line<'_>, events: &mut Events) -> Option<Packed> {
    let rest = line.text.get(line.at..)?;
    let end = rest.iter().position(|byte| *byte == b'\n');
    let text = std::str::from_utf8(&rest[..end.unwrap_or(rest.len())]).ok()?;
    let (value, length) = json::parse_member(text)?;
    line.at += length;
    Some(events.table.pack(&value))
}
