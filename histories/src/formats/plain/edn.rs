//! The fast path for EDN lines: maps of keywords, integers and lists of them.

use super::line::{Line, Text, low, word_of};
use super::{
    ERROR, F, INDEX, InternCache, KEY, LIST_DEPTH_MAX, PROCESS, PlainEvent, REQUIRED, TIME, TYPE,
    VALUE,
};
use crate::event::EventType;
use crate::events::{Events, Packed};

/// The longest name that is looked up without hashing.
const SHORT_MAX: usize = 7;

/// Reads a line.
#[inline]
pub(super) fn event(
    line: &mut Line<'_>,
    events: &mut Events,
    cache: &mut InternCache,
) -> Option<PlainEvent> {
    let mut event = PlainEvent::new();
    let mut seen = 0;
    tag(line)?;
    line.expect(b'{')?;
    loop {
        blanks(line);
        if line.take(b'}') {
            break;
        }
        let field = name(line)?;
        if seen & field != 0 {
            return None;
        }
        seen |= field;
        blanks(line);
        match field {
            INDEX => event.index = Some(line.natural()?),
            TIME => event.time_ns = Some(line.natural()?),
            PROCESS => event.process = line.natural()?,
            TYPE => event.kind = kind(line)?,
            F => event.f = cache.symbol(keyword(line)?, events)?,
            ERROR => event.error = Some(cache.symbol(keyword(line)?, events)?),
            // A keyword in place of the value may be the operation's error, such as `:timed-out`.
            _ if line.peek()? == b':' => return None,
            KEY => event.key = value(line, events, cache, 0)?,
            _ => event.value = value(line, events, cache, 0)?,
        }
        ends_here(line)?;
    }
    (seen & REQUIRED == REQUIRED).then_some(())?;
    line.end()?;
    Some(event)
}

/// Skips a record tag such as `#jepsen.history.Op`.
#[inline]
fn tag(line: &mut Line<'_>) -> Option<()> {
    if line.take(b'#') {
        line.peek()?.is_ascii_alphabetic().then_some(())?;
        while is_plain(line.peek()?) {
            line.at += 1;
        }
    }
    Some(())
}

/// Parses a field name and returns its flag.
#[inline(always)]
fn name(line: &mut Line<'_>) -> Option<u16> {
    let word = line.word()?;
    let (is_match, length, field) = match (word >> 8) as u8 {
        b'i' => (low(word, 6) == const { word_of(":index") }, 6, INDEX),
        b'v' => (low(word, 6) == const { word_of(":value") }, 6, VALUE),
        b'e' => (low(word, 6) == const { word_of(":error") }, 6, ERROR),
        b'f' => (low(word, 2) == const { word_of(":f") }, 2, F),
        b'k' => (low(word, 4) == const { word_of(":key") }, 4, KEY),
        b't' if low(word, 5) == const { word_of(":time") } => (true, 5, TIME),
        b't' => (low(word, 5) == const { word_of(":type") }, 5, TYPE),
        b'p' => (word == const { word_of(":process") }, 8, PROCESS),
        _ => return None,
    };
    line.at += length;
    (is_match && is_blank(line.peek()?)).then_some(field)
}

#[inline(always)]
fn kind(line: &mut Line<'_>) -> Option<EventType> {
    let word = line.word()?;
    let (length, kind) = if low(word, 7) == const { word_of(":invoke") } {
        (7, EventType::Invoke)
    } else if low(word, 3) == const { word_of(":ok") } {
        (3, EventType::Ok)
    } else if low(word, 5) == const { word_of(":info") } {
        (5, EventType::Info)
    } else if low(word, 5) == const { word_of(":fail") } {
        (5, EventType::Fail)
    } else {
        return None;
    };
    line.at += length;
    Some(kind)
}

/// Parses a keyword of plain characters and returns its name.
#[inline]
fn keyword<'a>(line: &mut Line<'a>) -> Option<Text<'a>> {
    line.expect(b':')?;
    let begin = line.at;
    let word = line.word()?;
    while is_plain(line.peek()?) {
        line.at += 1;
    }
    let name = &line.text[begin..line.at];
    match name.len() {
        0 => None,
        length @ 1..=SHORT_MAX => Some(Text::Short(low(word, length), name)),
        _ => Some(Text::Long(name)),
    }
}

#[inline]
fn value(
    line: &mut Line<'_>,
    events: &mut Events,
    cache: &mut InternCache,
    depth: usize,
) -> Option<Packed> {
    let value = match line.peek()? {
        b'[' => list(line, events, cache, depth)?,
        b':' => cache.value(keyword(line)?, events)?,
        b'"' => cache.value(line.text()?, events)?,
        b'-' | b'0'..=b'9' => Packed::from_int(line.whole()?)?,
        b'n' => line.constant(b"nil").map(|()| Packed::NIL)?,
        b't' => line.constant(b"true").map(|()| Packed::TRUE)?,
        b'f' => line.constant(b"false").map(|()| Packed::FALSE)?,
        _ => return None,
    };
    ends_here(line)?;
    Some(value)
}

#[inline]
fn list(
    line: &mut Line<'_>,
    events: &mut Events,
    cache: &mut InternCache,
    depth: usize,
) -> Option<Packed> {
    line.expect(b'[')?;
    if depth == LIST_DEPTH_MAX {
        return None;
    }
    let begin = events.table.begin();
    loop {
        blanks(line);
        if line.take(b']') {
            return Some(events.table.end_list(begin));
        }
        // Most elements are numbers, and the recursive call costs as much as reading one.
        let element = match line.peek()?.is_ascii_digit() {
            true => {
                let number = Packed::from_int(line.natural()?.cast_signed())?;
                ends_here(line).map(|()| number)?
            }
            false => value(line, events, cache, depth + 1)?,
        };
        events.table.add(element);
    }
}

/// Checks that the next byte is a delimiter, so that the preceding token is complete.
#[inline(always)]
fn ends_here(line: &Line<'_>) -> Option<()> {
    let next = line.peek()?;
    (is_blank(next) || next == b']' || next == b'}').then_some(())
}

#[inline(always)]
fn blanks(line: &mut Line<'_>) {
    while line.peek().is_some_and(is_blank) {
        line.at += 1;
    }
}

#[inline(always)]
fn is_blank(byte: u8) -> bool {
    byte == b' ' || byte == b','
}

#[inline(always)]
fn is_plain(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || b"-_.".contains(&byte)
}
