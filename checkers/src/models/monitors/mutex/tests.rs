//! The mutex monitor against the oracle, and against the lock as a register.

use histories::Value;
use seeds::Stream;

use super::decide;
use crate::engines::oracle;
use crate::model::{Access, Interval, Model, Monitored, NilReads};
use crate::models::{Mutex, MutexOp, Owner, Register, RegisterOp};
use crate::testing::compare::{Comparison, compare, every, in_order, random};
use crate::testing::{chance, random_intervals};

use MutexOp::{Acquire, AcquireRefused, Release, ReleaseRefused};

fn mutex() -> Mutex {
    Mutex::new(None).unwrap()
}

fn judge(history: &[Interval<MutexOp>]) -> Comparison {
    compare(&mutex(), history, decide(history))
}

fn ops(owners: u64) -> Vec<MutexOp> {
    (1..=owners)
        .map(Owner::Process)
        .flat_map(|owner| [Acquire(owner.clone()), Release(owner)])
        .collect()
}

/// Skips histories that only rename the owners.
fn chosen(ops: &[MutexOp]) -> bool {
    in_order(ops.iter().filter_map(|op| match op {
        Acquire(Owner::Process(owner)) | Release(Owner::Process(owner)) => Some(*owner as i64),
        _ => None,
    }))
}

/// Goal: no small history is judged wrongly. Method: all of them.
#[test]
fn all_small_histories() {
    for (count, owners) in [(3, 3), (4, 2)] {
        let tally = every(count, &ops(owners), chosen, judge);
        tally.assert_right();
        // In most of these histories an owner has concurrent operations.
        assert!(tally.applicable_percent() >= 20, "{tally:?}");
    }
    let mut refused = ops(2);
    refused.extend([AcquireRefused, ReleaseRefused(Owner::Process(1))]);
    every(3, &refused, chosen, judge).assert_right();
}

/// Goal: the register view has the same verdict as the lock. Method: every small history.
#[test]
fn the_register_of_a_lock_has_the_same_verdict() {
    let register = Register::with_cas(Value::Int(0), NilReads::Observe);
    let mut ops = ops(2);
    ops.extend([AcquireRefused, ReleaseRefused(Owner::Process(1))]);
    let tally = every(3, &ops, chosen, |history| {
        let view = mutex().register_view(&None, history).unwrap();
        let value = |number: u32| Value::Int(i64::from(number));
        let accesses = view.accesses.iter().map(|access| match *access {
            Access::Read(a) => RegisterOp::Read(value(a)),
            Access::Write(a) => RegisterOp::Write(value(a)),
            Access::Cas(a, b) => RegisterOp::Cas(value(a), value(b)),
            Access::Not(a) => RegisterOp::Mismatch(value(a)),
        });
        let as_register: Vec<_> = history
            .iter()
            .zip(accesses)
            .map(|(interval, op)| Interval {
                op,
                begins: interval.begins,
                ends: interval.ends,
            })
            .collect();
        let verdict = oracle::is_linearizable(&register, &Value::Int(0), &as_register, 100_000);
        match (
            verdict,
            oracle::is_linearizable(&mutex(), &None, history, 100_000),
        ) {
            (Some(true), Some(true)) => Comparison::Linearizable,
            (Some(false), Some(false)) => Comparison::Violated,
            _ => Comparison::Wrong(format!("{history:#?}")),
        }
    });
    tally.assert_right();
}

/// Simulates sequential clients that acquire and release a lock. Sometimes the lock is granted
/// twice. Sometimes an outcome is unknown, and the client continues under the same or a new name.
fn simulated(chance: &mut Stream) -> Vec<Interval<MutexOp>> {
    let clients = 2 + chance.below(2);
    let wrong_percent = 8 * chance.below(3);
    let unknown_percent = 20 * chance.below(3);
    let renames = chance.chance(1, 2);
    let mut names: Vec<u64> = (0..clients).collect();
    let mut holds: Vec<bool> = vec![false; clients as usize];
    // Each client's pending operation: the call, whether it acquires, and whether it took effect.
    let mut busy: Vec<Option<(usize, bool, bool)>> = vec![None; clients as usize];
    let mut history: Vec<Interval<MutexOp>> = Vec::new();
    let (mut time, mut operations) = (0, 4 + chance.below(8));
    while time < 200 && (operations > 0 || busy.iter().any(Option::is_some)) {
        let client = chance.below(clients) as usize;
        time += 1;
        let owner = Owner::Process(names[client]);
        match busy[client] {
            None if operations > 0 => {
                operations -= 1;
                let acquires = holds[client] == chance.chance(wrong_percent, 300);
                let op = if acquires {
                    Acquire(owner)
                } else {
                    Release(owner)
                };
                busy[client] = Some((history.len(), acquires, false));
                let begins = time;
                history.push(Interval {
                    op,
                    begins,
                    ends: None,
                });
            }
            Some((call, acquires, false)) => {
                let free = holds.iter().all(|holds| !holds);
                let happens = !acquires || free || chance.chance(wrong_percent, 100);
                if happens {
                    holds[client] = acquires;
                    busy[client] = Some((call, acquires, true));
                }
                if chance.chance(unknown_percent, 200) {
                    busy[client] = None;
                }
            }
            Some((call, _, true)) => {
                busy[client] = None;
                if chance.chance(unknown_percent, 200) {
                    if renames {
                        names[client] += clients;
                    }
                } else {
                    history[call].ends = Some(time);
                }
            }
            None => {}
        }
    }
    history
}

