//! Checks that a history could reveal a bug. An empty, idle or undisturbed run is never valid.

mod answers;
mod silence;

use histories::{FaultSpan, Operation, Operations, Outcome, RunInfo, Value};
use rustc_hash::FxHashMap;

use crate::Check;
use crate::words::amount;
use answers::Answers;

const NAME: &str = "assumptions";

/// The contention between clients that a history must have.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Contention {
    /// Two clients had concurrent operations on one key, including an update.
    #[default]
    Together,
    /// Two clients had operations on one key, including an update. Single-client runs are exempt.
    ///
    /// This suits runs with few operations per second, where operations rarely overlap but each
    /// client still observes the earlier operations of the others.
    InTurn,
}

/// Checks that the history could have shown a violation.
///
/// Every history needs an acknowledged operation. A history recorded by Whitewater (`run` is
/// `Some`) must also meet these conditions:
///
/// - An update was acknowledged.
/// - Each frequently tried kind of operation was acknowledged at least once, and at most 90% of its
///   outcomes are unknown.
/// - At least 100 operations, or a tenth of all, were acknowledged.
/// - Reads returned some data.
/// - Clients contended for a key as `contention` requires.
/// - For each scheduled kind of fault, evidence shows that one took effect during an operation. A
///   kind that had no chance to act, such as a full disk on which no file grew, is only mentioned.
///
/// Histories from other tools have no fault information, so these conditions do not apply to them.
pub fn assumptions(
    operations: &Operations<'_>,
    faults: &[FaultSpan],
    run: Option<&RunInfo>,
    contention: Contention,
) -> Check {
    if operations.is_empty() {
        return Check::unknown(NAME, "the history has no operations");
    }
    let is_ok = |number: &usize| operations.outcome(*number).0 == Outcome::Ok;
    let mut acknowledged = (0..operations.len()).filter(is_ok);
    if acknowledged.next().is_none() {
        let reason = match operations.len() {
            1 => "the only operation was not acknowledged".to_owned(),
            count => format!("none of the {count} operations was acknowledged"),
        };
        return Check::unknown(NAME, reason);
    }
    let answers = Answers::new(operations);
    let mut details: Vec<String> = answers.lines().collect();
    let Some(run) = run else {
        return Check::valid(NAME).with_details(details);
    };
    let mut problems = answers.problems();
    if !operations
        .iter()
        .filter(|operation| operation.outcome == Outcome::Ok)
        .any(|operation| is_effective_update(&operation))
    {
        let count = 1 + acknowledged.count() as u64;
        problems.push(format!(
            "no update among {}",
            amount(count, "acknowledged operation")
        ));
    }
    let uncontended = match contention {
        Contention::Together if !is_contended(operations) => {
            Some("no two processes had concurrent operations on one key that included an update")
        }
        Contention::InTurn if run.clients > 1 && !is_shared(operations) => {
            Some("no two processes had operations on one key that included an update")
        }
        _ => None,
    };
    problems.extend(uncontended.map(str::to_owned));
    problems.extend(
        run.faults
            .iter()
            .filter_map(|kind| missing(kind, faults, operations)),
    );
    details.extend(silence::longest(operations, faults));
    problems.extend(faults.iter().filter_map(never_begun));
    details.extend(faults.iter().filter_map(without_effect));
    match problems.is_empty() {
        true => Check::valid(NAME),
        false => Check::unknown(NAME, problems.join("; ")).with_hint(
            "a longer run, fewer keys or more clients give the system more chances to fail",
        ),
    }
    .with_details(details)
}

/// Returns why a scheduled kind of fault was not exercised, or `None` if it counts as exercised.
fn missing(kind: &str, faults: &[FaultSpan], operations: &Operations<'_>) -> Option<String> {
    let of_kind: Vec<&FaultSpan> = faults.iter().filter(|span| &*span.kind == kind).collect();
    let injected: Vec<&FaultSpan> = of_kind
        .iter()
        .copied()
        .filter(|span| span.inject.is_some())
        .collect();
    let effective: Vec<&FaultSpan> = injected
        .iter()
        .copied()
        .filter(|span| span.effective == Some(true))
        .collect();
    if of_kind.is_empty() {
        Some(format!("the fault {kind} was scheduled but never happened"))
    } else if injected.is_empty() {
        Some(format!(
            "the fault {kind} was tried {} and never injected",
            amount(of_kind.len() as u64, "time")
        ))
    } else if effective.is_empty() && injected.iter().all(|span| was_idle(span)) {
        None
    } else if effective.is_empty() {
        Some(format!(
            "the fault {kind} was injected {} and nothing shows that it had an effect",
            amount(injected.len() as u64, "time")
        ))
    } else if !effective.iter().any(|span| overlaps_any(span, operations)) {
        Some(format!(
            "the fault {kind} was in force only while no operation was under way"
        ))
    } else {
        None
    }
}

