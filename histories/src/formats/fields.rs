//! Builds events from parsed fields, for all text formats.

use std::sync::Arc;

use super::error::{ReadError, ReadErrorKind};
use super::plain::{self, InternCache};
use super::records::calls::is_zero;
use crate::edn::Marks;
use crate::event::{Event, EventType, Process};
use crate::events::Events;
use crate::formats::foreign::{self, PresentFields};
use crate::history::History;
use crate::kafka::{self, REBALANCE_LOG, SEEK_TO_BEGINNING};
use crate::position::{Annotation, Position};
use crate::tuples::{QUERIES, WRITES};
use crate::value::Value;

/// A message names this many unknown fields, and a history may have so many.
const UNKNOWN_MAX: usize = 20;
const EXTRAS_MAX: usize = 1_000;

pub(super) const ABRIDGED: &str = "expected a value that is not abridged, found `...` (hint: print \
                                   the history with *print-length* set to nil)";

/// How a format writes the names of fields, for messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Style {
    /// `"type"`.
    Json,
    /// `:type`.
    Edn,
}

/// The unvalidated fields of one event.
#[derive(Debug, Default)]
pub(crate) struct Fields {
    /// The source line.
    pub line: u32,
    /// The starting column, for formats that allow several events per line.
    pub column: Option<u32>,
    pub index: Option<Value>,
    pub time: Option<Value>,
    pub process: Option<Value>,
    pub kind: Option<Value>,
    pub f: Option<Value>,
    pub key: Option<Value>,
    pub value: Option<Value>,
    pub node: Option<Value>,
    pub error: Option<Value>,
    pub path: Option<Value>,
    /// The log position fields. Each is set only if its value has the expected type.
    pub position: Option<Value>,
    pub as_of: Option<Value>,
    pub stale: Option<Value>,
    /// Jepsen's `:final?`.
    pub is_final: Option<Value>,
    /// What the value's EDN had in it.
    pub marks: Marks,
    /// The fields that are appended to the value, with their names.
    pub appended: Vec<(Value, Value)>,
    /// The unknown fields.
    pub unknown: Vec<(String, Value)>,
}

/// A field that the standard names leave out.
#[derive(Debug, Clone)]
pub(crate) struct Extra {
    pub name: String,
    first: Value,
    pub varies: bool,
    /// The number of events of clients that have it.
    pub count: usize,
    /// Whether the invocation of any operation has it, that of a write, and that of a query.
    pub asked: [bool; 3],
}

impl Fields {
    /// Takes the values out of a row that begins at this line and column.
    pub(crate) fn of(
        row: &mut Value,
        line: u32,
        column: Option<u32>,
        marks: Marks,
        style: Style,
    ) -> Result<Self, ReadError> {
        let mut fields = Fields {
            line,
            column,
            marks,
            ..Fields::default()
        };
        if let Value::Map(members) = row {
            for (name, value) in members {
                if let Some(name) = name.as_text()
                    && fields.set(style, name, std::mem::take(value)).is_some()
                {
                    let name = style.quote(name);
                    return Err(fields.malformed(format!("expected {name} once, found it twice")));
                }
            }
        }
        Ok(fields)
    }

    /// Sets a field, and returns the value that a known one had.
    pub(crate) fn set(&mut self, style: Style, name: &str, value: Value) -> Option<Value> {
        let field = match name {
            // Jepsen's records hold -1 until they are stamped.
            "index" | "time" if style == Style::Edn && value == Value::Int(-1) => return None,
            "index" => &mut self.index,
            "time" => &mut self.time,
            "process" => &mut self.process,
            "type" => &mut self.kind,
            "f" => &mut self.f,
            "key" => &mut self.key,
            "value" => &mut self.value,
            "node" if !matches!(value, Value::List(_) | Value::Map(_)) => &mut self.node,
            "error" => &mut self.error,
            REBALANCE_LOG | SEEK_TO_BEGINNING => {
                self.appended.push((name.into(), value));
                return None;
            }
            "path" if value.as_text().is_none() => &mut self.path,
            "position" if is_position(&value) => &mut self.position,
            "as_of" if is_position(&value) => &mut self.as_of,
            "stale" if matches!(value, Value::Bool(_) | Value::Nil) => &mut self.stale,
            "final?" => &mut self.is_final,
            _ => {
                self.unknown.push((name.to_owned(), value));
                return None;
            }
        };
        field.replace(value)
    }

