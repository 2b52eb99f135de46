//! The plan of a run: its cluster, workload and fault schedule.
//!
//! A stored plan is complete, including the fault schedule, so reading it involves no random
//! choices. It is written to the run folder before anything starts, and `replay` reads it there.

pub(crate) mod accepted;
pub(crate) mod criteria;
pub(crate) mod deterministic;
pub(crate) mod disks;
pub(crate) mod drivers;
pub(crate) mod elections;
mod explored;
pub(crate) mod for_maelstrom;
pub(crate) mod format;
pub(crate) mod groups;
pub(crate) mod growth;
pub(crate) mod images;
mod inputs;
pub(crate) mod lacks;
pub(crate) mod limits;
mod liveness;
pub(crate) mod make;
pub(crate) mod model_program;
mod names;
pub(crate) mod obligations;
pub(crate) mod options;
mod origin;
pub(crate) mod programs;
pub(crate) mod relocate;
pub(crate) mod scenario_files;
pub(crate) mod scenarios;
pub(crate) mod secrets;
mod short;
#[cfg(test)]
mod tests;
mod validate;
mod versions;
mod workload;

pub(crate) use format::PLAN_VERSION;
pub(crate) use format::{HistoryFormat, NetworkBackend, NetworkPlan, PlanError, SandboxMode};
pub(crate) use make::{draw, of_options, parse_options};
pub(crate) use versions::VersionPlan;