/// Returns whether the evidence from every node says that the fault had no chance to act.
fn was_idle(span: &FaultSpan) -> bool {
    match &span.heal_evidence {
        Value::Map(nodes) => nodes
            .iter()
            .all(|(_, evidence)| evidence.get("idle").is_some()),
        _ => false,
    }
}

fn overlaps_any(span: &FaultSpan, operations: &Operations<'_>) -> bool {
    let Some(inject) = span.inject else {
        return false;
    };
    operations.iter().any(|operation| {
        span.heal
            .is_none_or(|heal| operation.invoked.index < heal.index)
            && operation
                .ended
                .is_none_or(|ended| inject.index < ended.index)
    })
}

/// Describes a fault whose trigger condition never occurred.
fn never_begun(span: &FaultSpan) -> Option<String> {
    match (&span.begin, &span.error) {
        (None, Some((_, why))) => Some(format!(
            "fault {} ({}) never began: {}",
            span.id,
            span.kind,
            errors(why)
        )),
        _ => None,
    }
}

/// Formats the errors listed in an event's evidence.
fn errors(evidence: &Value) -> String {
    let listed = evidence
        .get("errors")
        .and_then(Value::as_list)
        .unwrap_or(&[]);
    let texts: Vec<&str> = listed.iter().filter_map(Value::as_text).collect();
    match texts.is_empty() {
        true => evidence.to_string(),
        false => texts.join("; "),
    }
}

/// Describes a fault that failed or had no effect.
fn without_effect(span: &FaultSpan) -> Option<String> {
    if never_begun(span).is_some() {
        return None;
    }
    let targets: Vec<&str> = span.targets.iter().map(|target| &**target).collect();
    let name = format!(
        "fault {} ({} on {})",
        span.id,
        span.kind,
        targets.join(", ")
    );
    if let Some((_, why)) = &span.error {
        Some(format!("{name} failed: {}", errors(why)))
    } else if let (Some(false), Some(why)) = (span.effective, cause(&span.inject_evidence)) {
        Some(format!("{name} had no effect: {why}"))
    } else if span.effective == Some(false) {
        let evidence = if span.heal_evidence.is_nil() {
            &span.inject_evidence
        } else {
            &span.heal_evidence
        };
        Some(format!("{name} had no effect: {evidence}"))
    } else {
        None
    }
}

/// Returns the first error in the per-node evidence of a fault.
fn cause(evidence: &Value) -> Option<&str> {
    let Value::Map(nodes) = evidence else {
        return None;
    };
    let mut causes = nodes
        .iter()
        .filter_map(|(_, node)| node.get("error")?.as_text());
    causes.next()
}

/// Returns whether an update overlapped another process's operation on the same key.
///
/// An operation with an unknown outcome counts only until its client gave up.
fn is_contended(operations: &Operations<'_>) -> bool {
    // For each key, the operation and the update that complete last among those seen so far.
    let mut latest: FxHashMap<Option<Value>, [Option<Span>; 2]> = FxHashMap::default();
    for operation in operations.iter() {
        if operation.outcome == Outcome::Fail {
            continue;
        }
        let updates = is_update(&operation);
        let end = operation.ended.map_or(u64::MAX, |ended| ended.index);
        let span = (operation.process, end);
        let [any, update] = latest.entry(operation.key).or_default();
        let rival = if updates { *any } else { *update };
        if rival.is_some_and(|(process, end)| {
            process != operation.process && end > operation.invoked.index
        }) {
            return true;
        }
        if any.is_none_or(|(_, held)| held < end) {
            *any = Some(span);
        }
        if updates && update.is_none_or(|(_, held)| held < end) {
            *update = Some(span);
        }
    }
    false
}

/// Returns whether two processes used the same key, with at least one update.
fn is_shared(operations: &Operations<'_>) -> bool {
    // For each key: the first process, whether another used it, and whether it was updated.
    let mut seen: FxHashMap<Option<Value>, (u64, bool, bool)> = FxHashMap::default();
    operations.iter().any(|operation| {
        let updates = is_update(&operation);
        let (process, is_shared, is_updated) =
            seen.entry(operation.key)
                .or_insert((operation.process, false, false));
        *is_shared |= *process != operation.process;
        *is_updated |= updates;
        *is_shared && *is_updated
    })
}

/// A process, and the index at which its operation ended.
type Span = (u64, u64);

/// Returns whether the operation can change state, going by the names that all models share.
fn is_update(operation: &Operation) -> bool {
    match &*operation.f {
        "read" | "get" | "contains" | "leader" | "watch" => false,
        "txn" => operation.input.as_list().is_none_or(|steps| {
            steps.iter().any(|step| {
                let f = step
                    .as_list()
                    .and_then(|step| step.first())
                    .and_then(Value::as_text);
                !matches!(f, Some("read" | "r"))
            })
        }),
        _ => true,
    }
}

/// Returns whether an acknowledged operation changed state. A cas that returned false did not.
fn is_effective_update(operation: &Operation) -> bool {
    is_update(operation) && operation.output != Value::Bool(false)
}

#[cfg(test)]
mod tests;
