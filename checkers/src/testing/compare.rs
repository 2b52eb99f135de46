//! Shared test support for comparing monitors with the oracle.

use rayon::prelude::*;
use seeds::Stream;

use crate::engines::oracle;
use crate::engines::replay::{Replayed, replay};
use crate::model::{Interval, Model, Monitored};
use crate::testing::shapes;

/// The oracle's budget, in sets of placed operations. No test should need more.
const NODES_MAX: u64 = 1_000_000;

/// The result of comparing a monitor with the oracle.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Comparison {
    /// Both found the history linearizable.
    Linearizable,
    /// Both found a violation, and the blamed calls contradict each other.
    Violated,
    /// The monitor did not apply.
    NotApplicable,
    /// The monitor was wrong, as described.
    Wrong(String),
}

/// Counts of comparison results.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    pub linearizable: u64,
    pub violated: u64,
    pub not_applicable: u64,
    pub wrong: u64,
    /// The first wrong result.
    pub example: Option<String>,
}

impl Tally {
    fn with(mut self, comparison: Comparison) -> Self {
        match comparison {
            Comparison::Linearizable => self.linearizable += 1,
            Comparison::Violated => self.violated += 1,
            Comparison::NotApplicable => self.not_applicable += 1,
            Comparison::Wrong(how) => {
                self.wrong += 1;
                self.example = self.example.or(Some(how));
            }
        }
        self
    }

    fn and(self, other: Tally) -> Self {
        Tally {
            linearizable: self.linearizable + other.linearizable,
            violated: self.violated + other.violated,
            not_applicable: self.not_applicable + other.not_applicable,
            wrong: self.wrong + other.wrong,
            example: self.example.or(other.example),
        }
    }

    /// Asserts that the monitor was never wrong.
    pub(crate) fn assert_never_wrong(&self) {
        assert_eq!(
            self.wrong,
            0,
            "{}",
            self.example.as_deref().unwrap_or_default()
        );
    }

    /// Asserts that the monitor was never wrong and that both verdicts occurred.
    pub(crate) fn assert_right(&self) {
        self.assert_never_wrong();
        assert!(self.linearizable > 0 && self.violated > 0, "{self:?}");
    }

    /// Returns the percentage of histories that the monitor decided.
    pub(crate) fn applicable_percent(&self) -> u64 {
        let applied = self.linearizable + self.violated;
        100 * applied / (applied + self.not_applicable + self.wrong)
    }
}

/// Compares a monitor's result with the oracle. A violation must also survive weakening every call
/// that was not blamed.
pub(crate) fn compare<M: Model>(
    model: &M,
    history: &[Interval<M::Op>],
    verdict: Option<Monitored>,
) -> Comparison {
    let holds = |history: &[Interval<M::Op>]| {
        oracle::is_linearizable(model, &model.initial(None), history, NODES_MAX)
            .expect("a small history")
    };
    match verdict {
        None => Comparison::NotApplicable,
        Some(Monitored::Linearizable) if holds(history) => Comparison::Linearizable,
        Some(Monitored::Ordered(order))
            if replay(model, &model.initial(None), history, &order) == Replayed::Explains =>
        {
            Comparison::Linearizable
        }
        Some(Monitored::Violated(calls)) if !holds(history) => {
            if holds(&weakened(model, history, &calls)) {
                return Comparison::Wrong(format!("{calls:?} do not conflict: {history:#?}"));
            }
            Comparison::Violated
        }
        Some(Monitored::ViolatedAt(call)) if !holds(history) => {
            let end = history[call].ends.expect("a call that returns");
            let before = |end: u64| -> Vec<Interval<M::Op>> {
                let begun = history.iter().filter(|interval| interval.begins < end);
                let cut = begun.map(|interval| Interval {
                    ends: interval.ends.filter(|ends| *ends < end),
                    ..interval.clone()
                });
                let seen = |interval: &Interval<M::Op>| {
                    interval.ends.is_some() || !model.is_observer(&interval.op)
                };
                cut.filter(seen).collect()
            };
            match (holds(&before(end)), holds(&before(end + 1))) {
                (true, false) => Comparison::Violated,
                _ => Comparison::Wrong(format!("not first at {call}: {history:#?}")),
            }
        }
        Some(verdict) => Comparison::Wrong(format!("returned {verdict:?} for {history:#?}")),
    }
}

/// Keeps `calls`, gives all other updates an unknown outcome, and drops all other observers.
fn weakened<M: Model>(
    model: &M,
    history: &[Interval<M::Op>],
    calls: &[usize],
) -> Vec<Interval<M::Op>> {
    let kept = |call: &usize| calls.contains(call) || !model.is_observer(&history[*call].op);
    (0..history.len())
        .filter(kept)
        .map(|call| Interval {
            ends: history[call].ends.filter(|_| calls.contains(&call)),
            ..history[call].clone()
        })
        .collect()
}

