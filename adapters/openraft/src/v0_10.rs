//! The adapter for openraft 0.10.

use std::io;
use std::sync::{Arc, Mutex, PoisonError};

use futures_util::{Stream, StreamExt, TryStreamExt, stream};
use openraft::base::{BoxFuture, BoxStream};
use openraft::entry::RaftEntry;
use openraft::errors::{
    Fatal, NetworkError, RPCError, RaftError, ReplicationClosed, StreamingError,
};
use openraft::network::{
    Backoff, NetBackoff, NetSnapshot, NetStreamAppend, NetTransferLeader, NetVote, RPCOption,
    RaftNetworkFactory, RaftNetworkV2,
};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::storage::{EntryResponder, IOFlushed, LogState, RaftLogStorage, RaftStateMachine};
use openraft::type_config::TypeConfigExt;
use openraft::type_config::alias::{SnapshotMetaOf, SnapshotOf, StoredMembershipOf};
use openraft::vote::{RaftVote, leader_id_adv};
use openraft::{
    LogIdOptionExt, Membership, Node, OptionalSend, Raft, RaftLogReader, RaftSnapshotBuilder,
    RaftTypeConfig,
};
use openraft_0_10 as openraft;

use crate::event::{Ballot, Body, Entry, Event, Members, Message, Position};
use crate::tracer::Asked;

/// Stands for openraft 0.10 in a type.
#[derive(Clone, Copy, Default)]
pub struct Version;

/// The trace of one node.
pub type Trace = crate::Trace<Version>;
/// What `Trace::wrap` returns.
pub type Traced<T> = crate::Traced<Version, T>;
type TracedPeer<T> = crate::TracedPeer<Version, T>;

type LeaderId = leader_id_adv::LeaderId<u64, u64>;
type LogId = openraft::LogId<LeaderId>;

/// The type configurations that can be traced: those with the library's default IDs, terms and
/// membership.
pub trait Traceable:
    RaftTypeConfig<NodeId = u64, Term = u64, LeaderId = LeaderId, Membership: Majorities>
{
}

impl<C> Traceable for C where
    C: RaftTypeConfig<NodeId = u64, Term = u64, LeaderId = LeaderId, Membership: Majorities>
{
}

/// The library's own membership. The rules of a trace know no other quorums than its majorities.
pub trait Majorities {
    /// What the application knows of a node.
    type Address: Node;

    /// Returns `self`.
    fn standard(&self) -> &Membership<u64, Self::Address>;
}

impl<N: Node> Majorities for Membership<u64, N> {
    type Address = N;

    fn standard(&self) -> &Self {
        self
    }
}

impl Trace {
    /// Traces what the node has recovered. Call it before `Raft::new`.
    ///
    /// # Errors
    /// Fails if the store or the state machine cannot be read.
    pub async fn boot<C: Traceable>(
        &self,
        log: &mut impl RaftLogStorage<C>,
        machine: &mut impl RaftStateMachine<C>,
    ) -> io::Result<()> {
        if !self.is_on() {
            return Ok(());
        }
        let mut reader = log.get_log_reader().await;
        let vote = reader
            .read_vote()
            .await?
            .as_ref()
            .map(ballot)
            .unwrap_or_default();
        let ends = log.get_log_state().await?;
        let kept = ends.last_purged_log_id.next_index()..ends.last_log_id.next_index();
        let entries = Vec::from_iter(
            reader
                .try_get_log_entries(kept)
                .await?
                .iter()
                .map(entry::<C>),
        );
        let (applied, _) = machine.applied_state().await?;
        let commit = log.read_committed().await?.max(applied).next_index();
        let stored = machine.get_current_snapshot().await?;
        let stored = stored.and_then(|stored| snapshot::<C>(&stored.meta));
        self.record(|tracer| tracer.boot(vote, stored.as_ref(), &entries, commit));
        Ok(())
    }

    /// Takes the place of `raft.append_entries`, and fails like it.
    pub async fn append_entries<C: Traceable, M: RaftStateMachine<C>>(
        &self,
        raft: &Raft<C, M>,
        request: AppendEntriesRequest<C>,
    ) -> Result<AppendResult<C>, RaftError<C>> {
        let asked = self.request(None, || append(&request));
        self.reply(asked, raft.append_entries(request).await, append_reply)
    }

