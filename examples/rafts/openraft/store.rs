//! A node's storage. One file holds the log, term and vote. The state is kept in memory and in
//! snapshots.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs::{self, File};
use std::io::{self, Cursor, Write};
use std::ops::RangeBounds;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{Arc, Mutex};
use std::{iter, process, thread};

use openraft::storage::{LogFlushed, LogState, RaftLogStorage, RaftStateMachine, Snapshot};
use openraft::{
    BasicNode, Entry, EntryPayload, LogId, RaftLogReader, RaftSnapshotBuilder, SnapshotMeta,
    StorageError, StorageIOError, StoredMembership, Vote,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::sync::oneshot;

use crate::Types;

type Result<T> = std::result::Result<T, StorageError<u64>>;

/// A line of the log's file.
#[derive(Serialize, Deserialize)]
enum Record {
    Vote(Vote<u64>),
    Committed(Option<LogId<u64>>),
    Entry(Entry<Types>),
    /// The entries from this index on are gone.
    Truncated(u64),
    /// The entries up to this one were removed because a snapshot covers them.
    Purged(LogId<u64>),
}

/// The log that results from replaying all records.
#[derive(Default)]
struct Log {
    vote: Option<Vote<u64>>,
    committed: Option<LogId<u64>>,
    purged: Option<LogId<u64>>,
    entries: BTreeMap<u64, Entry<Types>>,
}

impl Log {
    fn take(&mut self, record: Record) {
        match record {
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Committed(id) => self.committed = id,
            Record::Entry(entry) => drop(self.entries.insert(entry.log_id.index, entry)),
            Record::Truncated(index) => drop(self.entries.split_off(&index)),
            Record::Purged(id) => {
                self.entries = self.entries.split_off(&(id.index + 1));
                self.purged = Some(id);
            }
        }
    }

    /// Returns the fewest records that reproduce this log.
    fn records(&self) -> impl Iterator<Item = Record> {
        let vote = self.vote.map(Record::Vote).into_iter();
        let purged = self.purged.map(Record::Purged).into_iter();
        let entries = self.entries.values().cloned().map(Record::Entry);
        vote.chain(purged)
            .chain(entries)
            .chain(iter::once(Record::Committed(self.committed)))
    }
}

/// Lines to write, and the callback to run once they are durable.
struct Lines {
    text: Vec<u8>,
    /// Whether the lines replace the whole file.
    anew: bool,
    then: Option<Box<dyn FnOnce() + Send>>,
}

/// The log in memory, and the channel to its writer thread.
#[derive(Clone)]
pub struct LogStore {
    log: Arc<Mutex<Log>>,
    writer: Sender<Lines>,
    keeps_committed: bool,
}

impl LogStore {
    pub fn open(folder: &Path, fsync: bool, keeps_committed: bool) -> io::Result<Self> {
        let path = folder.join("log");
        let text = if path.exists() {
            fs::read_to_string(&path)?
        } else {
            String::new()
        };
        // Text after the last line break was torn by a crash, and never acknowledged.
        let whole = text.rfind('\n').map_or(0, |last| last + 1);
        let mut log = Log::default();
        for line in text[..whole].lines() {
            log.take(serde_json::from_str(line)?);
        }
        let file = replace(&path, &text.as_bytes()[..whole])?;
        let (writer, lines) = mpsc::channel();
        thread::spawn(move || {
            if let Err(error) = write_lines(&path, file, &lines, fsync) {
                // The state on disk is unknown now, so the node must stop.
                eprintln!("cannot write {}: {error}", path.display());
                process::exit(1);
            }
        });
        Ok(Self {
            log: Arc::new(Mutex::new(log)),
            writer,
            keeps_committed,
        })
    }

    fn write(
        &self,
        records: impl IntoIterator<Item = Record>,
        then: Option<Box<dyn FnOnce() + Send>>,
    ) {
        let mut log = self.log.lock().unwrap();
        let mut text = Vec::new();
        for record in records {
            add_line(&mut text, &record);
            log.take(record);
        }
        self.writer
            .send(Lines {
                text,
                anew: false,
                then,
            })
            .unwrap();
    }

    async fn write_and_wait(&self, record: Record) {
        let (done, wait) = oneshot::channel();
        self.write(
            [record],
            Some(Box::new(move || done.send(()).unwrap_or(()))),
        );
        wait.await.unwrap();
    }
}

fn add_line(text: &mut Vec<u8>, record: &Record) {
    serde_json::to_writer(&mut *text, record).unwrap();
    text.push(b'\n');
}

/// Writes queued lines, with one sync per batch.
fn write_lines(
    path: &Path,
    mut file: File,
    lines: &Receiver<Lines>,
    fsync: bool,
) -> io::Result<()> {
    while let Ok(first) = lines.recv() {
        let mut waiting = Vec::new();
        for lines in iter::once(first).chain(lines.try_iter()) {
            if lines.anew {
                file = replace(path, &lines.text)?;
            } else {
                file.write_all(&lines.text)?;
            }
            waiting.extend(lines.then);
        }
        if fsync && !waiting.is_empty() {
            file.sync_data()?;
        }
        waiting.into_iter().for_each(|then| then());
    }
    Ok(())
}

/// Replaces a file atomically: a crash leaves either the old or the new one.
fn replace(path: &Path, content: &[u8]) -> io::Result<File> {
    let new = path.with_extension("new");
    let mut file = File::create(&new)?;
    file.write_all(content)?;
    file.sync_all()?;
    fs::rename(&new, path)?;
    File::open(path.parent().unwrap())?.sync_all()?;
    Ok(file)
}

impl RaftLogReader<Types> for LogStore {
    async fn try_get_log_entries<R: RangeBounds<u64> + Clone + Debug + Send>(
        &mut self,
        range: R,
    ) -> Result<Vec<Entry<Types>>> {
        Ok(self
            .log
            .lock()
            .unwrap()
            .entries
            .range(range)
            .map(|(_, entry)| entry.clone())
            .collect())
    }
}

impl RaftLogStorage<Types> for LogStore {
    type LogReader = Self;

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn get_log_state(&mut self) -> Result<LogState<Types>> {
        let log = self.log.lock().unwrap();
        let last = log.entries.values().next_back().map(|entry| entry.log_id);
        Ok(LogState {
            last_purged_log_id: log.purged,
            last_log_id: last.or(log.purged),
        })
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Result<()> {
        self.write_and_wait(Record::Vote(*vote)).await;
        Ok(())
    }

    async fn read_vote(&mut self) -> Result<Option<Vote<u64>>> {
        Ok(self.log.lock().unwrap().vote)
    }

    /// Persists the commit index before entries are applied. A restarted leader resumes leading at
    /// once, and must not answer reads from a state older than one it has already exposed.
    async fn save_committed(&mut self, id: Option<LogId<u64>>) -> Result<()> {
        if self.keeps_committed {
            self.write_and_wait(Record::Committed(id)).await;
        }
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId<u64>>> {
        Ok(self.log.lock().unwrap().committed)
    }

    async fn append<I>(&mut self, entries: I, flushed: LogFlushed<Types>) -> Result<()>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
        I::IntoIter: Send,
    {
        let then = Box::new(move || flushed.log_io_completed(Ok(())));
        self.write(entries.into_iter().map(Record::Entry), Some(then));
        Ok(())
    }

    async fn truncate(&mut self, from: LogId<u64>) -> Result<()> {
        self.write_and_wait(Record::Truncated(from.index)).await;
        Ok(())
    }

    async fn purge(&mut self, upto: LogId<u64>) -> Result<()> {
        let mut log = self.log.lock().unwrap();
        log.take(Record::Purged(upto));
        let mut text = Vec::new();
        log.records()
            .for_each(|record| add_line(&mut text, &record));
        self.writer
            .send(Lines {
                text,
                anew: true,
                then: None,
            })
            .unwrap();
        Ok(())
    }
}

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
}

impl State {
    /// Returns whether the command changed anything.
    fn run(&mut self, Command { key, change }: Command) -> bool {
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
}

impl StateMachine {
    pub fn open(folder: &Path) -> io::Result<Self> {
        let path = folder.join("snapshot");
        let state = if path.exists() {
            serde_json::from_slice(&fs::read(&path)?)?
        } else {
            State::default()
        };
        Ok(Self {
            state: Arc::new(Mutex::new(state)),
            path,
        })
    }

    pub fn get(&self, key: &str) -> Option<Value> {
        self.state.lock().unwrap().values.get(key).cloned()
    }
}

impl RaftSnapshotBuilder<Types> for StateMachine {
    async fn build_snapshot(&mut self) -> Result<Snapshot<Types>> {
        let state = self.state.lock().unwrap();
        let snapshot = state.snapshot();
        replace(&self.path, snapshot.snapshot.get_ref())
            .map_err(|error| StorageIOError::write_snapshot(None, &error))?;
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
            match entry.payload {
                EntryPayload::Blank => false,
                EntryPayload::Normal(command) => state.run(command),
                EntryPayload::Membership(members) => {
                    state.membership = StoredMembership::new(Some(entry.log_id), members);
                    false
                }
            }
        };
        Ok(entries.into_iter().map(apply).collect())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<Cursor<Vec<u8>>>> {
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
