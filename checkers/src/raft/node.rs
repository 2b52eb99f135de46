//! What the checker knows of one node, from that node's own events.

use std::collections::BTreeMap;
use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::disk::Disk;
use super::event::{EntryId, Evidence, Id, Role};
use super::log::Log;
use super::members::Members;
use super::traced::TracedSet;

/// A number, with the event that it comes from.
#[derive(Debug, Clone, Default)]
pub(super) struct Mark {
    pub value: u64,
    pub event: Option<Evidence>,
}

impl Mark {
    pub fn new(value: u64, event: &Evidence) -> Self {
        Mark {
            value,
            event: Some(event.clone()),
        }
    }

    pub fn raise(&mut self, value: u64, event: &Evidence) {
        if value > self.value {
            *self = Mark::new(value, event);
        }
    }
}

/// Returns the value for a term. The oldest term makes room if there are more than `limit`.
pub(super) fn of_term<T: Default>(terms: &mut BTreeMap<u64, T>, term: u64, limit: usize) -> &mut T {
    if terms.len() > limit {
        terms.pop_first();
    }
    terms.entry(term).or_default()
}

#[derive(Debug, Default)]
pub(super) struct Node {
    pub traced: TracedSet,
    pub seq: Option<u64>,
    pub disk: Disk,
    /// For each term, the vote that others may rely on.
    pub votes: BTreeMap<u64, Option<(Id, Evidence)>>,
    /// The highest term in which it has granted a vote.
    pub voted_term: Mark,
    /// The last term that it has won.
    pub won_term: Option<u64>,
    /// The highest index that it has had reason to commit. It may have stored that.
    pub committable: u64,
    /// The highest index that it has shown to a client in any start. A leader that resumes its term
    /// may know a lower commit index.
    pub served: Mark,
    pub process: Process,
}

/// What a restart takes.
#[derive(Debug, Default)]
pub(super) struct Process {
    /// Whether its `boot` and all events since are known.
    pub is_followed: bool,
    pub role: Role,
    pub role_term: Mark,
    /// The highest term of its roles and writes.
    pub term: Mark,
    pub commit: Mark,
    /// `None` until the first: a state machine on disk may begin anywhere.
    pub applied: Option<Mark>,
    pub last_log_write: Option<Evidence>,
    pub last_failure: Option<Evidence>,
    /// The members in force, if they do not come from the end of the log.
    pub members: Option<(Arc<Members>, Evidence)>,
    /// Whether the event `members` is what tells them.
    pub tells_members: bool,
    pub elections: BTreeMap<u64, Election>,
    /// What the leaders of recent terms have sent.
    pub leaders: BTreeMap<u64, Heard>,
    /// The last request from an old term.
    pub stale_request: Option<Evidence>,
    /// The terms that it has led.
    pub leaderships: BTreeMap<u64, Leadership>,
    pub reads: FxHashMap<Id, WaitingRead>,
}

impl Process {
    /// Returns its leadership, if it knows of no later term.
    pub fn leading(&self) -> Option<&Leadership> {
        self.leaderships
            .get(&self.term.value)
            .filter(|_| self.role == Role::Leader)
    }

    /// Whether a later term may have changed its log since it made a message of this term.
    pub fn has_left(&self, term: u64) -> bool {
        self.term.value > term
            || self
                .leaders
                .last_key_value()
                .is_some_and(|(newest, _)| *newest > term)
    }
}

/// The messages of one term's election that a node has received.
#[derive(Debug, Default)]
pub(super) struct Election {
    pub requests: BTreeMap<Id, Request>,
    pub grants: BTreeMap<Id, Evidence>,
}

#[derive(Debug)]
pub(super) struct Request {
    pub event: Evidence,
    pub last: EntryId,
    /// The least up-to-date end that the voter's log has had since. It may have decided at any time.
    pub own_last: EntryId,
}

/// What a follower has heard from the leader of one term.
#[derive(Debug, Default)]
pub(super) struct Heard {
    pub leader: Id,
    pub log: Log,
    pub commit: Mark,
    pub snapshot: Option<EntryId>,
    /// The last request that named an entry.
    pub request: Option<Evidence>,
}

#[derive(Debug, Default)]
pub(super) struct Leadership {
    /// Its election, with its last index of an earlier term.
    pub elected: Mark,
    /// Whether it needed its own vote, besides others.
    pub counts_own_vote: bool,
    pub followers: FxHashMap<Id, Follower>,
    /// The highest index that a quorum has stored.
    pub replicated: u64,
    /// The highest index that it has sent after writing it.
    pub sent: Mark,
}

#[derive(Debug, Default)]
pub(super) struct Follower {
    pub matched: Mark,
    /// The line of its last reply.
    pub replied: u64,
}

#[derive(Debug)]
pub(super) struct WaitingRead {
    pub event: Evidence,
    /// The last write that any node had acknowledged.
    pub acknowledged: Mark,
    /// For the read-index protocol at a leader: its term and its commit index.
    pub at_leader: Option<(u64, Mark)>,
}
