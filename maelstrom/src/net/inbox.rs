//! What is on its way into one node.

use std::sync::mpsc::{SyncSender, TrySendError};

use crate::link::Dropped;
use crate::message::Message;

/// Messages that wait for a node's answer to `init`, at most.
const HELD_MAX: usize = 100_000;

/// The inbox of a node that is up, or is about to start for the first time.
#[derive(Default)]
pub(super) struct Inbox {
    /// None until the node's process is there.
    pub pipe: Option<SyncSender<String>>,
    /// Whether it has answered `init`.
    pub is_ready: bool,
    /// Whether it has sent a message.
    pub has_sent: bool,
    /// What came before it was ready.
    pub held: Vec<Message>,
}

impl Inbox {
    /// Hands a message to the node, or holds it; tells whether the node got it.
    pub fn put(&mut self, message: &Message, is_init: bool) -> Result<bool, Dropped> {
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
