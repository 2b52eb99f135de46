//! The log, with term and vote, on disk: a file to which records are appended.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

use protobuf::Message;
use raft::prelude::{Entry, HardState};
use raft::storage::MemStorage;

const ENTRY: u8 = 1;
const HARD_STATE: u8 = 2;

/// The file, and the copy in memory from which Raft reads.
///
/// The log is never compacted into a snapshot.
pub struct Journal {
    file: File,
    memory: MemStorage,
    fsync: bool,
}

impl Journal {
    pub fn open(folder: &Path, memory: MemStorage, fsync: bool) -> io::Result<Self> {
        let path = folder.join("journal");
        let mut file = File::options().create(true).append(true).open(&path)?;
        File::open(folder)?.sync_all()?;
        let content = fs::read(&path)?;
        let mut rest = &content[..];
        while let Some((kind, record)) = next_record(&mut rest) {
            match kind {
                ENTRY => memory
                    .wl()
                    .append(&[Entry::parse_from_bytes(record)?])
                    .map_err(io::Error::other)?,
                _ => memory
                    .wl()
                    .set_hardstate(HardState::parse_from_bytes(record)?),
            }
        }
        // Any remaining bytes were torn by a crash, and never acknowledged.
        file.set_len((content.len() - rest.len()) as u64)?;
        file.flush()?;
        Ok(Self {
            file,
            memory,
            fsync,
        })
    }

    pub fn save(&mut self, entries: &[Entry], state: Option<&HardState>) -> io::Result<()> {
        let mut records = Vec::new();
        for entry in entries {
            add_record(&mut records, ENTRY, entry)?;
        }
        if let Some(state) = state {
            add_record(&mut records, HARD_STATE, state)?;
            self.memory.wl().set_hardstate(state.clone());
        }
        self.memory.wl().append(entries).map_err(io::Error::other)?;
        if !records.is_empty() {
            self.file.write_all(&records)?;
            if self.fsync {
                self.file.sync_data()?;
            }
        }
        Ok(())
    }
}

/// Appends a record: its kind, a four-byte length, and the payload.
fn add_record(records: &mut Vec<u8>, kind: u8, record: &impl Message) -> io::Result<()> {
    let bytes = record.write_to_bytes()?;
    records.push(kind);
    records.extend((bytes.len() as u32).to_le_bytes());
    records.extend(bytes);
    Ok(())
}

fn next_record<'a>(rest: &mut &'a [u8]) -> Option<(u8, &'a [u8])> {
    let (head, tail) = rest.split_first_chunk::<5>()?;
    let length = u32::from_le_bytes([head[1], head[2], head[3], head[4]]) as usize;
    let (record, tail) = tail.split_at_checked(length)?;
    *rest = tail;
    Some((head[0], record))
}
