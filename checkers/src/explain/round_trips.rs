//! Removes operations that undo each other, such as a lock acquire and the following release.

use histories::Operations;
use rustc_hash::FxHashSet;

use crate::Model;
use crate::dispatch::{self, Finding, Violation};
use crate::limits::Budget;
use crate::subject::Subject;

/// The search budget for each reduced history.
const NODES_MAX: u64 = 100_000;

/// Removes observers, then removes round trips as long as the rest stays non-linearizable.
///
/// This is sound because a linearization of the whole part also linearizes the rest
/// ([`Model::round_trips`]).
pub(super) fn leave_out<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
    budget: &Budget,
) -> Option<(Subject<M::Op>, Violation)> {
    let Subject::Part(part) = subject else {
        return None;
    };
    // An observer may lie within a round trip.
    let part = part.without(|member| model.is_observer(&part.members[member].op));
    let mut kept = model.round_trips(&part.intervals());
    let budget = budget.with_nodes(NODES_MAX);
    let is_violated = || {
        let updates = Subject::Part(part.clone());
        matches!(
            dispatch::decide(model, operations, &updates, &budget, false),
            Finding::Violated(_)
        )
    };
    if kept.is_empty() || !is_violated() {
        return None;
    }
    let mut found = None;
    let mut out: FxHashSet<usize> = FxHashSet::default();
    // Try all pairs, then halves, and so on. Start at the end, where the violation often is.
    let mut size = kept.len();
    while size > 0 {
        let mut end = kept.len();
        while end > 0 {
            let begin = end.saturating_sub(size);
            let tried = kept[begin..end].iter().flatten();
            let more: FxHashSet<usize> = tried.chain(&out).copied().collect();
            let rest = Subject::Part(part.without(|member| more.contains(&member)));
            match dispatch::decide(model, operations, &rest, &budget, false) {
                Finding::Violated(violation) => {
                    found = Some((rest, violation));
                    out = more;
                    kept.drain(begin..end);
                }
                _ if budget.check().is_err() => return found,
                _ => {}
            }
            end = begin;
        }
        size /= 2;
    }
    found
}
