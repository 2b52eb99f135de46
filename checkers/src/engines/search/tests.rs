//! Compares the search with the oracle.

mod open;

use rayon::prelude::*;
use seeds::Stream;

use super::{Decision, Problem, decide, decide_in_order};
use crate::engines::oracle;
use crate::engines::replay::{Replayed, replay};
use crate::limits::{Budget, Cancel, Exhausted, Limits};
use crate::model::{Interval, Model, NilReads};
use crate::models::{
    FifoQueue, FifoQueueOp, Kv, KvOp, MultiRegister, Register, RegisterOp, Transaction,
};
use crate::testing::{chance, problem, random_intervals, register_ops, shapes};
use histories::{Operation, Outcome, Point, Value};

fn budget() -> Budget {
    Budget::new(&Limits::default(), &Cancel::new())
}

fn register() -> Register {
    Register::with_cas(Value::Int(0), NilReads::Observe)
}

fn truth<M: Model>(model: &M, intervals: &[Interval<M::Op>]) -> bool {
    oracle::is_linearizable(model, &model.initial(None), intervals, u64::MAX).unwrap()
}

/// Asserts that the search and the oracle agree on the verdict and on the shortest non-linearizable
/// prefix, with and without unobserved open calls.
fn agrees<M: Model>(model: &M, intervals: &[Interval<M::Op>]) {
    let expected = truth(model, intervals);
    for without_unobserved in [true, false] {
        let problem = problem(model, intervals, without_unobserved);
        let in_order = decide_in_order(&problem, &budget());
        let (ahead, _) = decide(&problem, &budget());
        for decision in [in_order, ahead] {
            let verdict = match decision {
                Decision::Linearizable => true,
                Decision::NotLinearizable { .. } => false,
                Decision::Undecided { .. } => panic!("undecided: {intervals:?}"),
            };
            assert_eq!(verdict, expected, "{intervals:#?}");
        }
        let order = super::order(&problem, &budget()).unwrap();
        assert_eq!(order.is_some(), expected, "{intervals:#?}");
        if let Some(order) = order {
            let source = |call: u32| problem.calls[call as usize].source as usize;
            let order: Vec<usize> = order.into_iter().map(source).collect();
            let replayed = replay(model, &model.initial(None), intervals, &order);
            assert_eq!(replayed, Replayed::Explains, "{order:?} {intervals:#?}");
        }
        if let Decision::NotLinearizable { event } = in_order {
            assert_shortest(&problem, event, intervals);
        }
    }
}

/// Asserts that `event` ends the shortest non-linearizable prefix.
fn assert_shortest<M: Model>(
    problem: &Problem<'_, M>,
    event: usize,
    intervals: &[Interval<M::Op>],
) {
    for (end, expected) in [(event, true), (event + 1, false)] {
        let prefix = problem.weakened(end, |_| true).intervals();
        assert_eq!(
            truth(problem.model, &prefix),
            expected,
            "{end} {intervals:#?}"
        );
    }
}

/// Checks every combination of operations and overlaps, and returns their number.
fn enumerate(count: usize, ops: &[RegisterOp]) -> u64 {
    let shapes = shapes(count);
    let model = register();
    ops.par_iter()
        .map(|first| {
            let mut histories = 0;
            for rest in 0..ops.len().pow(count as u32 - 1) {
                let mut rest = rest;
                let mut chosen = vec![first.clone()];
                while chosen.len() < count {
                    chosen.push(ops[rest % ops.len()].clone());
                    rest /= ops.len();
                }
                if !is_canonical(&chosen) {
                    continue;
                }
                for shape in &shapes {
                    let intervals: Vec<_> = chosen
                        .iter()
                        .zip(shape)
                        .map(|(op, &(begins, ends))| Interval {
                            op: op.clone(),
                            begins,
                            ends,
                        })
                        .collect();
                    agrees(&model, &intervals);
                    histories += 1;
                }
            }
            histories
        })
        .sum()
}

/// Returns whether 1 occurs before 2. The other histories are symmetric.
fn is_canonical(ops: &[RegisterOp]) -> bool {
    let first = ops
        .iter()
        .flat_map(|op| match op {
            RegisterOp::Read(a) | RegisterOp::Write(a) | RegisterOp::Mismatch(a) => vec![a],
            RegisterOp::Cas(a, b) => vec![a, b],
        })
        .find(|value| **value != Value::Int(0));
    first != Some(&Value::Int(2))
}

/// Goal: every small history gets the correct verdict. Method: exhaustive enumeration.
#[test]
#[ignore = "slow"]
fn all_histories_of_three_operations_on_three_values() {
    // 18 operations, 4 of them on the value 0 only; 37 ways for three intervals to overlap, each
    // with an end or without.
    let operations = (18_u64.pow(3) + 4_u64.pow(3)) / 2;
    assert_eq!(enumerate(3, &register_ops(3, true)), operations * 37);
}

