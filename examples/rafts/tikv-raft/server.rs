//! A key-value server around raft-rs, the Raft library of TiKV: threads, HTTP for clients, TCP between
//! nodes.
//!
//! ```text
//! GET  /kv/KEY                              200 {"value": V}, null where there is nothing
//! PUT  /kv/KEY      {"value": V}            200 {"swapped": true}
//! POST /kv/KEY/cas  {"old": V, "new": V}    200 {"swapped": true or false}
//! GET  /status                              200 {"id": …, "leader": …, "term": …}, 503 without a leader
//! GET  /applied                             200 {"applied": INDEX, "digest": …, "recent": ["INDEX=DIGEST", …]}
//! GET  /members                             200 {"voters": [ID, …], "learners": [ID, …]}
//! POST /add/ID, /learner/ID, /remove/ID     200 once the change of members is applied
//! POST /transfer/ID                         200 once a transfer of leadership has begun
//! POST /snapshot                            200 once a snapshot is asked for
//! ```
//!
//! A node that does not lead answers 307 with the leader's address. After that and after a 503 nothing
//! was done and nothing will be; after a 500 the outcome is unknown.

mod http;
mod journal;
mod peers;
mod store;

use std::collections::HashMap;
use std::error::Error;
use std::mem;
use std::path::PathBuf;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::{Duration, Instant};

use clap::{Parser, ValueEnum};
use journal::Journal;
use peers::Peers;
use protobuf::Message as _;
use raft::prelude::{
    ConfChange, ConfChangeType, ConfState, Config, Entry, EntryType, Message, MessageType, RawNode,
    Snapshot, SnapshotStatus,
};
use raft::{INVALID_ID, ReadOnlyOption, StateRole};
use serde_json::{Value, json};
use store::{Command, Store};
use whitewater_raft_rs::{Trace, TracedNode};

const ELECTION_TICKS: u32 = 10;

