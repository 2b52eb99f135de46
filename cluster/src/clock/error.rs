//! Why a process's clock could not be changed or read.

use std::time::Duration;

use basics::Error;
use nix::unistd::Pid;

use crate::error::SystemCall;

/// The time limit for a session to stop a process and work on it. It is generous because a thread
/// may wait long for a CPU on an overloaded machine.
pub(super) const LIMIT: Duration = Duration::from_secs(10);

/// Why a process's clock could not be changed or read.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ClockError {
    /// The process has exited or executed another program.
    #[error("process {0} has ended or runs another program")]
    Ended(Pid),
    /// Only one process at a time can trace another.
    #[error("process {pid} is traced by process {tracer} already")]
    Traced { pid: Pid, tracer: i32 },
    /// The kernel denied ptrace access.
    #[error("the kernel refuses ptrace of process {pid}: {error}")]
    Refused { pid: Pid, error: nix::errno::Errno },
    /// The process did not stop in time, or not at a point where it can be patched.
    #[error("process {pid} {what} within {limit_ms} ms")]
    Stuck {
        pid: Pid,
        what: &'static str,
        limit_ms: u128,
    },
    /// The vDSO is missing or cannot be patched.
    #[error("the time functions of process {pid} cannot be redirected: {problem}")]
    Vdso { pid: Pid, problem: String },
    /// A system call failed, either our own or one injected into the process.
    #[error("{call} (process {pid})")]
    Call { pid: Pid, call: SystemCall },
}

impl ClockError {
    pub(crate) fn stuck(pid: Pid, what: &'static str) -> Self {
        let limit_ms = LIMIT.as_millis();
        ClockError::Stuck {
            pid,
            what,
            limit_ms,
        }
    }

    pub(crate) fn vdso(pid: Pid, problem: impl ToString) -> Self {
        let problem = problem.to_string();
        ClockError::Vdso { pid, problem }
    }

    pub(crate) fn call(pid: Pid, action: &str, error: nix::errno::Errno) -> Self {
        if error == nix::errno::Errno::ESRCH {
            return ClockError::Ended(pid);
        }
        let call = SystemCall::new(action, error);
        ClockError::Call { pid, call }
    }

    pub(crate) fn io(pid: Pid, action: &str, error: &std::io::Error) -> Self {
        // The read hit end of file, so the address space is gone.
        let Some(errno) = error.raw_os_error() else {
            return ClockError::Ended(pid);
        };
        match nix::errno::Errno::from_raw(errno) {
            nix::errno::Errno::ENOENT => ClockError::Ended(pid),
            nix::errno::Errno::EACCES if !has_memory(pid) => ClockError::Ended(pid),
            nix::errno::Errno::EACCES => ClockError::Refused {
                pid,
                error: nix::errno::Errno::EACCES,
            },
            errno => Self::call(pid, action, errno),
        }
    }
}

impl From<ClockError> for Error {
    fn from(error: ClockError) -> Self {
        let failed = Error::failed(&error);
        match error {
            ClockError::Traced { .. } => failed.with_hint("end that debugger or strace"),
            ClockError::Refused { .. } => {
                failed.with_hint("`whitewater doctor` says what forbids it")
            }
            ClockError::Stuck { .. } => failed.with_hint("is it in a frozen cgroup?"),
            ClockError::Ended(_) | ClockError::Vdso { .. } | ClockError::Call { .. } => failed,
        }
    }
}

/// Returns whether a process still has an address space. An exiting process has none, and its files
/// in /proc then belong to another user.
fn has_memory(pid: Pid) -> bool {
    let statm = procfs::process::Process::new(pid.as_raw()).and_then(|it| it.statm());
    statm.is_ok_and(|pages| pages.size > 0)
}
