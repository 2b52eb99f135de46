//! The monitor of priority queues against the oracle.

use seeds::Stream;

use super::decide;
use crate::model::{Interval, Model};
use crate::models::{PriorityQueue, PriorityQueueOp};
use crate::testing::compare::{Comparison, compare, every, random, simulate_history};
use crate::testing::{chance, random_intervals};
use histories::Value;

use PriorityQueueOp::{Pop, PopAny, PopEmpty, Push};

fn judge(queue: &PriorityQueue, history: &[Interval<PriorityQueueOp>]) -> Comparison {
    let initial = queue.initial(None);
    compare(
        queue,
        history,
        decide(&initial, history, |op| queue.moves(op)),
    )
}

fn empty() -> PriorityQueue {
    PriorityQueue::new(None).unwrap()
}

fn ops(numbers: i64) -> Vec<PriorityQueueOp> {
    let known = (1..=numbers).flat_map(|number| [Push(number), Pop(number)]);
    [PopEmpty, PopAny].into_iter().chain(known).collect()
}

/// At most one pop is unknown.
fn chosen(ops: &[PriorityQueueOp]) -> bool {
    ops.iter().filter(|op| **op == PopAny).count() <= 1
}

/// Goal: no small history is judged wrongly. Method: all of them.
#[test]
#[ignore = "slow"]
fn all_small_histories() {
    for (count, numbers) in [(1, 1), (2, 2), (3, 3), (4, 2)] {
        let tally = every(count, &ops(numbers), chosen, |history| {
            judge(&empty(), history)
        });
        assert_eq!(tally.wrong, 0, "{:?}", tally.example);
        assert!(tally.applicable_percent() >= 40, "{count}: {tally:?}");
    }
}

/// Simulates a queue of values below `numbers` that sometimes pops the wrong one.
fn simulate(seed: u64, unknown_percent: u64, numbers: u64) -> Comparison {
    let mut chance = chance(seed);
    let start = (0..chance.below(3)).map(|_| Value::Int(chance.below(numbers) as i64));
    let queue = PriorityQueue::new(Some(&Value::List(start.collect()))).unwrap();
    let wrong_percent = 10 * chance.below(3);
    let (count, width) = (4 + chance.below(8) as usize, 1 + chance.below(5) as usize);
    let requests = random_intervals(&mut chance, count, width, |chance| {
        (chance.chance(1, 2)).then(|| chance.below(numbers) as i64)
    });
    let mut held: Vec<i64> = queue.initial(None).to_vec();
    let op = |request: Option<i64>, found: Option<i64>, known: bool| match (request, found) {
        (Some(number), _) => Push(number),
        (None, _) if !known => PopAny,
        (None, Some(number)) => Pop(number),
        (None, None) => PopEmpty,
    };
    let history = simulate_history(
        &mut chance,
        requests,
        unknown_percent,
        |chance, request| {
            if let Some(number) = request {
                held.push(*number);
                held.sort_unstable_by(|a, b| b.cmp(a));
                return None;
            }
            match chance.chance(wrong_percent, 100) && !held.is_empty() {
                true => Some(held.remove(chance.below(held.len() as u64) as usize)),
                false => held.pop(),
            }
        },
        op,
    );
    judge(&queue, &history)
}

/// Judges a history of arbitrary operations.
fn arbitrary(seed: u64) -> Comparison {
    let mut chance = chance(seed);
    let (count, width) = (4 + chance.below(7) as usize, 1 + chance.below(5) as usize);
    let ops = ops(3);
    let history = random_intervals(&mut chance, count, width, |chance: &mut Stream| {
        ops[chance.below(ops.len() as u64) as usize].clone()
    });
    judge(&empty(), &history)
}

const SEEDS: u64 = 2_000;

/// Goal: long histories get correct verdicts. Method: correct queues, queues that sometimes pop the
/// wrong number, and arbitrary operations.
#[test]
fn random_histories() {
    for numbers in [2, 4, 1_000] {
        let known = random(SEEDS, |seed| simulate(seed, 0, numbers));
        assert_eq!(known.wrong, 0, "{:?}", known.example);
        assert!(known.applicable_percent() >= 60, "{known:?}");
        let unknown = random(SEEDS, |seed| simulate(seed, 40, numbers));
        assert_eq!(unknown.wrong, 0, "{:?}", unknown.example);
        assert!(numbers < 1_000 || known.violated.min(unknown.violated) > 0);
        assert!(unknown.applicable_percent() >= 95, "{unknown:?}");
    }
    let arbitrary = random(SEEDS, arbitrary);
    assert_eq!(arbitrary.wrong, 0, "{:?}", arbitrary.example);
}