#[test]
#[ignore = "slow"]
fn all_histories_of_four_operations_on_two_values() {
    assert_eq!(enumerate(4, &register_ops(2, false)), 4_u64.pow(4) * 266);
}

#[test]
fn random_histories_match_the_oracle() {
    random_histories(1_000);
}

#[test]
#[ignore = "slow"]
fn many_random_histories_match_the_oracle() {
    random_histories(20_000);
}

fn random_histories(count: u64) {
    random_register_histories(3 * count);
    random_kv_histories(2 * count);
    random_multi_register_histories(count);
    random_histories_of_deletes(count);
}

fn random_register_histories(count: u64) {
    let model = register();
    (0..count).into_par_iter().for_each(|seed| {
        let mut chance = chance(seed);
        let values = 1 + chance.below(3) as i64;
        let with_cas = chance.chance(2, 3);
        let ops = register_ops(values, with_cas);
        let (count, width) = (2 + chance.below(8) as usize, 1 + chance.below(6) as usize);
        let intervals = random_intervals(&mut chance, count, width, |chance| {
            chance.pick(&ops).unwrap().clone()
        });
        agrees(&model, &intervals);
    });
}

fn random_kv_histories(count: u64) {
    let model = Kv::new(None, NilReads::Observe).unwrap();
    let texts = ["", "a", "b", "ab", "ba", "aa", "aba"];
    (0..count).into_par_iter().for_each(|seed| {
        let mut chance = chance(seed);
        let (count, width) = (2 + chance.below(7) as usize, 1 + chance.below(5) as usize);
        let intervals = random_intervals(&mut chance, count, width, |chance| {
            let text: std::sync::Arc<str> = (*chance.pick(&texts).unwrap()).into();
            let held = (!chance.chance(1, 3)).then(|| text.clone());
            match chance.below(16) {
                0..5 => KvOp::Get(held),
                5..7 => KvOp::Put(chance.pick(&texts[..4]).map(|&text| text.into()).unwrap()),
                7..11 => KvOp::Append(chance.pick(&texts[..3]).map(|&text| text.into()).unwrap()),
                11..13 => KvOp::Cas(held, (!chance.chance(1, 4)).then_some(text)),
                13 if chance.chance(1, 4) => KvOp::Mismatch(held),
                14 if chance.chance(1, 4) => KvOp::DeleteFound,
                15 if chance.chance(1, 4) => KvOp::DeleteMissing,
                _ => KvOp::Delete,
            }
        });
        // An open operation cannot have an observed result.
        let observed = |op: &KvOp| matches!(op, KvOp::Mismatch(_) | KvOp::DeleteFound);
        let intervals: Vec<_> = intervals
            .into_iter()
            .filter(|i| i.ends.is_some() || !observed(&i.op))
            .collect();
        agrees(&model, &intervals);
    });
}

/// Generates random transactions over the given numbers of registers and values.
fn transactions(chance: &mut Stream, registers: u64, values: u64) -> Vec<Interval<Transaction>> {
    let model = MultiRegister::new(None, NilReads::Observe).unwrap();
    let (count, width) = (2 + chance.below(6) as usize, 1 + chance.below(5) as usize);
    let mut intervals = random_intervals(chance, count, width, |chance| {
        let mut steps = || {
            let f = if chance.chance(1, 2) { "read" } else { "write" };
            let register = Value::Int(chance.below(registers) as i64);
            let value = match chance.below(values) {
                0 => Value::Nil,
                n => Value::Int(n as i64),
            };
            Value::List(vec![f.into(), register, value])
        };
        let txn = vec![steps(), steps()];
        transaction(&model, txn, Outcome::Ok)
    });
    // Only blind writes may be open, because an open transaction's reads are unknown.
    intervals.retain(|interval| interval.ends.is_some() || is_blind(&interval.op));
    intervals
}

fn random_multi_register_histories(count: u64) {
    let model = MultiRegister::new(None, NilReads::Observe).unwrap();
    (0..count).into_par_iter().for_each(|seed| {
        let mut chance = chance(seed);
        let intervals = transactions(&mut chance, 2, 3 + seed % 3);
        agrees(&model, &intervals);
    });
}

