//! Replays transactions on registers one at a time, in the order of their completions.
//!
//! That order respects real time. So if it explains every read, as in a file in commit order, the
//! history is strictly serializable and satisfies every model, and no graph is needed.

use super::initial::Initial;
use super::parse::{StepKind, Txns};

/// Returns true if every read finds the last acknowledged write.
pub(super) fn explains_reads(txns: &Txns<'_>, initial: &Initial<'_>) -> bool {
    let mut order = Vec::from_iter(txns.acknowledged());
    order.sort_by_key(|txn| txns.get(*txn).ended);
    let mut values = Vec::from_iter(txns.keys().iter().map(|key| initial.packed(*key)));
    let mut steps = order.into_iter().flat_map(|txn| txns.steps(txn));
    steps.all(|step| {
        let before = values[step.key as usize].replace(step.value);
        step.kind == StepKind::Write || (step.kind == StepKind::Read && before == Some(step.value))
    })
}
