//! Finds the failed update whose value a client saw. The checkers leave such updates out.

use std::collections::HashSet;

use checkers::Pattern;
use checkers::results::{CoreOperation, Counterexample};
use histories::{Operation, Operations, Outcome, Value};

use super::values::{is_refused, seen, written};

/// Adds the failed update that explains the culprit's answer to a counterexample.
pub(super) fn list(counterexample: &mut Counterexample, operations: &Operations<'_>) {
    let core = &mut counterexample.core;
    let may_be = matches!(counterexample.pattern, None | Some(Pattern::OutOfNowhere));
    let culprit = core.get(counterexample.culprit).filter(|_| may_be);
    let Some(operation) = culprit.and_then(|it| source(&it.operation, operations)) else {
        return;
    };
    if core
        .iter()
        .any(|it| it.operation.invoked == operation.invoked)
    {
        return;
    }
    let at = core.partition_point(|it| it.operation.invoked.index < operation.invoked.index);
    counterexample.culprit += usize::from(at <= counterexample.culprit);
    for suspect in &mut counterexample.other_suspects {
        *suspect += usize::from(at <= *suspect);
    }
    let weakened = false;
    core.insert(
        at,
        CoreOperation {
            operation,
            weakened,
        },
    );
}

/// Returns a failed update that wrote something which `reader` saw and no other update wrote.
pub(super) fn source(reader: &Operation, operations: &Operations<'_>) -> Option<Operation> {
    let ended = reader.ended.filter(|_| reader.outcome == Outcome::Ok)?;
    let seen = seen(reader)?;
    let before = operations
        .iter()
        .take_while(|it| it.invoked.index < ended.index);
    let (failed, possible): (Vec<_>, Vec<_>) = before
        .filter(|it| it.key == reader.key && it.invoked != reader.invoked)
        .partition(is_refused);
    let possible: HashSet<Value> = possible.iter().flat_map(written).collect();
    let strange: HashSet<Value> = seen
        .into_iter()
        .filter(|it| !possible.contains(it))
        .collect();
    let explains = |update: &Operation| written(update).iter().any(|it| strange.contains(it));
    failed.into_iter().rfind(explains)
}
