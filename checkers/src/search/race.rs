//! Runs searches in turns of growing length, until one of them decides.
//!
//! Taking turns on one thread, rather than racing on two, makes a verdict and its cost the same on
//! every run.

use super::{Decision, Progress};
use crate::limits::{Budget, Exhausted};

/// The factor by which turns grow each round.
const TURN_GROWTH: u64 = 4;
const TURN_NODES_MIN: u64 = 4096;

/// A resumable search of one history.
pub(crate) trait Search {
    /// Works for about `nodes` units.
    fn advance(&mut self, nodes: u64) -> Progress;
    /// Returns the nodes spent so far.
    fn nodes(&self) -> u64;
    /// Returns the length of the prefix linearized so far, in moments.
    fn position(&self) -> usize;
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
            let progress = search.advance(turn.min(budget.nodes.saturating_sub(spent)));
            spent += search.nodes() - before;
            explained = explained.max(search.position());
            match progress {
                Progress::Done(decision) => return decision,
                Progress::Paused => number += 1,
                Progress::GaveUp(why) => {
                    limit = why;
                    searches.remove(number);
                }
            }
        }
        turn = turn.saturating_mul(TURN_GROWTH);
    }
    let event = explained;
    Decision::Undecided { limit, event }
}
