//! What the controller observes of the nodes, apart from the clients' operations.

pub mod boots;
pub mod disks;
pub mod exits;
pub mod leader;
pub mod logs;
pub mod outages;
pub mod readiness;
pub mod replicas;
pub mod starts;
mod versions;
