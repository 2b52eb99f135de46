//! Takes a thread out of a loop in which it waits for another without a system call.
//!
//! Such a loop goes through the same registers again and again. The thread is left in the state
//! with the smallest hash, which does not depend on when it was interrupted.
//!
//! A loop that counts while it waits has no such state, and looks like a long computation. It is
//! preempted by force, always at the same instruction. The run repeats unless the count matters.

use std::collections::{BTreeMap, BTreeSet};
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

/// So many equal rounds make a loop.
const ROUNDS: usize = 3;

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
    pub(crate) fn new(process: Tracee) -> Self {
        Probes {
            process,
            began: process.processor_time(),
            next: FIRST_LOOK,
        }
    }
}

/// The loops that were preempted by force.
#[derive(Default)]
pub(super) struct Loops {
    /// The instruction at which each is left.
    exits: BTreeSet<u64>,
    /// So long a look recognises any of them.
    instructions: usize,
    /// Whether one had no fixed course, so that the run will not repeat.
    is_hopeless: bool,
}

/// Notices a loop that waits while a debugger traps it. Such a thread is never busy long enough for a probe.
#[derive(Default)]
pub(super) struct TrappedLoop {
    /// How often a trap has found the same registers.
    visits: BTreeMap<u64, u32>,
    /// Once those look like a loop, the states of the following instructions.
    states: Vec<u64>,
    pub is_waiting: bool,
}

impl TrappedLoop {
    const SUSPECT_VISITS: u32 = 20;
    const LOOK_INSTRUCTIONS: usize = 2_000;

    pub(crate) fn needs_single_steps(&self) -> bool {
        !self.states.is_empty() && !self.is_waiting
    }

    pub(crate) fn add_trap(&mut self, id: Tracee) {
        let registers = id.registers();
        let visits = self.visits.entry(state(&registers)).or_default();
        *visits += 1;
        if *visits >= Self::SUSPECT_VISITS || self.needs_single_steps() {
            self.states.push(whole_state(id, &registers));
            self.is_waiting = least_of_cycle(&self.states).is_some();
        }
        if self.states.len() > Self::LOOK_INSTRUCTIONS {
            *self = TrappedLoop::default();
        }
    }
}

impl World {
    /// Looks at a busy thread if that is due. Returns `None` if it runs on.
    pub(super) fn probe(&mut self, id: Tracee, probes: &mut Probes) -> Result<Option<Arrival>> {
        let busy = probes.process.processor_time().saturating_sub(probes.began);
        let is_stepped = self
            .debugger
            .as_ref()
            .is_some_and(|debugger| debugger.is_single_stepping);
        if busy < probes.next || is_stepped || self.is_within_call(id) {
            return Ok(None);
        }
        let instructions = probes.next.as_micros() / TIME_PER_INSTRUCTION.as_micros();
        let instructions = (instructions as usize).clamp(self.loops.instructions, INSTRUCTIONS_MAX);
        probes.next = busy * 3;
        id.interrupt();
        let (mut states, mut course) = (Vec::new(), Vec::new());
        let mut goal = None;
        while goal.is_some() || states.len() < instructions {
            if let Some(arrival) = self.await_instruction(id, !states.is_empty())? {
                return Ok(Some(arrival));
            }
            let registers = id.registers();
            states.push(whole_state(id, &registers));
            course.push(registers.rip);
            goal = goal.or_else(|| least_of_cycle(&states).map(|it| (it, 2 * states.len())));
            match goal {
                Some((least, _)) if states.last() == Some(&least) => {
                    return Ok(Some(Arrival::Parked));
                }
                // It has left the cycle.
                Some((_, limit)) if states.len() > limit => goal = None,
                _ => {}
            }
        }
        // Where single steps are slow, they would soon use up the limit themselves.
        probes.began = probes.process.processor_time().saturating_sub(busy);
        let round = last_round(&course);
        let is_known = (round.and_then(exit_of)).is_some_and(|it| self.loops.exits.contains(&it));
        let limit = match self.loops.is_hopeless {
            true => BUSY_LIMIT_AFTERWARDS,
            false => BUSY_LIMIT,
        };
        if is_known || busy > limit {
            return self.preempt(id, round.unwrap_or_default()).map(Some);
        }
        probes.next = probes.next.min(BUSY_LIMIT.max(busy));
        id.resume(Resume::Freely, 0);
        Ok(None)
    }

