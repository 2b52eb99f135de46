//! The server on openraft 0.10: the library's traits, and the routes between nodes.

extern crate openraft_0_10 as openraft;

mod machine;
mod server;
mod store;

use std::error::Error;
use std::fmt::Debug;
use std::ops::RangeBounds;
use std::{io, iter};

use axum::extract::State;
use axum::routing::post;
use axum::{Json, Router};
use futures_util::{Stream, TryStreamExt};
use machine::{Command, Image, StateMachine};
use openraft::async_runtime::WatchReceiver;
use openraft::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::{Backoff, RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, ConflictHint, SnapshotResponse,
    TransferLeaderRequest, TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::storage::{EntryResponder, IOFlushed, LogState, RaftLogStorage, RaftStateMachine};
use openraft::type_config::alias;
use openraft::{
    BasicNode, Config, LogIdOptionExt, RaftLogReader, RaftMetrics, RaftSnapshotBuilder, ReadPolicy,
};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use server::{Network, Node, Peer, RETRY_DELAY, main};
use store::LogStore;
use whitewater_openraft::v0_10::{Trace, Traced};

openraft::declare_raft_types!(
    /// A command changes the state, and says whether it did.
    pub Types: D = Command, R = bool
);

type Raft = openraft::Raft<Types, Traced<StateMachine>>;
type Entry = alias::EntryOf<Types>;
type LogId = alias::LogIdOf<Types>;
type Vote = alias::VoteOf<Types>;
type Members = alias::StoredMembershipOf<Types>;
type SnapshotMeta = alias::SnapshotMetaOf<Types>;
type Snapshot = alias::SnapshotOf<Types, Vec<u8>>;
type Replied<T> = Result<T, RPCError<Types>>;

/// Returns the settings that depend on the version.
fn config(pre_vote: bool, linger_ms: u64) -> Config {
    Config {
        enable_pre_vote: Some(pre_vote),
        api_batch_linger_ms: Some(linger_ms),
        ..Config::default()
    }
}

fn metrics(raft: &Raft) -> RaftMetrics<Types> {
    raft.metrics().borrow_watched().clone()
}

async fn confirm_leadership(raft: &Raft) -> Result<(), impl Error + use<>> {
    raft.ensure_linearizable(ReadPolicy::ReadIndex)
        .await
        .map(drop)
}

fn routes() -> Router<Node> {
    Router::new()
        .route(
            "/raft/append",
            post(async |State(node): State<Node>, Json(request)| {
                let reply = node.trace.append_entries(&node.raft, request).await;
                Json(reply.ok().map(|reply| reply.map_err(Refusal::encode)))
            }),
        )
        .route(
            "/raft/vote",
            post(async |State(node): State<Node>, Json(request)| {
                Json(node.trace.vote(&node.raft, request).await.ok())
            }),
        )
        .route(
            "/raft/pre-vote",
            post(async |State(node): State<Node>, Json(request)| {
                Json(node.raft.pre_vote(request).await.ok())
            }),
        )
        .route(
            "/raft/transfer",
            post(async |State(node): State<Node>, Json(request)| {
                Json(node.raft.handle_transfer_leader(request).await.ok())
            }),
        )
        .route(
            "/raft/snapshot",
            post(
                async |State(node): State<Node>, Json((vote, meta, snapshot))| {
                    eprintln!("receiving a snapshot");
                    let snapshot = Snapshot { meta, snapshot };
                    Json(
                        node.trace
                            .install_full_snapshot(&node.raft, vote, snapshot)
                            .await
                            .ok(),
                    )
                },
            ),
        )
}

/// An `AppendError` on the wire. The library leaves its encoding to the transport.
#[derive(Serialize, Deserialize)]
enum Refusal {
    Conflict(LogId, Option<Vec<LogId>>),
    HigherVote(Vote),
}

impl Refusal {
    fn encode(error: AppendError<Types>) -> Self {
        match error {
            AppendError::Conflict { log_id, hint } => {
                Self::Conflict(log_id, hint.map(|hint| hint.log_ids))
            }
            AppendError::HigherVote(vote) => Self::HigherVote(vote),
        }
    }

    fn decode(self) -> AppendError<Types> {
        match self {
            Self::Conflict(log_id, hint) => {
                let hint = hint.map(ConflictHint::new);
                AppendError::Conflict { log_id, hint }
            }
            Self::HigherVote(vote) => AppendError::HigherVote(vote),
        }
    }
}

/// A peer whose Raft has stopped answers with null.
async fn ask<A: DeserializeOwned>(
    peer: &Peer,
    path: &str,
    question: impl Serialize,
    option: RPCOption,
) -> Replied<A> {
    match peer.post(path, question, option.hard_ttl()).await {
        Ok(Some(answer)) => Ok(answer),
        Ok(None) => Err(Unreachable::from_string("its Raft has stopped").into()),
        // openraft waits a while before it asks an unreachable node again.
        Err(error) if error.is_connect() => Err(Unreachable::new(&error).into()),
        Err(error) => Err(NetworkError::new(&error).into()),
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Peer;

    async fn new_client(&mut self, _id: u64, node: &BasicNode) -> Peer {
        self.peer(node)
    }
}

impl RaftNetworkV2<Types> for Peer {
    type SnapshotData = Vec<u8>;

    fn backoff(&self) -> Option<Backoff> {
        Some(Backoff::new(iter::repeat(RETRY_DELAY)))
    }

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Replied<AppendResult<Types>> {
        let reply: Result<_, Refusal> = ask(self, "append", request, option).await?;
        Ok(reply.map_err(Refusal::decode))
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Replied<VoteResponse<Types>> {
        ask(self, "vote", request, option).await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Replied<VoteResponse<Types>> {
        ask(self, "pre-vote", request, option).await
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Replied<TransferLeaderResponse<Types>> {
        ask(self, "transfer", request, option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        Snapshot { meta, snapshot }: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        tokio::select! {
            reply = ask(self, "snapshot", (vote, meta, snapshot), option) => Ok(reply?),
            closed = cancel => Err(closed.into()),
        }
    }
}

impl RaftLogReader<Types> for LogStore {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> io::Result<Vec<Entry>> {
        Ok(self.entries(range))
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.vote())
    }
}

impl RaftLogStorage<Types> for LogStore {
    type LogReader = Self;

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn get_log_state(&mut self) -> io::Result<LogState<Types>> {
        Ok(self.ends())
    }

    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        self.set_vote(*vote).await;
        Ok(())
    }

    async fn save_committed(&mut self, id: Option<LogId>) -> io::Result<()> {
        self.set_committed(id).await;
        Ok(())
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.committed())
    }

    async fn append<I>(&mut self, entries: I, flushed: IOFlushed<Types>) -> io::Result<()>
    where
        I: IntoIterator<Item = Entry> + Send,
    {
        self.add(entries, || flushed.io_completed(Ok(())));
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        self.remove_from(last.next_index()).await;
        Ok(())
    }

    async fn purge(&mut self, last: LogId) -> io::Result<()> {
        self.remove_up_to(last).await;
        Ok(())
    }
}

fn snapshot(image: Image) -> Snapshot {
    Snapshot {
        meta: SnapshotMeta {
            last_log_id: image.applied,
            last_membership: image.membership,
        },
        snapshot: image.content,
    }
}

impl RaftSnapshotBuilder<Types> for StateMachine {
    type SnapshotData = Vec<u8>;

    async fn build_snapshot(&mut self) -> io::Result<Snapshot> {
        self.take_snapshot().map(snapshot)
    }
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotData = Vec<u8>;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, Members)> {
        Ok(self.applied())
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        while let Some((entry, client)) = entries.try_next().await? {
            let changed = self.run(entry);
            if let Some(client) = client {
                client.send(changed);
            }
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, _meta: &SnapshotMeta, content: Vec<u8>) -> io::Result<()> {
        self.install(&content)
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<Snapshot>> {
        Ok(self.stored_snapshot()?.map(snapshot))
    }
}
