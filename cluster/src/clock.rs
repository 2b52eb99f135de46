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

mod error;
mod node;
mod settings;
mod trial;

#[cfg(target_arch = "x86_64")]
mod injection;
#[cfg(target_arch = "x86_64")]
mod payload;
#[cfg(target_arch = "x86_64")]
mod process;
#[cfg(target_arch = "x86_64")]
mod rseq;
#[cfg(target_arch = "x86_64")]
mod session;
#[cfg(target_arch = "x86_64")]
mod vdso;

#[cfg(not(target_arch = "x86_64"))]
#[path = "clock/elsewhere.rs"]
mod process;

use std::collections::BTreeMap;
use std::time::Duration;

use nix::unistd::Pid;

pub(crate) use node::NodeClocks;
pub(crate) use process::name_us_as_tracer;
pub(crate) use trial::attempt;

/// The effect of a change on a clock, measured inside the process.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Reading {
    pub pid: Pid,
    /// The offset from the true time before the change.
    pub before: Offset,
    /// The offset after the change.
    pub after: Offset,
    /// How long the process was stopped.
    pub held: Duration,
}

/// How far a clock is from the true time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Offset {
    pub offset_ns: i64,
    /// The uncertainty of the offset, caused by the duration of the reading.
    pub within_ns: i64,
}

/// The last address of the payload in each process of a node, for reuse.
///
/// The payload is never unmapped: a signal handler that interrupted it could still return into it.
pub(crate) type Mappings = BTreeMap<Pid, u64>;
