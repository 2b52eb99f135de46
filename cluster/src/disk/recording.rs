//! A redo log of a disk: every change, with its bytes and its time.
//!
//! Each record is a line of JSON, followed by the bytes of a write. Only the process that started the
//! run reads it, so the format has no version.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, BufWriter, Read, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Instant;

use nix::unistd::{getegid, geteuid};
use serde::{Deserialize, Serialize};

use super::durability::Extent;
use super::files::Files;
use super::journal::{Ino, Name};
use super::sparse::for_filled_blocks;
use super::tree::{FileKind, ROOT};
use super::unsynced::{Route, Torn};
use crate::selection::Selection;
use crate::trace::OrWarn;
use faults::target::DiskModel;

/// A node's recording stops at this size.
pub const RECORDING_BYTES_MAX: u64 = 128 << 20;

/// One change of [`Files`].
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Edit {
    Make {
        at: Name,
        ino: Ino,
        kind: FileKind,
        mode: u32,
        owner: Foreign,
        /// What a symbolic link points to.
        target: PathBuf,
    },
    Link(Ino, Name),
    Remove(Name),
    /// A file was closed before it had a name.
    Discard(Ino),
    Rename(Name, Name),
    Write(Ino, u64, Route),
    Truncate(Ino, u64),
    Allocate(Ino, u64, u64, i32),
    Sync(Extent),
    FailSync(Ino),
    /// A file was closed after a truncation to zero.
    Flush(Ino),
    SetMode(Ino, u32),
    SetOwner(Ino, Foreign),
    /// The file's times have changed.
    Touch(Ino),
    KeepName(Ino),
    /// All other changes have reached the disk.
    Select(Selection),
    LosePower(Option<(Ino, Torn)>),
    /// All so far is durable. Names the disk's model from now on.
    Settle(DiskModel),
    /// The kernel has written back a page that the node had mapped.
    Mapped,
    /// Later changes are missing. Says whether that is for the size of the recording.
    Cut(bool),
}

/// The user and the group of a file, unless they are those of this process. A sandbox shows these
/// under other numbers.
pub(super) type Foreign = (Option<u32>, Option<u32>);

pub(super) fn foreign(uid: Option<u32>, gid: Option<u32>) -> Foreign {
    (
        uid.filter(|uid| *uid != geteuid().as_raw()),
        gid.filter(|gid| *gid != getegid().as_raw()),
    )
}

#[derive(Debug)]
pub(super) struct Record {
    /// When the change was made, which is before the node got its result. 0 marks the initial content.
    pub time_ns: u64,
    pub edit: Edit,
    pub bytes: Vec<u8>,
}

/// Writes a recording.
#[derive(Debug)]
pub(super) struct Recorder {
    log: BufWriter<File>,
    origin: Instant,
    last_ns: u64,
    bytes: u64,
}

impl Recorder {
    fn append(&mut self, time_ns: u64, edit: &Edit, bytes: &[u8]) -> io::Result<()> {
        let line = serde_json::to_string(&(time_ns, edit, bytes.len()))? + "\n";
        self.bytes += (line.len() + bytes.len()) as u64;
        self.log.write_all(line.as_bytes())?;
        self.log.write_all(bytes)
    }

    /// No two changes have the same time, so an instant separates any two.
    fn append_now(&mut self, edit: &Edit, bytes: &[u8]) -> io::Result<()> {
        self.last_ns = (self.origin.elapsed().as_nanos() as u64).max(self.last_ns + 1);
        self.append(self.last_ns, edit, bytes)
    }
}

impl Files {
    /// Makes the present content durable, and records it and all later changes. Times count from `origin`.
    pub(crate) fn begin_recording(&mut self, log: &Path, origin: Instant) -> io::Result<()> {
        self.recorder = None;
        self.sync_all();
        let mut recorder = Recorder {
            log: BufWriter::new(File::create(log)?),
            origin,
            last_ns: 0,
            bytes: 0,
        };
        self.record_content(&mut recorder)?;
        recorder.append(0, &Edit::Settle(self.model), &[])?;
        self.recorder = Some(recorder);
        self.cut_if_full();
        Ok(())
    }

