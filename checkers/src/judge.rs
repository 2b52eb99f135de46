//! The linearizability check. It splits a history into parts, dispatches each to the engines,
//! combines the results and explains a violation.

mod parts;

use std::hash::Hash;
use std::time::Instant;

use basics::Named;
use histories::{Operations, Value};
use rustc_hash::FxHashSet;

use crate::engines::dispatch::{Conclusion, Violation};
use crate::engines::replay::{Replayed, replay};
use crate::engines::subject::Subject;
use crate::engines::witness::LogOrder;
use crate::engines::{columns, elements, normalise};
use crate::explain::{self, CUT_SHORT, NAME, disagreement, name_of, weaker};
use crate::limits::{Budget, Cancel, Exhausted, Limits};
use crate::model::erased::Erased;
use crate::model::{Model, ModelError, Proposal};
use crate::models::FEWER_CLIENTS;
use crate::models::{InitialError, ModelKind, ModelOptions};
use crate::results::{Check, Counterexample, Verdict};
use crate::words::amount;
use parts::{Decided, decide_all};

/// How many undecided keys are named.
const UNDECIDED_SHOWN_MAX: usize = 10;
/// The weaker guarantees get what the explanation leaves of the first time, but at least the second.
const AFTER_VERDICT_MS: u64 = 1_800;
const GUARANTEES_MS_MIN: u64 = 360;
/// However quick the verdict was, a refinement of the counterexample and the weaker guarantees get
/// this many steps. A plain register's are cheaper, so it gets more.
const EXPLANATION_STEPS_MIN: u64 = 50_000;
const GUARANTEES_STEPS_MIN: u64 = 10_000;
const REGISTER_GUARANTEES_STEPS_MIN: u64 = 50_000;
/// Each step of an external model takes a round trip for every process.
const EXTERNAL_GUARANTEES_STEPS_MIN: u64 = 200;
/// The register engines get through this many operations or nodes in the time of one step.
const REGISTER_WORK_PER_STEP: u64 = 16;

/// The result of a linearizability check.
#[derive(Debug, Clone, PartialEq)]
#[non_exhaustive]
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

impl From<JudgeError> for basics::Error {
    fn from(error: JudgeError) -> Self {
        match error {
            JudgeError::Model(error) => error.into(),
            JudgeError::Initial(error) => error.into(),
        }
    }
}

/// Checks whether a history is linearizable (Herlihy and Wing, 1990).
///
/// It is if each operation can take effect at one instant between its invocation and its
/// completion, in an order that explains every result.
///
/// `Fail` operations never took effect. `Info` operations may take effect at any time after their
/// invocation, or never. An empty history is linearizable, so use [`crate::analyses::assumptions`] to check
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
        let model = Erased::new(register);
        let subjects = parts.into_iter().map(Subject::Register).collect();
        return Ok(judge(&model, operations, subjects, limits, cancel));
    }
    let begin = Instant::now();
    let (model, sieved) = match (options.kind, &options.initial) {
        (ModelKind::Set, None) => (options.model_of(operations)?, elements::sieve(operations)),
        (ModelKind::KvAll, _) => {
            let model = options.kv_all(operations)?;
            let sieved = model.sieve(operations, limits, &Budget::new(limits, cancel));
            (Erased::new(model), sieved)
        }
        _ => (options.model_of(operations)?, None),
    };
    let limits = &Limits {
        time_ms: (limits.time_ms).saturating_sub(begin.elapsed().as_millis() as u64),
        ..*limits
    };
    let mut judgement = match sieved {
        Some(sieved) => {
            let parts = normalise::parts_among(&model, operations, &mut sieved.left.into_iter())?;
            let subjects = parts.into_iter().map(Subject::Part).collect();
            let mut judgement = judge(&model, operations, subjects, limits, cancel);
            judgement.keys += sieved.decided;
            judgement
        }
        None => linearizability_of(&model, operations, limits, cancel)?,
    };
    if judgement.check.verdict == Verdict::Valid
        && options.has_leases(operations)
        && let Some(leases) = options.leases.in_history(operations).without_expiry()
    {
        let strict = ModelOptions {
            leases,
            ..options.clone()
        }
        .model_of(operations)?;
        if linearizability_of(&strict, operations, limits, cancel)?
            .check
            .verdict
            != Verdict::Valid
        {
            let why =
                "a lease has expired, and the history has no times that say whether it was due";
            judgement.check =
                Check::unknown(NAME, why).with_hint("record each event's time in nanoseconds");
        }
    }
    Ok(judgement)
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

