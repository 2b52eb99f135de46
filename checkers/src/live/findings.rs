//! What a live check has found so far.

use histories::{Operation, Point, Value};

use super::limits::LiveLimit;

/// The maximum number of undecided parts to list. Further ones are only counted.
const UNDECIDED_NAMED_MAX: usize = 10;

/// An operation whose completion makes the history non-linearizable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LiveViolation {
    /// The operation's part (key), or `None` if the history is checked as a whole.
    pub part: Option<Value>,
    /// The operation. Its completion (`ended`) ends the shortest non-linearizable prefix.
    pub operation: Operation,
}

/// A part of the history that was given up.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LiveUndecided {
    /// The part's key, or `None` for the whole history.
    pub part: Option<Value>,
    /// The reason for giving up.
    pub limit: LiveLimit,
    /// The events before this one are decided.
    pub at: Point,
}

#[derive(Debug, Default)]
pub(super) struct Findings {
    pub checked_through: Option<Point>,
    pub violation: Option<LiveViolation>,
    pub violations: u64,
    pub undecided: Vec<LiveUndecided>,
    pub undecided_parts: u64,
}

impl Findings {
    pub(crate) fn give_up(&mut self, part: Option<Value>, limit: LiveLimit) {
        self.undecided_parts += 1;
        if self.undecided.len() < UNDECIDED_NAMED_MAX {
            let at = self.checked_through.unwrap_or_default();
            self.undecided.push(LiveUndecided { part, limit, at });
        }
    }
}
