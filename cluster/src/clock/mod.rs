//! Changes the clocks of a node's running processes, without their cooperation and without touching
//! the host's clock.
//!
//! Programs read the time through the vDSO, code that the kernel maps into each process. We briefly
//! stop a process with ptrace(2), inject a small payload, and patch the vDSO's time functions to
//! jump to it. The payload distorts the true time according to its parameter page. The original
//! bytes are restored once all clock faults are healed.
//!
//! This does not affect programs that make the system call directly, read the time stamp counter,
//! or are built for 32 bits. Nor does it affect timers: waits in the kernel use true time.

#![cfg_attr(
    not(target_arch = "x86_64"),
    allow(dead_code, reason = "clocks are changed only on x86-64")
)]

use std::time::Duration;

mod error;
mod hold;
mod keeper;
mod node;
mod reading;
mod standing;
mod trial;

#[cfg(target_arch = "x86_64")]
mod payload;
#[cfg(target_arch = "x86_64")]
mod process;
#[cfg(target_arch = "x86_64")]
mod ptrace;
#[cfg(target_arch = "x86_64")]
mod remote;
#[cfg(target_arch = "x86_64")]
mod rseq;
#[cfg(target_arch = "x86_64")]
mod session;
#[cfg(target_arch = "x86_64")]
mod vdso;

#[cfg(not(target_arch = "x86_64"))]
#[path = "elsewhere.rs"]
mod process;

pub(crate) use hold::{leave_stopped, stop_at_exec};
pub(crate) use keeper::Keeper;
pub(crate) use node::NodeClocks;
pub(crate) use trial::attempt;

/// The time limit for a session to stop a process and work on it. It is generous because a thread
/// may wait long for a CPU on an overloaded machine.
const LIMIT: Duration = Duration::from_secs(10);
