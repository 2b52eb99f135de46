//! Takes a thread out of a loop in which it waits for another without a system call.
//!
//! Such a loop goes through the same registers again and again. The thread is left in the state
//! with the smallest hash, which does not depend on when it was interrupted. A loop that counts while
//! it waits has no such state. It is preempted by force, and the run cannot be repeated.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

use basics::Result;

use super::World;
use super::flight::Arrival;
use super::kernel::{Registers, Resume, Stop, Tracee};

/// The processor time before the first look. Each later look waits three times as long.
const FIRST_LOOK: Duration = Duration::from_millis(10);

/// A look takes one instruction for so much of that time, and so costs less than the wait before it.
const TIME_PER_INSTRUCTION: Duration = Duration::from_micros(20);
const INSTRUCTIONS_MAX: usize = 30_000;

/// A thread may compute for this long without a system call.
const BUSY_LIMIT: Duration = Duration::from_secs(10);
/// Once a run cannot be repeated, there is no reason to wait so long.
const BUSY_LIMIT_AFTERWARDS: Duration = Duration::from_millis(30);

/// The looks at one thread since its last stop.
pub(super) struct Probes {
    process: Tracee,
    /// The processor time of its process at their beginning, and what they have cost it.
    began: Duration,
    next: Duration,
}

impl Probes {
    pub fn new(process: Tracee) -> Self {
        Probes {
            process,
            began: process.processor_time(),
            next: FIRST_LOOK,
        }
    }
}

impl World {
    /// Looks at a busy thread if that is due. Returns `None` if it runs on.
    pub(super) fn probe(&mut self, id: Tracee, probes: &mut Probes) -> Result<Option<Arrival>> {
        let busy = probes.process.processor_time().saturating_sub(probes.began);
        if busy < probes.next || self.is_within_call(id) {
            return Ok(None);
        }
        let instructions = probes.next.as_micros() / TIME_PER_INSTRUCTION.as_micros();
        let instructions = INSTRUCTIONS_MAX.min(instructions as usize);
        probes.next = busy * 3;
        id.interrupt();
        let mut states = Vec::new();
        let mut goal = None;
        while goal.is_some() || states.len() < instructions {
            match self.await_stop(id)? {
                Arrival::At(_, Stop::Interrupted) => {}
                Arrival::At(_, Stop::Signal(libc::SIGTRAP)) if !states.is_empty() => {}
                arrival => return Ok(Some(arrival)),
            }
            states.push(state(&id.registers()));
            goal = goal.or_else(|| least_of_cycle(&states).map(|it| (it, 2 * states.len())));
            match goal {
                Some((least, _)) if states.last() == Some(&least) => {
                    return Ok(Some(Arrival::Parked));
                }
                // It has left the cycle.
                Some((_, limit)) if states.len() > limit => goal = None,
                _ => {}
            }
            if goal.is_some() || states.len() < instructions {
                id.resume(Resume::OneInstruction, 0);
            }
        }
        // Where single steps are slow, they would soon use up the limit themselves.
        probes.began = probes.process.processor_time().saturating_sub(busy);
        let preempted = &self.journal.record.shortfalls.preempted;
        if busy
            > preempted
                .as_ref()
                .map_or(BUSY_LIMIT, |_| BUSY_LIMIT_AFTERWARDS)
        {
            let place = self.place(id);
            self.journal
                .record
                .shortfalls
                .preempted
                .get_or_insert(place);
            return Ok(Some(Arrival::Parked));
        }
        probes.next = probes.next.min(BUSY_LIMIT.max(busy));
        id.resume(Resume::Freely, 0);
        Ok(None)
    }
}

/// Hashes the registers, without what single steps change.
fn state(it: &Registers) -> u64 {
    const ARITHMETIC_FLAGS: u64 = 0x8d5;
    let mut hasher = DefaultHasher::new();
    [
        it.rax, it.rbx, it.rcx, it.rdx, it.rsi, it.rdi, it.rbp, it.rsp,
    ]
    .hash(&mut hasher);
    [it.r8, it.r9, it.r10, it.r12, it.r13, it.r14, it.r15].hash(&mut hasher);
    (it.rip, it.eflags & ARITHMETIC_FLAGS).hash(&mut hasher);
    hasher.finish()
}

/// If the states end with three rounds of one cycle, returns the least of its states.
fn least_of_cycle(states: &[u64]) -> Option<u64> {
    let (last, earlier) = states.split_last()?;
    let length = 1 + earlier.iter().rev().position(|it| it == last)?;
    let rounds = states.get(states.len().checked_sub(3 * length)?..)?;
    let repeats = rounds[length..] == rounds[..2 * length];
    rounds.iter().copied().min().filter(|_| repeats)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cycle_has_one_least_state_wherever_it_is_entered() {
        let cycle = [7, 3, 9, 5];
        for entry in 0..cycle.len() {
            let states = Vec::from_iter(cycle.into_iter().cycle().skip(entry).take(12));
            assert_eq!(least_of_cycle(&[&[1, 2], &states[..]].concat()), Some(3));
            assert_eq!(least_of_cycle(&states[1..]), None);
        }
        assert_eq!(least_of_cycle(&[1, 9, 2, 9, 3, 9, 4, 9]), None);
    }
}
