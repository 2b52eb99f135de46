//! The interface between faults and the cluster. The cluster implements these traits.

mod administration;
mod disks;
#[cfg(test)]
pub(crate) mod fake;
mod files;
mod network;

use std::net::Ipv4Addr;
use std::sync::Arc;

use histories::Value;
use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

use crate::evidence::FailpointHit;
use crate::names::by_name;
pub use administration::{
    Commands, Job, JoinOrder, Membership, Part, Purpose, Replacements, no_commands, no_replacements,
};
pub use disks::{Crash, Damage, DiskModel, DiskRule, Disks, Spot};
pub use files::{Census, FileAccess, FileOperation, Harm, Reordering, Trap};
pub use network::{
    Checksums, CountedCuts, Delays, Distribution, Link, Network, NetworkAbility, Rule, RuleCounts,
    Treatment,
};

/// The name of a node, or of another port of the network such as [`CLIENTS`].
pub type Name = Arc<str>;

/// The name of the port through which every client reaches the nodes.
pub const CLIENTS: &str = "clients";

/// A running cluster, as faults see it. Every call blocks until it completes or times out.
pub trait Target: Send + Sync {
    /// The nodes, in order.
    fn nodes(&self) -> Vec<Name>;

    /// Sends SIGKILL to every process of the node and waits for them to exit. It is not an error if
    /// the node is not running.
    ///
    /// Returns evidence in which every integer is the pid of a killed process:
    /// `{"gone" [412 413]}`. It has no pids if nothing was running.
    fn kill(&self, node: &str) -> Result<Value, TargetError>;

    /// Sends SIGTERM to the node's program, waits up to `grace_ms` for all its processes to exit,
    /// and sends SIGKILL to the rest. It is not an error if the node is not running.
    ///
    /// Returns the pids, the signal and the time taken as evidence:
    /// `{"gone" [412], "by" "SIGTERM", "took_ms" 3}`. The signal is `SIGKILL` after a timeout.
    fn terminate(&self, node: &str, grace_ms: u64) -> Result<Value, TargetError>;

    /// Starts a node on its existing data, without waiting for it to serve. It is not an error if
    /// the node is already running. Returns details of the new process, such as its pid.
    fn start(&self, node: &str) -> Result<Value, TargetError>;

    /// Gives the node's program this variable at every later start. An empty value takes that back.
    fn set_variable(&self, node: &str, name: &str, _value: &str) -> Result<(), TargetError> {
        Err(TargetError(format!("cannot give {node} a variable {name}")))
    }

    /// Stops every process of the node by SIGSTOP.
    ///
    /// Returns evidence in which every string is a process state that the kernel reports
    /// afterwards: `[{"pid" 412, "state" "T"}]`. If the node is not running, returns no states or
    /// an error.
    fn pause(&self, node: &str) -> Result<Value, TargetError>;

    /// Sends SIGCONT to every process of the node. It is not an error if the node is running or
    /// dead.
    fn resume(&self, node: &str) -> Result<Value, TargetError>;

    /// Acts on one named program of a node, with the processes that still descend from it. The
    /// evidence is that of the same action on a node. A program that does not run gives none.
    fn on_program(
        &self,
        node: &str,
        program: &str,
        _: ProgramAction,
    ) -> Result<Value, TargetError> {
        Err(TargetError(format!("{node} has no program {program}")))
    }

    /// Returns the network interface, or the reason it is unavailable.
    fn network(&self) -> Result<&dyn Network, Unavailable>;

    /// Returns the clock interface, or the reason it is unavailable.
    fn clocks(&self) -> Result<&dyn Clocks, Unavailable>;

    /// Returns the disk interface, or the reason it is unavailable.
    fn disks(&self) -> Result<&dyn Disks, Unavailable>;

    /// Returns the system's membership interface, or the reason it is unavailable.
    fn membership(&self) -> Result<&dyn Membership, Unavailable>;

    /// Returns the interface that empties nodes, or the reason it is unavailable.
    fn replacements(&self) -> Result<&dyn Replacements, Unavailable> {
        Err(no_replacements())
    }

    /// Returns the reboot interface, or the reason it is unavailable.
    fn boots(&self) -> Result<&dyn Boots, Unavailable>;

    /// Returns the system's administrative commands, or the reason they are unavailable.
    fn commands(&self) -> Result<&dyn Commands, Unavailable> {
        Err(no_commands())
    }

    /// Returns the system's failpoints, or the reason they are unavailable.
    fn failpoints(&self) -> Result<&dyn Failpoints, Unavailable> {
        Err(no_failpoints())
    }

    /// Returns the program versions that nodes can run, or the reason there is only one.
    fn versions(&self) -> Result<&dyn Versions, Unavailable> {
        Err(no_versions())
    }

    /// Returns the nodes' name service, or the reason faults cannot reach it.
    fn names(&self) -> Result<&dyn Names, Unavailable> {
        Err(no_names())
    }

