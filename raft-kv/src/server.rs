//! The node process. It connects the replica to its disk, network and clients on one thread.
//!
//! Pending inputs are processed as a batch. One sync makes the batch's writes durable (group
//! commit) before the messages and answers that depend on them are sent.

mod api;
mod http;

use std::cell::RefCell;
use std::collections::HashMap;
use std::convert::Infallible;
use std::fs::File;
use std::io::{self, Write};
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::rc::Rc;
use std::time::{Duration, Instant, SystemTime};

use tokio::net::{TcpListener, UdpSocket};
use tokio::sync::{mpsc, oneshot};
use tokio::time::MissedTickBehavior;

use crate::bugs::Bugs;
use crate::invariants::Invariants;
use crate::raft::{Config, Members, Message, Name, Raft, Reads, Role, TICK_MS, Time};
use crate::replica::{Answer, BadState, Call, Indexes, Output, Replica, Retention};
use crate::storage::{LogFormat, Storage, StorageError};
use crate::transport::{self, Tcp, Transport, Udp};

/// The maximum number of queued inputs added to a batch.
const BATCH_INPUTS_MAX: usize = 1024;
/// The capacity of the queue of incoming calls.
const CALLS_QUEUED_MAX: usize = 4096;
/// How many calls may wait for their answer.
const CALLS_WAITING_MAX: usize = 16 * 1024;

/// The configuration of a node process.
#[derive(Debug, Clone)]
pub(crate) struct Settings {
    /// The node's name.
    pub node: Name,
    /// The addresses of all nodes, this one included.
    pub cluster: Members,
    /// Whether to start as a non-member and wait to be added.
    pub join: bool,
    /// The port for clients.
    pub client_port: u16,
    /// The port for the other nodes.
    pub peer_port: u16,
    /// The data folder.
    pub data: PathBuf,
    /// The bugs that are on.
    pub bugs: Bugs,
    /// The leader's heartbeat interval.
    pub heartbeat_ms: u64,
    /// The shortest election timeout; the longest is twice that.
    pub election_ms: u64,
    /// When the log is compacted, and sessions are dropped.
    pub retention: Retention,
    /// The transport between nodes.
    pub transport: transport::Kind,
    /// How a leader confirms its leadership for reads.
    pub reads: Reads,
}

/// An error that prevents a node from starting or continuing.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ServerError {
    /// The node's own address is not known.
    #[error("node {node} is not in the cluster ({known}) (hint: name it in --cluster)")]
    NotInCluster {
        /// The node.
        node: Name,
        /// The names of the cluster's nodes.
        known: String,
    },
    /// An address cannot be listened on.
    #[error("cannot listen on {address} for {whom}: {cause}")]
    Listen {
        /// The address.
        address: SocketAddr,
        /// Whether the listener is for clients or other nodes.
        whom: &'static str,
        /// The underlying error.
        cause: io::Error,
    },
    /// The runtime cannot be started.
    #[error("cannot start the event loop: {0}")]
    Runtime(io::Error),
    /// The disk fails.
    #[error(transparent)]
    Storage(#[from] StorageError),
    /// The stored state cannot be read.
    #[error(transparent)]
    State(#[from] BadState),
}

/// A call and the channel for its answer.
type Waiting = (Call, oneshot::Sender<IndexedAnswer>);
/// An answer and its log indexes.
type IndexedAnswer = (Answer, Indexes);

/// The state shared by the node's tasks, which all run on one thread.
struct Node {
    settings: Settings,
    replica: RefCell<Replica>,
    calls: mpsc::Sender<Waiting>,
}

/// Runs a node until it fails. `report` gets the lines for its log.
///
/// # Errors
/// When the node cannot start, its log is in a newer format, or its disk fails.
pub(crate) fn serve(
    format: LogFormat,
    asserts: bool,
    trace: Option<File>,
    settings: Settings,
    report: impl FnMut(&str) + 'static,
) -> Result<Infallible, ServerError> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()
        .map_err(ServerError::Runtime)?;
    tokio::task::LocalSet::new().block_on(&runtime, start(format, asserts, trace, settings, report))
}

