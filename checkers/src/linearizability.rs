//! The linearizability check. It splits a history into parts, dispatches each to the engines,
//! combines the results and explains a violation.

use std::str::FromStr;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

use histories::Operations;
use rustc_hash::FxHashSet;

use crate::columns;
use crate::dispatch::{self, Finding};
use crate::erased::Erased;
use crate::explain;
use crate::limits::{Budget, Exhausted};
use crate::models::{InitialError, ModelKind, ModelOptions};
use crate::normalise;
use crate::subject::Subject;
use crate::witness::{self, Log, Witness};
use crate::words::amount;
use crate::{Cancel, Check, Counterexample, Limits, Model, ModelError, weaker};
use words::{NAME, disagreement, name_of};

pub(crate) mod words;

/// How many undecided keys are named.
const UNDECIDED_SHOWN_MAX: usize = 10;
/// The weaker guarantees get what the explanation leaves of the first time, but at least the second.
const AFTER_VERDICT_MS: u64 = 1_800;
const GUARANTEES_MS_MIN: u64 = 360;

/// The result of a linearizability check.
#[derive(Debug, Clone, PartialEq)]
pub struct Judgement {
    /// The verdict, with its reason.
    pub check: Check,
    /// How many operations there were, failed ones included.
    pub operations: u64,
    /// The number of parts (keys) that were checked independently.
    pub keys: u64,
    /// The operations that contradict each other, if any.
    pub counterexample: Option<Counterexample>,
}

/// Why a history cannot be judged by a model.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum JudgeError {
    /// The model cannot interpret an operation.
    #[error(transparent)]
    Model(#[from] ModelError),
    /// The model cannot interpret the initial value.
    #[error(transparent)]
    Initial(#[from] InitialError),
}

/// Checks whether a history is linearizable (Herlihy and Wing, 1990).
///
/// It is if each operation can take effect at one instant between its invocation and its
/// completion, in an order that explains every result.
///
/// `Fail` operations never took effect. `Info` operations may take effect at any time after their
/// invocation, or never. An empty history is linearizable, so use [`crate::assumptions`] to check
/// that a history is meaningful.
///
/// # Errors
///
/// Fails if the model cannot interpret an operation or the initial value.
pub fn linearizability(
    operations: &Operations<'_>,
    options: &ModelOptions,
    limits: &Limits,
    cancel: &Cancel,
) -> Result<Judgement, JudgeError> {
    if let Some(register) = options.plain_register()
        && let Some(parts) = columns::register_parts(operations, &register)
    {
        let model = Erased::new(register.model());
        let subjects = parts.into_iter().map(Subject::Register).collect();
        return Ok(judge(&model, operations, subjects, limits, cancel));
    }
    let model = options.model()?;
    Ok(linearizability_of(&model, operations, limits, cancel)?)
}

/// Checks whether a history is linearizable with respect to any given model.
///
/// # Errors
///
/// Fails if the model cannot interpret an operation.
pub fn linearizability_of<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    limits: &Limits,
    cancel: &Cancel,
) -> Result<Judgement, ModelError> {
    let parts = normalise::parts(model, operations)?;
    let subjects = parts.into_iter().map(Subject::Part).collect();
    Ok(judge(model, operations, subjects, limits, cancel))
}

