//! The failpoints that a system has in its code.

use super::{TargetError, Unavailable};
use crate::evidence::FailpointHit;

/// What a failpoint is to do, once.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Arming {
    /// The point's name.
    pub point: String,
    /// The pass at which it acts, counting from 1.
    pub nth: u64,
    /// How long it sleeps, in milliseconds. `None` makes it panic.
    pub sleep_ms: Option<u64>,
}

/// The failpoints of the nodes. Each arming belongs to a node and a fault.
pub trait Failpoints {
    /// Returns the points' names, in order. There is at least one.
    fn points(&self) -> &[String];

    /// Returns the variable that arms a node as it should be now, if only a start can arm it.
    fn variable(&self, node: &str) -> Option<(&'static str, String)>;

    /// Arms a point. If this returns an error, the point may still be armed.
    fn arm(&self, node: &str, fault: u64, arming: &Arming) -> Result<(), TargetError>;

    /// Returns whether the point is known to have acted.
    fn has_fired(&self, node: &str, fault: u64) -> bool;

    /// Disarms the point. Returns `false` if a running process may still have it armed.
    fn disarm(&self, node: &str, fault: u64, can_answer: bool) -> bool;

    /// Returns what a disarmed point did, and forgets it. Returns `None` if it was not armed.
    fn take_hit(&self, node: &str, fault: u64) -> Option<FailpointHit>;
}

/// Returns the error for a system that declares no failpoints.
pub fn no_failpoints() -> Unavailable {
    Unavailable {
        cause: "the system's definition has no failpoints".into(),
        remedy: "add a table [failpoints] to it (see `whitewater docs inside`)".into(),
    }
}
