//! Holds a process still: every thread is stopped or cannot run user code.
//!
//! A session belongs to one of our threads, the tracer. If the tracer exits, the kernel resumes
//! every thread of the target.

use std::fs::{self, File, OpenOptions};
use std::os::unix::fs::FileExt;
use std::panic::resume_unwind;
use std::thread;
use std::time::{Duration, Instant};

use nix::errno::Errno;
use nix::unistd::Pid;

use super::error::ClockError;
use super::error::LIMIT;
use super::rseq;
use crate::process::scope;
use crate::ptrace::{self, State};

/// How long to wait for a stop before checking whether the thread is blocked in the kernel.
const BLOCKED_CHECK_DELAY: Duration = Duration::from_millis(1);

/// The number of busy polls before we start sleeping between polls.
const BUSY_POLLS_MAX: u32 = 50;

/// The sleep between polls.
const POLL: Duration = Duration::from_micros(50);

/// The initial and maximum time to let a thread run so that it leaves the code to be patched.
const RELEASE_MIN: Duration = Duration::from_micros(20);
const RELEASE_MAX: Duration = Duration::from_millis(20);

/// A generous limit on the instructions that a time function executes, loops included.
const STEPS_MAX: u32 = 10_000;

/// SIGTRAP in a mask of signals.
const SIGTRAP_BIT: u64 = 1 << (libc::SIGTRAP - 1);

/// How much of a thread's stack is searched for return addresses of signal handlers.
const STACK_BYTES_MAX: usize = 32 << 10;

/// The processes that share one address space, and their threads.
pub(super) struct Session {
    /// Usually a single process.
    members: Vec<Pid>,
    threads: Vec<Thread>,
    memory: File,
    deadline: Instant,
    began: Instant,
}

#[derive(Debug, Clone, Copy)]
struct Thread {
    id: Pid,
    process: Pid,
    hold: Hold,
}

/// Why a thread cannot run user code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Hold {
    /// It is stopped and can be used.
    Stopped,
    /// It is in uninterruptible sleep (disk I/O, vfork(2)) and will stop on leaving the kernel. The
    /// fields are its user-space instruction and stack pointers.
    InKernel { ip: u64, stack: u64 },
}

impl Thread {
    /// Returns whether single-stepping is free of side effects. If a program blocks or ignores
    /// SIGTRAP, the kernel changes its signal settings to force delivery.
    fn may_be_stepped(self) -> bool {
        let status = scope::read(task(self.process, self.id), "status").unwrap_or_default();
        ["SigBlk:", "SigIgn:"].iter().all(|name| {
            let mask = status.lines().find_map(|line| line.strip_prefix(name));
            let mask = mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok());
            mask.is_some_and(|mask| mask & SIGTRAP_BIT == 0)
        })
    }
}

/// Runs `act` on a new thread, which can act as a tracer.
pub(super) fn on_own_thread<T: Send>(act: impl FnOnce() -> T + Send) -> T {
    thread::scope(|scope| match scope.spawn(act).join() {
        Ok(outcome) => outcome,
        Err(panic) => resume_unwind(panic),
    })
}

/// Opens the memory of a process.
pub(super) fn memory(pid: Pid) -> Result<File, ClockError> {
    let mut open = OpenOptions::new();
    open.read(true).write(true);
    open.open(format!("/proc/{pid}/mem"))
        .map_err(|error| ClockError::io(pid, "open the memory", &error))
}

impl Session {
    /// Stops every thread of these processes, which share their memory.
    pub(crate) fn begin(members: &[Pid]) -> Result<Self, ClockError> {
        let first = members.first().copied().unwrap_or(Pid::from_raw(0));
        for pid in members {
            refuse_traced(*pid, *pid)?;
        }
        let began = Instant::now();
        let mut session = Session {
            members: members.to_vec(),
            threads: Vec::new(),
            memory: memory(first)?,
            deadline: began + LIMIT,
            began,
        };
        session.stop_all()?;
        // Reopen it, since the process may have called exec before it stopped.
        session.memory = memory(first)?;
        Ok(session)
    }

    pub(crate) fn pid(&self) -> Pid {
        self.members[0]
    }

    pub(crate) fn memory(&self) -> &File {
        &self.memory
    }

    pub(crate) fn deadline(&self) -> Instant {
        self.deadline
    }

