//! Repairs an order that is almost a linearization.
//!
//! A view that [allows more](crate::model::RegisterView::allows_more) than the history can yield an order
//! with an illegal step. The cause is usually nearby, so the general search reorders a window
//! around that step. The window ends with an operation that determines the state
//! ([`Model::leaves`]), which leaves the rest of the order unaffected. The search may insert open
//! operations that the order omitted. It uses the view's accesses to prune dead ends (R6).
//!
//! The result is untrusted, and callers must replay it ([`crate::engines::replay`]). A failed
//! repair proves nothing.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;

use histories::Value;

use crate::engines::normalise::Part;
use crate::engines::registers::{self, RegisterHistory};
use crate::engines::replay::{Replayed, replay};
use crate::engines::search::{self, Facts};
use crate::limits::Budget;
use crate::model::{Access, Interval, Model, Touches};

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
        replay(model, initial, history, &order) == Replayed::Explains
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
        model,
        history,
        repaired: Vec::with_capacity(history.len()),
        states: VecDeque::from([initial.clone()]),
        registers,
        order: &order,
        first_ends,
        spare: (0..history.len()).filter(is_spare).collect(),
        budget: budget.with_nodes(NODES_MAX.min(budget.nodes)),
    };
    let mut next = 0;
    while let Some(&call) = order.get(next) {
        if repairer.take(call).is_some() {
            next += 1;
        } else {
            budget.check().ok()?;
            next = WINDOWS
                .iter()
                .find_map(|&window| repairer.rearrange(next, window))?;
        }
    }
    let repaired = repairer.repaired;
    Some(repaired.into_iter().map(|call| call as u32).collect())
}

/// Calls are numbered in invocation order.
struct Repairer<'a, M: Model> {
    model: &'a M,
    history: &'a [Interval<M::Op>],
    /// The repaired part of the order.
    repaired: Vec<usize>,
    /// The states before its last `BACK_MAX` steps, followed by the current state.
    states: VecDeque<M::State>,
    registers: &'a RegisterHistory,
    order: &'a [usize],
    /// For each index in `order`, the earliest return among the operations from that index on.
    first_ends: Vec<u64>,
    /// Open updates that are not in the order.
    spare: BTreeSet<usize>,
    budget: Budget,
}

impl<M: Model> Repairer<'_, M> {
    /// Appends the call. Returns `None` instead if it is illegal.
    fn take(&mut self, call: usize) -> Option<()> {
        let op = &self.history[call].op;
        let next = self.model.step(self.states.back()?, op)?;
        if self.states.len() > BACK_MAX {
            self.states.pop_front();
        }
        self.states.push_back(next);
        self.repaired.push(call);
        Some(())
    }

    /// Reorders the operations around index `at`. Returns the index where the old order resumes.
    fn rearrange(&mut self, at: usize, window: (usize, usize, usize)) -> Option<usize> {
        let (before, after, spare_max) = window;
        let history = self.history;
        let back = before.min(self.states.len() - 1);
        let (kept_states, kept_calls) = (self.states.len() - back, self.repaired.len() - back);
        let (start, again) = (&self.states[kept_states - 1], &self.repaired[kept_calls..]);
        let (end, last) = self.end(at + after)?;
        let is_eligible = |&&call: &&usize| history[call].begins < self.first_ends[end];
        let spare = self.spare.iter().rev().filter(is_eligible).take(spare_max);
        let calls = again.iter().chain(&self.order[at..end]).chain(spare);
        let mut calls: Vec<usize> = calls.copied().collect();
        calls.sort_unstable_by_key(|&call| (Some(call) == last, call));

        let found = self.search(&calls, last.is_some(), start)?;
        self.states.truncate(kept_states);
        self.repaired.truncate(kept_calls);
        self.spare.extend(calls);
        for call in found {
            self.take(call)?;
            self.spare.remove(&call);
        }
        Some(end)
    }

    /// Returns the end of the window and the operation that must stay last in it: the first at or
    /// after `from` that determines the state. The window may instead reach the end of the order.
    fn end(&self, from: usize) -> Option<(usize, Option<usize>)> {
        let Repairer { model, history, .. } = self;
        let leaves_one = |&call: &usize| model.leaves(&history[call].op, &[]).is_some();
        let rest = self.order.get(from..).unwrap_or_default();
        match rest.iter().take(LEAVES_WITHIN).position(leaves_one) {
            Some(place) => Some((from + place + 1, Some(rest[place]))),
            None => (rest.len() <= LEAVES_WITHIN).then_some((self.order.len(), None)),
        }
    }

    /// Linearizes `calls` from `start`. If `keeps_last` is set, the last of them stays last.
    fn search(&self, calls: &[usize], keeps_last: bool, start: &M::State) -> Option<Vec<usize>> {
        let mut intervals: Vec<_> = calls.iter().map(|&it| self.history[it].clone()).collect();
        if let Some(last) = intervals.last_mut().filter(|_| keeps_last) {
            // It is invoked after all others have returned.
            (last.begins, last.ends) = (u64::MAX - 1, Some(u64::MAX));
        }
        let mut problem = Part::of_intervals(None, &intervals).problem(self.model, false);
        let source = |call: &search::Call| calls[call.source as usize];
        let mut touches = vec![Touches::default(); problem.classes.len()];
        for call in &problem.calls {
            touches[call.class as usize] = touches_of(self.registers.calls[source(call)].access);
        }
        problem.timeline.facts = Some(Arc::new(Facts::of(touches)));
        problem.starts = vec![start.clone()];
        let order = search::order(&problem, &self.budget).ok()??.into_iter();
        Some(
            order
                .map(|it| source(&problem.calls[it as usize]))
                .collect(),
        )
    }
}