    /// Takes a thread out of a loop whose rounds go through these instructions, if they are known.
    fn preempt(&mut self, id: Tracee, round: &[u64]) -> Result<Arrival> {
        let place = self.place(id);
        (self.journal.record.shortfalls.preempted).get_or_insert(place);
        let Some(exit) = exit_of(round) else {
            self.loops.is_hopeless = true;
            return Ok(Arrival::Parked);
        };
        self.loops.exits.insert(exit);
        let instructions = INSTRUCTIONS_MAX.min(ROUNDS * round.len());
        self.loops.instructions = self.loops.instructions.max(instructions);
        for _ in round.iter().take_while(|_| id.registers().rip != exit) {
            if let Some(arrival) = self.await_instruction(id, true)? {
                return Ok(arrival);
            }
        }
        Ok(Arrival::Parked)
    }

    /// Waits until a thread has been interrupted, or has made a single step. Returns any other
    /// arrival.
    fn await_instruction(&mut self, id: Tracee, steps: bool) -> Result<Option<Arrival>> {
        if steps {
            id.resume(Resume::OneInstruction, 0);
        }
        Ok(match self.await_stop(id)? {
            Arrival::At(_, Stop::Interrupted) => None,
            Arrival::At(_, Stop::Signal(libc::SIGTRAP)) if steps && !self.has_met_trap(id) => None,
            arrival => Some(arrival),
        })
    }
}

/// Returns the last round of a course that is all rounds of one loop.
fn last_round(course: &[u64]) -> Option<&[u64]> {
    let repeats = |length: &usize| course[*length..] == course[..course.len() - length];
    let length = (1..=course.len() / ROUNDS).find(repeats)?;
    Some(&course[course.len() - length..])
}

/// Returns the least instruction that a round has only once.
fn exit_of(round: &[u64]) -> Option<u64> {
    let mut sorted = round.to_vec();
    sorted.sort_unstable();
    let mut equals = sorted.chunk_by(PartialEq::eq);
    equals.find(|it| it.len() == 1).map(|it| it[0])
}

/// Only the upper half decides which is least, since the other has leftovers that differ between processors.
fn whole_state(id: Tracee, registers: &Registers) -> u64 {
    state(registers) << 32 | variables(id, registers) >> 32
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

/// Hashes the other places in which a computation may count: more registers, and the top of the stack.
fn variables(id: Tracee, registers: &Registers) -> u64 {
    const RED_ZONE_BYTES: u64 = 128;
    let mut hasher = DefaultHasher::new();
    let stack = id.read_words::<48>(registers.rsp.wrapping_sub(RED_ZONE_BYTES));
    let float = id.float_registers();
    (registers.r11, float.st_space, float.xmm_space, stack.ok()).hash(&mut hasher);
    hasher.finish()
}

/// If the states end with enough rounds of one cycle, returns the least of its states.
fn least_of_cycle(states: &[u64]) -> Option<u64> {
    let (last, earlier) = states.split_last()?;
    let length = 1 + earlier.iter().rev().position(|it| it == last)?;
    let rounds = states.get(states.len().checked_sub(ROUNDS * length)?..)?;
    let repeats = rounds[length..] == rounds[..rounds.len() - length];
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

    #[test]
    fn a_loop_with_inner_loops_has_one_exit_wherever_it_is_entered() {
        let round = [7, 1, 1, 1, 9, 2, 5, 2];
        for entry in 0..round.len() {
            let course = Vec::from_iter(round.into_iter().cycle().skip(entry).take(26));
            assert_eq!(last_round(&course).and_then(exit_of), Some(5));
            assert_eq!(last_round(&course[3..]), None);
        }
    }
}