    /// Waits for a thread that can run injected calls. There may be none at first, for example
    /// while all threads are blocked in the kernel on disk I/O.
    pub(crate) fn await_worker(&mut self) -> Result<Pid, ClockError> {
        let mut polls = 0;
        loop {
            if let Some(worker) = self.worker() {
                return Ok(worker);
            }
            self.threads
                .retain(|thread| !has_ended(thread.process, thread.id));
            if self.threads.is_empty() {
                return Err(ClockError::Ended(self.pid()));
            }
            if Instant::now() > self.deadline {
                let waits = |thread: &Thread| thread.hold != Hold::Stopped;
                let what = match self.threads.iter().any(waits) {
                    true => "did not come back from the kernel with any thread",
                    false => "had no thread outside of restartable sequences",
                };
                return Err(ClockError::stuck(self.pid(), what));
            }
            for at in (0..self.threads.len()).rev() {
                self.refresh_thread(at)?;
            }
            back_off(&mut polls);
        }
    }

    /// Updates a thread's state. A thread that was blocked in the kernel may have stopped by now. A
    /// thread in a restartable sequence leaves it after one step, because the kernel aborts the
    /// sequence of a stopped thread.
    fn refresh_thread(&mut self, at: usize) -> Result<(), ClockError> {
        let thread = self.threads[at];
        if thread.hold == Hold::Stopped {
            if thread.may_be_stepped() {
                self.step_out(thread.id, &|ip| self.is_in_sequence(thread.id, ip))?;
            }
            return Ok(());
        }
        let state = ptrace::state(thread.id)
            .map_err(|error| ClockError::call(self.pid(), "wait for a thread", error))?;
        match state {
            State::Stopped => self.set_hold(at, Some(Hold::Stopped)),
            State::Ended => self.set_hold(at, None),
            State::AtSignal(signal) => drop(self.resume(thread.id, signal)?),
            State::AtSystemCall | State::AtEvent(_) => drop(self.resume(thread.id, 0)?),
            State::Running => {}
        }
        Ok(())
    }

    /// Returns a thread that can run injected calls.
    ///
    /// A thread inside a restartable sequence (rseq(2)) cannot: the kernel would conclude that it
    /// had left the sequence.
    fn worker(&self) -> Option<Pid> {
        let stopped = self
            .threads
            .iter()
            .filter(|thread| thread.hold == Hold::Stopped);
        let mut last_resort = None;
        for thread in stopped {
            let Ok(registers) = ptrace::registers(thread.id) else {
                continue;
            };
            // A thread in a system call is in no such sequence.
            if registers.orig_rax.cast_signed() >= 0 {
                return Some(thread.id);
            }
            if last_resort.is_none() && !self.is_in_sequence(thread.id, registers.rip) {
                last_resort = Some(thread.id);
            }
        }
        last_resort
    }

    /// Runs threads until none would resume inside the code to be overwritten, either directly or
    /// on return from a signal handler.
    pub(crate) fn clear(&mut self, is_inside: &dyn Fn(u64) -> bool) -> Result<(), ClockError> {
        let mut release = RELEASE_MIN;
        while let Some((at, is_running_there)) = self.find_in(is_inside) {
            if Instant::now() > self.deadline {
                return Err(ClockError::stuck(
                    self.pid(),
                    "did not leave its time functions",
                ));
            }
            let thread = self.threads[at];
            if is_running_there && thread.may_be_stepped() {
                self.step_out(thread.id, is_inside)?;
                continue;
            }
            if thread.hold == Hold::Stopped && self.resume(thread.id, 0)? {
                // The sleep grows until the thread gets scheduled.
                thread::sleep(release);
                release = (release * 2).min(RELEASE_MAX);
                self.interrupt(thread.id)?;
            }
            let hold = self.await_hold(thread)?;
            self.set_hold(at, hold);
            // It may have started new threads.
            self.stop_all()?;
        }
        Ok(())
    }

    /// Single-steps a stopped thread until `is_inside` is false. Signals that arrive meanwhile stay
    /// pending.
    fn step_out(&self, thread: Pid, is_inside: &dyn Fn(u64) -> bool) -> Result<(), ClockError> {
        let failed = |error| ClockError::call(self.pid(), "step a thread", error);
        let mask = ptrace::signal_mask(thread).map_err(failed)?;
        ptrace::set_signal_mask(thread, !SIGTRAP_BIT).map_err(failed)?;
        let outcome = self.step_while(thread, is_inside);
        if ptrace::set_signal_mask(thread, mask) == Err(Errno::ESRCH) {
            // The step is still running past the session's deadline, or the thread has exited.
            ptrace::interrupt(thread).map_err(failed)?;
            self.await_state(thread, Instant::now() + LIMIT)?;
            ptrace::set_signal_mask(thread, mask).map_err(failed)?;
        }
        outcome
    }

