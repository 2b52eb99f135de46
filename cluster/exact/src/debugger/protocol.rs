//! The orders that a supervisor takes while its cluster is halted, and its answers.
//!
//! A *slice* is what one thread does from one decision of the scheduler to the next: a system call,
//! and the code up to its next call. Slices have the same numbers in every replay.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Write};
use std::net::SocketAddrV4;
use std::path::PathBuf;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// Threads are given by [`Thread::id`].
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Order {
    /// Answers the next [`Halt`].
    Run(Scope, Run),
    /// Answers the [`Thread`]s of all programs.
    Threads,
    /// Answers the bytes of a thread's registers, in gdb's order.
    Registers(i32),
    /// Answers the bytes of a process's auxiliary vector.
    Auxv(i32),
    /// Answers as many of these bytes as can be read.
    Read {
        thread: i32,
        address: u64,
        length: usize,
    },
    /// Stops tracing the nodes, and answers their [`Stopped`](crate::record::Stopped) processes.
    Leave,
}

/// The threads in which traps fire.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Scope {
    pub hosts: Vec<String>,
    /// `None` stands for every program.
    pub program: Option<PathBuf>,
}

impl Scope {
    pub(crate) fn covers(&self, host: &String, program: &PathBuf) -> bool {
        self.hosts.contains(host) && self.program.as_ref().is_none_or(|own| own == program)
    }
}

/// What halts the cluster next. The first that happens does.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Run {
    pub traps: Vec<Trap>,
    /// This thread has executed so many instructions, or has ended.
    pub step: Option<(i32, u64)>,
    pub until_slice: Option<u64>,
    /// A time of the history.
    pub until_ns: Option<u64>,
    /// A thread of the scope begins a slice.
    pub until_scope: bool,
    /// Any thread is about to make such a write.
    pub writes: Option<Writes>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Trap {
    /// It is set only where the address has this code: a process that is still loading its
    /// libraries may have data there.
    Breakpoint { address: u64, code: [u8; 4] },
    /// One debug register. The length is 1, 2, 4 or 8, and divides the address.
    Watchpoint {
        address: u64,
        length: u64,
        on_reads: bool,
    },
    /// A signal such as SIGSEGV or SIGABRT that no handler catches.
    Crash,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Writes {
    ToFiles,
    ToSockets,
}

/// Where the cluster stands still.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Halt {
    pub(crate) slice: u64,
    /// `None` before the history begins.
    pub time_ns: Option<u64>,
    /// The thread of that slice.
    pub thread: Thread,
    /// How many instructions of [`Run::step`] were executed.
    pub(crate) stepped: u64,
    pub reason: Reason,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Reason {
    /// Before the slice: one of the `until` conditions holds, or the stepped thread has ended.
    Reached,
    /// Before the slice, which begins with this write.
    Write(Written),
    /// Before the slice, only so that the user can interrupt.
    Pause,
    /// Between two instructions: these traps fired, or the steps are done.
    Trapped(Vec<Trap>),
    /// The thread is about to die of this signal.
    Crash(i32),
    /// The run is over. The slice is the last of the scope.
    End,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Thread {
    /// As the supervisor sees it. No other thread of the run has it.
    pub(crate) id: i32,
    pub(crate) process: i32,
    pub(crate) name: String,
    /// Empty for Whitewater's own threads.
    pub host: String,
    pub program: PathBuf,
    /// The last slice in which it ran.
    pub(crate) last_slice: Option<u64>,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Written {
    pub descriptor: i32,
    pub sink: Sink,
    /// Bytes that are not UTF-8 are replaced.
    pub text: String,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Sink {
    /// What `/proc` calls it, also for a pipe.
    File(PathBuf),
    Socket {
        local: SocketAddrV4,
        peer: SocketAddrV4,
    },
}

/// One end of a socket with a line of JSON for each message.
pub(crate) struct Link(BufReader<File>);

impl Link {
    pub(crate) fn new(socket: File) -> Self {
        Link(BufReader::new(socket))
    }

    pub(crate) fn send(&mut self, message: &impl Serialize) -> io::Result<()> {
        let line = serde_json::to_string(message)? + "\n";
        self.0.get_mut().write_all(line.as_bytes())
    }

    pub(crate) fn receive<T: DeserializeOwned>(&mut self) -> io::Result<T> {
        let mut line = String::new();
        self.0.read_line(&mut line)?;
        Ok(serde_json::from_str(&line)?)
    }
}
