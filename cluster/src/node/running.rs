//! One node and its current process, if any.

mod impairments;
mod programs;
mod steps;
mod supervision;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs;
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::absolute;
use std::process::{Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::channel;
use std::time::{Duration, Instant};

use faults::evidence::Losses;
use nix::sched::{CloneFlags, unshare};
use nix::sys::signal::Signal;
use nix::unistd::Pid;
use parking_lot::Mutex;
use tracing::debug;

use super::life::Life;
use super::log::Logs;
use super::spec::{NodeCommand, NodeSpec};
use super::stage;
use super::versions::{Running, Versions, make_path_absolute};
use crate::clock::NodeClocks;
use crate::disk::NodeDisk;
use crate::error::ClusterError;
use crate::exit::{ExitCallback, NodeExit, RestartPolicy};
use crate::limits::NodeLimits;
use crate::limits::cgroup::TOKEN;
use crate::mode::Mode;
use crate::network::entrance::Entrance;
use crate::process::init::{Begin, pid_of};
use crate::process::lifeline::Lifeline;
use crate::process::orders::Orders;
use crate::process::scope::{Ended, Process, Scope, is_alive};
use crate::process::uptime::Uptime;
use crate::process::watched::Watched;
use crate::sdk;
use crate::threads::NodeThreads;

/// A node that can be repeatedly started, killed, paused and resumed.
pub(crate) struct Node {
    pub spec: NodeSpec,
    mode: Mode,
    host: Entrance,
    /// The FUSE disk on its data folder, if any.
    disk: Option<NodeDisk>,
    on_exit: ExitCallback,
    /// The count of unexpected exits.
    exit_count: Arc<AtomicU64>,
    /// Lock order: before `current`.
    limits: Mutex<NodeLimits>,
    current: Mutex<Option<Life>>,
    /// Lock order: after `current`, which serializes actions on the node's processes.
    clocks: Mutex<NodeClocks>,
    /// Lock order: after `current`.
    pub threads: Mutex<NodeThreads>,
    /// Lock order: after `current`.
    pub versions: Mutex<Versions>,
    /// The commands for restarts, if they differ from the first start.
    restarted: Mutex<Option<Vec<NodeCommand>>>,
    /// Extra arguments of its program, once it was emptied.
    join_args: Mutex<Vec<OsString>>,
    /// Whether it may be no member, so that its processes may exit after every start.
    is_dismissed: AtomicBool,
    /// Extra variables of its program.
    variables: Mutex<BTreeMap<String, String>>,
    pub restart_policy: Option<RestartPolicy>,
    /// Called after every start.
    on_start: Box<dyn Fn() + Send + Sync>,
}

/// The result of a kill.
pub(crate) struct Killed {
    /// The killed processes, excluding the init.
    pub processes: Vec<Process>,
    /// The lost disk changes, if the node's power failed.
    pub loss: Option<Losses>,
}

impl Node {
    pub(crate) fn new(
        mut spec: NodeSpec,
        mode: Mode,
        host: Entrance,
        disk: Option<NodeDisk>,
        on_exit: ExitCallback,
        cgroups: Option<Arc<str>>,
    ) -> Self {
        let commands = spec.commands.iter_mut().chain(&mut spec.prepare);
        commands.for_each(make_path_absolute);
        for path in [&mut spec.data_dir, &mut spec.log_dir] {
            if let Ok(whole) = absolute(&*path) {
                *path = whole;
            }
        }
        Self {
            spec,
            mode,
            host,
            disk,
            on_exit,
            exit_count: Arc::default(),
            limits: Mutex::new(NodeLimits::new(cgroups)),
            current: Mutex::new(None),
            clocks: Mutex::default(),
            threads: Mutex::default(),
            versions: Mutex::default(),
            restarted: Mutex::default(),
            join_args: Mutex::default(),
            is_dismissed: AtomicBool::new(false),
            variables: Mutex::default(),
            restart_policy: None,
            on_start: Box::new(|| ()),
        }
    }

    /// Sets the commands for later starts, unless the node has versions.
    pub(crate) fn restart_with(&self, mut commands: Vec<NodeCommand>) {
        commands.iter_mut().for_each(make_path_absolute);
        *self.restarted.lock() = Some(commands);
    }

    /// Lets its processes end without a report, now and after every start, until it joins again.
    pub(crate) fn dismiss(&self) {
        self.is_dismissed.store(true, Ordering::SeqCst);
        self.expect_end();
    }

    /// Adds arguments to the program of every later start, which must keep running again.
    pub(crate) fn join_with(&self, args: Vec<OsString>) {
        *self.join_args.lock() = args;
        self.is_dismissed.store(false, Ordering::SeqCst);
    }

    /// Gives the program a variable at every later start. An empty value takes that back.
    pub(crate) fn set_variable(&self, name: &str, value: &str) {
        let mut variables = self.variables.lock();
        variables.insert(name.to_owned(), value.to_owned());
        variables.retain(|_, value| !value.is_empty());
    }

    /// Lets the current processes end without a report.
    fn expect_end(&self) {
        if let Some(life) = &*self.current.lock() {
            life.is_end_expected.store(true, Ordering::SeqCst);
        }
    }

    /// Starts the node's program if it does not run. Returns the pid of its init.
    pub(crate) fn start(&self) -> Result<Pid, ClusterError> {
        self.start_as(None)
    }

    /// Like `start`, on a simulated machine with this uptime. A running node is left alone. Also
    /// returns the uptime that the program sees, or `None` if it exited at once.
    pub(crate) fn start_booted(
        &self,
        uptime: Duration,
    ) -> Result<(Pid, Option<Duration>), ClusterError> {
        let init = self.start_as(Some(uptime))?;
        let failed = |error| self.failed("see the uptime of", error);
        let current = self.current.lock();
        let Some(life) = current.as_ref().filter(|life| life.init.status().is_none()) else {
            return Ok((init, None));
        };
        let processes = life.await_programs().map_err(failed)?;
        let shown = processes
            .first()
            .map(|process| Uptime::of_process(process.pid));
        let shown = shown.transpose().map_err(failed)?;
        Ok((init, shown.map(Uptime::now)))
    }

    fn start_as(&self, booted: Option<Duration>) -> Result<Pid, ClusterError> {
        let limits = self.limits.lock();
        self.start_locked(booted, &limits, &mut self.current.lock())
    }

    fn start_locked(
        &self,
        booted: Option<Duration>,
        limits: &NodeLimits,
        current: &mut Option<Life>,
    ) -> Result<Pid, ClusterError> {
        if let Some(life) = &*current {
            if life.init.status().is_none() {
                return Ok(life.init.pid());
            }
            life.await_report();
        }
        let mut clocks = self.clocks.lock();
        clocks.forget_processes();
        if let Some(uptime) = booted {
            clocks.set_uptime(Uptime::of(uptime));
        }
        let begin = match clocks.is_undistorted() {
            true => Begin::Running,
            false => Begin::Stopped,
        };
        let failed = |error| self.failed("start", error);
        let version = self.versions.lock().chosen();
        let commands = version.map(|version| version.commands.clone());
        let commands = commands.or_else(|| self.restarted.lock().clone());
        let mut commands = commands.unwrap_or_else(|| self.spec.commands.clone());
        if let Some(main) = commands.first_mut() {
            main.args.extend_from_slice(&self.join_args.lock());
            let variables = self.variables.lock().clone().into_iter();
            (main.env).extend(variables.map(|(name, value)| (name.into(), value.into())));
        }
        self.versions.lock().note_start(&self.spec.name);
        let launched = self.launch(&commands, begin, limits, clocks.uptime());
        let life = current.insert(launched.map_err(failed)?);
        (self.on_start)();
        if begin == Begin::Stopped {
            let begun = life.patch_clocks_and_resume(&mut clocks);
            begun.map_err(|error| self.failed("change the clocks at the start of", error))?;
        }
        // Started earlier, the governor could resume a program whose clocks are not patched yet.
        life.govern(limits).map_err(failed)?;
        Ok(life.init.pid())
    }

    /// Kills every process of the node and waits until they are gone. After a power failure, also
    /// discards its unsynced changes.
    pub(crate) fn kill(&self) -> Result<Killed, ClusterError> {
        self.kill_life(&mut self.current.lock())
    }

    /// Kills the node for a crash of its disk. If another kill has completed that crash, the node
    /// may run again already, and is left alone.
    pub(crate) fn finish_crash(&self) -> Result<(), ClusterError> {
        let mut current = self.current.lock();
        if self.disk.as_ref().is_some_and(NodeDisk::is_crashing) {
            self.kill_life(&mut current)?;
        }
        Ok(())
    }

    fn kill_life(&self, current: &mut Option<Life>) -> Result<Killed, ClusterError> {
        let processes = match current {
            Some(life) => self.end(life)?,
            None => Vec::new(),
        };
        let loss = match &self.disk {
            Some(disk) => disk
                .finish_crash()
                .map_err(|error| self.failed("reset the disk of", error.into()))?,
            None => None,
        };
        Ok(Killed { processes, loss })
    }

    fn end(&self, life: &mut Life) -> Result<Vec<Process>, ClusterError> {
        let failed = |error| self.failed("kill", error);
        life.governor = None;
        life.is_end_expected.store(true, Ordering::SeqCst);
        if life.init.status().is_some() {
            return Ok(Vec::new());
        }
        debug!(node = %self.spec.name, "killing");
        let processes = life.scope.processes().map_err(failed)?;
        life.end(self.disk.as_ref()).map_err(failed)?;
        self.threads.lock().give_way();
        match processes.iter().find(|process| is_alive(process.pid)) {
            None => Ok(processes),
            Some(survivor) => {
                let why = format!("process {} is still there after SIGKILL", survivor.pid);
                Err(failed(io::Error::other(why)))
            }
        }
    }

    /// Returns the node's FUSE disk, if any.
    pub(crate) fn disk(&self) -> Option<&NodeDisk> {
        self.disk.as_ref()
    }

    /// Sends SIGTERM, then kills any process that is left after `grace` and `on_overdue`.
    pub(crate) fn terminate(
        &self,
        grace: Duration,
        on_overdue: impl FnOnce(),
    ) -> Result<Ended, ClusterError> {
        let failed = |error| self.failed("end", error);
        let begin = Instant::now();
        // A node that has just exited must stay down too.
        self.expect_end();
        self.threads.lock().give_way();
        let asked = match &*self.current.lock() {
            Some(life) if life.init.status().is_none() => {
                let gone = life.await_programs().map_err(failed)?;
                // The init passes it on.
                life.init
                    .signal(Signal::SIGTERM)
                    .map_err(|error| failed(error.into()))?;
                Some((life.init.clone(), gone))
            }
            _ => None,
        };
        let Some((init, mut gone)) = asked else {
            return Ok(Ended::default());
        };
        // Wait without locks, so that a governor keeps running and the node can be inspected.
        let was_killed = init.wait_within(grace).is_none();
        let took = begin.elapsed();
        if was_killed {
            on_overdue();
        }
        for process in self.kill()?.processes {
            if gone.iter().all(|known| known.pid != process.pid) {
                gone.push(process);
            }
        }
        match gone.iter().find(|process| is_alive(process.pid)) {
            None => Ok(Ended {
                gone,
                was_killed,
                took,
            }),
            Some(survivor) => {
                let why = format!("process {} outlived it", survivor.pid);
                Err(failed(io::Error::other(why)))
            }
        }
    }

    /// Stops every process of the node and returns their new states.
    pub(crate) fn pause(&self) -> Result<Vec<Process>, ClusterError> {
        let current = self.current.lock();
        let life = current
            .as_ref()
            .filter(|life| life.init.status().is_none())
            .ok_or_else(|| self.failed("pause", io::Error::other("it does not run")))?;
        let begun = life.await_programs();
        match begun.and_then(|_| life.gate.pause(&life.scope)) {
            Ok(processes) if processes.is_empty() => {
                Err(self.failed("pause", io::Error::other("it has no process")))
            }
            Ok(processes) => Ok(processes),
            Err(error) => Err(self.failed("pause", error)),
        }
    }

    /// Resumes every process of the node and returns them. A dead node has none.
    pub(crate) fn resume(&self) -> Result<Vec<Process>, ClusterError> {
        match &*self.current.lock() {
            Some(life) if life.init.status().is_none() => life
                .gate
                .resume(&life.scope)
                .map_err(|error| self.failed("resume", error)),
            _ => Ok(Vec::new()),
        }
    }

    /// The node's processes now, without the init.
    pub(crate) fn processes(&self) -> Result<Vec<Process>, ClusterError> {
        match &*self.current.lock() {
            Some(life) if life.init.status().is_none() => life
                .scope
                .processes()
                .map_err(|error| self.failed("see the processes of", error)),
            _ => Ok(Vec::new()),
        }
    }

    /// Returns the running program, if the node has versions.
    pub(crate) fn running(&self) -> Result<Option<Running>, ClusterError> {
        match &*self.current.lock() {
            Some(life) => self
                .versions
                .lock()
                .running(life)
                .map_err(|error| self.failed("see the program of", error)),
            None => Ok(None),
        }
    }

    /// Returns the pid of the node's init, if it runs.
    pub(crate) fn init(&self) -> Option<Pid> {
        let current = self.current.lock();
        let init = &current.as_ref()?.init;
        init.status().is_none().then(|| init.pid())
    }

    /// Returns the node's exit, if it was started and has exited.
    pub(crate) fn exit(&self) -> Option<NodeExit> {
        let current = self.current.lock();
        let life = current.as_ref()?;
        Some(NodeExit {
            node: self.spec.name.clone(),
            status: life.init.status()?,
            last_lines: life.logs.last_lines(),
        })
    }

    /// The last lines that the current process wrote.
    pub(crate) fn last_lines(&self) -> Vec<String> {
        let current = self.current.lock();
        current
            .as_ref()
            .map_or_else(Vec::new, |life| life.logs.last_lines())
    }

    fn launch(
        &self,
        programs: &[NodeCommand],
        begin: Begin,
        limits: &NodeLimits,
        uptime: Uptime,
    ) -> io::Result<Life> {
        debug!(node = %self.spec.name, ?begin, "starting");
        fs::create_dir_all(&self.spec.data_dir)?;
        fs::create_dir_all(&self.spec.log_dir)?;
        let (logs, stdout, stderr) = Logs::open(&self.spec.log_dir)?;
        let lifeline = Lifeline::new().map_err(io::Error::other)?;
        let mount = match &self.disk {
            Some(disk) => Some(disk.mount().map_err(io::Error::other)?),
            None => None,
        };
        let mut command = self.command(&lifeline, begin, mount.as_ref(), uptime, programs)?;
        let (orders, their_end) = Orders::pair()?;
        let (deposit, their_deposit) = UnixStream::pair()?;
        let their_deposit = OwnedFd::from(their_deposit);
        stage::take_orders(&mut command, &their_end);
        stage::use_deposit(&mut command, &their_deposit);
        limits.attach(&mut command)?;
        command.stdin(Stdio::null()).stdout(stdout).stderr(stderr);

        let is_end_expected = Arc::new(AtomicBool::new(self.is_dismissed.load(Ordering::SeqCst)));
        let (mode, host) = (self.mode, self.host.clone());
        let start = move || {
            // This thread is the node's own, so it may stay in the node's namespaces.
            host.enter().map_err(io::Error::other)?;
            if mode == Mode::Sandbox {
                unshare(CloneFlags::CLONE_NEWPID)?;
            }
            let mut child = command.spawn()?;
            // The child has inherited the mount, so this descriptor must not keep it alive.
            drop((mount, their_end, their_deposit));
            match Scope::below(pid_of(&child), mode) {
                Ok(scope) => Ok((child, scope)),
                Err(error) => {
                    // A node whose processes cannot be found could be neither paused nor killed.
                    child.kill()?;
                    child.wait()?;
                    Err(error)
                }
            }
        };
        let thread_name = format!("node {}", self.spec.name);
        let report = self.report_unexpected_end(&logs, &is_end_expected);
        let (reporting, reported) = channel::<()>();
        let on_end = move |status| {
            report(status);
            drop(reporting);
        };
        let (init, scope) = (self.host).approach(|| Watched::spawn(thread_name, start, on_end))?;
        Ok(Life {
            init,
            programs: programs.len(),
            orders,
            scope,
            logs,
            is_end_expected,
            gate: Arc::default(),
            governor: None,
            reported,
            _lifeline: lifeline,
            _deposit: deposit,
        })
    }

    fn command(
        &self,
        lifeline: &Lifeline,
        begin: Begin,
        mount: Option<&OwnedFd>,
        uptime: Uptime,
        programs: &[NodeCommand],
    ) -> io::Result<Command> {
        let spec = &self.spec;
        let mut command = stage::command(
            self.mode, lifeline, begin, &spec.name, mount, uptime, programs,
        )?;
        command.env_remove(TOKEN).current_dir(&spec.data_dir);
        command.env(sdk::HOME, &spec.log_dir);
        Ok(command)
    }

    fn report_unexpected_end(
        &self,
        logs: &Logs,
        is_expected: &Arc<AtomicBool>,
    ) -> impl FnOnce(ExitStatus) + Send + use<> {
        let (node, on_exit) = (self.spec.name.clone(), Arc::clone(&self.on_exit));
        let (logs, is_expected) = (logs.clone(), Arc::clone(is_expected));
        let exit_count = Arc::clone(&self.exit_count);
        move |status: ExitStatus| {
            // Not even a node that was asked to stop may do so by a memory error.
            let is_memory_error = status.code() == Some(128 + Signal::SIGSEGV as i32);
            if is_memory_error || !is_expected.load(Ordering::SeqCst) {
                debug!(%node, %status, "an unexpected exit");
                exit_count.fetch_add(1, Ordering::SeqCst);
                on_exit(NodeExit {
                    node,
                    status,
                    last_lines: logs.last_lines(),
                });
            }
        }
    }

    fn failed(&self, action: &'static str, error: io::Error) -> ClusterError {
        ClusterError::Node {
            action,
            node: self.spec.name.to_string(),
            error,
        }
    }
}
