//! Runs real node processes on a real network, in a sandbox that cannot leak.
//!
//! * [`sandbox`]: re-executes the calling program inside new namespaces. If any process in that
//!   chain dies, for any reason, the kernel kills everything inside.
//! * [`network`]: a network namespace, an address and a virtual cable for each node, for the
//!   clients, and for the controller's own queries.
//! * [`switch`]: the packet switch between those cables. On each directed link it can cut, drop,
//!   delay, duplicate, reorder, corrupt or throttle traffic.
//! * [`node`]: starts, kills, pauses and watches node processes, and keeps their logs and data.
//! * [`remote`]: nodes on other hosts, over SSH.
//! * [`Cluster`]: combines them into a [`faults::Target`].
//! * [`Program`]: a child driven through standard input and output, killed with its descendants.
//! * [`doctor`]: tests which features this machine allows. [`Mode::detect`] builds on it.
//!
//! A program that uses this crate must call [`hidden::run`] first in `main`. The crate re-executes
//! the program for the sandbox stages, the node inits and the doctor's trials.
//!
//! Other systems than Linux get only [`programs`], [`remote::Host`] and the rules of a link.

// Portable modules have parts that only a run uses.
#![cfg_attr(not(target_os = "linux"), allow(dead_code))]

#[cfg(target_os = "linux")]
pub mod doctor;
#[cfg(target_os = "linux")]
pub mod hidden;
#[cfg(target_os = "linux")]
pub mod network;
#[cfg(target_os = "linux")]
pub mod node;
pub mod programs;
#[cfg_attr(not(target_os = "linux"), path = "remote/elsewhere.rs")]
pub mod remote;
#[cfg(target_os = "linux")]
pub mod sandbox;
#[cfg_attr(not(target_os = "linux"), path = "switch/elsewhere.rs")]
pub mod switch;
pub mod trace;

#[cfg(target_os = "linux")]
mod clock;
#[cfg(target_os = "linux")]
mod cluster;
#[cfg(target_os = "linux")]
mod disk;
#[cfg(target_os = "linux")]
mod error;
#[cfg(target_os = "linux")]
mod init;
#[cfg(target_os = "linux")]
mod lifeline;
#[cfg(target_os = "linux")]
mod mode;
#[cfg(target_os = "linux")]
mod program;
#[cfg(target_os = "linux")]
mod versions;
#[cfg(target_os = "linux")]
mod watched;

#[cfg(target_os = "linux")]
pub use {
    cluster::{Cluster, ClusterSpec, Teardown},
    error::{ClusterError, SystemCall},
    lifeline::end_with_parent,
    mode::Mode,
    network::{Addresses, Backend, Entrance, NetworkSpec},
    node::{ExitCallback, NodeCommand, NodeExit, NodeSpec, Readiness, StartCallback, User},
    program::{Pipes, Program, ProgramSpec},
    sandbox::{SETUP_FAILED, Sandbox, SandboxChild},
    switch::CaptureSpec,
    versions::VersionSpec,
};
