//! Fault injection: the kinds of faults, the seeded schedule and the undo ledger.
//!
//! [`kinds::Kind`] names a fault in a plan. The rest serves Whitewater's other crates, and each
//! module imports only those above it:
//!
//! | module | job |
//! |---|---|
//! | `target` | the interface through which faults act, which the cluster implements |
//! | `aim` | which nodes or links a fault hits |
//! | `evidence` | what a history records about a fault |
//! | `kinds` | one file for each fault, with its properties, parameters and steps |
//! | `schedule` | faults with their times, drawn from a seed or written by hand |
//! | `liveness` | how long a majority may take to serve under faults |
//! | `scenario` | sequences of faults that are known to break consensus systems |
//! | `injector` | records each fault's undo, injects it and heals it |
//!
//! This crate reads no clock and does not depend on workloads. Calls block until the cluster has
//! completed the action.

pub mod aim;
pub mod evidence;
pub mod injector;
pub mod kinds;
pub mod liveness;
mod names;
pub mod scenario;
pub mod schedule;
pub mod target;

pub use aim::{Direction, Peers, Role, Shape};
pub use kinds::Profile;
pub use names::UnknownName;
pub use scenario::Timing;
pub use schedule::Rhythm;
pub use target::{
    Boots, CLIENTS, Checksums, Clock, Clocks, Commands, Crash, Damage, Delays, DiskRule, Disks,
    Distortion, Distribution, LimitShown, Limits, Link, Membership, Name, Network, NetworkAbility,
    Part, Resource, Rule, RuleCounts, Spot, Target, TargetError, Treatment, Unavailable, Versions,
    no_commands, no_versions,
};
