//! Checks each read of a register for regularity, in one pass over the history.

use super::facts::{Facts, INITIAL};
use super::stale::{self, Stale};
use super::{Answer, Cause};
use crate::model::Access;

/// Checks that the register is regular. Also returns all stale reads.
pub(super) fn check(facts: &Facts<'_>) -> (Answer, Vec<Stale>) {
    // The latest completion of each value, among the writes that have begun.
    let mut last_ends = vec![None; facts.writers.len()];
    last_ends[INITIAL as usize] = Some(0);
    // The value with the latest of those completions, and the latest completion of any other value.
    let (mut latest, mut other) = (INITIAL, None);
    // The latest invocation of a completed write. It overwrote all that had completed by then.
    let mut bound = 0;
    let mut bounds = vec![0; facts.calls.len()];
    let (mut writes, mut reads, mut first) = (Vec::new(), Vec::new(), None);
    for moment in &facts.history.moments {
        let (number, call) = (moment >> 1, facts.call(moment >> 1));
        if moment & 1 == 0 {
            bounds[number as usize] = bound;
            if let Some(value) = call.writes() {
                let ends = last_ends[value as usize].max(Some(call.ends));
                last_ends[value as usize] = ends;
                if value != latest {
                    let rival = last_ends[latest as usize];
                    other = other.max(ends.min(rival));
                    latest = if ends > rival { value } else { latest };
                }
            }
            continue;
        }
        let is_gone = |ends: Option<u32>| ends < Some(bounds[number as usize]);
        match call.reads.map(|value| last_ends[value as usize]) {
            Some(None) => first = first.or(Some(Cause::Unwritten(number))),
            Some(Some(ends)) if is_gone(Some(ends)) => {
                first = first.or(Some(Cause::Overwritten(number)));
                // It missed the writes that began after the one it saw had completed.
                reads.push((call.begins.into(), number, ends));
            }
            _ => {}
        }
        // The value that completes last is never gone, so any other value can mismatch.
        if call.access == Access::Not(latest) && is_gone(other) {
            first = first.or(Some(Cause::ImpossibleMismatch(number)));
        }
        if call.writes().is_some() {
            bound = bound.max(call.begins);
            writes.push((call.ends.into(), number, call.begins));
        }
    }
    let answer = first.map_or(Answer::Holds, Answer::Broken);
    (answer, stale::measure(writes, reads))
}
