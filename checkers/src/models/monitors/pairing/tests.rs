//! Tests queues and stacks with repeated values against the oracle.

use std::collections::VecDeque;

use histories::Value;

use super::Discipline;
use crate::model::{Interval, Model};
use crate::models::{FifoQueue, FifoQueueOp, Stack, StackOp};
use crate::testing::compare::{Comparison, Tally, compare, every, random, simulate_history};
use crate::testing::{chance, random_intervals};

const SEEDS: u64 = 2_000;

/// An operation on a container: the value of a put (`None` for a take), and the result if it is
/// known (`Some(None)` for an empty container).
type ValueOps = (Option<Value>, Option<Option<Value>>);

fn simulate(
    seed: u64,
    discipline: Discipline,
    unknown_percent: u64,
    values: u64,
) -> Vec<Interval<ValueOps>> {
    let mut chance = chance(seed);
    let wrong_percent = 10 * chance.below(3);
    let (count, width) = (4 + chance.below(9) as usize, 1 + chance.below(5) as usize);
    let requests = random_intervals(&mut chance, count, width, |chance| {
        let value = Value::Int(chance.below(values) as i64);
        chance.chance(1, 2).then_some(value)
    });
    let mut held: VecDeque<Value> = start().into();
    simulate_history(
        &mut chance,
        requests,
        unknown_percent,
        |chance, request| {
            if let Some(value) = request {
                held.push_back(value.clone());
                return None;
            }
            match discipline {
                _ if chance.chance(wrong_percent, 100) => held.remove(held.len() / 2),
                Discipline::Fifo => held.pop_front(),
                Discipline::Lifo => held.pop_back(),
            }
        },
        |request, found, known| (request, known.then_some(found)),
    )
}

fn start() -> Vec<Value> {
    [0, 1].map(Value::Int).to_vec()
}

fn with_ops<Op>(ops: Vec<Interval<ValueOps>>, op: fn(ValueOps) -> Op) -> Vec<Interval<Op>> {
    let all = ops.into_iter();
    all.map(|interval| Interval {
        op: op(interval.op),
        begins: interval.begins,
        ends: interval.ends,
    })
    .collect()
}

fn queue_op(op: ValueOps) -> FifoQueueOp {
    match op {
        (Some(value), _) => FifoQueueOp::Enqueue(value),
        (None, Some(Some(value))) => FifoQueueOp::Dequeue(value),
        (None, Some(None)) => FifoQueueOp::DequeueEmpty,
        (None, None) => FifoQueueOp::DequeueUnknown,
    }
}

fn stack_op(op: ValueOps) -> StackOp {
    match op {
        (Some(value), _) => StackOp::Push(value),
        (None, Some(Some(value))) => StackOp::Pop(value),
        (None, Some(None)) => StackOp::PopEmpty,
        (None, None) => StackOp::PopAny,
    }
}

fn judge<M: Model>(model: &M, history: &[Interval<M::Op>]) -> Comparison {
    let verdict = model.monitor(&model.initial(None), history, &|| false);
    compare(model, history, verdict)
}

fn models() -> (FifoQueue, Stack) {
    let start = Value::List(start());
    let queue = FifoQueue::new(Some(&start)).unwrap();
    (queue, Stack::new(Some(&start)).unwrap())
}

fn both(unknown_percent: u64, values: u64) -> [Tally; 2] {
    let (queue, stack) = models();
    let queues = random(SEEDS, |seed| {
        let ops = simulate(seed, Discipline::Fifo, unknown_percent, values);
        judge(&queue, &with_ops(ops, queue_op))
    });
    let stacks = random(SEEDS, |seed| {
        let ops = simulate(seed, Discipline::Lifo, unknown_percent, values);
        judge(&stack, &with_ops(ops, stack_op))
    });
    [queues, stacks]
}

/// Goal: a linearization is usually found if one exists, and never otherwise. Method: correct and
/// faulty queues and stacks with few distinct values.
#[test]
#[ignore = "slow"]
fn histories_with_repeated_values_are_usually_decided() {
    for values in [1, 2, 4] {
        for tally in both(0, values) {
            assert_eq!(tally.wrong, 0, "{:?}", tally.example);
            assert!(tally.applicable_percent() >= 75, "{values}: {tally:?}");
        }
        for tally in both(30, values) {
            assert_eq!(tally.wrong, 0, "{:?}", tally.example);
            assert!(tally.applicable_percent() >= 60, "{values}: {tally:?}");
        }
    }
}

/// Goal: no small history is judged wrongly. Method: all with four operations on two values.
#[test]
#[ignore = "slow"]
fn all_small_histories() {
    let ops: Vec<ValueOps> = [0, 1]
        .map(Value::Int)
        .into_iter()
        .flat_map(|value| [(Some(value.clone()), None), (None, Some(Some(value)))])
        .chain([(None, Some(None)), (None, None)])
        .collect();
    let (queue, stack) = models();
    let queues = every(
        4,
        &ops,
        |_| true,
        |history| judge(&queue, &with_ops(history.to_vec(), queue_op)),
    );
    let stacks = every(
        4,
        &ops,
        |_| true,
        |history| judge(&stack, &with_ops(history.to_vec(), stack_op)),
    );
    for tally in [queues, stacks] {
        assert_eq!(tally.wrong, 0, "{:?}", tally.example);
    }
}

/// Goal: the search for a pairing keeps the time limit. Method: some histories need a swap, and
/// these stay undecided once it is late.
#[test]
fn no_swap_is_made_once_it_is_late() {
    fn gives_up<M: Model>(model: &M, discipline: Discipline, op: fn(ValueOps) -> M::Op) -> bool {
        let initial = model.initial(None);
        let mut histories = (0..SEEDS).map(|seed| with_ops(simulate(seed, discipline, 0, 2), op));
        histories.any(|history| {
            let late = model.monitor(&initial, &history, &|| true);
            late.is_none() && model.monitor(&initial, &history, &|| false).is_some()
        })
    }
    let (queue, stack) = models();
    assert!(gives_up(&queue, Discipline::Fifo, queue_op));
    assert!(gives_up(&stack, Discipline::Lifo, stack_op));
}
