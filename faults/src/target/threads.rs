//! The scheduler of the nodes' threads, which only a deterministic run has.

use histories::Value;

use super::{TargetError, Unavailable};

/// Decides which threads of the nodes run.
pub trait Threads {
    /// Holds back the thread that makes the node's nth system call from now, before that call.
    fn hold(&self, node: &str, fault: u64, nth: u64) -> Result<(), TargetError>;

    /// Lets it run on. Returns `{"thread" "raft", "call" "fsync", "held_ms" 900}`, or nil if the node
    /// made too few calls.
    fn release(&self, node: &str, fault: u64) -> Result<Value, TargetError>;
}

/// Returns the error for nodes whose threads the kernel schedules.
pub fn no_threads() -> Unavailable {
    Unavailable {
        cause: "the kernel decides which threads run".into(),
        remedy: "run with --deterministic".into(),
    }
}
