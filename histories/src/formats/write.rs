//! Writes a history in any format that can express it.

use std::fmt::Write as _;
use std::io::{self, Write};

use basics::Error;

use super::{Format, binary, jsonl};
use crate::event::{Event, EventType, Process};
use crate::history::{FailedCas, History, Outcome};
use crate::position::Annotation;
use crate::value::Value;

/// The maximum nesting depth of values in EDN-based formats.
const EDN_DEPTH_MAX: usize = crate::edn::DEPTH_MAX - 4;

/// An error from writing a history.
#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    /// The format cannot express an event.
    #[error(transparent)]
    CannotExpress(#[from] CannotExpress),
    /// Writing to the output failed.
    #[error("cannot be written: {0}")]
    Io(#[from] io::Error),
}

impl From<WriteError> for Error {
    fn from(error: WriteError) -> Self {
        match error {
            WriteError::CannotExpress(_) => Error::usage(error),
            WriteError::Io(_) => Error::failed(error),
        }
    }
}

/// The error for an event that a format cannot express.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("cannot be expressed in {format}: event {index}: {what}")]
pub struct CannotExpress {
    /// The format.
    pub(crate) format: Format,
    /// The index of the first affected event.
    pub(crate) index: u64,
    /// A description of the problem.
    pub(crate) what: String,
}

/// Writes a history in `format`. Data that the format cannot hold is omitted if no verdict depends
/// on it. [`left_out`] lists that data.
///
/// # Errors
///
/// Fails if an operation cannot be expressed or writing to `out` fails.
pub fn write(history: &History, format: Format, mut out: impl Write) -> Result<(), WriteError> {
    match format {
        Format::Jsonl => return Ok(super::write_jsonl(history, out)?),
        Format::Binary => return Ok(binary::write_binary(history, out)?),
        Format::Edn | Format::ElleJson | Format::JepsenLog | Format::PorcupineKv => {}
    }
    check_failed_cas(history, format)?;
    let mut bytes = Vec::new();
    let mut first = true;
    if matches!(format, Format::Edn | Format::ElleJson) {
        bytes.extend_from_slice(b"[");
    }
    for (at, event) in history.events.iter().enumerate() {
        if format == Format::PorcupineKv && event.process == Process::Nemesis {
            continue;
        }
        let annotation = history.events.annotation(at);
        write_event(&event, annotation, format, first, &mut bytes)?;
        first = false;
        if bytes.len() >= 64 * 1024 {
            out.write_all(&bytes)?;
            bytes.clear();
        }
    }
    if matches!(format, Format::Edn | Format::ElleJson) {
        bytes.extend_from_slice(b"]\n");
    }
    out.write_all(&bytes)?;
    Ok(out.flush()?)
}

/// Lists the data that writing `history` in `format` would omit.
pub fn left_out(history: &History, format: Format) -> Vec<&'static str> {
    let events = &history.events;
    let clients = || (0..events.len()).filter(|at| events.process(*at) != Process::Nemesis);
    let ours = matches!(format, Format::Jsonl | Format::Binary);
    let whole = matches!(format, Format::Edn | Format::ElleJson) || ours;
    let kv = format == Format::PorcupineKv;
    let times = || (0..events.len()).any(|at| events.times_ns()[at] != at as u64);
    let rows = [
        (
            !ours && history.header.run.is_some(),
            "the header, which says how the run was made",
        ),
        (history.torn, "that the last line was torn"),
        (!whole && times(), "indexes and times"),
        (
            !whole && clients().any(|at| events.node(at).is_some()),
            "nodes",
        ),
        (
            !whole && clients().any(|at| !events.path(at).is_empty()),
            "paths",
        ),
        (
            !whole && events.positions.iter().any(|(_, row)| row.is_final),
            "the marks of final reads",
        ),
        (
            !whole && events.log_positions().next().is_some(),
            "positions in the system's log",
        ),
        (
            kv && clients().any(|at| events.error(at).is_some()),
            "errors",
        ),
        (
            kv && !events.nemesis_positions().is_empty(),
            "the events of the nemesis",
        ),
    ];
    let left = rows.into_iter().filter(|(left, _)| *left);
    left.map(|(_, what)| what).collect()
}

