//! Classification of a request's outcome.

use std::sync::Arc;

use histories::Value;

use crate::{Completion, Outcome};

/// The outcome of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Class {
    /// It took effect, with this result.
    Done(Value),
    /// It did not take effect and never will.
    NotDone(String),
    /// It may or may not take effect.
    Unknown(String),
}

impl Class {
    /// Prefixes the error message with the node's name.
    pub fn at_node(self, node: &str) -> Class {
        match self {
            Class::Done(value) => Class::Done(value),
            Class::NotDone(why) => Class::NotDone(format!("{node}: {why}")),
            Class::Unknown(why) => Class::Unknown(format!("{node}: {why}")),
        }
    }

    /// Turns an unknown outcome into a failure. Only valid for a request without side effects.
    pub fn for_read(self) -> Class {
        match self {
            Class::Unknown(why) => Class::NotDone(why),
            known => known,
        }
    }

    /// Builds the completion of an operation that went only to `node`.
    pub fn complete(self, node: Option<Arc<str>>) -> Completion {
        let (outcome, error) = match self {
            Class::Done(value) => (Outcome::Ok(value), None),
            Class::NotDone(why) => (Outcome::Fail, Some(why)),
            Class::Unknown(why) => (Outcome::Info, Some(why)),
        };
        Completion {
            outcome,
            node,
            path: Vec::new(),
            error: error.map(Arc::from),
        }
    }
}