    fn step_while(&self, thread: Pid, is_inside: &dyn Fn(u64) -> bool) -> Result<(), ClockError> {
        let failed = |error| ClockError::call(self.pid(), "step a thread", error);
        for _ in 0..STEPS_MAX {
            if !is_inside(ptrace::registers(thread).map_err(failed)?.rip) {
                break;
            }
            ptrace::step(thread).map_err(failed)?;
            match self.await_state(thread, self.deadline)? {
                State::AtSignal(libc::SIGTRAP) | State::Stopped => {}
                // SIGSTOP cannot be blocked; it is sent again.
                State::AtSignal(signal) => ptrace::send(self.pid(), signal).map_err(failed)?,
                _ => return Err(ClockError::Ended(self.pid())),
            }
        }
        Ok(())
    }

    /// Waits until a thread stops or exits, and returns its state.
    pub(crate) fn await_state(&self, thread: Pid, deadline: Instant) -> Result<State, ClockError> {
        let mut polls = 0;
        loop {
            let state = ptrace::state(thread)
                .map_err(|error| ClockError::call(self.pid(), "wait for a thread", error))?;
            if state != State::Running {
                return Ok(state);
            }
            if Instant::now() > deadline {
                return Err(ClockError::stuck(self.pid(), "did not go on"));
            }
            back_off(&mut polls);
        }
    }

    /// Resumes all threads. Returns how long the process was stopped.
    pub(crate) fn end(self) -> Duration {
        let began = self.began;
        drop(self);
        began.elapsed()
    }

    /// Seizes and stops threads until no new ones appear.
    fn stop_all(&mut self) -> Result<(), ClockError> {
        loop {
            let mut fresh = Vec::new();
            for process in &self.members {
                for id in threads_of(*process)? {
                    if !self.threads.iter().any(|thread| thread.id == id)
                        && self.seize(*process, id)?
                    {
                        let hold = Hold::Stopped;
                        fresh.push(Thread {
                            id,
                            process: *process,
                            hold,
                        });
                    }
                }
            }
            if fresh.is_empty() {
                break;
            }
            for thread in fresh {
                if let Some(hold) = self.await_hold(thread)? {
                    self.threads.push(Thread { hold, ..thread });
                }
            }
        }
        if self.threads.is_empty() {
            return Err(ClockError::Ended(self.pid()));
        }
        Ok(())
    }

    /// Seizes a thread and asks it to stop. Returns `false` if it has exited.
    fn seize(&self, process: Pid, thread: Pid) -> Result<bool, ClockError> {
        let mut seized = ptrace::seize(thread, 0);
        if seized == Err(Errno::EPERM) && !has_ended(process, thread) {
            refuse_traced(process, thread)?;
            seized = ptrace::seize(thread, 0);
        }
        match seized {
            Ok(()) => self.interrupt(thread),
            Err(Errno::ESRCH) => Ok(false),
            Err(_) if has_ended(process, thread) => Ok(false),
            Err(error) => Err(ClockError::Refused {
                pid: process,
                error,
            }),
        }
    }

    fn interrupt(&self, thread: Pid) -> Result<bool, ClockError> {
        self.unless_gone("stop a thread", ptrace::interrupt(thread))
    }

    fn resume(&self, thread: Pid, signal: i32) -> Result<bool, ClockError> {
        self.unless_gone("let a thread go on", ptrace::resume(thread, signal))
    }

    fn unless_gone(&self, action: &str, outcome: nix::Result<()>) -> Result<bool, ClockError> {
        match outcome {
            Ok(()) => Ok(true),
            Err(Errno::ESRCH) => Ok(false),
            Err(error) => Err(ClockError::call(self.pid(), action, error)),
        }
    }

    /// Waits until an interrupted thread has stopped or is blocked in the kernel. Returns `None` if
    /// it has exited. Signals that arrive are delivered.
    fn await_hold(&self, thread: Thread) -> Result<Option<Hold>, ClockError> {
        let (mut polls, began) = (0, Instant::now());
        loop {
            let state = ptrace::state(thread.id)
                .map_err(|error| ClockError::call(self.pid(), "wait for a thread", error))?;
            match state {
                State::Stopped => return Ok(Some(Hold::Stopped)),
                State::Ended => return Ok(None),
                State::AtSignal(signal) => drop(self.resume(thread.id, signal)?),
                State::AtSystemCall | State::AtEvent(_) => drop(self.resume(thread.id, 0)?),
                State::Running => {
                    if began.elapsed() > BLOCKED_CHECK_DELAY
                        && let Some(hold) = in_kernel(thread)
                    {
                        return Ok(Some(hold));
                    }
                    if Instant::now() > self.deadline {
                        return Err(ClockError::stuck(thread.process, "did not stop"));
                    }
                    back_off(&mut polls);
                }
            }
        }
    }

    fn set_hold(&mut self, at: usize, hold: Option<Hold>) {
        match hold {
            Some(hold) => self.threads[at].hold = hold,
            None => drop(self.threads.swap_remove(at)),
        }
    }