/// Verifies a round trip: `again` must match `history` in every field that `format` can hold.
///
/// # Errors
///
/// Fails at the first event that differs.
pub fn compare(history: &History, again: &History, format: Format) -> Result<(), CannotExpress> {
    let kv = format == Format::PorcupineKv;
    let fixed_fields = has_fixed_fields(format);
    let written = history.events.iter().enumerate();
    let written = written.filter(|(_, event)| !kv || event.process != Process::Nemesis);
    let mut read = again.events.iter().enumerate();
    for (at, event) in written {
        let cannot = |what: String| CannotExpress {
            format,
            index: event.index,
            what,
        };
        let Some((read_at, read)) = read.next() else {
            return Err(cannot("it is not read back".to_owned()));
        };
        let expected = stored_fields(event.clone(), format);
        if stored_fields(read.clone(), format) != expected {
            let what = format!(
                "{} of {} {} would be read back as {} of {} {}",
                event.kind.name(),
                event.f,
                event.value,
                read.kind.name(),
                read.f,
                read.value
            );
            return Err(cannot(what));
        }
        let [position, again] =
            [(history, at), (again, read_at)].map(|(it, at)| it.events.annotation(at));
        if !fixed_fields && position != again {
            let what = "its log position or its mark as final would be read back as another";
            return Err(cannot(what.to_owned()));
        }
    }
    match read.next() {
        None => Ok(()),
        Some((_, event)) => Err(CannotExpress {
            format,
            index: event.index,
            what: "it would be read back and was never there".to_owned(),
        }),
    }
}

/// Returns true if the format has a fixed set of fields and cannot hold Whitewater's extra ones.
fn has_fixed_fields(format: Format) -> bool {
    matches!(format, Format::JepsenLog | Format::PorcupineKv)
}

/// Clears the fields that `format` does not store.
fn stored_fields(event: Event, format: Format) -> Event {
    if !has_fixed_fields(format) {
        return event;
    }
    let log = format == Format::JepsenLog;
    Event {
        index: 0,
        time_ns: 0,
        node: None,
        error: event.error.filter(|_| log),
        path: Vec::new(),
        ..event
    }
}

/// Rejects a failed `cas` whose meaning would change. The format, not the event, defines it.
fn check_failed_cas(history: &History, format: Format) -> Result<(), CannotExpress> {
    let implied = match format {
        Format::JepsenLog => FailedCas::Observed,
        _ => FailedCas::NoEffect,
    };
    if history.failed_cas == implied {
        return Ok(());
    }
    let events = &history.events;
    let operations = history.operations();
    for number in 0..operations.len() {
        let operation = operations.packed(number);
        let Some(ended) = operation.ended else {
            continue;
        };
        let position = ended.position as usize;
        let failed =
            events.kinds()[position] == EventType::Fail && events.error(position).is_none();
        if failed && events.symbol_name(operation.f) == "cas" {
            let what = match operation.outcome {
                Outcome::Ok => "a failed cas that found another value",
                _ => "a failed cas that is only known to have had no effect",
            };
            return Err(CannotExpress {
                format,
                index: ended.index,
                what: what.to_owned(),
            });
        }
    }
    Ok(())
}

fn write_event(
    event: &Event,
    annotation: Annotation,
    format: Format,
    first: bool,
    out: &mut Vec<u8>,
) -> Result<(), CannotExpress> {
    let line = match format {
        Format::ElleJson => {
            out.extend_from_slice(if first { b"" } else { b"," });
            jsonl::write_event(event, annotation, out);
            return Ok(());
        }
        Format::Edn => {
            out.extend_from_slice(if first { b"" } else { b" " });
            edn_map(event, annotation)
        }
        Format::PorcupineKv => kv_line(event),
        _ => log_line(event),
    };
    let line = line.map_err(|error| CannotExpress {
        format,
        index: event.index,
        what: error.to_string(),
    })?;
    out.extend_from_slice(line.as_bytes());
    out.push(b'\n');
    Ok(())
}

/// Formats an event for Jepsen's `history.edn`, with Whitewater's extra fields.
fn edn_map(event: &Event, annotation: Annotation) -> basics::Result<String> {
    let Annotation { position, is_final } = annotation;
    let mut line = format!(
        "{{:index {}, :time {}, :process {}, :type :{}, :f {}",
        event.index,
        event.time_ns,
        edn_process(event.process),
        event.kind.name(),
        edn_name(&event.f),
    );
    if let Some(key) = &event.key {
        let _ = write!(line, ", :key {}", edn(key)?);
    }
    let _ = write!(line, ", :value {}", edn(&event.value)?);
    for (name, text) in [("node", &event.node), ("error", &event.error)] {
        if let Some(text) = text {
            let _ = write!(line, ", :{name} {}", edn_text(text));
        }
    }
    if !event.path.is_empty() {
        let path: Vec<String> = event.path.iter().map(|node| edn_text(node)).collect();
        let _ = write!(line, ", :path [{}]", path.join(" "));
    }
    for (name, number) in [("position", position.change), ("as_of", position.as_of)] {
        if let Some(number) = number {
            let _ = write!(line, ", :{name} {number}");
        }
    }
    if position.stale {
        line.push_str(", :stale true");
    }
    if is_final {
        line.push_str(", :final? true");
    }
    line.push('}');
    Ok(line)
}

