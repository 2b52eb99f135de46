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
mod reading;
mod settings;
mod trial;

#[cfg(target_arch = "x86_64")]
mod injection;
#[cfg(target_arch = "x86_64")]
mod payload;
#[cfg(target_arch = "x86_64")]
mod process;
#[cfg(target_arch = "x86_64")]
mod ptrace;
#[cfg(target_arch = "x86_64")]
mod rseq;
#[cfg(target_arch = "x86_64")]
mod session;
#[cfg(target_arch = "x86_64")]
mod vdso;

#[cfg(not(target_arch = "x86_64"))]
#[path = "clock/elsewhere.rs"]
mod process;

pub(crate) use node::NodeClocks;
pub(crate) use process::name_us_as_tracer;
pub(crate) use trial::attempt;
