//! Runs the controller in its own namespaces, so that nothing can leak.
//!
//! ```text
//! parent ──► unshared ──► init (PID 1) ──► controller ──► node inits ──► nodes
//! terminal   namespaces   /proc, lo, reaps
//! ```
//!
//! The first four are this program's own executable. The parent stays outside with the terminal.
//! When any process in the chain dies, for any reason, everything to its right dies:
//!
//! * Each process up to the init is tied to its parent (`lifeline`).
//! * The init exits when the controller exits.
//! * The kernel kills the whole PID namespace when its init exits.
//!
//! Interfaces and mounts vanish with their namespaces. Cgroups do not, so where they are available
//! a janitor outside the chain waits for it to exit and removes them.

use std::ffi::OsString;
use std::io;
use std::process::{ChildStderr, ChildStdout, ExitStatus, Stdio};

use nix::sys::signal::Signal;

use crate::error::SystemCall;
use crate::limits::janitor::Janitor;
use crate::process::lifeline::Lifeline;
use crate::process::stage::stage_command;
use crate::process::watched::{Watched, with_output};

pub(crate) mod stages;

/// The exit code when the sandbox could not be made; the reason is on standard error.
pub const SETUP_FAILED: u8 = 125;

/// A builder for a sandbox and its controller.
#[derive(Debug)]
pub struct Sandbox {
    args: Vec<OsString>,
    env: Vec<(String, String)>,
    stdout: Stdio,
    stderr: Stdio,
}

/// A running sandbox. It survives being dropped, but dies with this process.
#[derive(Debug)]
pub struct SandboxChild {
    /// The controller's standard output, where it was piped.
    pub stdout: Option<ChildStdout>,
    /// The controller's standard error, where it was piped.
    pub stderr: Option<ChildStderr>,
    pub(crate) first: Watched,
    _lifeline: Lifeline,
}

impl Sandbox {
    /// Configures a sandbox that runs this executable with `args` (without a program name). It
    /// inherits this process's standard output and error.
    pub fn new(args: impl IntoIterator<Item = OsString>) -> Self {
        Self {
            args: args.into_iter().collect(),
            env: Vec::new(),
            stdout: Stdio::inherit(),
            stderr: Stdio::inherit(),
        }
    }

    /// Adds variables to the controller's environment.
    #[must_use]
    pub fn env(mut self, variables: impl IntoIterator<Item = (String, String)>) -> Self {
        self.env.extend(variables);
        self
    }

    /// Where standard output goes.
    #[must_use]
    pub fn stdout(mut self, stdout: Stdio) -> Self {
        self.stdout = stdout;
        self
    }

    /// Where standard error goes.
    #[must_use]
    pub fn stderr(mut self, stderr: Stdio) -> Self {
        self.stderr = stderr;
        self
    }

    /// Starts the sandbox. The controller inherits the working directory and environment. Its
    /// standard input is empty.
    ///
    /// Ctrl-C reaches the parent and the controller, which share a process group. It does not
    /// affect the stages between them or the nodes. If it kills the parent, everything dies. To let
    /// the controller handle it, ignore SIGINT while waiting.
    pub fn enter(self) -> Result<SandboxChild, SandboxError> {
        let lifeline = Lifeline::new()?;
        let mut command = stage_command("sandbox").map_err(SandboxError::Start)?;
        command
            .arg(lifeline.child_fd().to_string())
            .args(&self.args)
            .envs(self.env)
            .stdin(Stdio::null())
            .stdout(self.stdout)
            .stderr(self.stderr);
        lifeline.attach(&mut command);
        let janitor = Janitor::start();
        if let Some(janitor) = &janitor {
            janitor.pass_token(&mut command);
        }
        // Keep the janitor waiting until the sandbox has exited.
        let on_end = |_| drop(janitor);
        let (first, (stdout, stderr)) =
            Watched::spawn("sandbox".into(), || with_output(command), on_end)
                .map_err(SandboxError::Start)?;
        Ok(SandboxChild {
            stdout,
            stderr,
            first,
            _lifeline: lifeline,
        })
    }
}

impl SandboxChild {
    /// Returns the pid of the outermost stage. Everything inside dies with it.
    pub fn pid(&self) -> u32 {
        self.first.pid().as_raw().unsigned_abs()
    }

    /// Waits for the controller and returns its exit status. Death by a signal is reported as 128 +
    /// the signal's number.
    pub fn wait(&self) -> ExitStatus {
        self.first.wait()
    }

    /// Returns the exit status, if the controller has exited.
    pub fn try_wait(&self) -> Option<ExitStatus> {
        self.first.status()
    }

    /// Kills everything inside immediately.
    pub fn kill(&self) -> Result<(), SandboxError> {
        self.first
            .signal(Signal::SIGKILL)
            .map(|_| ())
            .map_err(|error| SandboxError::Start(io::Error::from(error)))
    }
}

/// Why a sandbox could not be started.
#[derive(Debug, thiserror::Error)]
pub enum SandboxError {
    /// A system call failed in this process.
    #[error("cannot start the sandbox: {0}")]
    Prepare(#[from] SystemCall),
    /// The first stage could not be started or signalled.
    #[error("cannot start the sandbox's first process: {0}")]
    Start(io::Error),
}

impl From<SandboxError> for basics::Error {
    fn from(error: SandboxError) -> Self {
        basics::Error::failed(error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Regression test: a test binary that requested a sandbox re-executed itself forever.
    #[test]
    fn a_program_without_hidden_stages_is_not_re_executed() {
        let error = Sandbox::new([])
            .enter()
            .map(drop)
            .expect_err("no call in a test's main");
        assert!(
            error.to_string().contains("cluster::hidden::run"),
            "{error}"
        );
        let (mode, why) = crate::Mode::detect();
        assert_eq!(mode, crate::Mode::Plain);
        assert!(why.is_some_and(|why| why.cause.contains("cluster::hidden::run")));
    }
}
