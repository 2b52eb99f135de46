//! Finds a value that was taken from a container, such as a queue or a stack, more often than it had
//! been inserted by then. This holds for any removal order, and needs no search.

use histories::Value;
use rustc_hash::FxHashMap;

use crate::engines::normalise::Part;
use crate::model::{Model, Moves};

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

#[cfg(test)]
mod tests;
