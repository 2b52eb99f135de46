//! Serves gdb's remote protocol.
//!
//! gdb sees one inferior, whose threads are those of all processes in the timeline's scope. They run
//! one program at the same addresses, so a breakpoint holds on several nodes and across restarts.

mod connection;
mod extensions;

use std::collections::BTreeMap;
use std::fs::File;
use std::path::Path;

use basics::{Context, Result};
use gdbstub::common::{Signal, Tid};
use gdbstub::stub::state_machine::GdbStubStateMachine as Machine;
use gdbstub::stub::{DisconnectReason, GdbStub, MultiThreadStopReason};
use gdbstub::target::ext::base::reverse_exec::ReplayLogPosition;
use gdbstub::target::ext::breakpoints::WatchKind;
use nix::libc;

use super::protocol::{Order, Reason, Run, Thread, Trap};
use super::timeline::{Aborted, Position, Timeline};
use connection::Connection;

type StopReason = MultiThreadStopReason<u64>;

/// How gdb left.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Farewell {
    Detach,
    Kill,
}

/// What gdb has asked for.
#[derive(Debug, Clone, Copy, Default)]
struct Resumption {
    is_backward: bool,
    stepped: Option<i32>,
    /// The thread that it named, and whether it expects no other to stop.
    named: Option<i32>,
    is_locked: bool,
}

struct Stub<'a, 'b> {
    timeline: &'a mut Timeline<'b>,
    /// Where gdb finds the program.
    executable: &'a Path,
    nodes: &'a [String],
    auxv: Vec<u8>,
    /// The threads that gdb sees, led by the one that ran last.
    threads: Vec<Thread>,
    traps: Vec<Trap>,
    /// The code at each address that has had a breakpoint. gdb sets them anew at every stop, also
    /// when it has gone back to before their library was loaded.
    code: BTreeMap<u64, [u8; 4]>,
    /// The process in which each address was first watched. gdb knows only its old value, and would
    /// hide a write of another process that happens to equal it.
    watched_in: BTreeMap<u64, i32>,
    resumption: Option<Resumption>,
}

/// Serves one gdb until it leaves. A thread of the timeline's scope must be alive.
pub fn serve(
    timeline: &mut Timeline<'_>,
    executable: &Path,
    nodes: &[String],
    socket: File,
) -> Result<Farewell> {
    let connection = Connection::new(socket);
    timeline.is_interrupted = Box::new(connection.input_probe());
    let mut stub = Stub {
        timeline,
        executable,
        nodes,
        auxv: Vec::new(),
        threads: Vec::new(),
        traps: vec![Trap::Crash],
        code: BTreeMap::new(),
        watched_in: BTreeMap::new(),
        resumption: None,
    };
    let farewell = stub.converse(connection);
    timeline.is_interrupted = Box::new(|| false);
    farewell
}

impl Stub<'_, '_> {
    fn converse(&mut self, connection: Connection) -> Result<Farewell> {
        const BROKEN: &str = "the connection to gdb failed";
        let first = self.refresh_threads()?;
        self.auxv = self.timeline.ask(&Order::Auxv(id_of(first)))?;
        let mut machine = GdbStub::new(connection)
            .run_state_machine(self)
            .or_failed(BROKEN)?;
        loop {
            let next = match machine {
                Machine::Idle(mut gdb) => match gdb.borrow_conn().read(self.timeline.replays) {
                    Some(byte) => gdb.incoming_data(self, byte),
                    None => return Ok(Farewell::Kill),
                },
                Machine::Running(mut gdb) => match self.travel()? {
                    Some(reason) => gdb.report_stop(self, reason),
                    None => match gdb.borrow_conn().read(self.timeline.replays) {
                        Some(byte) => gdb.incoming_data(self, byte),
                        None => return Ok(Farewell::Kill),
                    },
                },
                Machine::CtrlCInterrupt(gdb) => {
                    let (tid, signal) = (self.refresh_threads()?, Signal::SIGINT);
                    gdb.interrupt_handled(self, Some(StopReason::SignalWithThread { tid, signal }))
                }
                Machine::Disconnected(mut gdb) if gdb.get_reason() == DisconnectReason::Kill => {
                    gdb.borrow_conn().confirm_kill();
                    return Ok(Farewell::Kill);
                }
                Machine::Disconnected(_) => return Ok(Farewell::Detach),
            };
            machine = next.or_failed(BROKEN)?;
        }
    }

    /// Moves as gdb has asked. Returns `None` if it has sent more meanwhile, which is Ctrl-C.
    fn travel(&mut self) -> Result<Option<StopReason>> {
        let Some(resumption) = self.resumption.take() else {
            return Ok(None);
        };
        let origin = self.timeline.position().clone();
        let moved = match resumption.is_backward {
            true => self.go_backward(resumption),
            false => self.go_forward(resumption),
        };
        let moved = match moved {
            // The nodes are gone, and gdb needs them to go back from here.
            Err(Aborted::Ended(_)) => {
                let last = Position::before(self.timeline.halt().slice);
                let end = std::cmp::max_by_key(last, origin, Position::slice);
                self.timeline
                    .seek(&end)
                    .and_then(|()| self.at_edge(ReplayLogPosition::End))
            }
            moved => moved,
        };
        match moved {
            Err(Aborted::Interrupted) => Ok(None),
            moved => Ok(Some(moved?)),
        }
    }

