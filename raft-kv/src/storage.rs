//! Persistent state: the log with term and vote, and the latest snapshot.
//!
//! The log is a file of records. Each has a little-endian header (payload length, CRC-32 of the
//! rest of the record, sequence number) and a payload. The first record holds a complete log image.
//! Each later record holds one batch, which makes batches atomic.
//!
//! Each record is synced before the next is written, so a crash can tear only the last one. A
//! damaged record followed by a valid one is corruption and stops the node.
//!
//! A snapshot is a file with one record. Taking a snapshot also writes a new log file. Both replace
//! their predecessors by rename, and the directory is synced after every rename.
//!
//! A node converts a log in an older [`LogFormat`] at startup. This also uses a rename, so a crash
//! leaves either the old log or the new one.
//!
//! Data read at startup may not be durable. After a failed sync, the kernel keeps serving the
//! unwritten pages and marks them clean, so no later sync writes them (Rebello and others, "Can
//! Applications Recover from fsync Failures?", 2020). Recovery therefore rewrites the snapshot and
//! the log before relying on them.

mod files;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

use crate::bugs::{Bug, Bugs};
use crate::raft::{Entry, HardState, LogImage, Members, Recovered, Snapshot, Write};
pub use files::{Files, Folder};

const LOG: &str = "log";
const SNAPSHOT: &str = "snapshot";
/// Length (u32), CRC (u32), sequence number (u64).
const HEADER_BYTES: usize = 16;
/// The largest payload of a record.
const PAYLOAD_BYTES_MAX: usize = 1 << 30;

/// Something is wrong with the data folder.
#[derive(Debug, thiserror::Error)]
pub enum StorageError {
    /// An I/O operation failed.
    #[error("cannot {what} {}: {cause}", .path.display())]
    Io {
        /// The operation.
        what: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The underlying error.
        cause: io::Error,
    },
    /// A file is corrupt.
    #[error(
        "{} is damaged at byte {offset}: {cause} (hint: this node must be given an empty data \
         directory and rejoin the cluster; its vote cannot be trusted)", .path.display()
    )]
    Damaged {
        /// The file.
        path: PathBuf,
        /// Where the damage begins.
        offset: usize,
        /// A description of the damage.
        cause: String,
    },
    /// A record exceeds the size limit.
    #[error("cannot write {} bytes as one record of {}", .bytes, .path.display())]
    TooLarge {
        /// The file.
        path: PathBuf,
        /// The size of the payload.
        bytes: usize,
    },
}

/// One change of the log on disk.
#[derive(Debug, Serialize, Deserialize)]
enum Change {
    Image(LogImage),
    HardState(HardState),
    Truncate(u64),
    Append(Vec<Arc<Entry>>),
}

/// The persistent storage of a node.
#[derive(Debug)]
pub struct Storage<F = Folder> {
    files: F,
    /// The sequence number of the next record.
    sequence: u64,
    bugs: Bugs,
    format: LogFormat,
}

impl Storage {
    /// Opens the directory and recovers its state. A new log is initialized with `members`.
    ///
    /// # Errors
    /// As [`Storage::on`]; and when the folder cannot be made.
    pub(crate) fn open(
        format: LogFormat,
        folder: &Path,
        members: &Members,
        bugs: Bugs,
    ) -> Result<(Storage, Recovered), StorageError> {
        let files = Folder::new(folder).map_err(failed("create", folder))?;
        Storage::on(format, files, members, bugs)
    }
}

impl<F: Files> Storage<F> {
    /// Recovers the state from `files`. A new log is initialized with `members`.
    ///
    /// # Errors
    /// Fails on I/O errors, and on damage anywhere except at the very end of the log.
    pub fn on(
        format: LogFormat,
        mut files: F,
        members: &Members,
        bugs: Bugs,
    ) -> Result<(Storage<F>, Recovered), StorageError> {
        let snapshot = recover_snapshot(&mut files, bugs)?;
        let path = files.path(LOG);
        let mut log = match files.read(LOG).map_err(failed("read", &path))? {
            Some(log) => log,
            None => {
                let image = LogImage {
                    members: members.clone(),
                    ..LogImage::default()
                };
                first_record(&path, format, image)?
            }
        };
        let found = format.detect(&log).map_err(failed("read", &path))?;
        let Scan {
            changes,
            sequence,
            valid_bytes,
            padding,
        } = read_log(&path, &log, found.head().len(), bugs)?;
        log.truncate(valid_bytes);
        log.extend(padding.unwrap_or_default());
        if found != format {
            log.splice(..found.head().len(), format.head().iter().copied());
        }
        replace(&mut files, LOG, &log, bugs)?;
        let log = changes.into_iter().fold(LogImage::default(), redo);
        Ok((
            Storage {
                files,
                sequence,
                bugs,
                format,
            },
            Recovered { log, snapshot },
        ))
    }

