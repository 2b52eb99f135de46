//! A child program driven through standard input and output, such as a node on pipes.
//!
//! It runs under its own init, which adopts its descendants. A kill or pause therefore reaches all
//! of them, and the init kills them when this process dies for any reason. This needs neither
//! namespaces nor privileges.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStderr, ChildStdin, ChildStdout, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use faults::Name;
use histories::Value;
use nix::sys::signal::Signal;

use crate::error::ClusterError;
use crate::mode::Mode;
use crate::node::life::{KILL_LIMIT, await_programs};
use crate::node::log::Logs;
use crate::node::spec::NodeCommand;
use crate::node::stage;
use crate::process::init::{Begin, pid_of};
use crate::process::lifeline::Lifeline;
use crate::process::orders::Orders;
use crate::process::scope::{Ended, Scope, evidence, gone, is_alive};
use crate::process::uptime::Uptime;
use crate::process::watched::Watched;
use crate::sdk;
use crate::trace::OrWarn;

/// The program to start.
#[derive(Debug, Clone)]
pub struct ProgramSpec {
    /// The program's name in messages.
    pub name: Name,
    /// The program: a path, or a name to be searched for in PATH.
    pub program: PathBuf,
    /// Its arguments, without a program name.
    pub args: Vec<OsString>,
    /// Its working directory.
    pub folder: PathBuf,
}

/// Our ends of the program's standard streams.
#[derive(Debug)]
pub struct Pipes {
    /// Its standard input.
    pub stdin: ChildStdin,
    /// Its standard output. Closes when the program and all its descendants have exited.
    pub stdout: ChildStdout,
    /// Its standard error, used as its log. Closes like `stdout`.
    pub stderr: ChildStderr,
}

/// A started program and its descendants. Dropping it kills them.
#[derive(Debug)]
pub struct Program {
    name: Name,
    init: Watched,
    orders: Orders,
    scope: Scope,
    _lifeline: Lifeline,
}

impl Program {
    /// Starts the program. If it cannot be executed, it exits at once with status 127 and prints
    /// the reason to its standard error.
    ///
    /// # Errors
    /// Fails if no process can be created.
    pub fn start(spec: ProgramSpec) -> Result<(Self, Pipes), ClusterError> {
        let name = spec.name.clone();
        let connect = |command: &mut Command| {
            command
                .stdin(Stdio::piped())
                .stdout(Stdio::piped())
                .stderr(Stdio::piped());
        };
        let take = |child: &mut Child| {
            Some(Pipes {
                stdin: child.stdin.take()?,
                stdout: child.stdout.take()?,
                stderr: child.stderr.take()?,
            })
        };
        Self::launch(spec, connect, take).map_err(|error| failed(&name, "start", error))
    }

    /// Like `start`, with further variables, and with the logs of a node in `home` instead of pipes.
    /// The program runs in the network of the calling thread.
    ///
    /// # Errors
    /// Fails if the logs cannot be opened, or no process can be created.
    pub fn start_logged(
        spec: ProgramSpec,
        env: &[(OsString, OsString)],
        home: &Path,
    ) -> Result<(Self, Logs), ClusterError> {
        let name = spec.name.clone();
        let started = Logs::open(home).and_then(|(logs, stdout, stderr)| {
            let connect = |command: &mut Command| {
                command.envs(env.iter().cloned()).env(sdk::HOME, home);
                command.stdin(Stdio::null()).stdout(stdout).stderr(stderr);
            };
            Self::launch(spec, connect, |_| Some(logs))
        });
        started.map_err(|error| failed(&name, "start", error))
    }

