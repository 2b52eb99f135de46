//! The traced threads and processes, their births and their deaths.

use std::collections::BTreeMap;
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::rc::Rc;

use basics::{Context, Result};
use nix::poll::PollFlags;
use seeds::Stream;

use super::calls::aio::Contexts;
use super::calls::descriptors::Descriptor;
use super::calls::futexes::Waiter;
use super::calls::{Call, Then};
use super::kernel::{Registers, Stop, Tracee};
use super::{World, stream};
use crate::debugger::Trap;
use crate::record::Place;

/// The length of the instruction `syscall`.
const SYSCALL_BYTES: u64 = 2;

pub(super) struct Thread {
    pub id: Tracee,
    pub process: Tracee,
    /// Its IDs, from the supervisor's PID namespace to its own.
    pub ids: Vec<i32>,
    pub pid_namespace: String,
    pub host: usize,
    pub state: State,
    /// Its latest call.
    pub call: Call,
    /// How far that has come.
    pub progress: Progress,
    pub registers: Registers,
    /// Whether the kernel has yet to get them.
    pub is_changed: bool,
    /// The signal that it gets when it runs on, or 0.
    pub signal: i32,
    /// Looking for signals is slow, so this says whether one was sent since it had none.
    pub may_have_signals: bool,
    /// A stop that it came to while another thread had the turn.
    pub arrival: Option<Stop>,
    pub random: Stream,
    /// The virtual time of its steps.
    pub busy_ns: u64,
    /// Whether its process got SIGSTOP.
    pub is_paused: bool,
    /// How many faults hold it back.
    pub holds: u32,
    pub stalled_until_ns: Option<u64>,
    /// What its debug registers hold.
    pub watchpoints: Vec<Trap>,
    /// Under a debugger, the last slice in which it ran.
    pub last_slice: Option<u64>,
}

pub(super) enum State {
    Ready,
    /// It stands before a call that would block, at most until this time. Whatever wakes it, the
    /// call is looked at again.
    Waiting(On, Option<u64>),
    /// It is not stopped: it is dying, or waits for a disk's answer.
    InKernel,
    /// It has lent its memory to this child (vfork(2)).
    Lending(Tracee),
    /// It was the first of its process, and has exited before the others.
    Zombie,
}

/// What a thread waits for, besides time and signals.
pub(super) enum On {
    Nothing,
    Futex(Waiter),
    Descriptors(Vec<(Rc<OwnedFd>, PollFlags)>),
    /// The end of any process.
    Exit,
    /// The end of asynchronous I/O.
    Events,
}

/// What is known of a call between its attempts.
#[derive(Default)]
pub(super) struct Progress {
    pub stage: Stage,
    /// What its host's monotonic clock showed at its first attempt.
    pub began_ns: Option<u64>,
    /// The bytes that it has written or read.
    pub written: usize,
    /// Whether what it waited for has happened.
    pub is_woken: bool,
    /// Whether the kernel has just said that it would block.
    pub has_tried: bool,
}

#[derive(Default, Clone, Copy)]
pub(super) enum Stage {
    /// The thread stands before the call.
    Before,
    /// The kernel makes it, and this follows.
    Within(Then),
    /// The thread is on its way back to it.
    Returning,
    #[default]
    After,
}

pub(super) struct Process {
    pub pidfd: OwnedFd,
    pub program: PathBuf,
    /// The descriptors that it has used, until it closes them.
    pub descriptors: BTreeMap<i32, Descriptor>,
    pub contexts: Contexts,
    /// Whether it has made a signalfd(2).
    pub reads_signals: bool,
    /// The index of the clock page that it has mapped.
    pub page: usize,
}

impl Thread {
    pub(crate) fn can_run(&self) -> bool {
        matches!(self.state, State::Ready)
            && !self.is_paused
            && self.holds == 0
            && self.stalled_until_ns.is_none()
    }

    pub(crate) fn wake(&mut self) {
        if matches!(self.state, State::Waiting(..)) {
            self.state = State::Ready;
        }
    }

    /// Returns whether it is neither the controller's nor that of a node's init.
    pub(crate) fn is_of_program(&self, first: Tracee) -> bool {
        self.process != first && self.ids.last() != Some(&1)
    }

    /// Puts a call with these arguments into the registers.
    pub(crate) fn set_call(&mut self, number: u64, args: [u64; 6]) {
        let it = &mut self.registers;
        it.orig_rax = number;
        [it.rdi, it.rsi, it.rdx, it.r10, it.r8, it.r9] = args;
        self.is_changed = true;
    }

    /// Makes the thread execute its `syscall` once more, unless the call is over.
    pub(crate) fn rewind(&mut self) {
        if matches!(self.progress.stage, Stage::Before | Stage::Within(_)) {
            self.set_call(u64::MAX, self.call.args);
            self.registers.rax = self.call.number;
            self.registers.rip -= SYSCALL_BYTES;
        }
    }

