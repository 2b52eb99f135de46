//! Repairs an order that is almost a linearization.
//!
//! A view that [allows more](crate::RegisterView::allows_more) than the history can yield an order
//! with an illegal step. The cause is usually nearby, so the general search reorders a window
//! around that step. The window ends with an operation that determines the state
//! ([`Model::leaves`]), which leaves the rest of the order unaffected. The search may insert open
//! operations that the order omitted. It uses the view's accesses to prune dead ends
//! (`checker.md` R6).
//!
//! The result is untrusted, and callers must replay it ([`crate::monitors::replay`]). A failed
//! repair proves nothing.

mod walk;

use std::collections::BTreeSet;

use histories::{Operation, Value};

use crate::limits::Budget;
use crate::monitors::{self, Replayed};
use crate::normalise::Part;
use crate::oracle::Interval;
use crate::registers::{self, RegisterHistory};
use crate::{Access, Model, ModelError, Touches, search};

use walk::Walk;

/// The windows to try, in order. Each has the number of operations before the illegal step, the
/// minimum number from that step on, and the number of unused open operations that may be inserted.
const WINDOWS: [(usize, usize, usize); 6] = [
    (8, 4, 0),
    (16, 8, 2),
    (32, 16, 0),
    (32, 16, 4),
    (64, 32, 8),
    (BACK_MAX, 64, 16),
];
const BACK_MAX: usize = 128;
/// How far to extend a window to reach an operation that determines the state.
const LEAVES_WITHIN: usize = 64;
/// The budget of each search.
const NODES_MAX: u64 = 20_000;

/// Returns `true` if an order of the register view can be repaired into a verified linearization.
/// `false` means unknown.
pub(crate) fn has_order<M: Model>(
    model: &M,
    initial: &M::State,
    history: &[Interval<M::Op>],
    registers: &RegisterHistory,
    budget: &Budget,
) -> bool {
    repair_order(model, initial, history, registers, budget).is_some_and(|order| {
        let order: Vec<usize> = order.into_iter().map(|call| call as usize).collect();
        monitors::replay(model, initial, history, &order) == Replayed::Explains
    })
}

/// Finds an order of the register view and repairs it so that every step is legal in the model.
pub(crate) fn repair_order<M: Model>(
    model: &M,
    initial: &M::State,
    history: &[Interval<M::Op>],
    registers: &RegisterHistory,
    budget: &Budget,
) -> Option<Vec<u32>> {
    let order = registers::order(registers, budget)?;
    let order: Vec<usize> = order.into_iter().map(|call| call as usize).collect();
    let mut first_ends = vec![u64::MAX; order.len() + 1];
    let mut is_spare: Vec<bool> = history.iter().map(|call| call.ends.is_none()).collect();
    for (at, &call) in order.iter().enumerate().rev() {
        first_ends[at] = first_ends[at + 1].min(history[call].ends.unwrap_or(u64::MAX));
        is_spare[call] = false;
    }
    let is_spare = |&call: &usize| is_spare[call] && !model.is_observer(&history[call].op);
    let mut repairer = Repairer {
        walk: Walk::new(model, initial, history, BACK_MAX),
        registers,
        order: &order,
        first_ends,
        spare: (0..history.len()).filter(is_spare).collect(),
        budget: budget.with_nodes(NODES_MAX.min(budget.nodes)),
    };
    let mut next = 0;
    while let Some(&call) = order.get(next) {
        if repairer.walk.take(call).is_some() {
            next += 1;
        } else {
            budget.check().ok()?;
            next = WINDOWS
                .iter()
                .find_map(|&window| repairer.rearrange(next, window))?;
        }
    }
    let repaired = repairer.walk.order;
    Some(repaired.into_iter().map(|call| call as u32).collect())
}

/// Calls are numbered in invocation order.
struct Repairer<'a, M: Model> {
    /// The repaired part of the order.
    walk: Walk<'a, M>,
    registers: &'a RegisterHistory,
    order: &'a [usize],
    /// For each index in `order`, the earliest return among the operations from that index on.
    first_ends: Vec<u64>,
    /// Open updates that are not in the order.
    spare: BTreeSet<usize>,
    budget: Budget,
}

