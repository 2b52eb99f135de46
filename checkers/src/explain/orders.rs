//! Explains a small core that shows no known pattern: says where its best order gets stuck.

use std::cmp::Reverse;

use super::reasons::Explainer;
use crate::engines::oracle;
use crate::model::{Interval, Model};

impl<M: Model> Explainer<'_, '_, M> {
    /// Describes the order that places the most completed calls. There may be only a few calls.
    pub(super) fn explain_best_order(&self) -> Option<String> {
        let (model, intervals) = (self.core.model, self.core.intervals());
        let starts = self.core.starts.iter();
        let mut orders: Vec<_> = starts.map(|start| (Vec::new(), start.clone())).collect();
        let mut extended = 0;
        while let Some((order, state)) = orders.get(extended).cloned() {
            orders.extend(next_calls(&intervals, &order).filter_map(|call| {
                let state = model.step(&state, self.op(call))?;
                Some(([order.as_slice(), &[call]].concat(), state))
            }));
            extended += 1;
        }
        let is_completed = |call: &usize| intervals[*call].ends.is_some();
        let completed = |order: &[usize]| order.iter().copied().filter(is_completed).count();
        // Of equally good orders, one that is stuck at the call which the headline names.
        let last = self.last()?;
        let progress =
            |order: &[usize]| Reverse((completed(order), !order.contains(&last), order.len()));
        let (order, state) = orders.iter().min_by_key(|(order, _)| progress(order))?;
        let blocked = next_calls(&intervals, order).filter(is_completed);
        let blocked: Vec<String> = blocked.map(|call| self.named(call)).collect();
        let placed: Vec<String> = order.iter().map(|&call| self.named(call)).collect();
        let when = match placed.is_empty() {
            true => "at the start".to_owned(),
            false => format!("after {},", placed.join(", then ")),
        };
        Some(format!(
            "{when} {}: no place for {}; no other order gets further",
            model.describe_state_in(state, self.events),
            blocked.join(" nor ")
        ))
    }
}

/// Returns the calls that real time allows to follow `order`.
fn next_calls<'a, Op>(
    intervals: &'a [Interval<Op>],
    order: &[usize],
) -> impl Iterator<Item = usize> + use<'a, Op> {
    let placed = order.iter().fold(0, |placed, call| placed | 1 << call);
    oracle::candidates(intervals, placed)
}
