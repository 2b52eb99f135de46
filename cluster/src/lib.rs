//! Runs real node processes on a real network, in a sandbox that cannot leak.
//!
//! This crate is a part of Whitewater's engine. Programs use the crate `whitewater`.
//!
//! Each module imports only from the rows below its own:
//!
//! | module | job |
//! |---|---|
//! | `hidden` | runs the hidden stages |
//! | `remote` | nodes on other hosts and in containers, through agents |
//! | `cluster` | the nodes and their network, as a `faults::Target` |
//! | `doctor`, `debugging` | tries which features this machine allows; prepares a process for giving its stacks |
//! | `node`, `sandbox` | one node's processes; the namespaces in which a controller cannot leak |
//! | `network` | a namespace, an address and a cable for each node; in plain mode, a relay |
//! | `switch`, `clock`, `disk`, `limits` | the faults of packets, time, files and resources |
//! | `process`, `sdk`, `raft_trace` | starts, finds, signals and waits for processes; the files for their assertions and traces |
//! | `error` | the errors |
//! | `crash`, `exit`, `interfaces`, `mode`, `programs`, `selection`, `trace` | what all of these share |
//!
//! A program that uses this crate must call `hidden::run` first in `main`. The crate re-executes
//! the program for the sandbox stages, the node inits and the doctor's trials.
//!
//! Other systems than Linux get only `crash`, `programs`, `selection`, `trace`, `remote::Host` and the rules of a link.

// Portable modules have parts that only a run uses.
#![cfg_attr(not(target_os = "linux"), allow(dead_code))]

pub mod crash;
#[cfg(target_os = "linux")]
pub mod debugging;
#[cfg(target_os = "linux")]
pub mod doctor;
#[cfg(target_os = "linux")]
pub mod hidden;
#[cfg(target_os = "linux")]
pub mod network;
#[cfg(target_os = "linux")]
pub mod node;
pub mod programs;
#[cfg(target_os = "linux")]
pub mod raft_trace;
#[cfg_attr(not(target_os = "linux"), path = "remote/elsewhere.rs")]
pub mod remote;
#[cfg(target_os = "linux")]
mod sandbox;
#[cfg(target_os = "linux")]
pub mod sdk;
pub mod selection;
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
mod exit;
#[cfg(target_os = "linux")]
mod files;
#[cfg(target_os = "linux")]
mod interfaces;
#[cfg(target_os = "linux")]
mod limits;
#[cfg(target_os = "linux")]
mod mode;
#[cfg(target_os = "linux")]
mod process;
#[cfg(target_arch = "x86_64")]
mod ptrace;
mod threads;

#[cfg(target_os = "linux")]
pub use {
    cluster::{
        Cluster, ClusterOptions, ClusterSpec, ProgramNames, Teardown, replacements::Incarnation,
        versions::VersionSpec,
    },
    disk::{DISK_GAPS_LOG, images as crash_images},
    error::{ClusterError, SystemCall},
    exit::RestartPolicy,
    files::write_file,
    interfaces::Interfaces,
    mode::Mode,
    network::{Addresses, Backend, Entrance, NetworkSpec},
    node::log::Logs,
    node::piped::{Pipes, Program, ProgramSpec},
    node::spec::{OnStart, Supervision},
    node::{ExitCallback, NodeCommand, NodeExit, NodeSpec, Readiness, StartCallback, User},
    process::lifeline::end_with_parent,
    sandbox::{SETUP_FAILED, Sandbox, SandboxChild},
    switch::CaptureSpec,
};
