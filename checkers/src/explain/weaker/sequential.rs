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

use super::facts::{Facts, INITIAL};
use super::graph::{Constraint, first_broken};
use super::search::Search;
use super::{Answer, Cause};
use crate::limits::Budget;
use crate::model::numbered::Numbered;
use crate::model::{Access, Interval};

/// Checks that some order of the operations respects process order and explains all results.
pub(super) fn check(facts: &Facts<'_>, budget: &Budget) -> Answer {
    let known = Known::new(facts).and_then(|known| Ok((known.constraints(facts)?, known)));
    let (constraints, known) = match known {
        Ok(known) => known,
        Err(cause) => return Answer::Broken(cause),
    };
    match first_broken(constraints, None, budget) {
        Ok(Some((_, cause))) => Answer::Broken(cause),
        Ok(None) if known.is_complete => Answer::Holds,
        Ok(None) => search(facts, budget),
        Err(_) => Answer::out_of_time(),
    }
}

fn search(facts: &Facts<'_>, budget: &Budget) -> Answer {
    let mut processes = vec![Vec::new(); facts.processes];
    for (_, call) in facts.operations() {
        processes[call.process].push(Interval {
            op: call.access,
            begins: call.begins.into(),
            ends: call.is_completed().then_some(call.ends.into()),
        });
    }
    let search = Search {
        model: &Numbered,
        processes: &processes,
        access: |access: &Access<u32>| Some(*access),
    };
    search.check(INITIAL, budget)
}

/// What is true of every order.
#[derive(Debug)]
struct Known {
    /// For each operation that took effect, the write that starts its block.
    blocks: Vec<Option<u32>>,
    /// For each compare-and-set that took effect, the write it read.
    found: Vec<Option<u32>>,
    /// Whether nothing else constrains the order: every read identifies its write.
    is_complete: bool,
}

impl Known {
    fn new(facts: &Facts<'_>) -> Result<Self, Cause> {
        let mut blocks = vec![None; facts.calls.len()];
        let mut found = vec![None; facts.calls.len()];
        let mut is_complete = true;
        let completed = (0..facts.start).filter(|&call| facts.call(call).is_completed());
        let mut happened: Vec<u32> = completed.rev().collect();
        while let Some(number) = happened.pop() {
            let call = facts.call(number);
            blocks[number as usize] = call.writes().map(|_| number);
            is_complete &= !matches!(call.access, Access::Not(_));
            // Real time is ignored, so any write of the value may be the source.
            match call
                .access
                .finds()
                .map(|value| facts.writers[value as usize])
            {
                None => {}
                Some([None, _]) => return Err(Cause::Unwritten(number)),
                Some([Some(write), None]) => {
                    match call.writes() {
                        Some(_) => found[number as usize] = Some(write),
                        None => blocks[number as usize] = Some(write),
                    }
                    // The write was read, so it took effect. If it is a cas, its read counts too.
                    if blocks[write as usize].is_none() {
                        happened.push(write);
                    }
                }
                Some(_) => is_complete = false,
            }
        }
        Ok(Known {
            blocks,
            found,
            is_complete,
        })
    }

    /// Returns, for each write, the first write of its chain and its own index in that chain.
    fn chains(&self) -> Result<Vec<(u32, u32)>, Cause> {
        // For each write, the compare-and-set that read it.
        let mut next = vec![None; self.found.len()];
        for (cas, found) in (0..).zip(&self.found) {
            if let Some(other) = found.and_then(|write| next[write as usize].replace(cas)) {
                return Err(Cause::Fork(other, cas));
            }
        }
        let mut places = vec![None; self.found.len()];
        for (head, _) in (0..).zip(&self.found).filter(|(_, found)| found.is_none()) {
            let chain = std::iter::successors(Some(head), |&write| next[write as usize]);
            for (place, write) in (0..).zip(chain) {
                places[write as usize] = Some((head, place));
            }
        }
        // A write that no chain reaches lies on a cycle.
        let places = (0..).zip(places);
        places
            .map(|(write, place)| place.ok_or(Cause::Cycle(write)))
            .collect()
    }

    /// Orders the chains by each two consecutive operations of a process that have blocks.
    fn constraints(&self, facts: &Facts<'_>) -> Result<Vec<Constraint>, Cause> {
        let chains = self.chains()?;
        let mut constraints = Vec::new();
        let mut last = vec![None; facts.processes];
        for (second, call) in facts.operations() {
            let Some(to) = self.blocks[second as usize] else {
                continue;
            };
            let Some((first, from)) = last[call.process].replace((second, to)) else {
                continue;
            };
            let (from_head, from_place) = chains[from as usize];
            let (to_head, to_place) = chains[to as usize];
            // No process can go backwards in a chain, from a read to the write that it read, or
            // from another chain into that of the initial value.
            let is_impossible = match from_head == to_head {
                true => from_place > to_place || from == second,
                false => to_head == facts.start,
            };
            if is_impossible || from_head != to_head {
                constraints.push(Constraint {
                    writes: [from_head, to_head],
                    calls: [first, second],
                    since: call.ends,
                    is_impossible,
                    goes_back: facts.is_before(to, from),
                });
            }
        }
        Ok(constraints)
    }
}
