//! Searches for one order of the transfers that explains reads which may be arbitrarily stale.
//!
//! If every read may lie anywhere before its end, all are pending from the start, and a search takes
//! quadratic time. So two linear shortcuts come first. An order in which the reads are only a little
//! stale is enough. So is a contradiction among a few of the reads.

use std::time::Instant;

use histories::{History, Operation, Outcome, Point};
use rustc_hash::FxHashSet;

use crate::analyses::descriptor::AnalysisContext;
use crate::analyses::op::Op;
use crate::engines::replay::{Replayed, replay};
use crate::groups::grouped;
use crate::judge::{JudgeError, Judgement, linearizability};
use crate::limits::{Budget, Limits};
use crate::model::{Interval, Model, Monitored};
use crate::models::ModelOptions;
use crate::results::Verdict;

/// How stale the reads may be in each attempt to find an order, in events.
const STALE_EVENTS: [u64; 4] = [0, 64, 512, STALE_EVENTS_MAX];
pub(super) const STALE_EVENTS_MAX: u64 = 4_096;
/// Up to this many operations, the search of all orders is fast.
const SHORT_OPERATIONS_MAX: usize = 256;
/// Each shortcut gets this fraction of the time that is left.
const SHORTCUT_PARTS: u64 = 3;

/// Judges the transfers and reads. Returns `None` if a shortcut has found an order.
pub(super) fn judge(
    ops: &[&Op],
    options: &ModelOptions,
    context: &AnalysisContext<'_>,
) -> Result<Option<Judgement>, JudgeError> {
    let begin = Instant::now();
    let limits = |parts: u64| Limits {
        time_ms: context.limits.after_verdict(begin, 0).time_ms / parts,
        ..*context.limits
    };
    let judge = |operations: Vec<Operation>, parts: u64| {
        let history = History::from_operations(&operations);
        linearizability(
            &history.operations(),
            options,
            &limits(parts),
            context.cancel,
        )
    };
    if ops.len() > SHORT_OPERATIONS_MAX {
        let budget = Budget::new(&limits(SHORTCUT_PARTS), context.cancel);
        if has_recent_order(&options.model()?, ops, &budget)? {
            return Ok(None);
        }
        let strict = judge(ops.iter().map(|op| op.0.clone()).collect(), SHORTCUT_PARTS)?;
        if strict.check.verdict == Verdict::Valid {
            return Ok(None);
        }
        if let Some(found) = strict.counterexample {
            let ends: Vec<_> = found.core.iter().map(|it| it.operation.ended).collect();
            let suspects = widened(ops, |read| ends.contains(&read.ended));
            let judged = judge(suspects, SHORTCUT_PARTS)?;
            if judged.check.verdict == Verdict::Invalid {
                return Ok(Some(judged));
            }
        }
    }
    judge(widened(ops, |_| true), 1).map(Some)
}

/// Returns the transfers, and the `wanted` reads as if they had begun at the start.
fn widened(ops: &[&Op], wanted: impl Fn(&Operation) -> bool) -> Vec<Operation> {
    let widen = |Op(operation): &Op| match &*operation.f {
        "read" => wanted(operation).then(|| Operation {
            invoked: Point::default(),
            ..operation.clone()
        }),
        _ => Some(operation.clone()),
    };
    ops.iter().copied().filter_map(widen).collect()
}

/// Returns whether the model's monitor finds, for each bank, an order with reads that are not very
/// stale.
fn has_recent_order<M: Model>(model: &M, ops: &[&Op], budget: &Budget) -> Result<bool, JudgeError> {
    let mut calls = Vec::new();
    for Op(operation) in ops.iter().filter(|op| op.0.outcome != Outcome::Fail) {
        if let Some(op) = model.parse(operation)? {
            let ended = operation.ended.filter(|_| operation.outcome == Outcome::Ok);
            let (begins, ends) = (operation.invoked.index, ended.map(|it| it.index));
            let key = model.part(operation, &op);
            calls.push((
                key,
                (&*operation.f == "read", Interval { op, begins, ends }),
            ));
        }
    }
    let initial = model.initial(None);
    let has_order = |calls: &[(bool, Interval<M::Op>)], stale: u64| {
        let history = stale_by(calls, stale);
        let found = model.monitor(&initial, &history, &|| budget.check().is_err());
        matches!(found, Some(Monitored::Ordered(order))
            if replay(model, &initial, &history, &order) == Replayed::Explains)
    };
    let mut banks = grouped(calls).into_iter();
    Ok(banks.all(|calls| STALE_EVENTS.iter().any(|&stale| has_order(&calls, stale))))
}

/// Lets the reads begin earlier. A read can then be left out if an equal one has ended before it
/// does, which covers a replica that stands still. `calls` says which are reads.
fn stale_by<O: Clone + Eq + std::hash::Hash>(
    calls: &[(bool, Interval<O>)],
    stale: u64,
) -> Vec<Interval<O>> {
    let mut calls: Vec<&(bool, Interval<O>)> = calls.iter().collect();
    calls.sort_by_key(|(_, call)| call.ends);
    let mut seen = FxHashSet::default();
    calls.retain(|(reads, call)| !reads || stale == 0 || seen.insert(&call.op));
    let widen = |(reads, call): &(bool, Interval<O>)| Interval {
        begins: call.begins.saturating_sub(stale * u64::from(*reads)),
        ..call.clone()
    };
    calls.into_iter().map(widen).collect()
}
