//! Writes Whitewater's Raft trace for openraft 0.9 with the features `serde` and `storage-v2`. Copy
//! this file, which needs `serde_json`, and add these calls. They trace nothing unless
//! `WHITEWATER_RAFT_TRACE` names a file.
//!
//! ```text
//! let trace = Trace::from_env(id)?;
//! trace.boot(&mut log, &mut machine).await?;
//! Raft::new(id, config, trace.wrap(network), trace.wrap(log), trace.wrap(machine))
//!
//! trace.append_entries(&raft, request)    for raft.append_entries(request); also vote, install_snapshot
//! let read = trace.read(true)             before ensure_linearizable
//! trace.serve_read(read, applied)         before a client is answered
//! trace.serve_write(log_id)               likewise
//! ```
//!
//! A traced index is the library's plus 1. A term of the library may have several leaders, in the order
//! of their IDs, so a traced term is 1000 times the library's, plus the ID of its leader or candidate.

use std::env;
use std::fmt::{self, Arguments, Debug, Display, Formatter};
use std::fs::File;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::io::{self, Write};
use std::ops::RangeBounds;
use std::sync::{Arc, Mutex};

use openraft::entry::RaftPayload;
use openraft::error::{Infallible, InstallSnapshotError, RPCError, RaftError};
use openraft::network::{Backoff, RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::storage::{
    LogFlushed, LogState, RaftLogStorage, RaftLogStorageExt, RaftStateMachine, Snapshot,
};
use openraft::{
    LeaderId, LogIdOptionExt, Membership, Raft, RaftLogId, RaftLogReader, RaftSnapshotBuilder,
    RaftTypeConfig, StorageError, StoredMembership,
};

// Name your `RaftTypeConfig` here. Its `NodeId` must be `u64`.
use crate::Types;

/// Every node's ID is below this.
const IDS_PER_TERM: u64 = 1000;

type Entry = <Types as RaftTypeConfig>::Entry;
type Node = <Types as RaftTypeConfig>::Node;
type SnapshotData = <Types as RaftTypeConfig>::SnapshotData;
type LogId = openraft::LogId<u64>;
type Vote = openraft::Vote<u64>;
type SnapshotMeta = openraft::SnapshotMeta<u64, Node>;
type Stored<T> = Result<T, StorageError<u64>>;
type Handled<T, E = Infallible> = Result<T, RaftError<u64, E>>;
type Replied<T, E = Infallible> = Result<T, RPCError<u64, Node, RaftError<u64, E>>>;

macro_rules! emit {
    ($tracer:expr, $event:expr, $($fields:tt)+) => {
        $tracer.add_line($event, format_args!($($fields)+))
    };
}

/// The trace of one node. The default traces nothing.
#[derive(Clone, Default)]
pub struct Trace(Option<Arc<Mutex<Tracer>>>);

impl Trace {
    pub fn from_env(node: u64) -> io::Result<Self> {
        let Some(path) = env::var_os("WHITEWATER_RAFT_TRACE") else {
            return Ok(Self::default());
        };
        if node >= IDS_PER_TERM {
            return Err(io::Error::other(format!(
                "cannot trace node {node} (hint: raise IDS_PER_TERM above every ID)"
            )));
        }
        let file = File::options().create(true).append(true).open(path)?;
        let tracer = Tracer {
            file,
            lines: Vec::new(),
            node,
            seq: 0,
            installing: None,
        };
        Ok(Self(Some(Arc::new(Mutex::new(tracer)))))
    }

    pub async fn boot(
        &self,
        log: &mut impl RaftLogStorage<Types>,
        machine: &mut impl RaftStateMachine<Types>,
    ) -> Stored<()> {
        if self.0.is_none() {
            return Ok(());
        }
        let vote = log.read_vote().await?.unwrap_or_default();
        let ends = log.get_log_state().await?;
        let kept = ends.last_purged_log_id.next_index()..ends.last_log_id.next_index();
        let entries = log.try_get_log_entries(kept).await?;
        let (applied, _) = machine.applied_state().await?;
        let commit = log.read_committed().await?.max(applied).next_index();
        let snapshot = machine.get_current_snapshot().await?;
        let snapshot = snapshot.map(|stored| stored.meta).unwrap_or_default();
        self.record(|tracer| {
            let (ballot, snapshot, entries) = (Json(vote), Json(&snapshot), Json(&entries[..]));
            emit!(
                tracer,
                "boot",
                r#"{ballot},"snapshot":{snapshot},"entries":{entries},"commit":{commit}"#
            );
            tracer.role(vote);
        });
        Ok(())
    }

    /// Takes a network, a log store or a state machine.
    pub fn wrap<T>(&self, inner: T) -> Traced<T> {
        let trace = self.clone();
        Traced { inner, trace }
    }

    pub async fn append_entries(
        &self,
        raft: &Raft<Types>,
        request: AppendEntriesRequest<Types>,
    ) -> Handled<AppendEntriesResponse<u64>> {
        self.exchange(None, request, |request| raft.append_entries(request))
            .await
    }

    pub async fn vote(
        &self,
        raft: &Raft<Types>,
        request: VoteRequest<u64>,
    ) -> Handled<VoteResponse<u64>> {
        self.exchange(None, request, |request| raft.vote(request))
            .await
    }

    pub async fn install_snapshot(
        &self,
        raft: &Raft<Types>,
        request: InstallSnapshotRequest<Types>,
    ) -> Handled<InstallSnapshotResponse<u64>, InstallSnapshotError> {
        self.exchange(None, request, |request| raft.install_snapshot(request))
            .await
    }

    /// Call this only if your `install_snapshot` releases a waiting `purge`, just before it does.
    pub fn snapshot_synced(&self) {
        self.record(|tracer| {
            if let Some(id) = tracer.installing.take() {
                tracer.synced(id);
            }
        });
    }

    /// Returns the ID for `serve_read`.
    pub fn read(&self, asks_quorum: bool) -> u64 {
        self.record(|tracer| {
            let id = tracer.next_id();
            emit!(tracer, "read", r#""id":{id},"read_index":{asks_quorum}"#);
            id
        })
    }

    pub fn serve_read(&self, id: u64, applied: Option<LogId>) {
        let index = applied.next_index();
        self.record(|tracer| emit!(tracer, "serve", r#""id":{id},"index":{index}"#));
    }

    pub fn serve_write(&self, entry: LogId) {
        self.record(|tracer| emit!(tracer, "serve", r#""index":{}"#, entry.index + 1));
    }

    /// Traces a request and its reply. One without a target is for this node.
    async fn exchange<R: Request, E, F: Future<Output = Result<R::Reply, E>>>(
        &self,
        target: Option<u64>,
        request: R,
        call: impl FnOnce(R) -> F,
    ) -> Result<R::Reply, E> {
        let (vote, last) = request.offer();
        let (peer, on_request, on_reply) = match target {
            Some(target) => (target, "send", "receive"),
            None => (vote.leader_id.node_id, "receive", "send"),
        };
        self.record(|tracer| tracer.message(on_request, peer, vote, &request.fields()));
        let reply = call(request).await?;
        self.record(|tracer| {
            let (vote, fields) = R::reply_fields(&reply, vote, last);
            tracer.message(on_reply, peer, vote, &fields);
        });
        Ok(reply)
    }

    fn record<T: Default>(&self, step: impl FnOnce(&mut Tracer) -> T) -> T {
        let Some(Ok(mut tracer)) = self.0.as_deref().map(Mutex::lock) else {
            return T::default();
        };
        let result = step(&mut tracer);
        // A failure must not stop the node. The checker notices the gap in `seq`.
        (&tracer.file).write_all(&tracer.lines).unwrap_or(());
        tracer.lines.clear();
        result
    }
}

struct Tracer {
    file: File,
    lines: Vec<u8>,
    node: u64,
    seq: u64,
    /// The write of a leader's snapshot, until it is synced.
    installing: Option<u64>,
}

impl Tracer {
    /// The library derives the role from the vote too. Its metrics come late, and skip states.
    fn role(&mut self, vote: Vote) {
        let role = match vote.leader_id.node_id == self.node && vote != Vote::default() {
            true if vote.committed => "leader",
            true => "candidate",
            false => "follower",
        };
        let term = term(vote.leader_id);
        emit!(self, "role", r#""role":"{role}","term":{term}"#);
    }

    fn write(&mut self, fields: impl Display) -> u64 {
        let id = self.next_id();
        emit!(self, "write", r#""id":{id},{fields}"#);
        id
    }

    fn synced(&mut self, id: u64) {
        emit!(self, "synced", r#""id":{id}"#);
    }

    fn message(&mut self, event: &str, peer: u64, vote: Vote, fields: &str) {
        let term = term(vote.leader_id);
        emit!(self, event, r#""peer":{peer},"term":{term},{fields}"#);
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
            r#"{{"node":{node},"seq":{seq},"event":"{event}",{fields}}}"#
        )
        .expect("a vector takes any text");
    }
}

pub struct Traced<T> {
    inner: T,
    trace: Trace,
}

impl<T: RaftLogReader<Types>> RaftLogReader<Types> for Traced<T> {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> Stored<Vec<Entry>> {
        self.inner.try_get_log_entries(range).await
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Stored<Vec<Entry>> {
        self.inner.limited_get_log_entries(start, end).await
    }
}

/// An error of the store stops the library, so no write is traced as `failed`.
impl<T: RaftLogStorage<Types>> RaftLogStorage<Types> for Traced<T> {
    type LogReader = T::LogReader;

    async fn get_log_reader(&mut self) -> T::LogReader {
        self.inner.get_log_reader().await
    }

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        self.inner.get_log_state().await
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote>> {
        self.inner.read_vote().await
    }

    async fn read_committed(&mut self) -> Stored<Option<LogId>> {
        self.inner.read_committed().await
    }

    async fn save_vote(&mut self, vote: &Vote) -> Stored<()> {
        let id = self.trace.record(|tracer| {
            tracer.role(*vote);
            tracer.write(Json(*vote))
        });
        self.inner.save_vote(vote).await?;
        self.trace.record(|tracer| tracer.synced(id));
        Ok(())
    }

    async fn save_committed(&mut self, last: Option<LogId>) -> Stored<()> {
        self.trace
            .record(|tracer| emit!(tracer, "commit", r#""index":{}"#, last.next_index()));
        self.inner.save_committed(last).await
    }

    async fn append<I>(&mut self, entries: I, flushed: LogFlushed<Types>) -> Stored<()>
    where
        I: IntoIterator<Item = Entry> + Send,
        I::IntoIter: Send,
    {
        let Self { inner, trace } = self;
        if trace.0.is_none() {
            return inner.append(entries, flushed).await;
        }
        let entries = Vec::from_iter(entries);
        let id = trace
            .record(|tracer| tracer.write(format_args!(r#""entries":{}"#, Json(&entries[..]))));
        // The callback cannot be wrapped. To wait here changes no order, as the library waits for it next.
        inner.blocking_append(entries).await?;
        trace.record(|tracer| tracer.synced(id));
        flushed.log_io_completed(Ok(()));
        Ok(())
    }

    /// It counts as synced with the next entries.
    async fn truncate(&mut self, first: LogId) -> Stored<()> {
        self.trace
            .record(|tracer| tracer.write(format_args!(r#""truncate":{}"#, first.index + 1)));
        self.inner.truncate(first).await
    }

    /// It is traced afterwards, because the store may first wait for the snapshot.
    async fn purge(&mut self, last: LogId) -> Stored<()> {
        self.inner.purge(last).await?;
        self.trace.record(|tracer| {
            let id = tracer.write(format_args!(r#""compact":{}"#, last.index + 1));
            // No promise rests on this, but the checker follows only so many open writes.
            tracer.synced(id);
        });
        Ok(())
    }
}

impl<T: RaftStateMachine<Types>> RaftStateMachine<Types> for Traced<T> {
    type SnapshotBuilder = Traced<T::SnapshotBuilder>;

    async fn applied_state(&mut self) -> Stored<(Option<LogId>, StoredMembership<u64, Node>)> {
        self.inner.applied_state().await
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        self.inner.get_current_snapshot().await
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<SnapshotData>> {
        self.inner.begin_receiving_snapshot().await
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        self.trace.wrap(self.inner.get_snapshot_builder().await)
    }

    async fn apply<I>(&mut self, entries: I) -> Stored<Vec<<Types as RaftTypeConfig>::R>>
    where
        I: IntoIterator<Item = Entry> + Send,
        I::IntoIter: Send,
    {
        let entries = Vec::from_iter(entries);
        self.trace.record(|tracer| {
            for entry in &entries {
                emit!(tracer, "apply", "{}", Json(entry));
            }
        });
        self.inner.apply(entries).await
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        data: Box<SnapshotData>,
    ) -> Stored<()> {
        self.trace.record(|tracer| {
            let snapshot = format!(r#""snapshot":{}"#, Json(meta));
            tracer.installing = Some(tracer.write(&snapshot));
            emit!(tracer, "restore", "{snapshot}");
        });
        self.inner.install_snapshot(meta, data).await?;
        self.trace.snapshot_synced();
        Ok(())
    }
}

impl<T: RaftSnapshotBuilder<Types>> RaftSnapshotBuilder<Types> for Traced<T> {
    /// Only the finished snapshot tells where it ends.
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        let snapshot = self.inner.build_snapshot().await?;
        self.trace.record(|tracer| {
            let id = tracer.write(format_args!(r#""snapshot":{}"#, Json(&snapshot.meta)));
            tracer.synced(id);
        });
        Ok(snapshot)
    }
}

impl<T: RaftNetworkFactory<Types>> RaftNetworkFactory<Types> for Traced<T> {
    type Network = TracedPeer<T::Network>;

    async fn new_client(&mut self, id: u64, node: &Node) -> Self::Network {
        let (inner, trace) = (self.inner.new_client(id, node).await, self.trace.clone());
        TracedPeer { id, inner, trace }
    }
}

pub struct TracedPeer<T> {
    id: u64,
    inner: T,
    trace: Trace,
}

impl<T: RaftNetwork<Types>> RaftNetwork<Types> for TracedPeer<T> {
    fn backoff(&self) -> Backoff {
        self.inner.backoff()
    }

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Replied<AppendEntriesResponse<u64>> {
        let call = |request| self.inner.append_entries(request, option);
        self.trace.exchange(Some(self.id), request, call).await
    }

    async fn vote(
        &mut self,
        request: VoteRequest<u64>,
        option: RPCOption,
    ) -> Replied<VoteResponse<u64>> {
        let call = |request| self.inner.vote(request, option);
        self.trace.exchange(Some(self.id), request, call).await
    }

    async fn install_snapshot(
        &mut self,
        request: InstallSnapshotRequest<Types>,
        option: RPCOption,
    ) -> Replied<InstallSnapshotResponse<u64>, InstallSnapshotError> {
        let call = |request| self.inner.install_snapshot(request, option);
        self.trace.exchange(Some(self.id), request, call).await
    }
}

trait Request {
    type Reply;

    /// Returns what a reply may leave out: the sender's vote, and the last entry that matches on success.
    fn offer(&self) -> (Vote, Option<LogId>);
    fn fields(&self) -> String;
    fn reply_fields(reply: &Self::Reply, vote: Vote, last: Option<LogId>) -> (Vote, String);
}

impl Request for VoteRequest<u64> {
    type Reply = VoteResponse<u64>;

    fn offer(&self) -> (Vote, Option<LogId>) {
        (self.vote, None)
    }

    fn fields(&self) -> String {
        format!(r#""kind":"vote","last":{{{}}}"#, Json(self.last_log_id))
    }

    fn reply_fields(reply: &Self::Reply, _: Vote, _: Option<LogId>) -> (Vote, String) {
        let fields = format!(r#""kind":"vote_reply","granted":{}"#, reply.vote_granted);
        (reply.vote, fields)
    }
}

impl Request for AppendEntriesRequest<Types> {
    type Reply = AppendEntriesResponse<u64>;

    fn offer(&self) -> (Vote, Option<LogId>) {
        let last = self.entries.last().map(|entry| *entry.get_log_id());
        (self.vote, last.or(self.prev_log_id))
    }

    fn fields(&self) -> String {
        let (previous, entries) = (Json(self.prev_log_id), Outline(&self.entries));
        let commit = self.leader_commit.next_index();
        format!(
            r#""kind":"append","previous":{{{previous}}},"entries":{entries},"commit":{commit}"#
        )
    }

    fn reply_fields(reply: &Self::Reply, vote: Vote, last: Option<LogId>) -> (Vote, String) {
        match *reply {
            AppendEntriesResponse::Success => (vote, append_reply(last)),
            AppendEntriesResponse::PartialSuccess(matched) => (vote, append_reply(matched)),
            AppendEntriesResponse::Conflict => (vote, append_reply(None)),
            AppendEntriesResponse::HigherVote(higher) => (higher, append_reply(None)),
        }
    }
}

/// Only the last chunk has an effect on Raft.
impl Request for InstallSnapshotRequest<Types> {
    type Reply = InstallSnapshotResponse<u64>;

    fn offer(&self) -> (Vote, Option<LogId>) {
        (self.vote, self.meta.last_log_id.filter(|_| self.done))
    }

    fn fields(&self) -> String {
        match self.done {
            true => format!(r#""kind":"snapshot","last":{}"#, Json(&self.meta)),
            false => r#""kind":"other""#.to_owned(),
        }
    }

    fn reply_fields(reply: &Self::Reply, vote: Vote, last: Option<LogId>) -> (Vote, String) {
        let matched = last.filter(|_| reply.vote <= vote);
        (reply.vote, append_reply(matched))
    }
}

fn append_reply(matched: Option<LogId>) -> String {
    match matched {
        Some(last) => format!(r#""kind":"append_reply","matched":{}"#, last.index + 1),
        None => r#""kind":"append_reply""#.to_owned(),
    }
}

fn term(leader: LeaderId<u64>) -> u64 {
    leader.term * IDS_PER_TERM + leader.node_id
}

/// The first and last entry of each term.
struct Outline<'a>(&'a [Entry]);

impl Display for Outline<'_> {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        let leader = |entry: &Entry| entry.get_log_id().leader_id;
        out.write_str("[")?;
        let mut comma = "";
        for run in self.0.chunk_by(|left, right| leader(left) == leader(right)) {
            for entry in run.first().into_iter().chain(run[1..].last()) {
                write!(out, "{comma}{{{}}}", Json(Some(*entry.get_log_id())))?;
                comma = ",";
            }
        }
        out.write_str("]")
    }
}

/// A vote, a log ID and an entry are written as fields without braces, so that others can follow.
struct Json<T>(T);

impl Display for Json<Vote> {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        match term(self.0.leader_id) {
            0 => out.write_str(r#""term":0"#),
            term => write!(out, r#""term":{term},"vote":{}"#, self.0.leader_id.node_id),
        }
    }
}

impl Display for Json<Option<LogId>> {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        let term = self.0.map_or(0, |id| term(id.leader_id));
        write!(out, r#""index":{},"term":{term}"#, self.0.next_index())
    }
}

impl Display for Json<&Entry> {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        Json(Some(*self.0.get_log_id())).fmt(out)?;
        // Every node must get the same text, which it does not for a `HashMap`.
        let Ok(content) = serde_json::to_vec(self.0) else {
            return Ok(());
        };
        let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one(content) as u32;
        write!(out, r#","hash":{hash}"#)
    }
}

impl Display for Json<&[Entry]> {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        out.write_str("[")?;
        let mut comma = "";
        for entry in self.0 {
            write!(out, "{comma}{{{}", Json(entry))?;
            if let Some(members) = entry.get_membership() {
                write!(out, r#","members":{}"#, Json(members))?;
            }
            out.write_str("}")?;
            comma = ",";
        }
        out.write_str("]")
    }
}

impl Display for Json<&SnapshotMeta> {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        let members = Json(self.0.last_membership.membership());
        match self.0.last_log_id {
            None => out.write_str("null"),
            last => write!(out, r#"{{{},"members":{members}}}"#, Json(last)),
        }
    }
}

impl Display for Json<&Membership<u64, Node>> {
    fn fmt(&self, out: &mut Formatter) -> fmt::Result {
        let mut sets = self.0.get_joint_config().iter().map(Vec::from_iter);
        let voters = sets.next_back().unwrap_or_default();
        let outgoing = sets.next_back().unwrap_or_default();
        let learners = Vec::from_iter(self.0.learner_ids());
        write!(
            out,
            r#"{{"voters":{voters:?},"outgoing":{outgoing:?},"learners":{learners:?}}}"#
        )
    }
}
