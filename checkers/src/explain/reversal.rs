//! Recognizes, for any model, a core that would be linearizable if two operations were swapped.

use histories::{Operations, Outcome};

use super::intervals;
use super::pattern::Pattern;
use super::reasons::{Explainer, NamedAnomaly};
use crate::{Model, oracle};

/// Larger cores are not tried.
const CALLS_MAX: usize = 12;
/// The oracle's budget for each pair.
const NODES_MAX: u64 = 5_000;
/// How many operations to search backward for an old state.
const EARLIER_MAX: usize = 10_000;

impl<M: Model> Explainer<'_, '_, M> {
    /// Reports a stale read if the later operation is an observer, and a reversed order otherwise.
    pub(super) fn explain_reversal(&self, operations: &Operations<'_>) -> Option<NamedAnomaly> {
        if self.core.calls.len() > CALLS_MAX {
            return None;
        }
        let is_stale = |&(first, second): &(usize, usize)| {
            self.observation(second)
                .is_some_and(|op| match self.starts_from_initial() {
                    true => self.fits_reversed(first, second),
                    // Such a core may start from a state that never existed.
                    false => {
                        self.bounded().count() == 2 && self.was_possible(&op, first, operations)
                    }
                })
        };
        if let Some((first, second)) = self.ordered().find(is_stale) {
            let why = format!(
                "{} shows a state older than {}",
                self.named(second),
                self.named_before(first, second)?
            );
            return Some((Pattern::StaleRead, why));
        }
        let mut updates = self
            .ordered()
            .filter(|&(_, second)| self.observation(second).is_none());
        let (first, second) = updates.find(|&(first, second)| self.fits_reversed(first, second))?;
        let why = format!(
            "the results would fit if {} had come before {}",
            self.named(second),
            self.named_before(first, second)?
        );
        Some((Pattern::OrderReversed, why))
    }

    /// Returns the recorded operation if it is an observer. The core may hold only a projection.
    fn observation(&self, call: usize) -> Option<M::Op> {
        let op = self.core.model.parse(self.operation(call)).ok()?;
        op.filter(|op| self.core.model.is_observer(op))
    }

    /// Returns whether the core becomes linearizable when these calls swap intervals.
    fn fits_reversed(&self, first: usize, second: usize) -> bool {
        let mut intervals = intervals(self.core);
        let (begins, ends) = (intervals[first].begins, intervals[first].ends);
        (intervals[first].begins, intervals[first].ends) =
            (intervals[second].begins, intervals[second].ends);
        (intervals[second].begins, intervals[second].ends) = (begins, ends);
        let fits = |start| oracle::is_linearizable(self.core.model, start, &intervals, NODES_MAX);
        self.core
            .starts
            .iter()
            .any(|start| fits(start) == Some(true))
    }

    /// Returns whether the observation fits the initial state or a state produced before `call`.
    fn was_possible(&self, observation: &M::Op, call: usize, operations: &Operations<'_>) -> bool {
        let model = self.core.model;
        let numbers = (0..self.core.calls[call].source as usize)
            .rev()
            .take(EARLIER_MAX);
        let earlier = numbers.map(|number| operations.get(number));
        let earlier =
            earlier.filter(|it| it.outcome == Outcome::Ok && it.key == self.operation(call).key);
        let ops = earlier.filter_map(|operation| model.parse(&operation).ok()?);
        let left = ops.filter_map(|op| model.leaves(&op, &[&op, observation]));
        let mut states = std::iter::once(self.core.initial.clone()).chain(left);
        states.any(|state| model.step(&state, observation).is_some())
    }
}
