//! The state machine. It is kept in memory and in snapshots.

use std::collections::{BTreeMap, VecDeque};
use std::fs;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::io::{self, Cursor};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use openraft::storage::{RaftStateMachine, Snapshot};
use openraft::{
    BasicNode, Entry, EntryPayload, LogId, RaftSnapshotBuilder, SnapshotMeta, StorageIOError,
    StoredMembership,
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::sync::watch;

use crate::Types;
use crate::store::{Result, replace};
use crate::trace::Trace;

const DIGESTS_KEPT: usize = 256;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Command {
    pub key: String,
    pub change: Change,
}

/// The body of a request.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Change {
    Write { value: Value },
    Cas { old: Value, new: Value },
}

/// The state after the commands up to `applied`. Its JSON is the snapshot.
#[derive(Clone, Default, Serialize, Deserialize)]
struct State {
    applied: Option<LogId<u64>>,
    membership: StoredMembership<u64, BasicNode>,
    values: BTreeMap<String, Value>,
    /// The sum of the hashes of all pairs, so that a change updates it cheaply.
    digest: u64,
    /// The digests at the last indexes.
    #[serde(skip)]
    recent: VecDeque<String>,
}

impl State {
    /// Returns whether the command changed anything.
    fn run(&mut self, Command { key, change }: Command) -> bool {
        let before = self.values.get(&key);
        let value = match change {
            Change::Write { value } => value,
            Change::Cas { old, new } if *before.unwrap_or(&Value::Null) == old => new,
            Change::Cas { .. } => return false,
        };
        let hash = |value| BuildHasherDefault::<DefaultHasher>::new().hash_one((&key, value));
        let others = self.digest.wrapping_sub(before.map_or(0, hash));
        self.digest = others.wrapping_add(hash(&value));
        self.values.insert(key, value);
        true
    }

    fn snapshot(&self) -> Snapshot<Types> {
        let meta = SnapshotMeta {
            last_log_id: self.applied,
            last_membership: self.membership.clone(),
            snapshot_id: self.applied.map_or_else(String::new, |id| id.to_string()),
        };
        Snapshot {
            meta,
            snapshot: Box::new(Cursor::new(serde_json::to_vec(self).unwrap())),
        }
    }
}

/// The state in memory, and the file of the last snapshot.
///
/// The file is written under the state's lock, so that no older snapshot replaces a newer one.
#[derive(Clone)]
pub struct StateMachine {
    state: Arc<Mutex<State>>,
    path: PathBuf,
    /// How far the snapshot on disk reaches.
    pub saved: watch::Sender<Option<LogId<u64>>>,
    trace: Trace,
}

impl StateMachine {
    pub fn open(folder: &Path, trace: Trace) -> io::Result<Self> {
        let path = folder.join("snapshot");
        let state = if path.exists() {
            serde_json::from_slice(&fs::read(&path)?)?
        } else {
            State::default()
        };
        Ok(Self {
            saved: watch::Sender::new(state.applied),
            state: Arc::new(Mutex::new(state)),
            path,
            trace,
        })
    }

    /// Returns the value, and the last entry that was applied by then.
    pub fn get(&self, key: &str) -> (Option<Value>, Option<LogId<u64>>) {
        let state = self.state.lock().unwrap();
        (state.values.get(key).cloned(), state.applied)
    }

    pub fn digests(&self) -> Value {
        let state = self.state.lock().unwrap();
        let applied = state.applied.map_or(0, |id| id.index);
        let digest = format!("{:x}", state.digest);
        json!({ "applied": applied, "digest": digest, "recent": state.recent })
    }
}

impl RaftSnapshotBuilder<Types> for StateMachine {
    async fn build_snapshot(&mut self) -> Result<Snapshot<Types>> {
        let state = self.state.lock().unwrap();
        let snapshot = state.snapshot();
        replace(&self.path, snapshot.snapshot.get_ref())
            .map_err(|error| StorageIOError::write_snapshot(None, &error))?;
        self.saved.send_replace(state.applied);
        eprintln!("took a snapshot");
        Ok(snapshot)
    }
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotBuilder = Self;

    async fn applied_state(
        &mut self,
    ) -> Result<(Option<LogId<u64>>, StoredMembership<u64, BasicNode>)> {
        let state = self.state.lock().unwrap();
        Ok((state.applied, state.membership.clone()))
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<bool>>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
        I::IntoIter: Send,
    {
        let mut state = self.state.lock().unwrap();
        let apply = |entry: Entry<Types>| {
            state.applied = Some(entry.log_id);
            let changed = match entry.payload {
                EntryPayload::Blank => false,
                EntryPayload::Normal(command) => state.run(command),
                EntryPayload::Membership(members) => {
                    state.membership = StoredMembership::new(Some(entry.log_id), members);
                    false
                }
            };
            let noted = format!("{}={:x}", entry.log_id.index, state.digest);
            state.recent.push_back(noted);
            if state.recent.len() > DIGESTS_KEPT {
                state.recent.pop_front();
            }
            changed
        };
        Ok(entries.into_iter().map(apply).collect())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<Cursor<Vec<u8>>>> {
        eprintln!("receiving a snapshot");
        Ok(Box::default())
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta<u64, BasicNode>,
        snapshot: Box<Cursor<Vec<u8>>>,
    ) -> Result<()> {
        let mut state = self.state.lock().unwrap();
        let error =
            |error: io::Error| StorageIOError::write_snapshot(Some(meta.signature()), &error);
        *state = serde_json::from_slice(snapshot.get_ref()).map_err(|wrong| error(wrong.into()))?;
        replace(&self.path, snapshot.get_ref()).map_err(error)?;
        self.trace.snapshot_synced();
        self.saved.send_replace(state.applied);
        eprintln!("installed a snapshot");
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot<Types>>> {
        if !self.path.exists() {
            return Ok(None);
        }
        let content =
            fs::read(&self.path).map_err(|error| StorageIOError::read_snapshot(None, &error))?;
        let state: State = serde_json::from_slice(&content)
            .map_err(|error| StorageIOError::read_snapshot(None, &error))?;
        Ok(Some(state.snapshot()))
    }
}
