//! What is known of how a history was read, beyond its events.

use std::collections::HashMap;
use std::sync::Arc;

use crate::history::History;
use crate::value::Value;

/// What is known of a history that was read in a [`Layout`](super::Layout).
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Origin {
    /// What was assumed in reading it.
    pub assumptions: Vec<String>,
    /// Whether its processes are not the real clients, which were unnamed or overlapped themselves.
    pub lacks_sessions: bool,
    /// Whether its reads and writes carry versions.
    pub has_versions: bool,
    /// Whether its locks have fencing tokens in a field of their own.
    pub has_tokens: bool,
    /// Whether its keys or locks have a time to live in a field of their own.
    pub has_lifetimes: bool,
    /// What its rows were taken for, and the role of each field.
    pub reading: Option<String>,
    /// The initial value that its metadata gives.
    pub initial: Option<Value>,
    /// What had to be guessed.
    pub guesses: Vec<Guess>,
    /// What gave its events their order, unless it has only records.
    pub order: Option<Order>,
    /// Whether its events have another order than in the files.
    pub is_reordered: bool,
    /// The path of its first time.
    pub time_path: Option<String>,
    /// Whether its times are those of a wall clock.
    pub has_dates: bool,
    /// The names of its files.
    pub files: Vec<String>,
    /// The file of each event, if there are several.
    pub(super) file_of: Vec<u32>,
    pub(super) literals: HashMap<u64, String>,
}

/// What gave the events their order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Order {
    /// Their times.
    Times,
    /// Their indexes.
    Indexes,
    /// Their places in the file.
    File,
}

/// One of two plausible readings, which a log leaves open. Most change no verdict, so the file is
/// not refused.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Guess {
    /// The unread field at this path does not put in doubt the operations that have it. These are
    /// the indexes of their invocations.
    Unread(String, Vec<u64>),
    /// Additions of this name only repeat their amount, although that may be the new total.
    Echo(String),
    /// This status means an unknown outcome, although it may be the system's answer.
    Timeout(String),
    /// No delete says that it found its key, so that flag is unused.
    UnusedFlag,
    /// A `cas` without a new value writes the empty string, although it may delete.
    EmptyValue,
    /// The time to live at this path counts seconds.
    TtlUnit(String),
    /// The times count nanoseconds, or seconds if they have fractions.
    TimeUnit {
        /// Whether they have.
        has_fractions: bool,
    },
    /// Operations in one second are concurrent, because the clock of this name does not tell.
    Seconds(String),
}

impl Origin {
    /// Returns the name of the file that the event with this index is from.
    pub fn file(&self, index: u64) -> &str {
        let number = self.file_of.get(index as usize).copied().unwrap_or(0);
        self.files.get(number as usize).map_or("", String::as_str)
    }
}

impl History {
    /// Returns what is known of it, if it was read in a [`Layout`](super::Layout).
    pub fn origin(&self) -> Option<Arc<Origin>> {
        self.events.origin.clone()
    }
}
