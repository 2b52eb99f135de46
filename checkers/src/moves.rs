//! Counting rules for containers such as queues and stacks (`checker.md` section 2, R4, and
//! section 4).
//!
//! Each inserted value is taken at most once. Two rules follow, for any removal order:
//!
//! - A value cannot be taken more often than it has been inserted so far, counting the initial
//!   contents. [`overdrawn`] checks this.
//! - The number of open takes that removed an arbitrary value is at most the number of possible
//!   insertions minus the completed takes. [`drop_surplus`] drops the rest. A take that finds
//!   nothing has no effect, so a linearization can omit it. The successful takes can be assumed to
//!   be the earliest invoked: in any linearization, replace the n-th successful take with the n-th
//!   invoked. The replacement was invoked no later, has the same effect and never returns.

use histories::Value;
use rustc_hash::FxHashMap;

use crate::normalise::Part;
use crate::search::Problem;
use crate::{Model, Moves};

/// Finds, in one pass, a value that was taken more often than it had been inserted. Returns the
/// member indexes of its completed takes, which contradict each other regardless of other calls.
pub(crate) fn overdrawn<M: Model>(model: &M, part: &Part<M::Op>) -> Option<Vec<u32>> {
    let held = model.contents(&model.initial(part.key.as_ref()))?;
    let mut left: FxHashMap<Value, usize> = FxHashMap::default();
    for value in held {
        *left.entry(value).or_default() += 1;
    }
    for (position, moment) in part.moments.iter().enumerate() {
        let member = &part.members[(moment >> 1) as usize];
        let returns = moment & 1 == 1;
        match model.moves(&member.op) {
            Some(Moves::Puts(value)) if !returns => {
                *left.entry(value).or_default() += 1;
            }
            Some(Moves::Takes(value)) if returns => {
                let left = left.entry(value).or_default();
                match left.checked_sub(1) {
                    Some(fewer) => *left = fewer,
                    None => return Some(returned(part, position, &member.op)),
                }
            }
            _ => {}
        }
    }
    None
}

/// Returns the members equal to `op` that have returned by `position`.
fn returned<Op: Eq>(part: &Part<Op>, position: usize, op: &Op) -> Vec<u32> {
    let moments = &part.moments[..=position];
    let returned = moments.iter().filter(|moment| *moment & 1 == 1);
    let members = returned.map(|moment| moment >> 1);
    members
        .filter(|&member| part.members[member as usize].op == *op)
        .collect()
}

/// Clears `keep` for open `TakesAny` calls beyond the number that can have removed a value.
pub(crate) fn drop_surplus<M: Model>(problem: &Problem<'_, M>, keep: &mut [bool]) {
    let model = problem.model;
    let held = problem.starts.iter().map(|start| model.contents(start));
    let Some(held) = held.collect::<Option<Vec<_>>>() else {
        return;
    };
    let moves: Vec<Option<Moves>> = problem.classes.iter().map(|op| model.moves(op)).collect();
    let of = |class: u32| moves[class as usize].as_ref();
    let most = held.iter().map(Vec::len).max().unwrap_or(0);
    let (mut put, mut taken) = (most, 0);
    for (call, _) in problem.calls.iter().zip(&*keep).filter(|(_, keep)| **keep) {
        match of(call.class) {
            Some(Moves::Puts(_)) => put += 1,
            Some(Moves::Takes(_)) if !call.open => taken += 1,
            _ => {}
        }
    }
    let most = usize::saturating_sub(put, taken);
    let mut left: FxHashMap<u32, usize> = FxHashMap::default();
    let mut drop_beyond = |number: u32| {
        let call = problem.calls[number as usize];
        if call.open && keep[number as usize] && of(call.class) == Some(&Moves::TakesAny) {
            let left = left.entry(call.class).or_insert(most);
            match left.checked_sub(1) {
                Some(fewer) => *left = fewer,
                None => keep[number as usize] = false,
            }
        }
    };
    let begun = problem.moments.iter().filter(|moment| !moment.returns);
    begun.for_each(|moment| drop_beyond(moment.call));
}

#[cfg(test)]
mod tests;
