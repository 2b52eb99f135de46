//! The longest order of a part that is not linearizable: what a certificate could have shown.

use histories::{Operation, Operations};

use super::orders::order_by_engines;
use crate::engines::normalise::{self, Part};
use crate::explain::shortest_bad_prefix;
use crate::limits::{Budget, Cancel, Limits};
use crate::model::Model;
use crate::models::ModelOptions;

/// How many of the last steps are described.
const STEPS_MAX: usize = 1_000;

/// An order that explains every operation that ended before `stuck` did. No order gets further.
#[derive(Debug, Clone, PartialEq)]
pub struct LongestOrder {
    /// How many steps come before `steps`.
    pub earlier: usize,
    /// The last steps.
    pub steps: Vec<Placed>,
    /// The first operation whose result no order explains.
    pub stuck: Operation,
    /// The last stretch of this order in which the state allowed the result of `stuck`.
    pub allowed: Option<Allowed>,
}

/// An operation in an order.
#[derive(Debug, Clone, PartialEq)]
pub struct Placed {
    /// The operation as recorded.
    pub operation: Operation,
    /// The model's state after it, in words.
    pub state: String,
}

/// A stretch of an order.
#[derive(Debug, Clone, PartialEq)]
pub struct Allowed {
    /// The step that began it, or `None` for the initial state.
    pub after: Option<Operation>,
    /// The step that ended it.
    pub until: Operation,
}

/// Finds the longest order of the part that has the operation with the invocation index `member`.
/// Returns `None` if that part is linearizable, or a limit is reached.
pub fn longest_order(
    operations: &Operations<'_>,
    options: &ModelOptions,
    member: u64,
    limits: &Limits,
) -> Option<LongestOrder> {
    let (model, budget) = (options.model().ok()?, Budget::new(limits, &Cancel::new()));
    let member = (0..operations.len()).find(|it| operations.span(*it).1.index == member)?;
    let key = operations.get(member).key.unwrap_or_default();
    let is_near = |it: &usize| {
        !options.kind.is_by_key() || operations.value_of(operations.packed(*it).key) == key
    };
    let mut sources = (0..operations.len()).filter(is_near);
    let parts = normalise::parts_among(&model, operations, &mut sources).ok()?;
    let has_member = |part: &Part<_>| part.members.iter().any(|it| it.source as usize == member);
    let part = parts.into_iter().find(has_member)?;

    let whole = part.problem(&model, false);
    let end = shortest_bad_prefix(&whole, &budget)?;
    let stuck = whole.calls[whole.moments.get(end)?.call as usize];
    let prefix = whole.weakened(end, |_| true);
    let intervals = prefix.intervals();
    let order = order_by_engines(&model, &Part::of_intervals(part.key, &intervals), &budget);
    let order = order.ok()??;

    let allows = |state: &_| (model.step(state, &whole.classes[stuck.class as usize])).is_some();
    let recorded = |source: u32| operations.get(source as usize);
    let (earlier, mut steps) = (order.len().saturating_sub(STEPS_MAX), Vec::new());
    let mut state = whole.initial.clone();
    let (mut since, mut allowed) = (allows(&state).then_some(None), None);
    for (place, call) in order.into_iter().enumerate() {
        budget.check().ok()?;
        let source = prefix.calls[call as usize].source;
        state = model.step(&state, &intervals[call as usize].op)?;
        match allows(&state) {
            true => since = since.or(Some(Some(source))),
            false => allowed = since.take().map(|after| (after, source)).or(allowed),
        }
        steps.extend((place >= earlier).then(|| Placed {
            operation: recorded(source),
            state: model.describe_state(&state),
        }));
    }
    Some(LongestOrder {
        earlier,
        steps,
        stuck: recorded(stuck.source),
        allowed: allowed.map(|(after, until)| Allowed {
            after: after.map(recorded),
            until: recorded(until),
        }),
    })
}

#[cfg(test)]
mod tests;
