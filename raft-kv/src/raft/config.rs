//! A node's configuration and recovered state.

use std::sync::Arc;

use super::{LogImage, Name, Reads, Snapshot};
use crate::bugs::Bugs;

/// The configuration of a node.
#[derive(Debug, Clone)]
pub struct Config {
    /// The node's name.
    pub name: Name,
    /// The leader's heartbeat interval, in milliseconds.
    pub heartbeat_ms: u64,
    /// The minimum election timeout. The maximum is twice as long.
    pub election_ms: u64,
    /// The bytes of entries or snapshot data per message. The last entry may exceed this limit.
    pub message_bytes: usize,
    /// How a leader confirms its leadership for reads.
    pub reads: Reads,
    /// The bugs that are on.
    pub bugs: Bugs,
    /// The seed for random election timeouts.
    pub seed: u64,
}

/// The state that a node recovered from disk.
#[derive(Debug, Clone, Default)]
pub struct Recovered {
    /// The log, and the term and vote.
    pub log: LogImage,
    /// The latest snapshot.
    pub(crate) snapshot: Option<Arc<Snapshot>>,
}
