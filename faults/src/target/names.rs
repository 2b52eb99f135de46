//! The names and addresses by which nodes find each other.

use std::net::Ipv4Addr;

use super::{TargetError, Unavailable};

/// The name service of the nodes.
pub trait Names {
    /// Makes the node's lookups of other nodes fail, until this fault restores them.
    fn fail_lookups(&self, node: &str, fault: u64) -> Result<(), TargetError>;

    /// Ends this fault's failures, and returns how many lookups it has failed. Those of other faults
    /// go on.
    fn restore_lookups(&self, node: &str, fault: u64) -> Result<u64, TargetError>;

    /// Checks that a node can have another address.
    fn can_move(&self) -> Result<(), Unavailable>;

    /// Gives a node that is down another address for good, and points its name there. Returns the
    /// old address, and the one that its machine uses now.
    fn move_node(&self, node: &str) -> Result<(Ipv4Addr, Ipv4Addr), TargetError>;
}

/// Returns the error for nodes whose names Whitewater does not serve.
pub fn no_names() -> Unavailable {
    Unavailable {
        cause: "Whitewater serves the nodes' names only in the sandbox".into(),
        remedy: "run without --plain, --hosts and --docker".into(),
    }
}
