//! Writes Whitewater's Raft trace for raft-rs 0.7, for one node in a process. Copy this file and add
//! these calls. They do nothing unless `WHITEWATER_RAFT_TRACE` names a file.
//!
//! ```text
//! trace::boot(&node, &snapshot)?          after RawNode::new, with the stored snapshot or an empty one
//! trace::receive(&message)                before step
//! trace::observe(&node)                   after each step, tick, propose, campaign, advance or on_persist_ready
//! trace::members(&node)                   after apply_conf_change
//! trace::send(&messages)                  before they leave
//! trace::store(entries, hard_state)       in the storage, before it writes them
//! trace::store_snapshot(&snapshot)        likewise, be it the node's own or a leader's
//! trace::synced()                         after a sync of all that was stored
//! trace::compact(index)                   before the entries up to it are dropped
//! trace::apply(&entry)                    before the state machine takes it
//! trace::restore(&snapshot)               when the state machine loads it
//! let id = trace::read(asks_quorum)       before read_index
//! trace::serve_read(id, applied)          before a client is answered
//! trace::serve_write(index)               likewise
//! trace::flush()                          before the loop waits
//! ```

use std::fmt::{self, Arguments, Display, Formatter};
use std::fs::File;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::io::{self, Write};
use std::sync::{Mutex, OnceLock};
use std::{env, mem};

use raft::prelude::{ConfState, Entry, EntryType, HardState, Message, MessageType, Snapshot};
use raft::{GetEntriesContext, INVALID_ID, RawNode, StateRole, Storage};

static TRACER: OnceLock<Mutex<Tracer>> = OnceLock::new();

macro_rules! emit {
    ($tracer:expr, $event:expr, $($fields:tt)+) => {
        $tracer.add_line($event, format_args!($($fields)+))
    };
}

