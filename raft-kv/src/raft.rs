//! Consensus as a pure state machine: no clock, no I/O, no threads. Time, messages and proposals
//! go in; messages, log writes and committed entries come out.
//!
//! The algorithm is Raft as in Ongaro and Ousterhout, "In Search of an Understandable Consensus
//! Algorithm (Extended Version)", 2014, with pre-vote (Ongaro's dissertation, 9.6), check-quorum
//! and leader stickiness (6.2, 4.2.3), linearizable reads by read-index or by lease (6.4), learners
//! (4.2.1), and membership changes of one server at a time (4.1) with the correction of 2015: no
//! change before an entry of the leader's own term is committed.

mod actions;
mod chance;
mod config;
mod elections;
mod followers;
mod leases;
mod log;
mod membership;
mod reads;
mod replication;
mod trace;
mod types;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

pub use actions::Actions;
pub use chance::Chance;
pub use config::{Config, Recovered};
pub use log::Log;
pub use membership::{ChangeRefused, MemberChange};
pub use reads::Reads;
pub use types::{
    Body, Entry, HardState, LogImage, Member, Members, Message, Mismatch, Name, Payload, Snapshot,
    Time, Write,
};

use crate::bugs::Bug;
use followers::Incoming;
use leases::Lease;
use reads::Round;
use replication::Progress;

/// The maximum interval between ticks.
pub const TICK_MS: u64 = 10;

/// A node's current role.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// Follows a leader, or waits for one.
    Follower,
    /// Runs a pre-vote to learn whether it could win an election.
    PreCandidate,
    /// Stands for election.
    Candidate,
    /// Leads.
    Leader,
}

/// This node does not lead.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not the leader")]
pub struct NotLeader;

/// The Raft state machine of one node.
#[derive(Debug)]
pub struct Raft {
    config: Config,
    chance: Chance,
    /// The node's view of the time since it started.
    now_ms: u64,
    time: Time,
    role: Role,
    hard_state: HardState,
    hard_state_changed: bool,
    log: Log,
    /// The last entry known to be on this node's disk.
    durable: u64,
    commit: u64,
    /// The last committed entry handed out.
    handed_out: u64,
    snapshot: Option<Arc<Snapshot>>,
    members: Members,
    /// When it was last deposed.
    deposed_ms: Option<u64>,
    /// The index of the entry that set `members`, or 0 if they predate the retained log.
    members_index: u64,
    /// The members as of the start of the log.
    members_at_start: Members,
    leader: Option<Name>,
    heard_leader_ms: u64,
    election_due_ms: u64,
    heartbeat_due_ms: u64,
    votes: BTreeSet<Name>,
    /// The number of duplicate votes. Only `CountVoteTwice` counts them.
    votes_repeated: usize,
    /// When to send the vote requests that `FixedElectionTimeout` delays.
    vote_requests_due_ms: Option<u64>,
    /// The cluster time and the local time at which this node became leader.
    led_since_ms: (u64, u64),
    peers: BTreeMap<Name, Progress>,
    round: u64,
    reads_waiting: Vec<u64>,
    rounds: VecDeque<Round>,
    lease: Lease,
    reads_ready: Vec<(u64, u64)>,
    incoming: Option<Incoming>,
    restored: Option<Arc<Snapshot>>,
    actions: Actions,
    trace: Option<trace::Trace>,
}

impl Raft {
    /// Creates a node from the state recovered from its disk.
    pub fn new(config: Config, recovered: Recovered, time: Time) -> Raft {
        let now_ms = time.ms;
        let Recovered {
            log: image,
            snapshot,
        } = recovered;
        let mut raft = Raft {
            chance: Chance::new(config.seed),
            config,
            now_ms,
            time,
            role: Role::Follower,
            hard_state: image.hard_state,
            hard_state_changed: false,
            log: Log::new(image.start, image.entries),
            durable: 0,
            commit: image.start.0,
            handed_out: image.start.0,
            snapshot: None,
            members: Members::new(),
            deposed_ms: None,
            members_index: 0,
            members_at_start: image.members,
            leader: None,
            // With leases, a restarted node must not vote at once: it may have just heard a leader.
            heard_leader_ms: now_ms,
            election_due_ms: 0,
            heartbeat_due_ms: 0,
            votes: BTreeSet::new(),
            votes_repeated: 0,
            vote_requests_due_ms: None,
            led_since_ms: (0, 0),
            peers: BTreeMap::new(),
            round: 0,
            reads_waiting: Vec::new(),
            rounds: VecDeque::new(),
            lease: Lease::default(),
            reads_ready: Vec::new(),
            incoming: None,
            restored: None,
            actions: Actions::default(),
            trace: None,
        };
        raft.find_members();
        if let Some(snapshot) = snapshot {
            raft.start_from(snapshot);
        }
        // Bug: the whole log is treated as applied, although the state is older.
        if raft.config.bugs.has(Bug::SkipAfterSnapshot) {
            raft.commit = raft.log.last_index();
            raft.handed_out = raft.commit;
        }
        raft.durable = raft.log.last_index();
        raft.reset_election_timer();
        raft
    }

