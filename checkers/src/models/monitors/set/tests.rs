//! The monitor of sets against the oracle.

use histories::Value;
use seeds::Stream;

use super::decide;
use crate::model::{Interval, Model, Monitored, NilReads};
use crate::models::{Element, Set, SetOp};
use crate::testing::compare::{Comparison, compare, every, in_order, random};
use crate::testing::{chance, random_intervals};

fn model(initial: &[i64]) -> Set {
    let initial = Value::List(initial.iter().map(|value| Value::Int(*value)).collect());
    Set::new(Some(&initial), NilReads::Observe).unwrap()
}

fn element(value: i64) -> Element {
    Element {
        set: Value::Nil,
        value: Value::Int(value),
    }
}

fn add(value: i64) -> SetOp {
    SetOp::Add(element(value))
}

fn add_new(value: i64) -> SetOp {
    SetOp::AddNew(element(value))
}

fn contains(value: i64, found: bool) -> SetOp {
    SetOp::Contains(element(value), found)
}

fn read(values: &[i64]) -> SetOp {
    let values: Vec<Value> = values.iter().map(|value| Value::Int(*value)).collect();
    SetOp::ReadAll(Value::Nil, values.into())
}

fn judge(initial: &[i64], history: &[Interval<SetOp>]) -> Comparison {
    let model = model(initial);
    let values: Vec<Value> = initial.iter().map(|value| Value::Int(*value)).collect();
    let starts_in = |element: &Element| values.contains(&element.value);
    compare(&model, history, decide(&values, starts_in, history))
}

/// Goal: no small history is judged wrongly. Method: all of them.
#[test]
#[ignore = "slow"]
fn all_small_histories() {
    let plain = [
        add(1),
        add(2),
        read(&[]),
        read(&[1]),
        read(&[2]),
        read(&[1, 2]),
    ];
    let rich = [
        add(1),
        add_new(1),
        contains(1, true),
        contains(1, false),
        read(&[1]),
    ];
    let odd = [
        add(1),
        add(2),
        read(&[1, 1]),
        read(&[1, 2]),
        contains(2, false),
        add_new(2),
    ];
    // Skip histories that only rename the elements.
    let first = |ops: &[SetOp]| {
        let elements = ops.iter().filter_map(SetOp::element);
        in_order(elements.filter_map(|element| element.value.as_int()))
    };
    for (count, ops) in [(3, &plain[..]), (3, &odd), (4, &plain), (4, &rich)] {
        let tally = every(count, ops, first, |history| judge(&[], history));
        tally.assert_right();
        assert_eq!(tally.applicable_percent(), 100);
    }
    every(3, &plain, |_| true, |history| judge(&[1], history)).assert_right();
}

/// Simulates a set that sometimes returns a slightly wrong result. Each operation takes effect at a
/// random point in its interval.
fn simulated(chance: &mut Stream, initial: &[i64], removals: bool) -> Vec<Interval<SetOp>> {
    let (operations, width) = (4 + chance.below(9) as usize, 1 + chance.below(6) as usize);
    let elements = 2 + chance.below(4);
    let mut history = random_intervals(chance, operations, width, |chance| {
        let value = chance.below(elements) as i64;
        match chance.below(if removals { 9 } else { 8 }) {
            0..4 => add(value),
            4 => contains(value, true),
            8 => SetOp::Remove(element(value)),
            _ => read(&[]),
        }
    });
    let mut moments: Vec<(u64, usize)> = Vec::new();
    for (call, interval) in history.iter_mut().enumerate() {
        interval.begins *= 2;
        interval.ends = interval.ends.map(|ends| 2 * ends);
        let ends = interval.ends.unwrap_or(interval.begins + 7);
        if interval.ends.is_some() || chance.chance(1, 2) {
            let moment = interval.begins + chance.below(ends - interval.begins);
            moments.push((moment, call));
        }
    }
    moments.sort_unstable();
    let wrong_percent = 8 * chance.below(3);
    let mut held: std::collections::BTreeSet<i64> = initial.iter().copied().collect();
    for (_, call) in moments {
        let wrong = chance.chance(wrong_percent, 100);
        let interval = &mut history[call];
        let value = interval
            .op
            .element()
            .and_then(|element| element.value.as_int());
        interval.op = match (&interval.op, value) {
            (SetOp::Add(_), Some(value)) => {
                let new = held.insert(value) != wrong;
                match interval.ends.is_some() && chance.chance(1, 3) {
                    true if new => add_new(value),
                    true => contains(value, true),
                    false => add(value),
                }
            }
            (SetOp::Remove(_), Some(value)) => {
                held.remove(&value);
                SetOp::Remove(element(value))
            }
            (_, Some(value)) => contains(value, held.contains(&value) != wrong),
            (_, None) => {
                let mut shown = held.clone();
                if wrong {
                    let value = chance.below(elements) as i64;
                    if !shown.remove(&value) {
                        shown.insert(value);
                    }
                }
                let mut shown: Vec<i64> = shown.into_iter().collect();
                if wrong && chance.chance(1, 10) {
                    shown.extend(shown.last().copied());
                }
                read(&shown)
            }
        };
    }
    history
}

