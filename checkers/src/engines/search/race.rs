//! Runs searches in turns of growing length, until one of them decides.
//!
//! Taking turns on one thread, rather than racing on two, makes a verdict and its cost the same on
//! every run.

use super::Decision;
use crate::limits::{Budget, Exhausted};

/// The factor by which turns grow each round.
const TURN_GROWTH: u64 = 4;
const TURN_NODES_MIN: u64 = 4096;

/// A resumable search of one history.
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