    fn record_content(&self, recorder: &mut Recorder) -> io::Result<()> {
        let mode = self.attributes(ROOT)?.metadata.mode();
        recorder.append(0, &Edit::SetMode(ROOT, mode), &[])?;
        let (mut folders, mut known) = (vec![ROOT], BTreeSet::new());
        while let Some(dir) = folders.pop() {
            for (name, &ino) in self.tree.entries(dir)? {
                let at = (dir, name.clone());
                if !known.insert(ino) {
                    recorder.append(0, &Edit::Link(ino, at), &[])?;
                    continue;
                }
                recorder.append(0, &self.creation(at, ino)?, &[])?;
                match self.tree.kind(ino)? {
                    FileKind::Directory => folders.push(ino),
                    FileKind::Regular => self.record_file(ino, recorder)?,
                    _ => {}
                }
            }
        }
        Ok(())
    }

    fn record_file(&self, ino: Ino, recorder: &mut Recorder) -> io::Result<()> {
        let size = self.size(ino)?;
        self.with_file(ino, |file| {
            for_filled_blocks(file, 0..size, |offset, block| {
                match recorder.bytes < RECORDING_BYTES_MAX {
                    true => recorder.append(0, &Edit::Write(ino, offset, Route::Cached), &block),
                    false => Ok(()),
                }
            })
        })?;
        recorder.append(0, &Edit::Truncate(ino, size), &[])
    }

    /// Returns the edit that makes an empty file like this one.
    fn creation(&self, at: Name, ino: Ino) -> io::Result<Edit> {
        let (metadata, kind) = (self.attributes(ino)?.metadata, self.tree.kind(ino)?);
        Ok(Edit::Make {
            at,
            ino,
            kind,
            mode: metadata.mode(),
            owner: foreign(Some(metadata.uid()), Some(metadata.gid())),
            target: match kind {
                FileKind::Symlink => fs::read_link(self.real_path(ino)?)?,
                _ => PathBuf::new(),
            },
        })
    }

    pub(super) fn record_creation(&mut self, at: Name, ino: Ino) {
        if self.recorder.is_some() {
            match self.creation(at, ino) {
                Ok(edit) => self.record(&edit, &[]),
                Err(_) => self.cut_recording(),
            }
        }
    }

    pub(super) fn record(&mut self, edit: &Edit, bytes: &[u8]) {
        if let Some(recorder) = &mut self.recorder
            && let Err(error) = recorder.append_now(edit, bytes)
        {
            // Without its end, the recording is refused as a whole.
            tracing::warn!(%error, "failed to record a change of files");
            self.recorder = None;
        }
        self.cut_if_full();
    }

    fn cut_if_full(&mut self) {
        if (self.recorder.as_ref()).is_some_and(|recorder| recorder.bytes >= RECORDING_BYTES_MAX) {
            self.end_recording(true);
        }
    }

    /// Ends the recording, since no edit can tell what happens next.
    pub(super) fn cut_recording(&mut self) {
        self.end_recording(false);
    }

    fn end_recording(&mut self, is_full: bool) {
        if let Some(mut recorder) = self.recorder.take() {
            let ended = recorder.append_now(&Edit::Cut(is_full), &[]);
            (ended.and_then(|()| recorder.log.flush())).or_warn("end a recording of files");
        }
    }
}

/// Reads a recording, up to its [`Edit::Cut`].
pub(super) struct Records(BufReader<File>);

impl Records {
    pub(crate) fn open(log: &Path) -> io::Result<Self> {
        Ok(Records(BufReader::new(File::open(log)?)))
    }

    pub(crate) fn read(&mut self) -> io::Result<Record> {
        let mut line = String::new();
        if self.0.read_line(&mut line)? == 0 {
            return Err(io::Error::other("the recording has no end"));
        }
        let (time_ns, edit, length) = serde_json::from_str(&line)?;
        let mut bytes = vec![0; length];
        self.0.read_exact(&mut bytes)?;
        Ok(Record {
            time_ns,
            edit,
            bytes,
        })
    }
}
