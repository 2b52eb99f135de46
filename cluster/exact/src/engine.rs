//! The supervisor: which thread runs next, and how time passes.
//!
//! Every thread but one is stopped. A *step* lets one make a system call and run on to its next.
//! Only calls that can reach another thread or observe time end a step. The others are *quiet*: they
//! take no time and are not in the digest, so the length of a path or of a file in `/proc` changes
//! nothing. When no thread can run, time jumps to the next deadline.

mod calls;
mod clocks;
mod flight;
mod halts;
mod image;
mod instructions;
mod journal;
#[allow(unsafe_code, reason = "it speaks to the kernel")]
mod kernel;
mod net;
mod requests;
mod spin;
mod step;
mod threads;
mod traps;

use std::collections::BTreeMap;
use std::fs::File;
use std::os::fd::AsFd;
use std::process::Command;

use basics::{Context, Error, Result};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use seeds::{Purpose, Stream};

use crate::debugger::Reason;
use crate::record::Stopped;
use crate::{Settings, Switch};
use calls::files::Inodes;
use calls::time::Timeout;
use calls::timers::Timers;
use clocks::Clocks;
use halts::Debugger;
use image::Images;
use journal::Journal;
use kernel::{Stop, Tracee};
use net::Net;
use threads::{On, Process, State, Thread};

pub(crate) use kernel::exchange;

const NS_PER_MS: u64 = 1_000_000;
const NS_PER_S: u64 = 1_000_000_000;

/// The virtual time of one step, about what it really takes. Computing takes none.
const STEP_NS: u64 = 10_000;

/// After each step, another thread is drawn once in this many times.
const SWITCH_ODDS: u64 = 8;

/// In a run with stalls, a node's thread must wait for its turn once in this many times.
const STALL_ODDS: u64 = 16;

/// A stall is the longest one, halved fewer times than this. On a busy machine too, most are short.
const STALL_HALVINGS: u64 = 6;

/// The supervisor's own files, on a file system that only its programs see.
const HOME: &str = "/dev/shm/whitewater";

/// The seed's streams. Those of threads follow, by their IDs, which begin with 3.
const ORDER: u32 = 0;
const LATENCIES: u32 = 1;

/// Returns one of them. The complement keeps them apart from those of Maelstrom's services.
fn stream(seed: u64, number: u32) -> Stream {
    Stream::new(!seed, Purpose::Services, number)
}

/// The machine that a network namespace stands for, apart from its sockets.
#[derive(Debug, Default)]
struct Host {
    clocks: Clocks,
    holds: BTreeMap<u64, requests::Hold>,
}

struct World {
    now_ns: u64,
    seed: u64,
    order: Stream,
    stall_max_ns: u64,
    threads: BTreeMap<Tracee, Thread>,
    processes: BTreeMap<Tracee, Process>,
    /// The first process. Its clocks are true on every host.
    first: Tracee,
    exit_code: Option<u8>,
    hosts: Vec<Host>,
    /// The index of each host, by the name of its namespace.
    namespaces: BTreeMap<String, usize>,
    net: Net,
    /// `SO_RCVTIMEO` and `SO_SNDTIMEO`, which the kernel would count in real time, by what `/proc`
    /// calls the socket. All its descriptors share them.
    socket_timeouts: BTreeMap<String, [Timeout; 2]>,
    timers: Timers,
    inodes: Inodes,
    /// How often an SDK has opened its file.
    sdk_opens: u64,
    images: Images,
    leaves: instructions::Leaves,
    loops: spin::Loops,
    journal: Journal,
    /// Whether a thread has run since the waiters' descriptors were polled.
    is_stirred: bool,
    /// Whether threads may be dying, or returning from the kernel.
    is_unsettled: bool,
    /// Whether the first program serves FUSE disks.
    has_disks: bool,
    /// The threads that do.
    servants: Vec<Tracee>,
    /// Whether one of them runs.
    is_serving: bool,
    /// New threads that stopped before their parents did.
    early: BTreeMap<Tracee, Stop>,
    debugger: Option<Debugger>,
}

