//! What a supervisor leaves in the folder `deterministic` of a run.
//!
//! | file | content |
//! |---|---|
//! | `record.json` | a [`Record`] |
//! | `steps.bin` | one byte for each step: the lowest of the digest of all steps up to it |
//! | `messages.bin` | the [`Message`]s, in the order in which they were sent |

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use basics::{Context, Error, Result};
use serde::{Deserialize, Serialize};

/// The version of the three files.
pub(crate) const VERSION: u32 = 1;

/// Their folder within a run's.
pub(crate) const FOLDER: &str = "deterministic";

pub(crate) const RECORD: &str = "record.json";
pub(crate) const STEPS: &str = "steps.bin";
pub(crate) const MESSAGES: &str = "messages.bin";

/// What a run did, and what it ran on.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Record {
    /// The format's version.
    pub(crate) version: u32,
    /// How many steps were taken.
    pub steps: u64,
    /// The digest of each step's thread, call and time, and of the bytes that it wrote.
    pub digest: String,
    /// The virtual time of the whole run, the start of its nodes included.
    pub(crate) virtual_ms: u64,
    /// The names of the hosts, by their ports.
    pub hosts: BTreeMap<u8, String>,
    /// The kernel and the processor.
    pub machine: String,
    /// The size and CRC-32 of each program, library and other file read from outside the run.
    pub inputs: BTreeMap<PathBuf, String>,
    /// Where the emulation fell short.
    pub shortfalls: Shortfalls,
    /// The step at which the run was asked to stop, which came at a real time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub asked_to_stop: Option<u64>,
    /// The first step that is not the original's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub difference: Option<Place>,
    /// The processes that were left stopped for a debugger.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stopped: Vec<Stopped>,
}

/// Where the emulation fell short of a kernel.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Shortfalls {
    /// The first use of each thing that is not emulated. The program got an error that a kernel
    /// would not have given.
    pub gaps: BTreeMap<String, Place>,
    /// The calls that failed as on an older kernel. Programs usually do without them.
    pub refused: BTreeSet<String>,
    /// The first thread that was preempted at a real time, after which a replay may differ.
    pub preempted: Option<Place>,
}

/// One step.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Place {
    /// Its number, from 1.
    pub step: u64,
    /// Its time, unless the clients had not begun.
    pub time_us: Option<u64>,
    /// The host, if it has a name.
    pub host: Option<String>,
    /// The name of the thread.
    pub thread: String,
    /// The thread's ID, as its program sees it.
    pub thread_id: i32,
    /// Its latest system call.
    pub call: String,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "step {}", self.step)?;
        match self.time_us {
            Some(us) => write!(f, " at {}.{:06} s", us / 1_000_000, us % 1_000_000)?,
            None => write!(f, " of the start")?,
        }
        let (call, id, name) = (&self.call, self.thread_id, &self.thread);
        write!(f, ", {call} by thread {id} ({name})")?;
        (self.host.iter()).try_for_each(|host| write!(f, " on {host}"))
    }
}

/// A process that was left stopped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stopped {
    /// Its node.
    pub node: String,
    /// Its name.
    pub program: String,
    /// Its ID, as the supervisor sees it.
    pub pid: i32,
}

/// One write of a node to another, or one datagram.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Message {
    /// When it was written.
    pub sent_ns: u64,
    /// When its last byte reached the other host, if ever.
    pub arrived_ns: Option<u64>,
    /// Its length.
    pub bytes: u32,
    /// The sender, as a key of [`Record::hosts`].
    pub from: u8,
    /// The receiver.
    pub to: u8,
}

impl Message {
    /// The fields are stored in order, little-endian. A time of all ones stands for never.
    const BYTES: usize = 22;

    pub(crate) fn write(&self, out: &mut impl io::Write) -> io::Result<()> {
        out.write_all(&self.sent_ns.to_le_bytes())?;
        out.write_all(&self.arrived_ns.unwrap_or(u64::MAX).to_le_bytes())?;
        out.write_all(&self.bytes.to_le_bytes())?;
        out.write_all(&[self.from, self.to])
    }

    fn parse(stored: &[u8]) -> Option<Self> {
        let (sent, rest) = stored.split_first_chunk()?;
        let (arrived, rest) = rest.split_first_chunk()?;
        let (bytes, rest) = rest.split_first_chunk()?;
        Some(Message {
            sent_ns: u64::from_le_bytes(*sent),
            arrived_ns: Some(u64::from_le_bytes(*arrived)).filter(|it| *it != u64::MAX),
            bytes: u32::from_le_bytes(*bytes),
            from: *rest.first()?,
            to: *rest.get(1)?,
        })
    }

    /// Reads the messages of the run in this folder.
    pub fn read_all(run: &Path) -> Result<Vec<Self>> {
        let path = run.join(FOLDER).join(MESSAGES);
        let stored =
            fs::read(&path).or_failed(format_args!("failed to read {}", path.display()))?;
        let messages = stored.chunks(Message::BYTES).filter_map(Message::parse);
        Ok(messages.collect())
    }
}

impl Record {
    /// Reads the record of the run in this folder. It has none unless a supervisor came to an end.
    pub fn read(run: &Path) -> Result<Option<Self>> {
        let path = run.join(FOLDER).join(RECORD);
        let problem = format!("failed to read {}", path.display());
        let record: Record = match fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            read => serde_json::from_slice(&read.or_usage(&problem)?).or_usage(&problem)?,
        };
        if record.version != VERSION {
            let error = Error::usage(format!("{problem}: it has version {}", record.version));
            return Err(error.with_hint("use the release of Whitewater that made the run"));
        }
        Ok(Some(record))
    }

    /// Returns the files that both runs read, and that differed.
    pub fn changed_inputs<'a>(&'a self, original: &Record) -> Vec<&'a Path> {
        let differs = |path, sum| original.inputs.get(path).is_some_and(|it| it != sum);
        let changed = self
            .inputs
            .iter()
            .filter(|(path, sum)| differs(*path, *sum));
        changed.map(|(path, _)| path.as_path()).collect()
    }
}