    /// Consumes the storage and returns the underlying files.
    pub fn into_files(self) -> F {
        self.files
    }

    /// Returns the underlying files.
    pub fn files(&mut self) -> &mut F {
        &mut self.files
    }

    /// Performs the writes and returns once they are durable.
    ///
    /// # Errors
    /// Fails if the writes may not be durable. The node must then stop, because the state of the
    /// disk after a failed sync is unknown.
    pub fn write(&mut self, writes: Vec<Write>) -> Result<(), StorageError> {
        let mut changes = Vec::with_capacity(writes.len());
        for write in writes {
            match write {
                Write::HardState(hard_state) => changes.push(Change::HardState(hard_state)),
                Write::Truncate(from) => changes.push(Change::Truncate(from)),
                Write::Append(entries) => changes.push(Change::Append(entries)),
                Write::Snapshot(snapshot, image) => {
                    changes.clear();
                    self.write_snapshot_and_log(&snapshot, image)?;
                }
            }
        }
        if changes.is_empty() {
            return Ok(());
        }
        let path = self.files.path(LOG);
        let record = encode(&path, self.sequence, &changes)?;
        self.files
            .append(LOG, &record)
            .map_err(failed("write to", &path))?;
        self.sequence += 1;
        // Bug: a power loss drops acknowledged data that is still in dirty pages.
        if self.bugs.has(Bug::SkipFsync) {
            return Ok(());
        }
        let synced = self.files.sync(LOG).map_err(failed("sync", &path));
        // Bug: the sync error is ignored.
        match self.bugs.has(Bug::IgnoreFsyncError) {
            true => Ok(()),
            false => synced,
        }
    }

    fn write_snapshot_and_log(
        &mut self,
        snapshot: &Snapshot,
        image: LogImage,
    ) -> Result<(), StorageError> {
        let record = encode(&self.files.path(SNAPSHOT), 0, snapshot)?;
        replace(&mut self.files, SNAPSHOT, &record, self.bugs)?;
        let record = first_record(&self.files.path(LOG), self.format, image)?;
        replace(&mut self.files, LOG, &record, self.bugs)?;
        self.sequence = 1;
        Ok(())
    }
}

/// Replaces a file atomically. A crash leaves either the whole old file or the whole new one.
fn replace(
    files: &mut impl Files,
    name: &str,
    bytes: &[u8],
    bugs: Bugs,
) -> Result<(), StorageError> {
    let fresh = format!("{name}.new");
    let path = files.path(&fresh);
    files
        .create(&fresh, bytes)
        .map_err(failed("create", &path))?;
    let synced = files.sync(&fresh).map_err(failed("sync", &path));
    if !bugs.has(Bug::IgnoreFsyncError) {
        synced?;
    }
    files
        .rename(&fresh, name)
        .map_err(failed("rename", &path))?;
    // Bug: a power loss can bring back the old file and lose everything appended to the new one.
    if bugs.has(Bug::RenameWithoutDirSync) {
        return Ok(());
    }
    let synced = files
        .sync_folder()
        .map_err(failed("sync the directory of", &path));
    match bugs.has(Bug::IgnoreFsyncError) {
        true => Ok(()),
        false => synced,
    }
}

/// Encodes a log file that contains only this image.
fn first_record(path: &Path, format: LogFormat, image: LogImage) -> Result<Vec<u8>, StorageError> {
    let record = encode(path, 0, &vec![Change::Image(image)])?;
    Ok([format.head(), &record].concat())
}

fn encode<T: Serialize>(path: &Path, sequence: u64, what: &T) -> Result<Vec<u8>, StorageError> {
    let mut record = vec![0; HEADER_BYTES];
    postcard::to_extend(what, &mut record).map_err(|error| StorageError::Io {
        what: "encode a record of",
        path: path.to_owned(),
        cause: io::Error::other(error),
    })?;
    let bytes = record.len() - HEADER_BYTES;
    let length = u32::try_from(bytes)
        .ok()
        .filter(|_| bytes <= PAYLOAD_BYTES_MAX);
    let Some(length) = length else {
        return Err(StorageError::TooLarge {
            path: path.to_owned(),
            bytes,
        });
    };
    record[0..4].copy_from_slice(&length.to_le_bytes());
    record[8..16].copy_from_slice(&sequence.to_le_bytes());
    let crc = checksum(length, &record[8..]);
    record[4..8].copy_from_slice(&crc.to_le_bytes());
    Ok(record)
}

