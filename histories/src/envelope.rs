//! Removes what loggers, container runtimes and test runners put around a program's own words.
//! Raft traces, histories and crash reports are all read through it.
//!
//! `carriers` takes a line out of what has stored it. `text` splits it into prose and fields, whose
//! values `datum` reads. `entry` tells the logger's fields from the program's, and `prose` accounts
//! for the words, with the times that `moment` finds. `runners` follows a test runner.
//! `template` spares most lines of a long log all of this.

mod carriers;
mod datum;
mod entry;
pub(crate) mod moment;
mod prose;
mod runners;
mod template;
mod text;

use std::borrow::Cow;
use std::collections::HashMap;

use carriers::carried;
pub use carriers::without_colours;
pub use datum::{Datum, Members};
pub use entry::{Entry, Stamp};
pub(crate) use entry::{FIELDS_MAX, is_zone};
use runners::Tests;
pub(crate) use runners::is_of_runner;
pub use template::Templates;
pub use text::Damage;

/// A line that is stored in pieces is put together up to this length.
const JOINED_BYTES_MAX: usize = 16 << 20;
/// The fields in which loggers put an exception with its stack.
const STACKS: [&str; 5] = ["exc_info", "exception", "stack_trace", "stack", "backtrace"];
const ERRORS: [&str; 2] = ["error", "err"];

/// The names of the labels for what a line has no field for, and that was not read.
pub(crate) const DATE: &str = "date";
pub(crate) const ZONE: &str = "timezone";
pub(crate) const WRITER: &str = "writer";
const PREFIX: &str = "prefix";
const HEADER: &str = "header";
/// The name of the time at which a line was collected.
pub(crate) const COLLECTED: &str = "collected";

/// What a line of a log is.
#[derive(Debug)]
pub enum Line {
    /// It has the fields that the caller looks for.
    Wanted(Entry),
    /// It has other fields, or none.
    Other(Entry),
    /// It has a broken piece of JSON, and so may have been wanted.
    Damaged(Damage),
    /// It is empty, or goes on in the next line.
    Nothing,
}

/// Reads the lines of one log, in order.
#[derive(Debug, Default)]
pub struct Reader {
    /// The pieces of a line so far, by their writer.
    pieces: HashMap<String, String>,
    tests: Tests,
}

impl Reader {
    /// Opens the next line. `is_wanted` recognises the program's fields, wherever they are nested.
    pub fn read(&mut self, line: &str, is_wanted: &dyn Fn(&Entry) -> bool) -> Line {
        let (mut entry, mut text) = (Entry::default(), Cow::Borrowed(line));
        let mut carried = carried(line);
        if let Some(carried) = &mut carried {
            let Some(piece) = carried.text.take() else {
                return Line::Damaged(Damage::Withheld);
            };
            let joined = self.pieces.remove(&carried.writer).unwrap_or_default() + &piece;
            if carried.is_piece && joined.len() < JOINED_BYTES_MAX {
                self.pieces.insert(carried.writer.clone(), joined);
                return Line::Nothing;
            }
            (text, entry.is_logged) = (joined.into(), true);
            entry.label(WRITER, &carried.writer);
            let time = carried
                .time
                .as_ref()
                .map(|it| Stamp::of_text(COLLECTED, it));
            entry.unread_times.extend(time);
        }
        let text = without_colours(&text);
        match carried.and_then(|carried| Some((carried.writer, carried.test?))) {
            Some((package, test)) => self.tests.follow_package(&package, &test, &text),
            None => self.tests.follow(&text),
        }
        match text.trim() {
            "" => Line::Nothing,
            text => entry.open(text, is_wanted),
        }
    }

    /// Returns the test that is running, if a test runner has named one.
    pub fn test(&self) -> Option<&str> {
        self.tests.current()
    }

    /// Returns true if the last line lacks its end.
    pub(crate) fn is_within_line(&self) -> bool {
        !self.pieces.is_empty()
    }
}

/// Returns the lines that a program would have printed without its logger. A line of JSON may hold
/// a whole stack trace. Any other line loses only its carrier and its colours.
pub fn printed(line: &str) -> Cow<'_, str> {
    let line = match carried(line).and_then(|carried| carried.text) {
        Some(text) => Cow::Owned(without_colours(text.trim_end()).into_owned()),
        None => without_colours(line),
    };
    // Spares almost all lines the parser.
    let has_lines = line.contains("\\n");
    let entry = has_lines.then(|| structured(&line)).flatten();
    let lines = entry.and_then(|entry| {
        let nested = ERRORS
            .iter()
            .filter_map(|name| entry.field(name)?.members());
        let mut fields = entry.fields.iter().chain(nested.flatten());
        let stack =
            fields.find_map(|(name, value)| value.text().filter(|_| STACKS.contains(&&**name)));
        let message = entry.message.as_deref().unwrap_or_default();
        match stack {
            Some(stack) if stack.contains(message) => Some(stack.to_owned()),
            Some(stack) => Some(format!("{message}\n{stack}")),
            None => message.contains('\n').then(|| message.to_owned()),
        }
    });
    lines.map_or(line, Cow::Owned)
}

/// Returns what a line says: the message and the error of a structured one, or else the text after
/// its time of day.
pub fn message(line: &str) -> String {
    let line = printed(line);
    let said = structured(&line).and_then(|entry| {
        let error = ERRORS.iter().find_map(|name| entry.field(name)?.text());
        let event = || entry.field("event")?.text();
        let parts = entry
            .message
            .as_deref()
            .or_else(event)
            .into_iter()
            .chain(error);
        Some(Vec::from_iter(parts).join(": ")).filter(|said| !said.is_empty())
    });
    said.unwrap_or_else(|| text::after_time_of_day(&line).to_owned())
}

/// Opens a line that has nothing but fields.
fn structured(line: &str) -> Option<Entry> {
    let parts = text::split(line).ok()?;
    let is_structured = parts.prose.trim().is_empty();
    is_structured.then(|| Entry::of(parts))
}