    /// Returns the event's position in the system's log, and whether it is marked as final.
    pub(crate) fn annotation(&self) -> Annotation {
        let position = Position {
            change: self.position.as_ref().and_then(whole),
            as_of: self.as_of.as_ref().and_then(whole),
            stale: self.stale == Some(Value::Bool(true)),
        };
        let is_final = self.is_final == Some(Value::Bool(true));
        Annotation { position, is_final }
    }

    /// Builds an error at this event's location.
    pub(crate) fn malformed(&self, what: String) -> ReadError {
        self.locate(ReadErrorKind::Malformed(what))
    }

    fn locate(&self, kind: ReadErrorKind) -> ReadError {
        ReadError {
            column: self.column,
            ..kind.at_line(self.line as usize)
        }
    }
}

impl Style {
    fn quote(self, name: &str) -> String {
        match self {
            Style::Json => format!("{name:?}"),
            Style::Edn => format!(":{name}"),
        }
    }
}

/// Builds a history one event at a time.
pub(crate) struct HistoryBuilder {
    pub style: Style,
    events: Events,
    cache: Box<InternCache>,
    /// Whether the events have explicit indexes. Either all do or none, and likewise for times.
    indexed: Option<bool>,
    timed: Option<bool>,
    /// Whether the operations omit their process, as in some of Elle's examples. They are then
    /// read as sequential calls by one process.
    anonymous: Option<bool>,
    extras: Vec<Extra>,
    has_sets: bool,
}

impl HistoryBuilder {
    pub(crate) fn new(style: Style) -> Self {
        HistoryBuilder {
            style,
            events: Events::new(),
            cache: Box::default(),
            indexed: None,
            timed: None,
            anonymous: None,
            extras: Vec::new(),
            has_sets: false,
        }
    }

    /// Assigns process 0 if the history's first operation had no process.
    ///
    /// # Errors
    ///
    /// Fails if this operation has a process and the earlier ones had none.
    pub(crate) fn assign_process(&mut self, fields: &mut Fields) -> Result<(), ReadError> {
        if fields.process.as_ref().and_then(Value::as_text) == Some("nemesis") {
            return Ok(());
        }
        let is_unnamed = fields.process.as_ref().is_none_or(Value::is_nil);
        if *self.anonymous.get_or_insert(is_unnamed) {
            if !is_unnamed {
                return Err(fields.malformed(format!(
                    "expected no {}, as in the operations before, found one (hint: give all operations \
                     one, or none where one process called them all)",
                    self.style.quote("process")
                )));
            }
            fields.process = Some(Value::Int(0));
        }
        Ok(())
    }

