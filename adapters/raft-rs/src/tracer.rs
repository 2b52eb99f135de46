//! Turns a node's steps into lines.

use std::fmt::{Arguments, Display};
use std::fs::File;
use std::io::Write;
use std::mem;

use raft::prelude::{Entry, HardState, Message, MessageType, Snapshot};
use raft::{GetEntriesContext, RawNode, StateRole, Storage};

use crate::fields::{Ballot, Json, Outline, Position, hash};

macro_rules! emit {
    ($tracer:expr, $event:expr, $($fields:tt)+) => {
        $tracer.add_line($event, format_args!($($fields)+))
    };
}

/// The file, and the node's state as last traced.
pub(crate) struct Tracer {
    file: File,
    lines: Vec<u8>,
    node: u64,
    /// The field `group` with its comma, or nothing.
    group: String,
    seq: u64,
    role: Option<(StateRole, u64)>,
    ballot: Ballot,
    snapshot: u64,
    last: Position,
    commit: u64,
    /// The writes that are only in memory, with their IDs.
    unstored: Vec<(u64, Change)>,
    /// The IDs of those that the storage has.
    unsynced: Vec<u64>,
}

/// What a write results in. By that it is recognized when the storage gets it.
#[derive(Clone, Copy, PartialEq)]
enum Change {
    Ballot(Ballot),
    Log(Position),
    Snapshot(u64),
}