    /// Restores the snapshot from disk. If the node crashed between writing the snapshot and
    /// rewriting the log, this completes the rewrite.
    fn start_from(&mut self, snapshot: Arc<Snapshot>) {
        let continues = self.log.term_at(snapshot.index) == Some(snapshot.term);
        match continues {
            true => {
                self.commit = snapshot.index;
                // Bug: entries that the snapshot covers are applied again.
                self.handed_out = match self.config.bugs.has(Bug::ReplayAfterSnapshot) {
                    true => self.log.start().0,
                    false => snapshot.index,
                };
                self.restored = Some(Arc::clone(&snapshot));
                self.snapshot = Some(snapshot);
            }
            false => self.replace_state(snapshot),
        }
    }

    /// Advances the time. Call this before passing any other input to the node.
    pub fn tick(&mut self, time: Time) {
        let passed_ms = time.ms.saturating_sub(self.time.ms);
        self.time = Time {
            ms: self.time.ms.max(time.ms),
            ..time
        };
        // Bug: the node counts ticks instead of reading a clock, so it misses time spent paused.
        self.now_ms += match self.config.bugs.has(Bug::LeaseSurvivesPause) {
            true => passed_ms.min(TICK_MS),
            false => passed_ms,
        };
        match self.role {
            Role::Leader => self.tick_leader(),
            _ if self.now_ms >= self.election_due_ms => self.election_timeout(),
            Role::Candidate
                if self
                    .vote_requests_due_ms
                    .is_some_and(|at| self.now_ms >= at) =>
            {
                self.ask_for_votes();
            }
            _ => {}
        }
    }

    /// Handles a message from another node.
    pub fn receive(&mut self, message: Message) {
        if message.to != self.config.name {
            return;
        }
        self.trace_message("receive", &message.from, &message);
        let Message {
            from, term, body, ..
        } = message;
        if let Body::PreVote { proposed, last } = body {
            return self.on_pre_vote(from, proposed, last);
        }
        // Leader stickiness: ignore vote requests while a leader is live (D 4.2.3).
        if matches!(body, Body::Vote { .. }) && self.has_live_leader() {
            return;
        }
        // Bug: terms learned from other nodes are not kept, so a follower accepts any leader. A
        // deposed leader's entries then replace the follower's.
        let forgets = self.config.bugs.has(Bug::ForgetTerm)
            && self.role == Role::Follower
            && matches!(body, Body::Append { .. } | Body::Install { .. });
        if term > self.term() || (forgets && term != self.term()) {
            self.become_follower(term, None);
        }
        let current = term == self.term();
        match body {
            Body::PreVote { .. } => {}
            Body::PreVoteReply { proposed, granted } => {
                self.on_pre_vote_reply(from, proposed, granted);
            }
            Body::Vote { last } => self.on_vote(from, current, last),
            Body::VoteReply { granted } if current => self.on_vote_reply(from, granted),
            Body::Append {
                previous,
                entries,
                commit,
                round,
            } => match current {
                true => self.on_append(from, previous, entries, commit, round),
                false => self.refuse_append(from, previous.0),
            },
            Body::AppendReply { result, round } if current => {
                self.on_append_reply(&from, result, round);
            }
            Body::Install {
                last,
                offset,
                total,
                bytes,
                round,
            } => match current {
                true => self.on_install(from, last, offset, total, &bytes, round),
                false => self.refuse_append(from, last.0),
            },
            Body::InstallReply {
                index,
                received,
                round,
            } if current => {
                self.on_install_reply(&from, index, received, round);
            }
            // Ignore replies from earlier terms.
            Body::VoteReply { .. } | Body::AppendReply { .. } | Body::InstallReply { .. } => {}
        }
    }

    /// Appends an entry, if this node leads. Returns its index and term.
    ///
    /// # Errors
    /// Fails without appending if this node is not the leader.
    pub fn propose(&mut self, payload: Payload) -> Result<(u64, u64), NotLeader> {
        // Bug: a recently deposed leader keeps accepting proposals, in its successor's term.
        let was_leader = self.config.bugs.has(Bug::DeposedLeaderAppends)
            && self.role == Role::Follower
            && (self.deposed_ms).is_some_and(|at| self.now_ms < at + 4 * self.config.election_ms);
        if self.role != Role::Leader && !was_leader {
            return Err(NotLeader);
        }
        Ok(self.append_own(payload))
    }

