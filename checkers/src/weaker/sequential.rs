//! Sequential consistency of one register.
//!
//! If each read identifies its write, an order is a sequence of *blocks*: a write followed by its
//! reads. A compare-and-set directly follows the block it read from and starts a new block. Blocks
//! linked this way form a *chain*. An order exists exactly when each chain can be contiguous and
//! respects process order, and process order between the chains is acyclic.
//!
//! If a read has several possible sources, or a compare-and-set only reports a mismatch, a cycle
//! among the known constraints still proves a violation. Without a cycle, a search looks for an
//! order.

pub(super) mod by_model;
mod search;

use super::facts::{Facts, START, Source};
use super::graph::{Closing, Edge, first_closing};
use super::{Answer, Cause};
use crate::limits::Budget;
use crate::registers::Access;
use search::Found;

/// Checks that some order of the operations respects process order and explains all results.
pub(super) fn check(facts: &Facts, budget: &Budget) -> Answer {
    let known = Known::new(facts);
    if let Some(cause) = known.contradiction(facts, budget) {
        return Answer::Broken(cause);
    }
    if known.is_complete {
        return Answer::Holds;
    }
    match search::search(facts, budget) {
        Found::Order => Answer::Holds,
        Found::None => Answer::Broken(Cause::Unlocated),
        Found::StepsMax(steps_max) => {
            Answer::Undecided(format!("limit of {} steps reached", grouped(steps_max)))
        }
        Found::OutOfTime => out_of_time(),
    }
}

/// Returns the answer for a check that reached its time limit.
pub(super) fn out_of_time() -> Answer {
    Answer::Undecided("its time limit was reached".to_owned())
}

/// Formats a number with thousands separators: `100,000`.
fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let first = (digits.len() - 1) % 3 + 1;
    let (head, tail) = digits.split_at(first);
    let groups = tail.as_bytes().chunks(3);
    let mut text = head.to_owned();
    for group in groups {
        text.push(',');
        text.extend(group.iter().map(|&digit| char::from(digit)));
    }
    text
}

/// The constraints that every order must satisfy.
#[derive(Debug)]
struct Known {
    /// For each write, whether it took effect: it completed, or its value was read.
    happened: Vec<bool>,
    /// For each operation, the write that starts its block.
    blocks: Vec<Option<u32>>,
    /// For each compare-and-set that took effect, the write it read.
    found: Vec<Option<u32>>,
    /// A completed operation that read a value that was never written.
    unwritten_read: Option<u32>,
    /// Whether the constraints are complete: every operation that took effect has a block.
    is_complete: bool,
}

impl Known {
    fn new(facts: &Facts) -> Self {
        let mut known = Known {
            happened: facts.writes.iter().map(|_| false).collect(),
            blocks: vec![None; facts.calls.len()],
            found: vec![None; facts.calls.len()],
            unwritten_read: None,
            is_complete: true,
        };
        known.happened[START as usize] = true;
        let mut left: Vec<u32> = (0..facts.calls.len() as u32)
            .filter(|&call| facts.calls[call as usize].is_completed())
            .collect();
        left.reverse();
        while let Some(number) = left.pop() {
            let call = &facts.calls[number as usize];
            if let Some(write) = call.write {
                known.happened[write as usize] = true;
                known.blocks[number as usize] = Some(write);
            }
            let value = match call.access {
                Access::Read(value) | Access::Cas(value, _) => value,
                Access::Not(_) => {
                    known.is_complete = false;
                    continue;
                }
                Access::Write(_) => continue,
            };
            // Real time is ignored, so any write of the value may be the source.
            match Source::among(facts.writers(value)) {
                Source::One(write) => {
                    match call.write {
                        Some(_) => known.found[number as usize] = Some(write),
                        None => known.blocks[number as usize] = Some(write),
                    }
                    // The write was read, so it took effect. If it is a cas, its read counts too.
                    if !known.happened[write as usize] {
                        known.happened[write as usize] = true;
                        left.extend(facts.writes[write as usize].call);
                    }
                }
                Source::Several => known.is_complete = false,
                Source::Nothing => {
                    known.unwritten_read = known.unwritten_read.or(Some(number));
                }
            }
        }
        known
    }

