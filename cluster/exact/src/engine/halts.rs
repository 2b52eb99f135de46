//! Halts the cluster for a debugger, and answers its questions. Neither is a step, or takes virtual time.

use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::time::{Duration, Instant};

use basics::{Context, Error, Result};

use super::World;
use super::kernel::Tracee;
use crate::debugger::protocol::{Halt, Link, Order, Reason, Run, Scope, Thread};

/// The real time after which the debugger is asked whether to go on.
const PAUSE_INTERVAL: Duration = Duration::from_millis(100);

pub(super) struct Debugger {
    link: Link,
    scope: Scope,
    pub run: Run,
    /// The instructions of `run.step` that are done.
    pub stepped: u64,
    pub is_single_stepping: bool,
    /// The number of the current slice, from 1.
    pub slice: u64,
    last_slice_of_scope: u64,
    resumed: Instant,
}

impl Debugger {
    pub(crate) fn new(socket: File) -> Self {
        Debugger {
            link: Link::new(socket),
            scope: Scope::default(),
            run: Run::default(),
            stepped: 0,
            is_single_stepping: false,
            slice: 0,
            last_slice_of_scope: 0,
            resumed: Instant::now(),
        }
    }

    /// Tells that the run is over. Nobody may listen any more.
    pub(crate) fn tell_end(mut self) {
        let (slice, thread) = (self.last_slice_of_scope, Thread::default());
        let _ = self.link.send(&Halt {
            slice,
            time_ns: None,
            thread,
            stepped: 0,
            reason: Reason::End,
        });
    }
}

impl World {
    pub(super) fn debugger(&mut self) -> &mut Debugger {
        self.debugger
            .as_mut()
            .expect("a replay that has a debugger")
    }

    /// Counts the slice that this thread is about to take, and halts before it if that is asked for.
    pub(super) fn begin_slice(&mut self, id: Tracee) -> Result<()> {
        if self.journal.record.difference.is_some() {
            return Err(Error::failed("the replay differs from the original"));
        }
        let (is_in_scope, time_ns) = (
            self.is_in_scope(id),
            self.journal.since_zero_ns(self.now_ns),
        );
        let has_lost_thread = self
            .debugger()
            .run
            .step
            .is_some_and(|(id, _)| !self.threads.contains_key(&Tracee(id)));
        let debugger = self.debugger();
        debugger.slice += 1;
        if is_in_scope {
            debugger.last_slice_of_scope = debugger.slice;
        }
        let (run, is_pause_due) = (&debugger.run, debugger.resumed.elapsed() > PAUSE_INTERVAL);
        if has_lost_thread
            || run.until_scope && is_in_scope
            || run.until_slice.is_some_and(|slice| debugger.slice >= slice)
            || run.until_ns.is_some_and(|ns| time_ns >= Some(ns))
        {
            self.halt(id, Reason::Reached)
        } else if let Some(written) = run.writes.and_then(|writes| self.next_write(id, writes)) {
            self.halt(id, Reason::Write(written))
        } else if is_pause_due {
            self.halt(id, Reason::Pause)
        } else {
            Ok(())
        }
    }

    pub(super) fn is_in_scope(&self, id: Tracee) -> bool {
        let (Some(debugger), Some(host)) = (&self.debugger, self.host_of_program(id)) else {
            return false;
        };
        debugger
            .scope
            .covers(host, &self.processes[&self.threads[&id].process].program)
    }

    fn host_of_program(&self, id: Tracee) -> Option<&String> {
        let thread = self.threads.get(&id)?;
        let is_of_program = self.threads.get(&thread.process)?.is_of_program(self.first);
        Some(&self.net.plug(thread.host).filter(|_| is_of_program)?.name)
    }

