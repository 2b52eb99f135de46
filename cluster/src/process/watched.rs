//! A child process that is waited for by the thread that spawned it.
//!
//! That thread lives as long as the child, so PR_SET_PDEATHSIG ties the child to the whole process.
//! Signals never go to a reused pid, because reaping and signalling take the same lock.

use std::io;
use std::process::{Child, ChildStderr, ChildStdout, Command, ExitStatus};
use std::sync::Arc;
use std::sync::mpsc::sync_channel;
use std::thread;
use std::time::Duration;

use nix::errno::Errno;
use nix::sys::signal::{Signal, kill};
use nix::sys::wait::{Id, WaitPidFlag, waitid};
use nix::unistd::Pid;
use parking_lot::{Condvar, Mutex};

use crate::process::init::pid_of;

/// A child process, running or exited.
#[derive(Debug, Clone)]
pub(crate) struct Watched {
    pid: Pid,
    end: Arc<End>,
}

/// A child's output, where it was piped.
pub(crate) type Output = (Option<ChildStdout>, Option<ChildStderr>);

/// Starts a command and takes its output.
pub(crate) fn with_output(mut command: Command) -> io::Result<(Child, Output)> {
    let mut child = command.spawn()?;
    let output = (child.stdout.take(), child.stderr.take());
    Ok((child, output))
}

#[derive(Debug, Default)]
struct End {
    status: Mutex<Option<ExitStatus>>,
    ended: Condvar,
}

impl Watched {
    /// Runs `start` on a new thread, which calls `on_end` once the child is reaped. Also returns
    /// the extra value from `start`. During `start` the child is visible in /proc, even if it exits
    /// at once.
    pub(crate) fn spawn<T: Send + 'static>(
        thread_name: String,
        start: impl FnOnce() -> io::Result<(Child, T)> + Send + 'static,
        on_end: impl FnOnce(ExitStatus) + Send + 'static,
    ) -> io::Result<(Self, T)> {
        let end = Arc::new(End::default());
        let (started, answer) = sync_channel(1);
        let shared = Arc::clone(&end);
        thread::Builder::new().name(thread_name).spawn(move || {
            let (mut child, found) = match start() {
                Ok(started) => started,
                Err(error) => return drop(started.send(Err(error))),
            };
            let pid = pid_of(&child);
            // Reap the child even if the receiver is gone.
            let _ = started.send(Ok((pid, found)));
            on_end(shared.await_end(pid, &mut child));
        })?;
        let (pid, found) = answer
            .recv()
            .map_err(|_| io::Error::other("the thread that starts processes died"))??;
        Ok((Self { pid, end }, found))
    }

    pub(crate) fn pid(&self) -> Pid {
        self.pid
    }

    /// Sends a signal. Returns `false` if the child has exited.
    pub(crate) fn signal(&self, signal: Signal) -> nix::Result<bool> {
        let status = self.end.status.lock();
        if status.is_some() {
            return Ok(false);
        }
        kill(self.pid, signal).map(|()| true)
    }

    /// Returns the exit status, if the child has exited.
    pub(crate) fn status(&self) -> Option<ExitStatus> {
        *self.end.status.lock()
    }

    /// Waits until the child has exited and is reaped.
    pub(crate) fn wait(&self) -> ExitStatus {
        let mut status = self.end.status.lock();
        loop {
            if let Some(status) = *status {
                return status;
            }
            self.end.ended.wait(&mut status);
        }
    }

    /// Like `wait`, but returns `None` after `limit`.
    pub(crate) fn wait_within(&self, limit: Duration) -> Option<ExitStatus> {
        let mut status = self.end.status.lock();
        let is_running = |status: &mut Option<_>| status.is_none();
        self.end
            .ended
            .wait_while_for(&mut status, is_running, limit);
        *status
    }
}

impl End {
    fn await_end(&self, pid: Pid, child: &mut Child) -> ExitStatus {
        let without_reaping = WaitPidFlag::WEXITED | WaitPidFlag::WNOWAIT;
        while waitid(Id::Pid(pid), without_reaping) == Err(Errno::EINTR) {}
        let mut status = self.status.lock();
        // Cannot fail: the child exists, is ours, and is reaped nowhere else.
        let how = child.wait().unwrap_or_default();
        *status = Some(how);
        self.ended.notify_all();
        how
    }
}
