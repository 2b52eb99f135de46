//! Runs a thread under a debugger's breakpoints, watchpoints and single steps.
//!
//! Breakpoints are in memory only while the thread runs. So the debugger never reads one, and a
//! restarted node needs no bookkeeping.

use std::fs::File;
use std::os::unix::fs::FileExt;

use basics::{Context, Result};

use super::World;
use super::flight::Arrival;
use super::kernel::{Resume, Stop, Tracee};
use super::spin::TrappedLoop;
use crate::debugger::protocol::{Reason, Trap};

const INT3: u8 = 0xcc;
const CRASHES: [i32; 5] = [
    libc::SIGSEGV,
    libc::SIGBUS,
    libc::SIGILL,
    libc::SIGFPE,
    libc::SIGABRT,
];

/// The breakpoints that are in a process's memory.
struct Inserted {
    memory: File,
    /// Each with the byte that it covers.
    originals: Vec<(u64, u8)>,
}

impl Inserted {
    /// Inserts those whose code is as expected, if any is.
    fn new(id: Tracee, breakpoints: &[(u64, Option<[u8; 4]>)]) -> Result<Self> {
        const PROBLEM: &str = "failed to set a breakpoint";
        let memory = id.memory().or_failed(PROBLEM)?;
        let originals = Vec::from_iter(breakpoints.iter().filter_map(|(address, expected)| {
            let code = id.read_int(*address).ok()?.to_ne_bytes();
            expected
                .is_none_or(|expected| expected == code)
                .then_some((*address, code[0]))
        }));
        for (address, _) in &originals {
            memory.write_all_at(&[INT3], *address).or_failed(PROBLEM)?;
        }
        Ok(Inserted { memory, originals })
    }

    /// The process may have died, or have mapped something else there.
    fn remove_from(&self, memory: &File) {
        for (address, original) in &self.originals {
            let mut byte = [0];
            if memory.read_exact_at(&mut byte, *address).is_ok() && byte == [INT3] {
                let _ = memory.write_all_at(&[*original], *address);
            }
        }
    }

    fn has(&self, wanted: u64) -> bool {
        self.originals.iter().any(|(address, _)| *address == wanted)
    }
}

impl World {
    /// Runs a thread to its next stop that is not the debugger's, and halts at those on the way.
    pub(super) fn run_with_traps(&mut self, id: Tracee, mut signal: i32) -> Result<Arrival> {
        self.thread(id).last_slice = Some(self.debugger().slice);
        // The instruction before which it has been trapped. At first it is still in the kernel.
        let mut trapped_at = None;
        let mut trapped_loop = TrappedLoop::default();
        loop {
            let (traps, steps) = match trapped_loop.is_waiting {
                // It must be parked as in the original, or the thread that it waits for never runs.
                true => (Vec::new(), None),
                false => (self.traps_of(id), self.debugger().run.step),
            };
            let steps = steps
                .filter(|(thread, _)| *thread == id.0)
                .map(|(_, count)| count);
            let is_single = steps.is_some()
                || trapped_loop.needs_single_steps()
                || trapped_at.is_some_and(|address| breakpoint_at(id, &traps, address).is_some());
            let breakpoints = match (is_single, trapped_at) {
                (false, _) => Vec::from_iter(traps.iter().filter_map(|trap| match trap {
                    Trap::Breakpoint { address, code } => Some((*address, Some(*code))),
                    _ => None,
                })),
                // Leaving the kernel is one step. After some stops, ptrace would add an instruction.
                (true, None) => vec![(id.registers().rip, None)],
                (true, Some(_)) => Vec::new(),
            };
            self.set_watchpoints(id, &traps)?;
            let inserted = (!breakpoints.is_empty())
                .then(|| Inserted::new(id, &breakpoints))
                .transpose()?;
            let how = if is_single {
                Resume::OneInstruction
            } else {
                Resume::Freely
            };
            id.resume(how, std::mem::take(&mut signal));
            self.debugger().is_single_stepping = is_single;
            let arrival = self.await_stop(id)?;
            self.debugger().is_single_stepping = false;
            if let Some(inserted) = &inserted {
                inserted.remove_from(&inserted.memory);
                if let Arrival::At(_, Stop::Birth { .. }) = arrival
                    && let Ok(copy) = id.event_thread().memory()
                {
                    inserted.remove_from(&copy);
                }
            }
            match arrival {
                Arrival::At(_, Stop::Interrupted) => continue,
                Arrival::At(_, Stop::Signal(libc::SIGTRAP)) => {
                    trapped_at = claim_trap(id, inserted.as_ref())
                }
                _ => return Ok(arrival),
            }
            let Some(address) = trapped_at else {
                return Ok(arrival);
            };
            trapped_loop.add_trap(id);
            let mut fired = self.fired_watchpoints(id);
            fired.extend(breakpoint_at(id, &traps, address));
            let debugger = self.debugger();
            debugger.stepped += u64::from(steps.is_some());
            if !fired.is_empty() || steps == Some(debugger.stepped) {
                self.halt(id, Reason::Trapped(fired))?;
            }
        }
    }

