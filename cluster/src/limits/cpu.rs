//! Limits CPU time with a cgroup quota or with a governor. A governor stops a node's processes when
//! they exhaust their share and resumes them when it has refilled.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::fs::File;
use std::io::{self, Write};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use faults::LimitShown;
use histories::Value;
use nix::sys::signal::{Signal, kill};
use nix::time::ClockId;
use nix::unistd::Pid;

use super::cgroup::{Controller, Group};
use super::gate::Gate;
use super::{Limited, elapsed_ms, number};
use crate::process::scope::Scope;
use crate::process::watched::Watched;

/// The interval at which a governor samples CPU use.
const STEP: Duration = Duration::from_millis(2);

/// Unused CPU share accumulates for at most this long.
const BURST_WINDOW: Duration = Duration::from_millis(20);

/// The interval between scans for new processes.
const SCAN_INTERVAL: Duration = Duration::from_millis(50);

/// For this long after a start, the governor scans at every step until it finds a process.
const STARTUP_SCAN_WINDOW: Duration = Duration::from_millis(500);

/// A node's CPU limit. It persists across restarts.
#[derive(Debug)]
pub(crate) struct CpuLimit {
    percent: u64,
    group: Option<Group>,
    since: Instant,
    counts: Arc<Counts>,
    /// The group's throttle count when this limit was set.
    throttled_before: u64,
}

/// Counters shared by a limit's governors.
#[derive(Debug, Default)]
struct Counts {
    used_ns: AtomicU64,
    stops: AtomicU64,
}

impl CpuLimit {
    /// Creates a limit. If possible, puts the node's processes in `group` or a new cgroup.
    pub(crate) fn new(node: &Limited<'_>, percent: u64, group: Option<Group>) -> io::Result<Self> {
        let group = group.or_else(|| Group::make(Controller::Cpu, node.token, node.name).ok());
        let group = group.and_then(|group| {
            let limited = group
                .limit_cpu(percent)
                .and_then(|()| group.add_all(|| node.processes()));
            group.keep_if(limited)
        });
        let throttled_before = group.as_ref().map_or(Ok(0), Group::throttled)?;
        Ok(CpuLimit {
            percent,
            group,
            since: Instant::now(),
            counts: Arc::default(),
            throttled_before,
        })
    }

    pub(crate) fn percent(&self) -> u64 {
        self.percent
    }

    pub(crate) fn group(&self) -> Option<&Group> {
        self.group.as_ref()
    }

    pub(crate) fn into_group(self) -> Option<Group> {
        self.group
    }

    /// Makes the command's child join the group, if there is one.
    pub(crate) fn attach(&self, command: &mut Command) -> io::Result<()> {
        self.group
            .as_ref()
            .map_or(Ok(()), |group| group.attach(command))
    }

    /// Returns the evidence for a newly imposed limit.
    pub(crate) fn initial_evidence(&self) -> Value {
        Value::Map(vec![
            ("by".into(), self.mechanism().into()),
            ("percent".into(), number(self.percent)),
        ])
    }

    /// Returns the CPU time used and the throttle count since the limit was imposed.
    pub(crate) fn shown(&self) -> LimitShown {
        let throttled = match &self.group {
            Some(group) => group
                .throttled()
                .map_or(0, |now| now.saturating_sub(self.throttled_before)),
            None => self.counts.stops.load(Ordering::Relaxed),
        };
        let used_ms = self.counts.used_ns.load(Ordering::Relaxed) / 1_000_000;
        LimitShown {
            evidence: Value::Map(vec![
                ("by".into(), self.mechanism().into()),
                ("percent".into(), number(self.percent)),
                ("cpu_ms".into(), number(used_ms)),
                ("wall_ms".into(), number(elapsed_ms(self.since))),
                ("times_held_up".into(), number(throttled)),
            ]),
            was_reached: throttled > 0,
            is_reached: false,
        }
    }

    fn mechanism(&self) -> &'static str {
        self.group.as_ref().map_or("signals", Group::mechanism)
    }

    /// Starts a governor for one life of the node. It measures CPU use, and enforces the limit if
    /// there is no cgroup.
    pub(crate) fn govern(
        &self,
        init: Watched,
        scope: Scope,
        gate: Arc<Gate>,
    ) -> io::Result<Governor> {
        let is_over = Arc::new(AtomicBool::new(false));
        let mut governor_loop = GovernorLoop {
            percent: self.percent,
            members: self.group.as_ref().map(Group::members).transpose()?,
            counts: Arc::clone(&self.counts),
            scope,
            gate,
            known: BTreeMap::new(),
            balance_ns: 0,
        };
        // Do not count earlier CPU use.
        governor_loop.find(true);
        let over = Arc::clone(&is_over);
        let thread = thread::Builder::new()
            .name("governor".into())
            .spawn(move || governor_loop.run(&over, &init))?;
        Ok(Governor {
            is_over,
            thread: Some(thread),
        })
    }
}

/// The governor thread for one life of a node. Dropping it resumes the node, unless it is paused.
#[derive(Debug)]
pub(crate) struct Governor {
    is_over: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Drop for Governor {
    fn drop(&mut self) {
        self.is_over.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            // A panic has already been printed, and the node's exit undoes the governor's effects.
            let _ = thread.join();
        }
    }
}

