//! Notes from which outages, catching up and latencies are measured.

use serde::{Deserialize, Serialize};
use systems::definition::WaitLimits;

use super::Note;
use super::stall::Stall;

/// The run's outages and latencies are measured from here on.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Timed {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub election_ms: Option<u64>,
    /// The operations that change nothing, besides transactions that only read.
    pub reads: Vec<String>,
    /// The definition's `[liveness.limits]`.
    #[serde(skip_serializing_if = "WaitLimits::is_empty")]
    pub limits: WaitLimits,
    /// Whether time is virtual, so that nothing is measured.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_virtual: bool,
}

impl Note for Timed {
    const NAME: &str = "timed";
}

/// For `stalled_ms` of the last `waited_ms`, the clients could not tell whether the cluster served.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Interruption {
    #[serde(flatten)]
    pub stall: Stall,
    /// Whether the schedule held them back. If not, the machine was stalled.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_held: bool,
}

impl Note for Interruption {
    const NAME: &str = "interruption";
}

/// The nodes that a fault had kept away have reached the position that the others had at its end.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct CatchUp {
    pub fault: u64,
    /// For how long after the fault's end a probe showed that one had not.
    pub behind_ms: u64,
    /// Set if they still had not when another fault began or the run ended.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unfinished: bool,
}

impl Note for CatchUp {
    const NAME: &str = "catch-up";
}