    /// Returns the cause if the known constraints allow no order.
    fn contradiction(&self, facts: &Facts, budget: &Budget) -> Option<Cause> {
        if let Some(call) = self.unwritten_read {
            return Some(Cause::Unwritten(call));
        }
        let chains = match Chains::new(facts, &self.found) {
            Ok(chains) => chains,
            Err(cause) => return Some(cause),
        };
        let steps = self.steps(facts);
        let direct = steps.iter().position(|step| chains.forbids(facts, step));
        let before = &steps[..direct.unwrap_or(steps.len())];
        let edge = |step: &Step| Edge {
            from: chains.heads[step.from as usize],
            to: chains.heads[step.to as usize],
        };
        let (edges, numbers): (Vec<Edge>, Vec<usize>) = before
            .iter()
            .enumerate()
            .map(|(number, step)| (edge(step), number))
            .filter(|(edge, _)| edge.from != edge.to)
            .unzip();
        // Most violations begin with a step back in time.
        let back = |edge: usize| {
            let step = steps[numbers[edge]];
            facts.writes[step.to as usize].is_before(&facts.writes[step.from as usize])
        };
        let number = match first_closing(&edges, None, back, budget) {
            Closing::Edge(edge) => numbers[edge],
            Closing::Nothing => direct?,
            Closing::Unknown => return Some(Cause::Unlocated),
        };
        Some(Cause::Pair(steps[number].first, steps[number].second))
    }

    /// Pairs each operation that has a block with the next such operation of its process. The pairs
    /// are sorted by the second's completion.
    fn steps(&self, facts: &Facts) -> Vec<Step> {
        let mut steps = Vec::new();
        for process in &facts.processes {
            let mut last: Option<(u32, u32)> = None;
            for &second in process {
                let Some(to) = self.blocks[second as usize] else {
                    continue;
                };
                // A read that stays in the same block adds no constraint.
                if let Some((first, from)) = last
                    && (from != to || facts.calls[second as usize].write.is_some())
                {
                    steps.push(Step {
                        first,
                        second,
                        from,
                        to,
                    });
                }
                last = Some((second, to));
            }
        }
        steps.sort_unstable_by_key(|step| (facts.calls[step.second as usize].ends, step.second));
        steps
    }
}

/// Two consecutive operations of one process, with their blocks.
#[derive(Debug, Clone, Copy)]
struct Step {
    first: u32,
    second: u32,
    from: u32,
    to: u32,
}

/// Blocks tied together by compare-and-sets.
#[derive(Debug)]
struct Chains {
    /// For each write, the first write of its chain.
    heads: Vec<u32>,
    /// For each write, its index in its chain.
    places: Vec<u32>,
}

impl Chains {
    /// Builds the chains. `found` holds the write that each compare-and-set read.
    fn new(facts: &Facts, found: &[Option<u32>]) -> Result<Self, Cause> {
        let none = u32::MAX;
        // For each write, the compare-and-set that read it.
        let mut next = vec![none; facts.writes.len()];
        let mut is_tied = vec![false; facts.writes.len()];
        for (number, found) in (0..).zip(found) {
            let (Some(found), Some(write)) = (found, facts.calls[number as usize].write) else {
                continue;
            };
            let next = &mut next[*found as usize];
            if let Some(other) = facts
                .writes
                .get(*next as usize)
                .and_then(|write| write.call)
            {
                return Err(Cause::Fork(other, number));
            }
            *next = write;
            is_tied[write as usize] = true;
        }
        let mut chains = Chains {
            heads: vec![none; facts.writes.len()],
            places: vec![0; facts.writes.len()],
        };
        for head in 0..facts.writes.len() as u32 {
            if is_tied[head as usize] {
                continue;
            }
            let (mut write, mut place) = (head, 0);
            while write != none {
                chains.heads[write as usize] = head;
                chains.places[write as usize] = place;
                write = next[write as usize];
                place += 1;
            }
        }
        // A write that no chain reaches lies on a cycle.
        let lost = chains.heads.iter().position(|head| *head == none);
        match lost.and_then(|write| facts.writes[write].call) {
            Some(call) => Err(Cause::Cycle(call)),
            None => Ok(chains),
        }
    }

    /// Returns whether a step is impossible on its own: it goes backwards in a chain, from a read
    /// to the write of the same block, or from another chain into that of the initial value.
    fn forbids(&self, facts: &Facts, step: &Step) -> bool {
        let [from, to] = [step.from, step.to].map(|write| write as usize);
        if self.heads[from] != self.heads[to] {
            return self.heads[to] == START;
        }
        match from == to {
            true => facts.calls[step.second as usize].write == Some(step.to),
            false => self.places[from] > self.places[to],
        }
    }
}
