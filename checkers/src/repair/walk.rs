//! Steps through an order, and can take back the most recent steps.

use std::collections::VecDeque;

use crate::Model;
use crate::oracle::Interval;

/// A sequence of legal steps.
pub(crate) struct Walk<'a, M: Model> {
    pub model: &'a M,
    pub history: &'a [Interval<M::Op>],
    pub order: Vec<usize>,
    /// The states before the last `back_max` steps, followed by the current state.
    states: VecDeque<M::State>,
    back_max: usize,
}

impl<'a, M: Model> Walk<'a, M> {
    pub(crate) fn new(
        model: &'a M,
        initial: &M::State,
        history: &'a [Interval<M::Op>],
        back_max: usize,
    ) -> Self {
        Walk {
            model,
            history,
            order: Vec::with_capacity(history.len()),
            states: VecDeque::from([initial.clone()]),
            back_max,
        }
    }

    /// Returns the state after `call`, or `None` if it is illegal in `state`.
    pub(crate) fn step(&self, state: &M::State, call: usize) -> Option<M::State> {
        self.model.step(state, &self.history[call].op)
    }

    /// Appends the call. Returns `None` instead if it is illegal.
    pub(crate) fn take(&mut self, call: usize) -> Option<()> {
        self.states.push_back(self.step(self.back(0).0, call)?);
        self.order.push(call);
        if self.undoable() > self.back_max {
            self.states.pop_front();
        }
        Some(())
    }

    /// Returns how many steps can be taken back.
    pub(crate) fn undoable(&self) -> usize {
        self.states.len() - 1
    }

    /// Returns the state before the last `steps` steps, and their calls.
    pub(crate) fn back(&self, steps: usize) -> (&M::State, &[usize]) {
        let calls = &self.order[self.order.len() - steps..];
        (&self.states[self.undoable() - steps], calls)
    }

    /// Replaces the last `steps` steps with `calls`. Returns `None` if one of them is illegal.
    pub(crate) fn replace(&mut self, steps: usize, calls: &[usize]) -> Option<()> {
        self.states.truncate(self.states.len() - steps);
        self.order.truncate(self.order.len() - steps);
        calls.iter().try_for_each(|&call| self.take(call))
    }
}
