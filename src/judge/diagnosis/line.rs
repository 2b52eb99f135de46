//! A line of a story, and the events of the history that it rests on.

use serde::{Deserialize, Serialize};

use crate::units::precise_seconds;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Line {
    pub at_ns: u64,
    pub text: String,
    /// The events that the line rests on, each with `index` and `kind`: `invocation`, `completion`,
    /// `fault`, `note` or `end` (the last event). Empty only in what earlier releases stored.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<Citation>,
}

/// An event of the history, by its index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", content = "index", rename_all = "kebab-case")]
pub(crate) enum Citation {
    Invocation(u64),
    Completion(u64),
    Fault(u64),
    Note(u64),
    /// The last event, whatever it is.
    End(u64),
}

impl Line {
    pub(super) fn new(
        at_ns: u64,
        text: String,
        events: impl IntoIterator<Item = Citation>,
    ) -> Self {
        Line {
            at_ns,
            text,
            events: events.into_iter().collect(),
        }
    }

    pub(crate) fn is_of_operation(&self) -> bool {
        matches!(self.events.first(), Some(Citation::Invocation(_)))
    }

    /// Returns its time, to the millisecond.
    pub(crate) fn time(&self) -> String {
        precise_seconds(self.at_ns)
    }
}