/// Generates operations on one key, including deletes that report whether it existed.
fn deletes(chance: &mut Stream) -> Vec<Interval<KvOp>> {
    let (count, width) = (2 + chance.below(7) as usize, 1 + chance.below(5) as usize);
    let mut intervals = random_intervals(chance, count, width, |chance| {
        let text: std::sync::Arc<str> = (*chance.pick(&["a", "b", "c"]).unwrap()).into();
        match chance.below(9) {
            0..3 => KvOp::Get((!chance.chance(1, 3)).then_some(text)),
            3..5 => KvOp::Put(text),
            5 => KvOp::DeleteMissing,
            6 => KvOp::Cas(
                (!chance.chance(1, 3)).then(|| text.clone()),
                (!chance.chance(1, 4)).then_some(text),
            ),
            7 => KvOp::Delete,
            _ => KvOp::DeleteFound,
        }
    });
    intervals.retain(|interval| interval.ends.is_some() || interval.op != KvOp::DeleteFound);
    intervals
}

fn random_histories_of_deletes(count: u64) {
    let model = Kv::new(None, NilReads::Observe).unwrap();
    (0..count).into_par_iter().for_each(|seed| {
        let mut chance = chance(seed);
        let intervals = deletes(&mut chance);
        agrees(&model, &intervals);
    });
}

/// Goal: `stale` finds many violations and only real ones. Method: check the history and the
/// reported calls alone with the oracle.
#[test]
fn a_stale_fact_is_a_violation() {
    fn seen<M: Model>(model: &M, intervals: &[Interval<M::Op>]) -> u64 {
        let problem = problem(model, intervals, false);
        let Some(calls) = super::stale(&problem) else {
            return 0;
        };
        let core = problem.weakened(problem.moments.len(), |call| calls.contains(&call));
        for problem in [problem, core] {
            let intervals = problem.intervals();
            assert!(!truth(model, &intervals), "{calls:?} {intervals:#?}");
        }
        1
    }
    let registers = MultiRegister::new(None, NilReads::Observe).unwrap();
    let kv = Kv::new(None, NilReads::Observe).unwrap();
    let found = (0..10_000_u64).into_par_iter().map(|seed| {
        let intervals = transactions(&mut chance(seed), 2, 3 + seed % 3);
        (
            seen(&registers, &intervals),
            seen(&kv, &deletes(&mut chance(seed))),
        )
    });
    let (of_registers, of_kv) = found.reduce(|| (0, 0), |a, b| (a.0 + b.0, a.1 + b.1));
    assert!(
        of_registers > 1_000 && of_kv > 1_000,
        "{of_registers} {of_kv}"
    );
}

fn is_blind(transaction: &Transaction) -> bool {
    let model = MultiRegister::new(None, NilReads::Observe).unwrap();
    let marked = Value::Map(vec![
        (Value::Int(0), "x".into()),
        (Value::Int(1), "x".into()),
    ]);
    let other = MultiRegister::new(Some(&marked), NilReads::Observe).unwrap();
    let legal = |model: &MultiRegister| model.step(&model.initial(None), transaction).is_some();
    legal(&model) && legal(&other) && !model.is_observer(transaction)
}

fn transaction(model: &MultiRegister, steps: Vec<Value>, outcome: Outcome) -> Transaction {
    let point = Point {
        index: 0,
        time_ns: 0,
    };
    let operation = Operation {
        process: 0,
        f: "txn".into(),
        key: None,
        input: Value::List(steps.clone()),
        output: Value::List(steps),
        outcome,
        invoked: point,
        ended: None,
        node: None,
        error: None,
        path: Vec::new(),
        line: None,
    };
    model.parse(&operation).unwrap().unwrap()
}

/// Builds a chain of concurrent swaps that has only one legal order.
fn chain(width: u64, missing: Option<u64>) -> Vec<Interval<RegisterOp>> {
    let value = |n: u64| Value::Int(n as i64);
    let mut intervals: Vec<_> = (0..width)
        .filter(|link| Some(*link) != missing)
        .map(|link| Interval {
            op: RegisterOp::Cas(value(link), value(link + 1)),
            begins: link,
            ends: Some(3 * width - link),
        })
        .collect();
    intervals.push(Interval {
        op: RegisterOp::Read(value(width)),
        begins: 4 * width,
        ends: Some(4 * width + 1),
    });
    intervals
}

/// Goal: the search handles any number of concurrent operations.
#[test]
fn widths_around_and_above_the_size_of_a_word() {
    let model = register();
    for width in [63, 64, 65, 200, 256, 257, 300] {
        let decide = |missing| {
            let problem = problem(&model, &chain(width, missing), true);
            decide(&problem, &budget()).0
        };
        assert_eq!(decide(None), Decision::Linearizable, "{width}");
        for missing in [0, width / 2, width - 1] {
            let decision = decide(Some(missing));
            let bad = matches!(decision, Decision::NotLinearizable { .. });
            assert!(bad, "{width} without {missing}: {decision:?}");
        }
    }
}

