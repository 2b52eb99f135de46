//! Events: the lines of a history.

use std::fmt;
use std::sync::Arc;

use crate::history::Outcome;
use crate::value::Value;

/// The process that an event belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Process {
    /// A logical single-threaded client.
    Client(u64),
    /// The process that injects and heals faults, as Jepsen calls it.
    Nemesis,
}

/// Prints the client number, or `nemesis`.
impl fmt::Display for Process {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Process::Client(number) => write!(f, "{number}"),
            Process::Nemesis => f.write_str("nemesis"),
        }
    }
}

/// The type of an event: an invocation or one of three completions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum EventType {
    /// The operation began: stamped just before the request was sent.
    Invoke,
    /// It took effect, with this result: stamped just after the response was received.
    Ok,
    /// It certainly did not take effect, and never will.
    Fail,
    /// The outcome is unknown: it may take effect at any later time. Also used for fault events.
    Info,
}

impl EventType {
    /// Every type.
    pub const ALL: [EventType; 4] = [
        EventType::Invoke,
        EventType::Ok,
        EventType::Fail,
        EventType::Info,
    ];

    /// Returns the name used in history files.
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Returns the type with this name.
    pub(crate) fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }
}

/// One line of a history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Event {
    /// The event's rank in the history's total order: 0, 1, 2, …
    pub index: u64,
    /// Nanoseconds since the run's start on the controller's monotonic clock (`time` in files).
    /// Foreign histories without times get their index.
    pub time_ns: u64,
    /// The client or the nemesis.
    pub process: Process,
    /// The event type (`type` in files).
    pub kind: EventType,
    /// The name of the operation (`read`, `write`, `cas`, …) or of the fault.
    pub f: Arc<str>,
    /// The key, if the workload has keys.
    pub key: Option<Value>,
    /// The argument (on `invoke`) or the result (on completion).
    pub value: Value,
    /// The last node that the client contacted.
    pub node: Option<Arc<str>>,
    /// Why an operation failed, or why its outcome is unknown.
    pub error: Option<Arc<str>>,
    /// Every node tried in order, redirects and repeated attempts included; empty when there was
    /// only one.
    pub path: Vec<Arc<str>>,
}

impl Event {
    /// Creates an event with nothing optional, at index and time 0.
    pub(crate) fn new(process: Process, kind: EventType, f: Arc<str>, value: Value) -> Self {
        Event {
            index: 0,
            time_ns: 0,
            process,
            kind,
            f,
            key: None,
            value,
            node: None,
            error: None,
            path: Vec::new(),
        }
    }

    /// Creates an event of the nemesis.
    pub(crate) fn note(f: impl Into<Arc<str>>, value: Value) -> Self {
        Event::new(Process::Nemesis, EventType::Info, f.into(), value)
    }
}

impl From<Outcome> for EventType {
    fn from(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Ok => EventType::Ok,
            Outcome::Fail => EventType::Fail,
            Outcome::Info => EventType::Info,
        }
    }
}
