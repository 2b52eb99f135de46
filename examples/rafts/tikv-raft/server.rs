//! A key-value server around raft-rs, the Raft library of TiKV: threads, HTTP for clients, TCP between
//! nodes.
//!
//! ```text
//! GET  /kv/KEY                              200 {"value": V}, null where there is nothing
//! PUT  /kv/KEY      {"value": V}            200 {"swapped": true}
//! POST /kv/KEY/cas  {"old": V, "new": V}    200 {"swapped": true or false}
//! GET  /status                              200 {"id": …, "leader": …, "term": …}
//! ```
//!
//! A node that does not lead answers 307 with the leader's address. After that and after a 503 nothing
//! was done and nothing will be; after a 500 the outcome is unknown.

mod journal;
mod peers;

use std::collections::{BTreeMap, HashMap};
use std::error::Error;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::{Duration, Instant};

use clap::{Parser, ValueEnum};
use journal::Journal;
use peers::Peers;
use raft::prelude::{Config, Entry, Message, RawNode};
use raft::storage::MemStorage;
use raft::{INVALID_ID, ReadOnlyOption, StateRole};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tiny_http::{Header, Method, Request, Response, Server};

const TICK: Duration = Duration::from_millis(50);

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

/// The payload of a log entry: a change of one key.
#[derive(Serialize, Deserialize)]
struct Command {
    key: String,
    change: Change,
}

/// The body of a request.
#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum Change {
    Write { value: Value },
    Cas { old: Value, new: Value },
}

/// A response to a client.
enum Answer {
    Done(Value),
    /// Another node leads: its number.
    Elsewhere(u64),
    NotDone(&'static str),
}

/// A message to the node's thread.
enum Event {
    Message(Message),
    Unreachable(u64),
    Status(Sender<Answer>),
    Read(String, Sender<Answer>),
    Change(Command, Sender<Answer>),
}

/// The data owned by the node's thread: Raft, the state machine and pending requests.
struct Node {
    raft: RawNode<MemStorage>,
    journal: Journal,
    peers: Peers,
    reads: Reads,
    values: BTreeMap<String, Value>,
    applied: u64,
    /// Pending changes by log index, each with the term of its entry.
    changes: HashMap<u64, (u64, Sender<Answer>)>,
    /// Unconfirmed reads, by the request ID passed to Raft.
    asked: HashMap<Vec<u8>, (String, Sender<Answer>)>,
    /// Reads that may be answered once this index is applied.
    confirmed: Vec<(u64, String, Sender<Answer>)>,
    read_count: u64,
}

impl Node {
    fn run(mut self, events: &Receiver<Event>) -> Result<(), Box<dyn Error>> {
        let mut next_tick = Instant::now() + TICK;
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
                next_tick = Instant::now() + TICK;
            }
            while self.raft.has_ready() {
                self.work()?;
            }
        }
    }

    fn take(&mut self, event: Event) {
        match event {
            // An error is about a message that came too late.
            Event::Message(message) => self.raft.step(message).unwrap_or(()),
            Event::Unreachable(id) => self.raft.report_unreachable(id),
            Event::Status(answer) => {
                let raft = &self.raft.raft;
                let status = json!({ "id": raft.id, "leader": raft.leader_id, "term": raft.term });
                let knows_leader = raft.leader_id != INVALID_ID;
                tell(
                    &answer,
                    if knows_leader {
                        Answer::Done(status)
                    } else {
                        self.elsewhere()
                    },
                );
            }
            Event::Read(key, answer) if self.reads == Reads::Local => self.read(&key, &answer),
            Event::Read(_, answer) | Event::Change(_, answer)
                if self.raft.raft.state != StateRole::Leader =>
            {
                tell(&answer, self.elsewhere());
            }
            // Raft would drop the read request.
            Event::Read(_, answer) if !self.raft.raft.commit_to_current_term() => {
                tell(&answer, Answer::NotDone("the leader is new"));
            }
            Event::Read(key, answer) => {
                self.read_count += 1;
                let number = self.read_count.to_le_bytes().to_vec();
                self.asked.insert(number.clone(), (key, answer));
                self.raft.read_index(number);
            }
            Event::Change(command, answer) => {
                let data = serde_json::to_vec(&command).expect("a command is JSON");
                match self.raft.propose(Vec::new(), data) {
                    Ok(()) => {
                        let raft = &self.raft.raft;
                        self.changes
                            .insert(raft.raft_log.last_index(), (raft.term, answer));
                    }
                    Err(_) => tell(&answer, Answer::NotDone("Raft takes no command now")),
                }
            }
        }
    }

    /// Returns the response of a node that is not the leader.
    fn elsewhere(&self) -> Answer {
        match self.raft.raft.leader_id {
            INVALID_ID => Answer::NotDone("no leader"),
            leader => Answer::Elsewhere(leader),
        }
    }

    /// The steps of raft-rs' documentation, in their order.
    fn work(&mut self) -> Result<(), Box<dyn Error>> {
        let mut ready = self.raft.ready();
        self.peers.send(ready.take_messages());
        for confirmed in ready.take_read_states() {
            if let Some((key, answer)) = self.asked.remove(&confirmed.request_ctx) {
                self.confirmed.push((confirmed.index, key, answer));
            }
        }
        self.apply(ready.take_committed_entries())?;
        self.journal.save(ready.entries(), ready.hs())?;
        self.peers.send(ready.take_persisted_messages());

        let mut rest = self.raft.advance(ready);
        self.peers.send(rest.take_messages());
        self.apply(rest.take_committed_entries())?;
        self.raft.advance_apply();
        if self.raft.raft.state != StateRole::Leader {
            self.asked.clear(); // these will not be confirmed
        }
        let applied = self.applied;
        let due: Vec<_> = self
            .confirmed
            .extract_if(.., |read| read.0 <= applied)
            .collect();
        due.iter()
            .for_each(|(_, key, answer)| self.read(key, answer));
        Ok(())
    }

    fn apply(&mut self, entries: Vec<Entry>) -> Result<(), Box<dyn Error>> {
        for entry in entries {
            self.applied = entry.index;
            // A new leader's first entry is empty.
            let swapped =
                !entry.data.is_empty() && self.change(serde_json::from_slice(&entry.data)?);
            if let Some((term, asker)) = self.changes.remove(&entry.index) {
                let answer = if term == entry.term {
                    Answer::Done(json!({ "swapped": swapped }))
                } else {
                    Answer::NotDone("another leader's command took its place")
                };
                tell(&asker, answer);
            }
        }
        Ok(())
    }

    /// Returns whether the command changed anything.
    fn change(&mut self, Command { key, change }: Command) -> bool {
        let value = match change {
            Change::Write { value } => value,
            Change::Cas { old, new } if *self.values.get(&key).unwrap_or(&Value::Null) == old => {
                new
            }
            Change::Cas { .. } => return false,
        };
        self.values.insert(key, value);
        true
    }

    fn read(&self, key: &str, answer: &Sender<Answer>) {
        tell(
            answer,
            Answer::Done(json!({ "value": self.values.get(key) })),
        );
    }
}

