//! A key-value server around openraft: Raft by the library, HTTP for clients and between nodes.
//!
//! ```text
//! GET  /kv/KEY                              200 {"value": V}, null where there is nothing
//! PUT  /kv/KEY      {"value": V}            200 {"swapped": true}
//! POST /kv/KEY/cas  {"old": V, "new": V}    200 {"swapped": true or false}
//! GET  /status                              200 {"id": …, "leader": …, "term": …, "ballot": …}
//! GET  /applied                             200 {"applied": INDEX, "digest": …, "recent": ["INDEX=DIGEST", …]}
//! GET  /members                             200 {"voters": [ID, …], "learners": [ID, …]}
//! POST /add/ID, /learner/ID, /remove/ID     200 once the change of members is committed; only at the leader
//! POST /snapshot                            200 once a snapshot is asked for
//! ```
//!
//! A node that does not lead answers 307 with the leader's address, or 503 if it knows of none: in both
//! cases nothing was done. After a 500 or 504 the outcome is unknown.

use std::collections::BTreeMap;
use std::error::Error;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::extract::{DefaultBodyLimit, Path, State};
use axum::http::{StatusCode, Uri};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use clap::{Parser, ValueEnum};
use openraft::{BasicNode, ChangeMembers, Config, SnapshotPolicy};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use tokio::sync::Semaphore;
use tokio::time::timeout;

use crate::machine::{Change, Command, StateMachine};
use crate::store::LogStore;
use crate::{Raft, Trace};

const CHANGES_PENDING_MAX: usize = 8;
/// 0.9 never answers a change whose entry was replaced by a snapshot.
const CHANGE_LIMIT: Duration = Duration::from_secs(2);

/// The library's default is 500 ms, in which a node that is back may already begin an election.
pub const RETRY_DELAY: Duration = Duration::from_millis(50);

