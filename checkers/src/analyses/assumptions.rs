//! Checks that a history could reveal a bug. An empty, idle or undisturbed run is never valid.

mod answers;

use std::collections::BTreeSet;
use std::sync::LazyLock;

use histories::{FaultSpan, Operation, Operations, Outcome, Point, RunInfo, Value};
use rustc_hash::FxHashMap;

use super::Analysis;
use super::notes::{self, Evidence, Failure};
use crate::models::ModelKind;
use crate::results::Check;
use crate::words::amount;

/// Shorter gaps are not reported.
const NS_MIN: u64 = 1_000_000_000;

const NAME: &str = "assumptions";

/// These faults count as healed once the new process exists, which can be within a millisecond.
const CRASHES: [&str; 2] = ["kill", "power-loss"];
/// For this long after that, an operation still meets a recovering cluster.
const RESTART_NS: u64 = 1_000_000_000;

/// So many faults without an effect are described. A run of `rounds` has dozens.
const VOID_SHOWN_MAX: usize = 8;

/// The reads of all models and analyses. A history does not say which of them it is meant for.
static READS: LazyLock<Vec<&str>> = LazyLock::new(|| {
    let of_models = ModelKind::ALL.iter().flat_map(|it| it.descriptor().reads);
    let of_analyses = Analysis::ALL.iter().flat_map(|it| it.descriptor().reads);
    Vec::from_iter(BTreeSet::from_iter(of_models.chain(of_analyses).copied()))
});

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
    let names = answers::by_name(operations);
    let acknowledged: u64 = names.iter().map(|named| named.acknowledged).sum();
    if acknowledged == 0 {
        let reason = match operations.len() {
            1 => "the only operation was not acknowledged".to_owned(),
            count => format!("none of the {count} operations was acknowledged"),
        };
        return Check::unknown(NAME, reason);
    }
    let mut details: Vec<String> = names.iter().map(answers::Named::line).collect();
    let Some(run) = run else {
        return Check::valid(NAME).with_details(details);
    };
    let mut problems = answers::problems(&names, operations);
    if !has_update(operations) {
        let all = amount(acknowledged, "acknowledged operation");
        problems.push(format!("no update among {all}"));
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
    for kind in &run.faults {
        problems.extend(missing(kind, faults, operations));
    }
    let silence = longest(operations, faults);
    let silence_at = silence.is_some().then_some(details.len());
    details.extend(silence);
    let mut void = Vec::new();
    for span in faults {
        let (id, kind) = (span.id, &span.kind);
        // A fault that never began waited for a condition that never occurred.
        if let (None, Some((_, why))) = (span.begin, &span.error) {
            problems.push(format!("fault {id} ({kind}) never began: {}", errors(why)));
        } else {
            void.extend(without_effect(span).map(|text| (span.error.is_none(), text)));
        }
    }
    if void.len() > VOID_SHOWN_MAX {
        // Those that failed matter more.
        void.sort_by_key(|(has_not_failed, _)| *has_not_failed);
    }
    let more = void.len().saturating_sub(VOID_SHOWN_MAX) as u64;
    details.extend(void.into_iter().take(VOID_SHOWN_MAX).map(|(_, text)| text));
    details.extend((more > 0).then(|| {
        format!(
            "{} failed or had no effect; the history has them",
            amount(more, "more fault")
        )
    }));
    let check = match problems.is_empty() {
        true => Check::valid(NAME),
        false => Check::unknown(NAME, problems.join("; ")).with_hint(
            "a longer run, fewer keys or more clients give the system more chances to fail",
        ),
    };
    Check {
        details,
        silence_at,
        ..check
    }
}

/// Returns whether an update took effect.
pub fn has_update(operations: &Operations<'_>) -> bool {
    operations.iter().any(|one| is_effective_update(&one))
}

