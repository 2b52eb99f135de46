//! Runs unmodified programs one thread at a time under virtual time, so that a seed repeats a run.
//!
//! This crate is a part of Whitewater's engine. Programs use the crate `whitewater`.
//!
//! A supervisor traces one program and all that it starts, with ptrace(2) and a seccomp filter. The
//! kernel keeps memory, files, pipes and `epoll`. The supervisor takes over whatever could differ
//! between two runs: the order of threads, time, randomness, TCP and UDP. Each network namespace is
//! one host.
//!
//! The first program is Whitewater's controller, so clients, faults and monitors need no clock of
//! their own. It reaches the supervisor through [`Request`]s.
//!
//! Other systems than Linux on x86-64 can only read a [`Record`].

#[cfg(target_os = "linux")]
#[allow(missing_docs, reason = "its names are those of gdb's protocol")]
pub mod debugger;
#[cfg_attr(
    not(all(target_os = "linux", target_arch = "x86_64")),
    path = "elsewhere.rs"
)]
mod engine;
mod packet;
#[cfg_attr(
    not(all(target_os = "linux", target_arch = "x86_64")),
    allow(dead_code, reason = "only the engine writes records")
)]
pub mod record;
pub mod relayed;
mod request;
pub mod sdk;

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

pub use engine::supervise;
pub use packet::{Body, Packet, Segment, Switch};
pub use record::Record;
pub use request::{Held, Plug, Request, Shift, is_inside, probe_pause};

/// Where traced programs see [`Settings::folder`]. Paths reach their logs, so it never changes.
pub const FOLDER: &str = "/dev/shm/whitewater/run";

/// All that a supervisor is given besides its program.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Settings {
    /// Decides the order of threads, latencies and the programs' random numbers.
    pub seed: u64,
    /// The programs' folder, which also gets the record.
    pub folder: PathBuf,
    /// The first program's variables. It inherits no others.
    pub variables: BTreeMap<String, String>,
    /// The processor that runs everything. Stops are several times slower across processors.
    pub processor: Option<usize>,
    /// The virtual time after which the run has failed.
    pub limit_ms: u64,
    /// How the run relates to an earlier one.
    pub replay: Replay,
}

/// How a run relates to an earlier one. Times count from [`Request::Begin`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replay {
    /// The folder of the run whose steps this one must repeat.
    pub original: Option<PathBuf>,
    /// From this time on, the other seed decides.
    pub fork: Option<(u64, u64)>,
    /// At this time the nodes are left stopped, for a debugger.
    pub(crate) until_ms: Option<u64>,
}
