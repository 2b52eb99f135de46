//! The interface between the shrinker and a history.

use crate::limits::{Budget, Exhausted};
use crate::monitors::{self, Replayed};
use crate::normalise::Part;
use crate::registers::{self, Access, Excerpt, Opinion, RegisterHistory};
use crate::search::{self, Decision, Problem};
use crate::{Model, Monitored, repair, replaced};

/// A history that can be reduced in ways that preserve linearizability.
pub(super) trait Weaken: Sized {
    /// Returns the number of moments.
    fn moments(&self) -> usize;

    /// Returns the number of calls.
    fn calls(&self) -> usize;

    /// Returns the positions at which the selected calls return, in order.
    fn returns(&self, only: Only) -> Vec<u32>;

    /// Returns the position at which `call` returns.
    fn return_of(&self, call: u32) -> u32;

    /// Returns whether the call is an update that observes nothing.
    fn is_blind(&self, call: u32) -> bool;

    /// Returns the prefix before `end`, in which all but the `bounded` calls are open.
    fn weakened(&self, end: usize, bounded: impl Fn(u32) -> bool) -> Self;

    /// Drops the calls that returned before `cut` and starts from every state possible there.
    /// Returns `None` if the model cannot list those states.
    fn without_before(&self, cut: usize) -> Option<Self>;

    /// Decides linearizability. A violation's event ends a non-linearizable prefix.
    fn decide(&self, budget: &Budget) -> Decision;

    /// Returns a non-linearizable prefix, or `None` if the history is linearizable.
    fn cut_at_violation(&self, budget: &Budget) -> Result<Option<Self>, Exhausted> {
        match self.decide(budget) {
            Decision::NotLinearizable { event } => Ok(Some(self.weakened(event + 1, |_| true))),
            Decision::Linearizable => Ok(None),
            Decision::Undecided { limit, .. } => Err(limit),
        }
    }

    /// Returns a non-linearizable prefix, if one is found within the budget.
    fn if_violated(&self, budget: &Budget) -> Option<Self> {
        self.cut_at_violation(budget).ok().flatten()
    }
}

/// Selects the calls to weaken.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Only {
    /// Observers only.
    Observers,
    /// All calls.
    All,
}

impl<M: Model> Weaken for Problem<'_, M> {
    fn moments(&self) -> usize {
        self.moments.len()
    }

    fn calls(&self) -> usize {
        self.calls.len()
    }

    fn returns(&self, only: Only) -> Vec<u32> {
        let wanted = |call: u32| {
            let class = self.calls[call as usize].class;
            (only == Only::All || self.observers[class as usize]) && !self.is_pinned(call)
        };
        (0..)
            .zip(&self.moments)
            .filter(|(_, moment)| moment.returns && wanted(moment.call))
            .map(|(position, _)| position)
            .collect()
    }

    fn return_of(&self, call: u32) -> u32 {
        self.returns[call as usize]
    }

    fn is_blind(&self, call: u32) -> bool {
        let class = self.calls[call as usize].class as usize;
        let op = &self.classes[class];
        !self.observers[class] && self.model.observed(op).is_none()
    }

    fn weakened(&self, end: usize, bounded: impl Fn(u32) -> bool) -> Self {
        Problem::weakened(self, end, bounded)
    }

    fn without_before(&self, cut: usize) -> Option<Self> {
        Problem::without_before(self, cut)
    }

    fn decide(&self, budget: &Budget) -> Decision {
        decide_without_search(self, budget).unwrap_or_else(|| search::decide(self, budget).0)
    }
}

impl Weaken for Excerpt {
    fn moments(&self) -> usize {
        self.history.moments.len()
    }

    fn calls(&self) -> usize {
        self.history.calls.len()
    }

    fn returns(&self, only: Only) -> Vec<u32> {
        let wanted = |moment: u32| {
            let access = self.history.calls[(moment >> 1) as usize].access;
            only == Only::All || matches!(access, Access::Read(_) | Access::Not(_))
        };
        (0..)
            .zip(&self.history.moments)
            .filter(|(_, moment)| *moment & 1 == 1 && wanted(**moment))
            .map(|(position, _)| position)
            .collect()
    }

    fn return_of(&self, call: u32) -> u32 {
        self.history.calls[call as usize].returns
    }

    fn is_blind(&self, call: u32) -> bool {
        matches!(self.history.calls[call as usize].access, Access::Write(_))
    }

    fn weakened(&self, end: usize, bounded: impl Fn(u32) -> bool) -> Self {
        Excerpt::weakened(self, end, bounded)
    }

    fn without_before(&self, cut: usize) -> Option<Self> {
        self.may_begin_anywhere
            .then(|| Excerpt::without_before(self, cut))
    }

    fn decide(&self, budget: &Budget) -> Decision {
        registers::decide_excerpt(self, budget)
    }
}

/// Decides the problem for all its start states with the model's monitor or the register engines.
pub(super) fn decide_without_search<M: Model>(
    problem: &Problem<'_, M>,
    budget: &Budget,
) -> Option<Decision> {
    let (model, initial) = (problem.model, &problem.initial);
    let mut intervals = problem.intervals();
    // Open observers constrain nothing.
    intervals.retain(|interval| interval.ends.is_some() || !model.is_observer(&interval.op));
    let last = problem.moments.len().saturating_sub(1);
    // A view that looks ahead must be rebuilt after every weakening, so it has no `Excerpt`.
    if problem.starts == std::slice::from_ref(initial)
        && let Some(view) = model.register_view(initial, &intervals)
        && view.looks_ahead
    {
        let history = RegisterHistory::from_view(&view, &intervals);
        let has_order = || repair::has_order(model, initial, &intervals, &history, budget);
        match registers::decide(&history, budget, false).0 {
            Opinion::Linearizable if !view.allows_more || has_order() => {
                return Some(Decision::Linearizable);
            }
            Opinion::Violated(_) => return Some(Decision::NotLinearizable { event: last }),
            _ => {}
        }
    }
    if let (Some(_), [start]) = (&problem.facts, &problem.starts[..])
        && replaced::too_often(model, start, &Part::of_intervals(None, &intervals)).is_some()
    {
        return Some(Decision::NotLinearizable { event: last });
    }
    let mut event = 0;
    for start in &problem.starts {
        match model.monitor_until(start, &intervals, &|| budget.check().is_err())? {
            Monitored::Linearizable => return Some(Decision::Linearizable),
            Monitored::Ordered(order) => {
                let replayed = monitors::replay(model, start, &intervals, &order);
                return (replayed == Replayed::Explains).then_some(Decision::Linearizable);
            }
            Monitored::Violated(_) => event = last,
            // Interval times are moment indexes.
            Monitored::ViolatedAt(call) => {
                event = event.max(intervals[call].ends.map_or(last, |ends| ends as usize));
            }
        }
    }
    Some(Decision::NotLinearizable { event })
}