/// Returns why a scheduled kind of fault was not exercised, or `None` if it counts as exercised.
fn missing(kind: &str, faults: &[FaultSpan], operations: &Operations<'_>) -> Option<String> {
    let of_kind = || faults.iter().filter(|span| &*span.kind == kind);
    let injected = || of_kind().filter(|span| span.inject.is_some());
    let effective = || injected().filter(|span| span.effective == Some(true));
    let times = |count: usize| amount(count as u64, "time");
    let was_felt = |span| operations.iter().any(|one| overlaps(span, &one));
    let why = match (of_kind().count(), injected().count(), effective().count()) {
        (0, ..) => "was scheduled but never happened".to_owned(),
        (tried, 0, _) => format!("was tried {} and never injected", times(tried)),
        (_, _, 0) if injected().all(was_idle) => return None,
        (_, count, 0) => format!(
            "was injected {} and nothing shows that it had an effect",
            times(count)
        ),
        _ if effective().any(was_felt) => return None,
        _ => "was in force only while no operation was under way".to_owned(),
    };
    Some(format!("the fault {kind} {why}"))
}

/// Returns whether the evidence from every node says that the fault had no chance to act.
fn was_idle(span: &FaultSpan) -> bool {
    let is_idle = |(_, node): &(Value, Value)| of_node(node).idle.is_some();
    matches!(&span.heal_evidence, Value::Map(nodes) if nodes.iter().all(is_idle))
}

fn of_node(evidence: &Value) -> Evidence {
    notes::read(evidence).unwrap_or_default()
}

fn overlaps(span: &FaultSpan, operation: &Operation) -> bool {
    let index = |point: Option<Point>| point.map_or(u64::MAX, |point| point.index);
    let meets_restart = CRASHES.contains(&&*span.kind)
        && (span.heal).is_some_and(|heal| {
            operation.invoked.time_ns < heal.time_ns.saturating_add(RESTART_NS)
        });
    // No operation can meet the first start. All of them rest on it.
    let is_of_first_start = span.parameters.get("first_start") == Some(&Value::Bool(true));
    (operation.invoked.index < index(span.heal) || meets_restart || is_of_first_start)
        && index(span.acts_from()) < index(operation.ended)
}

/// Formats the errors listed in an event's evidence.
fn errors(evidence: &Value) -> String {
    match notes::read(evidence) {
        Some(Failure { errors }) if !errors.is_empty() => errors.join("; "),
        _ => in_words(evidence),
    }
}

/// Says `n1 (0 hits)` for the evidence `{"n1" {"hits" 0}}`.
fn in_words(evidence: &Value) -> String {
    let entry = |(name, value): &(Value, Value)| {
        let name = in_words(name);
        match value {
            Value::List(pids) if name == "gone" && pids.is_empty() => "no process ran".to_owned(),
            Value::Map(_) | Value::List(_) => format!("{name} ({})", in_words(value)),
            Value::Int(count) if name == "hits" => format!("{count} hits"),
            _ => format!("{name}: {}", in_words(value)),
        }
    };
    match evidence {
        Value::Map(entries) if !entries.is_empty() => {
            Vec::from_iter(entries.iter().map(entry)).join(", ")
        }
        Value::List(values) if !values.is_empty() => {
            Vec::from_iter(values.iter().map(in_words)).join(", ")
        }
        Value::Text(text) => text.to_string(),
        Value::Int(number) => number.to_string(),
        Value::Bool(truth) => if *truth { "yes" } else { "no" }.to_owned(),
        _ => "nothing recorded".to_owned(),
    }
}

/// Describes a fault that failed or had no effect.
fn without_effect(span: &FaultSpan) -> Option<String> {
    let what = match (&span.error, cause(&span.inject_evidence)) {
        (Some((_, why)), _) => format!("failed: {}", errors(why)),
        _ if span.effective != Some(false) => return None,
        (_, Some(why)) => format!("had no effect: {why}"),
        _ if &*span.kind == "power-loss" => {
            "had no effect: nothing unsynced was lost, so it was only a kill".to_owned()
        }
        _ if span.heal_evidence.is_nil() || is_restart(&span.heal_evidence) => {
            format!("had no effect: {}", in_words(&span.inject_evidence))
        }
        _ => format!("had no effect: {}", in_words(&span.heal_evidence)),
    };
    let (id, kind, targets) = (span.id, &span.kind, span.targets.join(", "));
    Some(format!("fault {id} ({kind} on {targets}) {what}"))
}

