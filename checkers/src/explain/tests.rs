//! Tests that counterexamples and their explanations are correct.

mod bank;
mod blame;
mod context;
mod long;
mod names;
mod past;
mod reduced;
mod words;

use histories::{History, Value};
use rayon::prelude::*;
use seeds::Stream;

use crate::engines::dispatch::{self, Conclusion};
use crate::engines::oracle;
use crate::engines::search::{Decision, Problem, decide};
use crate::engines::subject::Subject;
use crate::judge::{Judgement, linearizability};
use crate::limits::{Budget, Cancel, Limits};
use crate::model::{Model, NilReads};
use crate::models::{
    FifoQueue, FifoQueueOp, ModelKind, ModelOptions, PriorityQueue, PriorityQueueOp, Register,
    Stack, StackOp,
};
use crate::results::Counterexample;
use crate::testing::{
    chance, history_of, operations, part, problem, random_intervals, register_ops,
};

/// Checks a history given in the format of [`history_of`].
fn judged(kind: ModelKind, row: &str) -> Judgement {
    let history = history_of(row);
    let (limits, cancel) = (Limits::default(), Cancel::new());
    let options = ModelOptions::new(kind);
    linearizability(&history.operations(), &options, &limits, &cancel).unwrap()
}

fn counterexample(kind: ModelKind, row: &str) -> Counterexample {
    let initial = (kind == ModelKind::CasRegister).then_some(Value::Int(0));
    let options = ModelOptions {
        initial,
        ..ModelOptions::new(kind)
    };
    let mut operations = operations(row);
    for operation in &mut operations {
        operation.node = Some(format!("n{}", operation.process).into());
    }
    let history = History::from_operations(&operations);
    let judgement = linearizability(
        &history.operations(),
        &options,
        &Limits::default(),
        &Cancel::new(),
    )
    .unwrap();
    judgement.counterexample.unwrap()
}

fn indexes(counterexample: &Counterexample) -> Vec<u64> {
    counterexample
        .core
        .iter()
        .map(|core| core.operation.invoked.index)
        .collect()
}

/// Returns whether the problem is linearizable from any of its start states.
fn has_order<M: Model>(problem: &Problem<'_, M>) -> Option<bool> {
    let intervals = problem.intervals();
    let mut starts = problem.starts.iter();
    Some(starts.any(|start| {
        oracle::is_linearizable(problem.model, start, &intervals, u64::MAX) == Some(true)
    }))
}

/// Goal: dropping a prefix preserves linearizability. Method: cut random histories at random
/// points and ask the oracle.
#[test]
fn dropping_a_prefix_preserves_linearizability() {
    let model = Register::with_cas(Value::Int(0), NilReads::Observe);
    let still_bad: u64 = (0..6_000_u64)
        .into_par_iter()
        .map(|seed| {
            let mut chance = chance(seed);
            let ops = register_ops(1 + chance.below(4) as i64, chance.chance(1, 2));
            let history = random_intervals(&mut chance, 9, 4, |chance| {
                chance.pick(&ops).unwrap().clone()
            });
            let problem = problem(&model, &history, false);
            let cut = chance.below(problem.moments.len() as u64 + 1) as usize;
            let local = problem.without_before(cut).unwrap();
            let budget = Budget::new(&Limits::default(), &Cancel::new());
            let linearizable = decide(&local, &budget).0 == Decision::Linearizable;
            assert_eq!(has_order(&local), Some(linearizable), "{cut} {history:#?}");
            assert!(
                linearizable || has_order(&problem) == Some(false),
                "{cut} {history:#?}"
            );
            u64::from(!linearizable)
        })
        .sum();
    assert!(still_bad > 1_000, "{still_bad}");
}

/// Goal: a core is non-linearizable and minimal. Method: check the cores of random histories with
/// the oracle.
#[test]
#[ignore = "slow"]
fn cores_are_bad_and_minimal() {
    let register = Register::with_cas(Value::Int(0), NilReads::Observe);
    cores_of(&register, 14, |chance| {
        register_ops(1 + chance.below(4) as i64, chance.chance(1, 2))
    });
    // Containers also have takes with an unknown result.
    cores_of(&FifoQueue::new(None).unwrap(), 10, |_| {
        let values = (1..=3).map(Value::Int);
        let both = values.flat_map(|v| [FifoQueueOp::Enqueue(v.clone()), FifoQueueOp::Dequeue(v)]);
        both.chain([FifoQueueOp::DequeueUnknown, FifoQueueOp::DequeueEmpty])
            .collect()
    });
    cores_of(&Stack::new(None).unwrap(), 10, |_| {
        let values = (1..=3).map(Value::Int);
        let both = values.flat_map(|v| [StackOp::Push(v.clone()), StackOp::Pop(v)]);
        both.chain([StackOp::PopAny, StackOp::PopEmpty]).collect()
    });
    cores_of(&PriorityQueue::new(None).unwrap(), 10, |_| {
        let both = (1..=3).flat_map(|n| [PriorityQueueOp::Push(n), PriorityQueueOp::Pop(n)]);
        both.chain([PriorityQueueOp::PopAny, PriorityQueueOp::PopEmpty])
            .collect()
    });
}

