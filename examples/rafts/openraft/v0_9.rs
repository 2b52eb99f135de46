//! The server on openraft 0.9: the library's traits, and the routes between nodes.

extern crate openraft_0_9 as openraft;

mod machine;
mod server;
mod store;

use std::error::Error;
use std::fmt::Debug;
use std::io::Cursor;
use std::iter;
use std::ops::RangeBounds;

use axum::extract::State;
use axum::routing::post;
use axum::{Json, Router};
use machine::{Command, Image, StateMachine};
use openraft::error::{
    Infallible, InstallSnapshotError, NetworkError, RPCError, RaftError, RemoteError, Unreachable,
};
use openraft::network::{Backoff, RPCOption, RaftNetwork, RaftNetworkFactory};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    VoteRequest, VoteResponse,
};
use openraft::storage::{LogFlushed, LogState, RaftLogStorage, RaftStateMachine, Snapshot};
use openraft::{
    BasicNode, Config, RaftLogReader, RaftMetrics, RaftSnapshotBuilder, SnapshotMeta, StorageError,
    StorageIOError,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use server::{Network, Node, Peer, RETRY_DELAY, main};
use store::LogStore;
use whitewater_openraft::v0_9::Trace;

openraft::declare_raft_types!(
    /// A command changes the state, and says whether it did.
    pub Types: D = Command, R = bool
);

type Raft = openraft::Raft<Types>;
type Entry = openraft::Entry<Types>;
type LogId = openraft::LogId<u64>;
type Vote = openraft::Vote<u64>;
type Members = openraft::StoredMembership<u64, BasicNode>;
type Stored<T> = Result<T, StorageError<u64>>;
type Replied<T, E = Infallible> = Result<T, RPCError<u64, BasicNode, RaftError<u64, E>>>;

/// This version has neither pre-votes nor a wait for batches.
fn config(_pre_vote: bool, _linger_ms: u64) -> Config {
    Config::default()
}

fn metrics(raft: &Raft) -> RaftMetrics<u64, BasicNode> {
    raft.metrics().borrow().clone()
}

async fn confirm_leadership(raft: &Raft) -> Result<(), impl Error + use<>> {
    raft.ensure_linearizable().await.map(drop)
}

fn routes() -> Router<Node> {
    Router::new()
        .route(
            "/raft/append",
            post(async |State(node): State<Node>, Json(request)| {
                Json(node.trace.append_entries(&node.raft, request).await)
            }),
        )
        .route(
            "/raft/vote",
            post(async |State(node): State<Node>, Json(request)| {
                Json(node.trace.vote(&node.raft, request).await)
            }),
        )
        .route(
            "/raft/snapshot",
            post(async |State(node): State<Node>, Json(request)| {
                Json(node.trace.install_snapshot(&node.raft, request).await)
            }),
        )
}

/// A peer with its ID, which the library wants in the peer's errors.
pub struct Client(u64, Peer);

impl Client {
    async fn ask<A: DeserializeOwned, E: Error + DeserializeOwned>(
        &self,
        path: &str,
        question: impl Serialize,
        option: RPCOption,
    ) -> Replied<A, E> {
        let Self(id, peer) = self;
        match peer.post(path, question, option.hard_ttl()).await {
            Ok(Ok(answer)) => Ok(answer),
            Ok(Err(error)) => Err(RemoteError::new(*id, error).into()),
            // openraft waits a while before it asks an unreachable node again.
            Err(error) if error.is_connect() => Err(Unreachable::new(&error).into()),
            Err(error) => Err(NetworkError::new(&error).into()),
        }
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Client;

    async fn new_client(&mut self, id: u64, node: &BasicNode) -> Client {
        Client(id, self.peer(node))
    }
}

impl RaftNetwork<Types> for Client {
    fn backoff(&self) -> Backoff {
        Backoff::new(iter::repeat(RETRY_DELAY))
    }

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Replied<AppendEntriesResponse<u64>> {
        self.ask("append", request, option).await
    }

    async fn vote(
        &mut self,
        request: VoteRequest<u64>,
        option: RPCOption,
    ) -> Replied<VoteResponse<u64>> {
        self.ask("vote", request, option).await
    }

    async fn install_snapshot(
        &mut self,
        request: InstallSnapshotRequest<Types>,
        option: RPCOption,
    ) -> Replied<InstallSnapshotResponse<u64>, InstallSnapshotError> {
        self.ask("snapshot", request, option).await
    }
}

impl RaftLogReader<Types> for LogStore {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> Stored<Vec<Entry>> {
        Ok(self.entries(range))
    }
}

impl RaftLogStorage<Types> for LogStore {
    type LogReader = Self;

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        Ok(self.ends())
    }

    async fn save_vote(&mut self, vote: &Vote) -> Stored<()> {
        self.set_vote(*vote).await;
        Ok(())
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote>> {
        Ok(self.vote())
    }

    async fn save_committed(&mut self, id: Option<LogId>) -> Stored<()> {
        self.set_committed(id).await;
        Ok(())
    }

    async fn read_committed(&mut self) -> Stored<Option<LogId>> {
        Ok(self.committed())
    }

    async fn append<I>(&mut self, entries: I, flushed: LogFlushed<Types>) -> Stored<()>
    where
        I: IntoIterator<Item = Entry> + Send,
    {
        self.add(entries, || flushed.log_io_completed(Ok(())));
        Ok(())
    }

    async fn truncate(&mut self, first: LogId) -> Stored<()> {
        self.remove_from(first.index).await;
        Ok(())
    }

    async fn purge(&mut self, last: LogId) -> Stored<()> {
        self.remove_up_to(last).await;
        Ok(())
    }
}

fn snapshot(image: Image) -> Snapshot<Types> {
    Snapshot {
        meta: SnapshotMeta {
            last_log_id: image.applied,
            last_membership: image.membership,
            snapshot_id: image.applied.map_or_else(String::new, |id| id.to_string()),
        },
        snapshot: Box::new(Cursor::new(image.content)),
    }
}

impl RaftSnapshotBuilder<Types> for StateMachine {
    async fn build_snapshot(&mut self) -> Stored<Snapshot<Types>> {
        let taken = self.take_snapshot().map(snapshot);
        taken.map_err(|error| StorageIOError::write_snapshot(None, &error).into())
    }
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> Stored<(Option<LogId>, Members)> {
        Ok(self.applied())
    }

    async fn apply<I: IntoIterator<Item = Entry> + Send>(
        &mut self,
        entries: I,
    ) -> Stored<Vec<bool>> {
        Ok(entries.into_iter().map(|entry| self.run(entry)).collect())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Stored<Box<Cursor<Vec<u8>>>> {
        eprintln!("receiving a snapshot");
        Ok(Box::default())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<u64, BasicNode>,
        content: Box<Cursor<Vec<u8>>>,
    ) -> Stored<()> {
        self.install(content.get_ref())
            .map_err(|error| StorageIOError::write_snapshot(Some(meta.signature()), &error).into())
    }

    async fn get_current_snapshot(&mut self) -> Stored<Option<Snapshot<Types>>> {
        let stored = self.stored_snapshot();
        let stored = stored.map_err(|error| StorageIOError::read_snapshot(None, &error))?;
        Ok(stored.map(snapshot))
    }
}
