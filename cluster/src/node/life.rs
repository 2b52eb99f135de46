//! One life of a node, from its start to its exit.

use std::io;
use std::os::unix::net::UnixStream;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::mpsc::Receiver;
use std::thread;
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;
use nix::unistd::Pid;

use super::log::Logs;
use crate::clock::NodeClocks;
use crate::disk::NodeDisk;
use crate::limits::NodeLimits;
use crate::limits::cpu::Governor;
use crate::limits::gate::Gate;
use crate::process::lifeline::Lifeline;
use crate::process::orders::{Order, Orders};
use crate::process::scope::{Process, Scope};
use crate::process::watched::Watched;

/// How long the processes of a killed node may take to exit.
pub(super) const KILL_LIMIT: Duration = Duration::from_secs(10);

/// How long a program started with `Begin::Stopped` may take to reach its stop.
const BEGIN_LIMIT: Duration = Duration::from_secs(5);

/// The polling interval while waiting for that.
const BEGIN_POLL: Duration = Duration::from_micros(500);

/// How long the watcher thread may take to report an unexpected exit.
const REPORT_LIMIT: Duration = Duration::from_secs(2);

/// How long a newly started node's program may take to appear.
pub(super) const PROGRAM_LIMIT: Duration = Duration::from_secs(1);

/// The polling interval while waiting for a new node's program to appear.
pub(super) const PROGRAM_POLL: Duration = Duration::from_millis(1);

/// Waits until an init has started all its programs, or has exited, and returns the processes below
/// it.
///
/// Before that, a pause or a limit would miss the later programs, and the init could miss a
/// SIGTERM. Worse, a process that is stopped between fork and exec blocks the init, which then no
/// longer obeys a request to kill it.
pub(super) fn await_programs(
    init: &Watched,
    orders: &Orders,
    scope: &Scope,
) -> io::Result<Vec<Process>> {
    use io::ErrorKind::{BrokenPipe, ConnectionReset, UnexpectedEof};
    // The init answers no order until its programs run, and closes the line by exiting.
    match orders.give(init, Order::Find, 0) {
        Err(error) if !matches!(error.kind(), BrokenPipe | ConnectionReset | UnexpectedEof) => {
            let why = format!("its init does not answer: {error}");
            Err(io::Error::new(error.kind(), why))
        }
        _ => scope.processes(),
    }
}

/// One run of a node's init and programs, from start to exit.
pub(super) struct Life {
    pub init: Watched,
    /// The number of programs, excluding their descendants.
    pub programs: usize,
    pub orders: Orders,
    pub scope: Scope,
    pub logs: Logs,
    pub is_end_expected: Arc<AtomicBool>,
    pub gate: Arc<Gate>,
    /// Enforces the CPU limit, if there is one.
    pub governor: Option<Governor>,
    /// Closed once any unexpected exit has been reported.
    pub reported: Receiver<()>,
    pub _lifeline: Lifeline,
    /// Keeps the init's [listener](super::held_calls::serve) open until its programs are gone.
    pub _deposit: UnixStream,
}

impl Life {
    /// See [`await_programs`].
    pub(crate) fn await_programs(&self) -> io::Result<Vec<Process>> {
        await_programs(&self.init, &self.orders, &self.scope)
    }

    /// Returns the pids of the init's descendants.
    pub(crate) fn pids(&self) -> io::Result<Vec<Pid>> {
        let processes = self.scope.processes()?;
        Ok(processes.iter().map(|process| process.pid).collect())
    }

    /// Patches the clocks of programs that are stopped at exec, then resumes them.
    pub(crate) fn patch_clocks_and_resume(&self, clocks: &mut NodeClocks) -> io::Result<()> {
        let deadline = Instant::now() + BEGIN_LIMIT;
        while self.init.status().is_none() {
            let processes = self.scope.processes()?;
            let stopped = processes.iter().filter(|process| process.state == 'T');
            if stopped.count() >= self.programs {
                break;
            }
            if Instant::now() > deadline {
                let why = format!("the program did not start within {BEGIN_LIMIT:?}");
                return Err(io::Error::new(io::ErrorKind::TimedOut, why));
            }
            thread::sleep(BEGIN_POLL);
        }
        let kept = clocks.patch_new_processes(|| self.pids());
        // Resume even if patching failed.
        self.scope.resume_all()?;
        kept?;
        match clocks.missed() {
            missed if missed.is_empty() => Ok(()),
            missed => Err(io::Error::other(missed.join("; "))),
        }
    }

    /// Waits until any unexpected exit has been reported, so that the report precedes the next
    /// action on the node.
    pub(crate) fn await_report(&self) {
        // Nothing is ever sent. The wait returns when the sender is dropped.
        let _ = self.reported.recv_timeout(REPORT_LIMIT);
    }

    /// Starts a governor if the node has a CPU limit.
    pub(crate) fn govern(&mut self, limits: &NodeLimits) -> io::Result<()> {
        self.governor = match limits.cpu() {
            Some(cpu) => {
                let (init, scope) = (self.init.clone(), self.scope.clone());
                Some(cpu.govern(init, scope, Arc::clone(&self.gate))?)
            }
            None => None,
        };
        Ok(())
    }

    /// Kills the init and its descendants, and waits until the init is reaped.
    pub(crate) fn end(&self, disk: Option<&NodeDisk>) -> io::Result<()> {
        // When the init of a PID namespace dies, the kernel kills the rest. A plain init kills them
        // itself on SIGHUP.
        let signal = match self.scope {
            Scope::PidNamespace { .. } => Signal::SIGKILL,
            Scope::Descendants { .. } | Scope::Program { .. } => Signal::SIGHUP,
        };
        if let Some(disk) = disk {
            // A process blocked on the disk cannot exit until it gets a reply, and must not run
            // after that reply.
            self.scope.sigkill_all()?;
            self.init.signal(signal)?;
            disk.fail_blocked_requests();
        } else {
            self.init.signal(signal)?;
        }
        if self.init.wait_within(KILL_LIMIT).is_some() {
            return Ok(());
        }
        self.init.signal(Signal::SIGKILL)?;
        let why = format!("its init did not end within {KILL_LIMIT:?}");
        Err(io::Error::new(io::ErrorKind::TimedOut, why))
    }
}