/// Goal: a search that cannot finish is undecided and reports its progress.
#[test]
fn a_search_that_hits_a_limit_is_undecided() {
    let model = register();
    let mut intervals: Vec<_> = (0..40)
        .map(|n| Interval {
            op: RegisterOp::Write(Value::Int(n)),
            begins: n as u64 + 10,
            ends: Some(n as u64 + 100),
        })
        .collect();
    intervals.push(Interval {
        op: RegisterOp::Read(Value::Int(0)),
        begins: 0,
        ends: Some(1),
    });
    intervals.push(Interval {
        op: RegisterOp::Read(Value::Int(99)),
        begins: 90,
        ends: Some(190),
    });
    let problem = problem(&model, &intervals, true);
    let (decision, nodes) = decide(&problem, &budget().with_nodes(100_000));
    let Decision::Undecided {
        limit: Exhausted::Nodes,
        event,
    } = decision
    else {
        panic!("{decision:?}")
    };
    assert!(event >= 2, "the first read is explained");
    assert!((100_000..400_000).contains(&nodes), "{nodes}");
    let small = Limits {
        memory_bytes: 1 << 20,
        ..Limits::default()
    };
    let (decision, _) = decide(&problem, &Budget::new(&small, &Cancel::new()));
    assert!(matches!(
        decision,
        Decision::Undecided {
            limit: Exhausted::Memory,
            ..
        }
    ));
    let cancel = Cancel::new();
    cancel.cancel();
    let (decision, _) = decide(&problem, &Budget::new(&Limits::default(), &cancel));
    assert!(matches!(
        decision,
        Decision::Undecided {
            limit: Exhausted::Cancelled,
            ..
        }
    ));
    let short = Limits {
        time_ms: 20,
        ..Limits::default()
    };
    let (decision, _) = decide(&problem, &Budget::new(&short, &Cancel::new()));
    assert!(matches!(
        decision,
        Decision::Undecided {
            limit: Exhausted::Time,
            ..
        }
    ));
}

/// Goal: relaxing a history preserves linearizability. Method: widen an interval, make a call open,
/// or take a prefix.
#[test]
fn relaxing_a_history_preserves_linearizability() {
    let model = register();
    (0..5_000_u64).into_par_iter().for_each(|seed| {
        let mut chance = chance(seed);
        let ops = register_ops(3, true);
        let intervals = random_intervals(&mut chance, 8, 4, |chance| {
            chance.pick(&ops).unwrap().clone()
        });
        let holds = |intervals: &[Interval<RegisterOp>]| {
            decide(&problem(&model, intervals, true), &budget()).0 == Decision::Linearizable
        };
        if !holds(&intervals) {
            return;
        }
        let mut wider = intervals.clone();
        let at = chance.below(8) as usize;
        wider[at].begins = wider[at].begins.saturating_sub(chance.below(4));
        wider[at].ends = wider[at].ends.map(|end| end + chance.below(4));
        // Invocations precede returns with the same time.
        for interval in &mut wider {
            interval.begins *= 2;
            interval.ends = interval.ends.map(|end| end * 2 + 1);
        }
        assert!(holds(&wider), "wider: {intervals:#?}");
        let mut open = intervals.clone();
        open[at].ends = None;
        assert!(
            model.is_observer(&open[at].op) || holds(&open),
            "open: {intervals:#?}"
        );
        let cut = chance.below(16);
        let mut prefix = intervals.clone();
        prefix.retain(|interval| interval.begins < cut);
        for interval in &mut prefix {
            interval.ends = interval.ends.filter(|end| *end < cut);
        }
        prefix.retain(|interval| interval.ends.is_some() || !model.is_observer(&interval.op));
        assert!(holds(&prefix), "prefix of {cut}: {intervals:#?}");
    });
}

/// Goal: a budget of nodes also bounds the work on large states. Method: a queue that grows to 2,000
/// elements takes one visit for each, but its states take over a hundred megabytes.
#[test]
fn large_states_use_up_nodes() {
    let add = |at: u64| Interval {
        op: FifoQueueOp::Enqueue(Value::Int(at as i64)),
        begins: 2 * at,
        ends: Some(2 * at + 1),
    };
    let model = FifoQueue::new(None).unwrap();
    let problem = problem(&model, &(0..2_000).map(add).collect::<Vec<_>>(), true);
    let (decision, _) = decide(&problem, &Budget::of_memory(100 << 20).with_nodes(3_000));
    let Decision::Undecided { limit, .. } = decision else {
        panic!("{decision:?}");
    };
    assert_eq!(limit, Exhausted::Nodes);
}

#[test]
fn the_time_to_stop_counts_against_the_limit() {
    let hour = std::time::Duration::from_secs(3_600);
    assert_eq!(budget().check(), Ok(()));
    assert_eq!(budget().check_ahead(hour), Err(Exhausted::Time));
}