/// Decides every part and combines the results.
fn judge<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    parts: Vec<Subject<M::Op>>,
    limits: &Limits,
    cancel: &Cancel,
) -> Judgement {
    let begin = Instant::now();
    let budget = Budget::new(limits, cancel);
    let mut decided = decide_all(model, operations, &parts, limits, &budget);
    decided.sort_unstable_by_key(|decided| decided.part);
    let misfit = misfit(&parts, &decided);
    let mut judgement = Judgement {
        check: Check::valid(NAME),
        operations: operations.len() as u64,
        keys: parts.len() as u64,
        counterexample: None,
    };
    let mut violated = decided.iter().filter_map(|decided| match &decided.finding {
        Finding::Violated(violation) => Some((&parts[decided.part], violation)),
        _ => None,
    });
    let disputed = decided.iter().find_map(|decided| match decided.finding {
        Finding::Disagreement(who) => Some((name_of(parts[decided.part].key()), who)),
        _ => None,
    });
    if let Some((key, who)) = disputed {
        judgement.check = disagreement(format!("{key}{who} contradict each other"));
    } else if let Some((part, violation)) = violated.next() {
        let verdict_at = Instant::now();
        let left = limits.after_verdict(begin, limits.time_ms / 10);
        (judgement.check, judgement.counterexample) =
            explain::explain(model, operations, part, violation, &left, cancel);
        if let Some(found) = &mut judgement.counterexample {
            let mut left = limits.after_verdict(begin, 0);
            let own_ms = AFTER_VERDICT_MS.saturating_sub(verdict_at.elapsed().as_millis() as u64);
            left.time_ms = left.time_ms.min(own_ms.max(GUARANTEES_MS_MIN));
            found.guarantees = weaker::guarantees(model, operations, part, &left, cancel);
        }
        // The other violated keys get no counterexample.
        let others = violated.map(|(part, _)| name_of(part.key()) + "not linearizable either");
        judgement.check.details.extend(others);
    } else if let Some(check) = undecided(model.name(), operations, &parts, &decided) {
        judgement.check = check;
    }
    judgement.check.details.extend(misfit);
    judgement
}

/// The result for one part.
struct Decided {
    part: usize,
    finding: Finding,
    /// The result of trying the order of the system's log.
    witness: Witness,
}

/// Decides the parts in parallel, largest first. Stops at the first violation unless `limits.all`
/// is set.
fn decide_all<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    parts: &[Subject<M::Op>],
    limits: &Limits,
    budget: &Budget,
) -> Vec<Decided> {
    let mut order: Vec<usize> = (0..parts.len()).collect();
    order.sort_by_key(|&part| std::cmp::Reverse(parts[part].operations()));
    let alone = parts.len() == 1 && limits.threads != 1;
    let log = Log::of(operations);
    let taken = AtomicUsize::new(0);
    let decided = Mutex::new(Vec::with_capacity(parts.len()));
    let work = || {
        while let Some(&part) = order.get(taken.fetch_add(1, Ordering::Relaxed)) {
            let (finding, witness) = match budget.check() {
                Ok(()) => decide(model, operations, &log, &parts[part], budget, alone),
                Err(limit) => (Finding::Undecided { limit, event: 0 }, Witness::Absent),
            };
            if let Finding::Violated(_) = finding {
                budget.cancel.note_violation();
                if !limits.all {
                    budget.stop();
                }
            }
            if let Ok(mut decided) = decided.lock() {
                decided.push(Decided {
                    part,
                    finding,
                    witness,
                });
            }
        }
    };
    // Use the current thread if there is only one part or the pool cannot be created.
    let pool = (parts.len() > 1).then(|| {
        rayon::ThreadPoolBuilder::new()
            .num_threads(limits.threads)
            .build()
    });
    match pool {
        Some(Ok(pool)) => {
            pool.broadcast(|_| work());
        }
        Some(Err(_)) | None => work(),
    }
    decided.into_inner().unwrap_or_default()
}

/// Decides a part. Tries the order of the system's log first, if recorded, and then the engines.
fn decide<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    log: &Log,
    part: &Subject<M::Op>,
    budget: &Budget,
    alone: bool,
) -> (Finding, Witness) {
    let has_positions = operations.events().log_positions().next().is_some();
    let witness = match has_positions {
        true => witness::of(
            model,
            operations,
            log,
            &part.part(model, operations),
            budget,
        ),
        false => Witness::Absent,
    };
    let finding = match witness {
        Witness::Explains => Finding::Linearizable,
        _ => dispatch::decide(model, operations, part, budget, alone),
    };
    (finding, witness)
}

