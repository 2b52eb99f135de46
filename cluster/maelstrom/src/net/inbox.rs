//! A node's queue of incoming messages.

use std::sync::mpsc::{SyncSender, TrySendError};

use crate::link::Dropped;
use crate::message::Message;

/// The maximum number of messages held until a node answers `init`.
const HELD_MAX: usize = 100_000;

/// The inbox of a node that is up, or is about to start for the first time.
#[derive(Default)]
pub(super) struct Inbox {
    /// `None` until the node's process has started.
    pub pipe: Option<SyncSender<String>>,
    /// Whether it has answered `init`.
    pub is_ready: bool,
    /// Whether it has sent a message.
    pub has_sent: bool,
    /// Messages that arrived before it was ready.
    pub held: Vec<Message>,
}

impl Inbox {
    /// Delivers or holds a message. Returns true if it was delivered.
    pub(crate) fn put(&mut self, message: &Message, is_init: bool) -> Result<bool, Dropped> {
        // A node may ask a service while it handles `init`, and wait for the answer.
        let is_awaited = self.has_sent && message.is_reply();
        match &self.pipe {
            Some(pipe) if self.is_ready || is_init || is_awaited => {
                match pipe.try_send(message.to_line()) {
                    Ok(()) => Ok(true),
                    Err(TrySendError::Full(_)) => Err(Dropped::InboxFull),
                    Err(TrySendError::Disconnected(_)) => Err(Dropped::NodeDown),
                }
            }
            _ if self.held.len() == HELD_MAX => Err(Dropped::InboxFull),
            _ => {
                self.held.push(message.clone());
                Ok(false)
            }
        }
    }
}