/// Computes the CRC-32 of the length, sequence number and payload.
fn checksum(length: u32, rest: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&length.to_le_bytes());
    hasher.update(rest);
    hasher.finalize()
}

struct Record<'a> {
    sequence: u64,
    payload: &'a [u8],
}

/// Decodes the record at the start of `bytes`, if it is complete and its checksum matches.
fn decode(bytes: &[u8]) -> Option<Record<'_>> {
    decode_unless(bytes, false)
}

/// Like [`decode`], but skips the checksum if `unchecked` is set.
fn decode_unless(bytes: &[u8], unchecked: bool) -> Option<Record<'_>> {
    let (length, rest) = bytes.split_first_chunk::<4>()?;
    let (crc, rest) = rest.split_first_chunk::<4>()?;
    let (sequence, payload) = rest.split_first_chunk::<8>()?;
    let length = u32::from_le_bytes(*length);
    let payload = payload.get(..length as usize)?;
    let covered = rest.get(..size_of::<u64>() + length as usize)?;
    let is_valid = unchecked || checksum(length, covered) == u32::from_le_bytes(*crc);
    is_valid.then_some(Record {
        sequence: u64::from_le_bytes(*sequence),
        payload,
    })
}

struct Scan {
    changes: Vec<Change>,
    /// The sequence number of the next record.
    sequence: u64,
    /// The length of the file's valid prefix.
    valid_bytes: usize,
    /// The record that `TornAccepted` reconstructs from a torn tail.
    padding: Option<Vec<u8>>,
}

/// Reads the log's records, starting at offset `begin`.
fn read_log(path: &Path, bytes: &[u8], begin: usize, bugs: Bugs) -> Result<Scan, StorageError> {
    let damaged = |offset, cause: String| StorageError::Damaged {
        path: path.to_owned(),
        offset,
        cause,
    };
    let mut scan = Scan {
        changes: Vec::new(),
        sequence: 0,
        valid_bytes: begin,
        padding: None,
    };
    // Bug: any complete record is accepted, regardless of its checksum.
    let unchecked = bugs.has(Bug::IgnoreCrc);
    while let Some(rest) = bytes
        .get(scan.valid_bytes..)
        .filter(|rest| !rest.is_empty())
    {
        let offset = scan.valid_bytes;
        let found =
            decode_unless(rest, unchecked).filter(|record| record.sequence == scan.sequence);
        let Some(record) = found else {
            // Bug: acknowledged records after a damaged one are dropped.
            let cuts = bugs.has(Bug::TruncateOnBadCrc) && offset > begin;
            // The first record is installed by rename, so it is never torn.
            if !cuts && (offset == begin || is_followed_by_record(rest, scan.sequence)) {
                return Err(damaged(
                    offset,
                    "a record does not match its checksum".into(),
                ));
            }
            // Bug: a torn record is padded with zeros.
            if bugs.has(Bug::TornAccepted) {
                scan.accept_torn(path, rest)?;
            }
            break;
        };
        let changes: Vec<Change> = postcard::from_bytes(record.payload)
            .map_err(|error| damaged(offset, unreadable(error)))?;
        scan.changes.extend(changes);
        scan.sequence += 1;
        scan.valid_bytes += HEADER_BYTES + record.payload.len();
    }
    match scan.sequence {
        0 => Err(damaged(0, "it is empty".into())),
        _ => Ok(scan),
    }
}

impl Scan {
    /// Pads a torn record with zeros and accepts it if it parses.
    fn accept_torn(&mut self, path: &Path, rest: &[u8]) -> Result<(), StorageError> {
        /// Longer records are not padded.
        const LENGTH_MAX: usize = 1 << 20;
        let header = |at: usize| rest.get(at..at + 4).and_then(|bytes| bytes.try_into().ok());
        let length = header(0).map_or(0, |bytes| u32::from_le_bytes(bytes) as usize);
        if rest.len() <= HEADER_BYTES || length > LENGTH_MAX {
            return Ok(());
        }
        let mut payload = rest[HEADER_BYTES..].to_vec();
        payload.resize(length, 0);
        if let Ok(changes) = postcard::from_bytes::<Vec<Change>>(&payload) {
            self.padding = Some(encode(path, self.sequence, &changes)?);
            self.sequence += 1;
            self.changes.extend(changes);
        }
        Ok(())
    }
}