/// Runs a program, and all that it starts, until it exits. Returns its exit code. The nodes' threads stall
/// now and then, for at most `stall_max_ms`. With a socket, it halts and runs as a debugger orders.
///
/// This process must have one thread, and PID, mount and network namespaces of its own. If the
/// settings leave the nodes stopped, it never returns.
pub fn supervise(
    settings: &Settings,
    stall_max_ms: u64,
    program: Command,
    switch: Box<dyn Switch>,
    debugger: Option<File>,
) -> Result<u8> {
    let journal = Journal::begin(settings)?;
    kernel::prepare(settings).or_failed("failed to prepare a deterministic run")?;
    let images = Images::new().or_failed("failed to make the virtual clock")?;
    let latencies = stream(settings.seed, LATENCIES);
    let net = Net::new(switch, latencies).or_failed("failed to make the virtual network")?;
    let first = kernel::launch(settings, program, calls::filter()?).map_err(|error| {
        Error::failed(format!("failed to trace a process: {error}"))
            .with_hint("`whitewater doctor` says what this machine lacks")
    })?;
    let mut world = World {
        now_ns: 0,
        seed: settings.seed,
        order: stream(settings.seed, ORDER),
        stall_max_ns: stall_max_ms.saturating_mul(NS_PER_MS),
        threads: BTreeMap::new(),
        processes: BTreeMap::new(),
        first,
        exit_code: None,
        hosts: Vec::new(),
        namespaces: BTreeMap::new(),
        net,
        socket_timeouts: BTreeMap::new(),
        timers: Timers::default(),
        inodes: Inodes::new(),
        images,
        leaves: BTreeMap::new(),
        loops: spin::Loops::default(),
        journal,
        is_stirred: true,
        is_unsettled: true,
        sdk_opens: 0,
        has_disks: false,
        servants: Vec::new(),
        is_serving: false,
        early: BTreeMap::new(),
        debugger: debugger.map(Debugger::new),
    };
    let ended = world.run(settings);
    let written = world.write_record();
    match ended.and_then(|code| written.map(|()| code))? {
        Some(code) => {
            if let Some(debugger) = world.debugger {
                debugger.tell_end();
            }
            Ok(code)
        }
        None => loop {
            std::thread::park();
        },
    }
}

impl World {
    /// Returns the first program's exit code, or `None` if the nodes were left stopped.
    fn run(&mut self, settings: &Settings) -> Result<Option<u8>> {
        let host = self.add_host(self.first);
        self.adopt(self.first, host, None)?;
        self.thread(self.first).state = State::InKernel;
        self.settle()?;
        if self.debugger.is_some() {
            self.halt(self.first, Reason::Reached)?;
        }
        let mut fork = settings.replay.fork;
        let mut ready = Vec::new();
        while self.exit_code.is_none() {
            let has_come = |ms: u64| {
                let since_ns = self.journal.since_zero_ns(self.now_ns);
                since_ns.is_some_and(|it| it >= ms.saturating_mul(NS_PER_MS))
            };
            if settings.replay.until_ms.is_some_and(has_come) {
                self.leave_stopped();
                return Ok(None);
            }
            if let Some((_, seed)) = fork.take_if(|(ms, _)| has_come(*ms)) {
                self.reseed(seed);
            }
            if self.now_ns / NS_PER_MS > settings.limit_ms {
                let limit_s = settings.limit_ms / 1_000;
                let why = format!("the run did not end within {limit_s} s of virtual time");
                return Err(Error::failed(why));
            }
            let next_ns = self.wake();
            self.settle()?;
            ready.clear();
            ready.extend((self.threads.values().filter(|it| it.can_run())).map(|it| it.id));
            match self.order.pick(&ready) {
                Some(thread) if self.stall(*thread) => {}
                Some(thread) => self.take_turn(*thread)?,
                None => {
                    let stuck = || Error::failed("every thread waits for another, without a limit");
                    self.now_ns = next_ns.ok_or_else(stuck)?.max(self.now_ns);
                }
            }
        }
        Ok(self.exit_code)
    }

    /// Now and then, makes a node's thread wait as if for a busy CPU. Returns whether it did.
    fn stall(&mut self, id: Tracee) -> bool {
        let thread = &self.threads[&id];
        // Before the history begins, stalls would only make the start longer.
        let stalls = self.stall_max_ns > 0
            && self.journal.since_zero_ns(self.now_ns).is_some()
            && thread.is_of_program(self.first)
            && self.net.plug(thread.host).is_some_and(|plug| plug.is_node)
            && self.order.chance(1, STALL_ODDS);
        if stalls {
            let length_ns = self.stall_max_ns >> self.order.below(STALL_HALVINGS);
            self.thread(id).stalled_until_ns = Some(self.now_ns.saturating_add(length_ns));
        }
        stalls
    }

