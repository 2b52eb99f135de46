//! Finds a node's processes in /proc, and stops, resumes or kills them.

use std::fmt::Display;
use std::fs;
use std::io;
use std::path::PathBuf;
use std::thread;
use std::time::{Duration, Instant};

use histories::Value;
use nix::errno::Errno;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use procfs::FromRead;
use procfs::process::Stat;

use crate::mode::Mode;
use crate::trace::OrWarn;

/// How long all processes of a node may take to stop.
const STOP_LIMIT: Duration = Duration::from_secs(5);

/// A process blocked in the kernel counts as stopped after this long.
const HANG_LIMIT: Duration = Duration::from_secs(1);

/// The polling interval while waiting for processes to stop.
const STOP_POLL: Duration = Duration::from_micros(500);

/// Determines which processes belong to a node.
#[derive(Debug, Clone)]
pub(crate) enum Scope {
    /// It is in the PID namespace of this init.
    PidNamespace { init: Pid, namespace: PathBuf },
    /// It descends from this init, which adopts orphans (PR_SET_CHILD_SUBREAPER).
    Descendants { init: Pid },
    /// It is this program of a node, or still descends from it. A daemon that it started does not.
    Program { pid: Pid },
}

/// One process and its state as the kernel reports it: `R`, `S`, `T`…
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Process {
    pub pid: Pid,
    pub state: char,
}

impl Scope {
    /// Returns the scope of all processes below a node's init.
    pub(crate) fn below(init: Pid, mode: Mode) -> io::Result<Self> {
        Ok(match mode {
            Mode::Plain => Scope::Descendants { init },
            Mode::Sandbox => Scope::PidNamespace {
                init,
                namespace: fs::read_link(format!("/proc/{init}/ns/pid"))?,
            },
        })
    }

    /// Returns the scope of the program that the node's init knows by this pid.
    pub(crate) fn of_program(&self, inner: Pid) -> io::Result<Option<Self>> {
        let is_it = |pid: &Pid| match self {
            Scope::PidNamespace { .. } => inner_pid(*pid) == Some(inner),
            _ => *pid == inner,
        };
        let mut pids = self.processes()?.into_iter().map(|it| it.pid);
        Ok(pids.find(is_it).map(|pid| Scope::Program { pid }))
    }

    /// The node's processes, without its init.
    pub(crate) fn processes(&self) -> io::Result<Vec<Process>> {
        // A process may have exited since the listing.
        let all: Vec<_> = pids()?.into_iter().filter_map(process).collect();
        let mut members: Vec<Process> = match self {
            Scope::PidNamespace { init, namespace } => all
                .iter()
                .filter(|(process, _)| process.pid != *init && is_in(process.pid, namespace))
                .map(|(process, _)| *process)
                .collect(),
            Scope::Descendants { init } => descendants(*init, &all),
            Scope::Program { pid } => {
                let own = all.iter().map(|it| it.0).filter(|it| it.pid == *pid);
                own.chain(descendants(*pid, &all)).collect()
            }
        };
        members.sort_unstable();
        Ok(members)
    }

    /// Stops every thread of every process with SIGSTOP, including any started meanwhile. Returns the
    /// processes' new states, omitting zombies.
    pub(crate) fn stop_all(&self) -> io::Result<Vec<Process>> {
        let begin = Instant::now();
        let mut signalled: Vec<Pid> = Vec::new();
        loop {
            let mut processes = self.processes()?;
            processes.iter_mut().for_each(Process::stop_other_threads);
            processes.retain(|process| !process.has_ended());
            let mut is_new = false;
            for process in &processes {
                if !signalled.contains(&process.pid) {
                    is_new = true;
                    signalled.push(process.pid);
                    send(process.pid, Signal::SIGSTOP)?;
                }
            }
            let elapsed = begin.elapsed();
            let unstopped = processes
                .iter()
                .find(|process| !process.is_stopped(elapsed));
            if !is_new && unstopped.is_none() {
                return Ok(processes);
            }
            if elapsed > STOP_LIMIT {
                let which =
                    unstopped.map_or("new ones".into(), |p| format!("{} {}", p.pid, p.state));
                let why = format!("processes still run {STOP_LIMIT:?} after SIGSTOP: {which}");
                return Err(io::Error::new(io::ErrorKind::TimedOut, why));
            }
            if !is_new {
                thread::sleep(STOP_POLL);
            }
        }
    }

    /// Resumes every process with SIGCONT and returns them.
    pub(crate) fn resume_all(&self) -> io::Result<Vec<Process>> {
        for process in self.processes()? {
            send(process.pid, Signal::SIGCONT)?;
        }
        self.processes()
    }

