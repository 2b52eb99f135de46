//! Compares the engine with the oracle in every mode.

use histories::Value;
use rayon::prelude::*;
use seeds::Stream as Chance;

use super::*;
use crate::engines::oracle;
use crate::limits::{Cancel, Limits};
use crate::model::numbered::Numbered;
use crate::model::{Access, Interval, Model, NilReads};
use crate::models::{Register, RegisterOp};
use crate::testing::{chance, random_intervals, shapes};

mod simulate;
mod sizes;

type Accesses = Vec<Interval<Access<u32>>>;

fn budget() -> Budget {
    Budget::new(&Limits::default(), &Cancel::new())
}

fn register_op(access: Access<u32>) -> RegisterOp {
    let value = |number: u32| Value::Int(i64::from(number));
    match access {
        Access::Read(a) => RegisterOp::Read(value(a)),
        Access::Write(a) => RegisterOp::Write(value(a)),
        Access::Cas(a, b) => RegisterOp::Cas(value(a), value(b)),
        Access::Not(a) => RegisterOp::Mismatch(value(a)),
    }
}

/// Returns whether the oracle linearizes the history.
fn truth(intervals: &[Interval<Access<u32>>]) -> bool {
    let model = Register::with_cas(Value::Int(0), NilReads::Observe);
    let ops: Vec<_> = intervals
        .iter()
        .map(|interval| Interval {
            op: register_op(interval.op),
            begins: interval.begins,
            ends: interval.ends,
        })
        .collect();
    oracle::is_linearizable(&model, &Value::Int(0), &ops, u64::MAX).unwrap()
}

/// Returns the prefix before the moment `end`. Calls that are pending there become open.
fn prefix(intervals: &[Interval<Access<u32>>], history: &RegisterHistory, end: usize) -> Accesses {
    let mut times: Vec<u64> = intervals.iter().map(|interval| interval.begins).collect();
    times.extend(intervals.iter().filter_map(|interval| interval.ends));
    times.sort_unstable();
    assert_eq!(times.len(), history.moments.len());
    let cut = times.get(end).copied().unwrap_or(u64::MAX);
    intervals
        .iter()
        .filter(|interval| interval.begins < cut)
        .map(|interval| Interval {
            ends: interval.ends.filter(|&ends| ends < cut),
            ..interval.clone()
        })
        .collect()
}

const VALUES_MAX: u32 = 8;

/// Returns `true` for linearizable, and panics if undecided.
fn verdict(decision: Decision) -> bool {
    match decision {
        Decision::Linearizable => true,
        Decision::NotLinearizable { .. } => false,
        Decision::Undecided { .. } => panic!("undecided"),
    }
}

/// Asserts, independently of the engine, that `order` is legal, respects real time and contains
/// every completed call.
fn assert_explains(history: &RegisterHistory, order: &[u32]) {
    let mut seen = vec![false; history.calls.len()];
    let mut state = 0;
    // The latest invocation so far. No call that returned before it may follow.
    let mut begun = 0;
    for &number in order {
        let call = &history.calls[number as usize];
        assert!(!std::mem::replace(&mut seen[number as usize], true));
        assert!(
            call.returns > begun,
            "{number} comes too late in {order:?} of {history:?}"
        );
        begun = begun.max(call.begins);
        state = Numbered.step(&state, &call.access).expect("a legal step");
    }
    let all = history.calls.iter().zip(seen);
    assert!(all.clone().all(|(call, seen)| seen || call.returns == OPEN));
}

/// Asserts that every mode agrees with the oracle, and that the event is exact without look-ahead.
fn agrees(intervals: &[Interval<Access<u32>>]) -> bool {
    let expected = truth(intervals);
    let (history, _) = RegisterHistory::from_intervals(intervals, VALUES_MAX);
    let budget = budget();
    let ahead = decide(&history, LookAhead::On, &budget).0;
    assert_eq!(verdict(ahead), expected, "look-ahead {intervals:#?}");
    let plain = decide(&history, LookAhead::Off, &budget).0;
    assert_eq!(verdict(plain), expected, "{intervals:#?}");
    let wide = widening(&history, &budget).advance(u64::MAX);
    assert_eq!(verdict(wide), expected, "beam {intervals:#?}");
    match order(&history, &budget) {
        Some(order) => assert_explains(&history, &order),
        None => assert!(!expected, "no order of {intervals:#?}"),
    }
    if let Decision::NotLinearizable { event } = plain {
        assert!(
            truth(&prefix(intervals, &history, event)),
            "{event} {intervals:#?}"
        );
        assert!(
            !truth(&prefix(intervals, &history, event + 1)),
            "{event} {intervals:#?}"
        );
        let Decision::NotLinearizable { event: early } = ahead else {
            unreachable!()
        };
        assert!(early <= event);
    }
    expected
}

/// Returns all accesses to values below `values`.
fn accesses(values: u32, with_cas: bool) -> Vec<Access<u32>> {
    let mut found = Vec::new();
    for a in 0..values {
        found.extend([Access::Read(a), Access::Write(a)]);
        if with_cas {
            found.push(Access::Not(a));
            found.extend((0..values).map(|b| Access::Cas(a, b)));
        }
    }
    found
}

