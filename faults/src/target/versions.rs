//! The interface between faults and the versions of the nodes' program.

use histories::Value;

use super::{TargetError, Unavailable};

/// The versions of their program that nodes can run.
pub trait Versions {
    /// Returns the version names, oldest first. Nodes start on the oldest, and each upgrade moves
    /// to the next.
    fn names(&self) -> Vec<String>;

    /// Selects the version for future starts of this node. Running processes are not affected.
    fn choose(&self, node: &str, version: &str) -> Result<(), TargetError>;

    /// Waits up to `wait_ms` for the node to serve, then describes its running program.
    ///
    /// Returns the version, with the pid and program that the kernel reports:
    /// `{"version" "3.5.1", "pid" 412, "program" "/usr/bin/etcd"}`, or `nil` if the node is down.
    fn running(&self, node: &str, wait_ms: u64) -> Result<Value, TargetError>;
}

/// Returns the error for a system that has only one version.
pub fn no_versions() -> Unavailable {
    Unavailable {
        cause: "the nodes have one version of their program".into(),
        remedy: "name two or more, the oldest first: --binary OLD=FILE --binary NEW=FILE, or \
                 [versions] in the system's definition (see `whitewater docs upgrades`)"
            .into(),
    }
}
