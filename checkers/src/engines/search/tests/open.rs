//! Tests the search on histories with many open calls.

use super::*;
use crate::models::{
    FencedLock, FencedLockOp, Mutex, MutexOp, Owner, ReentrantMutex, ReentrantMutexOp,
};

/// Goal: parking loses no order. Method: hide each open call behind many newer ones that are never
/// legal.
#[test]
fn old_open_calls_are_tried_too() {
    let (model, ops) = (register(), register_ops(3, true));
    (0..1_000).into_par_iter().for_each(|seed| {
        let mut chance = chance(seed);
        let pick = |chance: &mut Stream| chance.pick(&ops).unwrap().clone();
        let intervals = random_intervals(&mut chance, 6, 3, pick);
        let mut padded = Vec::new();
        for Interval { op, begins, ends } in intervals.clone() {
            let (begins, ends) = (100 * begins, ends.map(|ends| 100 * ends));
            padded.push(Interval { op, begins, ends });
            padded.extend((1..20).filter(|_| ends.is_none()).map(|later| Interval {
                op: RegisterOp::Cas(Value::Int(-1), Value::Int((begins + later) as i64)),
                begins: begins + later,
                ends: None,
            }));
        }
        let problem = problem(&model, &padded, false);
        let order = super::super::order(&problem, &budget()).unwrap();
        assert_eq!(order.is_some(), truth(&model, &intervals), "{intervals:#?}");
        if let Some(order) = order {
            let source = |call: u32| problem.calls[call as usize].source as usize;
            let order: Vec<usize> = order.into_iter().map(source).collect();
            let replayed = replay(&model, &model.initial(None), &padded, &order);
            assert_eq!(replayed, Replayed::Explains, "{intervals:#?}");
        }
    });
}

/// Goal: dropping redundant acquires keeps the verdict of every prefix. Method: random histories of
/// each lock, with many open calls.
#[test]
fn locks_match_the_oracle() {
    fn compare<M: Model>(model: &M, ops: impl Fn(Owner) -> Vec<M::Op>) {
        let ops: Vec<M::Op> = (0..4).map(Owner::Process).flat_map(ops).collect();
        let dropped = (0..1_500).into_par_iter().map(|seed| {
            let mut chance = chance(seed);
            let pick = |chance: &mut Stream| chance.pick(&ops).unwrap().clone();
            let mut intervals = random_intervals(&mut chance, 6, 2, pick);
            for it in intervals.iter_mut().filter(|it| !model.is_observer(&it.op)) {
                it.ends = it.ends.filter(|_| chance.chance(1, 3));
            }
            agrees(model, &intervals);
            let borrowed = intervals.iter().map(|it| Interval {
                op: &it.op,
                begins: it.begins,
                ends: it.ends,
            });
            model.redundant(&borrowed.collect::<Vec<_>>()).len()
        });
        assert!(dropped.sum::<usize>() > 50, "{}", model.name());
    }
    compare(&Mutex::new(None).unwrap(), |by| {
        use MutexOp::{Acquire, AcquireRefused, Release, ReleaseRefused};
        let others = [Acquire, Acquire, Release, ReleaseRefused].map(|op| op(by.clone()));
        others.into_iter().chain([AcquireRefused]).collect()
    });
    compare(&ReentrantMutex::new(None).unwrap(), |by| {
        use ReentrantMutexOp::{Acquire, AcquireRefused, Release, ReleaseRefused};
        let ops = [Acquire, Acquire, Release, AcquireRefused, ReleaseRefused];
        ops.map(|op| op(by.clone())).to_vec()
    });
    compare(&FencedLock::new(None).unwrap(), |by| {
        use FencedLockOp::{Acquire, AcquireRefused, Release};
        let acquires = [None, None, Some(1)].map(|token| Acquire(by.clone(), token));
        let others = [Release(by.clone(), None), AcquireRefused(by)];
        acquires.into_iter().chain(others).collect()
    });
}

/// Goal: open calls cost a constant number of nodes and bytes each, in a valid history and in one
/// that goes wrong at its end. Method: a lock whose every release is open, and an open acquire that
/// never takes effect in each round.
#[test]
fn open_calls_of_a_lock_cost_linear_work() {
    use FencedLockOp::{Acquire, AcquireRefused, Release};
    const ROUNDS: u64 = 2_000;
    let model = FencedLock::new(None).unwrap();
    for last_token in [ROUNDS, 0] {
        let round = |round: u64| {
            let [holder, other] = [0, 1].map(|it| Owner::Process(2 * round + it));
            let token = if round == ROUNDS { last_token } else { round };
            let calls = [
                (Acquire(other.clone(), None), false),
                (Acquire(holder.clone(), Some(token as i64)), true),
                (AcquireRefused(Owner::Process(0)), true),
                (Release(holder, None), false),
            ];
            let times = (8 * round..).step_by(2);
            times.zip(calls).map(|(begins, (op, ends))| Interval {
                op,
                begins,
                ends: ends.then_some(begins + 1),
            })
        };
        let intervals: Vec<_> = (1..=ROUNDS).flat_map(round).collect();
        let budget = Budget::of_memory(8_000 * ROUNDS).with_nodes(20 * ROUNDS);
        match decide(&problem(&model, &intervals, true), &budget).0 {
            Decision::Linearizable => assert_eq!(last_token, ROUNDS),
            Decision::NotLinearizable { .. } => assert_eq!(last_token, 0),
            undecided => panic!("{undecided:?}"),
        }
    }
}

/// Goal (R3): the subsets of open writes that nothing reads are not all tried.
#[test]
fn open_writes_cost_polynomial_work() {
    let call = |op, begins, ends| Interval { op, begins, ends };
    let write = |at: u64| call(RegisterOp::Write(Value::Int(at as i64)), at, None);
    let mut intervals: Vec<_> = (1..=40).map(write).collect();
    intervals.push(call(RegisterOp::Read(Value::Int(99)), 50, Some(51)));
    let (model, budget) = (register(), budget().with_nodes(100_000));
    let decision = decide_in_order(&problem(&model, &intervals, false), &budget);
    assert_eq!(decision, Decision::NotLinearizable { event: 41 });
}
