//! Compares the located violation with a check of every prefix.

use std::sync::Arc;

use rayon::prelude::*;

use super::*;
use crate::engines::oracle;
use crate::limits::{Cancel, Limits};
use crate::model::{Interval, NilReads};
use crate::models::{Counter, CounterOp, Kv, KvOp};
use crate::testing::{chance, problem, random_intervals};

/// Finds the last return of the shortest non-linearizable prefix with the oracle.
fn by_oracle<M: Model>(problem: &Problem<'_, M>) -> Option<usize> {
    let returns = problem.returns(Only::All).into_iter();
    returns.map(|at| at as usize).find(|at| {
        let prefix = problem.weakened(at + 1, |_| true);
        let intervals: Vec<Interval<M::Op>> = prefix.intervals();
        let initial = &problem.initial;
        oracle::is_linearizable(problem.model, initial, &intervals, u64::MAX) == Some(false)
    })
}

/// Checks the located position with and without the hint. Returns the number of exact results.
fn compare<M: Model>(model: &M, history: &[Interval<M::Op>], hint: &[u32]) -> u64 {
    let problem = problem(model, history, false);
    let expected = by_oracle(&problem);
    let budget = Budget::new(&Limits::default(), &Cancel::new());
    let mut found = 0;
    for hint in [None, Some(hint)] {
        if let Some(found_here) = first_bad_return(&problem, hint, &budget) {
            let BadReturn { position, is_first } = found_here;
            let is_bad = expected.is_some_and(|expected| expected <= position);
            assert!(is_bad, "{position} {expected:?} {history:#?}");
            assert!(
                !is_first || Some(position) == expected,
                "{position} {expected:?} {history:#?}"
            );
            found += u64::from(is_first);
        }
    }
    found
}

/// Goal: the shortest prefix is exact even when the append view must be rebuilt for each prefix.
#[test]
#[ignore = "slow"]
fn prefixes_of_appends() {
    let found: u64 = (0..6_000_u64)
        .into_par_iter()
        .map(|seed| {
            let mut chance = chance(seed);
            let mut next = 0;
            let history = random_intervals(&mut chance, 8, 3, |chance| {
                let texts = ["a", "b", "c", "ab", "abc", "ac", "bc", "ba"];
                let text: Arc<str> = (*chance.pick(&texts).unwrap()).into();
                match chance.below(4) {
                    0..2 => {
                        next += 1;
                        KvOp::Append(["a", "b", "c", "d"][next % 4].into())
                    }
                    2 => KvOp::Mismatch(Some(text)),
                    _ => KvOp::Get(Some(text)),
                }
            });
            let model = Kv::new(None, NilReads::default()).unwrap();
            compare(&model, &history, &[chance.below(8) as u32])
        })
        .sum();
    assert!(found > 500, "{found}");
}

/// Goal: the shortest prefix is exact when the model's monitor decides.
#[test]
#[ignore = "slow"]
fn prefixes_of_additions() {
    let found: u64 = (0..6_000_u64)
        .into_par_iter()
        .map(|seed| {
            let mut chance = chance(seed);
            let history = random_intervals(&mut chance, 8, 3, |chance| match chance.below(2) {
                0 => CounterOp::Add(1),
                _ => CounterOp::Read(chance.below(4) as i64),
            });
            let model = Counter::new(None, NilReads::default()).unwrap();
            compare(&model, &history, &[chance.below(8) as u32])
        })
        .sum();
    assert!(found > 500, "{found}");
}