    /// Queues pending replication and read messages. Call this after each batch of inputs.
    pub fn flush(&mut self) {
        if self.role == Role::Leader {
            self.start_round_if_idle();
            self.replicate(false);
        }
    }

    /// Takes the pending actions. Perform the writes, send the messages, then call
    /// [`Raft::persisted`].
    pub fn take_actions(&mut self) -> Actions {
        let mut actions = std::mem::take(&mut self.actions);
        // Bug: replies that promise durability are sent before the sync.
        if self.config.bugs.has(Bug::FsyncAfterReply) {
            actions.early.append(&mut actions.messages);
        }
        if self.hard_state_changed {
            self.hard_state_changed = false;
            // A leader may send appends before syncing its log (D 10.2.1), but not before its term.
            if !self.config.bugs.has(Bug::FsyncAfterReply) {
                actions.messages.splice(0..0, actions.early.drain(..));
            }
            // Bug: a restarted node loses its term and its vote.
            if !self.config.bugs.has(Bug::ForgetTerm) {
                self.trace_hard_state();
                actions
                    .writes
                    .push(Write::HardState(self.hard_state.clone()));
            }
        }
        actions
    }

    /// Records that the writes of the last [`Raft::take_actions`] are durable.
    pub fn persisted(&mut self) {
        self.durable = self.log.last_index();
        if self.role == Role::Leader {
            self.advance_commit();
        }
    }

    /// Returns the next committed entry to apply. Returns `None` if there is none, or if the caller
    /// must first take a restored snapshot.
    pub(crate) fn next_committed(&mut self) -> Option<Arc<Entry>> {
        let next = self.handed_out + 1;
        // Bug: entries are applied on append, although they may still be replaced.
        let known = match self.config.bugs.has(Bug::ApplyBeforeCommit) {
            true => self.log.last_index(),
            false => self.commit,
        };
        if next > known || self.restored.is_some() {
            return None;
        }
        let entry = self.log.get(next).cloned()?;
        self.handed_out = next;
        Some(entry)
    }

    /// Takes a restored snapshot. The caller must load it before applying further entries.
    pub(crate) fn take_restored(&mut self) -> Option<Arc<Snapshot>> {
        self.restored.take()
    }

    /// Creates a snapshot from `data`, the encoded state as of the last entry handed out. Drops the
    /// entries that the snapshot covers, except for the last `entries_kept`.
    pub(crate) fn compact(&mut self, data: Vec<u8>, entries_kept: u64) {
        let index = self.handed_out;
        let Some(term) = self.log.term_at(index) else {
            return;
        };
        let members = self.members_as_of(index);
        let entry_ms = self.log.get(index).map(|entry| entry.time_ms);
        let time_ms = entry_ms.unwrap_or_else(|| self.latest_time_ms());
        // Bug: with term 0, a log that starts at this snapshot looks older than any other.
        let term = match self.config.bugs.has(Bug::SnapshotWithoutTerm) {
            true => 0,
            false => term,
        };
        self.snapshot = Some(Arc::new(Snapshot {
            index,
            term,
            time_ms,
            members,
            data,
        }));
        // Bug: the log grows for ever, in memory and on disk.
        if !self.config.bugs.has(Bug::NeverCompact) {
            self.drop_log(index.saturating_sub(entries_kept));
        }
        self.write_snapshot();
        self.note(format!("took a snapshot at {index}"));
        // `InstallRollsBack` needs snapshots in flight, so send each one to every follower.
        if self.config.bugs.has(Bug::InstallRollsBack) && self.role == Role::Leader {
            self.offer_snapshot();
        }
    }

    /// Returns the current term.
    pub fn term(&self) -> u64 {
        self.hard_state.term
    }

    /// Returns the current role.
    pub fn role(&self) -> Role {
        self.role
    }

    /// Returns the node's name.
    pub fn name(&self) -> &Name {
        &self.config.name
    }

    /// Returns the leader, if known.
    pub(crate) fn leader(&self) -> Option<&Name> {
        self.leader.as_ref()
    }

    /// Returns the latest membership known to this node.
    pub fn members(&self) -> &Members {
        &self.members
    }

    /// The last entry known to be committed.
    pub fn commit(&self) -> u64 {
        self.commit
    }

    /// The last committed entry handed out.
    pub fn applied(&self) -> u64 {
        self.handed_out
    }

