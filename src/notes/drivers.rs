//! Notes on the user's own test programs.

use std::borrow::Borrow;
use std::ops::Range;

use histories::Event;
use serde::{Deserialize, Serialize};

use super::Note;

/// The run has tests. Recorded before the first starts.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Tests {
    /// The names of all that the template has.
    pub names: Vec<String>,
    /// The `finally_` or `eventually_` test of this run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last: Option<String>,
}

impl Note for Tests {
    const NAME: &str = "tests";
}

/// One start of a test has ended.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct TestEnded {
    pub name: String,
    pub began_ms: u64,
    /// Whether it only prepared the others.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_first: bool,
    /// How it ended.
    pub end: TestEnd,
}

impl Note for TestEnded {
    const NAME: &str = "test-ended";
}

impl TestEnded {
    /// Returns the time in which each start of a test ran.
    pub(crate) fn spans_ns(nemesis: impl IntoIterator<Item: Borrow<Event>>) -> Vec<Range<u64>> {
        let spans = TestEnded::all(nemesis)
            .filter_map(|it| Some(it.note.ok()?.began_ms.saturating_mul(1_000_000)..it.time_ns));
        spans.collect()
    }
}

/// How a test ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum TestEnd {
    Passed,
    Failed {
        /// Its exit code, or 128 plus the signal that ended it.
        status: i32,
        /// The folder of its logs, within the run folder.
        logs: String,
        last_lines: Vec<String>,
    },
    /// It could not be run, or could not prepare the others. That is an error of the run.
    Broken,
    /// The run had no more time for it, and does not need its result.
    Stopped,
    /// The run needed its result, and waited for it this many milliseconds.
    TooLong(u64),
}

/// The last test has ended.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct TestsOver {
    /// Whether the tests cut the schedule short, by ending early or by holding faults back.
    pub cut_faults: bool,
    /// What was left out, and why.
    pub remarks: Vec<String>,
    /// What kept the last test from running to its end, unless the end of a test tells that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub obstacle: Option<Obstacle>,
}

/// What keeps tests from going on, through no fault of theirs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Obstacle {
    NoRecovery,
    AskedToStop,
}

impl Note for TestsOver {
    const NAME: &str = "tests-over";
}