async fn start(
    format: LogFormat,
    asserts: bool,
    trace: Option<File>,
    settings: Settings,
    report: impl FnMut(&str) + 'static,
) -> Result<Infallible, ServerError> {
    let own = own_address(&settings)?;
    let peers_address = SocketAddr::new(own, settings.peer_port);
    let clients_address = SocketAddr::new(own, settings.client_port);
    let for_peers = listen(peers_address, "other nodes").await?;
    let for_clients = listen(clients_address, "clients").await?;
    let members = if settings.join {
        Members::new()
    } else {
        settings.cluster.clone()
    };
    let (storage, recovered) = Storage::open(format, &settings.data, &members, settings.bugs)?;
    let config = Config {
        name: settings.node.clone(),
        heartbeat_ms: settings.heartbeat_ms,
        election_ms: settings.election_ms,
        message_bytes: settings.transport.message_bytes(),
        reads: settings.reads,
        bugs: settings.bugs,
        seed: entropy(),
    };
    let started = Instant::now();
    let replica = Replica::new(
        trace.is_some(),
        config,
        recovered,
        settings.retention,
        now(started),
    )?;
    let (transport, arrivals) = connect(&settings, for_peers, peers_address).await?;
    let invariants = asserts.then(|| Invariants::new(replica.raft()));
    let (calls, called) = mpsc::channel(CALLS_QUEUED_MAX);
    let node = Rc::new(Node {
        settings,
        replica: RefCell::new(replica),
        calls,
    });
    tokio::task::spawn_local(http::accept(for_clients, Rc::clone(&node)));
    let driver = Driver {
        node,
        storage,
        transport,
        report,
        invariants,
        trace,
        started,
        waiting: HashMap::new(),
        next_token: 0,
    };
    driver.run(arrivals, called).await
}

fn own_address(settings: &Settings) -> Result<IpAddr, ServerError> {
    settings
        .cluster
        .get(&settings.node)
        .map(|member| member.address)
        .ok_or_else(|| ServerError::NotInCluster {
            node: settings.node.clone(),
            known: settings
                .cluster
                .keys()
                .map(AsRef::as_ref)
                .collect::<Vec<_>>()
                .join(", "),
        })
}

async fn listen(address: SocketAddr, whom: &'static str) -> Result<TcpListener, ServerError> {
    let listener = TcpListener::bind(address).await;
    listener.map_err(|cause| ServerError::Listen {
        address,
        whom,
        cause,
    })
}

/// Starts the transport and returns it with the receiver for incoming messages.
async fn connect(
    settings: &Settings,
    listener: TcpListener,
    address: SocketAddr,
) -> Result<(Box<dyn Transport>, mpsc::Receiver<Message>), ServerError> {
    Ok(match settings.transport {
        transport::Kind::Tcp => {
            let (tcp, arrivals) = Tcp::new(listener, address, settings.bugs);
            (Box::new(tcp), arrivals)
        }
        transport::Kind::Udp => {
            let whom = "other nodes";
            let socket = UdpSocket::bind(address).await;
            let socket = socket.map_err(|cause| ServerError::Listen {
                address,
                whom,
                cause,
            })?;
            let (udp, arrivals) = Udp::new(socket, listener, address, settings.bugs);
            (Box::new(udp), arrivals)
        }
    })
}

/// Reads the node's clocks.
fn now(started: Instant) -> Time {
    let wall = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
    let ms = |time: Duration| u64::try_from(time.as_millis()).unwrap_or(u64::MAX);
    Time {
        ms: ms(started.elapsed()),
        wall_ms: wall.map_or(0, ms),
    }
}

/// Returns a random seed, using the OS entropy behind the standard library's hash maps.
fn entropy() -> u64 {
    use std::hash::{BuildHasher, RandomState};
    RandomState::new().hash_one(std::process::id())
}

/// The event loop, which feeds inputs to the replica and performs its output.
struct Driver<R> {
    node: Rc<Node>,
    storage: Storage,
    transport: Box<dyn Transport>,
    report: R,
    invariants: Option<Invariants>,
    trace: Option<File>,
    started: Instant,
    waiting: HashMap<u64, oneshot::Sender<IndexedAnswer>>,
    next_token: u64,
}

enum Input {
    Message(Message),
    /// A call with its token.
    Call(u64, Waiting),
    Time,
}

impl<R: FnMut(&str)> Driver<R> {
    async fn run(
        mut self,
        mut arrivals: mpsc::Receiver<Message>,
        mut called: mpsc::Receiver<Waiting>,
    ) -> Result<Infallible, ServerError> {
        let mut ticks = tokio::time::interval(Duration::from_millis(TICK_MS));
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        self.log("started");
        let mut batch = Vec::new();
        loop {
            let first = tokio::select! {
                Some(message) = arrivals.recv() => Input::Message(message),
                Some(call) = called.recv() => self.admit(call),
                _ = ticks.tick() => Input::Time,
            };
            // Tasks that are ready too may add to the batch.
            tokio::task::yield_now().await;
            batch.push(first);
            for _ in 0..BATCH_INPUTS_MAX {
                if let Ok(message) = arrivals.try_recv() {
                    batch.push(Input::Message(message));
                } else if let Ok(call) = called.try_recv() {
                    batch.push(self.admit(call));
                } else {
                    break;
                }
            }
            // A read that a lease answers is traced before the lease is checked.
            if self.node.settings.reads == Reads::Lease || matches!(batch[0], Input::Time) {
                self.flush_trace();
            }
            // Read the clock after the whole batch arrived: a lease valid now was valid then.
            let now = now(self.started);
            self.node.replica.borrow_mut().tick(now);
            self.watch(Invariants::observe);
            batch.drain(..).for_each(|input| self.take(input));
            self.process_output()?;
        }
    }

