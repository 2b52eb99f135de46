//! Runs the engines to find the orders of a certificate.

use std::sync::atomic::{AtomicBool, Ordering};

use histories::Operations;

use super::format::PartOrder;
use crate::engines::normalise::{self, Part};
use crate::engines::registers::overwrite;
use crate::engines::repair::repair_order;
use crate::engines::replay::{Replayed, replay};
use crate::engines::witness::{self, Log};
use crate::engines::{registers, search};
use crate::explain::name_of;
use crate::judge::JudgeError;
use crate::limits::{Budget, Cancel, Exhausted, Limits};
use crate::model::{Model, ModelError, Monitored};

/// The first turn of each search for the order of a hard register, and the factor by which turns grow.
const TURN_NODES_PER_MOMENT: u64 = 8;
const TURN_GROWTH: u64 = 4;

/// Why there is no certificate.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CertifyError {
    /// The model cannot interpret an operation or the initial value.
    #[error(transparent)]
    Judge(#[from] JudgeError),
    /// No order was found before a limit was reached.
    #[error("{part}{limit} was reached before an order of its {operations} operations was found")]
    Limit {
        /// The part's name, formatted as a message prefix.
        part: String,
        /// The limit that was reached.
        limit: &'static str,
        /// How many operations the part has.
        operations: usize,
    },
    /// The history is not linearizable.
    #[error("{part}no order explains the operations")]
    NotLinearizable {
        /// The part's name, formatted as a message prefix.
        part: String,
    },
}

impl From<ModelError> for CertifyError {
    fn from(error: ModelError) -> Self {
        CertifyError::Judge(error.into())
    }
}

/// Like [`certify`](super::certify), but takes any model and returns only the orders.
///
/// # Errors
///
/// Fails if the model cannot interpret an operation, a limit is reached, or the history is not
/// linearizable.
pub(crate) fn certify_of<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    limits: &Limits,
    cancel: &Cancel,
) -> Result<Vec<PartOrder>, CertifyError> {
    let parts = normalise::parts(model, operations)?;
    let budget = Budget::new(limits, cancel);
    let log = Log::of(operations);
    // After a failure, no further part is begun.
    let has_failed = AtomicBool::new(false);
    let certify = |part: &Part<M::Op>| {
        (!has_failed.load(Ordering::Relaxed)).then(|| {
            let order = certify_part(model, operations, &log, part, &budget);
            order.inspect_err(|_| has_failed.store(true, Ordering::Relaxed))
        })
    };
    let orders = limits.in_parallel(&parts, |part| part.members.len(), certify);
    orders.into_iter().flatten().collect()
}

fn certify_part<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    log: &Log,
    part: &Part<M::Op>,
    budget: &Budget,
) -> Result<PartOrder, CertifyError> {
    let name = || name_of(part.key.as_ref());
    match order_of_part(model, operations, log, part, budget) {
        Ok(Some(order)) => {
            let index = |&source: &u32| operations.packed(source as usize).invoked.index;
            Ok(PartOrder {
                part: part.key.as_ref().map(ToString::to_string),
                order: order.iter().map(index).collect(),
            })
        }
        Ok(None) => Err(CertifyError::NotLinearizable { part: name() }),
        Err(limit) => Err(CertifyError::Limit {
            part: name(),
            limit: match limit {
                Exhausted::Time => "the time limit",
                Exhausted::Memory => "the memory limit",
                Exhausted::Nodes | Exhausted::Cancelled => "the limit of work",
            },
            operations: part.members.len(),
        }),
    }
}

/// Returns a linearization of the part as indexes into the caller's list, or `None` if none exists.
/// It contains all completed operations, and those with unknown outcomes that it needs.
///
/// Tries the system's log and the register engines first. The order is verified later, so a bug in
/// an engine can at worst cause a certificate to be refused.
fn order_of_part<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    log: &Log,
    part: &Part<M::Op>,
    budget: &Budget,
) -> Result<Option<Vec<u32>>, Exhausted> {
    let source = |member: usize| part.members[member].source;
    if let Ok(order) = witness::order(model, operations, log, part, budget) {
        return Ok(Some(order.into_iter().map(source).collect()));
    }
    order_by_engines(model, part, budget)
}

