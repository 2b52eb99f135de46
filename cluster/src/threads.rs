//! Holds one thread of a node at a line of its unmodified program, while the others run on.
//!
//! A [trap](trap) puts breakpoints on a sample of the program's [lines](lines). Those that run all the time are soon
//! hit and removed, so the thread that is held is at a line that rarely runs.

#[cfg(target_arch = "x86_64")]
mod lines;
#[cfg(target_arch = "x86_64")]
mod trap;

#[cfg(not(target_arch = "x86_64"))]
#[path = "threads/elsewhere.rs"]
mod trap;

use std::collections::BTreeMap;

use faults::Unavailable;
use faults::evidence::HeldThread;
use faults::target::Snare;
use nix::unistd::Pid;

use crate::process::scope;
use trap::Trap;

/// The trap of a node. A thread can have only one tracer, so there is one at a time, and it gives way to the others:
/// the clock faults, a debugger that takes stacks, and the leak check of a sanitizer.
#[derive(Default)]
pub(crate) struct NodeThreads {
    armed: Option<(u64, Trap)>,
    /// What the traps of open faults had caught when they were taken away.
    caught: BTreeMap<u64, HeldThread>,
}

impl NodeThreads {
    /// Sets a trap in the main one of these processes, in place of any other. Without a process, it catches nothing.
    pub(crate) fn arm(
        &mut self,
        fault: u64,
        processes: &[Pid],
        snare: &Snare,
    ) -> std::io::Result<()> {
        self.give_way();
        if let Some(process) = main_process(processes) {
            self.armed = Trap::set(process, snare)?.map(|trap| (fault, trap));
        }
        Ok(())
    }

    /// Removes the breakpoints, and lets a held thread go on.
    pub(crate) fn give_way(&mut self) {
        if let Some((fault, trap)) = self.armed.take() {
            self.caught.extend(trap.remove().map(|held| (fault, held)));
        }
    }

    pub(crate) fn has_caught(&self, fault: u64) -> bool {
        let is_holding = |(own, trap): &(u64, Trap)| *own == fault && trap.has_caught();
        self.caught.contains_key(&fault) || self.armed.as_ref().is_some_and(is_holding)
    }

    pub(crate) fn release(&mut self, fault: u64) -> Option<HeldThread> {
        if self.armed.as_ref().is_some_and(|(own, _)| *own == fault) {
            self.give_way();
        }
        self.caught.remove(&fault)
    }
}

/// Checks that the main one of these processes has lines to hold a thread at.
pub(crate) fn check(processes: &[Pid]) -> Result<(), Unavailable> {
    main_process(processes).map_or(Ok(()), trap::check)
}

/// Returns the process with the most threads. The others are wrappers and helpers.
fn main_process(processes: &[Pid]) -> Option<Pid> {
    let threads = |pid: &&Pid| scope::stat(pid).map(|stat| stat.num_threads);
    processes.iter().rev().max_by_key(threads).copied()
}
