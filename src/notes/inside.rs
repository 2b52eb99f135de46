//! Notes on what the system tells of itself: its assertions and its failpoints.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::Note;

/// An `Always` was false, or an `Unreachable` was reached. Recorded when its line arrives.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FailedAssertion {
    /// The node or the test.
    pub who: String,
    pub message: String,
    /// Its place in the source, such as `raft.go:12 in step`. Empty if it did not tell.
    pub place: String,
    /// The beginning of its details, as JSON. Empty if it has none.
    pub details: String,
    /// Whether `crashes.tolerate` lets a node stop with it under a fault.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_tolerated: bool,
}

impl Note for FailedAssertion {
    const NAME: &str = "failed-assertion";
}

/// All that was written for the SDK. Recorded at the end, unless that was nothing.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Assertions {
    pub stated: Vec<Assertion>,
    /// Why a failed assertion may have been missed.
    pub unread: Vec<String>,
    /// How many other lines were no JSON objects.
    pub ignored: u64,
    /// The nodes and tests that declared no assertions, so that `stated` lacks those that never ran.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub uncataloged: BTreeSet<String>,
}

impl Note for Assertions {
    const NAME: &str = "assertions";
}

/// An assertion that was declared or evaluated.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Assertion {
    pub message: String,
    /// Whether a test is incomplete that never reaches it.
    pub is_wanted: bool,
    /// Whether it was evaluated, and for a `Sometimes` was true.
    pub is_reached: bool,
}

/// The failpoints that the run can draw from.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct FailpointNames(pub Vec<String>);

impl Note for FailpointNames {
    const NAME: &str = "failpoints";
}