/// Like [`order_of_part`], without the system's log.
pub(super) fn order_by_engines<M: Model>(
    model: &M,
    part: &Part<M::Op>,
    budget: &Budget,
) -> Result<Option<Vec<u32>>, Exhausted> {
    let source = |member: usize| part.members[member].source;
    budget.check()?;
    let initial = model.initial(part.key.as_ref());
    let history = part.intervals();
    let sources = |order: Vec<u32>| Some(order.iter().map(|&it| source(it as usize)).collect());
    let mut exact = None;
    let order = model.register_view(&initial, &history).and_then(|view| {
        let registers = part.registers(&view);
        match view.allows_more {
            true => repair_order(model, &initial, &history, &registers, budget),
            false => registers::order(exact.insert(registers), budget),
        }
    });
    if let Some(order) = order {
        return Ok(sources(order));
    }
    // Use the order from the model's monitor if replaying it succeeds.
    let is_late = || budget.check().is_err();
    if let Some(Monitored::Ordered(order)) = model.monitor(&initial, &history, &is_late)
        && replay(model, &initial, &history, &order) == Replayed::Explains
    {
        return Ok(Some(order.into_iter().map(source).collect()));
    }
    let problem = part.problem(model, true);
    let source = |call: u32| problem.calls[call as usize].source;
    // As in the check, either search may be the only one that is fast on a hard register.
    let mut nodes = TURN_NODES_PER_MOMENT * (1 + part.moments.len() as u64);
    loop {
        let turn = budget.with_nodes(exact.as_ref().map_or(u64::MAX, |_| nodes).min(budget.nodes));
        let limit = match search::order(&problem, &turn) {
            Ok(order) => return Ok(order.map(|order| order.into_iter().map(source).collect())),
            Err(limit) => limit,
        };
        if let Some(order) = exact.as_ref().and_then(|it| overwrite::order(it, &turn)) {
            return Ok(sources(order));
        }
        // A search that has run out of memory leaves all of it to the other.
        budget.check()?;
        if turn.nodes == budget.nodes {
            return Err(limit);
        }
        nodes = nodes.saturating_mul(TURN_GROWTH);
    }
}

#[cfg(test)]
mod tests {
    use histories::Value;

    use super::*;
    use crate::model::{Interval, NilReads};
    use crate::models::{Register, RegisterOp};
    use crate::testing::chance;

    /// Goal: a register with few values and many open calls, which is hard for the register engines,
    /// gets its order from the general search. Method: allow few nodes and little memory.
    #[test]
    fn a_hard_register_is_ordered_with_little_work() {
        let (mut chance, mut held) = (chance(2), Value::Nil);
        let mut intervals = Vec::from_iter((10..3_000).map(|turn: u64| {
            let (new, is_open) = (Value::Int(chance.below(5) as i64), chance.chance(1, 10));
            let op = match chance.below(10) {
                0..5 => RegisterOp::Read(held.clone()),
                5..7 => RegisterOp::Cas(held.clone(), new.clone()),
                _ => RegisterOp::Write(new.clone()),
            };
            if !matches!(op, RegisterOp::Read(_)) && (!is_open || chance.chance(1, 2)) {
                held = new;
            }
            let begins = 20 * (turn - chance.below(5)) + turn % 10;
            let ends = 20 * (turn + chance.below(5)) + turn % 10 + 10;
            let ends = (!is_open).then_some(ends);
            Interval { op, begins, ends }
        }));
        intervals.sort_by_key(|interval| interval.begins);
        let model = Register::with_cas(Value::Nil, NilReads::Observe);
        let budget = Budget::of_memory(16 << 20).with_nodes(100_000);
        let order = order_by_engines(&model, &Part::of_intervals(None, &intervals), &budget);
        let order = Vec::from_iter(order.unwrap().unwrap().into_iter().map(|it| it as usize));
        assert_eq!(
            replay(&model, &Value::Nil, &intervals, &order),
            Replayed::Explains
        );
    }
}
