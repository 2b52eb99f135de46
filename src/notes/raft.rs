//! Notes on what the nodes' Raft traces showed.

use checkers::raft::{Summary, Violation};
use serde::{Deserialize, Serialize};

use super::Note;

/// A rule was broken. Recorded as soon as the line is read.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct BrokenRule {
    pub violation: Violation,
    pub is_waived: bool,
}

impl Note for BrokenRule {
    const NAME: &str = "broken-rule";
}

/// Recorded at the end, for each group that has a trace or must have one.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct RaftTrace {
    /// Set if the system has several groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    pub summary: Summary,
}

impl Note for RaftTrace {
    const NAME: &str = "raft-trace";
}