    /// Returns whether a single step of the supervisor's own has run into a trap.
    pub(super) fn has_met_trap(&mut self, id: Tracee) -> bool {
        self.debugger.is_some()
            && (id.signal_code() == libc::SI_KERNEL || !self.fired_watchpoints(id).is_empty())
    }

    /// Halts if this signal is a crash that the debugger waits for. The JVM catches many SIGSEGVs.
    pub(super) fn halt_at_crash(&mut self, id: Tracee, signal: i32) -> Result<()> {
        let is_fatal = || {
            id.status()
                .is_ok_and(|status| status.caught & 1 << (signal - 1) == 0)
        };
        match CRASHES.contains(&signal) && self.traps_of(id).contains(&Trap::Crash) && is_fatal() {
            true => self.halt(id, Reason::Crash(signal)),
            false => Ok(()),
        }
    }

    fn traps_of(&mut self, id: Tracee) -> Vec<Trap> {
        if self.is_in_scope(id) {
            self.debugger().run.traps.clone()
        } else {
            Vec::new()
        }
    }

    fn set_watchpoints(&mut self, id: Tracee, traps: &[Trap]) -> Result<()> {
        const CONTROL: usize = 7;
        let wanted = traps
            .iter()
            .filter(|trap| matches!(trap, Trap::Watchpoint { .. }));
        let watchpoints = &mut self.thread(id).watchpoints;
        if wanted.clone().eq(&*watchpoints) {
            return Ok(());
        }
        *watchpoints = wanted.copied().collect();
        let set = |index, value| {
            id.set_debug_register(index, value)
                .or_failed("failed to set a watchpoint")
        };
        // The kernel holds a new address to the old length, so each first watches one byte.
        set(CONTROL, 0x1111_0055)?;
        let mut control = 0;
        for (index, trap) in watchpoints.iter().enumerate() {
            if let Trap::Watchpoint {
                address,
                length,
                on_reads,
            } = *trap
            {
                let (size, access) = (
                    if length == 8 { 0b10 } else { length - 1 },
                    if on_reads { 0b11 } else { 0b01 },
                );
                control |= 1 << (2 * index) | (size << 2 | access) << (16 + 4 * index);
                set(index, address)?;
            }
        }
        set(CONTROL, control)
    }

    fn fired_watchpoints(&mut self, id: Tracee) -> Vec<Trap> {
        let watchpoints = &self.thread(id).watchpoints;
        // Other traps leave the status of the last one.
        if watchpoints.is_empty()
            || !matches!(id.signal_code(), libc::TRAP_TRACE | libc::TRAP_HWBKPT)
        {
            return Vec::new();
        }
        let status = id.debug_status();
        (0..)
            .zip(watchpoints)
            .filter(|(index, _)| status & 1 << index != 0)
            .map(|(_, trap)| *trap)
            .collect()
    }
}

/// Returns the next instruction of a thread that got SIGTRAP, or `None` if the signal is its program's own.
fn claim_trap(id: Tracee, inserted: Option<&Inserted>) -> Option<u64> {
    let mut registers = id.registers();
    match id.signal_code() {
        libc::SI_KERNEL if inserted?.has(registers.rip - 1) => {
            registers.rip -= 1;
            id.set_registers(&registers);
        }
        libc::TRAP_BRKPT..=libc::TRAP_UNK => {}
        _ => return None,
    }
    Some(registers.rip)
}

fn breakpoint_at(id: Tracee, traps: &[Trap], wanted: u64) -> Option<Trap> {
    traps.iter().copied().find(|trap| {
        matches!(*trap, Trap::Breakpoint { address, code } if address == wanted && id.read_int(address).map(i32::to_ne_bytes) == Ok(code))
    })
}