    /// Adds the event with these fields.
    ///
    /// # Errors
    ///
    /// Fails if a required field is missing or a field has the wrong type.
    pub(crate) fn push(&mut self, mut fields: Fields) -> Result<Event, ReadError> {
        if fields.kind.is_none() && !fields.unknown.is_empty() {
            let names = fields
                .unknown
                .iter()
                .take(UNKNOWN_MAX)
                .map(|(name, _)| &**name);
            return Err(fields.malformed(format!(
                "expected an event with {}, found the fields {} (hint: a history is a sequence of \
                 events, with nothing around it)",
                self.style.quote("type"),
                Vec::from_iter(names).join(", ")
            )));
        }
        match self.event(&mut fields) {
            // The missing elements would look lost.
            Ok(event) if fields.marks.is_abridged && event.process != Process::Nemesis => {
                Err(fields.malformed(ABRIDGED.to_owned()))
            }
            Ok(event) => {
                let is_client = event.process != Process::Nemesis;
                self.has_sets |= fields.marks.has_set && is_client;
                for (name, first) in fields.unknown.drain(..).filter(|_| is_client) {
                    let is_query = QUERIES.contains(&&*event.f) && !is_zero(&first);
                    let asked = [true, WRITES.contains(&&*event.f), is_query];
                    if !self.note(Extra {
                        name,
                        first,
                        varies: false,
                        count: 1,
                        asked: asked.map(|it| it && event.kind == EventType::Invoke),
                    }) {
                        let what =
                            format!("the events have more than {EXTRAS_MAX} different fields");
                        return Err(ReadErrorKind::Malformed(what).nowhere());
                    }
                }
                self.events
                    .push_with_line(&event, fields.annotation(), fields.line);
                Ok(event)
            }
            Err(kind) => Err(fields.locate(kind)),
        }
    }

    /// Returns false if there are too many.
    fn note(&mut self, extra: Extra) -> bool {
        match self.extras.iter_mut().find(|it| it.name == extra.name) {
            Some(known) => {
                known.varies |= extra.varies || known.first != extra.first;
                known.count += extra.count;
                known.asked = [0, 1, 2].map(|at| known.asked[at] || extra.asked[at]);
            }
            None => self.extras.push(extra),
        }
        self.extras.len() <= EXTRAS_MAX
    }

    /// Adds the first line of `text` by the fast path and returns its length, with the line ending.
    /// Returns `None` if it is not plain, or differs from earlier lines in having an index or time.
    #[inline]
    pub(crate) fn push_plain(&mut self, text: &[u8], line: u32) -> Option<usize> {
        let path_start = self.events.path_nodes.len();
        let (event, length) = plain::read(text, self.style, &mut self.events, &mut self.cache)?;
        let (indexed, timed) = (event.index.is_some(), event.time_ns.is_some());
        let is_consistent =
            |before: Option<bool>, now: bool| before.is_none_or(|before| before == now);
        if !is_consistent(self.indexed, indexed) || !is_consistent(self.timed, timed) {
            self.events.path_nodes.truncate(path_start);
            return None;
        }
        (self.indexed, self.timed) = (Some(indexed), Some(timed));
        let events = &mut self.events;
        let position = events.next_position();
        let index = event.index.unwrap_or(u64::from(position));
        let slot = events.processes.client_slot(event.process);
        events.push_row(slot, event.kind, event.f, event.key, event.value);
        events.stamp(index, event.time_ns.unwrap_or(index), line);
        if let Some(node) = event.node {
            events.set_node(position, node);
        }
        if let Some(error) = event.error {
            events.errors.push((position, error));
        }
        if event.has_path {
            events.end_path(position);
        }
        events.positions.push(position, event.position);
        Some(length)
    }

    /// Appends the events of `other`, adding `line_base` to their line numbers. Returns false if
    /// only one of the two has indexes, or only one has times.
    pub(crate) fn append(&mut self, mut other: HistoryBuilder, line_base: u32) -> bool {
        for (mine, others) in [
            (&mut self.indexed, other.indexed),
            (&mut self.timed, other.timed),
        ] {
            if mine.is_some() && others.is_some() && *mine != others {
                return false;
            }
            *mine = mine.or(others);
        }
        if !other.extras.into_iter().all(|extra| self.note(extra)) {
            return false;
        }
        self.has_sets |= other.has_sets;
        if other.indexed == Some(false) {
            other.events.number_from(self.events.len() as u64);
        }
        if other.timed == Some(false) {
            other.events.count_as_time();
        }
        self.events.append(other.events, line_base);
        true
    }

    pub(crate) fn reserve(&mut self, events: usize) {
        self.events.reserve(events);
    }

    /// Returns the events so far.
    pub(crate) fn events(&self) -> &Events {
        &self.events
    }