    /// Finds a thread that would resume where `is_inside` holds. Returns its index and whether it
    /// is stopped there now.
    fn find_in(&self, is_inside: &dyn Fn(u64) -> bool) -> Option<(usize, bool)> {
        self.threads.iter().enumerate().find_map(|(at, thread)| {
            let (ip, stack) = match thread.hold {
                Hold::InKernel { ip, stack } => (ip, stack),
                Hold::Stopped => match ptrace::registers(thread.id) {
                    Ok(registers) => (registers.rip, registers.rsp),
                    // Killed meanwhile.
                    Err(_) => return None,
                },
            };
            if is_inside(ip) {
                return Some((at, thread.hold == Hold::Stopped));
            }
            self.is_on_stack(stack, is_inside).then_some((at, false))
        })
    }

    /// Returns whether the stack holds a matching address, searching upwards from `stack`.
    fn is_on_stack(&self, stack: u64, is_match: &dyn Fn(u64) -> bool) -> bool {
        let mut bytes = vec![0; STACK_BYTES_MAX];
        let stack = stack.next_multiple_of(8);
        // The stack may be shorter than the buffer.
        let length = self.memory.read_at(&mut bytes, stack).unwrap_or(0);
        bytes.truncate(length);
        let (words, _) = bytes.as_chunks();
        words
            .iter()
            .copied()
            .any(|word| is_match(u64::from_le_bytes(word)))
    }

    /// Returns whether `ip` is inside the thread's restartable sequence (rseq(2)).
    fn is_in_sequence(&self, thread: Pid, ip: u64) -> bool {
        match ptrace::rseq_area(thread) {
            Ok(area) => rseq::covers(&self.memory, area, ip),
            Err(_) => ptrace::registers(thread)
                .is_ok_and(|it| rseq::may_cover(&self.memory, it.fs_base, ip)),
        }
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        for thread in &self.threads {
            // Detaching fails if the thread is not stopped. The tracer's exit releases it then.
            let _ = ptrace::detach(thread.id, 0);
        }
    }
}

fn back_off(polls: &mut u32) {
    *polls += 1;
    // Do not yield: on a busy machine that would wait for all other runnable threads.
    if *polls > BUSY_POLLS_MAX {
        thread::sleep(POLL);
    }
}

fn threads_of(process: Pid) -> Result<Vec<Pid>, ClockError> {
    scope::numbers_in(&format!("/proc/{process}/task"))
        .map_err(|error| ClockError::io(process, "list the threads", &error))
}

/// Returns where a thread will resume, if it is in uninterruptible sleep.
fn in_kernel(thread: Thread) -> Option<Hold> {
    let folder = task(thread.process, thread.id);
    if scope::stat(&folder)?.state != 'D' {
        return None;
    }
    // proc_pid_syscall(5): "running", or numbers ending with the stack and instruction pointers.
    let line = scope::read(&folder, "syscall").ok()?;
    let mut numbers = line.split_ascii_whitespace().rev();
    let mut number = || u64::from_str_radix(numbers.next()?.strip_prefix("0x")?, 16).ok();
    let (ip, stack) = (number()?, number()?);
    // It may have returned to user space since the first check.
    (scope::stat(&folder)?.state == 'D').then_some(Hold::InKernel { ip, stack })
}

fn has_ended(process: Pid, thread: Pid) -> bool {
    scope::stat(task(process, thread)).is_none_or(|stat| matches!(stat.state, 'Z' | 'X'))
}

/// Returns a thread's folder in /proc.
fn task(process: Pid, thread: Pid) -> String {
    format!("{process}/task/{thread}")
}

/// Fails if another process traces this thread. Waits if the tracer is one of our own threads,
/// which may have just exited and not released it yet.
fn refuse_traced(process: Pid, thread: Pid) -> Result<(), ClockError> {
    let deadline = Instant::now() + LIMIT;
    loop {
        let status = scope::read(task(process, thread), "status")
            .map_err(|error| ClockError::io(process, "read the state", &error))?;
        let tracer = status
            .lines()
            .find_map(|line| line.strip_prefix("TracerPid:"));
        match tracer.and_then(|tracer| tracer.trim().parse().ok()) {
            None | Some(0) => return Ok(()),
            Some(tracer) if !is_own_thread(tracer) || Instant::now() > deadline => {
                return Err(ClockError::Traced {
                    pid: process,
                    tracer,
                });
            }
            Some(_) => thread::sleep(POLL),
        }
    }
}

/// The kernel names the tracing thread, not its process. One that has just exited may have been ours.
fn is_own_thread(id: i32) -> bool {
    fs::metadata(format!("/proc/self/task/{id}")).is_ok()
        || fs::metadata(format!("/proc/{id}")).is_err()
}
