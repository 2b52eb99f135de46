//! The state machine. It is kept in memory and in snapshots.

use std::collections::{BTreeMap, VecDeque};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::{fmt, fs, io};

use openraft::EntryPayload;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tokio::sync::watch;

use crate::store::replace;
use crate::{Entry, LogId, Members, Trace};

const DIGESTS_KEPT: usize = 256;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Command {
    pub key: String,
    pub change: Change,
}

impl fmt::Display for Command {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}: {:?}", self.key, self.change)
    }
}

/// A state as JSON, with what the library wants to know of it.
pub struct Image {
    pub applied: Option<LogId>,
    pub membership: Members,
    pub content: Vec<u8>,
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
    applied: Option<LogId>,
    membership: Members,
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

    fn image(&self) -> io::Result<Image> {
        Ok(Image {
            applied: self.applied,
            membership: self.membership.clone(),
            content: serde_json::to_vec(self)?,
        })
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
    pub saved: watch::Sender<Option<LogId>>,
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
    pub fn get(&self, key: &str) -> (Option<Value>, Option<LogId>) {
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

/// What the library asks of a state machine, in any version.
impl StateMachine {
    pub fn applied(&self) -> (Option<LogId>, Members) {
        let state = self.state.lock().unwrap();
        (state.applied, state.membership.clone())
    }

    /// Returns whether the entry changed a value.
    pub fn run(&self, entry: Entry) -> bool {
        let mut state = self.state.lock().unwrap();
        state.applied = Some(entry.log_id);
        let changed = match entry.payload {
            EntryPayload::Blank => false,
            EntryPayload::Normal(command) => state.run(command),
            EntryPayload::Membership(members) => {
                state.membership = Members::new(Some(entry.log_id), members);
                false
            }
        };
        let noted = format!("{}={:x}", entry.log_id.index, state.digest);
        state.recent.push_back(noted);
        if state.recent.len() > DIGESTS_KEPT {
            state.recent.pop_front();
        }
        changed
    }

    pub fn take_snapshot(&self) -> io::Result<Image> {
        let state = self.state.lock().unwrap();
        let image = state.image()?;
        replace(&self.path, &image.content)?;
        self.saved.send_replace(state.applied);
        eprintln!("took a snapshot");
        Ok(image)
    }

    pub fn install(&self, content: &[u8]) -> io::Result<()> {
        let mut state = self.state.lock().unwrap();
        *state = serde_json::from_slice(content)?;
        replace(&self.path, content)?;
        self.trace.snapshot_synced();
        self.saved.send_replace(state.applied);
        eprintln!("installed a snapshot");
        Ok(())
    }

    pub fn stored_snapshot(&self) -> io::Result<Option<Image>> {
        if !self.path.exists() {
            return Ok(None);
        }
        let state: State = serde_json::from_slice(&fs::read(&self.path)?)?;
        state.image().map(Some)
    }
}
