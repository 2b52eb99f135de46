//! The monitor of stacks against the oracle.

use std::cell::Cell;

use histories::Value;

use super::{Container, MaxTree, decide};
use crate::model::{Interval, Model, Monitored};
use crate::models::{Stack, StackOp};
use crate::testing::compare::{Comparison, compare, every, in_order, random, simulate_history};
use crate::testing::{chance, random_intervals};

use StackOp::{Pop, PopAny, PopEmpty, Push};

fn judge(stack: &Stack, history: &[Interval<StackOp>]) -> Comparison {
    let initial = stack.initial(None);
    let mut contents: Vec<Value> = initial.elements().cloned().collect();
    contents.reverse();
    compare(
        stack,
        history,
        decide(&contents, history, |op| stack.moves(op)),
    )
}

fn empty() -> Stack {
    Stack::new(None).unwrap()
}

fn ops(values: i64) -> Vec<StackOp> {
    let known = (1..=values).flat_map(|value| [Push(Value::Int(value)), Pop(Value::Int(value))]);
    [PopEmpty, PopAny].into_iter().chain(known).collect()
}

/// Requires that values first appear in order and at most one pop is unknown.
fn chosen(ops: &[StackOp]) -> bool {
    let mentioned = ops.iter().filter_map(|op| match op {
        Push(value) | Pop(value) => value.as_int(),
        PopEmpty | PopAny => None,
    });
    ops.iter().filter(|op| **op == PopAny).count() <= 1 && in_order(mentioned)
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

fn op(request: Option<Value>, found: Option<Value>, known: bool) -> StackOp {
    match (request, found) {
        (Some(value), _) => Push(value),
        (None, _) if !known => PopAny,
        (None, Some(value)) => Pop(value),
        (None, None) => PopEmpty,
    }
}

/// Simulates a stack that sometimes pops an element other than the top. `repeated` is the number of
/// values to draw from, or 0 for unique values.
fn simulate(seed: u64, unknown_percent: u64, repeated: u64) -> Comparison {
    let mut chance = chance(seed);
    let start = (0..chance.below(3) as i64).map(Value::Int).collect();
    let stack = Stack::new(Some(&Value::List(start))).unwrap();
    let wrong_percent = 10 * chance.below(3);
    let (count, width) = (4 + chance.below(9) as usize, 1 + chance.below(5) as usize);
    let mut next = 100;
    let requests = random_intervals(&mut chance, count, width, |chance| {
        next += 1;
        let new = match repeated {
            0 => next,
            values => chance.below(values) as i64,
        };
        (chance.chance(1, 2)).then_some(Value::Int(new))
    });
    let initial = stack.initial(None);
    let mut held: Vec<Value> = initial.elements().cloned().collect();
    held.reverse();
    let history = simulate_history(
        &mut chance,
        requests,
        unknown_percent,
        |chance, request| {
            if let Some(value) = request {
                held.push(value.clone());
                return None;
            }
            match chance.chance(wrong_percent, 100) && !held.is_empty() {
                true => Some(held.remove(chance.below(held.len() as u64) as usize)),
                false => held.pop(),
            }
        },
        op,
    );
    judge(&stack, &history)
}

/// Judges a history of arbitrary operations. Each value is pushed and popped at most once.
fn arbitrary(seed: u64, values: i64) -> Comparison {
    let mut chance = chance(seed);
    let (count, width) = (4 + chance.below(7) as usize, 1 + chance.below(6) as usize);
    let mut left = ops(values);
    let count = count.min(left.len());
    let history = random_intervals(&mut chance, count, width, |chance| {
        let place = chance.below(left.len() as u64) as usize;
        left.swap_remove(place)
    });
    judge(&empty(), &history)
}

const SEEDS: u64 = 2_000;

/// Goal: long histories get correct verdicts. Method: correct stacks, stacks that sometimes pop the
/// wrong element, and arbitrary operations.
#[test]
#[ignore = "slow"]
fn random_histories() {
    let known = random(SEEDS, |seed| simulate(seed, 0, 0));
    known.assert_right();
    assert_eq!(known.applicable_percent(), 100);
    let unknown = random(SEEDS, |seed| simulate(seed, 40, 0));
    unknown.assert_right();
    assert!(unknown.applicable_percent() >= 95, "{unknown:?}");
    let repeated = random(SEEDS, |seed| simulate(seed, 20, 6));
    repeated.assert_right();
    for values in [3, 5] {
        let arbitrary = random(SEEDS, |seed| arbitrary(seed, values));
        arbitrary.assert_right();
        assert!(arbitrary.applicable_percent() >= 40, "{arbitrary:?}");
    }
}

#[test]
fn the_first_number_above_a_bound_is_found() {
    let mut tree = MaxTree::of([5, 3, 8, 1, 9].into_iter());
    let found = [0, 5, 8, 9].map(|bound| tree.first_above(bound));
    assert_eq!(found, [Some(0), Some(2), Some(4), None]);
    tree.clear(2);
    assert_eq!((tree.first_above(5), tree.get(2)), (Some(4), 0));
    assert_eq!(MaxTree::of([].into_iter()).first_above(0), None);
}

/// Goal: hundreds of unknown pops are assigned in a few rounds. Method: count the calls of the judge
/// on correct stacks.
#[test]
fn takers_are_assigned_in_a_few_rounds() {
    for seed in 0..4 {
        let (mut chance, mut held, mut next) = (chance(seed), Vec::new(), 0);
        let requests = random_intervals(&mut chance, 6_000, 10, |chance| {
            next += 1;
            chance.chance(1, 2).then_some(Value::Int(next))
        });
        let apply = |_: &mut _, request: &Option<Value>| {
            held.extend(request.clone());
            request.is_none().then(|| held.pop())?
        };
        let history = simulate_history(&mut chance, requests, 50, apply, op);
        let model = empty();
        let stack = Container::of(&[], &history, |op| model.moves(op));
        let rounds = Cell::new(0);
        let verdict = stack.decide_unique(
            |items| super::buried(items, &stack.empties),
            |items| {
                rounds.set(rounds.get() + 1);
                super::judge(items, &stack.empties)
            },
        );
        assert!(matches!(verdict, Some(Monitored::Ordered(_))), "{seed}");
        assert_eq!(compare(&model, &history, verdict), Comparison::Linearizable);
        assert!(stack.takers.len() > 100 && rounds.get() <= 6, "{rounds:?}");
    }
}
