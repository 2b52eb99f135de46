//! Locates a violation when the engine that found it gives no position.

use std::cell::Cell;

use super::weaken::{Only, Weaken};
use crate::Model;
use crate::Monitored;
use crate::limits::Budget;
use crate::monitors::{self, Replayed};
use crate::oracle;
use crate::registers::{self, Excerpt, Opinion, RegisterHistory};
use crate::repair;
use crate::search::{Decision, Problem};

/// The sizes of the windows that are checked in isolation, in the order tried.
const WINDOW_MOMENTS: [usize; 2] = [16, 64];
/// The node budget for each window.
const WINDOW_NODES_MAX: u64 = 20_000;

/// Finds a window that is not linearizable from any earlier state, trying short windows first
/// (`checker.md` section 5, local refutation).
pub(super) fn bad_window(whole: &Excerpt, budget: &Budget) -> Option<Excerpt> {
    if !whole.may_begin_anywhere {
        return None;
    }
    WINDOW_MOMENTS.into_iter().find_map(|moments| {
        whole
            .windows(moments)
            .take_while(|_| budget.check().is_ok())
            // A larger window is too hard to read and too large for the oracle to confirm.
            .filter(|window| window.history.calls.len() <= oracle::OPERATIONS_MAX)
            .find_map(|window| truncate_if_bad(window, budget))
    })
}

/// Returns the window truncated at its violation, if one is found.
fn truncate_if_bad(window: Excerpt, budget: &Budget) -> Option<Excerpt> {
    match registers::decide_excerpt(&window, &budget.with_nodes(WINDOW_NODES_MAX)) {
        Decision::NotLinearizable { event } => Some(window.weakened(event + 1, |_| true)),
        Decision::Linearizable | Decision::Undecided { .. } => None,
    }
}

/// Finds an observation of a value that was certainly overwritten, along with the call that proves
/// it. This is the simplest kind of counterexample.
pub(super) fn stale_read(whole: &Excerpt, budget: &Budget) -> Option<Excerpt> {
    if !whole.may_begin_anywhere {
        return None;
    }
    let found = registers::stale(&whole.history)?;
    let sources = [found.overwriter, found.observer].map(|call| whole.sources[call as usize]);
    let cut = whole.history.calls[found.overwriter as usize].begins;
    let after = whole.without_before(cut as usize);
    let is_observer = |source: &u32| *source == sources[1];
    let observer = after.sources.iter().position(is_observer)?;
    let end = after.history.calls[observer].returns as usize + 1;
    let both = after.weakened(end, |call| sources.contains(&after.sources[call as usize]));
    truncate_if_bad(both, budget)
}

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
    let is_first = Cell::new(true);
    let returns = problem.returns(Only::All);
    let is_bad = |count: usize| match count.checked_sub(1) {
        None => Some(false),
        Some(last) => {
            budget.check().ok()?;
            let prefix = problem.weakened(returns[last] as usize + 1, |_| true);
            match decide_without_search(&prefix, budget) {
                // Treat an undecided prefix as linearizable: the result must be a sure violation.
                None if count < returns.len() => {
                    is_first.set(false);
                    Some(false)
                }
                decision => Some(decision? != Decision::Linearizable),
            }
        }
    };
    let ends = hint.and_then(|calls| calls.iter().map(|&call| problem.return_of(call)).max());
    let likely = ends.map_or(returns.len(), |end| {
        returns.partition_point(|&position| position <= end)
    });
    let mut bad = match is_bad(likely)? {
        true => likely,
        false if is_bad(returns.len())? => returns.len(),
        false => return None,
    };
    // The answer is usually the last return, so gallop backward and then bisect.
    let mut step = 1;
    let mut good = loop {
        let before = bad.saturating_sub(step);
        match is_bad(before)? {
            true => bad = before,
            false => break before,
        }
        step *= 2;
    };
    while bad - good > 1 {
        let middle = good.midpoint(bad);
        match is_bad(middle)? {
            true => bad = middle,
            false => good = middle,
        }
    }
    let &position = returns.get(bad - 1)?;
    Some(BadReturn {
        position: position as usize,
        is_first: is_first.get(),
    })
}

/// Decides the problem for all its start states with the model's monitor or the register engines.
pub(super) fn decide_without_search<M: Model>(
    problem: &Problem<'_, M>,
    budget: &Budget,
) -> Option<Decision> {
    decide_by_view(problem, budget).or_else(|| {
        let intervals = observed_intervals(problem);
        let last = problem.moments.len().saturating_sub(1);
        let mut event = 0;
        for start in &problem.starts {
            match problem.model.monitor(start, &intervals)? {
                Monitored::Linearizable => return Some(Decision::Linearizable),
                Monitored::Ordered(order) => {
                    let replayed = monitors::replay(problem.model, start, &intervals, &order);
                    return (replayed == Replayed::Explains).then_some(Decision::Linearizable);
                }
                Monitored::Violated(_) => event = last,
                // Interval times are moment indexes.
                Monitored::ViolatedAt(call) => {
                    let at = intervals[call].ends.map_or(last, |ends| ends as usize);
                    event = event.max(at);
                }
            }
        }
        Some(Decision::NotLinearizable { event })
    })
}

/// Decides the problem with the register engines if the model's view looks ahead. Such a view must
/// be rebuilt after every weakening.
pub(super) fn decide_by_view<M: Model>(
    problem: &Problem<'_, M>,
    budget: &Budget,
) -> Option<Decision> {
    if problem.starts != [problem.initial.clone()] {
        return None;
    }
    let intervals = observed_intervals(problem);
    let view = problem.model.register_view(&problem.initial, &intervals)?;
    if !view.looks_ahead {
        return None;
    }
    let history = RegisterHistory::from_view(&view, &intervals);
    match registers::decide(&history, budget, false).0 {
        Opinion::Linearizable if !view.allows_more => Some(Decision::Linearizable),
        Opinion::Linearizable => {
            let (model, initial) = (problem.model, &problem.initial);
            let repaired = repair::has_order(model, initial, &intervals, &history, budget);
            repaired.then_some(Decision::Linearizable)
        }
        Opinion::Violated(_) => Some(Decision::NotLinearizable {
            event: problem.moments.len().saturating_sub(1),
        }),
        Opinion::Undecided(..) | Opinion::Disagreement => None,
    }
}

/// Returns the intervals of all calls except open observers, which constrain nothing.
fn observed_intervals<M: Model>(problem: &Problem<'_, M>) -> Vec<crate::oracle::Interval<M::Op>> {
    let mut intervals = super::intervals(problem);
    intervals
        .retain(|interval| interval.ends.is_some() || !problem.model.is_observer(&interval.op));
    intervals
}

#[cfg(test)]
mod tests;
