//! Notes on what went wrong in a run without being planned.

mod severity;

use std::collections::{BTreeMap, BTreeSet};

use cluster::crash::{Crash, Fate};
use exact::record::Place;
use faults::kinds::FaultError;
use serde::{Deserialize, Serialize};

use super::Note;
pub(crate) use severity::Severity;

/// A node ended without being told to.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct NodeExit {
    #[serde(default)]
    pub node: String,
    /// How it ended, and its last log lines.
    pub text: String,
    /// The same without those lines.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub summary: Option<String>,
    /// The latest fault that hit its process, and was healed before the exit.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub died_of: Option<u64>,
    /// Set if its restart policy starts it again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restarted: Option<Restarted>,
    /// Its exit code, or 128 + the number of its signal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub code: Option<i32>,
    /// Set if its signal or its last lines show a crash.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub crash: Option<Crash>,
    /// Set if it did not crash, but logged an error and exited with an error status.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<Crash>,
    /// The errors of faults that its logs named just before, unless it left a crash report.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub last_errors: BTreeSet<FaultError>,
    /// Whether a pattern of the definition tolerates it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_tolerated: bool,
    /// Set if the run gave the node up, after this many starts in a row had failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failed_starts: Option<u64>,
}

impl NodeExit {
    /// Returns the error of a node's last start, if the run gave the node up after it.
    pub(crate) fn error_at_start(nemesis: &[histories::Event], node: &str) -> Option<Crash> {
        let exits = Self::all(nemesis).filter_map(|noted| noted.ok());
        let last = exits.filter(|exit| exit.node == node).last()?;
        last.failed_starts.and(last.error)
    }

    /// Returns how it ended, in one line. Earlier releases stored only the text.
    pub(crate) fn summary(&self) -> &str {
        let stored = || self.text.split([';', '\n']).next();
        self.summary.as_deref().or_else(stored).unwrap_or_default()
    }
}

/// What makes a crash loop of exits that a restart follows.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Restarted {
    /// The number of exits in a row.
    pub loop_exits: u64,
    /// The longest time between two exits of a row.
    pub loop_gap_ms: u64,
    /// Whether it exited while the cluster started, which then became ready.
    pub is_early: bool,
}

impl Note for NodeExit {
    const NAME: &str = "node-exit";
}

/// The reports of one crash, data race or sanitizer in one log, whether or not the node exited.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct LoggedCrash {
    pub node: String,
    /// Such as `n1/stderr.log`.
    pub log: String,
    /// Whether that is a standard stream, whose last lines an exit has too.
    pub is_in_stream: bool,
    pub count: u64,
    /// When the first was read. The other fields are of that one too.
    pub at_ms: u64,
    pub crash: Crash,
    /// What became of its thread: `recovered`, `died` or `unseen`.
    #[serde(default)]
    pub fate: Fate,
    /// The faults that had hit its process, and may make a correct node give up.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub faults: Vec<u64>,
    /// Its lines, quoted.
    pub quote: String,
    /// Whether a pattern of the definition tolerates it.
    pub is_tolerated: bool,
}

impl Note for LoggedCrash {
    const NAME: &str = "logged-crash";
}

/// A log of a node that could not be searched for crash reports in full, with the reason.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct UnsearchedLog(pub String);

impl Note for UnsearchedLog {
    const NAME: &str = "unsearched-log";
}

/// A disturbance that no fault caused, as a sentence.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Disturbance(pub String);

impl Note for Disturbance {
    const NAME: &str = "disturbance";
}

/// Where the emulation of a deterministic run fell short. Every such run has one.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Emulation {
    /// The first use of each thing that is not emulated.
    pub gaps: BTreeMap<String, Place>,
    /// The first thread that was preempted at a real time.
    pub preempted: Option<Place>,
}

impl Note for Emulation {
    const NAME: &str = "emulation";
}

/// Why the run stopped early: it lost a host or a node program.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct CutShort(pub String);

impl Note for CutShort {
    const NAME: &str = "cut-short";
}

/// The failures in the nodes' logs. Recorded only if the system's definition has failure patterns.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct LogFailures {
    /// How many failures there were, apart from those of `lines` that have `after` or `under`.
    pub count: Option<u64>,
    #[serde(default)]
    pub lines: Vec<LoggedFailure>,
    /// Each log that could not be searched, with the reason.
    #[serde(default)]
    pub unread: Vec<String>,
}

impl Note for LogFailures {
    const NAME: &str = "log-failures";
}

/// What the nodes complained of, and had not while the cluster started. Recorded at the end, unless
/// that is nothing. It explains a verdict, and never decides one.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct LogErrors(pub Vec<LoggedError>);

impl Note for LogErrors {
    const NAME: &str = "log-errors";
}

/// The first of the lines in one log that differ only in their numbers.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct LoggedError {
    pub node: String,
    /// Such as `n1/stdout.log`.
    pub log: String,
    pub line: u64,
    /// When it was read.
    pub at_ms: u64,
    pub severity: Severity,
    pub text: String,
    pub count: u64,
}

/// A group of similar failures in one log.
#[derive(Debug, Serialize, Deserialize)]
#[serde(from = "StoredFailure")]
pub(crate) struct LoggedFailure {
    pub text: String,
    pub count: u64,
    /// Set if faults had hit its process that may make a correct node give up.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<AfterFaults>,
    /// The fault by which the run excused it, if that was not left to the checks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub under: Option<String>,
}

/// What decides whether a fault caused a failure in a log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AfterFaults {
    pub node: String,
    pub faults: Vec<u64>,
    /// The first such line.
    pub line: String,
    /// The errors of faults that it names.
    pub errors: BTreeSet<FaultError>,
}

/// Older histories have the text alone.
#[derive(Deserialize)]
#[serde(untagged)]
enum StoredFailure {
    Text(String),
    Group {
        text: String,
        count: Option<u64>,
        after: Option<AfterFaults>,
        under: Option<String>,
    },
}

impl From<StoredFailure> for LoggedFailure {
    fn from(stored: StoredFailure) -> Self {
        let (text, count, after, under) = match stored {
            StoredFailure::Text(text) => (text, None, None, None),
            StoredFailure::Group {
                text,
                count,
                after,
                under,
            } => (text, count, after, under),
        };
        let count = count.unwrap_or(1);
        LoggedFailure {
            text,
            count,
            after,
            under,
        }
    }
}
