//! Records of processes whose clocks were changed.

use std::collections::BTreeMap;
use std::time::Duration;

use nix::unistd::Pid;

/// The effect of a change on a clock, measured inside the process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Reading {
    pub pid: Pid,
    /// The offset from the true time before the change.
    pub before: Offset,
    /// The offset after the change.
    pub after: Offset,
    /// How long the process was stopped.
    pub held: Duration,
}

/// How far a clock is from the true time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Offset {
    pub offset_ns: i64,
    /// The uncertainty of the offset, caused by the duration of the reading.
    pub within_ns: i64,
}

/// The last address of the payload in each process of a node, for reuse.
///
/// The payload is never unmapped: a signal handler that interrupted it could still return into it.
pub(crate) type Mappings = BTreeMap<Pid, u64>;