    /// The index of the latest snapshot, 0 when there is none.
    pub(crate) fn snapshot_index(&self) -> u64 {
        self.snapshot.as_ref().map_or(0, |snapshot| snapshot.index)
    }

    /// The log.
    pub fn log(&self) -> &Log {
        &self.log
    }

    /// Whether a node has a vote.
    fn votes(&self, name: &Name) -> bool {
        self.members.get(name).is_some_and(|member| !member.learner)
    }

    /// Returns the number of voters in a quorum.
    fn quorum(&self) -> usize {
        let nodes = self
            .members
            .values()
            .filter(|member| !member.learner)
            .count();
        // Bug: with an even split, or when a leader keeps a single follower of four, both sides
        // elect a leader and commit.
        match self.config.bugs.has(Bug::QuorumMinusOne) {
            true => (nodes / 2).max(1),
            false => nodes / 2 + 1,
        }
    }

    /// Returns the highest value that a quorum has reached, given each node's value from `reached`.
    /// If `learners` is true, learners count towards the quorum.
    fn reached_by_quorum(&self, learners: bool, reached: impl Fn(&Name) -> u64) -> u64 {
        let counted = self
            .members
            .keys()
            .filter(|name| learners || self.votes(name));
        let mut all: Vec<u64> = counted.map(&reached).collect();
        // Bug: a removed leader still counts itself towards the quorum.
        if self.config.bugs.has(Bug::RemovedLeaderCountsItself)
            && !self.members.contains_key(&self.config.name)
        {
            all.push(reached(&self.config.name));
        }
        all.sort_unstable_by(|a, b| b.cmp(a));
        all.get(self.quorum() - 1).copied().unwrap_or(0)
    }

    fn other_members(&self) -> Vec<Name> {
        self.members
            .keys()
            .filter(|name| **name != self.config.name)
            .cloned()
            .collect()
    }

    fn send(&mut self, to: Name, body: Body) {
        let message = Message {
            from: Arc::clone(&self.config.name),
            to,
            term: self.term(),
            body,
        };
        let from_leader = matches!(message.body, Body::Append { .. } | Body::Install { .. });
        match from_leader {
            true => self.actions.early.push(message),
            false => self.actions.messages.push(message),
        }
    }

    #[track_caller]
    fn append_own(&mut self, payload: Payload) -> (u64, u64) {
        let (index, term) = (self.log.last_index() + 1, self.term());
        let time_ms = self.cluster_time_ms();
        self.append_entries(vec![Arc::new(Entry {
            index,
            term,
            time_ms,
            payload,
        })]);
        (index, term)
    }

    /// Returns the cluster time for a new entry of this leader.
    fn cluster_time_ms(&self) -> u64 {
        // Bug: entries carry the wall-clock time, which then decides the order of writes.
        if self.config.bugs.has(Bug::LastWriteWinsClock) {
            return self.time.wall_ms;
        }
        let (cluster_ms, own_ms) = self.led_since_ms;
        let now_ms = cluster_ms + self.now_ms.saturating_sub(own_ms);
        now_ms.max(self.latest_time_ms())
    }

    /// Returns the latest cluster time in this node's log and snapshot.
    fn latest_time_ms(&self) -> u64 {
        let snapshot_ms = self
            .snapshot
            .as_ref()
            .map_or(0, |snapshot| snapshot.time_ms);
        self.log.last_time_ms().unwrap_or(0).max(snapshot_ms)
    }

    #[track_caller]
    fn append_entries(&mut self, entries: Vec<Arc<Entry>>) {
        self.trace_entries(&entries);
        for entry in &entries {
            if let Payload::Members(members) = &entry.payload {
                self.adopt_members(entry.index, members.clone());
            }
            self.log.push(Arc::clone(entry));
        }
        if let Some(Write::Append(waiting)) = self.actions.writes.last_mut() {
            waiting.extend(entries);
        } else if !entries.is_empty() {
            self.actions.writes.push(Write::Append(entries));
        }
    }

    #[track_caller]
    fn write_snapshot(&mut self) {
        self.trace_snapshot();
        let Some(snapshot) = &self.snapshot else {
            return;
        };
        let forgets = self.config.bugs.has(Bug::ForgetTerm);
        let hard_state = if forgets {
            HardState::default()
        } else {
            self.hard_state.clone()
        };
        let image = LogImage {
            hard_state,
            start: self.log.start(),
            members: self.members_at_start.clone(),
            entries: self.log.tail(self.log.start().0 + 1),
        };
        // The image holds the whole log, so it supersedes all pending writes.
        self.actions.writes = vec![Write::Snapshot(Arc::clone(snapshot), image)];
    }

    fn note(&mut self, line: String) {
        self.actions.notes.push(line);
    }
}