/// Checks the cores of random histories with `count` operations drawn from `ops`.
fn cores_of<M: Model>(model: &M, count: usize, ops: impl Fn(&mut Stream) -> Vec<M::Op> + Sync) {
    let bad: u64 = (0..4_000_u64)
        .into_par_iter()
        .map(|seed| {
            let mut chance = chance(seed);
            let ops = ops(&mut chance);
            let history = random_intervals(&mut chance, count, 4, |chance| {
                chance.pick(&ops).unwrap().clone()
            });
            let subject = Subject::Part(part(&history));
            let recorded = History::default();
            let none = recorded.operations();
            let limits = Limits::default();
            let budget = Budget::new(&limits, &Cancel::new());
            let conclusion = dispatch::decide(model, &none, &subject, &budget);
            let Conclusion::Violated(violation) = conclusion else {
                return 0;
            };
            let (shrunk, _) = super::find_core(model, &none, &subject, &violation, &budget);
            let core = &shrunk.core;
            assert_eq!(super::ask_oracle(core), Some(false), "{history:#?}");
            assert!(shrunk.minimal);
            assert_eq!(has_order(core), Some(false), "{history:#?}");
            assert!(core.starts.contains(&model.initial(None)));
            for weakened in 0..core.calls.len() as u32 {
                let weaker = core.weakened(core.moments.len(), |call| call != weakened);
                let holds = has_order(&weaker);
                let was_open = core.calls[weakened as usize].open;
                assert_eq!(holds, Some(!was_open), "{weakened} of {history:#?}");
            }
            1
        })
        .sum();
    assert!(bad > 1_000, "{bad}");
}

/// Goal: a container's counterexample omits irrelevant open takes. Method: put many of them before
/// and after the violation.
#[test]
#[ignore = "slow"]
fn unobservable_takes_of_unknown_outcome_are_not_shown() {
    let many = |take: &str, from: u64| -> String {
        let takes =
            (0..40).map(|number| format!("{} {take} nil -> ? @{} ?;", 100 + number, from + number));
        takes.collect()
    };
    let rows = [
        (
            ModelKind::FifoQueue,
            "dequeue",
            "0 enqueue 1 -> nil @50 51; 0 enqueue 2 -> nil @52 53; 0 dequeue nil -> 2 @60 61; \
             0 dequeue nil -> 1 @62 63;",
            3,
        ),
        (
            ModelKind::Stack,
            "pop",
            "0 push 1 -> nil @50 51; 0 push 2 -> nil @52 53; 0 pop nil -> 1 @60 61; \
             0 pop nil -> 2 @62 63;",
            3,
        ),
        (
            ModelKind::PriorityQueue,
            "pop",
            "0 push 1 -> nil @50 51; 0 push 2 -> nil @52 53; 0 pop nil -> 2 @60 61; \
             0 pop nil -> 1 @62 63;",
            3,
        ),
        (
            ModelKind::Stack,
            "pop",
            "0 push 1 -> nil @50 51; 0 pop nil -> 7 @60 61;",
            1,
        ),
    ];
    for (kind, take, row, core) in rows {
        let row = many(take, 0) + row + &many(take, 70);
        let found = judged(kind, &row).counterexample;
        let found = found.expect("a counterexample");
        assert!(found.confirmed && found.minimal, "{found:#?}");
        assert_eq!(found.core.len(), core, "{found:#?}");
    }
}

/// Goal: the verdict is unknown if the search linearizes an engine's core, even one too large for
/// the oracle. Method: report a false violation in a linearizable history.
#[test]
fn a_core_with_an_order_is_a_disagreement() {
    let model = Register::new(Value::Int(0), NilReads::Observe);
    for reads in [1, 200] {
        let mut row = "0 w 1 0 1;".to_owned();
        for n in 1..=reads {
            row += &format!("1 r 1 {} {};", 2 * n, 2 * n + 1);
        }
        let history = History::from_operations(&operations(&row));
        let operations = history.operations();
        let parts = crate::engines::normalise::parts(&model, &operations).unwrap();
        let subject = Subject::Part(parts.into_iter().next().unwrap());
        let violation = dispatch::Violation {
            event: Some(subject.moments().len() - 1),
            in_registers: true,
            ..dispatch::Violation::default()
        };
        let limits = Limits::default();
        let none = Cancel::new();
        let budget = Budget::new(&limits, &none);
        let (shrunk, _) = super::find_core(&model, &operations, &subject, &violation, &budget);
        assert_eq!(
            super::ask_oracle(&shrunk.core),
            (reads == 1).then_some(true)
        );
        let (check, counterexample) =
            super::explain(&model, &operations, &subject, &violation, &budget);
        assert_eq!(check.verdict, crate::results::Verdict::Unknown);
        assert!(check.reason.unwrap().contains("disagree"));
        assert_eq!(counterexample, None);
    }
}

/// Goal: the counterexample has no unrelated operations.
#[test]
fn a_stale_read_in_a_long_history_is_shown_alone() {
    let mut row = String::new();
    for n in 0..200 {
        row += &format!("{} w {} {} {};", n % 3, n + 1, 4 * n, 4 * n + 1);
        let seen = if n == 150 { n } else { n + 1 };
        row += &format!("{} r {seen} {} {};", n % 3 + 3, 4 * n + 2, 4 * n + 3);
    }
    let found = counterexample(ModelKind::CasRegister, &row);
    assert_eq!(indexes(&found), [600, 602]);
    assert_eq!(found.culprit, 1);
    assert_eq!(found.prefix_events, 2 * 151 * 2);
    assert!(found.confirmed && found.minimal);
    assert!(found.core.iter().all(|core| !core.weakened));
    assert_eq!(
        found.explanation[0],
        "stale read: the read of 150 by process 3 on n3 returned an overwritten value: the write \
         of 151 by process 0 on n0 came after every write of 150, and ended 1 ms before this \
         operation began"
    );
}
