//! Breakpoints in a running process, and the thread of ours that traces it meanwhile.
//!
//! A thread that meets a breakpoint without a tracer gets SIGTRAP, which ends its process. So the breakpoints are set
//! only while every thread is traced, and the tracer stays until each is known to be clear of them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{File, OpenOptions};
use std::io;
use std::os::unix::fs::FileExt;
use std::os::unix::thread::JoinHandleExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Once, mpsc};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use faults::Unavailable;
use faults::evidence::HeldThread;
use faults::target::Snare;
use nix::errno::Errno;
use nix::sys::signal::{SaFlags, SigAction, SigHandler, SigSet, Signal, sigaction};
use nix::unistd::Pid;
use procfs::process::{MMapPath, Process};
use seeds::{Purpose, Stream};

use super::lines;
use crate::process::scope;
use crate::ptrace::{self, State};

const BREAKPOINT: u8 = 0xcc;
/// Each breakpoint costs two writes, and a stop if its line runs.
const BREAKPOINTS_MAX: usize = 1_500;
/// Ends the tracer's wait. It is ignored by default, so its handler changes nothing else.
const WAKE: Signal = Signal::SIGURG;
/// A hold in one of these would stop the program at no line of its own.
const INTERPRETERS: [&str; 6] = ["java", "node", "python", "ruby", "beam", "dotnet"];
const POLL: Duration = Duration::from_micros(200);

pub(super) struct Trap {
    flags: Arc<Flags>,
    /// `None` once it has ended.
    tracer: Option<JoinHandle<Option<HeldThread>>>,
}

#[derive(Default)]
struct Flags {
    has_caught: AtomicBool,
    is_over: AtomicBool,
}

/// Checks that a process runs native code that has lines or symbols.
pub(super) fn check(process: Pid) -> Result<(), Unavailable> {
    let unavailable = |cause: &str, remedy: &str| {
        let (cause, remedy) = (cause.into(), remedy.into());
        Err(Unavailable { cause, remedy })
    };
    let program = std::fs::read_link(exe(process)).unwrap_or_default();
    let name = program.file_name().unwrap_or_default().to_string_lossy();
    let stem = name.split(|it: char| !it.is_alphabetic()).next();
    if stem.is_some_and(|stem| INTERPRETERS.contains(&stem)) {
        let cause = format!("the nodes run on {name}, and their lines are not in a native program");
        return unavailable(
            &cause,
            "run with --deterministic, which holds threads at system calls",
        );
    }
    match lines::has_any(&exe(process)) {
        Ok(false) => unavailable(
            &format!("{name} is stripped: it has neither a line table nor symbols"),
            "build it with debug information, as with `-g`, and do not strip it",
        ),
        // It may have just ended.
        _ => Ok(()),
    }
}

fn exe(process: Pid) -> PathBuf {
    format!("/proc/{process}/exe").into()
}

impl Trap {
    /// Returns `None` if the process has ended.
    pub(super) fn set(process: Pid, snare: &Snare) -> io::Result<Option<Trap>> {
        static HANDLER: Once = Once::new();
        extern "C" fn wake(_: libc::c_int) {}
        let action = SigAction::new(SigHandler::Handler(wake), SaFlags::empty(), SigSet::empty());
        // SAFETY: the handler does nothing.
        HANDLER.call_once(|| _ = unsafe { sigaction(WAKE, &action) });
        let (flags, snare, (sender, begun)) =
            (Arc::<Flags>::default(), snare.clone(), mpsc::channel());
        let shared = flags.clone();
        let trace = move || {
            let _ = SigSet::from(WAKE).thread_unblock();
            let mut tracer = Tracer::new(process, shared)
                .map_err(|error| sender.send(Err(error)))
                .ok()?;
            let _ = sender.send(tracer.arm(&snare));
            tracer.follow(Instant::now() + Duration::from_millis(snare.after_ms));
            tracer.leave()
        };
        let tracer = Some(thread::Builder::new().name("trap".into()).spawn(trace)?);
        let trap = Trap { flags, tracer };
        match begun.recv().map_err(io::Error::other)? {
            Ok(()) => Ok(Some(trap)),
            Err(_) if !exe(process).exists() => Ok(None),
            Err(error) => Err(error),
        }
    }

    pub(super) fn has_caught(&self) -> bool {
        self.flags.has_caught.load(Ordering::Relaxed)
    }

    pub(super) fn remove(mut self) -> Option<HeldThread> {
        self.end()
    }

    fn end(&mut self) -> Option<HeldThread> {
        let tracer = self.tracer.take()?;
        self.flags.is_over.store(true, Ordering::SeqCst);
        // A signal may come just before the wait that it is to end.
        while !tracer.is_finished() {
            // SAFETY: the thread has not been joined, so its id is valid.
            unsafe { libc::pthread_kill(tracer.as_pthread_t() as _, WAKE as libc::c_int) };
            thread::sleep(POLL);
        }
        tracer.join().ok()?
    }
}

impl Drop for Trap {
    fn drop(&mut self) {
        self.end();
    }
}