    /// Sends SIGKILL to every process but the init, including any started meanwhile. On return none
    /// will run again, but they may not have exited yet.
    pub(crate) fn sigkill_all(&self) -> io::Result<()> {
        let begin = Instant::now();
        let mut signalled: Vec<Pid> = Vec::new();
        loop {
            let known = signalled.len();
            for process in self.processes()? {
                if !process.has_ended() && !signalled.contains(&process.pid) {
                    send(process.pid, Signal::SIGKILL)?;
                    signalled.push(process.pid);
                }
            }
            if signalled.len() == known {
                return Ok(());
            }
            if begin.elapsed() > STOP_LIMIT {
                let why = format!("it starts new processes for {STOP_LIMIT:?} after SIGKILL");
                return Err(io::Error::new(io::ErrorKind::TimedOut, why));
            }
        }
    }

    /// Kills every process but the init. Stops them first, so that none can fork in the meantime.
    pub(crate) fn kill_all(&self) -> io::Result<()> {
        // Kill even those that did not stop.
        self.stop_all().or_warn("stop processes before a kill");
        for process in self.processes()? {
            send(process.pid, Signal::SIGKILL)?;
        }
        Ok(())
    }
}

impl Process {
    /// The kernel reports a process's state as that of its first thread. Once that one rests, this stops
    /// the threads that do not, and takes their state. A signal to the process may wait for the first.
    fn stop_other_threads(&mut self) {
        let rests = |state| matches!(state, 'T' | 't' | 'D' | 'I' | 'Z' | 'X');
        if !rests(self.state) {
            return;
        }
        let pid = self.pid;
        for thread in numbers_in(&format!("/proc/{pid}/task")).unwrap_or_default() {
            match stat(format_args!("{pid}/task/{thread}")).map(|it| it.state) {
                Some(state) if !rests(state) => {
                    self.state = state;
                    send_to_thread(pid, thread, Signal::SIGSTOP);
                }
                // If one has stopped, the kernel stops the others as soon as they leave it.
                Some(state @ ('T' | 't')) if rests(self.state) => self.state = state,
                _ => {}
            }
        }
    }

    /// Returns whether the process counts as stopped, this long after SIGSTOP. One in state `D`
    /// usually waits for a disk and stops right after. It may instead wait for a stopped process
    /// (vfork(2)), so it counts after `HANG_LIMIT`.
    fn is_stopped(self, after: Duration) -> bool {
        matches!(self.state, 'T' | 't') || self.state == 'D' && after > HANG_LIMIT
    }

    /// Returns whether it has exited and only waits to be reaped.
    fn has_ended(self) -> bool {
        matches!(self.state, 'Z' | 'X')
    }
}

/// Whether this process exists and is not merely waiting to be reaped.
pub(crate) fn is_alive(pid: Pid) -> bool {
    process(pid).is_some_and(|(process, _)| !process.has_ended())
}

/// Sends a signal. It is not an error if the process is gone.
pub(crate) fn send(pid: Pid, signal: Signal) -> io::Result<()> {
    match kill(pid, signal) {
        Ok(()) | Err(Errno::ESRCH) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

/// Sends a signal to one thread of a process, if that still exists.
pub(crate) fn send_to_thread(process: Pid, thread: Pid, signal: Signal) {
    let [process, thread] = [process, thread].map(Pid::as_raw);
    // SAFETY: the call takes no pointer.
    unsafe { libc::syscall(libc::SYS_tgkill, process, thread, signal as i32) };
}

/// Returns the pids of this PID namespace.
pub(crate) fn pids() -> io::Result<Vec<Pid>> {
    numbers_in("/proc")
}

/// Returns the processes or threads that a folder of /proc lists.
pub(crate) fn numbers_in(folder: &str) -> io::Result<Vec<Pid>> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder)? {
        let name = entry?.file_name();
        found.extend(
            name.to_str()
                .and_then(|name| name.parse().ok())
                .map(Pid::from_raw),
        );
    }
    Ok(found)
}

/// Reads the `stat` of a process, or of a thread named as `PID/task/TID`. `None` if it is gone.
pub(crate) fn stat(of: impl Display) -> Option<Stat> {
    Stat::from_file(format!("/proc/{of}/stat")).ok()
}