    /// Takes the place of `raft.stream_append`.
    pub fn stream_append<C, M, S>(
        &self,
        raft: &Raft<C, M>,
        requests: S,
    ) -> impl Stream<Item = Result<AppendResult<C>, Fatal<C>>> + OptionalSend + 'static
    where
        C: Traceable,
        M: RaftStateMachine<C>,
        S: Stream<Item = AppendEntriesRequest<C>> + OptionalSend + 'static,
    {
        let (on_request, on_reply) = self.follow_stream(None);
        raft.stream_append(requests.inspect(on_request))
            .map(on_reply)
    }

    /// Takes the place of `raft.vote`, and fails like it.
    pub async fn vote<C: Traceable, M: RaftStateMachine<C>>(
        &self,
        raft: &Raft<C, M>,
        request: VoteRequest<C>,
    ) -> Result<VoteResponse<C>, RaftError<C>> {
        let asked = self.request(None, || vote(&request));
        self.reply(asked, raft.vote(request).await, vote_reply)
    }

    /// Takes the place of `raft.install_full_snapshot`, and fails like it.
    pub async fn install_full_snapshot<C: Traceable, M: RaftStateMachine<C>>(
        &self,
        raft: &Raft<C, M>,
        vote: C::Vote,
        snapshot: SnapshotOf<C, M::SnapshotData>,
    ) -> Result<SnapshotResponse<C>, Fatal<C>> {
        let asked = self.request(None, || offer::<C>(&vote, &snapshot.meta));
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

    /// Returns the functions that trace the requests and the replies of a stream.
    ///
    /// A transport may merge or split requests, so a reply is taken for one to the newest request.
    /// All carry one leader's vote, and the reply itself says how far the logs match.
    #[expect(clippy::type_complexity, reason = "closures have no names")]
    fn follow_stream<C: Traceable, E>(
        &self,
        target: Option<u64>,
    ) -> (
        impl Fn(&AppendEntriesRequest<C>) + use<C, E>,
        impl Fn(Result<AppendResult<C>, E>) -> Result<AppendResult<C>, E> + use<C, E>,
    ) {
        let newest = Arc::new(Mutex::new(Asked::default()));
        let (trace, noted) = (self.clone(), newest.clone());
        let on_request = move |request: &AppendEntriesRequest<C>| {
            let mut noted = noted.lock().unwrap_or_else(PoisonError::into_inner);
            *noted = trace.request(target, || append(request));
        };
        let trace = self.clone();
        let on_reply = move |outcome| {
            let asked = *newest.lock().unwrap_or_else(PoisonError::into_inner);
            trace.reply(asked, outcome, append_reply::<C>)
        };
        (on_request, on_reply)
    }
}

/// An error of the store stops the library, so no write is traced as `failed`.
impl<C: Traceable, T: RaftLogStorage<C>> RaftLogStorage<C> for Traced<T> {
    type LogReader = T::LogReader;

    async fn get_log_reader(&mut self) -> T::LogReader {
        self.inner.get_log_reader().await
    }

    async fn get_log_state(&mut self) -> io::Result<LogState<C>> {
        self.inner.get_log_state().await
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        self.inner.read_committed().await
    }

    async fn save_vote(&mut self, vote: &C::Vote) -> io::Result<()> {
        let id = self.trace.record(|tracer| tracer.save_vote(ballot(vote)));
        self.inner.save_vote(vote).await?;
        self.trace.record(|tracer| tracer.vote_saved(id));
        Ok(())
    }

    async fn save_committed(&mut self, last: Option<LogId>) -> io::Result<()> {
        let index = last.next_index();
        self.trace
            .record(|tracer| tracer.emit(Event::Commit { index }));
        self.inner.save_committed(last).await
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<C>) -> io::Result<()>
    where
        I: IntoIterator<Item = C::Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        if !self.trace.is_on() {
            return self.inner.append(entries, flushed).await;
        }
        let entries = Vec::from_iter(entries);
        let described = Vec::from_iter(entries.iter().map(entry::<C>));
        let id = self.trace.record(|tracer| tracer.append(&described));
        // The library goes on while the store writes, and takes the completions in any order.
        let (trace, (signal, completion)) = (self.trace.clone(), C::oneshot::<io::Result<()>>());
        let _detached = C::spawn(async move {
            if let Ok(outcome) = completion.await {
                if outcome.is_ok() {
                    trace.record(|tracer| tracer.appended(id));
                }
                flushed.io_completed(outcome);
            }
        });
        self.inner.append(entries, IOFlushed::signal(signal)).await
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        self.trace
            .record(|tracer| tracer.truncate(last.next_index() + 1));
        self.inner.truncate_after(last).await
    }