    pub(crate) fn flush(&mut self) {
        if std::mem::take(&mut self.is_changed) {
            self.id.set_registers(&self.registers);
        }
    }
}

impl World {
    /// Returns a thread that lives.
    pub(super) fn thread(&mut self, id: Tracee) -> &mut Thread {
        self.threads.get_mut(&id).expect("a thread that lives")
    }

    /// Returns the process of a thread that lives. Its first thread is the last to be reaped.
    pub(super) fn process(&mut self, id: Tracee) -> &mut Process {
        self.processes.get_mut(&id).expect("a process that lives")
    }

    pub(super) fn threads_of(&mut self, process: Tracee) -> impl Iterator<Item = &mut Thread> {
        (self.threads.values_mut()).filter(move |it| it.process == process)
    }

    /// Returns the thread that `asker` knows by this ID.
    pub(super) fn find(&self, asker: Tracee, id: i32) -> Option<&Thread> {
        let asker = self.threads.get(&asker)?;
        let depth = asker.ids.len().checked_sub(1)?;
        self.threads.values().find(|it| {
            it.ids.get(depth) == Some(&id)
                && (depth == 0 || it.pid_namespace == asker.pid_namespace)
        })
    }

    /// Takes in a new thread, which a thread of `parent` has made.
    pub(super) fn adopt(&mut self, id: Tracee, host: usize, parent: Option<Tracee>) -> Result<()> {
        let status = id.status().or_failed("failed to look at a new thread")?;
        if status.process == id {
            let parent = parent.and_then(|it| self.processes.get(&it));
            let process = Process {
                pidfd: id.pidfd().or_failed("failed to open a new process")?,
                program: parent
                    .map(|parent| parent.program.clone())
                    .unwrap_or_default(),
                descriptors: BTreeMap::new(),
                contexts: Contexts::new(),
                reads_signals: parent.is_some_and(|it| it.reads_signals),
                page: parent.map_or(0, |it| it.page),
            };
            self.processes.insert(id, process);
        }
        let thread = Thread {
            id,
            process: status.process,
            ids: status.ids,
            pid_namespace: id.namespace("pid"),
            host,
            state: State::Ready,
            call: Call::none(id, status.process, host),
            progress: Progress::default(),
            registers: id.registers(),
            is_changed: false,
            signal: 0,
            may_have_signals: false,
            arrival: None,
            random: stream(self.seed, id.0.unsigned_abs()),
            busy_ns: 0,
            is_paused: false,
            holds: 0,
            stalled_until_ns: None,
            watchpoints: Vec::new(),
            last_slice: None,
        };
        self.threads.insert(id, thread);
        Ok(())
    }

    /// Forgets a thread that has been reaped, and wakes whoever waits for that.
    pub(super) fn bury(&mut self, id: Tracee, code: u8) {
        let Some(dead) = self.threads.remove(&id) else {
            return;
        };
        self.is_unsettled = true;
        let joiners = self.wake_joiners(dead.process);
        if self.servants.contains(&id) {
            // A disk is unmounted at a real time, so what follows from that is off the record too.
            self.servants.retain(|it| *it != id);
            self.servants.extend(joiners);
        }
        if id != dead.process {
            return;
        }
        self.processes.remove(&id);
        self.net.expect_close(None);
        self.timers.forget(id, |_| true);
        self.return_memory(id);
        if id == self.first {
            self.exit_code = Some(code);
        }
        for thread in self.threads.values_mut() {
            if matches!(thread.state, State::Waiting(On::Exit, _)) {
                thread.wake();
            }
        }
        // Its parent gets SIGCHLD, and its children may have asked for a signal.
        self.notice_all_signals();
    }

    /// Lets the parent run on that had lent its memory to this process.
    pub(super) fn return_memory(&mut self, child: Tracee) {
        for thread in self.threads.values_mut() {
            if matches!(thread.state, State::Lending(it) if it == child) {
                thread.state = State::Ready;
            }
        }
    }

    /// Describes a thread's current step.
    pub(super) fn place(&self, id: Tracee) -> Place {
        let thread = self.threads.get(&id);
        let plug = thread.and_then(|it| self.net.plug(it.host));
        Place {
            step: self.journal.record.steps,
            time_us: self.journal.since_zero_ns(self.now_ns).map(|it| it / 1_000),
            host: plug.map(|it| it.name.clone()),
            thread: id.name(),
            thread_id: thread.and_then(|it| it.ids.last().copied()).unwrap_or(id.0),
            call: thread.map(|it| it.call.name()).unwrap_or_default(),
        }
    }
}