/// The client may have disconnected.
fn tell(asker: &Sender<Answer>, answer: Answer) {
    asker.send(answer).unwrap_or(());
}

/// Serves client requests one at a time.
fn serve(server: &Server, node: &Sender<Event>, clients: &[String]) -> Result<(), Box<dyn Error>> {
    loop {
        let mut request = server.recv()?;
        let (asker, answer) = mpsc::channel();
        let Some(event) = understand(&mut request, asker) else {
            request.respond(Response::empty(400)).unwrap_or(());
            continue;
        };
        node.send(event)?;
        let response = match answer.recv_timeout(Duration::from_secs(5)) {
            Ok(Answer::Done(value)) => Response::from_string(value.to_string()),
            Ok(Answer::NotDone(why)) => Response::from_string(why).with_status_code(503),
            Ok(Answer::Elsewhere(id)) => {
                let url = format!("http://{}{}", clients[id as usize - 1], request.url());
                let location = Header::from_bytes("Location", url).expect("an address is ASCII");
                Response::from_string("")
                    .with_status_code(307)
                    .with_header(location)
            }
            Err(_) => Response::from_string("not committed in time").with_status_code(500),
        };
        request.respond(response).unwrap_or(());
    }
}

fn understand(request: &mut Request, asker: Sender<Answer>) -> Option<Event> {
    if request.url() == "/status" {
        return Some(Event::Status(asker));
    }
    let key = request
        .url()
        .strip_prefix("/kv/")?
        .split('/')
        .next()?
        .to_owned();
    if *request.method() == Method::Get {
        return Some(Event::Read(key, asker));
    }
    let change = serde_json::from_reader(request.as_reader()).ok()?;
    Some(Event::Change(Command { key, change }, asker))
}

fn main() -> Result<(), Box<dyn Error>> {
    let args = Args::parse();
    let lease = args.reads == Reads::Lease;
    let config = Config {
        id: args.id,
        election_tick: 10,
        heartbeat_tick: 2,
        max_size_per_msg: 1 << 20,
        check_quorum: true,
        pre_vote: true,
        read_only_option: if lease {
            ReadOnlyOption::LeaseBased
        } else {
            ReadOnlyOption::Safe
        },
        ..Config::default()
    };
    let voters: Vec<u64> = (1..=args.peers.len() as u64).collect();
    let storage = MemStorage::new_with_conf_state((voters, vec![]));
    let journal = Journal::open(&args.data, storage.clone(), args.fsync == Switch::On)?;
    let (sender, events) = mpsc::channel();
    let node = Node {
        raft: RawNode::new(
            &config,
            storage,
            &slog::Logger::root(slog::Discard, slog::o!()),
        )?,
        journal,
        peers: Peers::start(args.id, &args.peers, &sender)?,
        reads: args.reads,
        values: BTreeMap::new(),
        applied: 0,
        changes: HashMap::new(),
        asked: HashMap::new(),
        confirmed: Vec::new(),
        read_count: 0,
    };

    let server = Arc::new(
        Server::http(&args.clients[args.id as usize - 1]).map_err(|error| error.to_string())?,
    );
    for _ in 0..64 {
        let (server, sender, clients) = (server.clone(), sender.clone(), args.clients.clone());
        thread::spawn(move || {
            serve(&server, &sender, &clients).map_err(|error| eprintln!("{error}"))
        });
    }
    node.run(&events)
}