/// Returns whether `chosen` is minimal under renaming of nonzero values. Other cases are symmetric.
fn is_canonical(chosen: &[Access<u32>]) -> bool {
    let mut known = 1;
    let mut in_order = |value: u32| {
        known += u32::from(value == known);
        value < known
    };
    chosen.iter().all(|access| match *access {
        Access::Read(a) | Access::Write(a) | Access::Not(a) => in_order(a),
        Access::Cas(a, b) => in_order(a) && in_order(b),
    })
}

/// Checks every combination of accesses and overlaps. Returns the valid and invalid counts.
fn enumerate(count: usize, ops: &[Access<u32>]) -> (u64, u64) {
    let shapes = shapes(count);
    let combinations = ops.len().pow(count as u32);
    (0..combinations)
        .into_par_iter()
        .map(|number| {
            let mut rest = number;
            let mut chosen = Vec::new();
            while chosen.len() < count {
                chosen.push(ops[rest % ops.len()]);
                rest /= ops.len();
            }
            let (mut good, mut bad) = (0, 0);
            if is_canonical(&chosen) {
                for shape in &shapes {
                    let intervals: Accesses = chosen
                        .iter()
                        .zip(shape)
                        .map(|(&op, &(begins, ends))| Interval { op, begins, ends })
                        .collect();
                    match agrees(&intervals) {
                        true => good += 1,
                        false => bad += 1,
                    }
                }
            }
            (good, bad)
        })
        .reduce(|| (0, 0), |a, b| (a.0 + b.0, a.1 + b.1))
}

#[test]
#[ignore = "slow"]
fn every_history_of_three_calls() {
    let (good, bad) = enumerate(3, &accesses(3, true));
    assert!(good > 10_000 && bad > 10_000, "{good} {bad}");
}

#[test]
#[ignore = "slow"]
fn every_history_of_four_reads_and_writes() {
    let (good, bad) = enumerate(4, &accesses(2, false));
    assert!(good > 10_000 && bad > 10_000, "{good} {bad}");
}

/// The parameters of small random histories.
struct Mix {
    calls_max: u64,
    width_max: u64,
    values: u32,
    /// The share of each kind of access. The remainder are writes.
    reads_percent: u64,
    cas_percent: u64,
    nots_percent: u64,
    /// The share of calls made open, on top of the default of one in six.
    open_percent: u64,
}

/// Kinds of histories in which different rules matter.
const MIXES: [Mix; 6] = [
    mix(14, 7, 2, [50, 0, 0], 0),
    mix(14, 7, 4, [50, 0, 0], 0),
    mix(14, 5, 3, [40, 20, 10], 0),
    mix(10, 5, 3, [25, 40, 10], 30),
    mix(10, 4, 4, [20, 5, 35], 40),
    mix(14, 7, 3, [40, 0, 0], 25),
];

const fn mix(
    calls_max: u64,
    width_max: u64,
    values: u32,
    [reads_percent, cas_percent, nots_percent]: [u64; 3],
    open_percent: u64,
) -> Mix {
    Mix {
        calls_max,
        width_max,
        values,
        reads_percent,
        cas_percent,
        nots_percent,
        open_percent,
    }
}

/// Generates a small random history and its start values.
fn small(chance: &mut Chance) -> Accesses {
    let mix = &MIXES[chance.below(MIXES.len() as u64) as usize];
    let count = 2 + chance.below(mix.calls_max - 1) as usize;
    let width = 1 + chance.below(mix.width_max) as usize;
    let values = 1 + chance.below(u64::from(mix.values));
    let mut intervals = random_intervals(chance, count, width, |chance| {
        let (a, b) = (chance.below(values) as u32, chance.below(values) as u32);
        match chance.below(100) {
            roll if roll < mix.reads_percent => Access::Read(a),
            roll if roll < mix.reads_percent + mix.cas_percent => Access::Cas(a, b),
            roll if roll < mix.reads_percent + mix.cas_percent + mix.nots_percent => Access::Not(a),
            _ => Access::Write(a),
        }
    });
    for interval in &mut intervals {
        if chance.chance(mix.open_percent, 100) {
            interval.ends = None;
        }
    }
    intervals
}

/// Generates a larger history from a simulated register.
fn simulated(chance: &mut Chance) -> RegisterHistory {
    let load = simulate::Load {
        calls: 20 + chance.below(120) as usize,
        clients: 3 + chance.below(8) as usize,
        values: 2 + chance.below(4) as u32,
        cas_percent: [0, 0, 30, 60][chance.below(4) as usize],
        open_percent: [0, 3, 15][chance.below(3) as usize],
    };
    simulate::simulate(&load, chance)
}

#[test]
fn small_random_histories_match_the_oracle() {
    let good = (0..6_000_u64)
        .into_par_iter()
        .filter(|&seed| agrees(&small(&mut chance(seed))))
        .count();
    assert!((1_000..5_000).contains(&good), "{good}");
}
