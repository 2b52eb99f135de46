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
//! A long file is parsed in blocks of lines in parallel, which gives up on any error. It is then
//! loaded and read line by line, for the message. As a last resort, it is parsed as JSON in any layout.

mod header;

use std::io::{self, Write};

use crate::event::{Event, Process};
use crate::history::History;
use crate::json;
use crate::position::Annotation;

pub(crate) use header::{has_header, read_header, write_header};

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

/// Writes the line of an event.
pub(crate) fn write_event(event: &Event, annotation: impl Into<Annotation>, out: &mut Vec<u8>) {
    let Annotation { position, is_final } = annotation.into();
    out.extend_from_slice(b"{\"index\":");
    json::write(&event.index, out);
    write_member("time", &event.time_ns, out);
    match event.process {
        Process::Client(number) => write_member("process", &number, out),
        Process::Nemesis => write_member("process", "nemesis", out),
    }
    write_member("type", event.kind.name(), out);
    write_member("f", &*event.f, out);
    for (name, value) in [("key", event.key.as_ref()), ("value", Some(&event.value))] {
        if let Some(value) = value.filter(|value| !value.is_nil()) {
            write_member(name, value, out);
        }
    }
    for (name, text) in [("node", &event.node), ("error", &event.error)] {
        if let Some(text) = text {
            write_member(name, &**text, out);
        }
    }
    if !event.path.is_empty() {
        write_member(
            "path",
            &Vec::from_iter(event.path.iter().map(|node| &**node)),
            out,
        );
    }
    for (name, number) in [("position", position.change), ("as_of", position.as_of)] {
        if let Some(number) = number {
            write_member(name, &number, out);
        }
    }
    for (name, is_set) in [("stale", position.stale), ("final?", is_final)] {
        if is_set {
            write_member(name, &true, out);
        }
    }
    out.extend_from_slice(b"}\n");
}

/// Writes `,"name":value`.
fn write_member(name: &str, value: &(impl serde::Serialize + ?Sized), out: &mut Vec<u8>) {
    for part in [",\"", name, "\":"] {
        out.extend_from_slice(part.as_bytes());
    }
    json::write(value, out);
}