pub fn boot<S: Storage>(node: &RawNode<S>, snapshot: &Snapshot) -> raft::Result<()> {
    let Some(path) = env::var_os("WHITEWATER_RAFT_TRACE") else {
        return Ok(());
    };
    let (raft, log) = (&node.raft, &node.raft.raft_log);
    let entries = log.entries(log.first_index(), None, GetEntriesContext::empty(false))?;
    let ballot = Ballot {
        term: raft.term,
        vote: raft.vote,
    };
    let mut tracer = Tracer {
        file: File::options().create(true).append(true).open(path)?,
        lines: Vec::new(),
        node: raft.id,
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
    let second_node = |_| io::Error::other("this process already traces a node").into();
    TRACER.set(Mutex::new(tracer)).map_err(second_node)
}

/// Traces what has changed in memory. A `Ready` would merge several steps, and lose their order.
pub fn observe<S: Storage>(node: &RawNode<S>) {
    record(|tracer| tracer.observe(node));
}

pub fn members<S: Storage>(node: &RawNode<S>) {
    record(|tracer| {
        tracer.members(node);
        tracer.observe(node);
    });
}

pub fn receive(message: &Message) {
    record(|tracer| tracer.message("receive", message.from, message));
}

pub fn send(messages: &[Message]) {
    if !messages.is_empty() {
        publish(|tracer| {
            for message in messages {
                tracer.message("send", message.to, message);
            }
        });
    }
}

pub fn store(entries: &[Entry], state: Option<&HardState>) {
    if !entries.is_empty() || state.is_some() {
        publish(|tracer| {
            if let Some(&HardState { term, vote, .. }) = state {
                tracer.store(Change::Ballot(Ballot { term, vote }));
            }
            if let Some(last) = entries.last() {
                tracer.store(Change::Log(Position::of(last)));
            }
        });
    }
}

pub fn store_snapshot(snapshot: &Snapshot) {
    publish(|tracer| {
        let index = snapshot.get_metadata().index;
        // The library knows nothing of a node's own snapshots, so `observe` has not seen them.
        if index > tracer.snapshot {
            tracer.snapshot = index;
            let snapshot = Json(snapshot);
            tracer.write(
                Change::Snapshot(index),
                format_args!(r#""snapshot":{snapshot}"#),
            );
        }
        tracer.store(Change::Snapshot(index));
    });
}

/// Confirms only what the storage was given, so that a part of a `Ready` that is left out shows.
pub fn synced() {
    publish(|tracer| {
        for id in mem::take(&mut tracer.unsynced) {
            emit!(tracer, "synced", r#","id":{id}"#);
        }
    });
}

pub fn compact(index: u64) {
    publish(|tracer| {
        let id = tracer.next_id();
        emit!(tracer, "write", r#","id":{id},"compact":{index}"#);
        tracer.unsynced.push(id);
    });
}

pub fn apply(entry: &Entry) {
    let position = Position::of(entry);
    record(|tracer| emit!(tracer, "apply", r#",{position},"hash":{}"#, hash(entry)));
}

pub fn restore(snapshot: &Snapshot) {
    record(|tracer| emit!(tracer, "restore", r#","snapshot":{}"#, Json(snapshot)));
}

/// Returns the ID for `serve_read`. A read asks a quorum under `ReadOnlyOption::Safe`.
pub fn read(asks_quorum: bool) -> u64 {
    let mut id = 0;
    publish(|tracer| {
        id = tracer.next_id();
        emit!(tracer, "read", r#","id":{id},"read_index":{asks_quorum}"#);
    });
    id
}

pub fn serve_read(id: u64, applied: u64) {
    publish(|tracer| emit!(tracer, "serve", r#","id":{id},"index":{applied}"#));
}

pub fn serve_write(index: u64) {
    publish(|tracer| emit!(tracer, "serve", r#","index":{index}"#));
}

pub fn flush() {
    record(Tracer::flush);
}

/// For steps in memory. Their lines can wait, since a crash undoes those steps too.
fn record(step: impl FnOnce(&mut Tracer)) {
    if let Some(Ok(mut tracer)) = TRACER.get().map(Mutex::lock) {
        step(&mut tracer);
    }
}

/// For steps that involve the disk, a peer or a client.
fn publish(step: impl FnOnce(&mut Tracer)) {
    record(|tracer| {
        step(tracer);
        tracer.flush();
    });
}

/// The file, and the node's state as last traced.
struct Tracer {
    file: File,
    lines: Vec<u8>,
    node: u64,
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
    fn observe<S: Storage>(&mut self, node: &RawNode<S>) {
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

    fn members<S: Storage>(&mut self, node: &RawNode<S>) {
        let members = node.raft.prs().conf().to_conf_state();
        emit!(self, "members", r#","members":{}"#, Json(&members));
    }

    fn write(&mut self, change: Change, fields: impl Display) {
        let id = self.next_id();
        emit!(self, "write", r#","id":{id},{fields}"#);
        self.unstored.push((id, change));
    }

    fn store(&mut self, stored: Change) {
        if let Some(&(newest, _)) = self.unstored.iter().rfind(|(_, change)| *change == stored) {
            let kind = mem::discriminant(&stored);
            self.unstored
                .retain(|(id, change)| *id > newest || mem::discriminant(change) != kind);
            self.unsynced.push(newest);
        }
    }

    fn message(&mut self, event: &str, peer: u64, message: &Message) {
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
                emit!(self, event, r#","kind":"{}","peer":{peer},"term":{term}{}"#, $kind, format_args!($($fields)+))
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
        let (node, seq) = (self.node, self.seq);
        writeln!(
            self.lines,
            r#"{{"node":{node},"seq":{seq},"event":"{event}"{fields}}}"#
        )
        .expect("a vector takes any text");
    }

    /// A failure must not stop the node. The checker notices the gap in `seq`.
    fn flush(&mut self) {
        self.file.write_all(&self.lines).unwrap_or(());
        self.lines.clear();
    }
}

fn hash(entry: &Entry) -> u32 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(&entry.data) as u32
}

#[derive(Clone, Copy, PartialEq)]
struct Ballot {
    term: u64,
    vote: u64,
}

impl Display for Ballot {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        match self.vote {
            INVALID_ID => write!(out, r#""term":{}"#, self.term),
            vote => write!(out, r#""term":{},"vote":{vote}"#, self.term),
        }
    }
}

#[derive(Clone, Copy, PartialEq)]
struct Position {
    index: u64,
    term: u64,
}

impl Position {
    fn of(&Entry { index, term, .. }: &Entry) -> Self {
        Self { index, term }
    }
}

impl Display for Position {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        write!(out, r#""index":{},"term":{}"#, self.index, self.term)
    }
}

/// The first and last entry of each term.
struct Outline<'a>(&'a [Entry]);

impl Display for Outline<'_> {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        out.write_str("[")?;
        let mut comma = "";
        for run in self.0.chunk_by(|left, right| left.term == right.term) {
            for entry in run.first().into_iter().chain(run[1..].last()) {
                write!(out, "{comma}{{{}}}", Position::of(entry))?;
                comma = ",";
            }
        }
        out.write_str("]")
    }
}

struct Json<T>(T);

impl Display for Json<&[Entry]> {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        out.write_str("[")?;
        let mut comma = "";
        for entry in self.0 {
            let (position, hash) = (Position::of(entry), hash(entry));
            let change = match entry.get_entry_type() {
                EntryType::EntryNormal => "",
                _ => r#","change":true"#,
            };
            write!(out, r#"{comma}{{{position},"hash":{hash}{change}}}"#)?;
            comma = ",";
        }
        out.write_str("]")
    }
}

impl Display for Json<&Snapshot> {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        if self.0.is_empty() {
            return out.write_str("null");
        }
        let about = self.0.get_metadata();
        let (index, term, members) = (about.index, about.term, Json(about.get_conf_state()));
        write!(
            out,
            r#"{{"index":{index},"term":{term},"members":{members}}}"#
        )
    }
}

impl Display for Json<&ConfState> {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        write!(
            out,
            r#"{{"voters":{:?},"outgoing":{:?},"learners":{:?}}}"#,
            self.0.voters, self.0.voters_outgoing, self.0.learners
        )
    }
}