    fn admit(&mut self, waiting: Waiting) -> Input {
        self.next_token += 1;
        if waiting.0.is_read() {
            self.node
                .replica
                .borrow_mut()
                .raft_mut()
                .trace_read(self.next_token);
        }
        Input::Call(self.next_token, waiting)
    }

    fn take(&mut self, input: Input) {
        match input {
            Input::Message(message) => {
                self.watch(|invariants, raft| invariants.receiving(raft, &message));
                self.node.replica.borrow_mut().receive(message);
            }
            Input::Call(_, (_, answer)) if self.waiting.len() >= CALLS_WAITING_MAX => {
                // This answer promises that the call will never take effect.
                drop(answer.send((Answer::NotLeader(None), Indexes::default())));
            }
            Input::Call(token, (call, answer)) => {
                self.waiting.insert(token, answer);
                self.node.replica.borrow_mut().call(token, call);
            }
            Input::Time => {}
        }
        self.watch(Invariants::observe);
    }

    fn watch(&mut self, check: impl FnOnce(&mut Invariants, &Raft)) {
        if let Some(invariants) = &mut self.invariants {
            check(invariants, self.node.replica.borrow().raft());
        }
    }

    /// Performs the replica's output until none is left.
    fn process_output(&mut self) -> Result<(), ServerError> {
        loop {
            let (output, indexes) = self.node.replica.borrow_mut().output()?;
            if output.is_empty() {
                return Ok(());
            }
            let Output {
                actions,
                answers,
                applied: _,
            } = output;
            self.send(actions.early);
            if !actions.writes.is_empty() {
                self.flush_trace();
                self.storage.write(actions.writes)?;
                self.node.replica.borrow_mut().raft_mut().trace_sync();
            }
            self.send(actions.messages);
            for (token, answer) in answers {
                self.flush_trace();
                if let Some(waiting) = self.waiting.remove(&token) {
                    let indexes = indexes.get(&token).copied().unwrap_or_default();
                    // The client may be gone.
                    drop(waiting.send((answer, indexes)));
                }
            }
            for note in actions.notes {
                self.log(&note);
            }
            self.node.replica.borrow_mut().persisted();
            self.watch(Invariants::observe);
        }
    }

    fn flush_trace(&mut self) {
        if let Some(file) = &mut self.trace {
            // The checker notices lost lines by their numbers.
            self.node
                .replica
                .borrow_mut()
                .raft_mut()
                .flush_trace(|lines| drop(file.write_all(lines.as_bytes())));
        }
    }

    #[track_caller]
    fn send(&mut self, messages: Vec<Message>) {
        if messages.is_empty() {
            return;
        }
        self.node
            .replica
            .borrow_mut()
            .raft_mut()
            .trace_sends(&messages);
        self.flush_trace();
        let replica = self.node.replica.borrow();
        let Settings {
            cluster, peer_port, ..
        } = &self.node.settings;
        for message in messages {
            if let Some(invariants) = &mut self.invariants {
                invariants.sending(&message);
            }
            let members = replica.raft().members();
            let address = members
                .get(&message.to)
                .or_else(|| cluster.get(&message.to));
            if let Some(member) = address {
                self.transport
                    .send(SocketAddr::new(member.address, *peer_port), message);
            }
        }
    }

    fn log(&mut self, line: &str) {
        let line = {
            let replica = self.node.replica.borrow();
            let raft = replica.raft();
            let (node, term) = (&self.node.settings.node, raft.term());
            format!(
                "{:>8} ms  {node} {} term {term}: {line}",
                now(self.started).ms,
                role(raft.role())
            )
        };
        (self.report)(&line);
    }
}

/// The role's name in the status and the log.
fn role(role: Role) -> &'static str {
    match role {
        Role::Follower => "follower",
        Role::PreCandidate | Role::Candidate => "candidate",
        Role::Leader => "leader",
    }
}
