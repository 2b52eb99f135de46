//! The in-memory history and its operations.

use std::sync::Arc;

use crate::event::EventType;
use crate::events::{Events, Packed};
use crate::operations::CAS;
use crate::validate::{self, Inconsistency};
use crate::value::Value;

/// A recorded history: header, and events in index order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct History {
    /// The file's metadata.
    pub header: Header,
    /// The events, sorted by index. The readers validate them.
    pub events: Events,
    /// Whether the last line was torn (cut off in the middle, as after `kill -9`) and left out.
    pub torn: bool,
    /// The meaning of a failed `cas`. The reader sets it according to the format.
    pub failed_cas: FailedCas,
    /// The names of unknown fields that the reader ignored, up to about twenty.
    pub passed_over: Vec<String>,
}

/// The meaning of a failed `cas` that carries no error. It depends on the format.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum FailedCas {
    /// The `cas` observed a value other than the expected one. The operation becomes `Ok` with the
    /// output `false`.
    Observed,
    /// The `cas` changed nothing, and implies nothing about the value.
    #[default]
    NoEffect,
}

impl History {
    /// Describes the repairs that the reader made. Empty for a clean file.
    pub fn notes(&self) -> &[String] {
        &self.events.notes
    }

    /// Returns whether a client's value had an EDN set of two or more elements. A set is read as a
    /// sorted list, so their order means nothing.
    pub fn has_sets(&self) -> bool {
        self.events.has_sets
    }

    /// Returns whether the file cannot show if its values are tuples `[key value]`: all are pairs,
    /// and its queries have no invocations.
    pub fn may_hide_keys(&self) -> bool {
        self.events.may_hide_keys
    }

    /// Returns false if the file has only completions. The reader then makes up the invocations,
    /// and takes an update's value for its argument.
    pub fn has_invocations(&self) -> bool {
        !self.events.lacks_invocations
    }

    /// Returns whether it may be the logs of several clients, joined without times or indexes.
    pub fn may_be_joined(&self) -> bool {
        self.events.may_be_joined
    }

    /// Moves each event that has the time of the one before to just after that.
    pub fn break_ties(&mut self) {
        let times = &mut self.events.times;
        (1..times.len()).for_each(|at| times[at] = times[at].max(times[at - 1].saturating_add(1)));
    }

    /// Makes a failure of each `cas` that returned false.
    pub fn fail_refusals(&mut self) {
        let (cas, events) = (self.events.symbol(CAS), &mut self.events);
        for at in 0..events.len() {
            if (Some(events.fs[at]), events.kinds[at], events.values[at])
                == (cas, EventType::Ok, Packed::FALSE)
            {
                events.kinds[at] = EventType::Fail;
            }
        }
    }

    /// Removes the errors of failed `cas` operations that pass the test, so that [`FailedCas`] applies.
    pub fn clear_cas_errors(&mut self, mut test: impl FnMut(&str) -> bool) {
        let (cas, events) = (self.events.symbol(CAS), &mut self.events);
        events.errors.retain(|&(at, error)| {
            (Some(events.fs[at as usize]), events.kinds[at as usize]) != (cas, EventType::Fail)
                || !test(events.symbols.name(error))
        });
    }

    /// Checks that the history is consistent: indexes and times never go back, every completion has
    /// an invocation with the same name and key, and no process has two operations open.
    ///
    /// # Errors
    ///
    /// Returns the first contradiction, with the locations of the events involved.
    pub fn validate(&self) -> Result<(), Inconsistency> {
        validate::validate(&self.events)
    }
}

/// Metadata about a history's origin. It is empty for foreign formats.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Header {
    /// Set when Whitewater recorded it.
    pub run: Option<RunInfo>,
}

/// The run that recorded a history. This is enough to recheck it without other files.
#[derive(Debug, Clone, Default, PartialEq, Eq, serde::Serialize)]
pub struct RunInfo {
    /// The system under test.
    pub system: String,
    /// The workload.
    pub workload: String,
    /// The model's name for `check --model`, or empty if there is none.
    pub model: String,
    /// The nodes' names.
    pub nodes: Vec<String>,
    /// The number of concurrent clients.
    pub clients: u64,
    /// The fault kinds that were scheduled.
    pub faults: Vec<String>,
    /// The seed.
    pub seed: u64,
}

/// A position in a history.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Point {
    /// The event's index.
    pub index: u64,
    /// The event's time in nanoseconds since the run's start.
    pub time_ns: u64,
}

/// How an operation ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// It took effect between its invocation and its completion.
    Ok,
    /// It never took effect.
    Fail,
    /// Unknown: it may have taken effect at any time after its invocation, or never.
    Info,
}

/// One call by one process: an invocation and an optional completion.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Operation {
    /// The calling process.
    pub process: u64,
    /// The operation's name.
    pub f: Arc<str>,
    /// The key, if the workload has keys.
    pub key: Option<Value>,
    /// The argument.
    pub input: Value,
    /// The result (`Nil` unless the outcome is `Ok`).
    pub output: Value,
    /// How it ended; `Info` also when no completion was recorded.
    pub outcome: Outcome,
    /// When it was invoked.
    pub invoked: Point,
    /// When its completion was recorded. For `Info`, this is only when the client gave up: the
    /// operation may still take effect at any later time.
    pub ended: Option<Point>,
    /// The last node contacted.
    pub node: Option<Arc<str>>,
    /// The reason for a failed or unknown outcome.
    pub error: Option<Arc<str>>,
    /// All nodes tried, if there was more than one.
    pub path: Vec<Arc<str>>,
    /// The invocation's source line, if it has one.
    pub line: Option<u32>,
}