    /// Returns the unvalidated history.
    pub(crate) fn into_history(mut self) -> History {
        self.extras.sort_by(|one, other| one.name.cmp(&other.name));
        let names = self
            .extras
            .iter()
            .take(UNKNOWN_MAX)
            .map(|it| it.name.clone());
        let passed_over = names.collect();
        self.events.extras = self.extras;
        History {
            events: self.events,
            passed_over,
            ..History::default()
        }
    }

    /// Whether the events so far have both index and time.
    pub(crate) fn is_stamped(&self) -> bool {
        self.indexed != Some(false) && self.timed != Some(false)
    }

    /// Repairs, validates and returns a foreign history.
    pub(crate) fn finish(self) -> Result<History, ReadError> {
        let present = PresentFields {
            indexes: self.indexed == Some(true),
            processes: self.anonymous != Some(true),
        };
        let (has_sets, style) = (self.has_sets, self.style);
        let mut history = self.into_history();
        let extras = std::mem::take(&mut history.events.extras);
        match foreign::repair_and_validate(&mut history, present, style) {
            Ok(()) => {
                (history.events.has_sets, history.events.extras) = (has_sets, extras);
                Ok(history)
            }
            Err(error) if !present.processes => Err(error.for_single_process()),
            Err(error) => Err(error),
        }
    }

    fn event(&mut self, fields: &mut Fields) -> Result<Event, ReadErrorKind> {
        let process = self.process(fields.process.take())?;
        let kind = self.kind(fields.kind.take())?;
        let position = self.events.len() as u64;
        let index = self.number("index", fields.index.take(), self.indexed)?;
        let time_ns = self.number("time", fields.time.take(), self.timed)?;
        self.indexed = Some(index.is_some());
        self.timed = Some(time_ns.is_some());
        let index = index.unwrap_or(position);
        let mut value = fields.value.take().unwrap_or_default();
        kafka::append_fields(&mut value, std::mem::take(&mut fields.appended));
        let mut error = fields.error.take().filter(|error| !error.is_nil());
        // Jepsen's clients used to put the reason where the result would be: `:timed-out`.
        let unsuccessful = matches!(kind, EventType::Fail | EventType::Info);
        if fields.marks.is_keyword && unsuccessful && process != Process::Nemesis {
            let reason = std::mem::take(&mut value);
            error.get_or_insert(reason);
        }
        Ok(Event {
            index,
            time_ns: time_ns.unwrap_or(index),
            process,
            kind,
            f: match fields.f.take() {
                Some(Value::Text(name)) if !name.is_empty() => self.name(&name),
                // Composed nemeses have names such as `[:kill :start]`.
                Some(name @ Value::List(_)) if process == Process::Nemesis => {
                    self.name(&name.to_string())
                }
                other => return Err(self.expected("f", "a name", other.as_ref())),
            },
            key: fields.key.take().filter(|key| !key.is_nil()),
            value,
            node: match fields.node.take() {
                None | Some(Value::Nil) => None,
                Some(Value::Text(node)) => Some(self.name(&node)),
                Some(Value::Int(node)) => Some(self.name(&node.to_string())),
                other => return Err(self.expected("node", "a name", other.as_ref())),
            },
            error: error.map(|error| match error {
                Value::Text(text) => self.name(&text),
                other => self.name(&other.to_string()),
            }),
            path: self.path(fields.path.take())?,
        })
    }

    fn process(&self, process: Option<Value>) -> Result<Process, ReadErrorKind> {
        match process {
            Some(Value::Text(name)) if &*name == "nemesis" => Ok(Process::Nemesis),
            other => match other.as_ref().and_then(whole) {
                Some(number) => Ok(Process::Client(number)),
                None => {
                    let nemesis = if self.style == Style::Edn {
                        ":nemesis"
                    } else {
                        "\"nemesis\""
                    };
                    let wanted = format!("a number that is not negative, or {nemesis}");
                    Err(self.expected("process", &wanted, other.as_ref()))
                }
            },
        }
    }