/// Returns a note about parts where the log order did not fit but no violation was found.
fn misfit<Op: Clone + Eq + std::hash::Hash>(
    parts: &[Subject<Op>],
    decided: &[Decided],
) -> Option<String> {
    let mut misfits = decided.iter().filter(|decided| {
        let is_violated = matches!(decided.finding, Finding::Violated(_));
        decided.witness == Witness::DoesNotFit && !is_violated
    });
    let first = name_of(parts[misfits.next()?.part].key());
    let keys = match misfits.count() {
        0 => String::new(),
        more => format!(", nor for {}", amount(more as u64, "other key")),
    };
    Some(format!(
        "{first}no order was found from the positions in the system's log{keys}; judged without them"
    ))
}

/// Returns an `Unknown` check if any part is undecided or its result is missing.
fn undecided<Op: Clone + Eq + std::hash::Hash>(
    model: &str,
    operations: &Operations<'_>,
    parts: &[Subject<Op>],
    decided: &[Decided],
) -> Option<Check> {
    let stuck: Vec<(usize, Exhausted, usize)> = decided
        .iter()
        .filter_map(|decided| match decided.finding {
            Finding::Undecided { limit, event } => Some((decided.part, limit, event)),
            _ => None,
        })
        .collect();
    let lost = parts.len() - decided.len();
    if stuck.is_empty() && lost == 0 {
        return None;
    }
    let details = stuck
        .iter()
        .take(UNDECIDED_SHOWN_MAX)
        .map(|&(part, _, event)| progress(operations, &parts[part], event))
        .collect();
    let unknown = stuck.len() + lost;
    let of = match parts.len() {
        1 => String::new(),
        keys => format!(" with {unknown} of {keys} keys undecided"),
    };
    let limit = stuck
        .first()
        .map_or(Exhausted::Cancelled, |(_, limit, _)| *limit);
    // An unfinished search may need many times more time or memory, so suggest easier input too.
    let easier = ModelKind::from_str(model).ok().map(ModelKind::is_easy_with);
    let easier = easier.unwrap_or("fewer clients at once and fewer unknown outcomes");
    let (reason, hint) = match limit {
        Exhausted::Time => (
            format!("the time limit was reached{of}"),
            format!("try a longer --check-time, or record a history with {easier}"),
        ),
        Exhausted::Memory => (
            format!("the memory limit was reached{of}"),
            format!("try a higher --check-memory, or record a history with {easier}"),
        ),
        Exhausted::Nodes | Exhausted::Cancelled => (
            format!("the check was cancelled{of}"),
            "check the recorded history again".to_owned(),
        ),
    };
    Some(
        Check::unknown(NAME, reason)
            .with_hint(hint)
            .with_details(details),
    )
}

/// Describes how far the search of one part got.
fn progress<Op: Clone + Eq + std::hash::Hash>(
    operations: &Operations<'_>,
    part: &Subject<Op>,
    event: usize,
) -> String {
    let key = name_of(part.key());
    let total = part.operations();
    let (before, after) = part.moments().split_at(event.min(part.moments().len()));
    if before.is_empty() {
        return format!("{key}not begun ({})", amount(total as u64, "operation"));
    }
    let returned = before.iter().filter(|moment| *moment & 1 == 1).count();
    let begun: FxHashSet<u32> = before.iter().map(|moment| moment >> 1).collect();
    let returns = after.iter().filter(|moment| *moment & 1 == 1);
    let under_way = returns
        .filter(|moment| begun.contains(&(*moment >> 1)))
        .count();
    let unknown = before.len() - 2 * returned - under_way;
    let stuck = after.first().map(|moment| {
        let source = part.source(moment >> 1);
        let operation = operations.packed(source as usize);
        format!(
            "; stuck where operation {} of process {} {}, with {under_way} under way and {unknown} of \
             unknown outcome",
            operation.invoked.index,
            operation.process,
            if moment & 1 == 1 { "ends" } else { "begins" },
        )
    });
    format!(
        "{key}linearizable as far as {returned} of {total} operations have ended{}",
        stuck.unwrap_or_default()
    )
}

#[cfg(test)]
mod tests;
