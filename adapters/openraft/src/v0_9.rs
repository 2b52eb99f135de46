//! The adapter for openraft 0.9.

use std::fmt::Debug;
use std::ops::RangeBounds;

use openraft::entry::RaftPayload;
use openraft::error::{
    Fatal, Infallible, InstallSnapshotError, RPCError, RaftError, ReplicationClosed, StreamingError,
};
use openraft::network::{Backoff, RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::storage::{
    LogFlushed, LogState, RaftLogStorage, RaftLogStorageExt, RaftStateMachine, Snapshot,
};
use openraft::{
    LogIdOptionExt, Membership, Node, Raft, RaftLogId, RaftLogReader, RaftSnapshotBuilder,
    RaftTypeConfig, SnapshotMeta, StorageError, StoredMembership,
};
use openraft_0_9 as openraft;
use tokio::io::{AsyncRead, AsyncSeek, AsyncWrite};

use crate::event::{Ballot, Body, Entry, Event, Members, Message, Position};
use crate::tracer::Asked;

/// Stands for openraft 0.9 in a type.
#[derive(Clone, Copy, Default)]
pub struct Version;

/// The trace of one node.
pub type Trace = crate::Trace<Version>;
/// What `Trace::wrap` returns.
pub type Traced<T> = crate::Traced<Version, T>;
type TracedPeer<T> = crate::TracedPeer<Version, T>;

/// The type configurations that can be traced.
pub trait Traceable: RaftTypeConfig<NodeId = u64> {}

impl<C: RaftTypeConfig<NodeId = u64>> Traceable for C {}

type LogId = openraft::LogId<u64>;
type Vote = openraft::Vote<u64>;
type Stored<T> = Result<T, StorageError<u64>>;
type Replied<T, N, E = Infallible> = Result<T, RPCError<u64, N, RaftError<u64, E>>>;

impl Trace {
    /// Traces what the node has recovered. Call it before `Raft::new`.
    ///
    /// # Errors
    /// Fails if the store or the state machine cannot be read.
    pub async fn boot<C: Traceable>(
        &self,
        log: &mut impl RaftLogStorage<C>,
        machine: &mut impl RaftStateMachine<C>,
    ) -> Stored<()> {
        if !self.is_on() {
            return Ok(());
        }
        let vote = ballot(&log.read_vote().await?.unwrap_or_default());
        let ends = log.get_log_state().await?;
        let kept = ends.last_purged_log_id.next_index()..ends.last_log_id.next_index();
        let entries = Vec::from_iter(log.try_get_log_entries(kept).await?.iter().map(entry::<C>));
        let (applied, _) = machine.applied_state().await?;
        let commit = log.read_committed().await?.max(applied).next_index();
        let stored = machine.get_current_snapshot().await?;
        let stored = stored.and_then(|stored| snapshot(&stored.meta));
        self.record(|tracer| tracer.boot(vote, stored.as_ref(), &entries, commit));
        Ok(())
    }

    /// Takes the place of `raft.append_entries`, and fails like it.
    pub async fn append_entries<C: Traceable>(
        &self,
        raft: &Raft<C>,
        request: AppendEntriesRequest<C>,
    ) -> Result<AppendEntriesResponse<u64>, RaftError<u64>> {
        let asked = self.request(None, || append(&request));
        self.reply(asked, raft.append_entries(request).await, append_reply)
    }

    /// Takes the place of `raft.vote`, and fails like it.
    pub async fn vote<C: Traceable>(
        &self,
        raft: &Raft<C>,
        request: VoteRequest<u64>,
    ) -> Result<VoteResponse<u64>, RaftError<u64>> {
        let asked = self.request(None, || vote(&request));
        self.reply(asked, raft.vote(request).await, vote_reply)
    }

    /// Takes the place of `raft.install_snapshot`, and fails like it.
    pub async fn install_snapshot<C>(
        &self,
        raft: &Raft<C>,
        request: InstallSnapshotRequest<C>,
    ) -> Result<InstallSnapshotResponse<u64>, RaftError<u64, InstallSnapshotError>>
    where
        C: Traceable<SnapshotData: AsyncRead + AsyncWrite + AsyncSeek + Unpin>,
    {
        let asked = self.request(None, || chunk(&request));
        self.reply(asked, raft.install_snapshot(request).await, chunk_reply)
    }

    /// Takes the place of `raft.install_full_snapshot`, and fails like it.
    pub async fn install_full_snapshot<C: Traceable>(
        &self,
        raft: &Raft<C>,
        vote: Vote,
        snapshot: Snapshot<C>,
    ) -> Result<SnapshotResponse<u64>, Fatal<u64>> {
        let asked = self.request(None, || offer(&vote, &snapshot.meta));
        let outcome = raft.install_full_snapshot(vote, snapshot).await;
        self.reply(asked, outcome, offer_reply)
    }

    /// Call this before a read is answered, with the last entry that its result reflects.
    pub fn serve_read(&self, read: u64, applied: Option<LogId>) {
        let (id, index) = (Some(read), applied.next_index());
        self.record(|tracer| tracer.emit(Event::Serve { id, index }));
    }

    /// Call this before a write is acknowledged.
    pub fn serve_write(&self, entry: LogId) {
        let index = Some(entry).next_index();
        self.record(|tracer| tracer.emit(Event::Serve { id: None, index }));
    }
}

impl<C: Traceable, T: RaftLogReader<C>> RaftLogReader<C> for Traced<T> {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> Stored<Vec<C::Entry>> {
        self.inner.try_get_log_entries(range).await
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Stored<Vec<C::Entry>> {
        self.inner.limited_get_log_entries(start, end).await
    }
}

/// An error of the store stops the library, so no write is traced as `failed`.
impl<C: Traceable, T: RaftLogStorage<C>> RaftLogStorage<C> for Traced<T> {
    type LogReader = T::LogReader;

    async fn get_log_reader(&mut self) -> T::LogReader {
        self.inner.get_log_reader().await
    }

    async fn get_log_state(&mut self) -> Stored<LogState<C>> {
        self.inner.get_log_state().await
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote>> {
        self.inner.read_vote().await
    }

    async fn read_committed(&mut self) -> Stored<Option<LogId>> {
        self.inner.read_committed().await
    }

    async fn save_vote(&mut self, vote: &Vote) -> Stored<()> {
        let id = self.trace.record(|tracer| tracer.save_vote(ballot(vote)));
        self.inner.save_vote(vote).await?;
        self.trace.record(|tracer| tracer.vote_saved(id));
        Ok(())
    }

    async fn save_committed(&mut self, last: Option<LogId>) -> Stored<()> {
        let index = last.next_index();
        self.trace
            .record(|tracer| tracer.emit(Event::Commit { index }));
        self.inner.save_committed(last).await
    }

    async fn append<I>(&mut self, entries: I, flushed: LogFlushed<C>) -> Stored<()>
    where
        I: IntoIterator<Item = C::Entry> + Send,
        I::IntoIter: Send,
    {
        let Self { inner, trace } = self;
        if !trace.is_on() {
            return inner.append(entries, flushed).await;
        }
        let entries = Vec::from_iter(entries);
        let described = Vec::from_iter(entries.iter().map(entry::<C>));
        let id = trace.record(|tracer| tracer.append(&described));
        // The callback cannot be wrapped. To wait here changes no order, as the library waits for it next.
        inner.blocking_append(entries).await?;
        trace.record(|tracer| tracer.appended(id));
        flushed.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, first: LogId) -> Stored<()> {
        self.trace
            .record(|tracer| tracer.truncate(position(Some(&first)).index));
        self.inner.truncate(first).await
    }

    /// It is traced afterwards, because the store may first wait for the snapshot.
    async fn purge(&mut self, last: LogId) -> Stored<()> {
        self.inner.purge(last).await?;
        self.trace
            .record(|tracer| tracer.purge(position(Some(&last)).index));
        Ok(())
    }
}

impl<C: Traceable, T: RaftStateMachine<C>> RaftStateMachine<C> for Traced<T> {
    type SnapshotBuilder = Traced<T::SnapshotBuilder>;

    async fn applied_state(&mut self) -> Stored<(Option<LogId>, StoredMembership<u64, C::Node>)> {
        self.inner.applied_state().await
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<C>>> {
        self.inner.get_current_snapshot().await
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<C::SnapshotData>> {
        self.inner.begin_receiving_snapshot().await
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        self.trace.wrap(self.inner.get_snapshot_builder().await)
    }

    async fn apply<I>(&mut self, entries: I) -> Stored<Vec<C::R>>
    where
        I: IntoIterator<Item = C::Entry> + Send,
        I::IntoIter: Send,
    {
        let entries = Vec::from_iter(entries);
        self.trace.record(|tracer| {
            for applied in &entries {
                tracer.apply(entry::<C>(applied));
            }
        });
        self.inner.apply(entries).await
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<u64, C::Node>,
        data: Box<C::SnapshotData>,
    ) -> Stored<()> {
        self.trace
            .record(|tracer| tracer.install_snapshot(snapshot(meta).as_ref()));
        self.inner.install_snapshot(meta, data).await?;
        self.trace.snapshot_synced();
        Ok(())
    }
}

impl<C: Traceable, T: RaftSnapshotBuilder<C>> RaftSnapshotBuilder<C> for Traced<T> {
    /// Only the finished snapshot tells where it ends.
    async fn build_snapshot(&mut self) -> Stored<Snapshot<C>> {
        let built = self.inner.build_snapshot().await?;
        self.trace
            .record(|tracer| tracer.snapshot_built(snapshot(&built.meta).as_ref()));
        Ok(built)
    }
}

impl<C: Traceable, T: RaftNetworkFactory<C>> RaftNetworkFactory<C> for Traced<T> {
    type Network = TracedPeer<T::Network>;

    async fn new_client(&mut self, target: u64, node: &C::Node) -> Self::Network {
        self.trace
            .peer(target, self.inner.new_client(target, node).await)
    }
}

impl<C: Traceable, T: RaftNetwork<C>> RaftNetwork<C> for TracedPeer<T> {
    fn backoff(&self) -> Backoff {
        self.inner.backoff()
    }

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<C>,
        option: RPCOption,
    ) -> Replied<AppendEntriesResponse<u64>, C::Node> {
        let asked = self.trace.request(Some(self.target), || append(&request));
        let outcome = self.inner.append_entries(request, option).await;
        self.trace.reply(asked, outcome, append_reply)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<u64>,
        option: RPCOption,
    ) -> Replied<VoteResponse<u64>, C::Node> {
        let asked = self.trace.request(Some(self.target), || vote(&request));
        let outcome = self.inner.vote(request, option).await;
        self.trace.reply(asked, outcome, vote_reply)
    }

    #[allow(deprecated, reason = "it is so with the feature generic-snapshot-data")]
    async fn install_snapshot(
        &mut self,
        request: InstallSnapshotRequest<C>,
        option: RPCOption,
    ) -> Replied<InstallSnapshotResponse<u64>, C::Node, InstallSnapshotError> {
        let asked = self.trace.request(Some(self.target), || chunk(&request));
        let outcome = self.inner.install_snapshot(request, option).await;
        self.trace.reply(asked, outcome, chunk_reply)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot<C>,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<u64>, StreamingError<C, Fatal<u64>>> {
        let asked = self
            .trace
            .request(Some(self.target), || offer(&vote, &snapshot.meta));
        let outcome = self
            .inner
            .full_snapshot(vote, snapshot, cancel, option)
            .await;
        self.trace.reply(asked, outcome, offer_reply)
    }
}

fn ballot(vote: &Vote) -> Ballot {
    Ballot::new(vote.leader_id.term, vote.leader_id.node_id, vote.committed)
}

fn position(id: Option<&LogId>) -> Position {
    id.map_or_else(Position::default, |id| {
        Position::new(id.index, id.leader_id.term, id.leader_id.node_id)
    })
}

fn members<N: Node>(members: &Membership<u64, N>) -> Members {
    Members::new(members.get_joint_config(), members.learner_ids())
}

fn entry<C: Traceable>(entry: &C::Entry) -> Entry {
    let members = entry.get_membership().map(members);
    Entry::new(position(Some(entry.get_log_id())), entry, members)
}

fn snapshot<N: Node>(meta: &SnapshotMeta<u64, N>) -> Option<Entry> {
    let members = members(meta.last_membership.membership());
    Entry::of_snapshot(position(meta.last_log_id.as_ref()), members)
}

fn vote(request: &VoteRequest<u64>) -> Message {
    let last = position(request.last_log_id.as_ref());
    ballot(&request.vote).carrying(Body::Vote { last })
}

fn vote_reply(_: Asked, reply: &VoteResponse<u64>) -> Message {
    let granted = reply.vote_granted;
    ballot(&reply.vote).carrying(Body::VoteReply { granted })
}

fn append<C: Traceable>(request: &AppendEntriesRequest<C>) -> Message {
    let ids = request.entries.iter().map(|entry| entry.get_log_id());
    ballot(&request.vote).carrying(Body::append(
        position(request.prev_log_id.as_ref()),
        &Vec::from_iter(ids.map(|id| position(Some(id)))),
        position(request.leader_commit.as_ref()),
    ))
}

fn append_reply(asked: Asked, reply: &AppendEntriesResponse<u64>) -> Message {
    match reply {
        AppendEntriesResponse::Success => asked.ballot.matching(asked.last),
        AppendEntriesResponse::PartialSuccess(last) => {
            asked.ballot.matching(position(last.as_ref()))
        }
        AppendEntriesResponse::Conflict => asked.ballot.refusing(),
        AppendEntriesResponse::HigherVote(higher) => ballot(higher).refusing(),
    }
}

fn offer<N: Node>(vote: &Vote, meta: &SnapshotMeta<u64, N>) -> Message {
    ballot(vote).carrying(Body::snapshot(snapshot(meta)))
}

fn offer_reply(asked: Asked, reply: &SnapshotResponse<u64>) -> Message {
    asked.snapshot_reply(ballot(&reply.vote))
}

/// Only the last chunk has an effect on Raft.
fn chunk<C: Traceable>(request: &InstallSnapshotRequest<C>) -> Message {
    let last = snapshot(&request.meta).filter(|_| request.done);
    ballot(&request.vote).carrying(Body::snapshot(last))
}

fn chunk_reply(asked: Asked, reply: &InstallSnapshotResponse<u64>) -> Message {
    asked.snapshot_reply(ballot(&reply.vote))
}
