//! The I/O that the Raft state machine requests.

use super::{Message, Write};

/// Actions for the caller to perform, in field order.
#[derive(Debug, Default)]
pub struct Actions {
    /// Messages that need not wait for the writes.
    pub early: Vec<Message>,
    /// Writes that must be durable before `messages` are sent.
    pub writes: Vec<Write>,
    /// Messages that depend on the writes.
    pub messages: Vec<Message>,
    /// Diagnostic log lines about role changes, membership changes and snapshots.
    pub notes: Vec<String>,
}

impl Actions {
    /// Whether there is nothing to do.
    pub(crate) fn is_empty(&self) -> bool {
        self.early.is_empty()
            && self.writes.is_empty()
            && self.messages.is_empty()
            && self.notes.is_empty()
    }
}
