//! What the controller observes of the nodes, apart from the clients' operations.

pub(crate) mod boots;
pub(crate) mod disks;
pub(crate) mod exits;
pub(crate) mod interruptions;
pub(crate) mod leader;
pub(crate) mod logs;
pub(crate) mod outages;
pub(crate) mod readiness;
pub(crate) mod replicas;
pub(crate) mod starts;
pub(crate) mod usage;
mod versions;
