//! Reads the event in a plain line of JSON or EDN.

use super::line::{Line, Text};
use super::{InternCache, PlainEvent};
use crate::event::EventType;
use crate::events::{Events, Packed, Symbol};
use crate::json;

/// Lists nested deeper than this go to the exact reader.
const LIST_DEPTH_MAX: usize = 8;

/// The bits of `process`, `type` and `f` in [`Reader::seen`].
const REQUIRED: u16 = 0b11100;

/// A line, as far as it is read.
pub(super) struct Reader<'a, const IS_EDN: bool> {
    line: Line<'a>,
    events: &'a mut Events,
    cache: &'a mut InternCache,
    /// One bit for each field.
    seen: u16,
    is_closed: bool,
}

impl<'a, const IS_EDN: bool> Reader<'a, IS_EDN> {
    /// Returns the event in the first line, and the line's length with its ending.
    #[inline]
    pub(super) fn read(
        text: &'a [u8],
        events: &'a mut Events,
        cache: &'a mut InternCache,
    ) -> Option<(PlainEvent, usize)> {
        let line = Line { text, at: 0 };
        let mut it = Self {
            line,
            events,
            cache,
            seen: 0,
            is_closed: false,
        };
        // A record tag such as `#jepsen.history.Op`.
        if IS_EDN && it.line.peek()? == b'#' {
            text.get(1).filter(|first| first.is_ascii_alphabetic())?;
            it.line.keyword(b'#')?;
        }
        it.line.expect(b'{')?;
        let (mut event, mut path) = (PlainEvent::new(), None);
        // Fields in this order take a straight path. Others take a few turns.
        while !it.is_closed {
            let seen = it.seen;
            it.field(0, "index", &mut event.index, |it| {
                it.line.natural().map(Some)
            })?;
            it.field(1, "time", &mut event.time_ns, |it| {
                it.line.natural().map(Some)
            })?;
            it.field(2, "process", &mut event.process, |it| it.line.natural())?;
            it.field(3, "type", &mut event.kind, |it| it.kind())?;
            it.field(4, "f", &mut event.f, |it| it.name())?;
            it.field(5, "key", &mut event.key, |it| it.whole_value())?;
            it.field(6, "value", &mut event.value, |it| it.whole_value())?;
            if it.is_closed || it.seen != seen {
                continue;
            }
            it.field(7, "node", &mut event.node, |it| it.name().map(Some))?;
            it.field(8, "error", &mut event.error, |it| it.name().map(Some))?;
            it.field(9, "path", &mut path, |it| it.path().map(Some))?;
            let position = &mut event.position;
            it.field(10, "position", &mut position.change, |it| {
                it.line.natural().map(Some)
            })?;
            it.field(11, "as_of", &mut position.as_of, |it| {
                it.line.natural().map(Some)
            })?;
            it.field(12, "stale", &mut position.stale, |it| {
                it.value(0)?.as_bool()
            })?;
            (it.seen != seen).then_some(())?;
        }
        event.has_path = path == Some(true);
        it.line.end()?;
        (it.seen & REQUIRED == REQUIRED).then_some((event, it.line.at))
    }

    /// Reads the next field into `target`, if it has this name.
    #[inline(always)]
    fn field<T>(
        &mut self,
        bit: u8,
        name: &str,
        target: &mut T,
        read: impl FnOnce(&mut Self) -> Option<T>,
    ) -> Option<()> {
        let marks = if IS_EDN { [":", " "] } else { ["\"", "\":"] };
        if !self.is_closed && self.line.take_between(marks, name) {
            (self.seen & 1 << bit == 0).then_some(())?;
            self.seen |= 1 << bit;
            self.line.spaces();
            *target = read(self)?;
            self.is_closed = self.closes(b'}')?;
        }
        Some(())
    }

    /// Passes what follows an element, and returns true if that is the closing bracket.
    #[inline(always)]
    fn closes(&mut self, bracket: u8) -> Option<bool> {
        let (start, line) = (self.line.at, &mut self.line);
        line.spaces();
        let has_comma = line.take(b',');
        line.spaces();
        match has_comma && !IS_EDN {
            true => Some(false),
            false if line.take(bracket) => Some(true),
            false => (IS_EDN && line.at > start).then_some(false),
        }
    }

    #[inline(always)]
    fn kind(&mut self) -> Option<EventType> {
        let marks = if IS_EDN { [":", ""] } else { ["\""; 2] };
        EventType::ALL
            .into_iter()
            .find(|kind| self.line.take_between(marks, kind.name()))
    }

    #[inline(always)]
    fn name(&mut self) -> Option<Symbol> {
        let text = self.text().filter(|text| !matches!(text, Text::Long([])))?;
        self.cache.symbol(text, self.events)
    }

    #[inline(always)]
    fn text(&mut self) -> Option<Text<'a>> {
        match IS_EDN && self.line.peek()? == b':' {
            true => self.line.keyword(b':'),
            false => self.line.text(),
        }
    }

    /// Reads a list, and returns true if it has elements.
    #[inline(always)]
    fn each(&mut self, mut element: impl FnMut(&mut Self) -> Option<()>) -> Option<bool> {
        self.line.expect(b'[')?;
        self.line.spaces();
        let is_empty = self.line.take(b']');
        while !is_empty && !element(self).and_then(|()| self.closes(b']'))? {}
        Some(!is_empty)
    }

    fn path(&mut self) -> Option<bool> {
        self.each(|it| it.name().map(|node| it.events.path_nodes.push(node)))
    }

    #[inline(always)]
    fn whole_value(&mut self) -> Option<Packed> {
        match self.line.peek()? {
            // A keyword in place of the value may be the operation's error, such as `:timed-out`.
            b':' => None,
            b'[' | b'{' if !IS_EDN => self.nested(),
            _ => self.value(0),
        }
    }

    #[inline(always)]
    fn value(&mut self, depth: usize) -> Option<Packed> {
        let nil = if IS_EDN { "nil" } else { "null" };
        match self.line.peek()? {
            b'-' | b'0'..=b'9' => Packed::from_int(self.line.whole()?),
            b'"' | b':' => self.text().and_then(|it| self.cache.value(it, self.events)),
            b'[' => self.list(depth),
            _ => [
                (nil, Packed::NIL),
                ("true", Packed::TRUE),
                ("false", Packed::FALSE),
            ]
            .into_iter()
            .find_map(|(word, value)| self.line.take_between([""; 2], word).then_some(value)),
        }
    }

    fn list(&mut self, depth: usize) -> Option<Packed> {
        let begin = (depth < LIST_DEPTH_MAX).then(|| self.events.table.begin())?;
        self.each(|it| {
            it.value(depth + 1)
                .map(|element| it.events.table.add(element))
        })?;
        Some(self.events.table.end_list(begin))
    }

    /// Reads a list or an object of JSON, with the exact parser if it is not plain.
    fn nested(&mut self) -> Option<Packed> {
        let (start, list_start) = (self.line.at, self.events.table.begin());
        self.list(0).or_else(|| {
            self.events.table.discard_list(list_start);
            let rest = &self.line.text[start..];
            let text = &rest[..memchr::memchr(b'\n', rest).unwrap_or(rest.len())];
            let (value, length) = json::parse_member(str::from_utf8(text).ok()?)?;
            self.line.at = start + length;
            Some(self.events.table.pack(&value))
        })
    }
}