#[derive(Parser)]
struct Args {
    /// This node's number
    #[arg(long)]
    id: u64,
    /// All nodes, this one too: 1=IP:PORT,2=IP:PORT,…
    #[arg(long, value_delimiter = ',', value_parser = parse_node)]
    nodes: Vec<(u64, BasicNode)>,
    /// Bootstrap the cluster; has no effect once the node has a log
    #[arg(long)]
    found: bool,
    /// The folder of log and snapshot
    #[arg(long)]
    data: PathBuf,
    #[arg(long, value_enum, default_value = "confirmed")]
    reads: Reads,
    /// Wait for the disk before anything is acknowledged
    #[arg(long, value_enum, default_value = "on")]
    fsync: Switch,
    /// Also persist the commit index
    #[arg(long, value_enum, default_value = "on")]
    committed: Switch,
    /// Ignore --found, and wait for a leader
    #[arg(long)]
    join: bool,
    /// The shortest wait for a silent leader: its lease and an election timeout
    #[arg(long, default_value_t = 1500)]
    election_ms: u64,
    /// Entries between two snapshots
    #[arg(long, default_value_t = 1000)]
    snapshot_entries: u64,
    /// Entries kept after a snapshot, for nodes that are a little behind
    #[arg(long, default_value_t = 100)]
    trailing_entries: u64,
    /// Entries in a message, at most
    #[arg(long, default_value_t = 300)]
    batch: u64,
    /// Remove entries when the library says so, even if their snapshot is not on disk yet
    #[arg(long, value_enum, default_value = "off")]
    early_purge: Switch,
    /// Stop waiting for a change that the library does not answer
    #[arg(long, value_enum, default_value = "on")]
    give_up: Switch,
    /// A node asks before it begins an election; only in 0.10
    #[arg(long, value_enum, default_value = "off")]
    pre_vote: Switch,
    /// How long a change waits for others, to be written with them; only in 0.10
    #[arg(long, default_value_t = 0)]
    linger_ms: u64,
    /// Write a Raft trace to the file that WHITEWATER_RAFT_TRACE names
    #[arg(long, value_enum, default_value = "off")]
    trace: Switch,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Reads {
    /// The leader asks a majority whether it still leads
    Confirmed,
    /// The leader answers at once
    Leader,
    /// Every node answers from its own state
    Local,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Switch {
    On,
    Off,
}

fn parse_node(text: &str) -> Result<(u64, BasicNode), String> {
    let (id, address) = text
        .split_once('=')
        .ok_or("this is not of the form ID=IP:PORT")?;
    Ok((
        id.parse().map_err(|_| "expected a number before =")?,
        BasicNode::new(address),
    ))
}

/// The state shared by request handlers.
#[derive(Clone)]
pub struct Node {
    id: u64,
    addresses: Arc<BTreeMap<u64, BasicNode>>,
    pub raft: Raft,
    state: StateMachine,
    reads: Reads,
    /// The library queues changes without a limit, also those whose clients have left.
    pending: Arc<Semaphore>,
    change_limit: Duration,
    pub trace: Trace,
}

impl Node {
    /// Returns a redirect or a refusal if this node is not the leader.
    fn elsewhere(&self, uri: &Uri) -> Option<Response> {
        match crate::metrics(&self.raft).current_leader {
            Some(leader) if leader == self.id => None,
            Some(leader) => {
                let address = &self.addresses[&leader].addr;
                Some(Redirect::temporary(&format!("http://{address}{uri}")).into_response())
            }
            None => Some(StatusCode::SERVICE_UNAVAILABLE.into_response()),
        }
    }
}

/// Every error means an unknown outcome, even `ForwardToLeader`. openraft 0.9 also returns it for a
/// command that was already in the leader's log, which other nodes may have committed.
async fn change(
    State(node): State<Node>,
    uri: Uri,
    Path(key): Path<String>,
    Json(change): Json<Change>,
) -> Response {
    if let Some(answer) = node.elsewhere(&uri) {
        return answer;
    }
    let place = timeout(Duration::from_millis(50), node.pending.acquire_owned()).await;
    let Ok(place) = place else {
        return StatusCode::SERVICE_UNAVAILABLE.into_response();
    };
    let write = async move {
        let _place = place;
        let written = node.raft.client_write(Command { key, change });
        timeout(node.change_limit, written).await
    };
    match tokio::spawn(write).await.expect("it does not panic") {
        Ok(Ok(done)) => {
            node.trace.serve_write(done.log_id);
            Json(json!({ "swapped": done.data })).into_response()
        }
        Ok(Err(error)) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
        Err(_) => StatusCode::GATEWAY_TIMEOUT.into_response(),
    }
}

async fn read(State(node): State<Node>, uri: Uri, Path(key): Path<String>) -> Response {
    if node.reads != Reads::Local
        && let Some(answer) = node.elsewhere(&uri)
    {
        return answer;
    }
    let read_id = node.trace.read(node.reads == Reads::Confirmed);
    if node.reads == Reads::Confirmed
        && let Err(error) = crate::confirm_leadership(&node.raft).await
    {
        return (StatusCode::SERVICE_UNAVAILABLE, error.to_string()).into_response();
    }
    let (value, applied) = node.state.get(&key);
    node.trace.serve_read(read_id, applied);
    Json(json!({ "value": value })).into_response()
}

async fn status(State(node): State<Node>) -> Response {
    let metrics = crate::metrics(&node.raft);
    let status = if metrics.current_leader.is_some() {
        StatusCode::OK
    } else {
        StatusCode::SERVICE_UNAVAILABLE
    };
    // A term may have several leaders, each with a higher number than the last.
    let voted = metrics.vote.leader_id;
    let body = json!({
        "id": node.id, "leader": metrics.current_leader, "term": metrics.current_term,
        "ballot": voted.term * 1000 + voted.node_id,
    });
    (status, Json(body)).into_response()
}

async fn members(State(node): State<Node>) -> Response {
    let config = crate::metrics(&node.raft).membership_config;
    let voters = Vec::from_iter(config.membership().voter_ids());
    let nodes = config.membership().nodes().map(|(id, _)| *id);
    let learners = Vec::from_iter(nodes.filter(|id| !voters.contains(id)));
    Json(json!({ "voters": voters, "learners": learners })).into_response()
}

/// Takes the steps to a node's new part. Each goes through the log, and may be repeated.
async fn change_member(
    State(node): State<Node>,
    Path((verb, id)): Path<(String, u64)>,
) -> Response {
    let Some(address) = node.addresses.get(&id) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let member = BTreeMap::from([(id, address.clone())]);
    let demote = ChangeMembers::RemoveVoters([id].into());
    let steps = match verb.as_str() {
        "add" => vec![ChangeMembers::AddVoters(member)],
        "learner" => vec![demote, ChangeMembers::AddNodes(member)],
        "remove" => vec![demote, ChangeMembers::RemoveNodes([id].into())],
        _ => return StatusCode::NOT_FOUND.into_response(),
    };
    for step in steps {
        if let Err(error) = node.raft.change_membership(step, true).await {
            return (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response();
        }
    }
    StatusCode::OK.into_response()
}

async fn log_roles(raft: Raft) {
    let mut role = None;
    let waiting = raft.wait(None);
    while let Ok(now) = waiting
        .metrics(move |now| Some(now.state) != role, "a role")
        .await
    {
        eprintln!("became {:?}", now.state);
        role = Some(now.state);
    }
}

/// The client for another node.
pub struct Peer {
    address: String,
    http: reqwest::Client,
}

impl Peer {
    /// Calls one of the peer's handlers under /raft/.
    pub async fn post<A: DeserializeOwned>(
        &self,
        path: &str,
        question: impl Serialize,
        limit: Duration,
    ) -> reqwest::Result<A> {
        let url = format!("http://{}/raft/{path}", self.address);
        let request = self.http.post(url).timeout(limit).json(&question);
        request.send().await?.json().await
    }
}

pub struct Network(reqwest::Client);

impl Network {
    pub fn peer(&self, node: &BasicNode) -> Peer {
        Peer {
            address: node.addr.clone(),
            http: self.0.clone(),
        }
    }
}

#[tokio::main]
pub async fn main() -> Result<(), Box<dyn Error>> {
    let args = Args::parse();
    let addresses: BTreeMap<_, _> = args.nodes.into_iter().collect();
    let address = addresses
        .get(&args.id)
        .ok_or("--nodes does not name this node")?
        .addr
        .clone();

    let config = Config {
        heartbeat_interval: 100, // also the time limit of each message
        install_snapshot_timeout: 1000,
        election_timeout_min: args.election_ms / 3,
        election_timeout_max: args.election_ms * 2 / 3, // also the lease
        snapshot_policy: SnapshotPolicy::LogsSinceLast(args.snapshot_entries),
        max_in_snapshot_log_to_keep: args.trailing_entries,
        max_payload_entries: args.batch,
        ..crate::config(args.pre_vote == Switch::On, args.linger_ms)
    };
    let trace = match args.trace {
        Switch::On => Trace::from_env(args.id)?,
        Switch::Off => Trace::default(),
    };
    let mut state = StateMachine::open(&args.data, trace.clone())?;
    let mut log = LogStore::open(
        &args.data,
        args.fsync == Switch::On,
        args.committed == Switch::On,
        (args.early_purge == Switch::Off).then(|| state.saved.subscribe()),
    )?;
    trace.boot(&mut log, &mut state).await?;
    let network = Network(reqwest::Client::new());
    let raft = Raft::new(
        args.id,
        Arc::new(config.validate()?),
        trace.wrap(network),
        trace.wrap(log),
        trace.wrap(state.clone()),
    )
    .await?;
    // The metrics say term 0 until the library's task has started, which this request waits for.
    raft.is_initialized().await?;
    tokio::spawn(log_roles(raft.clone()));

    let node = Node {
        id: args.id,
        addresses: Arc::new(addresses.clone()),
        raft: raft.clone(),
        state,
        reads: args.reads,
        pending: Arc::new(Semaphore::new(CHANGES_PENDING_MAX)),
        change_limit: match args.give_up {
            Switch::On => CHANGE_LIMIT,
            Switch::Off => Duration::MAX,
        },
        trace,
    };
    let app = crate::routes()
        .route("/kv/{key}", get(read).put(change))
        .route("/kv/{key}/cas", post(change))
        .route("/status", get(status))
        .route(
            "/applied",
            get(async |State(node): State<Node>| Json(node.state.digests())),
        )
        .route("/members", get(members))
        .route("/{verb}/{id}", post(change_member))
        .route(
            "/snapshot",
            post(async |State(node): State<Node>| Json(node.raft.trigger().snapshot().await)),
        )
        .layer(DefaultBodyLimit::disable()) // a snapshot may be large
        .with_state(node);
    let listener = tokio::net::TcpListener::bind(address).await?;
    if args.found && !args.join {
        // An error means that the cluster is already initialized.
        raft.initialize(addresses).await.ok();
    }

    // Without Raft the node cannot serve: exit, so that a supervisor notices.
    let waiting = raft.wait(None);
    tokio::select! {
        served = async { axum::serve(listener, app).await } => Ok(served?),
        _ = waiting.metrics(|now| now.running_state.is_err(), "the end") => {
            Err(format!("Raft has stopped: {:?}", crate::metrics(&raft).running_state).into())
        }
    }
}