/// Compares the verdicts with and without the open updates that the model reports as unobserved.
pub(crate) fn without_unobserved<M: Model>(model: &M, history: &[Interval<M::Op>]) -> Comparison {
    without_unobserved_from(model, &[model.initial(None)], history)
}

/// Like `without_unobserved`, for a history that may begin in any of `starts`.
pub(crate) fn without_unobserved_from<M: Model>(
    model: &M,
    starts: &[M::State],
    history: &[Interval<M::Op>],
) -> Comparison {
    let ops = |ended: bool| -> Vec<&M::Op> {
        history
            .iter()
            .filter(|interval| interval.ends.is_some() == ended)
            .map(|interval| &interval.op)
            .collect()
    };
    let mut dead = model
        .unobserved(starts, &ops(true), &ops(false))
        .into_iter();
    let mut rest = history.to_vec();
    rest.retain(|interval| interval.ends.is_some() || dead.next() == Some(false));
    let holds = |history: &[Interval<M::Op>]| {
        let mut each = starts
            .iter()
            .map(|start| oracle::is_linearizable(model, start, history, NODES_MAX));
        each.try_fold(false, |any, holds| Some(any | holds?))
    };
    match (holds(history), holds(&rest)) {
        (Some(true), Some(true)) => Comparison::Linearizable,
        (Some(false), Some(false)) => Comparison::Violated,
        _ => Comparison::Wrong(format!("{history:#?}")),
    }
}

/// Judges every sequence of `count` operations that `chosen` accepts, with every possible overlap.
pub(crate) fn every<Op: Clone + Sync>(
    count: usize,
    ops: &[Op],
    chosen: impl Fn(&[Op]) -> bool + Sync,
    judge: impl Fn(&[Interval<Op>]) -> Comparison + Sync,
) -> Tally {
    let shapes = shapes(count);
    (0..ops.len().pow(count as u32))
        .into_par_iter()
        .map(|mut number| {
            let mut all = Vec::new();
            while all.len() < count {
                all.push(ops[number % ops.len()].clone());
                number /= ops.len();
            }
            if !chosen(&all) {
                return Tally::default();
            }
            shapes.iter().fold(Tally::default(), |tally, shape| {
                let history: Vec<Interval<Op>> = all
                    .iter()
                    .cloned()
                    .zip(shape)
                    .map(|(op, &(begins, ends))| Interval { op, begins, ends })
                    .collect();
                tally.with(judge(&history))
            })
        })
        .reduce(Tally::default, Tally::and)
}

/// Calls `judge` with each seed below `seeds`.
pub(crate) fn random(seeds: u64, judge: impl Fn(u64) -> Comparison + Sync) -> Tally {
    (0..seeds)
        .into_par_iter()
        .map(|seed| Tally::default().with(judge(seed)))
        .reduce(Tally::default, Tally::and)
}

/// Returns whether the numbers first appear in order: 1 before 2, 2 before 3. Every other history
/// is a renaming of such a history.
pub(crate) fn in_order(mentioned: impl IntoIterator<Item = i64>) -> bool {
    let mut last = 0;
    mentioned.into_iter().all(|number| {
        let known = number <= last + 1;
        last = last.max(number);
        known
    })
}

/// Simulates a history by applying each operation at a random point in its interval.
///
/// Open operations stay open with probability `unknown_percent`, and some of those never take
/// effect. `op` builds an operation from the request, the result, and whether the result is known.
pub(crate) fn simulate_history<Request: Clone, Found, Op>(
    chance: &mut Stream,
    mut requests: Vec<Interval<Request>>,
    unknown_percent: u64,
    mut apply: impl FnMut(&mut Stream, &Request) -> Option<Found>,
    op: impl Fn(Request, Option<Found>, bool) -> Op,
) -> Vec<Interval<Op>> {
    let mut moments: Vec<(u64, usize)> = Vec::new();
    for (call, interval) in requests.iter_mut().enumerate() {
        // Double the times, so that the added end times are distinct from the others.
        interval.begins *= 2;
        interval.ends = interval.ends.map(|ends| 2 * ends);
        let ends = interval.ends.unwrap_or(interval.begins + 7);
        if interval.ends.is_none() && !chance.chance(unknown_percent, 100) {
            interval.ends = Some(ends);
        }
        if interval.ends.is_some() || chance.chance(1, 2) {
            moments.push((interval.begins + chance.below(ends - interval.begins), call));
        }
    }
    moments.sort_unstable();
    let mut found: Vec<Option<Found>> = requests.iter().map(|_| None).collect();
    for (_, call) in moments {
        found[call] = apply(chance, &requests[call].op);
    }
    let calls = requests.into_iter().zip(found);
    calls
        .map(|(interval, found)| Interval {
            op: op(interval.op, found, interval.ends.is_some()),
            begins: interval.begins,
            ends: interval.ends,
        })
        .collect()
}
