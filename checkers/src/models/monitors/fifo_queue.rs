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
mod tests {
    //! The queue monitor against the oracle.

    use histories::Value;
    use seeds::Stream;

    use super::decide;
    use crate::model::{Interval, Model, Monitored};
    use crate::models::{FifoQueue, FifoQueueOp};
    use crate::testing::compare::{Comparison, compare, every, in_order, random};
    use crate::testing::{chance, random_intervals};

    use FifoQueueOp::{Dequeue, DequeueEmpty, DequeueUnknown, Enqueue};

    fn empty() -> FifoQueue {
        FifoQueue::new(None).unwrap()
    }

    fn judge(queue: &FifoQueue, history: &[Interval<FifoQueueOp>]) -> Comparison {
        compare(
            queue,
            history,
            decide(&queue.initial(None), history, |op| queue.moves(op)),
        )
    }

    /// Returns an enqueue and a dequeue for each value, plus the empty and the unknown dequeue.
    fn ops(values: i64) -> Vec<FifoQueueOp> {
        let mut ops = vec![DequeueEmpty, DequeueUnknown];
        for value in (1..=values).map(Value::Int) {
            ops.extend([Enqueue(value.clone()), Dequeue(value)]);
        }
        ops
    }

    fn mentioned(op: &FifoQueueOp) -> Option<i64> {
        match op {
            Enqueue(value) | Dequeue(value) => value.as_int(),
            DequeueEmpty | DequeueUnknown => None,
        }
    }

    /// Requires that values first appear in order and at most two dequeues are unknown.
    fn chosen(ops: &[FifoQueueOp]) -> bool {
        let unknown = ops.iter().filter(|op| **op == DequeueUnknown).count();
        unknown <= 2 && in_order(ops.iter().filter_map(mentioned))
    }

    /// Goal: no small history is judged wrongly. Method: all of them.
    #[test]
    #[ignore = "slow"]
    fn all_small_histories() {
        for (count, values) in [(1, 1), (2, 2), (3, 3), (4, 2)] {
            let tally = every(count, &ops(values), chosen, |history| {
                judge(&empty(), history)
            });
            assert_eq!(tally.wrong, 0, "{:?}", tally.example);
            assert!(tally.applicable_percent() >= 70, "{count}: {tally:?}");
        }
    }

    /// The parameters of a simulated queue that is sometimes wrong.
    struct Faulty {
        operations: usize,
        width: usize,
        unknown_percent: u64,
        wrong_percent: u64,
        /// The number of values to draw from, or 0 for unique values.
        repeated: u64,
    }

    /// Simulates a queue. Each operation takes effect at a random point in its interval.
    fn simulated(
        chance: &mut Stream,
        queue: &FifoQueue,
        faulty: &Faulty,
    ) -> Vec<Interval<FifoQueueOp>> {
        let mut held: std::collections::VecDeque<Value> =
            queue.initial(None).iter().cloned().collect();
        let mut next = 100;
        let mut history = random_intervals(chance, faulty.operations, faulty.width, |chance| {
            next += 1;
            let new = match faulty.repeated {
                0 => next,
                values => chance.below(values) as i64,
            };
            (chance.chance(1, 2)).then_some(Value::Int(new))
        });
        // The linearization points. Some open operations have none.
        let mut moments: Vec<(u64, usize)> = Vec::new();
        for (call, interval) in history.iter_mut().enumerate() {
            // Double the times, so that the added end times are distinct from the others.
            interval.begins *= 2;
            interval.ends = interval.ends.map(|ends| 2 * ends);
            let ends = interval.ends.unwrap_or(interval.begins + 7);
            if interval.ends.is_none() && !chance.chance(faulty.unknown_percent, 100) {
                interval.ends = Some(ends);
            }
            if interval.ends.is_some() || chance.chance(1, 2) {
                moments.push((interval.begins + chance.below(ends - interval.begins), call));
            }
        }
        moments.sort_unstable();
        let mut found = vec![None; history.len()];
        for (_, call) in moments {
            match &history[call].op {
                Some(value) => held.push_back(value.clone()),
                None if chance.chance(faulty.wrong_percent, 100) => {
                    let place = chance.below(held.len() as u64 + 1) as usize;
                    found[call] = held.remove(place);
                }
                None => found[call] = held.pop_front(),
            }
        }
        let op = |(interval, found): (Interval<Option<Value>>, Option<Value>)| Interval {
            op: match (interval.op, found) {
                (Some(value), _) => Enqueue(value),
                (None, _) if interval.ends.is_none() => DequeueUnknown,
                (None, Some(value)) => Dequeue(value),
                (None, None) => DequeueEmpty,
            },
            begins: interval.begins,
            ends: interval.ends,
        };
        history.into_iter().zip(found).map(op).collect()
    }

