//! What the first traced program asks of the supervisor.

use std::net::Ipv4Addr;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use basics::{Context, Error, Result};
use faults::{Clock, Distortion};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// Every traced program has this variable.
pub(crate) const VARIABLE: &str = "WHITEWATER_DETERMINISTIC";

/// Returns whether this process runs under a supervisor.
pub fn is_inside() -> bool {
    static IS_INSIDE: LazyLock<bool> = LazyLock::new(|| std::env::var_os(VARIABLE).is_some());
    *IS_INSIDE
}

/// Returns the pause between the probes of a wait. Under virtual time it
/// grows, since a probe is over at once there and yet costs real time.
pub fn probe_pause(usual: Duration, wait: Range<Instant>) -> Duration {
    const PAUSE_MAX: Duration = Duration::from_millis(500);
    match is_inside() {
        true => (wait.start.elapsed() / 4)
            .min(PAUSE_MAX)
            .min(wait.end - Instant::now())
            .max(usual),
        false => usual,
    }
}

/// A request. Each names its answer, if it has one. Hosts are given by their names.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Request {
    /// Connects the network namespace of the calling thread to the switch, or changes its address.
    Plug(Plug),
    /// Goes to [`Switch::answer`](crate::Switch::answer).
    Switch(Value),
    /// Makes this moment the zero of all times in the settings and the record.
    Begin,
    /// Aborts a host's connections to these addresses, on these ports or all. Answers their count.
    Reset(String, Vec<Ipv4Addr>, Vec<u16>),
    /// Replaces the distortions of a host's clock. Answers a [`Shift`].
    Distort(String, Clock, Vec<(u64, Distortion)>),
    /// Sets a host's uptime, in milliseconds.
    Boot(String, u64),
    /// For a fault with this ID, holds the thread back that takes the host's nth step from now.
    Hold(String, u64, u64),
    /// Ends that. Answers a [`Held`], or nothing if the host took too few steps.
    Release(String, u64),
    /// Answers whether this file exists. The step at which it first does is recorded, and a replay
    /// finds it there too.
    IsAskedToStop(PathBuf),
    /// Answers the [`Shortfalls`](crate::record::Shortfalls) so far.
    Shortfalls,
}

/// A host's place in the network.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Plug {
    /// Its name.
    pub name: String,
    /// Its port of the switch.
    pub port: usize,
    /// Its address, in a subnet of 24 bits.
    pub address: Ipv4Addr,
    /// Messages between nodes are recorded.
    pub is_node: bool,
}

/// How a change moved a clock.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shift {
    /// How far distortions had put it ahead.
    pub before_us: i64,
    /// How far they do now.
    pub after_us: i64,
}

/// A thread that was held back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Held {
    /// Its name.
    pub(crate) thread: String,
    /// The system call before which it stood.
    pub(crate) call: String,
    /// For how long.
    pub(crate) held_ms: u64,
}

impl Request {
    /// Makes the request, and returns its answer.
    pub fn ask<T: DeserializeOwned>(&self) -> Result<T> {
        let request = serde_json::to_vec(self).or_failed("failed to write a request")?;
        let answer = crate::engine::exchange(&request).or_failed("no supervisor answers")?;
        let answer: Result<T, String> =
            serde_json::from_slice(&answer).or_failed("failed to read the supervisor's answer")?;
        answer.map_err(Error::failed)
    }
}