/// Like [`linearizability_of`], but without compiling the checker once more for this model.
pub fn linearizability_of_erased<M: Model + 'static>(
    model: M,
    operations: &Operations<'_>,
    limits: &Limits,
    cancel: &Cancel,
) -> Result<Judgement, ModelError> {
    #[inline(never)]
    fn compiled_here(
        model: &Erased,
        operations: &Operations<'_>,
        limits: &Limits,
        cancel: &Cancel,
    ) -> Result<Judgement, ModelError> {
        linearizability_of(model, operations, limits, cancel)
    }
    compiled_here(&Erased::new(model), operations, limits, cancel)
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
    let decided = decide_all(model, operations, &parts, limits, &budget);
    let mut judgement = Judgement {
        check: Check::valid(NAME),
        operations: operations.len() as u64,
        keys: parts.len() as u64,
        counterexample: None,
    };
    let mut violated = decided
        .iter()
        .filter_map(|decided| match &decided.conclusion {
            Conclusion::Violated(violation) => Some((decided.part, violation)),
            _ => None,
        });
    let disputed = decided.iter().find_map(|decided| match decided.conclusion {
        Conclusion::Disagreement(who) => Some((name_of(decided.part.key()), who)),
        _ => None,
    });
    if let Some((key, who)) = disputed {
        judgement.check = disagreement(format!("{key}{who} contradict each other"));
    } else if let (Some(why), Some((part, _))) = (model.is_inexact(), violated.clone().next()) {
        judgement.check = Check::unknown(
            NAME,
            format!("{}no order was found, but {why}", name_of(part.key())),
        );
    } else if let Some((part, violation)) = violated.next() {
        let verdict_at = Instant::now();
        // The counterexample and the guarantees share the steps that the verdict took.
        let steps = steps_of_verdict(operations, part, violation) / 2;
        let share = |left: &Limits, least: u64| match limits.all {
            true => Budget::new(left, cancel),
            false => Budget::new(left, cancel).allowing(steps.max(least)),
        };
        let left = limits.after_verdict(begin, limits.time_ms / 10);
        let budget = share(&left, EXPLANATION_STEPS_MIN);
        (judgement.check, judgement.counterexample) =
            explain::explain(model, operations, part, violation, &budget);
        if let Some(found) = &mut judgement.counterexample {
            if budget.has_cut() {
                let details = &mut judgement.check.details;
                details.push(format!("the explanation was {CUT_SHORT}"));
            }
            let mut left = limits.after_verdict(begin, 0);
            let own_ms = AFTER_VERDICT_MS.saturating_sub(verdict_at.elapsed().as_millis() as u64);
            left.time_ms = left.time_ms.min(own_ms.max(GUARANTEES_MS_MIN));
            let budget = match part {
                Subject::Register(_) => share(&left, REGISTER_GUARANTEES_STEPS_MIN),
                Subject::Part(_) if model.is_external() && !limits.all => {
                    let steps = EXTERNAL_GUARANTEES_STEPS_MIN.max(part.operations() as u64);
                    Budget::new(&left, cancel).allowing(steps)
                }
                Subject::Part(_) => share(&left, GUARANTEES_STEPS_MIN),
            };
            found.guarantees = weaker::guarantees(model, operations, part, &budget);
        }
        // The other violated keys get no counterexample.
        let others = violated
            .filter(|_| limits.all)
            .map(|(part, _)| name_of(part.key()) + "not linearizable either");
        judgement.check.details.extend(others);
    } else if let Some(check) = undecided(model.name(), operations, &decided) {
        judgement.check = check;
    }
    judgement.check.details.extend(misfit(&decided));
    judgement
}

