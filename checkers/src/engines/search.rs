//! The general search: a depth-first search over the steps of any model.
//!
//! To *place* a call is to linearize it. The search uses these rules of the module `engines`:
//!
//! - R1: an observer is placed as soon as it is legal.
//! - R2: among equal operations, the one that returns first is placed first.
//! - R3, and R1 across configurations: a configuration replaces another if it has used no more open
//!   operations and placed no fewer observers.
//! - R4: open operations that cannot be observed are dropped.
//! - R6: configurations that the rest of the history cannot complete are dropped. This needs the
//!   model's `touches` hint.

mod depth;
mod facts;
mod mask;
mod outlook;
mod problem;
mod spare;
mod stale;
mod transitions;
mod used;
mod window;

use crate::limits::{Budget, Exhausted};
pub(crate) use depth::{decide, decide_in_order, order, search};
pub(crate) use facts::Facts;
pub(crate) use mask::Mask;
#[cfg(test)]
pub(crate) use problem::drop_surplus;
pub(crate) use problem::{Call, Moment, Problem, Timeline};
pub(crate) use stale::stale;
pub(crate) use used::{NONE_USED, Used, UsedSets};

/// The factor by which turns grow each round.
const TURN_GROWTH: u64 = 4;

const TURN_NODES_MIN: u64 = 4096;

/// The result of a search.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Decision {
    /// Some order of the operations explains everything observed.
    Linearizable,
    /// No order does. `event` is the return that ends the shortest non-linearizable prefix. With
    /// look-ahead (R6) it is the last moment instead, and a shorter such prefix may exist.
    NotLinearizable { event: usize },
    /// A limit was reached. The prefix before `event` is linearizable.
    Undecided { limit: Exhausted, event: usize },
}

/// Whether a search uses look-ahead (R6).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum LookAhead {
    On,
    Off,
}

/// A resumable search of one history.
///
/// Searches run in turns of growing length, until one of them decides.
///
/// Taking turns on one thread, rather than racing on two, makes a verdict and its cost the same on
/// every run.
pub(crate) trait Search {
    /// Works for about `nodes` units. If they run out ([`Exhausted::Nodes`]), it can be resumed.
    fn advance(&mut self, nodes: u64) -> Decision;
    /// Returns the nodes spent so far.
    fn nodes(&self) -> u64;
    /// Returns the linearization that it found, as call numbers, if it recorded one.
    fn order(&self) -> Option<Vec<u32>>;
}

/// Runs the searches in turns until one decides, all give up or the budget runs out.
pub(crate) fn race(
    mut searches: Vec<Box<dyn Search + '_>>,
    first_turn: u64,
    budget: &Budget,
) -> Decision {
    let mut turn = first_turn.max(TURN_NODES_MIN);
    let (mut spent, mut explained, mut limit) = (0, 0, Exhausted::Nodes);
    while !searches.is_empty() && spent < budget.nodes {
        let mut number = 0;
        while let Some(search) = searches.get_mut(number) {
            let before = search.nodes();
            let decision = search.advance(turn.min(budget.nodes.saturating_sub(spent)));
            spent += search.nodes() - before;
            let Decision::Undecided { limit: why, event } = decision else {
                return decision;
            };
            explained = explained.max(event);
            if why == Exhausted::Nodes {
                number += 1;
            } else {
                limit = why;
                searches.remove(number);
            }
        }
        turn = turn.saturating_mul(TURN_GROWTH);
    }
    let event = explained;
    Decision::Undecided { limit, event }
}

#[cfg(test)]
mod tests;