/// Reads a file of a process or thread. The names in it need not be UTF-8.
pub(crate) fn read(of: impl Display, file: &str) -> io::Result<String> {
    let bytes = fs::read(format!("/proc/{of}/{file}"))?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Returns a process with its parent's pid.
fn process(pid: Pid) -> Option<(Process, Pid)> {
    let Stat { state, ppid, .. } = stat(pid)?;
    Some((Process { pid, state }, Pid::from_raw(ppid)))
}

/// Returns a process's pid in its own PID namespace.
fn inner_pid(pid: Pid) -> Option<Pid> {
    let status = read(pid, "status").ok()?;
    let pids = status.lines().find_map(|it| it.strip_prefix("NSpid:"))?;
    Some(Pid::from_raw(pids.split_whitespace().last()?.parse().ok()?))
}

fn is_in(pid: Pid, namespace: &PathBuf) -> bool {
    fs::read_link(format!("/proc/{pid}/ns/pid")).is_ok_and(|link| link == *namespace)
}

fn descendants(init: Pid, all: &[(Process, Pid)]) -> Vec<Process> {
    let mut found: Vec<Process> = Vec::new();
    let mut parents = vec![init];
    while let Some(parent) = parents.pop() {
        for (process, _) in all.iter().filter(|(_, of)| *of == parent) {
            // The listing is not atomic, so it may contain a cycle.
            if process.pid != init && found.iter().all(|known| known.pid != process.pid) {
                found.push(*process);
                parents.push(process.pid);
            }
        }
    }
    found
}

/// Evidence about processes, for a history.
pub(crate) fn evidence(processes: &[Process]) -> Value {
    let of = |process: &Process| {
        Value::Map(vec![
            ("pid".into(), i64::from(process.pid.as_raw()).into()),
            ("state".into(), Value::from(&*process.state.to_string())),
        ])
    };
    Value::List(processes.iter().map(of).collect())
}

/// Returns the evidence entry that lists killed pids.
pub(crate) fn gone(processes: &[Process]) -> (Value, Value) {
    let pids = processes.iter();
    let pids = pids.map(|process| i64::from(process.pid.as_raw()).into());
    ("gone".into(), Value::List(pids.collect()))
}

/// The result of asking processes to terminate.
#[derive(Default)]
pub(crate) struct Ended {
    /// The processes that exited.
    pub gone: Vec<Process>,
    /// Whether SIGKILL was needed.
    pub was_killed: bool,
    pub took: Duration,
}

impl Ended {
    pub(crate) fn evidence(&self) -> Value {
        let took_ms = i64::try_from(self.took.as_millis()).unwrap_or(i64::MAX);
        let by = if self.was_killed {
            "SIGKILL"
        } else {
            "SIGTERM"
        };
        Value::Map(vec![
            gone(&self.gone),
            ("by".into(), by.into()),
            ("took_ms".into(), took_ms.into()),
        ])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_is_found_under_any_name() {
        use std::os::unix::ffi::OsStrExt;
        // The kernel cuts a name after 15 bytes, also within a character.
        for name in [&b"a) T 9 (b"[..], "server-de-donn\u{e9}es".as_bytes()] {
            let folder = tempfile::tempdir().unwrap();
            let path = folder.path().join(std::ffi::OsStr::from_bytes(name));
            std::os::unix::fs::symlink("/bin/sh", &path).unwrap();
            let mut shell = std::process::Command::new(&path);
            let mut shell = shell.stdin(std::process::Stdio::piped()).spawn().unwrap();
            let pid = crate::process::init::pid_of(&shell);
            // `spawn` can return before the kernel has renamed the process.
            let named = || fs::read(format!("/proc/{pid}/comm")).unwrap();
            while !named().starts_with(&name[..9]) {
                thread::yield_now();
            }
            let found = Scope::Descendants { init: Pid::this() }
                .processes()
                .unwrap();
            shell.wait().unwrap();
            assert!(found.iter().any(|it| it.pid == pid), "{path:?}");
        }
    }

    #[test]
    fn descendants_are_those_of_the_init_only() {
        let rows = [(2, 1), (3, 1), (4, 3), (5, 4), (6, 2), (3, 5)];
        let all: Vec<_> = rows
            .map(|(pid, parent)| {
                let pid = Pid::from_raw(pid);
                (Process { pid, state: 'S' }, Pid::from_raw(parent))
            })
            .into();
        let pids = |init| {
            let mut pids: Vec<i32> = descendants(Pid::from_raw(init), &all)
                .iter()
                .map(|process| process.pid.as_raw())
                .collect();
            pids.sort_unstable();
            pids
        };
        assert_eq!(pids(1), [2, 3, 4, 5, 6]);
        assert_eq!(pids(3), [4, 5]);
        assert_eq!(pids(6), [0_i32; 0]);
    }
}
