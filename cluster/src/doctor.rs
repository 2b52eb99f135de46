//! Tests which features this machine allows, and suggests remedies for the rest.
//!
//! Each trial runs in its own process with a time limit, and uses the same code as a real run.
//! Trials change nothing on the machine and print nothing.

use std::io::Read;
use std::process::{ChildStderr, Stdio};
use std::time::Duration;

use faults::Unavailable;
use serde::Serialize;

use crate::disk;
use crate::mode::Mode;
use crate::process::stage::{SUBCOMMAND, own_name, stage_command};
use crate::process::watched::{Watched, with_output};
use crate::sandbox::Sandbox;
use advice::{Facts, Topic};
use basics::{Context, Error, Result};
use tracing::debug;

mod advice;
pub(crate) mod trials;

/// How long one trial may take.
const TRIAL_LIMIT: Duration = Duration::from_secs(10);

/// The maximum length of a trial's error message.
const CAUSE_BYTES_MAX: u64 = 4 << 10;

/// A feature that the machine may or may not allow.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Ability {
    /// The feature's name.
    pub name: &'static str,
    /// The functionality that requires it.
    pub needed_for: &'static str,
    /// Whether its trial succeeded.
    pub available: bool,
    /// The error, if the trial failed.
    pub cause: Option<String>,
    /// The suggested fix, if the trial failed.
    pub remedy: Option<String>,
}

struct Trial {
    /// The name of the hidden trial that is run.
    id: &'static str,
    name: &'static str,
    needed_for: &'static str,
    topic: Topic,
}

const SANDBOX_TRIAL: Trial = Trial {
    id: trials::SWITCH,
    name: "sandbox",
    needed_for: "everything at once: partitions, and a cluster that cannot leak",
    topic: Topic::Namespaces,
};

const CLOCK_TRIAL: Trial = Trial {
    id: trials::CLOCK,
    name: "ptrace of a child, and another time for it",
    needed_for: "clock faults",
    topic: Topic::Ptrace,
};

const BOOT_TRIAL: Trial = Trial {
    id: trials::BOOT,
    name: "time namespace",
    needed_for: "the fault reboot",
    topic: Topic::Namespaces,
};

const CGROUP_TRIAL: Trial = Trial {
    id: trials::CGROUP,
    name: "cgroups, v2 or v1",
    needed_for: "limits of CPU and memory by the kernel; else by signals and resource limits",
    topic: Topic::Cgroup,
};

const RELAY_TRIAL: Trial = Trial {
    id: trials::RELAY,
    name: "seccomp listener and TCP relay",
    needed_for: "partitions, delays, resets and refusals without the sandbox",
    topic: Topic::Relay,
};

const DETERMINISTIC_TRIAL: Trial = Trial {
    id: trials::DETERMINISTIC,
    name: "ptrace and seccomp in a sandbox, on x86-64",
    needed_for: "--deterministic",
    topic: Topic::Ptrace,
};

const TRIALS: [Trial; 10] = [
    Trial {
        id: trials::USER,
        name: "user namespace",
        needed_for: "the sandbox without root",
        topic: Topic::Namespaces,
    },
    Trial {
        id: trials::PROC,
        name: "PID and mount namespaces with a fresh /proc",
        needed_for: "the sandbox: nothing is left behind, whatever dies",
        topic: Topic::Proc,
    },
    Trial {
        id: trials::NETWORK,
        name: "network namespace",
        needed_for: "the sandbox: a network of its own for every node",
        topic: Topic::Namespaces,
    },
    Trial {
        id: trials::SWITCH,
        name: "virtual cables and packet switch",
        needed_for: "partitions and packet faults",
        topic: Topic::Namespaces,
    },
    CLOCK_TRIAL,
    BOOT_TRIAL,
    Trial {
        id: trials::FUSE,
        name: "FUSE file system in a mount namespace",
        needed_for: "disk faults: power loss, torn writes, I/O errors, crash points",
        topic: Topic::Device("/dev/fuse"),
    },
    Trial {
        id: trials::RESET,
        name: "end of TCP connections from outside (sock_diag)",
        needed_for: "the fault reset-connections",
        topic: Topic::SockDiag,
    },
    Trial {
        id: trials::BRIDGE,
        name: "bridge with nf_tables (program nft)",
        needed_for: "the network's other back end, --network bridge",
        topic: Topic::Nft,
    },
    CGROUP_TRIAL,
];