    fn launch<T: Send + 'static>(
        spec: ProgramSpec,
        connect: impl FnOnce(&mut Command),
        take: impl FnOnce(&mut Child) -> Option<T> + Send + 'static,
    ) -> io::Result<(Self, T)> {
        let lifeline = Lifeline::new().map_err(io::Error::other)?;
        let mut command = stage::command(
            Mode::Plain,
            &lifeline,
            Begin::Running,
            &spec.name,
            None,
            Uptime::default(),
            &[NodeCommand {
                program: spec.program,
                args: spec.args,
                ..Default::default()
            }],
        )?;
        let (orders, their_end) = Orders::pair()?;
        stage::take_orders(&mut command, &their_end);
        connect(command.current_dir(&spec.folder));
        let start = move || {
            let mut child = command.spawn()?;
            drop(their_end);
            let pipes =
                take(&mut child).ok_or_else(|| io::Error::other("its pipes are missing"))?;
            let scope = Scope::below(pid_of(&child), Mode::Plain)?;
            Ok((child, (pipes, scope)))
        };
        let thread_name = format!("node {}", spec.name);
        let (init, (pipes, scope)) = Watched::spawn(thread_name, start, |_| ())?;
        let program = Program {
            name: spec.name,
            init,
            orders,
            scope,
            _lifeline: lifeline,
        };
        Ok((program, pipes))
    }

    /// Returns the exit status, if it has exited. Death by a signal is reported as 128 + the
    /// signal's number.
    pub fn exit(&self) -> Option<ExitStatus> {
        self.init.status()
    }

    /// Waits up to `limit` for the program to exit.
    pub fn exit_within(&self, limit: Duration) -> Option<ExitStatus> {
        self.init.wait_within(limit)
    }

    /// Sends SIGTERM, then kills any process that is left after `grace`. Harmless if the program
    /// has already exited.
    ///
    /// Returns the pids that exited, the final signal, and the time taken:
    /// `{"gone" [412], "by" "SIGTERM", "took_ms" 3}`.
    ///
    /// # Errors
    /// Fails if a process survives.
    pub fn terminate(&self, grace: Duration) -> Result<Value, ClusterError> {
        let failed = |error| failed(&self.name, "end", error);
        let begin = Instant::now();
        let mut ended = Ended::default();
        if self.init.status().is_none() {
            ended.gone = await_programs(&self.init, &self.orders, &self.scope).map_err(failed)?;
            self.init
                .signal(Signal::SIGTERM)
                .map_err(|error| failed(error.into()))?;
            ended.was_killed = self.init.wait_within(grace).is_none();
            if ended.was_killed {
                self.kill()?;
            }
        }
        ended.took = begin.elapsed();
        Ok(ended.evidence())
    }

    /// Kills all its processes and waits until they are gone. Harmless if it has already exited.
    ///
    /// Returns the killed pids: `{"gone" [412 413]}`.
    ///
    /// # Errors
    /// Fails if a process survives.
    pub fn kill(&self) -> Result<Value, ClusterError> {
        let failed = |error| failed(&self.name, "kill", error);
        let mut processes = Vec::new();
        if self.init.status().is_none() {
            processes = self.scope.processes().map_err(failed)?;
            // The init kills all its descendants on SIGHUP.
            self.init
                .signal(Signal::SIGHUP)
                .map_err(|error| failed(error.into()))?;
            if self.init.wait_within(KILL_LIMIT).is_none() {
                let why = format!("its init did not end within {KILL_LIMIT:?}");
                return Err(failed(io::Error::new(io::ErrorKind::TimedOut, why)));
            }
            if let Some(survivor) = processes.iter().find(|it| is_alive(it.pid)) {
                let why = format!("process {} is still there after SIGKILL", survivor.pid);
                return Err(failed(io::Error::other(why)));
            }
        }
        Ok(Value::Map(vec![gone(&processes)]))
    }

    /// Stops all its processes with SIGSTOP.
    ///
    /// Returns the processes as the kernel shows them afterwards: `[{"pid" 412, "state" "T"}]`.
    ///
    /// # Errors
    /// Fails if the program is not running or a process does not stop.
    pub fn pause(&self) -> Result<Value, ClusterError> {
        let failed = |error| failed(&self.name, "pause", error);
        if self.init.status().is_some() {
            return Err(failed(io::Error::other("it does not run")));
        }
        await_programs(&self.init, &self.orders, &self.scope).map_err(failed)?;
        let processes = self.scope.stop_all().map_err(failed)?;
        match processes.is_empty() {
            true => Err(failed(io::Error::other("it has no process"))),
            false => Ok(evidence(&processes)),
        }
    }

    /// Resumes all its processes with SIGCONT and returns them. An exited program has none.
    ///
    /// # Errors
    /// When a signal cannot be sent.
    pub fn resume(&self) -> Result<Value, ClusterError> {
        if self.init.status().is_some() {
            return Ok(Value::List(Vec::new()));
        }
        let resumed = self.scope.resume_all();
        resumed
            .map(|processes| evidence(&processes))
            .map_err(|error| failed(&self.name, "resume", error))
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        // If this fails, the init kills the rest when this process exits.
        self.kill().or_warn("kill a program");
    }
}

fn failed(name: &Name, action: &'static str, error: io::Error) -> ClusterError {
    ClusterError::Node {
        action,
        node: name.to_string(),
        error,
    }
}