    /// Takes the debugger's orders until it lets the cluster run on.
    pub(super) fn halt(&mut self, id: Tracee, reason: Reason) -> Result<()> {
        const GONE: &str = "the debugger has left";
        let halt = Halt {
            slice: self.debugger().slice,
            time_ns: self.journal.since_zero_ns(self.now_ns),
            thread: self.describe(id),
            stepped: std::mem::take(&mut self.debugger().stepped),
            reason,
        };
        let mut answer = serde_json::json!(halt);
        loop {
            let debugger = self.debugger();
            debugger.link.send(&answer).or_failed(GONE)?;
            answer = match debugger.link.receive().or_failed(GONE)? {
                Order::Run(scope, run) => {
                    (debugger.scope, debugger.run, debugger.resumed) = (scope, run, Instant::now());
                    return Ok(());
                }
                Order::Threads => {
                    let ids = self
                        .threads
                        .keys()
                        .filter(|id| self.host_of_program(**id).is_some());
                    serde_json::json!(Vec::from_iter(ids.map(|id| self.describe(*id))))
                }
                Order::Registers(id) => self.register_bytes(Tracee(id)).unwrap_or_default().into(),
                Order::Auxv(id) => fs::read(format!("/proc/{id}/auxv"))
                    .unwrap_or_default()
                    .into(),
                Order::Read {
                    thread,
                    address,
                    length,
                } => self
                    .peek(Tracee(thread), address, length)
                    .unwrap_or_default()
                    .into(),
                Order::Leave => {
                    self.leave_stopped();
                    self.write_record()?;
                    serde_json::json!(self.journal.record.stopped)
                }
            };
        }
    }

    fn describe(&self, id: Tracee) -> Thread {
        let thread = &self.threads[&id];
        Thread {
            id: id.0,
            process: thread.process.0,
            name: id.name(),
            host: self.host_of_program(id).cloned().unwrap_or_default(),
            program: self.processes[&thread.process].program.clone(),
            last_slice: thread.last_slice,
        }
    }

    fn peek(&self, id: Tracee, address: u64, length: usize) -> Option<Vec<u8>> {
        self.host_of_program(id)?;
        // The threads that would serve such a page are halted too.
        if self.has_disks
            && id.maps_file_below(
                crate::FOLDER,
                address..address.saturating_add(length as u64),
            )
        {
            return None;
        }
        let mut bytes = vec![0; length];
        let length = id.memory().ok()?.read_at(&mut bytes, address).ok()?;
        bytes.truncate(length);
        Some(bytes)
    }

    /// Returns the registers as gdb expects them of Linux on x86-64.
    #[rustfmt::skip]
    fn register_bytes(&self, id: Tracee) -> Option<Vec<u8>> {
        const X87_BYTES: usize = 10;
        let thread = self.threads.get(&id)?;
        let all = if thread.is_changed || !id.is_stopped() { thread.registers } else { id.registers() };
        let float = id.float_registers();
        let general = [
            all.rax, all.rbx, all.rcx, all.rdx, all.rsi, all.rdi, all.rbp, all.rsp,
            all.r8, all.r9, all.r10, all.r11, all.r12, all.r13, all.r14, all.r15, all.rip,
        ];
        let short = [all.eflags, all.cs, all.ss, all.ds, all.es, all.fs, all.gs].map(|word| word as u32);
        let control = [float.cwd, float.swd, float.ftw, 0, 0, 0, 0, float.fop].map(u32::from);
        let bytes_of = |words: &[u32]| Vec::from_iter(words.iter().flat_map(|word| word.to_le_bytes()));
        let mut bytes = general.map(u64::to_le_bytes).concat();
        bytes.extend(bytes_of(&short));
        bytes.extend(bytes_of(&float.st_space).chunks(16).flat_map(|register| &register[..X87_BYTES]));
        bytes.extend(bytes_of(&[&control[..], &float.xmm_space, &[float.mxcsr]].concat()));
        bytes.extend([all.orig_rax, all.fs_base, all.gs_base].map(u64::to_le_bytes).concat());
        Some(bytes)
    }
}
