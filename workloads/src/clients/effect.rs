//! Whether a request took effect.

use std::sync::Arc;

use basics::Error;
use histories::{Position, Value};

use crate::operation::{Completion, Outcome};

/// The outcome of a request, with the reason if it did not succeed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Effect {
    /// It took effect, with this result.
    Done(Value),
    /// It did not take effect and never will.
    NotDone(String),
    /// It may or may not take effect.
    Unknown(String),
}

impl Effect {
    /// The request was not sent, or was refused.
    pub(crate) fn not_done(error: Error) -> Effect {
        Effect::NotDone(error.to_string())
    }

    /// The request may have been sent.
    pub(crate) fn unknown(error: Error) -> Effect {
        Effect::Unknown(error.to_string())
    }

    /// Prefixes the error message with the node's name.
    pub(crate) fn at_node(self, node: &str) -> Effect {
        match self {
            Effect::Done(value) => Effect::Done(value),
            Effect::NotDone(why) => Effect::NotDone(format!("{node}: {why}")),
            Effect::Unknown(why) => Effect::Unknown(format!("{node}: {why}")),
        }
    }

    /// Turns an unknown outcome into a failure. Only valid for a request without side effects.
    pub(crate) fn for_read(self) -> Effect {
        match self {
            Effect::Unknown(why) => Effect::NotDone(why),
            known => known,
        }
    }

    /// Builds the completion of an operation that went only to `node`.
    pub(crate) fn complete(self, node: Option<Arc<str>>) -> Completion {
        let (outcome, error) = match self {
            Effect::Done(value) => (Outcome::Ok(value), None),
            Effect::NotDone(why) => (Outcome::Fail, Some(why)),
            Effect::Unknown(why) => (Outcome::Info, Some(why)),
        };
        Completion {
            outcome,
            node,
            path: Vec::new(),
            error: error.map(Arc::from),
        }
    }
}

/// Builds the position of a response. Omits `as_of` for a stale read, where it guarantees nothing.
pub(crate) fn log_position(change: Option<u64>, as_of: Option<u64>, stale: bool) -> Position {
    Position {
        change,
        as_of: as_of.filter(|_| !stale),
        stale,
    }
}