/// Formats an event for Porcupine's tests, which use exactly these fields in this order.
fn kv_line(event: &Event) -> basics::Result<String> {
    let f = match &*event.f {
        f @ ("get" | "put" | "append") => f,
        other => {
            return Err(Error::usage(format!(
                "the operation {other}: only get, put and append"
            )));
        }
    };
    if !matches!(event.kind, EventType::Invoke | EventType::Ok) {
        return Err(Error::usage(format!(
            "an outcome of {}: only ok",
            event.kind.name()
        )));
    }
    let key = match &event.key {
        Some(Value::Text(key)) => edn_text(key),
        Some(other) => return Err(Error::usage(format!("the key {other}: only texts"))),
        None => return Err(Error::usage("an operation without key")),
    };
    let read_nothing = f == "get" && event.kind == EventType::Ok;
    let value = match &event.value {
        Value::Text(text) => edn_text(text),
        Value::Nil if read_nothing => {
            return Err(Error::usage(
                "a get that found nothing, which would be the empty text",
            ));
        }
        Value::Nil => "nil".to_owned(),
        other => return Err(Error::usage(format!("the value {other}: only texts"))),
    };
    let (process, kind) = (edn_process(event.process), event.kind.name());
    Ok(format!(
        "{{:process {process}, :type :{kind}, :f :{f}, :key {key}, :value {value}}}"
    ))
}

/// Formats an event as a line of Jepsen's `history.txt`.
fn log_line(event: &Event) -> basics::Result<String> {
    if event.key.is_some() {
        return Err(Error::usage("a key"));
    }
    let plain = event
        .f
        .bytes()
        .all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    if !plain {
        return Err(Error::usage(format!("the operation's name {:?}", event.f)));
    }
    let (process, kind, f) = (edn_process(event.process), event.kind.name(), &event.f);
    let mut line = format!("{process}\t:{kind}\t:{f}\t{}", edn(&event.value)?);
    if let Some(error) = &event.error {
        if event.process == Process::Nemesis {
            return Err(Error::usage("an error of the nemesis"));
        }
        let _ = write!(line, "\t{}", edn_text(error));
    }
    Ok(line)
}

fn edn_process(process: Process) -> String {
    match process {
        Process::Client(number) => number.to_string(),
        Process::Nemesis => ":nemesis".to_owned(),
    }
}

/// Formats a name as a keyword if possible, and as a string otherwise.
fn edn_name(name: &str) -> String {
    let word = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
    if !name.is_empty() && name.bytes().all(word) {
        format!(":{name}")
    } else {
        edn_text(name)
    }
}

fn edn(value: &Value) -> basics::Result<String> {
    let mut text = String::new();
    write_edn(value, 0, &mut text)?;
    Ok(text)
}

fn write_edn(value: &Value, depth: usize, out: &mut String) -> basics::Result<()> {
    if depth > EDN_DEPTH_MAX {
        return Err(Error::usage(format!(
            "a value nested deeper than {EDN_DEPTH_MAX} levels"
        )));
    }
    match value {
        Value::Nil => out.push_str("nil"),
        Value::Bool(_) | Value::Int(_) | Value::Text(_) => out.push_str(&value.to_json()),
        Value::List(values) => {
            out.push('[');
            for (at, value) in values.iter().enumerate() {
                out.push_str(if at == 0 { "" } else { " " });
                write_edn(value, depth + 1, out)?;
            }
            out.push(']');
        }
        Value::Map(entries) => {
            out.push('{');
            for (at, (key, value)) in entries.iter().enumerate() {
                out.push_str(if at == 0 { "" } else { ", " });
                write_edn(key, depth + 1, out)?;
                out.push(' ');
                write_edn(value, depth + 1, out)?;
            }
            out.push('}');
        }
    }
    Ok(())
}

/// Quotes and escapes a string, so that it stays on one line. EDN has the escapes of JSON.
fn edn_text(text: &str) -> String {
    Value::from(text).to_json()
}