    /// Returns the scheduler of the nodes' threads, or the reason faults cannot reach it.
    fn threads(&self) -> Result<&dyn Threads, Unavailable> {
        Err(no_threads())
    }

    /// Returns the resource limit interface, or the reason it is unavailable.
    fn limits(&self) -> Result<&dyn Limits, Unavailable>;
}

/// What can be done to one program of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "as the methods of `Target`")]
pub enum ProgramAction {
    Kill,
    Start,
    Pause,
    Resume,
}

/// A class of clocks of a process.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr,
)]
#[strum(serialize_all = "kebab-case")]
pub enum Clock {
    /// The time of day: `CLOCK_REALTIME` and its relatives, `gettimeofday`, `time`.
    #[default]
    Realtime,
    /// Elapsed time: `CLOCK_MONOTONIC` and its relatives, `CLOCK_BOOTTIME` among them.
    Monotonic,
}
by_name!(Clock, "clock");

/// One way in which a clock is wrong. Several at once add up.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Distortion {
    /// The clock is off by a fixed amount.
    Offset {
        /// Milliseconds ahead, or behind if negative.
        ms: i64,
    },
    /// The clock runs fast or slow.
    Drift {
        /// Microseconds gained per second, or lost if negative.
        ppm: i64,
    },
    /// The clock is stopped.
    Freeze,
    /// The clock is offset in the first half of each period and correct in the second. If there are
    /// several strobes, only the last applies.
    Strobe {
        /// How far ahead, in milliseconds; behind if negative.
        offset_ms: i64,
        /// The whole period, in microseconds.
        period_us: u64,
    },
}

/// The clocks of the nodes' processes.
pub trait Clocks {
    /// Replaces the distortions of this clock for all current and future processes of the node. An
    /// empty list restores the true time. A distortion whose fault ID was already active continues.
    ///
    /// Returns evidence for each changed process, from that process's own clock readings: the
    /// offset from true time before and after, the measurement error, and how long the process was
    /// suspended: `{"processes" [{"pid" 412, "before_us" 0, "after_us" 5000000, "within_us" 31,
    /// "held_us" 402}]}`. Processes started since the previous change are under `"started_since"`.
    fn set_distortions(
        &self,
        node: &str,
        clock: Clock,
        distortions: &[(u64, Distortion)],
    ) -> Result<Value, TargetError>;
}

/// Simulated reboots of the nodes' machines.
pub trait Boots {
    /// Starts a node on its existing data, as if its machine had been up for `uptime_ms`. Its
    /// `CLOCK_MONOTONIC` and `CLOCK_BOOTTIME` start at that value and continue across later
    /// restarts. Does nothing if the node is running.
    ///
    /// Returns as evidence the uptime that the program sees and the time since the start began:
    /// `{"init" 411, "uptime_ms" 5003, "passed_ms" 4}`.
    fn start_booted(&self, node: &str, uptime_ms: u64) -> Result<Value, TargetError>;
}

/// A resource that can be limited for a node's processes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Resource {
    /// Percent of one CPU, shared by all processes of the node. Processes started later are limited
    /// from their first instruction.
    CpuPercent,
    /// KiB of memory beyond the node's usage when the limit is set. It applies only to existing
    /// processes and their descendants.
    SpareMemoryKib,
    /// File descriptors per process beyond those open when the limit is set. It applies only to
    /// existing processes and their descendants.
    SpareFiles,
}

/// Resource limits for the nodes' processes.
pub trait Limits {
    /// Replaces the node's limit for a resource. `None` removes the limit. Setting the current
    /// amount again changes nothing.
    fn limit(
        &self,
        node: &str,
        resource: Resource,
        amount: Option<u64>,
    ) -> Result<LimitShown, TargetError>;
}

/// The observations made when a limit is changed.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct LimitShown {
    /// The mechanism that enforces the limit, and the measured usage.
    pub evidence: Value,
    /// Whether the previous limit was seen to throttle, refuse or kill something.
    pub was_reached: bool,
    /// Whether the new limit is already exhausted.
    pub is_reached: bool,
}

/// A failed cluster operation. The message names the operation, its target and the cause.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{0}")]
pub struct TargetError(pub String);

/// The reason a kind of fault cannot be injected here, with a remedy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{cause} (hint: {remedy})")]
pub struct Unavailable {
    /// The missing requirement.
    pub cause: String,
    /// How to meet the requirement.
    pub remedy: String,
}

impl From<Unavailable> for TargetError {
    fn from(why: Unavailable) -> Self {
        TargetError(why.to_string())
    }
}

impl From<Unavailable> for basics::Error {
    fn from(why: Unavailable) -> Self {
        basics::Error::failed(why.cause).with_hint(why.remedy)
    }
}

impl From<basics::Error> for TargetError {
    fn from(error: basics::Error) -> Self {
        TargetError(error.to_string())
    }
}

