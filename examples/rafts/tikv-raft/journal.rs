//! Snapshot, log, term and vote on disk: a file to which records are appended.

use std::error::Error;
use std::fs::{self, File};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use protobuf::Message;
use raft::prelude::{Entry, HardState, RaftState, Snapshot};
use raft::storage::MemStorage;
use raft::{GetEntriesContext, Storage};
use whitewater_raft_rs::Trace;

const ENTRY: u8 = 1;
const HARD_STATE: u8 = 2;
const SNAPSHOT: u8 = 3;

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// The file, and the copy in memory from which Raft reads.
pub struct Journal {
    folder: PathBuf,
    file: File,
    memory: MemStorage,
    pub snapshot: Snapshot,
    fsync: bool,
    trace: Trace,
}

impl Journal {
    /// A new journal begins with `first`, unless that is empty.
    pub fn open(folder: &Path, first: Snapshot, fsync: bool, trace: Trace) -> Result<Self> {
        let path = folder.join("journal");
        let mut journal = Self {
            folder: folder.to_owned(),
            file: File::options().create(true).append(true).open(&path)?,
            memory: MemStorage::new(),
            snapshot: Snapshot::default(),
            fsync,
            trace,
        };
        let content = fs::read(&path)?;
        if content.is_empty() && !first.is_empty() {
            journal.restore(first)?;
        }
        let mut rest = &content[..];
        while let Some((kind, record)) = next_record(&mut rest) {
            let memory = &journal.memory;
            match kind {
                ENTRY => memory.wl().append(&[Entry::parse_from_bytes(record)?])?,
                HARD_STATE => (memory.wl()).set_hardstate(HardState::parse_from_bytes(record)?),
                SNAPSHOT => journal.restore(Snapshot::parse_from_bytes(record)?)?,
                _ => return Err(format!("the journal has a record of kind {kind}").into()),
            }
        }
        // Any remaining bytes were torn by a crash, and never acknowledged. What a killed process wrote
        // may not be durable yet.
        journal.rewrite()?;
        Ok(journal)
    }

    pub fn save(&mut self, entries: &[Entry], state: Option<&HardState>) -> Result<()> {
        self.trace.store(entries, state);
        let mut records = Vec::new();
        for entry in entries {
            add_record(&mut records, ENTRY, entry)?;
        }
        if let Some(state) = state {
            add_record(&mut records, HARD_STATE, state)?;
            self.memory.wl().set_hardstate(state.clone());
        }
        self.memory.wl().append(entries)?;
        if !records.is_empty() {
            self.file.write_all(&records)?;
            if self.fsync {
                self.file.sync_data()?;
                self.trace.synced();
            }
        }
        Ok(())
    }

    /// Replaces the whole log with a snapshot from the leader.
    pub fn install(&mut self, snapshot: Snapshot) -> Result<()> {
        self.restore(snapshot)?;
        self.rewrite()
    }

    /// Replaces the entries that this node's own snapshot covers. The last `kept` stay in memory.
    pub fn compact(&mut self, snapshot: Snapshot, kept: u64) -> Result<()> {
        let index = snapshot.get_metadata().index;
        self.snapshot = snapshot;
        self.rewrite()?;
        self.trace.compact(index);
        Ok(self.memory.wl().compact(index.saturating_sub(kept))?)
    }

    fn restore(&mut self, snapshot: Snapshot) -> Result<()> {
        self.snapshot = snapshot.clone();
        Ok(self.memory.wl().apply_snapshot(snapshot)?)
    }

    /// Writes the file anew. A crash leaves either the old or the new one.
    fn rewrite(&mut self) -> Result<()> {
        self.trace.store_snapshot(&self.snapshot);
        let mut records = Vec::new();
        let index = self.snapshot.get_metadata().index;
        if index > 0 {
            add_record(&mut records, SNAPSHOT, &self.snapshot)?;
        }
        let last = self.last_index()?;
        if last > index {
            for entry in self.entries(index + 1, last + 1, None, GetEntriesContext::empty(false))? {
                add_record(&mut records, ENTRY, &entry)?;
            }
        }
        let mut state = self.memory.rl().hard_state().clone();
        state.commit = state.commit.max(index);
        add_record(&mut records, HARD_STATE, &state)?;

        let new = self.folder.join("journal.new");
        self.file = File::create(&new)?;
        self.file.write_all(&records)?;
        self.file.sync_all()?;
        fs::rename(new, self.folder.join("journal"))?;
        File::open(&self.folder)?.sync_all()?;
        self.trace.synced();
        Ok(())
    }
}

/// `MemStorage` has all but the snapshot's data.
impl Storage for Journal {
    fn initial_state(&self) -> raft::Result<RaftState> {
        self.memory.initial_state()
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        context: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        self.memory.entries(low, high, max_size, context)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        self.memory.term(index)
    }

    fn first_index(&self) -> raft::Result<u64> {
        self.memory.first_index()
    }

    fn last_index(&self) -> raft::Result<u64> {
        self.memory.last_index()
    }

    fn snapshot(&self, _request_index: u64, _to: u64) -> raft::Result<Snapshot> {
        Ok(self.snapshot.clone())
    }
}

/// Appends a record: its kind, a four-byte length, a checksum, and the payload.
fn add_record(records: &mut Vec<u8>, kind: u8, record: &impl Message) -> io::Result<()> {
    let bytes = record.write_to_bytes()?;
    records.push(kind);
    records.extend((bytes.len() as u32).to_le_bytes());
    records.extend(checksum(kind, &bytes));
    records.extend(bytes);
    Ok(())
}

/// Only the server that wrote a journal reads it, so the hash need not be the same in another build.
fn checksum(kind: u8, payload: &[u8]) -> [u8; 8] {
    let hasher = BuildHasherDefault::<DefaultHasher>::default();
    hasher.hash_one((kind, payload)).to_le_bytes()
}

/// Returns `None` at a record that is not whole. A power loss can leave zeros in any part of an unsynced one.
fn next_record<'a>(rest: &mut &'a [u8]) -> Option<(u8, &'a [u8])> {
    let (head, tail) = rest.split_first_chunk::<13>()?;
    let length = u32::from_le_bytes([head[1], head[2], head[3], head[4]]) as usize;
    let (record, tail) = tail.split_at_checked(length)?;
    if head[5..] != checksum(head[0], record) {
        return None;
    }
    *rest = tail;
    Some((head[0], record))
}
