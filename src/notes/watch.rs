//! Notes on how the cluster fared while faults came and went.

use serde::{Deserialize, Serialize};

use super::stall::Stall;
use super::{Note, Ordered};
use crate::plan::limits::Basis;

/// An undisturbed majority must acknowledge an update within this limit.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Liveness {
    pub limit_ms: u64,
    /// Whether the limit rests on a usual election timeout, since the system's is not known.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_assumed: bool,
    /// Whether it also holds under partial partitions, since the system has pre-vote and check-quorum.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub covers_partial_partitions: bool,
    /// The election timeout of such a system. For so long after it has heard its leader, a node refuses pre-votes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pre_vote_ms: Option<u64>,
    /// Whether it also holds while a minority's disks hang.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub covers_hung_disks: bool,
}

impl Note for Liveness {
    const NAME: &str = "liveness";
}

/// One more step of a time in which no update has succeeded.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Outage {
    /// Set if it is a time in which this Raft group had no leader, whatever the others did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub raft_group: Option<String>,
    /// When that time began. All its steps tell the same.
    pub since_ms: u64,
    /// How many updates each node was asked for in vain, during this step.
    pub failed: Ordered<u64>,
    /// For how much of this step the machine was stalled.
    pub lost_ms: u64,
}

impl Note for Outage {
    const NAME: &str = "outage";
}

/// The cluster was examined between two scenarios.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Checkpoint {
    pub took_ms: u64,
    /// The run goes to its ending if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<Problem>,
}

impl Note for Checkpoint {
    const NAME: &str = "checkpoint";
}

/// What is wrong at a checkpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Problem {
    #[strum(to_string = "no update succeeded")]
    Service,
    #[strum(to_string = "a Raft group had no leader")]
    Leader,
    #[strum(to_string = "a node did not serve")]
    Nodes,
    #[strum(to_string = "the replicas differed")]
    Replicas,
    /// Found within the scenario `rounds`, and not after it.
    #[strum(to_string = "a bare majority neither elected a leader nor took an update")]
    Majority,
    #[strum(to_string = "a node did not join")]
    Members,
    /// Found before the clients went back to work.
    #[strum(to_string = "a follower stayed behind")]
    Idle,
}

/// How far the followers caught up while there was no fault and no operation.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Idle {
    /// Set if the system has several groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub raft_group: Option<String>,
    pub lag: Lag,
    #[serde(flatten)]
    pub stall: Stall,
    /// What the limit rests on, unless it was declared.
    #[serde(default, skip_serializing_if = "Basis::is_declared")]
    pub basis: Basis,
}

impl Note for Idle {
    const NAME: &str = "idle";
}

/// The position of a leader, and the followers that did not reach it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Lag {
    pub leader: String,
    pub position: u64,
    /// Each with the position at which it stood still.
    pub behind: Ordered<u64>,
}

/// The comparison of the digests that were sampled all through the run.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Sampled {
    /// Set if the system has several groups.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<String>,
    /// Set if each declared Raft group has its own digest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub raft_group: Option<String>,
    /// How many digests came with a position, without a node's repetitions.
    pub samples: u64,
    /// At how many positions two nodes were compared.
    pub compared: u64,
    /// The sampling ends with the first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub conflict: Option<Conflict>,
}

impl Note for Sampled {
    const NAME: &str = "digests";
}

/// Two different digests at one position.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Conflict {
    pub position: u64,
    pub first: Sample,
    pub second: Sample,
}

/// A digest that a node told.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Sample {
    pub node: String,
    pub digest: String,
    pub at_ms: u64,
}