    fn kind(&self, kind: Option<Value>) -> Result<EventType, ReadErrorKind> {
        let name = kind.as_ref().and_then(Value::as_text);
        let named = name.and_then(|name| {
            let spelled = || EventType::from_name(&name.trim().to_lowercase());
            EventType::from_name(name).or_else(spelled)
        });
        named.ok_or_else(|| {
            let colon = if self.style == Style::Edn { ":" } else { "" };
            let names = EventType::ALL
                .map(|kind| format!("{colon}{}", kind.name()))
                .join(", ");
            self.expected("type", &format!("one of {names}"), kind.as_ref())
        })
    }

    /// Parses an index or a time. `wanted` is whether the earlier events had one.
    fn number(
        &self,
        name: &str,
        value: Option<Value>,
        wanted: Option<bool>,
    ) -> Result<Option<u64>, ReadErrorKind> {
        let value = value.filter(|value| !value.is_nil());
        let read = if name == "time" { timestamp } else { whole };
        let number = value.as_ref().and_then(read);
        if number.is_none() && (value.is_some() || wanted == Some(true)) {
            return Err(self.expected(name, "a whole number, not negative", value.as_ref()));
        }
        if number.is_some() && wanted == Some(false) {
            let name = self.style.quote(name);
            let what = format!("expected no {name}, as in the events before, found one");
            return Err(ReadErrorKind::Malformed(what));
        }
        Ok(number)
    }

    fn path(&mut self, path: Option<Value>) -> Result<Vec<Arc<str>>, ReadErrorKind> {
        let Some(path) = path.filter(|path| !path.is_nil()) else {
            return Ok(Vec::new());
        };
        let names = path.as_list().map(|nodes| nodes.iter().map(Value::as_text));
        match names.and_then(|names| names.collect::<Option<Vec<&str>>>()) {
            Some(names) => Ok(names.into_iter().map(|node| self.name(node)).collect()),
            None => Err(self.expected("path", "a list of nodes' names", Some(&path))),
        }
    }

    /// Interns `name` and returns the shared string.
    fn name(&mut self, name: &str) -> Arc<str> {
        let symbol = self.events.symbols.intern(name);
        self.events.shared_name(symbol)
    }

    fn expected(&self, name: &str, wanted: &str, found: Option<&Value>) -> ReadErrorKind {
        let name = self.style.quote(name);
        ReadErrorKind::Malformed(match found {
            None => format!("expected {name} to be {wanted}, found none"),
            Some(Value::Text(text)) if self.style == Style::Edn => {
                format!("expected {name} to be {wanted}, found {text}")
            }
            Some(found) => format!("expected {name} to be {wanted}, found {found}"),
        })
    }
}

/// Returns true if `value` can be a log position. Foreign files may use the same field names for
/// other data.
fn is_position(value: &Value) -> bool {
    value.is_nil() || whole(value).is_some()
}

/// Parses a non-negative integer, also in forms such as `1.5e9` or `"15"`.
fn whole(value: &Value) -> Option<u64> {
    // Above 2^53, `f64` cannot represent every integer.
    whole_below(9e15, value)
}

/// Parses a time. Rounding is harmless here, so `1.7029384001234568e+18` is accepted.
fn timestamp(value: &Value) -> Option<u64> {
    whole_below(1.8e19, value)
}

fn whole_below(limit: f64, value: &Value) -> Option<u64> {
    value.as_u64().or_else(|| {
        let text = value.as_text()?;
        let number: f64 = text.parse().ok()?;
        // Parsing rounds small decimals away.
        let decimals = text
            .split_once('.')
            .map_or("", |(_, rest)| rest.trim_end_matches('0'));
        let is_whole = (decimals.is_empty() || decimals.contains(['e', 'E']))
            && number.fract() == 0.0
            && (0.0..limit).contains(&number);
        is_whole.then_some(number as u64)
    })
}
