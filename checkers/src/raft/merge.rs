//! Puts the events of several files into one order, in which a message is sent before it is received.
//!
//! The verdict does not depend on this order. It decides which violation is the first, and keeps
//! the nodes close enough to be compared, however long the trace is.

use std::collections::VecDeque;
use std::hash::BuildHasher;

use rustc_hash::FxBuildHasher;

use super::event::{Action, Event, Evidence, Id, Message};
use super::parse::BadLine;

/// How many sent messages are remembered, at best.
const SENT_MAX: usize = 1 << 13;
/// By how many entries a node may get ahead of the others.
const STRIDE: u64 = 4;

pub(super) type Line = Result<Evidence, Box<BadLine>>;

#[derive(Debug, Default)]
pub(super) struct Queue {
    pub lines: VecDeque<Line>,
    pub is_ended: bool,
    /// The highest term and index so far. They stand in for a clock.
    progress: (u64, u64),
}

#[derive(Debug)]
pub(super) struct Merge {
    pub queues: Vec<Queue>,
    /// Whether each source is read to its end before the next.
    pub is_sequential: bool,
    sent: Vec<u64>,
    /// The source of the last line.
    source: usize,
    /// Its time, whether it came before its `send`, and its progress.
    rank: (Option<u64>, bool, u64, u64),
}

fn fingerprint(from: &Id, to: &Id, message: &Message) -> u64 {
    FxBuildHasher.hash_one((
        from,
        to,
        message.kind,
        message.term,
        message.anchor,
        message.commit,
        message.matched,
    ))
}

fn progress_at(event: &Event, (term, index): (u64, u64)) -> (u64, u64) {
    match &event.action {
        Action::Role { term: new, .. } => (term.max(*new), index),
        Action::Apply { index: new, .. } | Action::Commit(new) => (term, index.max(*new)),
        Action::Write(write) => (
            term,
            index.max(write.entries.last().map_or(0, |entry| entry.index)),
        ),
        _ => (term, index),
    }
}

impl Merge {
    pub(crate) fn new(sources: usize) -> Self {
        Merge {
            queues: (0..sources).map(|_| Queue::default()).collect(),
            sent: vec![0; SENT_MAX],
            source: 0,
            is_sequential: false,
            rank: Default::default(),
        }
    }

    /// Returns a source whose next line is needed to go on.
    pub(crate) fn starved(&self) -> Option<usize> {
        let is_starved = |queue: &Queue| queue.lines.is_empty() && !queue.is_ended;
        let first = self
            .queues
            .iter()
            .position(|queue| is_starved(queue) || self.is_sequential && !queue.lines.is_empty())?;
        is_starved(&self.queues[first]).then_some(first)
    }

    fn awaits_send(&self, event: &Event) -> bool {
        let Action::Receive(message) = &event.action else {
            return false;
        };
        let wanted = fingerprint(&message.peer, &event.node, message);
        self.sent[wanted as usize % SENT_MAX] != wanted
    }

    /// Returns the next line with the number of its source. Times count only if they are from one clock.
    pub(crate) fn next(&mut self, has_shared_clock: bool) -> Option<(usize, Line)> {
        if self.is_sequential || self.queues.len() == 1 {
            let mut queues = self.queues.iter_mut().enumerate();
            return queues.find_map(|(source, queue)| Some((source, queue.lines.pop_front()?)));
        }
        let rank = |queue: &Queue| {
            let Ok(event) = queue.lines.front()? else {
                return Some(Default::default());
            };
            let (term, index) = progress_at(event, queue.progress);
            Some((
                event.latest_ns.filter(|_| has_shared_clock),
                self.awaits_send(event),
                index / STRIDE,
                term,
            ))
        };
        // A node goes on for as long as its rank stays, which saves ranking the others.
        if self.rank.1 || rank(self.queues.get(self.source)?) != Some(self.rank) {
            (self.rank, self.source) = self
                .queues
                .iter()
                .enumerate()
                .filter_map(|(source, queue)| Some((rank(queue)?, source)))
                .min()?;
        }
        let source = self.source;
        let queue = &mut self.queues[source];
        let line = queue.lines.pop_front()?;
        if let Ok(event) = &line {
            queue.progress = progress_at(event, queue.progress);
            if let Action::Send(message) = &event.action {
                let sent = fingerprint(&event.node, &message.peer, message);
                self.sent[sent as usize % SENT_MAX] = sent;
            }
        }
        Some((source, line))
    }
}