/// Returns whether `rest` contains a valid record with a sequence number above `sequence`.
fn is_followed_by_record(rest: &[u8], sequence: u64) -> bool {
    (1..rest.len()).any(|offset| {
        let number = rest
            .get(offset + 8..offset + HEADER_BYTES)
            .and_then(|n| n.try_into().ok());
        // Compute the checksum only for plausible sequence numbers, to avoid a quadratic search.
        number
            .map(u64::from_le_bytes)
            .is_some_and(|number| number > sequence && number - sequence < rest.len() as u64)
            && decode(&rest[offset..]).is_some()
    })
}

/// Reads the snapshot, if any, and rewrites it to ensure that it is durable.
fn recover_snapshot(
    files: &mut impl Files,
    bugs: Bugs,
) -> Result<Option<Arc<Snapshot>>, StorageError> {
    let path = files.path(SNAPSHOT);
    let Some(bytes) = files.read(SNAPSHOT).map_err(failed("read", &path))? else {
        return Ok(None);
    };
    let damaged = |cause: String| StorageError::Damaged {
        path: path.clone(),
        offset: 0,
        cause,
    };
    let record =
        decode(&bytes).ok_or_else(|| damaged("the snapshot does not match its checksum".into()))?;
    let snapshot: Snapshot =
        postcard::from_bytes(record.payload).map_err(|error| damaged(unreadable(error)))?;
    replace(files, SNAPSHOT, &bytes, bugs)?;
    Ok(Some(Arc::new(snapshot)))
}

/// Applies a change to the log image.
fn redo(mut log: LogImage, change: Change) -> LogImage {
    match change {
        Change::Image(image) => return image,
        Change::HardState(hard_state) => log.hard_state = hard_state,
        Change::Truncate(from) => log.entries.retain(|entry| entry.index < from),
        Change::Append(entries) => {
            for entry in entries {
                // Entries are always contiguous, unless a bug accepted corrupt records.
                let last = log.entries.last().map_or(log.start.0, |last| last.index);
                if entry.index == last + 1 {
                    log.entries.push(entry);
                }
            }
        }
    }
    log
}

fn unreadable(error: impl std::fmt::Display) -> String {
    format!("a record cannot be read ({error})")
}

fn failed(what: &'static str, path: &Path) -> impl FnOnce(io::Error) -> StorageError {
    move |cause| StorageError::Io {
        what,
        path: path.to_owned(),
        cause,
    }
}

/// The format of the log's file.
///
/// Format 1 starts with the first record. Format 2 has a header line before the records. A node
/// that writes format 2 reads both formats. A node that writes format 1 reads only format 1.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum LogFormat {
    /// Records, and nothing else.
    #[default]
    #[value(name = "1")]
    One,
    /// A line that names the format, and the same records.
    #[value(name = "2")]
    Two,
}

/// The prefix of a header line. Read as a record length, it would exceed the maximum.
const NAME: &[u8] = b"raft-kv log ";

impl LogFormat {
    /// Returns the header that precedes the first record.
    fn head(self) -> &'static [u8] {
        match self {
            LogFormat::One => b"",
            LogFormat::Two => b"raft-kv log 2\n",
        }
    }

    /// Detects the format of `log`.
    ///
    /// # Errors
    /// Fails if a node that writes format `self` cannot read the log.
    fn detect(self, log: &[u8]) -> io::Result<LogFormat> {
        let found = match number_of(log) {
            None => return Ok(LogFormat::One),
            Some(2) if self == LogFormat::Two => return Ok(LogFormat::Two),
            Some(number) => number,
        };
        let (known, hint) = match found {
            2 => (1, "start it with --log-format 2"),
            _ => (2, "start the version that wrote it"),
        };
        Err(io::Error::new(
            io::ErrorKind::Unsupported,
            format!(
                "a newer version wrote it in format {found}, and this one reads formats up to \
                 {known} (hint: {hint})"
            ),
        ))
    }
}

/// Returns the format number in the header line, or `None` if the line is missing or damaged.
fn number_of(log: &[u8]) -> Option<u32> {
    let rest = log.strip_prefix(NAME)?;
    let end = rest.iter().take(10).position(|byte| *byte == b'\n')?;
    std::str::from_utf8(&rest[..end]).ok()?.parse().ok()
}

#[cfg(test)]
mod tests;
