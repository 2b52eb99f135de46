//! A simulated disk for the node's real storage code. A power loss keeps synced data and drops all,
//! some or none of the rest. After a failed sync the data stays readable but counts as clean, so no
//! later sync writes it (Rebello and others, "Can Applications Recover from fsync Failures?",
//! 2020).

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;

use raft_kv::raft::Chance;
use raft_kv::storage::Files;

/// An inode number, which identifies a file across renames.
type Number = u64;

#[derive(Debug, Clone, Default)]
struct Content {
    bytes: Vec<u8>,
    synced: Vec<u8>,
    /// A sync failed up to this offset. No later sync writes the missing bytes before it.
    failed_up_to: usize,
}

impl Content {
    fn sync(&mut self) {
        let Content {
            bytes,
            synced,
            failed_up_to,
        } = self;
        // Copy only the new bytes, because a log is synced often.
        let from = synced.len().max(*failed_up_to);
        if let Some(more) = bytes.get(from..).filter(|more| !more.is_empty()) {
            synced.resize(from, 0);
            synced.extend_from_slice(more);
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Disk {
    files: BTreeMap<Number, Content>,
    names: BTreeMap<String, Number>,
    synced_names: BTreeMap<String, Number>,
    numbers: Number,
    /// Every sync fails, and nothing gets to the disk.
    pub sync_fails: bool,
    /// The number of operations until the node crashes. Later operations have no effect.
    pub changes_left: Option<u64>,
}

impl Disk {
    /// Simulates a power loss, which keeps a random amount of the unsynced data.
    pub(crate) fn lose_power(&mut self, chance: &mut Chance) {
        if chance.below(2) == 0 {
            self.names = self.synced_names.clone();
        }
        self.synced_names = self.names.clone();
        for content in self.files.values_mut() {
            let Content {
                bytes,
                synced,
                failed_up_to,
            } = content;
            // A prefix of the appended data may have reached the disk.
            let more = bytes.len() - synced.len();
            let kept = [0, more, chance.below(more as u64 + 1) as usize][chance.below(3) as usize];
            synced.extend_from_slice(&bytes[synced.len()..][..kept]);
            *bytes = synced.clone();
            *failed_up_to = 0;
        }
    }

    /// Flips a bit between the log's first and last records. Damage in the last record would look
    /// like a torn write, and recovery would drop it even if it was acknowledged.
    pub(crate) fn flip_bit(&mut self, chance: &mut Chance) -> bool {
        let log = self.names.get("log");
        let Some(content) = log.and_then(|number| self.files.get_mut(number)) else {
            return false;
        };
        let ends = ends_of_records(&content.bytes);
        let [first, .., before_last, _] = ends[..] else {
            return false;
        };
        let place = first + chance.below((before_last - first) as u64) as usize;
        content.bytes[place] ^= 1 << chance.below(8);
        content.synced = content.bytes.clone();
        true
    }

    /// Counts one operation and returns whether it happens before the crash.
    fn is_alive(&mut self) -> bool {
        let Some(left) = &mut self.changes_left else {
            return true;
        };
        let is_alive = *left > 0;
        *left = left.saturating_sub(1);
        is_alive
    }

    fn content(&mut self, name: &str) -> io::Result<&mut Content> {
        let number = self.names.get(name).ok_or(io::ErrorKind::NotFound)?;
        self.files
            .get_mut(number)
            .ok_or(io::ErrorKind::NotFound.into())
    }
}

impl Files for Disk {
    fn path(&self, name: &str) -> PathBuf {
        name.into()
    }

    fn read(&mut self, name: &str) -> io::Result<Option<Vec<u8>>> {
        Ok(self.content(name).ok().map(|content| content.bytes.clone()))
    }

    fn create(&mut self, name: &str, bytes: &[u8]) -> io::Result<()> {
        if !self.is_alive() {
            return Ok(());
        }
        self.numbers += 1;
        let content = Content {
            bytes: bytes.to_vec(),
            ..Content::default()
        };
        self.files.insert(self.numbers, content);
        self.names.insert(name.to_owned(), self.numbers);
        Ok(())
    }

    fn append(&mut self, name: &str, bytes: &[u8]) -> io::Result<()> {
        if !self.is_alive() {
            return Ok(());
        }
        self.content(name)?.bytes.extend_from_slice(bytes);
        Ok(())
    }

    fn sync(&mut self, name: &str) -> io::Result<()> {
        if !self.is_alive() {
            return Ok(());
        }
        let fails = self.sync_fails;
        let content = self.content(name)?;
        if fails {
            content.failed_up_to = content.bytes.len();
            return Err(io::Error::other("the disk is broken"));
        }
        content.sync();
        Ok(())
    }

    fn rename(&mut self, from: &str, to: &str) -> io::Result<()> {
        if !self.is_alive() {
            return Ok(());
        }
        let number = self.names.remove(from).ok_or(io::ErrorKind::NotFound)?;
        self.names.insert(to.to_owned(), number);
        let (names, synced) = (&self.names, &self.synced_names);
        self.files.retain(|number, _| {
            names
                .values()
                .chain(synced.values())
                .any(|kept| kept == number)
        });
        Ok(())
    }

    fn sync_folder(&mut self) -> io::Result<()> {
        if !self.is_alive() {
            return Ok(());
        }
        if self.sync_fails {
            return Err(io::Error::other("the disk is broken"));
        }
        self.synced_names = self.names.clone();
        Ok(())
    }
}

/// Returns the end offset of each record. A header is a 4-byte length and 12 more bytes.
fn ends_of_records(bytes: &[u8]) -> Vec<usize> {
    let mut ends = Vec::new();
    // Format 2 starts with a header line.
    let names_format = bytes.starts_with(b"raft-kv log ");
    let mut at = if names_format { 14 } else { 0 };
    while let Some(length) = bytes.get(at..at + 4) {
        at += 16 + length.try_into().map_or(0, u32::from_le_bytes) as usize;
        ends.push(at);
    }
    ends
}
