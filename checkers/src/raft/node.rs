//! What the checker knows of one node, from that node's own events.

use std::collections::BTreeMap;
use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::disk::Disk;
use super::event::{EntryId, Evidence, Id, Role};
use super::log::Log;
use super::members::Members;
use super::rule::Rule;
use super::staircase::Forgotten;
use super::traced::{Traced, TracedSet};

const IDS_MAX: usize = 1024;

/// A number, with the event that it comes from.
#[derive(Debug, Clone, Default)]
pub(super) struct Mark {
    pub value: u64,
    pub event: Option<Evidence>,
}

impl Mark {
    pub(crate) fn new(value: u64, event: &Evidence) -> Self {
        Mark {
            value,
            event: Some(event.clone()),
        }
    }

    pub(crate) fn raise(&mut self, value: u64, event: &Evidence) {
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

/// The lowest number that was noted for each of the last ids of requests.
#[derive(Debug, Default)]
pub(super) struct RecentIds {
    newer: FxHashMap<Id, u64>,
    older: FxHashMap<Id, u64>,
    has_dropped: bool,
}

impl RecentIds {
    pub(crate) fn note(&mut self, id: &Id, number: u64) {
        if self.newer.len() == IDS_MAX {
            self.has_dropped |= !self.older.is_empty();
            self.older = std::mem::take(&mut self.newer);
        }
        let lowest = self
            .get(id)
            .ok()
            .flatten()
            .map_or(number, |known| known.min(number));
        self.newer.insert(id.clone(), lowest);
    }

    pub(crate) fn get(&self, id: &Id) -> Result<Option<u64>, Forgotten> {
        match self.newer.get(id).or_else(|| self.older.get(id)) {
            None if self.has_dropped => Err(Forgotten),
            found => Ok(found.copied()),
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Node {
    /// The kinds that it has traced, or has promised to.
    pub traced: TracedSet,
    /// What each rule lacked to judge some step.
    pub unjudged: BTreeMap<Rule, TracedSet>,
    pub disk: Disk,
    /// For each term, the vote that others may rely on.
    pub votes: BTreeMap<u64, Option<(Id, Evidence)>>,
    /// The highest term in which it has granted a vote.
    pub voted_term: Mark,
    /// The highest index that it has acknowledged, and not removed since.
    pub acknowledged: Mark,
    /// The last term that it has won.
    pub won_term: Option<u64>,
    /// The highest index that it has had reason to commit. It may have stored that.
    pub committable: u64,
    /// The last of the entries that it wrote before there was a leader, as all founders do.
    pub bootstrapped: EntryId,
    /// The first and last index that it has ever written in each term.
    pub ever_written: BTreeMap<u64, Option<(u64, u64)>>,
    /// The highest index that it has shown to a client in any start. A leader that resumes its term
    /// may know a lower commit index.
    pub served: Mark,
    pub process: Process,
}

impl Node {
    pub(crate) fn leave_unjudged(&mut self, rule: Rule, lacked: Traced) {
        self.unjudged.entry(rule).or_default().add_if(true, lacked);
    }

    /// Takes an answer from the checker's bounded memory, which a rule cannot do without.
    pub(crate) fn recall<T>(&mut self, rule: Rule, answer: Result<T, Forgotten>) -> Option<T> {
        answer
            .inspect_err(|_| self.leave_unjudged(rule, Traced::NearbyLines))
            .ok()
    }
}

/// What a restart takes.
#[derive(Debug, Default)]
pub(super) struct Process {
    /// Whether its `boot` and all events since are known.
    pub is_followed: bool,
    pub boot: Option<Evidence>,
    /// The highest index of its own log that a refused request has shown to be committed.
    pub stale_commit: u64,
    /// Counts its events, and so serves as its clock.
    pub moment: u64,
    /// When the last read with `read_index` arrived, and the last message of the kind `other`.
    pub last_read: u64,
    pub last_other: u64,
    /// The highest term of a message that brought a commit index or a snapshot.
    pub informed_in: u64,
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
    /// The terms of such requests.
    pub stale_requests: RecentIds,
    /// The last vote request of each candidate.
    pub candidates: FxHashMap<Id, Evidence>,
    /// The terms that it has led.
    pub leaderships: BTreeMap<u64, Leadership>,
    pub reads: FxHashMap<Id, WaitingRead>,
}

impl Process {
    /// Returns its leadership, if it knows of no later term.
    pub(crate) fn leading(&self) -> Option<&Leadership> {
        self.leaderships
            .get(&self.term.value)
            .filter(|_| self.role == Role::Leader)
    }

    /// Whether a later term may have changed its log since it made a message of this term.
    pub(crate) fn has_left(&self, term: u64) -> bool {
        self.term.value > term || self.has_heard_since(term + 1)
    }

    /// Whether it has heard from the leader of this term or a later one.
    pub(crate) fn has_heard_since(&self, term: u64) -> bool {
        self.leaders
            .last_key_value()
            .is_some_and(|(newest, _)| *newest >= term)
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
    pub granted: Option<Evidence>,
}

/// What a follower has heard from the leader of one term.
#[derive(Debug, Default)]
pub(super) struct Heard {
    pub leader: Id,
    pub log: Log,
    pub commit: Mark,
    pub snapshot: Option<EntryId>,
    /// How far the logs matched when a later leader took over.
    pub matched_at_end: Option<u64>,
    /// The last request that named an entry.
    pub request: Option<Evidence>,
    pub requests: RecentIds,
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
    /// The end of its log while it led, with the entries that it sent before writing them.
    pub log: Log,
    /// A quorum has confirmed that it led at this moment.
    pub confirmed: u64,
}

impl Leadership {
    pub(crate) fn repliers(&self) -> impl Iterator<Item = &Id> {
        let replied = self
            .followers
            .iter()
            .filter(|(_, follower)| follower.has_replied);
        replied.map(|(id, _)| id)
    }
}

#[derive(Debug, Default)]
pub(super) struct Follower {
    pub matched: Mark,
    pub has_replied: bool,
    /// The moment of the last request to it, and of the first with each id.
    pub asked: u64,
    pub requests: RecentIds,
    /// The moment of the newest request that it may have answered.
    pub confirmed: u64,
}

#[derive(Debug)]
pub(super) struct WaitingRead {
    pub event: Evidence,
    pub moment: u64,
    /// The node's term, if the read follows the read-index protocol.
    pub term: Option<u64>,
    /// A leader's commit index, and the highest index that it had served.
    pub at_leader: Option<(Mark, Mark)>,
}