#[derive(Parser)]
struct Args {
    /// This node's number
    #[arg(long)]
    id: u64,
    /// The client addresses of all nodes: IP:PORT,… ordered by node number, from 1
    #[arg(long, value_delimiter = ',')]
    clients: Vec<String>,
    /// The peer addresses of all nodes, in the same order
    #[arg(long, value_delimiter = ',')]
    peers: Vec<String>,
    /// The folder of the journal
    #[arg(long)]
    data: PathBuf,
    #[arg(long, value_enum, default_value = "index")]
    reads: Reads,
    /// Wait for the disk before anything is acknowledged
    #[arg(long, value_enum, default_value = "on")]
    fsync: Switch,
    /// Without data, wait for a leader instead of founding the cluster
    #[arg(long)]
    join: bool,
    /// The shortest election timeout
    #[arg(long, default_value_t = 500)]
    election_ms: u64,
    /// Entries between two snapshots
    #[arg(long, default_value_t = 1000)]
    snapshot_entries: u64,
    /// Entries kept after a snapshot, for nodes that are a little behind
    #[arg(long, default_value_t = 500)]
    trailing_entries: u64,
    /// The size of the entries in a message; one always fits
    #[arg(long, default_value_t = 1 << 20)]
    message_bytes: u64,
    /// Unanswered messages with entries to each node
    #[arg(long, default_value_t = 256)]
    in_flight: usize,
    /// A node asks before it begins an election
    #[arg(long, value_enum, default_value = "on")]
    pre_vote: Switch,
    /// A leader that hears of no majority steps down
    #[arg(long, value_enum, default_value = "on")]
    check_quorum: Switch,
    /// Write a Raft trace to the file that WHITEWATER_RAFT_TRACE names
    #[arg(long, value_enum, default_value = "off")]
    trace: Switch,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Reads {
    /// The leader asks a majority whether it still leads
    Index,
    /// The leader trusts that no other node leads for an election timeout
    Lease,
    /// Every node answers from its own state
    Local,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Switch {
    On,
    Off,
}

/// A request of a client.
enum Question {
    Status,
    Digests,
    Members,
    Snapshot,
    Transfer(u64),
    ChangeMember(ConfChangeType, u64),
    Read(String),
    Change(Command),
}

/// The key that a client reads.
struct ReadKey {
    name: String,
    trace_id: u64,
}

/// A response to a client.
enum Answer {
    Done(Value),
    /// Another node leads: its number.
    Elsewhere(u64),
    NotDone(Value),
}

/// A message to the node's thread.
enum Event {
    Message(Message),
    Unreachable(u64),
    SnapshotSent(u64, SnapshotStatus),
    Client(Question, Sender<Answer>),
}

/// The data owned by the node's thread: Raft, the state machine and pending requests.
struct Node {
    args: Args,
    raft: TracedNode<Journal>,
    trace: Trace,
    peers: Peers,
    store: Store,
    /// The role, the leader and the term as of the last write. A crash could undo later ones.
    status: (StateRole, u64, u64),
    /// Whatever the number of entries since the last one.
    snapshot_due: bool,
    /// Pending changes by log index, each with the term of its entry.
    changes: HashMap<u64, (u64, Sender<Answer>)>,
    /// Unconfirmed reads, by the request ID passed to Raft.
    asked: HashMap<Vec<u8>, (ReadKey, Sender<Answer>)>,
    /// Reads that may be answered once this index is applied.
    confirmed: Vec<(u64, ReadKey, Sender<Answer>)>,
    read_count: u64,
}

impl Node {
    fn run(mut self, events: &Receiver<Event>) -> Result<(), Box<dyn Error>> {
        let tick = Duration::from_millis(self.args.election_ms) / ELECTION_TICKS;
        let mut next_tick = Instant::now() + tick;
        self.note_status();
        loop {
            match events.recv_timeout(next_tick.saturating_duration_since(Instant::now())) {
                Ok(event) => self.take(event),
                Err(RecvTimeoutError::Timeout) => {}
                Err(error) => return Err(error.into()),
            }
            // Batch the queued events into one disk write.
            events.try_iter().for_each(|event| self.take(event));
            if Instant::now() >= next_tick {
                self.raft.tick();
                next_tick = Instant::now() + tick;
            }
            while self.raft.has_ready() {
                self.work()?;
            }
            self.compact()?;
        }
    }

    fn take(&mut self, event: Event) {
        match event {
            // An emptied node keeps its ID, so a deposed leader may count on entries that it had before.
            Event::Message(message)
                if self.args.join
                    && message.msg_type == MessageType::MsgHeartbeat
                    && message.commit > self.raft.raft.raft_log.last_index() => {}
            // An error is about a message that came too late.
            Event::Message(message) => self.raft.step(message).unwrap_or(()),
            Event::Unreachable(id) => self.raft.report_unreachable(id),
            Event::SnapshotSent(id, status) => self.raft.report_snapshot(id, status),
            Event::Client(question, asker) => {
                if let Some(answer) = self.answer(question, &asker) {
                    tell(&asker, answer);
                }
            }
        }
    }

    /// Returns the answer, unless it comes later.
    fn answer(&mut self, question: Question, asker: &Sender<Answer>) -> Option<Answer> {
        let raft = &self.raft.raft;
        Some(match question {
            Question::Status => {
                let (_, leader, term) = self.status;
                let status = json!({ "id": raft.id, "leader": leader, "term": term });
                match leader {
                    INVALID_ID => Answer::NotDone(status),
                    _ => Answer::Done(status),
                }
            }
            Question::Digests => Answer::Done(self.store.digests()),
            Question::Members => {
                let members = raft.prs().conf().to_conf_state();
                Answer::Done(json!({ "voters": members.voters, "learners": members.learners }))
            }
            Question::Snapshot => {
                self.snapshot_due = true;
                Answer::Done(json!({}))
            }
            Question::Read(key) if self.args.reads == Reads::Local => {
                self.read(&self.begin_read(key))
            }
            _ if raft.leader_id == INVALID_ID => refusal("no leader"),
            _ if raft.state != StateRole::Leader => Answer::Elsewhere(raft.leader_id),
            Question::Transfer(id) => {
                self.raft.transfer_leader(id);
                Answer::Done(json!({}))
            }
            // Raft would drop the read request.
            Question::Read(_) if !raft.commit_to_current_term() => refusal("the leader is new"),
            Question::Read(key) => {
                let key = self.begin_read(key);
                self.read_count += 1;
                let number = self.read_count.to_le_bytes().to_vec();
                self.asked.insert(number.clone(), (key, asker.clone()));
                self.raft.read_index(number);
                return None;
            }
            Question::Change(command) => {
                let data = serde_json::to_vec(&command).expect("a command is JSON");
                let proposed = self.raft.propose(Vec::new(), data);
                return self.await_entry(proposed, asker);
            }
            Question::ChangeMember(change_type, node_id) => {
                let change = ConfChange {
                    change_type,
                    node_id,
                    ..ConfChange::default()
                };
                let proposed = self.raft.propose_conf_change(Vec::new(), change);
                return self.await_entry(proposed, asker);
            }
        })
    }

    fn await_entry(
        &mut self,
        proposed: raft::Result<()>,
        asker: &Sender<Answer>,
    ) -> Option<Answer> {
        if proposed.is_err() {
            return Some(refusal("Raft takes no entry now"));
        }
        let raft = &self.raft.raft;
        self.changes
            .insert(raft.raft_log.last_index(), (raft.term, asker.clone()));
        None
    }

    /// The steps of raft-rs' documentation: send, write, send, advance, apply.
    fn work(&mut self) -> Result<(), Box<dyn Error>> {
        let mut ready = self.raft.ready();
        self.peers.send(ready.take_messages());
        for confirmed in ready.take_read_states() {
            if let Some((key, answer)) = self.asked.remove(&confirmed.request_ctx) {
                self.confirmed.push((confirmed.index, key, answer));
            }
        }
        if !ready.snapshot().is_empty() {
            self.raft.mut_store().install(ready.snapshot().clone())?;
            self.store = serde_json::from_slice(&ready.snapshot().data)?;
            self.trace.restore(ready.snapshot());
            self.changes.retain(|index, _| *index > self.store.applied);
            eprintln!("installed a snapshot at index {}", self.store.applied);
        }
        self.raft.mut_store().save(ready.entries(), ready.hs())?;
        self.note_status();
        self.peers.send(ready.take_persisted_messages());

        let committed = ready.take_committed_entries();
        let mut rest = self.raft.advance_append(ready);
        self.peers.send(rest.take_messages());
        for entry in committed.iter().chain(rest.committed_entries()) {
            self.apply(entry)?;
        }
        self.raft.advance_apply();
        if self.raft.raft.state != StateRole::Leader {
            self.asked.clear(); // these will not be confirmed
        }
        let applied = self.store.applied;
        let due: Vec<_> = self
            .confirmed
            .extract_if(.., |read| read.0 <= applied)
            .collect();
        due.iter()
            .for_each(|(_, key, asker)| tell(asker, self.read(key)));
        Ok(())
    }

    fn note_status(&mut self) {
        let raft = &self.raft.raft;
        let (role, _, term) =
            mem::replace(&mut self.status, (raft.state, raft.leader_id, raft.term));
        if (role, term) != (raft.state, raft.term) {
            eprintln!("became {:?} in term {}", raft.state, raft.term);
        }
    }

    fn apply(&mut self, entry: &Entry) -> Result<(), Box<dyn Error>> {
        self.trace.apply(entry);
        // A new leader's first entry is empty, and so is a change of members while another is pending.
        let answer = if entry.data.is_empty() {
            self.store.apply(entry.index, None);
            refusal("another change of members is pending")
        } else if entry.entry_type == EntryType::EntryConfChange {
            self.store.apply(entry.index, None);
            self.change_member(&ConfChange::parse_from_bytes(&entry.data)?)
        } else {
            let command = serde_json::from_slice(&entry.data)?;
            Answer::Done(json!({ "swapped": self.store.apply(entry.index, Some(command)) }))
        };
        match self.changes.remove(&entry.index) {
            Some((term, asker)) if term == entry.term => {
                self.trace.serve_write(entry.index, term);
                tell(&asker, answer);
            }
            Some((_, asker)) => tell(&asker, refusal("another leader's entry took its place")),
            None => {}
        }
        Ok(())
    }

    fn change_member(&mut self, change: &ConfChange) -> Answer {
        if let Err(error) = self.raft.apply_conf_change(change) {
            return refusal(&error.to_string());
        }
        // The library lets a leader without a vote go on leading.
        let raft = &mut self.raft.raft;
        if raft.state == StateRole::Leader && !raft.promotable() {
            raft.become_follower(raft.term, INVALID_ID);
        }
        self.snapshot_due = true; // A node refuses a snapshot that does not list it.
        Answer::Done(json!({}))
    }

    fn compact(&mut self) -> Result<(), Box<dyn Error>> {
        let (due, applied) = (mem::take(&mut self.snapshot_due), self.store.applied);
        let fresh = applied - self.raft.store().snapshot.get_metadata().index;
        if fresh > 0 && (due || fresh >= self.args.snapshot_entries) {
            let raft = &self.raft.raft;
            let members = raft.prs().conf().to_conf_state();
            let snapshot = snapshot(&self.store, raft.raft_log.term(applied)?, members)?;
            self.raft
                .mut_store()
                .compact(snapshot, self.args.trailing_entries)?;
            eprintln!("took a snapshot at index {applied}");
        }
        Ok(())
    }

    fn begin_read(&self, name: String) -> ReadKey {
        let trace_id = self.trace.read(self.args.reads == Reads::Index);
        ReadKey { name, trace_id }
    }

    fn read(&self, key: &ReadKey) -> Answer {
        self.trace.serve_read(key.trace_id, self.store.applied);
        Answer::Done(json!({ "value": self.store.values.get(&key.name) }))
    }
}

fn snapshot(store: &Store, term: u64, members: ConfState) -> serde_json::Result<Snapshot> {
    let mut snapshot = Snapshot::default();
    snapshot.set_data(serde_json::to_vec(store)?.into());
    let about = snapshot.mut_metadata();
    (about.index, about.term) = (store.applied, term);
    about.set_conf_state(members);
    Ok(snapshot)
}

fn refusal(why: &str) -> Answer {
    Answer::NotDone(json!({ "error": why }))
}

/// The client may have disconnected.
fn tell(asker: &Sender<Answer>, answer: Answer) {
    asker.send(answer).unwrap_or(());
}

fn main() -> Result<(), Box<dyn Error>> {
    let args = Args::parse();
    // The first members come as a snapshot, so that a node that joins later learns of them too.
    let mut store = Store::default();
    if !args.join {
        store.apply(1, None);
    }
    let voters = 1..=args.peers.len() as u64;
    let first = snapshot(&store, 1, ConfState::from((voters, 0..0)))?;
    let trace = match args.trace {
        Switch::On => Trace::from_env()?,
        Switch::Off => Trace::default(),
    };
    let journal = Journal::open(&args.data, first, args.fsync == Switch::On, trace.clone())?;
    if !journal.snapshot.is_empty() {
        store = serde_json::from_slice(&journal.snapshot.data)?;
    }
    let lease = args.reads == Reads::Lease;
    let config = Config {
        id: args.id,
        election_tick: ELECTION_TICKS as usize,
        heartbeat_tick: 2,
        applied: store.applied,
        max_size_per_msg: args.message_bytes,
        max_inflight_msgs: args.in_flight,
        check_quorum: args.check_quorum == Switch::On || lease,
        pre_vote: args.pre_vote == Switch::On,
        read_only_option: if lease {
            ReadOnlyOption::LeaseBased
        } else {
            ReadOnlyOption::Safe
        },
        ..Config::default()
    };
    let (sender, events) = mpsc::channel();
    let peers = Peers::start(args.id, &args.peers, &sender, trace.clone())?;

    let clients = args.clients.clone();
    let server = tiny_http::Server::http(&clients[args.id as usize - 1])
        .map_err(|error| error.to_string())?;
    thread::spawn(move || {
        // With a fixed number of threads, requests that wait for a majority would hold up all others.
        let error = loop {
            let (node, clients) = (sender.clone(), clients.clone());
            match server.recv() {
                Ok(request) => thread::spawn(move || http::serve(request, &node, &clients)),
                Err(error) => break error,
            };
        };
        eprintln!("Error: tiny_http accepts no more clients after a failed accept: {error}");
        std::process::exit(1);
    });
    let stored = journal.snapshot.clone();
    let logger = slog::Logger::root(slog::Discard, slog::o!());
    let node = Node {
        args,
        raft: trace.boot(RawNode::new(&config, journal, &logger)?, &stored)?,
        trace,
        peers,
        store,
        status: Default::default(),
        snapshot_due: false,
        changes: HashMap::new(),
        asked: HashMap::new(),
        confirmed: Vec::new(),
        read_count: 0,
    };
    node.run(&events)
}