struct Tracer {
    process: Pid,
    memory: File,
    flags: Arc<Flags>,
    /// The threads, and the children that have yet to be cleared of their parent's breakpoints.
    tracees: BTreeSet<Pid>,
    /// By address, the byte that each breakpoint has replaced, and its place. That of `exit` has none.
    breakpoints: BTreeMap<u64, (u8, Option<String>)>,
    /// The thread that is held, its name, its line, and since when.
    held: Option<(Pid, String, String, Instant)>,
}

impl Tracer {
    fn new(process: Pid, flags: Arc<Flags>) -> io::Result<Self> {
        Ok(Tracer {
            process,
            memory: memory_of(process)?,
            flags,
            tracees: BTreeSet::new(),
            breakpoints: BTreeMap::new(),
            held: None,
        })
    }

    fn arm(&mut self, snare: &Snare) -> io::Result<()> {
        let places = self.places(snare)?;
        self.seize_all()?;
        // It may have run another program since its memory was opened. That memory is gone then, and cannot be read.
        for (address, place) in places {
            let mut byte = [0];
            self.memory.read_exact_at(&mut byte, address)?;
            if byte != [BREAKPOINT] {
                self.breakpoints.insert(address, (byte[0], place));
                self.memory.write_all_at(&[BREAKPOINT], address)?;
            }
        }
        Ok(())
    }

    /// Returns the addresses for the breakpoints: that of the named line, or else those of a sample.
    fn places(&self, snare: &Snare) -> io::Result<Vec<(u64, Option<String>)>> {
        let (lines, program) = (
            lines::of(&exe(self.process))?,
            std::fs::read_link(exe(self.process))?,
        );
        let maps = Process::new(self.process.as_raw())
            .and_then(|it| it.maps())
            .map_err(io::Error::other)?;
        let mut files = maps.iter().filter_map(|map| match &map.pathname {
            MMapPath::Path(path) if map.offset == 0 => Some((path, map.address.0)),
            _ => None,
        });
        let (_, start) = files
            .clone()
            .find(|(path, _)| **path == program)
            .ok_or(io::ErrorKind::NotFound)?;
        let mut chosen = Vec::from_iter(&lines.places);
        if let Some(line) = &snare.line {
            let ending = format!("/{line}");
            chosen.retain(|(name, _)| {
                lines::shown(name).is_some_and(|name| name == *line || name.ends_with(&ending))
            });
            if chosen.is_empty() {
                return Err(io::Error::other(format!(
                    "{} has no code for {line}",
                    program.display()
                )));
            }
        } else {
            let mut stream = Stream::new(snare.pick, Purpose::Schedule, 0);
            stream.shuffle(&mut chosen);
            // The fewer there are, the rarer is the line that runs first.
            chosen.truncate((chosen.len().div_ceil(4 << stream.below(5))).min(BREAKPOINTS_MAX));
        }
        let chosen = chosen.iter().filter_map(|(name, address)| {
            Some((start + address - lines.base, Some(lines::shown(name)?)))
        });
        // A sanitizer traces the process as it exits, to look for leaks.
        let libc = files.find(|(path, _)| path.file_name().is_some_and(|name| name == "libc.so.6"));
        let exit =
            libc.and_then(|(path, start)| Some((start + lines::offset_of(path, "exit")?, None)));
        Ok(chosen.chain(exit).collect())
    }

    /// Threads that a traced one starts are traced by themselves.
    fn seize_all(&mut self) -> io::Result<()> {
        let options = libc::PTRACE_O_TRACECLONE
            | libc::PTRACE_O_TRACEFORK
            | libc::PTRACE_O_TRACEVFORK
            | libc::PTRACE_O_TRACEEXEC;
        loop {
            let mut fresh = scope::numbers_in(&format!("/proc/{}/task", self.process))?;
            fresh.retain(|thread| !self.tracees.contains(thread) && self.status(*thread).is_some());
            if fresh.is_empty() {
                return Ok(());
            }
            for thread in fresh {
                match ptrace::seize(thread, options) {
                    Err(Errno::EPERM)
                        if self
                            .status(thread)
                            .is_some_and(|it| it.tracerpid != nix::unistd::gettid().as_raw()) =>
                    {
                        return Err(io::Error::other(
                            "it cannot be traced, or has a tracer already",
                        ));
                    }
                    _ => self.tracees.insert(thread),
                };
            }
        }
    }

    /// Returns `None` if a thread has ended.
    fn status(&self, thread: Pid) -> Option<procfs::process::Status> {
        let status = Process::new(thread.as_raw())
            .and_then(|it| it.status())
            .ok()?;
        (!status.state.starts_with(['Z', 'X'])).then_some(status)
    }

    fn is_child(&self, tracee: Pid) -> bool {
        // Every stop comes here, and a status takes far longer to read.
        let is_thread = Path::new(&format!("/proc/{}/task/{tracee}", self.process)).exists();
        !is_thread && self.status(tracee).is_some()
    }