impl Tracer {
    pub fn boot<S: Storage>(
        file: File,
        group: Option<u64>,
        node: &RawNode<S>,
        snapshot: &Snapshot,
    ) -> raft::Result<Self> {
        let (raft, log) = (&node.raft, &node.raft.raft_log);
        let entries = log.entries(log.first_index(), None, GetEntriesContext::empty(false))?;
        let ballot = Ballot {
            term: raft.term,
            vote: raft.vote,
        };
        let mut tracer = Self {
            file,
            lines: Vec::new(),
            node: raft.id,
            group: group.map_or_else(String::new, |group| format!(r#","group":"{group}""#)),
            seq: 0,
            role: None,
            ballot,
            snapshot: snapshot.get_metadata().index,
            last: Position {
                index: log.last_index(),
                term: log.last_term(),
            },
            commit: log.committed,
            unstored: Vec::new(),
            unsynced: Vec::new(),
        };
        let (snapshot, entries, commit) = (Json(snapshot), Json(&entries[..]), log.committed);
        emit!(
            tracer,
            "boot",
            r#",{ballot},"snapshot":{snapshot},"entries":{entries},"commit":{commit}"#
        );
        // This confirms no write. It tells that syncs are traced, even if the storage never makes one.
        emit!(tracer, "synced", "");
        tracer.members(node);
        tracer.observe(node);
        tracer.flush();
        Ok(tracer)
    }

    /// Traces what has changed in memory. A `Ready` would merge several steps, and lose their order.
    pub fn observe<S: Storage>(&mut self, node: &RawNode<S>) {
        let raft = &node.raft;
        let (term, vote, commit) = (raft.term, raft.vote, raft.raft_log.committed);
        if self.role.replace((raft.state, term)) != self.role {
            let role = match raft.state {
                StateRole::Follower => "follower",
                StateRole::PreCandidate => "pre_candidate",
                StateRole::Candidate => "candidate",
                StateRole::Leader => "leader",
            };
            emit!(self, "role", r#","role":"{role}","term":{term}"#);
        }
        let ballot = Ballot { term, vote };
        if mem::replace(&mut self.ballot, ballot) != ballot {
            self.write(Change::Ballot(ballot), ballot);
        }
        self.observe_snapshot(node);
        self.observe_entries(node);
        if mem::replace(&mut self.commit, commit) < commit {
            emit!(self, "commit", r#","index":{commit}"#);
        }
    }

    fn observe_snapshot<S: Storage>(&mut self, node: &RawNode<S>) {
        let Some(snapshot) = node.snap() else { return };
        let (index, term) = (snapshot.get_metadata().index, snapshot.get_metadata().term);
        if mem::replace(&mut self.snapshot, index) != index {
            // The library drops its whole log for a leader's snapshot.
            self.last = Position { index, term };
            let (snapshot, next) = (Json(snapshot), index + 1);
            self.write(
                Change::Snapshot(index),
                format_args!(r#""snapshot":{snapshot},"truncate":{next}"#),
            );
            self.members(node);
        }
    }

    fn observe_entries<S: Storage>(&mut self, node: &RawNode<S>) {
        let log = &node.raft.raft_log;
        let mut entries = log.unstable_entries();
        if log.match_term(self.last.index, self.last.term) {
            entries = &entries[entries.partition_point(|entry| entry.index <= self.last.index)..];
        }
        if let Some(last) = entries.last() {
            self.last = Position::of(last);
            self.write(
                Change::Log(self.last),
                format_args!(r#""entries":{}"#, Json(entries)),
            );
        }
    }

    pub fn members<S: Storage>(&mut self, node: &RawNode<S>) {
        let members = node.raft.prs().conf().to_conf_state();
        emit!(self, "members", r#","members":{}"#, Json(&members));
    }

    fn write(&mut self, change: Change, fields: impl Display) {
        let id = self.next_id();
        emit!(self, "write", r#","id":{id},{fields}"#);
        self.unstored.push((id, change));
    }

    pub fn store(&mut self, entries: &[Entry], state: Option<&HardState>) {
        if let Some(&HardState { term, vote, .. }) = state {
            self.hand_over(Change::Ballot(Ballot { term, vote }));
        }
        if let Some(last) = entries.last() {
            self.hand_over(Change::Log(Position::of(last)));
        }
    }

    pub fn store_snapshot(&mut self, snapshot: &Snapshot) {
        let index = snapshot.get_metadata().index;
        // The library knows nothing of a node's own snapshots, so `observe` has not seen them.
        if index > self.snapshot {
            self.snapshot = index;
            let snapshot = Json(snapshot);
            self.write(
                Change::Snapshot(index),
                format_args!(r#""snapshot":{snapshot}"#),
            );
        }
        self.hand_over(Change::Snapshot(index));
    }

    /// Confirms only what the storage was given, so that a part of a `Ready` that is left out shows.
    pub fn synced(&mut self) {
        for id in mem::take(&mut self.unsynced) {
            emit!(self, "synced", r#","id":{id}"#);
        }
    }

    pub fn compact(&mut self, index: u64) {
        let id = self.next_id();
        emit!(self, "write", r#","id":{id},"compact":{index}"#);
        self.unsynced.push(id);
    }

    pub fn apply(&mut self, entry: &Entry) {
        let (position, hash) = (Position::of(entry), hash(&entry.data));
        emit!(self, "apply", r#",{position},"hash":{hash}"#);
    }

    pub fn restore(&mut self, snapshot: &Snapshot) {
        emit!(self, "restore", r#","snapshot":{}"#, Json(snapshot));
    }

    pub fn read(&mut self, asks_quorum: bool) -> u64 {
        let id = self.next_id();
        emit!(self, "read", r#","id":{id},"read_index":{asks_quorum}"#);
        id
    }

    pub fn serve_read(&mut self, id: u64, applied: u64) {
        emit!(self, "serve", r#","id":{id},"index":{applied}"#);
    }

    pub fn serve_write(&mut self, proposed: Position) {
        emit!(self, "serve", ",{proposed}");
    }

    fn hand_over(&mut self, stored: Change) {
        if let Some(&(newest, _)) = self.unstored.iter().rfind(|(_, change)| *change == stored) {
            let kind = mem::discriminant(&stored);
            self.unstored
                .retain(|(id, change)| *id > newest || mem::discriminant(change) != kind);
            self.unsynced.push(newest);
        }
    }

    pub fn message(&mut self, event: &str, peer: u64, message: &Message) {
        let Message {
            term,
            index,
            commit,
            reject,
            ..
        } = *message;
        let anchor = Position {
            index,
            term: message.log_term,
        };
        macro_rules! kind {
            ($kind:literal, $($fields:tt)+) => {
                emit!(self, event, r#","kind":"{}","peer":"{peer}","term":{term}{}"#, $kind, format_args!($($fields)+))
            };
        }
        match message.get_msg_type() {
            MessageType::MsgRequestVote => {
                kind!("vote", r#","last":{{{anchor}}},"commit":{commit}"#)
            }
            MessageType::MsgRequestVoteResponse => {
                kind!("vote_reply", r#","granted":{},"commit":{commit}"#, !reject)
            }
            MessageType::MsgAppend => kind!(
                "append",
                r#","previous":{{{anchor}}},"entries":{},"commit":{commit}"#,
                Outline(&message.entries)
            ),
            // Only these confirm reads: the one that their context names, and those before it.
            MessageType::MsgHeartbeat if !message.context.is_empty() => {
                kind!(
                    "append",
                    r#","commit":{commit},"id":{}"#,
                    hash(&message.context)
                )
            }
            MessageType::MsgHeartbeatResponse if !message.context.is_empty() => {
                kind!("append_reply", r#","id":{}"#, hash(&message.context))
            }
            MessageType::MsgHeartbeat => kind!("append", r#","commit":{commit}"#),
            MessageType::MsgAppendResponse if !reject => {
                kind!("append_reply", r#","matched":{index}"#)
            }
            MessageType::MsgAppendResponse | MessageType::MsgHeartbeatResponse => {
                kind!("append_reply", "")
            }
            MessageType::MsgSnapshot => {
                kind!("snapshot", r#","last":{}"#, Json(message.get_snapshot()))
            }
            // The receiver may commit by these.
            MessageType::MsgRequestPreVote | MessageType::MsgRequestPreVoteResponse => {
                kind!("other", r#","commit":{commit}"#)
            }
            MessageType::MsgReadIndexResp => kind!("other", r#","commit":{index}"#),
            _ => {}
        }
    }

    /// A write or a read is named by the number of its line.
    fn next_id(&self) -> u64 {
        self.seq + 1
    }

    fn add_line(&mut self, event: &str, fields: Arguments) {
        self.seq += 1;
        let (node, group, seq) = (self.node, &self.group, self.seq);
        writeln!(
            self.lines,
            r#"{{"node":"{node}"{group},"seq":{seq},"event":"{event}"{fields}}}"#
        )
        .expect("a vector takes any text");
    }

    /// A failure must not stop the node. The checker notices the gap in `seq`.
    pub fn flush(&mut self) {
        self.file.write_all(&self.lines).unwrap_or(());
        self.lines.clear();
    }
}