impl From<TargetError> for basics::Error {
    fn from(error: TargetError) -> Self {
        basics::Error::failed(error)
    }
}

/// What a failpoint is to do, once.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Arming {
    /// The point's name.
    pub point: String,
    /// The pass at which it acts, counting from 1.
    pub nth: u64,
    /// How long it sleeps, in milliseconds. `None` makes it panic.
    pub sleep_ms: Option<u64>,
}

/// The failpoints of the nodes. Each arming belongs to a node and a fault.
pub trait Failpoints {
    /// Returns the points' names, in order. There is at least one.
    fn points(&self) -> &[String];

    /// Returns the variable that arms a node as it should be now, if only a start can arm it.
    fn variable(&self, node: &str) -> Option<(&'static str, String)>;

    /// Arms a point. If this returns an error, the point may still be armed.
    fn arm(&self, node: &str, fault: u64, arming: &Arming) -> Result<(), TargetError>;

    /// Returns whether the point is known to have acted.
    fn has_fired(&self, node: &str, fault: u64) -> bool;

    /// Disarms the point. Returns `false` if a running process may still have it armed.
    fn disarm(&self, node: &str, fault: u64, can_answer: bool) -> bool;

    /// Returns what a disarmed point did, and forgets it. Returns `None` if it was not armed.
    fn take_hit(&self, node: &str, fault: u64) -> Option<FailpointHit>;
}

/// Returns the error for a system that declares no failpoints.
pub fn no_failpoints() -> Unavailable {
    Unavailable {
        cause: "the system's definition has no failpoints".into(),
        remedy: "add a table [failpoints] to it (see `whitewater docs inside`)".into(),
    }
}

/// The name service of the nodes.
pub trait Names {
    /// Makes the node's lookups of other nodes fail, until this fault restores them.
    fn fail_lookups(&self, node: &str, fault: u64) -> Result<(), TargetError>;

    /// Ends this fault's failures, and returns how many lookups it has failed. Those of other faults
    /// go on.
    fn restore_lookups(&self, node: &str, fault: u64) -> Result<u64, TargetError>;

    /// Checks that a node can have another address.
    fn can_move(&self) -> Result<(), Unavailable>;

    /// Gives a node that is down another address for good, and points its name there. Returns the
    /// old address, and the one that its machine uses now.
    fn move_node(&self, node: &str) -> Result<(Ipv4Addr, Ipv4Addr), TargetError>;
}

/// Returns the error for nodes whose names Whitewater does not serve.
pub fn no_names() -> Unavailable {
    Unavailable {
        cause: "Whitewater serves the nodes' names only in the sandbox".into(),
        remedy: "run without --plain, --hosts and --docker".into(),
    }
}

/// Where a thread is to be held.
#[derive(Debug, Clone, Default)]
pub struct Snare {
    /// In a deterministic run, how many system calls of the node pass before the one that is held.
    pub skip: u64,
    /// In any other run, the line or function. If it is unset, any of a sample of them will do.
    pub line: Option<String>,
    /// The seed of that sample.
    pub pick: u64,
    /// A line that runs within this time is passed over.
    pub after_ms: u64,
}

/// Holds single threads of the nodes back.
pub trait Threads {
    /// Holds the next thread that meets the snare.
    fn hold(&self, node: &str, fault: u64, snare: &Snare) -> Result<(), TargetError>;

    /// Returns whether one has.
    fn has_caught(&self, node: &str, fault: u64) -> bool;

    /// Lets it run on. Returns a [`HeldThread`](crate::evidence::HeldThread), or nil if there was none.
    fn release(&self, node: &str, fault: u64) -> Result<Value, TargetError>;
}

fn no_threads() -> Unavailable {
    Unavailable {
        cause: "Whitewater holds threads only in processes that it has started on this machine"
            .into(),
        remedy: "run without --hosts and --docker".into(),
    }
}

/// The versions of their program that nodes can run.
pub trait Versions {
    /// Returns the version names, oldest first. Nodes start on the oldest, and each upgrade moves
    /// to the next.
    fn names(&self) -> Vec<String>;

    /// Selects the version for future starts of this node. Running processes are not affected.
    fn choose(&self, node: &str, version: &str) -> Result<(), TargetError>;

    /// Waits up to `wait_ms` for the node to serve, then describes its running program.
    ///
    /// Returns the version, with the pid and program that the kernel reports:
    /// `{"version" "3.5.1", "pid" 412, "program" "/usr/bin/etcd"}`, or `nil` if the node is down.
    fn running(&self, node: &str, wait_ms: u64) -> Result<Value, TargetError>;
}

/// Returns the error for a system that has only one version.
pub fn no_versions() -> Unavailable {
    Unavailable {
        cause: "the nodes have one version of their program".into(),
        remedy: "name two or more, the oldest first: --binary OLD=FILE --binary NEW=FILE, or \
                 [versions] in the system's definition (see `whitewater docs upgrades`)"
            .into(),
    }
}
