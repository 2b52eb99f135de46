//! Locates a violation when the engine that found it gives no position.

use super::shrink::least;
use super::weaken::Only;
use crate::engines::registers::{self, RegisterHistory};
use crate::engines::search::{self, Decision, Problem};
use crate::limits::Budget;
use crate::model::Model;

/// The time for one prefix. A monitor can search for seconds and still find no order.
const PREFIX_TIME_MS: u64 = 300;

/// The last return of a non-linearizable prefix.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct BadReturn {
    pub position: usize,
    /// Whether this prefix is known to be the shortest.
    pub is_first: bool,
}

/// Finds the last return of the shortest non-linearizable prefix, using only fast, exact engines.
///
/// If they cannot decide every prefix tried, a shorter prefix may exist. The calls in `hint` all
/// lie within a non-linearizable prefix.
pub(super) fn first_bad_return<M: Model>(
    problem: &Problem<'_, M>,
    hint: Option<&[u32]>,
    budget: &Budget,
) -> Option<BadReturn> {
    let mut is_first = true;
    let returns = problem.returns(Only::All);
    // An undecided prefix counts as linearizable: the result must be a sure violation.
    let mut is_bad = |count: usize| {
        // A hint is near enough, unless the exact place can be had.
        let is_wanted = is_first || hint.is_none();
        let Some(&last) = returns[..count].last().filter(|_| is_wanted) else {
            return false;
        };
        let decision = budget.check().ok().and_then(|()| {
            let prefix = problem.weakened(last as usize + 1, |_| true);
            prefix.decide_without_search(&budget.within_ms(PREFIX_TIME_MS))
        });
        is_first &= decision.is_some();
        matches!(decision, Some(Decision::NotLinearizable { .. }))
    };
    let likely = match hint {
        Some(calls) => calls
            .iter()
            .map(|&call| problem.return_of(call) as usize)
            .max(),
        None => failure_of_view(problem, budget),
    };
    let likely = returns.partition_point(|&at| likely.is_none_or(|end| at as usize <= end));
    // The answer is usually near, so the steps start small.
    let good = match is_bad(likely) {
        true => least(likely, |back| {
            (!is_bad(likely - back)).then_some(likely - back)
        })?,
        false => least(returns.len() - likely, |on| {
            is_bad(likely + on).then_some(likely + on - 1)
        })?,
    };
    Some(BadReturn {
        position: returns[good] as usize,
        is_first,
    })
}

/// Returns the last moment of the shortest non-linearizable prefix, by a search if need be.
pub(crate) fn shortest_bad_prefix<M: Model>(
    problem: &Problem<'_, M>,
    budget: &Budget,
) -> Option<usize> {
    let found = first_bad_return(problem, None, budget).filter(|it| it.is_first);
    found
        .map(|it| it.position)
        .or_else(|| match search::decide_in_order(problem, budget) {
            Decision::NotLinearizable { event } => Some(event),
            Decision::Linearizable | Decision::Undecided { .. } => None,
        })
}

/// Returns where the register view fails. If the view looks ahead, that is only an estimate.
fn failure_of_view<M: Model>(problem: &Problem<'_, M>, budget: &Budget) -> Option<usize> {
    let intervals = problem.intervals();
    let view = problem.model.register_view(&problem.initial, &intervals)?;
    registers::shortest_bad_prefix(&RegisterHistory::from_view(&view, &intervals), budget)
}

#[cfg(test)]
mod tests;