fn simulate(seed: u64, removals: bool) -> Comparison {
    let mut chance = chance(seed);
    let initial: &[i64] = match chance.below(3) {
        0 => &[0, 1],
        _ => &[],
    };
    let history = simulated(&mut chance, initial, removals);
    judge(initial, &history)
}

const SEEDS: u64 = 2_500;

/// Goal: long histories get correct verdicts. Method: simulate correct and faulty sets.
#[test]
fn random_histories() {
    let tally = random(SEEDS, |seed| simulate(seed, false));
    tally.assert_right();
    assert_eq!(tally.applicable_percent(), 100);
    let removals = random(SEEDS, |seed| simulate(seed, true));
    removals.assert_right();
    assert!(removals.not_applicable > 0, "{removals:?}");
}

/// Goal: only the relevant calls are blamed. Method: one history for each kind of violation.
#[test]
fn only_the_conflicting_calls_are_blamed() {
    let at = |op, begins, ends| Interval {
        op,
        begins,
        ends: Some(ends),
    };
    let rows: [(Vec<Interval<SetOp>>, Vec<usize>); 8] = [
        (vec![at(add(1), 0, 1), at(read(&[]), 2, 3)], vec![0, 1]),
        (vec![at(add(1), 0, 1), at(read(&[1, 2]), 2, 3)], vec![1]),
        (vec![at(read(&[1]), 0, 1), at(add(1), 2, 3)], vec![0]),
        (
            vec![
                at(add(1), 0, 9),
                at(add(2), 1, 8),
                at(read(&[1]), 2, 4),
                at(read(&[2]), 3, 5),
            ],
            vec![2, 3],
        ),
        (
            vec![at(add(1), 0, 9), at(read(&[1]), 2, 4), at(read(&[]), 5, 6)],
            vec![1, 2],
        ),
        // 1 was still absent after 2 was added, but a read shows 1 and not 2.
        (
            vec![
                at(add(1), 0, 20),
                at(read(&[1]), 1, 9),
                at(add(2), 2, 3),
                at(contains(1, false), 4, 5),
            ],
            vec![1, 2, 3],
        ),
        (vec![at(add_new(1), 0, 3), at(add_new(1), 1, 4)], vec![0, 1]),
        (
            vec![
                at(add(1), 0, 9),
                at(contains(1, true), 2, 3),
                at(contains(1, false), 4, 5),
            ],
            vec![1, 2],
        ),
    ];
    for (history, calls) in rows {
        let found = model(&[]).monitor(&model(&[]).initial(None), &history, &|| false);
        assert_eq!(found, Some(Monitored::Violated(calls)), "{history:#?}");
    }
}

/// Goal: sets with different keys do not mix. Method: one is right, the other is not.
#[test]
fn sets_with_different_keys_are_independent() {
    let of = |key: i64, value: i64| Element {
        set: Value::Int(key),
        value: Value::Int(value),
    };
    let read = |key: i64, values: &[i64]| {
        let values: Vec<Value> = values.iter().map(|value| Value::Int(*value)).collect();
        SetOp::ReadAll(Value::Int(key), values.into())
    };
    let history = |last| -> Vec<Interval<SetOp>> {
        let ops = [
            SetOp::Add(of(1, 5)),
            SetOp::Add(of(2, 6)),
            read(1, &[5]),
            last,
        ];
        let times = (0..).step_by(2).zip(ops);
        times
            .map(|(begins, op)| Interval {
                op,
                begins,
                ends: Some(begins + 1),
            })
            .collect()
    };
    assert_eq!(
        judge(&[], &history(read(2, &[6]))),
        Comparison::Linearizable
    );
    assert_eq!(judge(&[], &history(read(2, &[5, 6]))), Comparison::Violated);
    assert_eq!(judge(&[], &history(read(2, &[]))), Comparison::Violated);
}
