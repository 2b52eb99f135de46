//! What faults do through the system under test itself. The controller provides it.

use faults::target::{Failpoints, no_failpoints};
use faults::{Commands, Membership, Unavailable};

/// The system's own interfaces, as far as its definition has them.
pub struct Interfaces {
    /// Changes its members.
    pub membership: Result<Box<dyn Membership + Send + Sync>, Unavailable>,
    /// Runs its administrative commands.
    pub commands: Result<Box<dyn Commands + Send + Sync>, Unavailable>,
    /// Arms its failpoints.
    pub failpoints: Result<Box<dyn Failpoints + Send + Sync>, Unavailable>,
}

impl Default for Interfaces {
    fn default() -> Self {
        Interfaces {
            membership: Err(Unavailable {
                cause: "this system defines no way to change its members".into(),
                remedy: "choose a system whose members can be changed, such as raft-kv".into(),
            }),
            commands: Err(faults::no_commands()),
            failpoints: Err(no_failpoints()),
        }
    }
}

impl Interfaces {
    pub(crate) fn membership(&self) -> Result<&dyn Membership, Unavailable> {
        Ok(&**self.membership.as_ref().map_err(Clone::clone)?)
    }

    pub(crate) fn commands(&self) -> Result<&dyn Commands, Unavailable> {
        Ok(&**self.commands.as_ref().map_err(Clone::clone)?)
    }

    pub(crate) fn failpoints(&self) -> Result<&dyn Failpoints, Unavailable> {
        Ok(&**self.failpoints.as_ref().map_err(Clone::clone)?)
    }
}