    /// Runs a thread until it waits, or loses the draw.
    fn take_turn(&mut self, thread: Tracee) -> Result<()> {
        self.is_stirred = true;
        loop {
            if self.debugger.is_some() {
                self.begin_slice(thread)?;
            }
            self.step(thread)?;
            self.settle()?;
            let can_run = self.threads.get(&thread).is_some_and(Thread::can_run);
            if !can_run || self.order.chance(1, SWITCH_ODDS) {
                return Ok(());
            }
        }
    }

    /// Fires due timers, delivers due packets and wakes their threads. Returns the next deadline.
    fn wake(&mut self) -> Option<u64> {
        self.is_stirred |= self.fire_timers() | self.net.advance(self.now_ns);
        while std::mem::take(&mut self.is_stirred) {
            self.poll_waiters();
        }
        let mut next_ns = [self.timers.next_ns(), self.net.next_ns()].map(|it| it.unwrap_or(!0));
        for thread in self.threads.values_mut() {
            thread
                .stalled_until_ns
                .take_if(|end_ns| *end_ns <= self.now_ns);
            next_ns[0] = next_ns[0].min(thread.stalled_until_ns.unwrap_or(!0));
            match thread.state {
                State::Waiting(_, Some(at_ns)) if at_ns <= self.now_ns => thread.wake(),
                State::Waiting(_, Some(at_ns)) => next_ns[0] = next_ns[0].min(at_ns),
                _ => {}
            }
        }
        next_ns.into_iter().filter(|it| *it != !0).min()
    }

    /// Wakes the threads whose descriptors are ready, and tells the network of closed sockets.
    fn poll_waiters(&mut self) {
        let mut owners = vec![None];
        let mut polled = vec![PollFd::new(self.net.as_fd(), PollFlags::POLLIN)];
        for thread in self.threads.values() {
            if let State::Waiting(On::Descriptors(watched), _) = &thread.state {
                polled.extend(
                    watched
                        .iter()
                        .map(|(fd, events)| PollFd::new(fd.as_fd(), *events)),
                );
                owners.resize(polled.len(), Some(thread.id));
            }
        }
        // A tick of the supervisor's own timer may interrupt it.
        self.is_stirred = poll(&mut polled, PollTimeout::ZERO).is_err();
        let mut polled = polled.iter();
        owners.retain(|_| polled.next().is_some_and(|it| it.any() != Some(false)));
        for owner in owners {
            match owner {
                Some(thread) => self.thread(thread).wake(),
                None => self.is_stirred |= self.net.attend(self.now_ns),
            }
        }
    }

    fn reseed(&mut self, seed: u64) {
        (self.seed, self.order) = (seed, stream(seed, ORDER));
        self.net.latencies = stream(seed, LATENCIES);
        for thread in self.threads.values_mut() {
            thread.random = stream(seed, thread.id.0.unsigned_abs());
        }
        self.journal.stop_comparing();
    }

    /// Stops tracing the nodes' programs, and leaves them stopped before their next calls.
    fn leave_stopped(&mut self) {
        for thread in self.threads.values_mut() {
            let node = self.net.plug(thread.host).filter(|it| it.is_node);
            let Some(node) = node.filter(|_| thread.is_of_program(self.first)) else {
                continue;
            };
            thread.rewind();
            thread.flush();
            thread.id.abandon(thread.process);
            if thread.id == thread.process {
                self.journal.record.stopped.push(Stopped {
                    node: node.name.clone(),
                    program: thread.id.name(),
                    pid: thread.id.0,
                });
            }
        }
    }

    /// Makes a host of the network namespace that this thread is in. Returns its index.
    fn add_host(&mut self, thread: Tracee) -> usize {
        (self.namespaces).insert(thread.namespace("net"), self.hosts.len());
        self.hosts.push(Host::default());
        self.net.add_host();
        self.hosts.len() - 1
    }
}