    fn go_forward(&mut self, resumption: Resumption) -> Result<StopReason, Aborted> {
        let step = resumption.stepped.map(|id| (id, 1));
        let run = Run {
            traps: self.traps.clone(),
            step,
            ..Run::default()
        };
        // The recorded order of threads must hold, so the others run even then.
        let only = resumption.named.filter(|_| resumption.is_locked);
        loop {
            let halt = self.timeline.run(&run)?;
            let trap = halt.traps().first().copied();
            if trap.is_none() || only.is_none_or(|id| id == halt.thread.id) {
                return self.at_trap(trap);
            }
        }
    }

    fn go_backward(&mut self, resumption: Resumption) -> Result<StopReason, Aborted> {
        let found = match resumption.stepped {
            Some(id) => self.timeline.step_backward(id)?.then_some(None),
            None => {
                let traps = self
                    .traps
                    .iter()
                    .copied()
                    .filter(|trap| !self.is_in_loader(*trap));
                self.timeline
                    .continue_backward(&Vec::from_iter(traps))?
                    .map(Some)
            }
        };
        match found {
            Some(trap) => self.at_trap(trap),
            None => self.at_edge(ReplayLogPosition::Begin),
        }
    }

    /// gdb has breakpoints of its own in the dynamic loader, which lies above all libraries. Going
    /// back over each would cost several replays.
    fn is_in_loader(&self, trap: Trap) -> bool {
        let words = Vec::from_iter(
            self.auxv
                .as_chunks()
                .0
                .iter()
                .copied()
                .map(u64::from_ne_bytes),
        );
        words.chunks(2).any(|entry| {
            matches!((entry, trap), ([libc::AT_BASE, base @ (1..)], Trap::Breakpoint { address, .. }) if address >= *base)
        })
    }

    fn at_trap(&mut self, trap: Option<Trap>) -> Result<StopReason, Aborted> {
        let tid = self.refresh_threads()?;
        Ok(match trap {
            Some(Trap::Breakpoint { .. }) => StopReason::SwBreak(tid),
            Some(Trap::Watchpoint {
                address, on_reads, ..
            }) if self.watched_in.get(&address) == Some(&self.timeline.halt().thread.process) => {
                let kind = if on_reads {
                    WatchKind::ReadWrite
                } else {
                    WatchKind::Write
                };
                StopReason::Watch {
                    tid,
                    kind,
                    addr: address,
                }
            }
            _ => {
                let signal = match self.timeline.halt().reason {
                    // The others have the same numbers in gdb as in Linux.
                    Reason::Crash(libc::SIGBUS) => Signal::SIGBUS,
                    Reason::Crash(signal) => Signal(signal as u8),
                    _ => Signal::SIGTRAP,
                };
                StopReason::SignalWithThread { tid, signal }
            }
        })
    }

    fn at_edge(&mut self, pos: ReplayLogPosition) -> Result<StopReason, Aborted> {
        Ok(StopReason::ReplayLog {
            tid: Some(self.refresh_threads()?),
            pos,
        })
    }

    /// Returns the thread to show. gdb needs one, so if the scope has none, it runs on until it has.
    fn refresh_threads(&mut self) -> Result<Tid, Aborted> {
        loop {
            self.threads = self.timeline.threads()?;
            let (scope, halt) = (&self.timeline.scope, self.timeline.halt());
            let is_stepped = |thread: &Thread| halt.stepped > 0 && thread.id == halt.thread.id;
            self.threads
                .retain(|thread| scope.covers(&thread.host, &thread.program) || is_stepped(thread));
            let recency = |place: &usize| {
                let thread = &self.threads[*place];
                (thread.id == halt.thread.id, thread.last_slice)
            };
            if let Some(latest) = (0..self.threads.len()).max_by_key(recency) {
                self.threads[..=latest].rotate_right(1);
                return Ok(tid_of(self.threads[0].id));
            }
            match self
                .timeline
                .run(&Run {
                    until_scope: true,
                    ..Run::default()
                })
                .map(drop)
            {
                Err(Aborted::Ended(_)) if self.timeline.halt().slice > 0 => {
                    self.timeline
                        .seek(&Position::before(self.timeline.halt().slice))?;
                }
                moved => moved?,
            }
        }
    }
}

fn id_of(tid: Tid) -> i32 {
    tid.get() as i32
}

fn tid_of(id: i32) -> Tid {
    Tid::new(id as usize).unwrap_or(Tid::MIN)
}