/// Returns whether the evidence has only each node's new process, or why it has none yet.
fn is_restart(evidence: &Value) -> bool {
    let has_no_more = |(_, node): &(Value, Value)| match node {
        Value::Map(fields) => fields.len() == 1 && node.get("init").is_some(),
        other => other.as_text().is_some(),
    };
    matches!(evidence, Value::Map(nodes) if nodes.iter().all(has_no_more))
}

/// Returns the first error in the per-node evidence of a fault.
fn cause(evidence: &Value) -> Option<String> {
    let Value::Map(nodes) = evidence else {
        return None;
    };
    nodes.iter().find_map(|(_, node)| of_node(node).error)
}

/// Returns whether an update overlapped another process's operation on the same key.
///
/// An operation with an unknown outcome counts only until its client gave up.
fn is_contended(operations: &Operations<'_>) -> bool {
    // For each key, the end and the process of the operation, and of the update, that complete
    // last among those seen so far.
    let mut latest: FxHashMap<Option<Value>, [(u64, u64); 2]> = FxHashMap::default();
    for operation in operations.iter().filter(|one| one.outcome != Outcome::Fail) {
        let updates = is_update(&operation);
        let [any, update] = latest.entry(operation.key).or_default();
        let (end, process) = if updates { *any } else { *update };
        if process != operation.process && end > operation.invoked.index {
            return true;
        }
        let end = operation.ended.map_or(u64::MAX, |ended| ended.index);
        *any = (end, operation.process).max(*any);
        if updates {
            *update = (end, operation.process).max(*update);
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

/// Returns whether the operation can change state, going by the names that all models share.
fn is_update(operation: &Operation) -> bool {
    let reads = |step: &Value| {
        let f = step.as_list().and_then(<[_]>::first);
        matches!(f.and_then(Value::as_text), Some("read" | "r"))
    };
    match (&*operation.f, operation.input.as_list()) {
        ("txn", Some(steps)) => !steps.iter().all(reads),
        (f, _) => !READS.contains(&f),
    }
}

/// Returns whether an acknowledged operation changed state. A cas that returned false did not.
fn is_effective_update(op: &Operation) -> bool {
    op.outcome == Outcome::Ok && is_update(op) && op.output != Value::Bool(false)
}

/// Describes the longest gap between acknowledgements while clients were active, and the faults
/// in force during it. Returns `None` if the gap is short.
fn longest(operations: &Operations<'_>, faults: &[FaultSpan]) -> Option<String> {
    let begins = (0..operations.len()).map(|number| operations.span(number).1.time_ns);
    let acknowledged = (0..operations.len()).filter(|it| operations.outcome(*it).0 == Outcome::Ok);
    let ends = acknowledged.filter_map(|number| operations.span(number).2);
    let mut times: Vec<u64> = ends.map(|ended| ended.time_ns).collect();
    times.extend([begins.clone().min()?, begins.max()?]);
    times.sort_unstable();
    // A gap begins only when some client waits. Clients rest before the final reads, for example.
    let mut spans = (0..operations.len())
        .map(|number| operations.span(number))
        .peekable();
    let long = times.windows(2).filter(|pair| pair[1] - pair[0] >= NS_MIN);
    let gaps = long.filter_map(|pair| {
        while spans
            .next_if(|it| it.2.is_some_and(|end| end.time_ns <= pair[0]))
            .is_some()
        {}
        let from = spans.peek()?.1.time_ns.max(pair[0]);
        Some((pair[1].saturating_sub(from), from))
    });
    let (length, from) = gaps.max_by_key(|(length, from)| (*length, std::cmp::Reverse(*from)))?;
    if length < NS_MIN {
        return None;
    }
    let in_force = faults.iter().filter(|fault| {
        fault.inject.is_some_and(|it| it.time_ns < from + length)
            && fault.heal.is_none_or(|it| it.time_ns >= from)
    });
    let kinds: BTreeSet<&str> = in_force.map(|fault| &*fault.kind).collect();
    let during = match kinds.is_empty() {
        true => "no fault was in force meanwhile".to_owned(),
        false => format!("in force meanwhile: {}", Vec::from_iter(kinds).join(", ")),
    };
    let [length, from] = [length, from].map(|ns| ns as f64 / 1e9);
    Some(format!(
        "nothing was acknowledged for {length:.1} s, from {from:.1} s on; {during}"
    ))
}

#[cfg(test)]
mod tests;