/// Describes an access as the reads and writes of a single location.
fn touches_of(access: Access<u32>) -> Touches {
    let held = |value: u32| (Value::Nil, Value::Int(value.into()));
    Touches {
        finds: Vec::from_iter(access.finds().map(held)),
        leaves: Vec::from_iter(access.leaves().map(held)),
    }
}

#[cfg(test)]
mod tests {
    //! Compares order repair with the oracle.

    use std::sync::Arc;

    use super::*;
    use crate::engines::oracle;
    use crate::limits::{Cancel, Limits};
    use crate::model::NilReads;
    use crate::models::{Kv, KvOp};
    use crate::testing::{chance, random_intervals};

    const NODES_MAX: u64 = 10_000_000;

    /// Generates puts, appends and deletes on a key that exists about half of the time. Most reads
    /// return a recent value.
    fn history(seed: u64) -> Vec<Interval<KvOp>> {
        let mut chance = chance(seed);
        let (count, width) = (4 + chance.below(6) as usize, 2 + chance.below(3) as usize);
        let (mut current, mut next): (Option<Arc<str>>, _) = (None, 0_u8);
        random_intervals(&mut chance, count, width, |chance| {
            let mut new = || {
                next += 1;
                char::from(b'a' + next).to_string()
            };
            let recent = current.clone();
            let op = match chance.below(10) {
                0..=1 => KvOp::Put(new().into()),
                2..=3 => KvOp::Append(new().into()),
                4..=6 => KvOp::DeleteFound,
                7 => KvOp::Mismatch(recent),
                8 => KvOp::Get(None),
                _ => KvOp::Get(recent),
            };
            current = match &op {
                KvOp::Put(text) => Some(Arc::clone(text)),
                KvOp::Append(text) => {
                    Some([current.as_deref().unwrap_or(""), text].concat().into())
                }
                KvOp::DeleteFound => None,
                _ => current.clone(),
            };
            op
        })
    }

    /// Goal: a repaired order is a linearization, and repair nearly always succeeds if one exists.
    /// Method: compare with the oracle on random histories that have inexact views.
    #[test]
    #[ignore = "slow, in CI"]
    fn a_repaired_order_is_a_linearization() {
        let model = Kv::new(None, NilReads::default()).unwrap();
        let budget = Budget::new(&Limits::default(), &Cancel::new());
        let (mut right, mut changed, mut missed, mut none) = (0, 0, 0, 0);
        for seed in 0..6_000 {
            let mut history = history(seed);
            history.sort_by_key(|interval| interval.begins);
            history.retain(|interval| interval.ends.is_some() || !model.is_observer(&interval.op));
            let Some(view) = model.register_view(&None, &history) else {
                continue;
            };
            if !view.allows_more {
                continue;
            }
            let registers = RegisterHistory::from_view(&view, &history);
            let truth = oracle::is_linearizable(&model, &None, &history, NODES_MAX).unwrap();
            let repaired = repair_order(&model, &None, &history, &registers, &budget);
            assert_eq!(
                repaired.is_some(),
                has_order(&model, &None, &history, &registers, &budget),
                "{history:#?}"
            );
            match (truth, repaired) {
                (false, Some(order)) => panic!("{order:?} of {history:#?}"),
                (true, Some(order)) => {
                    right += 1;
                    let as_viewed = registers::order(&registers, &budget);
                    changed += u32::from(as_viewed != Some(order));
                }
                (true, None) => missed += 1,
                (false, None) => none += 1,
            }
        }
        assert!(
            right > 500 && changed > 50 && none > 500,
            "{right} {changed} {none}"
        );
        assert!(missed < right / 100, "{missed} of {right}");
    }
}
