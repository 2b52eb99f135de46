//! A monitor for FIFO queues with unique values.
//!
//! An [item](super::container) has the span of its enqueue, `[e, e']`, and of its dequeue,
//! `[d, d']`. The history is linearizable if and only if:
//!
//! 1. No value is dequeued more often than it is enqueued.
//! 2. No dequeue ends before its enqueue begins (`d' < e`).
//! 3. There are no items `a`, `b` with `e'(a) < e(b)` and `d'(b) < d(a)`.
//! 4. No empty dequeue lies entirely within the union of the periods in which an item is certainly
//!    present (`(e', d)`, where `e' < d`).
//!
//! # Why this is sufficient
//!
//! Write `a → b` if `a` must pass through the queue before `b`: `e'(a) < e(b)` or `d'(a) < d(b)`.
//! (First lower each `e'` to at most `d'`. By 2, that keeps 3, and it covers `d'(a) < e(b)`.)
//! By 3, there is no cycle of two items. There is
//! no longer cycle either, because it could be shortened. Two adjacent edges of the same kind merge
//! into one. Given two separate edges of the same kind, `a → b` and `c → d`, the source whose span
//! ends first precedes both targets. So the items have a total order that respects `→`, and the
//! enqueues and the dequeues can both be given times in that order.
//!
//! For 4, choose for each empty dequeue a point in its span at which no item is certainly present.
//! The points divide time into periods. Put both operations of each item into the first period that
//! ends after `e` and `d`. This is possible: if `e' < d`, no point lies between them, and otherwise
//! the two spans overlap. It respects `→`: if `e'(a) < e(b)`, then `a` is no later than the period
//! of `e'(a)`, and if `d'(a) < d(b)`, no later than the period of `d'(a)`. Clipping spans to a
//! period adds no precedence between them, so 2 and 3 still hold within each period.
//!
//! The monitor builds the linearization from this proof, so that the caller can verify it. It takes
//! `O(n log n)`, and one lookup for each item that is enqueued during an empty dequeue.
//!
//! # Sources
//!
//! The conditions are from Henzinger, Sezgin and Vafeiadis, "Aspect-oriented linearizability
//! proofs" (2013), Abdulla and others, "Efficient linearizability monitoring" (2025), and Lee and
//! Mathur, "Efficient decrease-and-conquer linearizability monitoring" (2024). The rule for open
//! operations, the sweeps and the proofs are our own.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use histories::Value;

use super::container::{
    Action, Conflict, Container, Deadlines, Item, Judged, Order, Phase, passed,
};
use super::cores::Cores;
use super::sorted;
use crate::model::{Interval, Monitored, Moves};

/// Decides the history of a queue that starts with `initial`. Returns `None` if a repeated value or
/// a dequeue with an unknown result prevents a decision.
pub(crate) fn decide<Op>(
    initial: &[Value],
    history: &[Interval<Op>],
    moves: impl Fn(&Op) -> Option<Moves>,
) -> Option<Monitored> {
    let queue = Container::of(initial, history, moves);
    let deadlines = |items: &[Item]| overtaken(items, &queue.empties);
    queue.decide_unique(deadlines, |items| judge(items, &queue.empties))
}

/// Checks conditions 3 and 4, and builds the linearization.
fn judge(items: &[Item], empties: &[Action]) -> Judged {
    let cores = Cores::of(items);
    let by_begin = sorted(items, |item| item.put.begins);
    for second in &by_begin {
        if let Some(first) = cores.longest(second.put.begins)
            && second.take.ends < first.take.begins
        {
            return Err(Conflict {
                calls: Some(first.evidence().chain(second.take.call).collect()),
                blockers: Vec::new(),
            });
        }
    }
    let mut order = Order::default();
    let points = sorted(cores.place_empties(empties, &mut order)?, |gap| *gap);
    let period = |item: &Item| {
        let begun = item.put.begins.max(item.take.begins);
        points.partition_point(|point| *point < begun)
    };
    let mut queue = queue_order(by_begin);
    queue.sort_by_cached_key(|item| period(item));
    let (mut came, mut left) = (0, 0);
    for item in queue {
        let start = points[..period(item)].last().copied();
        came = item.put.begins.max(start.unwrap_or(0)).max(came);
        left = item.take.begins.max(came).max(left);
        for (action, gap) in [(&item.put, came), (&item.take, left)] {
            match start == Some(gap) {
                true => order.place(action, gap, Phase::After),
                false => order.place(action, gap, Phase::Before),
            }
        }
    }
    Ok(order)
}

/// Orders the items by `→`. They must be sorted by the start of their enqueues.
///
/// The candidates for the next item are those that no remaining enqueue precedes. For one of them,
/// no remaining dequeue precedes its own. So that holds for the one whose dequeue begins first.
fn queue_order(items: Vec<&Item>) -> Vec<&Item> {
    let enqueued = |at: &usize| items[*at].put.ends.min(items[*at].take.ends);
    let mut upcoming = (0..items.len()).peekable();
    let mut candidates = BinaryHeap::new();
    let mut is_placed = vec![false; items.len()];
    let mut queue = Vec::with_capacity(items.len());
    for first in sorted(0..items.len(), enqueued) {
        while let Some(at) = upcoming.next_if(|&at| items[at].put.begins < enqueued(&first)) {
            candidates.push(Reverse((items[at].take.begins, at)));
        }
        while !is_placed[first]
            && let Some(Reverse((_, at))) = candidates.pop()
        {
            is_placed[at] = true;
            queue.push(items[at]);
        }
    }
    queue
}

/// Returns the items without a dequeue that block others, with their deadlines. Such an item must
/// be gone before the dequeue of a later item returns, and before a later empty dequeue does.
fn overtaken(items: &[Item], empties: &[Action]) -> Deadlines {
    let taken = items.iter().filter(|item| !item.take.is_open());
    let passes = taken.map(|item| (item.put.begins, item.take.ends, 1));
    let empties = empties.iter().map(|empty| (empty.begins, empty.ends, 1));
    passed(items, |_| 0, passes.chain(empties))
}

#[cfg(test)]
mod tests;
