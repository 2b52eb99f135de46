//! Locates a violation when the engine that found it gives no position.

use super::shrink::least;
use super::weaken::Only;
use crate::engines::registers::{self, RegisterHistory};
use crate::engines::search::{Decision, Problem};
use crate::limits::Budget;
use crate::model::Model;

/// The time for one prefix. A monitor can search for seconds and still find no order.
const PREFIX_TIME_MS: u64 = 300;
/// A search that looks ahead does not tell where it fails, so it is repeated on prefixes of a part
/// that has at most this many calls.
const SEARCHED_CALLS_MAX: usize = 4_096;

/// The last return of a non-linearizable prefix.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct BadReturn {
    pub position: usize,
    /// Whether this prefix is known to be the shortest.
    pub is_first: bool,
}

/// Finds the last return of the shortest non-linearizable prefix, using fast, exact engines.
///
/// If they cannot decide every prefix tried, a shorter prefix may exist. The search begins at the
/// last return of the calls in `hint`.
pub(crate) fn first_bad_return<M: Model>(
    problem: &Problem<'_, M>,
    hint: Option<&[u32]>,
    budget: &Budget,
) -> Option<BadReturn> {
    let mut is_first = true;
    let returns = problem.returns(Only::All);
    // An undecided prefix counts as linearizable: the result must be a sure violation.
    let mut is_bad = |count: usize| {
        // A hint is near enough, unless the exact place can be had.
        let is_wanted = is_first || hint.is_none();
        let Some(&last) = returns[..count].last().filter(|_| is_wanted) else {
            return false;
        };
        let decision = budget.check().ok().and_then(|()| {
            let prefix = problem.weakened(last as usize + 1, |_| true);
            let budget = &budget.within_ms(PREFIX_TIME_MS);
            match problem.facts.is_some() && problem.calls.len() <= SEARCHED_CALLS_MAX {
                true => Some(prefix.decide(budget))
                    .filter(|it| !matches!(it, Decision::Undecided { .. })),
                false => prefix.decide_without_search(budget),
            }
        });
        is_first &= decision.is_some();
        matches!(decision, Some(Decision::NotLinearizable { .. }))
    };
    let likely = match hint {
        Some(calls) => calls
            .iter()
            .map(|&call| problem.return_of(call) as usize)
            .max(),
        None => failure_of_view(problem, budget),
    };
    let likely = returns.partition_point(|&at| likely.is_none_or(|end| at as usize <= end));
    // The answer is usually near, so the steps start small.
    let good = match is_bad(likely) {
        true => least(likely, |back| {
            (!is_bad(likely - back)).then_some(likely - back)
        })?,
        false => least(returns.len() - likely, |on| {
            is_bad(likely + on).then_some(likely + on - 1)
        })?,
    };
    Some(BadReturn {
        position: returns[good] as usize,
        is_first,
    })
}

/// Returns where the register view fails. If the view looks ahead, that is only an estimate.
fn failure_of_view<M: Model>(problem: &Problem<'_, M>, budget: &Budget) -> Option<usize> {
    let intervals = problem.intervals();
    let view = problem.model.register_view(&problem.initial, &intervals)?;
    registers::shortest_bad_prefix(&RegisterHistory::from_view(&view, &intervals), budget)
}

#[cfg(test)]
mod tests {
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
}