impl<M: Model> Repairer<'_, M> {
    /// Reorders the operations around index `at`. Returns the index where the old order resumes.
    fn rearrange(&mut self, at: usize, window: (usize, usize, usize)) -> Option<usize> {
        let (before, after, spare_max) = window;
        let history = self.walk.history;
        let back = before.min(self.walk.undoable());
        let (start, again) = self.walk.back(back);
        let (end, last) = self.end(at + after)?;
        let is_eligible = |&&call: &&usize| history[call].begins < self.first_ends[end];
        let spare = self.spare.iter().rev().filter(is_eligible).take(spare_max);
        let calls = again.iter().chain(&self.order[at..end]).chain(spare);
        let mut calls: Vec<usize> = calls.copied().collect();
        calls.sort_unstable_by_key(|&call| (Some(call) == last, call));

        let found = self.search(&calls, last.is_some(), start)?;
        self.walk.replace(back, &found)?;
        self.spare.extend(calls);
        for call in &found {
            self.spare.remove(call);
        }
        Some(end)
    }

    /// Returns the end of the window and the operation that must stay last in it: the first at or
    /// after `from` that determines the state. The window may instead reach the end of the order.
    fn end(&self, from: usize) -> Option<(usize, Option<usize>)> {
        let Walk { model, history, .. } = self.walk;
        let leaves_one = |&call: &usize| model.leaves(&history[call].op, &[]).is_some();
        let rest = self.order.get(from..).unwrap_or_default();
        match rest.iter().take(LEAVES_WITHIN).position(leaves_one) {
            Some(place) => Some((from + place + 1, Some(rest[place]))),
            None => (rest.len() <= LEAVES_WITHIN).then_some((self.order.len(), None)),
        }
    }

    /// Linearizes `calls` from `start`. If `keeps_last` is set, the last of them stays last.
    fn search(&self, calls: &[usize], keeps_last: bool, start: &M::State) -> Option<Vec<usize>> {
        let annotated = |&call: &usize| {
            let Interval { op, begins, ends } = self.walk.history[call].clone();
            let op = (op, self.registers.calls[call].access);
            Interval { op, begins, ends }
        };
        let mut intervals: Vec<_> = calls.iter().map(annotated).collect();
        if let Some(last) = intervals.last_mut().filter(|_| keeps_last) {
            // It is invoked after all others have returned.
            (last.begins, last.ends) = (u64::MAX - 1, Some(u64::MAX));
        }
        let model = Annotated(self.walk.model);
        let problem = Part::of_intervals(None, &intervals).problem(&model, false);
        let problem = problem.starting_from(vec![start.clone()]);
        let order = search::order(&problem, &self.budget).ok()??;
        let source = |call: u32| calls[problem.calls[call as usize].source as usize];
        Some(order.into_iter().map(source).collect())
    }
}

/// A model whose operations are annotated with their register accesses.
struct Annotated<'a, M>(&'a M);

impl<M: Model> Model for Annotated<'_, M> {
    type State = M::State;
    type Op = (M::Op, Access<u32>);

    fn name(&self) -> &'static str {
        self.0.name()
    }

    fn parse(&self, _operation: &Operation) -> Result<Option<Self::Op>, ModelError> {
        Ok(None)
    }

    fn part(&self, _operation: &Operation, _op: &Self::Op) -> Option<Value> {
        None
    }

    fn initial(&self, part: Option<&Value>) -> M::State {
        self.0.initial(part)
    }

    fn step(&self, state: &M::State, (op, _): &Self::Op) -> Option<M::State> {
        self.0.step(state, op)
    }

    fn is_observer(&self, (op, _): &Self::Op) -> bool {
        self.0.is_observer(op)
    }

    fn touches(&self, (_, access): &Self::Op) -> Option<Touches> {
        let at_place = |value: Option<u32>| {
            let value = value.map(|value| (Value::Nil, Value::Int(value.into())));
            value.into_iter().collect()
        };
        Some(Touches {
            finds: at_place(access.finds()),
            leaves: at_place(access.leaves()),
        })
    }

    fn state_bytes(&self, state: &M::State) -> usize {
        self.0.state_bytes(state)
    }
}

#[cfg(test)]
mod tests;
