//! Watches that span several operations.
//!
//! An etcd watch is an endless stream, and each operation reads one piece of it. An operation that
//! asks for the revision after a stream's last event continues that stream, on the same node. Any
//! other revision opens a new stream.
//!
//! A piece ends when it reaches the key's revision as of the operation's start, which a
//! linearizable read on the same node provides. A node without a quorum cannot answer that read, so
//! a new watch fails there. An existing stream may still deliver events: if the node answers a
//! serializable read, the piece lasts until the timeout. Either way, the result is all events
//! received. A stream is dropped if it does not reach the node's revision in time, since the
//! connection may be half open, or if the node answers nothing.

use std::collections::VecDeque;

use histories::Value;
use tokio::time::Instant;

use super::{Call, Step, answer, request};
use crate::clients::Effect;
use crate::clients::http::{Next, Stream};

/// The maximum number of streams per client. The least recently used one is dropped.
const STREAMS_MAX: usize = 16;

/// The streams of one process.
#[derive(Debug, Default)]
pub(super) struct Watches(VecDeque<Watch>);

/// A stream with the events of one key.
#[derive(Debug)]
pub(super) struct Watch {
    key: String,
    /// The index of its node.
    pub place: usize,
    /// The next revision to read.
    next: i64,
    stream: Stream,
}

impl Watches {
    /// Returns the node index of the stream that can continue `key` from this revision.
    pub(crate) fn place(&self, key: &str, from: Option<i64>) -> Option<usize> {
        let mut fitting = self.0.iter().filter(|watch| watch.fits(key, from));
        fitting.next().map(|watch| watch.place)
    }

    /// Returns the next events of `key`, starting at `from` or else after the previous piece.
    /// `place` is the index of the node.
    pub(crate) async fn piece(
        &mut self,
        call: &mut Call<'_>,
        key: &str,
        from: Option<i64>,
        place: usize,
    ) -> Step<Value> {
        let kept = self.0.iter().position(|watch| watch.fits(key, from));
        let kept = kept.and_then(|kept| self.0.remove(kept));
        // Other streams of this key will never be continued.
        self.0.retain(|watch| watch.key != key);
        let (mut watch, newest) = match kept {
            Some(watch) => (watch, call.newest_if_known(key).await?),
            None => {
                let watch = Watch::begin(call, key, from.unwrap_or(1), place).await?;
                (watch, Some(call.newest(key, call.until).await?))
            }
        };
        let mut events = Vec::new();
        match watch.follow(newest, call.until, &mut events).await {
            Ok(true) => {
                self.0.push_back(watch);
                if self.0.len() > STREAMS_MAX {
                    self.0.pop_front();
                }
            }
            Ok(false) => {}
            // Events received before the stream ended still count.
            Err(_) if !events.is_empty() => {}
            Err(effect) => return Err(effect),
        }
        Ok(Value::List(events))
    }
}

impl Call<'_> {
    /// Returns the key's last modification revision. Returns `None` if a linearizable read does not
    /// succeed within half the remaining time, but a serializable read then does.
    async fn newest_if_known(&mut self, key: &str) -> Step<Option<i64>> {
        let now = Instant::now();
        let half = now + self.until.saturating_duration_since(now) / 2;
        match self.newest(key, half).await {
            Ok(newest) => Ok(Some(newest)),
            Err(_) => self.read(key, true).await.map(|_| None),
        }
    }
}

impl Watch {
    async fn begin(call: &mut Call<'_>, key: &str, from: i64, place: usize) -> Step<Self> {
        let body = request::watch(key, from);
        Ok(Watch {
            key: key.to_owned(),
            place,
            next: from,
            stream: call
                .gateway
                .watch(call.node.address, &body, call.until)
                .await?,
        })
    }

    fn fits(&self, key: &str, from: Option<i64>) -> bool {
        self.key == key && from.is_none_or(|from| from == self.next)
    }

    /// Collects events until revision `newest`, if known, or until the deadline. Returns whether to
    /// keep the stream.
    async fn follow(
        &mut self,
        newest: Option<i64>,
        until: Instant,
        events: &mut Vec<Value>,
    ) -> Step<bool> {
        while newest.is_none_or(|newest| self.next <= newest) {
            match self.stream.next(until).await {
                Next::Line(line) => {
                    for (revision, value) in answer::events(&line).map_err(Effect::for_read)? {
                        self.next = self.next.max(revision.saturating_add(1));
                        events.push(Value::List(vec![revision.into(), value]));
                    }
                }
                Next::Nothing => return Ok(newest.is_none()),
                Next::Ended(why) => return Err(Effect::NotDone(format!("the watch: {why}"))),
            }
        }
        Ok(true)
    }
}