    /// Lets the threads run, and holds the first that meets a breakpoint from this moment on.
    fn follow(&mut self, holds_from: Instant) {
        while !self.flags.is_over.load(Ordering::SeqCst) {
            match ptrace::next_event() {
                Ok((thread, state)) => self.take(thread, state, Instant::now() >= holds_from),
                Err(Errno::EINTR) => {}
                Err(_) => return,
            }
        }
    }

    /// Acts on a stop or an exit. A call fails only if its thread has been killed, which the next event tells.
    fn take(&mut self, thread: Pid, state: State, may_hold: bool) {
        let _ = match state {
            State::Running => Ok(()),
            State::Ended => {
                self.tracees.remove(&thread);
                Ok(())
            }
            // A child has a copy of the breakpoints.
            _ if self.is_child(thread) => {
                self.tracees.remove(&thread);
                let _ = memory_of(thread).map(|memory| self.restore(&memory, |_| true));
                ptrace::detach(thread, 0)
            }
            State::AtSignal(libc::SIGTRAP) => self.take_trap(thread, may_hold),
            State::AtSignal(signal) => ptrace::resume(thread, signal),
            State::AtEvent(libc::PTRACE_EVENT_EXEC) => {
                self.breakpoints.clear();
                self.tracees = [thread].into();
                ptrace::resume(thread, 0)
            }
            State::AtEvent(_) => {
                let new = nix::sys::ptrace::getevent(thread).map(|id| Pid::from_raw(id as i32));
                // Its first stop may have come already.
                let is_traced = |new: &Pid| self.status(*new).is_some_and(|it| it.tracerpid != 0);
                self.tracees.extend(new.ok().filter(is_traced));
                ptrace::resume(thread, 0)
            }
            State::Stopped
                if ptrace::is_in_group_stop(thread) && !self.has_pending_trap(thread) =>
            {
                ptrace::listen(thread)
            }
            State::Stopped | State::AtSystemCall => ptrace::resume(thread, 0),
        };
    }

    fn take_trap(&mut self, thread: Pid, may_hold: bool) -> nix::Result<()> {
        let mut registers = ptrace::registers(thread)?;
        registers.rip -= 1;
        let Some((byte, place)) = self.breakpoints.get(&registers.rip).cloned() else {
            return ptrace::resume(thread, libc::SIGTRAP);
        };
        let _ = self.memory.write_all_at(&[byte], registers.rip);
        ptrace::set_registers(thread, &registers)?;
        match place {
            Some(line) if may_hold && self.held.is_none() => {
                let name = self
                    .status(thread)
                    .map(|status| status.name)
                    .unwrap_or_default();
                self.held = Some((thread, name, line, Instant::now()));
                self.flags.has_caught.store(true, Ordering::Relaxed);
                // That of `exit` stays for as long as the process is traced.
                self.restore(&self.memory, Option::is_some);
                return Ok(());
            }
            Some(_) => {}
            None => self.flags.is_over.store(true, Ordering::SeqCst),
        }
        ptrace::resume(thread, 0)
    }

    /// Removes the breakpoints at some places from this memory.
    fn restore(&self, memory: &File, is_removed: fn(&Option<String>) -> bool) {
        for (address, (byte, _)) in self
            .breakpoints
            .iter()
            .filter(|(_, (_, place))| is_removed(place))
        {
            // The process may be gone.
            let _ = memory.write_all_at(&[*byte], *address);
        }
    }

    fn has_pending_trap(&self, thread: Pid) -> bool {
        self.status(thread)
            .is_some_and(|it| it.sigpnd & 1 << (libc::SIGTRAP - 1) != 0)
    }

    /// Waits until no thread can be between a breakpoint and its signal. The end of our thread then detaches them.
    fn leave(mut self) -> Option<HeldThread> {
        match self.held {
            Some(_) => self.restore(&self.memory, Option::is_none),
            None => self.restore(&self.memory, |_| true),
        }
        let held = self.held.take().map(|(id, thread, line, since)| {
            let _ = ptrace::resume(id, 0);
            HeldThread {
                thread,
                line: Some(line),
                call: None,
                held_ms: since.elapsed().as_millis() as u64,
            }
        });
        let mut clear = BTreeSet::new();
        while let Some(&thread) = self.tracees.difference(&clear).next() {
            let state = ptrace::state(thread).unwrap_or(State::Ended);
            let has_stopped = state == State::Stopped && !self.has_pending_trap(thread);
            self.take(thread, state, false);
            let is_clear = match self
                .status(thread)
                .filter(|_| self.tracees.contains(&thread))
            {
                None => true,
                Some(status)
                    if status.tgid != self.process.as_raw() || self.has_pending_trap(thread) =>
                {
                    false
                }
                Some(status) => has_stopped || status.state.starts_with(['S', 'D']),
            };
            if is_clear {
                clear.insert(thread);
            } else if state == State::Running {
                let _ = ptrace::interrupt(thread);
                thread::sleep(POLL);
            }
        }
        held
    }
}

fn memory_of(process: Pid) -> io::Result<File> {
    OpenOptions::new()
        .read(true)
        .write(true)
        .open(format!("/proc/{process}/mem"))
}