/// Runs all trials and returns their results, with a cause and a remedy for each failure.
pub fn examine() -> Vec<Ability> {
    let facts = Facts::of_this_machine();
    let mut abilities = vec![SANDBOX_TRIAL.ability(in_sandbox(&SANDBOX_TRIAL), &facts)];
    let others = TRIALS
        .iter()
        .map(|trial| trial.ability(in_own_process(trial), &facts));
    abilities.extend(others);
    abilities.push(DETERMINISTIC_TRIAL.ability(in_sandbox(&DETERMINISTIC_TRIAL), &facts));
    abilities.push(RELAY_TRIAL.ability(in_own_process(&RELAY_TRIAL), &facts));
    abilities
}

impl Mode {
    /// Tries to create a sandbox. If that fails, returns the plain mode and the reason.
    pub fn detect() -> (Mode, Option<Unavailable>) {
        match in_sandbox(&SANDBOX_TRIAL) {
            Ok(()) => (Mode::Sandbox, None),
            Err(cause) => (Mode::Plain, Some(SANDBOX_TRIAL.topic.unavailable(&cause))),
        }
    }
}

/// Returns why plain mode has no network faults on a machine where the relay's trial fails.
pub(crate) fn without_relay(failure: &Error) -> Unavailable {
    let cause = format!("plain mode needs a relay for it, which this machine refuses: {failure}");
    RELAY_TRIAL.topic.unavailable(&cause)
}

/// Tries to change the clocks of a process.
pub(crate) fn try_clocks() -> Result<(), Unavailable> {
    in_own_process(&CLOCK_TRIAL).map_err(|cause| CLOCK_TRIAL.topic.unavailable(&cause))
}

/// Tries to give a process its own time namespace.
pub(crate) fn try_boots() -> Result<(), Unavailable> {
    in_own_process(&BOOT_TRIAL).map_err(|cause| {
        let mut why = BOOT_TRIAL.topic.unavailable(&cause);
        why.remedy
            .insert_str(0, "a kernel with CONFIG_TIME_NS=y (Linux 5.6 or later); ");
        why
    })
}

/// Tries to limit processes by cgroups.
pub(crate) fn try_cgroups() -> Result<(), Unavailable> {
    in_own_process(&CGROUP_TRIAL).map_err(|cause| CGROUP_TRIAL.topic.unavailable(&cause))
}

/// Tries to serve and mount a disk.
pub(crate) fn try_disks() -> Result<(), Unavailable> {
    disk::mount::try_device()
        .map_err(|cause| Topic::Device(disk::mount::DEVICE).unavailable(&cause))
}

impl Trial {
    fn ability(&self, outcome: Result<()>, facts: &Facts) -> Ability {
        let cause = outcome.err().map(String::from);
        Ability {
            name: self.name,
            needed_for: self.needed_for,
            available: cause.is_none(),
            remedy: cause.is_some().then(|| self.topic.advice(facts)),
            cause,
        }
    }
}

/// Runs a trial as the controller of a sandbox. The error is the trial's message.
fn in_sandbox(trial: &Trial) -> Result<()> {
    debug!(trial = trial.id, "trying in a sandbox");
    let args = [SUBCOMMAND, "trial", trial.id].map(Into::into);
    let child = Sandbox::new(args)
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .enter()?;
    outcome(&child.first, child.stderr)
}

/// Runs a trial in its own process. The error is the trial's message.
fn in_own_process(trial: &Trial) -> Result<()> {
    debug!(trial = trial.id, "trying");
    let mut command = stage_command("trial").or_failed("cannot start the trial")?;
    command
        .arg(trial.id)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::piped());
    let name = format!("trial {}", trial.id);
    let (process, (_, stderr)) = Watched::spawn(name, || with_output(command), |_| {})
        .or_failed("cannot start the trial")?;
    outcome(&process, stderr)
}

/// Waits for a trial to exit. If it failed, returns its standard error as the error.
fn outcome(process: &Watched, stderr: Option<ChildStderr>) -> Result<()> {
    let Some(status) = process.wait_within(TRIAL_LIMIT) else {
        // The signal fails harmlessly if the trial has just exited.
        let _ = process.signal(nix::sys::signal::Signal::SIGKILL);
        return Err(Error::failed(format!("no answer within {TRIAL_LIMIT:?}")));
    };
    if status.success() {
        return Ok(());
    }
    let mut message = Vec::new();
    if let Some(stderr) = stderr {
        // Treat a read error as the end of the message.
        let _ = stderr.take(CAUSE_BYTES_MAX).read_to_end(&mut message);
    }
    let message = String::from_utf8_lossy(&message);
    // Strip the program name that prefixes the message.
    let name = own_name().to_string_lossy().into_owned() + ": ";
    match message.trim().trim_start_matches(&name) {
        "" => Err(Error::failed(format!("the trial ended with {status}"))),
        message => Err(Error::failed(message)),
    }
}
