//! Finds a contradiction between two operations. The first, the *pin*, determines the state, and no
//! operations pending since then can lead to a state in which the second is legal.

use super::shrink::{self, Shrunk};
use crate::Model;
use crate::limits::Budget;
use crate::search::Problem;

/// How many earlier operations are tried.
const PINS_MAX: usize = 24;
/// Larger candidates take long to decide, and explain little.
const CALLS_MAX: usize = 24;
/// The search budget for each candidate.
const NODES_MAX: u64 = 20_000;

/// Returns the smallest pinned core for the operation that returns at `event`.
pub(super) fn core<'m, M: Model>(
    whole: &Problem<'m, M>,
    event: usize,
    budget: &Budget,
) -> Option<Shrunk<Problem<'m, M>>> {
    let last = whole
        .moments
        .get(event)
        .filter(|moment| moment.returns)?
        .call;
    let begins = whole
        .moments
        .iter()
        .position(|moment| moment.call == last)?;
    let pins = whole
        .pins(begins)
        .take(PINS_MAX)
        .take_while(|_| budget.check().is_ok());
    let mut candidates: Vec<Problem<'m, M>> = pins
        .filter_map(|(pin, start)| whole.pinned_at(pin, start, event + 1, |call| call == last))
        .filter(|candidate| candidate.calls.len() <= CALLS_MAX)
        .collect();
    candidates.sort_by_key(|candidate| candidate.calls.len());
    let budget = budget.with_nodes(NODES_MAX);
    let core = candidates
        .into_iter()
        .find_map(|it| shrink::cut_if_bad(it, &budget))?;
    Some(Shrunk {
        core,
        minimal: true,
        contradicted: false,
    })
}
