//! Locates a violation when the engine that found it gives no position.

use super::shrink::least;
use super::weaken::{Only, Weaken, decide_without_search};
use crate::Model;
use crate::limits::Budget;
use crate::search::{Decision, Problem};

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
        let Some(&last) = returns[..count].last() else {
            return false;
        };
        let decision = budget.check().ok().and_then(|()| {
            decide_without_search(&problem.weakened(last as usize + 1, |_| true), budget)
        });
        is_first &= decision.is_some();
        matches!(decision, Some(Decision::NotLinearizable { .. }))
    };
    let ends = hint.and_then(|calls| calls.iter().map(|&call| problem.return_of(call)).max());
    let likely = ends.map(|end| returns.partition_point(|&position| position <= end));
    let likely = likely.filter(|&likely| likely < returns.len());
    let mut counts = likely.into_iter().chain([returns.len()]);
    let bad = counts.find(|&count| is_bad(count))?;
    // The answer is usually the last return, so go backward.
    let good = least(bad, |back| (!is_bad(bad - back)).then_some(bad - back))?;
    Some(BadReturn {
        position: returns[good] as usize,
        is_first,
    })
}

#[cfg(test)]
mod tests;