    async fn purge(&mut self, last: LogId) -> io::Result<()> {
        self.trace
            .record(|tracer| tracer.purge(Some(last).next_index()));
        self.inner.purge(last).await
    }
}

impl<C: Traceable, T: RaftStateMachine<C>> RaftStateMachine<C> for Traced<T> {
    type SnapshotData = T::SnapshotData;
    type SnapshotBuilder = Traced<T::SnapshotBuilder>;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembershipOf<C>)> {
        self.inner.applied_state().await
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<SnapshotOf<C, T::SnapshotData>>> {
        self.inner.get_current_snapshot().await
    }

    async fn get_snapshot_builder(&mut self) -> Self::SnapshotBuilder {
        self.trace.wrap(self.inner.get_snapshot_builder().await)
    }

    async fn try_create_snapshot_builder(&mut self, force: bool) -> Option<Self::SnapshotBuilder> {
        let builder = self.inner.try_create_snapshot_builder(force).await?;
        Some(self.trace.wrap(builder))
    }

    async fn apply<S>(&mut self, entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<C>>> + Unpin + OptionalSend,
    {
        let Self { inner, trace } = self;
        let traced = entries.inspect_ok(|(applied, _): &EntryResponder<C>| {
            trace.record(|tracer| tracer.apply(entry::<C>(applied)));
        });
        inner.apply(traced).await
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMetaOf<C>,
        data: T::SnapshotData,
    ) -> io::Result<()> {
        self.trace
            .record(|tracer| tracer.install_snapshot(snapshot::<C>(meta).as_ref()));
        self.inner.install_snapshot(meta, data).await?;
        self.trace.snapshot_synced();
        Ok(())
    }
}

impl<C: Traceable, T: RaftSnapshotBuilder<C>> RaftSnapshotBuilder<C> for Traced<T> {
    type SnapshotData = T::SnapshotData;

    /// Only the finished snapshot tells where it ends.
    async fn build_snapshot(&mut self) -> io::Result<SnapshotOf<C, T::SnapshotData>> {
        let built = self.inner.build_snapshot().await?;
        self.trace
            .record(|tracer| tracer.snapshot_built(snapshot::<C>(&built.meta).as_ref()));
        Ok(built)
    }
}

impl<C: Traceable, T: RaftNetworkFactory<C>> RaftNetworkFactory<C> for Traced<T> {
    type Network = TracedPeer<T::Network>;

    async fn new_client(&mut self, target: u64, node: &C::Node) -> Self::Network {
        self.trace
            .peer(target, self.inner.new_client(target, node).await)
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &C::Node) -> Self::Network {
        self.trace
            .peer(target, self.inner.new_heartbeat_client(target, node).await)
    }

    async fn new_snapshot_client(&mut self, target: u64, node: &C::Node) -> Self::Network {
        self.trace
            .peer(target, self.inner.new_snapshot_client(target, node).await)
    }
}

/// The library derives its five network traits from this one, and lets no wrapper implement them.
impl<C, T> RaftNetworkV2<C> for TracedPeer<T>
where
    C: Traceable,
    T: NetBackoff<C> + NetStreamAppend<C> + NetVote<C> + NetSnapshot<C> + NetTransferLeader<C>,
{
    type SnapshotData = T::SnapshotData;

    fn backoff(&self) -> Option<Backoff> {
        self.inner.backoff()
    }

    /// The library calls only `stream_append`, which is all that the wrapped client needs to have.
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<C>,
        option: RPCOption,
    ) -> Result<AppendResult<C>, RPCError<C>> {
        let mut replies =
            RaftNetworkV2::stream_append(self, stream::iter([request]), option).await?;
        let silence = || Err(NetworkError::from_string("the stream ended without a reply").into());
        replies.next().await.unwrap_or_else(silence)
    }

    fn stream_append<'s, S>(
        &'s mut self,
        requests: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Result<AppendResult<C>, RPCError<C>>>, RPCError<C>>>
    where
        S: Stream<Item = AppendEntriesRequest<C>> + OptionalSend + Unpin + 'static,
    {
        if !self.trace.is_on() {
            return self.inner.stream_append(requests, option);
        }
        let (on_request, on_reply) = self.trace.follow_stream(Some(self.target));
        let opening = self
            .inner
            .stream_append(requests.inspect(on_request), option);
        Box::pin(async move {
            let replies: BoxStream<'s, _> = Box::pin(opening.await?.map(on_reply));
            Ok(replies)
        })
    }

    async fn vote(
        &mut self,
        request: VoteRequest<C>,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        let asked = self.trace.request(Some(self.target), || vote(&request));
        let outcome = self.inner.vote(request, option).await;
        self.trace.reply(asked, outcome, vote_reply)
    }

    /// A pre-vote binds nobody, and is not traced.
    async fn pre_vote(
        &mut self,
        request: VoteRequest<C>,
        option: RPCOption,
    ) -> Result<VoteResponse<C>, RPCError<C>> {
        self.inner.pre_vote(request, option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: C::Vote,
        snapshot: SnapshotOf<C, T::SnapshotData>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        let asked = self
            .trace
            .request(Some(self.target), || offer::<C>(&vote, &snapshot.meta));
        let outcome = self
            .inner
            .full_snapshot(vote, snapshot, cancel, option)
            .await;
        self.trace.reply(asked, outcome, offer_reply)
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<C>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<C>, RPCError<C>> {
        self.inner.transfer_leader(request, option).await
    }
}

fn ballot(vote: &impl RaftVote<LeaderId = LeaderId>) -> Ballot {
    let leader = vote.leader_id();
    Ballot::new(leader.term, leader.node_id, vote.is_committed())
}

fn position(id: Option<LogId>) -> Position {
    id.map_or_else(Position::default, |id| {
        Position::new(id.index, id.leader_id.term, id.leader_id.node_id)
    })
}

fn members(members: &impl Majorities) -> Members {
    let members = members.standard();
    Members::new(members.get_joint_config(), members.non_write_voter_ids())
}

fn entry_position<C: Traceable>(entry: &C::Entry) -> Position {
    let (leader, index) = entry.log_id_parts();
    position(Some(LogId::new(*leader, index)))
}

fn entry<C: Traceable>(entry: &C::Entry) -> Entry {
    let members = entry.get_membership().as_ref().map(members);
    Entry::new(entry_position::<C>(entry), entry, members)
}

fn snapshot<C: Traceable>(meta: &SnapshotMetaOf<C>) -> Option<Entry> {
    let members = members(meta.last_membership.membership());
    Entry::of_snapshot(position(meta.last_log_id), members)
}

fn vote<C: Traceable>(request: &VoteRequest<C>) -> Message {
    let last = position(request.last_log_id);
    ballot(&request.vote).carrying(Body::Vote { last })
}

fn vote_reply<C: Traceable>(_: Asked, reply: &VoteResponse<C>) -> Message {
    let granted = reply.vote_granted;
    ballot(&reply.vote).carrying(Body::VoteReply { granted })
}

fn append<C: Traceable>(request: &AppendEntriesRequest<C>) -> Message {
    ballot(&request.vote).carrying(Body::append(
        position(request.prev_log_id),
        &Vec::from_iter(request.entries.iter().map(entry_position::<C>)),
        position(request.leader_commit),
    ))
}

fn append_reply<C: Traceable>(asked: Asked, reply: &AppendResult<C>) -> Message {
    match reply {
        Ok(last) => asked.ballot.matching(position(*last)),
        Err(AppendError::Conflict { .. }) => asked.ballot.refusing(),
        Err(AppendError::HigherVote(higher)) => ballot(higher).refusing(),
    }
}

fn offer<C: Traceable>(vote: &C::Vote, meta: &SnapshotMetaOf<C>) -> Message {
    ballot(vote).carrying(Body::snapshot(snapshot::<C>(meta)))
}

fn offer_reply<C: Traceable>(asked: Asked, reply: &SnapshotResponse<C>) -> Message {
    asked.snapshot_reply(ballot(&reply.vote))
}
