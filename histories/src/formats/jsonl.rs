//! The native JSON lines format: a header, then one event per line.
//!
//! ```text
//! {"format":"whitewater-history","version":1,"run":{"system":"raft-kv",…}}
//! {"index":0,"time":1200,"process":0,"type":"invoke","f":"write","key":"x","value":5}
//! {"index":1,"time":9800,"process":0,"type":"ok","f":"write","key":"x","value":5,"node":"n1"}
//! {"index":2,"time":9900,"process":"nemesis","type":"info","f":"kill","value":{"id":0,…}}
//! ```
//!
//! `key`, `value`, `node`, `error`, `path` and the log position fields are omitted when empty. The
//! header is optional. Without it, `index` and `time` may be omitted from all lines. A truncated
//! last line, as left by `kill -9`, is dropped and the history is marked as torn.
//!
//! The fast ("plain") reader parses blocks of lines in parallel and gives up on any error. The
//! exact reader then rereads the file line by line to produce the error message. As a last resort,
//! the file is parsed as JSON in any layout.

mod header;
mod lines;

use std::io::{self, Read, Seek, Write};

use super::blocks::BlockError;
use super::elle_json;
use super::error::{ReadError, ReadErrorKind};
use super::threads;
use super::window::Window;
use crate::event::{Event, Process};
use crate::history::History;
use crate::json;
use crate::position::Annotation;

pub(crate) use header::{has_header, read_header, write_header};
pub(super) use lines::Lines;

/// The format version that is written, and the newest that can be read.
pub(crate) const VERSION: u64 = 1;

/// Writes a history in our format, so that reading it gives the same events.
///
/// # Errors
///
/// Fails if writing to `out` fails.
pub fn write_jsonl(history: &History, mut out: impl Write) -> io::Result<()> {
    let mut lines = Vec::new();
    write_header(&history.header, history.failed_cas, &mut lines);
    for (at, event) in history.events.iter().enumerate() {
        write_event(&event, history.events.annotation(at), &mut lines);
        if lines.len() >= 64 * 1024 {
            out.write_all(&lines)?;
            lines.clear();
        }
    }
    out.write_all(&lines)?;
    out.flush()
}

/// Reads a history in our format from the beginning of `source`, which has about `length` bytes.
pub(crate) fn read(mut source: impl Read + Seek + Send, length: u64) -> Result<History, ReadError> {
    source.rewind().map_err(unreadable)?;
    if let Some(lines) = threads::read::<Lines>(&mut source, length)? {
        return lines.into_validated();
    }
    source.rewind().map_err(unreadable)?;
    let line_error = match lines::read(&mut source) {
        Ok(lines) => return lines.into_validated(),
        Err(error) => error,
    };
    source.rewind().map_err(unreadable)?;
    elle_json::read(Window::new(source)).map_err(|error| {
        // Prefer the error of the reader that got further. On a tie, a syntax error from the line
        // reader (it has a column) may only mean that the line starts a multi-line value.
        let is_further = error.line > line_error.line;
        let is_as_far = error.line == line_error.line && line_error.column.is_some();
        if is_further || is_as_far {
            error
        } else {
            line_error
        }
    })
}

/// Checks that the fast reader agrees with the exact one on any input that it accepts.
#[cfg(any(test, feature = "fuzz"))]
pub(crate) fn readers_agree(bytes: &[u8]) -> bool {
    let plain: Option<Lines> = threads::read(bytes, bytes.len() as u64).unwrap_or_default();
    plain.is_none_or(|plain| {
        let exact = lines::read(bytes);
        exact.is_ok_and(|exact| exact.finish() == plain.finish())
    })
}

fn unreadable(error: io::Error) -> ReadError {
    ReadErrorKind::Unreadable(error).nowhere()
}

impl From<BlockError> for ReadError {
    fn from(error: BlockError) -> Self {
        match error {
            BlockError::Io(error) => unreadable(error),
            BlockError::TooLong => ReadErrorKind::TooLong.nowhere(),
        }
    }
}

/// Writes the line of an event.
pub(crate) fn write_event(event: &Event, annotation: impl Into<Annotation>, out: &mut Vec<u8>) {
    let Annotation { position, is_final } = annotation.into();
    out.extend_from_slice(b"{\"index\":");
    json::write_number(event.index, out);
    out.extend_from_slice(b",\"time\":");
    json::write_number(event.time_ns, out);
    out.extend_from_slice(b",\"process\":");
    match event.process {
        Process::Client(number) => json::write_number(number, out),
        Process::Nemesis => out.extend_from_slice(b"\"nemesis\""),
    }
    write_member("type", event.kind.name(), out);
    write_member("f", &event.f, out);
    for (name, value) in [("key", event.key.as_ref()), ("value", Some(&event.value))] {
        if let Some(value) = value.filter(|value| !value.is_nil()) {
            write_name(name, out);
            json::write(value, out);
        }
    }
    for (name, text) in [("node", &event.node), ("error", &event.error)] {
        if let Some(text) = text {
            write_member(name, text, out);
        }
    }
    if !event.path.is_empty() {
        write_names("path", &event.path, out);
    }
    for (name, number) in [("position", position.change), ("as_of", position.as_of)] {
        if let Some(number) = number {
            write_name(name, out);
            json::write_number(number, out);
        }
    }
    for (name, is_set) in [("stale", position.stale), ("final?", is_final)] {
        if is_set {
            write_name(name, out);
            out.extend_from_slice(b"true");
        }
    }
    out.extend_from_slice(b"}\n");
}

/// Writes `,"name":"text"`.
fn write_member(name: &str, text: &str, out: &mut Vec<u8>) {
    write_name(name, out);
    json::write_text(text, out);
}

/// Writes `,"name":["text",…]`.
fn write_names(name: &str, names: &[impl AsRef<str>], out: &mut Vec<u8>) {
    write_name(name, out);
    json::write_list(names.iter(), out, |name, out| {
        json::write_text(name.as_ref(), out)
    });
}

/// Writes `,"name":`.
fn write_name(name: &str, out: &mut Vec<u8>) {
    out.push(b',');
    json::write_text(name, out);
    out.push(b':');
}

#[cfg(test)]
mod tests;