fn simulate(seed: u64) -> Comparison {
    judge(&simulated(&mut chance(seed)))
}

fn arbitrary(seed: u64) -> Comparison {
    let mut chance = chance(seed);
    let mut ops = ops(2);
    if chance.chance(1, 4) {
        ops.extend([AcquireRefused, ReleaseRefused(Owner::Process(1))]);
    }
    let (count, width) = (3 + chance.below(6) as usize, 1 + chance.below(3) as usize);
    let history = random_intervals(&mut chance, count, width, |chance| {
        chance.pick(&ops).unwrap().clone()
    });
    judge(&history)
}

const SEEDS: u64 = 6_000;

/// Goal: long histories get correct verdicts. Method: correct locks, locks that are sometimes
/// granted twice, and arbitrary operations.
#[test]
fn random_histories() {
    let simulated = random(SEEDS, simulate);
    simulated.assert_right();
    assert!(simulated.applicable_percent() >= 85, "{simulated:?}");
    let arbitrary = random(SEEDS, arbitrary);
    arbitrary.assert_right();
}

/// Goal: only the relevant calls are blamed. Method: one history for each kind of violation.
#[test]
fn only_the_conflicting_calls_are_blamed() {
    let at = |op, begins, ends| Interval {
        op,
        begins,
        ends: Some(ends),
    };
    let open = |op, begins| Interval {
        op,
        begins,
        ends: None,
    };
    let acquire = |owner| Acquire(Owner::Process(owner));
    let release = |owner| Release(Owner::Process(owner));
    let rows: [(Vec<Interval<MutexOp>>, Vec<usize>); 6] = [
        (
            vec![
                at(acquire(1), 0, 1),
                at(acquire(2), 2, 3),
                at(release(1), 4, 5),
            ],
            vec![0, 1],
        ),
        (vec![at(acquire(1), 0, 1), at(release(2), 2, 3)], vec![1]),
        (vec![at(acquire(1), 0, 1), at(acquire(1), 2, 3)], vec![0, 1]),
        // The lock was released once too often.
        (
            vec![
                at(acquire(1), 0, 1),
                at(release(1), 2, 3),
                at(release(1), 4, 5),
            ],
            vec![1, 2],
        ),
        // The open release by process 1 begins only after process 2 has acquired the lock.
        (
            vec![
                at(acquire(1), 0, 1),
                at(acquire(2), 2, 3),
                open(release(1), 4),
            ],
            vec![0, 1],
        ),
        // Process 2 must have held it while process 1 did.
        (
            vec![
                at(acquire(1), 0, 1),
                open(acquire(2), 2),
                at(release(2), 3, 4),
                at(release(1), 5, 6),
            ],
            vec![0, 2],
        ),
    ];
    for (history, calls) in rows {
        let found = mutex().monitor(&None, &history, &|| false);
        assert_eq!(found, Some(Monitored::Violated(calls)), "{history:#?}");
        assert_eq!(judge(&history), Comparison::Violated);
    }
}

/// Goal: leaving out round trips keeps a history linearizable, also those with an open operation.
/// Method: leave out each alone, and all together.
#[test]
fn round_trips_can_be_left_out() {
    let holds = |history: &[_]| oracle::is_linearizable(&mutex(), &None, history, u64::MAX);
    let mut with_open = 0;
    for seed in 0..SEEDS {
        let history = simulated(&mut chance(seed));
        let trips = mutex().round_trips(&history);
        if holds(&history) != Some(true) {
            continue;
        }
        for out in trips.chunks(1).chain([&trips[..]]) {
            let left = (0..history.len()).filter(|call| !out.as_flattened().contains(call));
            let left: Vec<_> = left.map(|call| history[call].clone()).collect();
            assert_eq!(holds(&left), Some(true), "{out:?} {history:#?}");
        }
        let calls = trips.as_flattened().iter();
        with_open += calls.filter(|call| history[**call].ends.is_none()).count();
    }
    assert!(with_open > 500, "{with_open}");
}