/// Estimates the steps that it took to find a violation. Every operation was parsed and decided.
fn steps_of_verdict<Op>(
    operations: &Operations<'_>,
    part: &Subject<Op>,
    violation: &Violation,
) -> u64 {
    let operations = operations.len() as u64;
    match part {
        Subject::Register(_) => (operations + violation.nodes) / REGISTER_WORK_PER_STEP,
        Subject::Part(_) => 2 * operations + violation.nodes,
    }
}

/// Returns a note about parts where the log order did not fit but no violation was found.
fn misfit<Op: Clone + Eq + std::hash::Hash>(decided: &[Decided<'_, Op>]) -> Option<String> {
    let mut misfits = decided.iter().filter(|decided| {
        let is_violated = matches!(decided.conclusion, Conclusion::Violated(_));
        decided.witness == LogOrder::DoesNotFit && !is_violated
    });
    let first = name_of(misfits.next()?.part.key());
    let keys = match misfits.count() {
        0 => String::new(),
        more => format!(", nor for {}", amount(more as u64, "other key")),
    };
    Some(format!(
        "{first}no order was found from the positions in the system's log{keys}; checked without \
         them"
    ))
}

/// Returns an `Unknown` check if any part is undecided.
fn undecided<Op: Clone + Eq + std::hash::Hash>(
    model: &str,
    operations: &Operations<'_>,
    decided: &[Decided<'_, Op>],
) -> Option<Check> {
    let stuck = decided
        .iter()
        .filter_map(|decided| match decided.conclusion {
            Conclusion::Undecided { limit, event } => Some((decided.part, limit, event)),
            _ => None,
        });
    let (_, limit, _) = stuck.clone().next()?;
    let shown = stuck.clone().take(UNDECIDED_SHOWN_MAX);
    let details = shown.map(|(part, _, event)| progress(operations, part, event));
    let of = match decided.len() {
        1 => String::new(),
        keys => format!(" with {} of {keys} keys undecided", stuck.count()),
    };
    // An unfinished search may need many times more time or memory, so suggest easier input too.
    let easier = ModelKind::named(model).map_or(FEWER_CLIENTS, |it| it.descriptor().easier);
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
    let check = Check::unknown(NAME, reason).with_hint(hint);
    Some(check.with_details(details.collect()))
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
            operations.events().client(operation.process),
            if moment & 1 == 1 { "ends" } else { "begins" },
        )
    });
    format!(
        "{key}linearizable as far as {returned} of {total} operations have ended{}",
        stuck.unwrap_or_default()
    )
}

/// What the proposals are good for. A wrong one only costs time.
struct Proposals<'p, Op> {
    /// The keys of the parts whose proposed order is a linearization.
    pub explained: FxHashSet<Option<&'p Value>>,
    /// A part that is said to have none.
    pub suspect: Option<&'p Subject<Op>>,
}

impl<'p, Op: Clone + Eq + Hash> Proposals<'p, Op> {
    pub(crate) fn of<M: Model<Op = Op>>(model: &M, subjects: &'p [Subject<Op>]) -> Self {
        let (mut explained, mut suspect) = (FxHashSet::default(), None);
        let histories = Vec::from_iter(subjects.iter().map_while(|subject| match subject {
            Subject::Part(part) if model.is_external() => Some(part.intervals()),
            _ => None,
        }));
        let proposals = model.propose(&histories);
        for ((subject, history), proposal) in subjects.iter().zip(&histories).zip(proposals) {
            match proposal {
                Proposal::Order(order) => {
                    let initial = model.initial(subject.key());
                    if replay(model, &initial, history, &order) == Replayed::Explains {
                        explained.insert(subject.key());
                    }
                }
                Proposal::Refuted => suspect = suspect.or(Some(subject)),
                Proposal::Undecided => {}
            }
        }
        Proposals { explained, suspect }
    }
}

#[cfg(test)]
mod tests;