    fn simulate(seed: u64, unknown_percent: u64, repeated: u64) -> Comparison {
        let mut chance = chance(seed);
        let faulty = Faulty {
            operations: 4 + chance.below(8) as usize,
            width: 1 + chance.below(5) as usize,
            unknown_percent,
            wrong_percent: 10 * chance.below(3),
            repeated,
        };
        let initial = Value::List((0..chance.below(3) as i64).map(Value::Int).collect());
        let queue = FifoQueue::new(Some(&initial)).unwrap();
        let history = simulated(&mut chance, &queue, &faulty);
        judge(&queue, &history)
    }

    fn arbitrary(seed: u64) -> Comparison {
        let mut chance = chance(seed);
        let ops = ops(4);
        let (count, width) = (4 + chance.below(7) as usize, 1 + chance.below(5) as usize);
        // Each value is enqueued and dequeued once at most.
        let mut left = ops.clone();
        let history = random_intervals(&mut chance, count.min(ops.len()), width, |chance| {
            let place = chance.below(left.len() as u64) as usize;
            left.swap_remove(place)
        });
        judge(&empty(), &history)
    }

    const SEEDS: u64 = 2_500;

    /// Goal: long histories get correct verdicts. Method: correct queues, queues that sometimes dequeue
    /// the wrong item, and arbitrary operations.
    #[test]
    #[ignore = "slow"]
    fn random_histories() {
        let known = random(SEEDS, |seed| simulate(seed, 0, 0));
        known.assert_right();
        assert_eq!(known.applicable_percent(), 100);
        let unknown = random(SEEDS, |seed| simulate(seed, 40, 0));
        unknown.assert_right();
        assert!(unknown.applicable_percent() >= 80, "{unknown:?}");
        let repeated = random(SEEDS, |seed| simulate(seed, 20, 6));
        repeated.assert_right();
        let arbitrary = random(SEEDS, arbitrary);
        arbitrary.assert_right();
        assert!(arbitrary.applicable_percent() >= 60, "{arbitrary:?}");
    }

    fn at(op: FifoQueueOp, begins: u64, ends: u64) -> Interval<FifoQueueOp> {
        Interval {
            op,
            begins,
            ends: Some(ends),
        }
    }

    /// Goal: only the relevant calls are blamed. Method: one history for each kind of violation.
    #[test]
    fn only_the_conflicting_calls_are_blamed() {
        let enqueue = |value: i64, begins, ends| at(Enqueue(Value::Int(value)), begins, ends);
        let dequeue = |value: i64, begins, ends| at(Dequeue(Value::Int(value)), begins, ends);
        let rows: [(Vec<Interval<FifoQueueOp>>, Vec<usize>); 5] = [
            (vec![enqueue(1, 0, 1), dequeue(2, 2, 3)], vec![1]),
            (
                vec![enqueue(1, 0, 1), dequeue(1, 2, 4), dequeue(1, 3, 5)],
                vec![1, 2],
            ),
            (vec![dequeue(1, 0, 1), enqueue(1, 2, 3)], vec![0]),
            (
                vec![
                    enqueue(1, 0, 1),
                    enqueue(2, 2, 3),
                    dequeue(2, 4, 5),
                    dequeue(1, 6, 7),
                ],
                vec![0, 2],
            ),
            (
                vec![
                    enqueue(1, 0, 1),
                    at(DequeueEmpty, 2, 9),
                    enqueue(2, 3, 4),
                    dequeue(1, 5, 10),
                    dequeue(2, 11, 12),
                ],
                vec![0, 1, 2],
            ),
        ];
        for (history, calls) in rows {
            let found = empty().monitor(&empty().initial(None), &history, &|| false);
            assert_eq!(found, Some(Monitored::Violated(calls)), "{history:#?}");
            assert_eq!(judge(&empty(), &history), Comparison::Violated);
        }
    }
}
