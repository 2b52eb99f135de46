//! A blocking request-reply client for the simulated network.

use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use faults::Name;
use serde_json::Value as Json;

use crate::errors::ErrorReply;
use crate::exact::Exact;
use crate::message::{Body, Message};
use crate::net::Net;
use crate::stats::Remark;

/// A client. Its name is never reused within a network.
pub struct Client {
    net: Net,
    name: Name,
    inbox: Receiver<Message>,
    last_msg_id: u64,
    /// Describes a message received during the last call that matched no request.
    unmatched: Option<String>,
}

/// The error for a request without a successful reply.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum CallError {
    /// No reply arrived in time.
    #[error("no answer within {0} ms")]
    Timeout(u64),
    /// The node answered with an error.
    #[error("error {0}")]
    Error(ErrorReply),
    /// The reply violates the protocol. This is a node bug, whatever the operation's effect.
    #[error("{0}")]
    Wrong(String),
}

impl Client {
    /// Registers a new client with the network.
    pub fn new(net: &Net) -> Self {
        let (name, inbox) = net.new_client();
        Client {
            net: net.clone(),
            name,
            inbox,
            last_msg_id: 0,
            unmatched: None,
        }
    }

    /// Sends a request of type `kind` and waits for a reply of type `{kind}_ok`. Ignores replies to
    /// earlier requests.
    ///
    /// # Errors
    /// Fails on a timeout, an error reply or a reply of another type.
    pub(crate) fn call(
        &mut self,
        node: &Name,
        kind: &str,
        fields: Json,
        timeout_ms: u64,
    ) -> Result<Body, CallError> {
        self.last_msg_id += 1;
        self.unmatched = None;
        let mut request = crate::message::body(fields);
        request.insert("type".to_owned(), kind.into());
        request.insert("msg_id".to_owned(), self.last_msg_id.into());
        let shown = Json::Object(request.clone());
        let deadline = Instant::now() + Duration::from_millis(timeout_ms);
        let message = Message::new(self.name.clone(), node.clone(), request);
        let sent = self.net.send(message);
        sent.map_err(|error| CallError::Wrong(format!("a request of a client {error}")))?;
        let answer = loop {
            let left = deadline.saturating_duration_since(Instant::now());
            match self.inbox.recv_timeout(left) {
                Ok(message) if message.in_reply_to() == Some(self.last_msg_id.cast_signed()) => {
                    break message;
                }
                Ok(other) => self.unmatched = self.unmatched.take().or(self.mismatch(&other)),
                Err(RecvTimeoutError::Timeout | RecvTimeoutError::Disconnected) => {
                    match &self.unmatched {
                        Some(why) => self.remark(Remark::Unmatched, why.clone()),
                        None => self.net.record_timeout(
                            &self.name,
                            self.last_msg_id.cast_signed(),
                            timeout_ms,
                        ),
                    }
                    return Err(CallError::Timeout(timeout_ms));
                }
            }
        };
        let wrong = |expected: &str| {
            let (node, body) = (&answer.src, Exact(&answer.body));
            CallError::Wrong(format!(
                "node {node} answered {shown} with {body}, expected {expected}"
            ))
        };
        match answer.kind() {
            "error" => match ErrorReply::of(&answer.body) {
                Some(error) => Err(CallError::Error(error)),
                None => Err(wrong("an error with a whole number as its `code`")),
            },
            answered if answered.strip_suffix("_ok") == Some(kind) => Ok(answer.body),
            _ => Err(wrong(&format!("the type \"{kind}_ok\" or \"error\""))),
        }
    }

    /// Explains why `message` matches no request. Returns `None` if it answers an earlier one.
    fn mismatch(&self, message: &Message) -> Option<String> {
        let is_earlier = message
            .in_reply_to()
            .is_some_and(|id| (1..self.last_msg_id.cast_signed()).contains(&id));
        (!is_earlier).then(|| unmatched(message, self.last_msg_id.cast_signed()))
    }

    /// Describes the last call's error, with its cause if known.
    pub(crate) fn explain(&self, error: &CallError) -> String {
        match (error, &self.unmatched) {
            (CallError::Timeout(_), Some(why)) => why.clone(),
            (CallError::Error(reply), _) => reply.to_string(),
            _ => error.to_string(),
        }
    }

    pub(crate) fn remark(&self, sort: Remark, text: String) {
        self.net.remark(sort, text);
    }

    /// Extracts a field from a reply.
    ///
    /// # Errors
    /// Reports a protocol violation if the field is missing or `read` rejects it.
    pub(crate) fn field<T>(
        node: &Name,
        answer: &Body,
        name: &str,
        expected: &str,
        read: impl FnOnce(&Json) -> Option<T>,
    ) -> Result<T, CallError> {
        answer.get(name).and_then(read).ok_or_else(|| {
            CallError::Wrong(format!(
                "node {node} answered with {}, expected a `{name}` that is {expected}",
                Exact(answer)
            ))
        })
    }
}

/// Explains why `message` is not a reply to request `msg_id`.
pub(crate) fn unmatched(message: &Message, msg_id: i64) -> String {
    let has = match message.body.get("in_reply_to") {
        None => "without `in_reply_to`".to_owned(),
        Some(id) => format!("with the `in_reply_to` {}", Exact(id)),
    };
    let (node, kind) = (&message.sender, message.kind());
    format!("node {node} sent `{kind}` {has}: it must be the `msg_id` of the request, {msg_id}")
}

impl Drop for Client {
    fn drop(&mut self) {
        self.net.remove_client(&self.name);
    }
}
