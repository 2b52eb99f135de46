//! Decides the weakened histories that are candidates for a core.

use crate::engines::normalise::Part;
use crate::engines::registers::{self, Opinion, RegisterHistory};
use crate::engines::replay::{Replayed, replay};
use crate::engines::search::{self, Decision, Problem};
use crate::engines::{repair, replaced};
use crate::limits::{Budget, Exhausted};
use crate::model::{Interval, Model, Monitored};

/// Each start state needs a register view of its own. With more, one search is faster.
const VIEWS_MAX: usize = 64;

/// Selects the calls to weaken.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Only {
    /// Observers only.
    Observers,
    /// All calls.
    All,
}

impl<M: Model> Problem<'_, M> {
    /// Returns the positions at which the selected calls return, in order.
    pub(super) fn returns(&self, only: Only) -> Vec<u32> {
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

    /// Returns the position at which `call` returns.
    pub(super) fn return_of(&self, call: u32) -> u32 {
        self.returns[call as usize]
    }

    /// Returns whether the call is an update that observes nothing.
    pub(super) fn is_blind(&self, call: u32) -> bool {
        let class = self.calls[call as usize].class as usize;
        !self.observers[class] && self.model.observed(&self.classes[class]).is_none()
    }

    /// Decides linearizability. A violation's event ends a non-linearizable prefix.
    pub(super) fn decide(&self, budget: &Budget) -> Decision {
        let decision = self.decide_without_search(budget);
        decision.unwrap_or_else(|| {
            let (decision, nodes) = search::decide(self, budget);
            budget.spend(nodes as usize);
            decision
        })
    }

    /// Returns a non-linearizable prefix, or `None` if the history is linearizable.
    pub(super) fn cut_at_violation(&self, budget: &Budget) -> Result<Option<Self>, Exhausted> {
        match self.decide(budget) {
            Decision::NotLinearizable { event } => Ok(Some(self.weakened(event + 1, |_| true))),
            Decision::Linearizable => Ok(None),
            Decision::Undecided { limit, .. } => Err(limit),
        }
    }

    /// Returns a non-linearizable prefix, if one is found within the budget.
    pub(super) fn if_violated(&self, budget: &Budget) -> Option<Self> {
        self.cut_at_violation(budget).ok().flatten()
    }

    /// Decides the problem for all its start states with the register engines or the model's hints.
    pub(super) fn decide_without_search(&self, budget: &Budget) -> Option<Decision> {
        let mut intervals = self.intervals();
        // Open observers constrain nothing.
        intervals.retain(|it| it.ends.is_some() || !self.model.is_observer(&it.op));
        let mut latest = 0;
        for start in &self.starts {
            let by_view = self.by_view(start, &intervals, budget);
            let decision = by_view.or_else(|| self.by_hints(start, &intervals, budget));
            budget.spend(intervals.len());
            match decision? {
                Decision::NotLinearizable { event } => latest = latest.max(event),
                decision => return Some(decision),
            }
        }
        Some(Decision::NotLinearizable { event: latest })
    }

    fn by_view(
        &self,
        start: &M::State,
        intervals: &[Interval<M::Op>],
        budget: &Budget,
    ) -> Option<Decision> {
        (self.starts.len() <= VIEWS_MAX).then_some(())?;
        let view = self.model.register_view(start, intervals)?;
        let history = RegisterHistory::from_view(&view, intervals);
        // A view that looks ahead says nothing about its prefixes.
        if view.looks_ahead {
            match registers::decide(&history, budget).0 {
                Opinion::Linearizable => {}
                Opinion::Violated(_) => return Some(self.violated_at(None)),
                Opinion::Undecided(..) | Opinion::Disagreement => return None,
            }
        } else {
            match registers::decide_and_locate(&history, budget) {
                Decision::Linearizable => {}
                Decision::NotLinearizable { event } => {
                    let call = history.moments[event] >> 1;
                    return Some(self.violated_at(intervals[call as usize].ends));
                }
                Decision::Undecided { .. } => return None,
            }
        }
        (!view.allows_more || repair::has_order(self.model, start, intervals, &history, budget))
            .then_some(Decision::Linearizable)
    }

    fn by_hints(
        &self,
        start: &M::State,
        intervals: &[Interval<M::Op>],
        budget: &Budget,
    ) -> Option<Decision> {
        let model = self.model;
        if self.facts.is_some()
            && self.starts.len() == 1
            && replaced::too_often(model, start, &Part::of_intervals(None, intervals)).is_some()
        {
            return Some(self.violated_at(None));
        }
        match model.monitor(start, intervals, &|| budget.check().is_err())? {
            Monitored::Linearizable => Some(Decision::Linearizable),
            Monitored::Ordered(order) => {
                let replayed = replay(model, start, intervals, &order);
                (replayed == Replayed::Explains).then_some(Decision::Linearizable)
            }
            Monitored::Violated(_) => Some(self.violated_at(None)),
            Monitored::ViolatedAt(call) => Some(self.violated_at(intervals[call].ends)),
        }
    }

    /// Returns a violation at this time of an interval, which is a moment, or else at the end.
    fn violated_at(&self, time: Option<u64>) -> Decision {
        let last = self.moments.len().saturating_sub(1);
        let event = time.map_or(last, |time| time as usize);
        Decision::NotLinearizable { event }
    }
}