struct GovernorLoop {
    percent: u64,
    /// The cgroup's `cgroup.procs`, if there is a cgroup.
    members: Option<File>,
    counts: Arc<Counts>,
    scope: Scope,
    gate: Arc<Gate>,
    /// Each process's CPU time at the last sample.
    known: BTreeMap<Pid, Duration>,
    /// The remaining CPU budget in nanoseconds. Negative when overdrawn.
    balance_ns: i64,
}

impl GovernorLoop {
    fn run(mut self, is_over: &AtomicBool, init: &Watched) {
        let begin = Instant::now();
        let (mut sampled, mut scanned) = (begin, begin);
        while !is_over.load(Ordering::Relaxed) && init.status().is_none() {
            thread::sleep(STEP);
            let is_starting = self.known.is_empty() && begin.elapsed() < STARTUP_SCAN_WINDOW;
            if is_starting || scanned.elapsed() >= SCAN_INTERVAL {
                scanned = Instant::now();
                self.find(false);
            }
            let used = self.use_since_last();
            let passed = sampled.elapsed();
            sampled = Instant::now();
            self.enforce(passed, used);
        }
        // Do not signal a node that has exited, since pids are reused.
        if init.status().is_none() {
            self.signal(false);
        }
    }

    /// Finds new processes. With `is_first_scan`, their CPU time so far is not charged.
    fn find(&mut self, is_first_scan: bool) {
        // If listing fails, the next scan retries.
        for process in self.scope.processes().unwrap_or_default() {
            let Entry::Vacant(new) = self.known.entry(process.pid) else {
                continue;
            };
            let used = || cpu_time(process.pid).filter(|_| is_first_scan);
            new.insert(used().unwrap_or_default());
            if let Some(mut members) = self.members.as_ref() {
                // It inherited the group, unless the limit arrived while the node was starting. The
                // write fails harmlessly if it has exited.
                let _ = members.write_all(process.pid.to_string().as_bytes());
            }
        }
    }

    fn use_since_last(&mut self) -> Duration {
        let mut used = Duration::ZERO;
        self.known.retain(|pid, before| {
            // A process without a CPU clock has exited.
            let Some(now) = cpu_time(*pid) else {
                return false;
            };
            used += now.saturating_sub(*before);
            *before = now;
            true
        });
        let used_ns = u64::try_from(used.as_nanos()).unwrap_or(u64::MAX);
        self.counts.used_ns.fetch_add(used_ns, Ordering::Relaxed);
        used
    }

    fn enforce(&mut self, passed: Duration, used: Duration) {
        let part = |time: Duration| {
            let part = time.as_nanos() * u128::from(self.percent) / 100;
            i64::try_from(part).unwrap_or(i64::MAX)
        };
        let used_ns = i64::try_from(used.as_nanos()).unwrap_or(i64::MAX);
        self.balance_ns = (self.balance_ns.saturating_add(part(passed)))
            .min(part(BURST_WINDOW))
            .saturating_sub(used_ns);
        if self.members.is_none() && self.signal(self.balance_ns < 0) && self.balance_ns < 0 {
            self.counts.stops.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Stops or resumes the processes. Returns whether their state changed.
    fn signal(&self, hold: bool) -> bool {
        let signal = if hold {
            Signal::SIGSTOP
        } else {
            Signal::SIGCONT
        };
        self.gate.govern(hold, || {
            for pid in self.known.keys() {
                // The process may have exited.
                let _ = kill(*pid, signal);
            }
        })
    }
}

/// The CPU time that all threads of a process have used.
fn cpu_time(pid: Pid) -> Option<Duration> {
    let now = ClockId::pid_cpu_clock_id(pid).ok()?.now().ok()?;
    Some(Duration::from(now))
}

#[cfg(test)]
mod tests {
    use std::process::Stdio;

    use super::*;
    use crate::process::watched::Watched;

    /// How long a limit may take to be reached.
    const LIMIT: Duration = Duration::from_secs(30);

    /// Runs once with a cgroup, if one can be created, and once with signals.
    #[test]
    fn processes_started_after_the_limit_are_throttled_too() {
        let token = format!("{}-test", std::process::id());
        for token in [Some(token.as_str()), None] {
            let mut command = Command::new("sh");
            command
                .args(["-c", "read go; while :; do :; done & wait"])
                .stdin(Stdio::piped());
            let start = move || {
                let mut child = command.spawn()?;
                let stdin = child.stdin.take();
                Ok((child, stdin))
            };
            let (init, stdin) = Watched::spawn("node".into(), start, |_| {}).unwrap();
            let scope = Scope::Descendants { init: init.pid() };
            let node = Limited {
                name: "n1",
                token,
                scope: Some(&scope),
                exit_count: 0,
            };
            let limit = CpuLimit::new(&node, 5, None).unwrap();
            let governor = limit
                .govern(init.clone(), scope.clone(), Arc::default())
                .unwrap();
            stdin.unwrap().write_all(b"go\n").unwrap();
            let begin = Instant::now();
            while !limit.shown().was_reached && begin.elapsed() < LIMIT {
                thread::sleep(STEP);
            }
            let shown = limit.shown();
            drop(governor);
            for process in scope.processes().unwrap() {
                kill(process.pid, Signal::SIGKILL).unwrap();
            }
            init.signal(Signal::SIGKILL).unwrap();
            if let Some(group) = limit.into_group() {
                group.remove().unwrap();
            }
            assert!(shown.was_reached, "{}", shown.evidence);
        }
    }
}
