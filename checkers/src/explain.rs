//! Explains a violation after an engine has found it.
//!
//! 1. Project the history onto one element of the state, if the violation shows there (`aspect`).
//! 2. Find the shortest non-linearizable prefix.
//! 3. Shrink it to a *core*: a few operations that are not linearizable by themselves.
//! 4. Confirm the core with the [`oracle`](crate::oracle).
//! 5. Describe the core in sentences.

mod aspect;
mod lanes;
mod pairs;
mod pattern;
mod pinned;
mod place;
mod reasons;
mod reversal;
mod round_trips;
mod shrink;
mod weaken;

use histories::{Operations, Outcome, Value};

pub use lanes::lanes;
pub use pattern::Pattern;

use shrink::Shrunk;

use crate::dispatch::{self, Violation};
use crate::limits::{Budget, Limits};
use crate::linearizability::words::{disagreement, name_of, violated};
use crate::oracle::{self, Interval};
use crate::registers::{self, Excerpt};
use crate::search::{self, Decision, Problem};
use crate::subject::Subject;
use crate::{Cancel, Check, CoreOperation, Counterexample, Model};

/// How long shrinking may take.
const TIME_MS_MAX: u64 = 3_000;
/// How long to look for a simpler core once a readable one is known.
const SIMPLER_TIME_MS: u64 = 500;
/// How many of the operations that an engine blames are tried against one earlier operation.
const SUSPECTS_MAX: usize = 8;
/// The maximum number of configurations that the oracle may visit.
const ORACLE_NODES_MAX: u64 = 50_000;
/// The search budget for confirming and further shrinking a core from a faster engine.
const CONFIRM_NODES_MAX: u64 = 1_000_000;

/// A violation reduced to its core.
pub(crate) struct Explained<'m, M: Model> {
    /// Calls that the search found to be non-linearizable by themselves.
    core: Problem<'m, M>,
    /// Whether every further weakening was tried and is linearizable.
    minimal: bool,
    /// Whether the oracle found the core linearizable. If the oracle gave no answer, this is
    /// `Some(true)` when the search found a linearization after all.
    oracle: Option<bool>,
    prefix_events: u64,
}

/// Finds a few operations that contradict each other.
pub(crate) fn explain<'m, M: Model>(
    model: &'m M,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
    violation: Violation,
    limits: &Limits,
    cancel: &Cancel,
) -> Explained<'m, M> {
    let limits = Limits {
        time_ms: limits.time_ms.min(TIME_MS_MAX),
        ..*limits
    };
    let budget = Budget::new(&limits, cancel);
    let mut smaller = aspect::violated(model, operations, subject, &violation, &budget);
    if smaller.is_empty() {
        smaller.extend(round_trips::leave_out(model, operations, subject, &budget));
    }
    // Prefer the projection with the smallest pinned core.
    let size = |(seen, found): &&(Subject<M::Op>, Violation)| {
        let whole = seen.part(model, operations).problem(model, false);
        let core = found
            .event
            .and_then(|event| pinned::core(&whole, event, &budget));
        core.map_or(usize::MAX, |shrunk| shrunk.core.calls.len())
    };
    let smallest = match &smaller[..] {
        [only] => Some(only),
        several => several.iter().min_by_key(size),
    };
    let (shrunk, event) = match smallest {
        Some((seen, found)) => {
            let (shrunk, event) = core_of(model, operations, seen, found, &budget);
            let event = event.and_then(|event| aspect::moment_of(seen, event, subject));
            (shrunk, violation.event.or(event))
        }
        None => core_of(model, operations, subject, &violation, &budget),
    };
    let oracle = ask_oracle(&shrunk.core).or(shrunk.contradicted.then_some(true));
    Explained {
        core: shrunk.core,
        minimal: shrunk.minimal,
        oracle,
        prefix_events: event.map_or(subject.moments().len(), |event| event + 1) as u64,
    }
}

/// Returns a core and, if known, the last moment of the shortest non-linearizable prefix.
fn core_of<'m, M: Model>(
    model: &'m M,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
    violation: &Violation,
    budget: &Budget,
) -> (Shrunk<Problem<'m, M>>, Option<usize>) {
    let registers = subject.registers(model).filter(|_| violation.in_registers);
    match registers {
        Some(seen) => {
            let whole = Excerpt::whole(seen.history.into_owned(), subject.names_states(model));
            let likely = || dispatch::likely_event(model, &subject.part(model, operations), budget);
            let (core, event) = core_of_registers(whole, violation, likely, budget);
            let problem = subject.excerpt(model, operations, &core);
            (confirm_and_shrink(problem, budget), event)
        }
        None => core_of_model(model, operations, subject, violation, budget),
    }
}

/// Implements `core_of` for a register history. `likely` estimates where the violation is.
fn core_of_registers(
    whole: Excerpt,
    violation: &Violation,
    likely: impl FnOnce() -> Option<usize>,
    budget: &Budget,
) -> (Excerpt, Option<usize>) {
    let nodes = violation.nodes;
    let hint = violation.hint.as_deref();
    let event = violation
        .event
        .or_else(|| registers::shortest_bad_prefix(&whole.history, budget));
    let upto = event.map(|event| whole.weakened(event + 1, |_| true));
    if let Some(stale) = place::stale_read(upto.as_ref().unwrap_or(&whole), budget) {
        return (shrink::shrink_all(stale, nodes, budget).core, event);
    }
    let shrunk = match (event, hint) {
        (None, None) => {
            let window = place::bad_window(&whole, budget);
            let by_itself = window.map(|window| shrink::shrink_all(window, nodes, budget));
            let near = || {
                let upto = whole.weakened(likely()? + 1, |_| true);
                shrink::shrink_suffix(&upto, nodes, budget)
            };
            match by_itself {
                Some(by_itself) => Some(by_itself.or_smaller(near)),
                None => near(),
            }
        }
        _ => None,
    };
    let shrunk = shrunk.unwrap_or_else(|| shrink::shrink(whole, event, hint, nodes, budget));
    (shrunk.core, event)
}

/// Implements `core_of` with the general search.
fn core_of_model<'m, M: Model>(
    model: &'m M,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
    violation: &Violation,
    budget: &Budget,
) -> (Shrunk<Problem<'m, M>>, Option<usize>) {
    let part = subject.part(model, operations);
    let excised = violation.excised;
    if let Some(local) = excised.and_then(|excised| excised.of(&part.problem(model, true))) {
        return (confirm_and_shrink(local, budget), violation.event);
    }
    let whole = part.problem(model, false);
    let hint = violation.hint.as_deref();
    let suspects = hint.unwrap_or_default().iter().rev().take(SUSPECTS_MAX);
    let suspects = suspects.map(|&call| whole.returns[call as usize] as usize);
    let pinned = violation
        .event
        .into_iter()
        .chain(suspects)
        .filter_map(|event| pinned::core(&whole, event, budget));
    let pinned = pinned.min_by_key(|shrunk| shrunk.core.calls.len());
    // Weakening often finds a plainer core, but can take long.
    let budget = &match &pinned {
        Some(pinned) if pinned.is_readable() => budget.within_ms(SIMPLER_TIME_MS),
        _ => budget.clone(),
    };
    let (near, event) = match violation.event {
        Some(event) => (Some(event), Some(event)),
        None => {
            let bad = place::first_bad_return(&whole, hint, budget);
            let first = bad.filter(|bad| bad.is_first);
            (bad.map(|bad| bad.position), first.map(|bad| bad.position))
        }
    };
    let pinned = pinned.or_else(|| pinned::core(&whole, near?, budget));
    let shrunk = shrink::shrink(whole, near, hint, violation.nodes, budget);
    (shrunk.or_smaller(|| pinned), event)
}

/// Confirms a core from another engine with the general search, and shrinks it further.
fn confirm_and_shrink<'m, M: Model>(
    problem: Problem<'m, M>,
    budget: &Budget,
) -> Shrunk<Problem<'m, M>> {
    let budget = budget.with_nodes(CONFIRM_NODES_MAX);
    match search::decide(&problem, &budget) {
        (Decision::NotLinearizable { event }, nodes) => {
            shrink::shrink(problem, Some(event), None, nodes, &budget)
        }
        // The search did not confirm the violation, so the oracle decides if it can. If it cannot
        // and the search found a linearization, two engines disagree.
        (decision, _) => Shrunk {
            core: problem,
            minimal: false,
            contradicted: decision == Decision::Linearizable,
        },
    }
}

/// Builds the check result and the counterexample in terms of the recorded operations.
///
/// The verdict is unknown if the oracle linearizes a core that the engines rejected.
pub(crate) fn present<M: Model>(
    operations: &Operations<'_>,
    key: Option<&Value>,
    explained: &Explained<'_, M>,
) -> (Check, Option<Counterexample>) {
    let core = &explained.core;
    if explained.oracle == Some(true) {
        let reason = format!(
            "{}the search and the exhaustive search disagree about {} operations",
            name_of(key),
            core.calls.len()
        );
        return (disagreement(reason), None);
    }
    let culprit = core.moments.last().map_or(0, |moment| moment.call as usize);
    let recorded: Vec<CoreOperation> = core
        .calls
        .iter()
        .map(|call| {
            let operation = operations.get(call.source as usize);
            let weakened = call.open && operation.outcome == Outcome::Ok;
            CoreOperation {
                operation,
                weakened,
            }
        })
        .collect();
    let counterexample = Counterexample {
        key: key.filter(|key| !key.is_nil()).cloned(),
        core: recorded,
        culprit,
        any_start: core.starts.len() > 1 || core.pinned.is_some(),
        prefix_events: explained.prefix_events,
        confirmed: explained.oracle == Some(false),
        minimal: explained.minimal,
        explanation: reasons::reasons(core, operations, key),
        guarantees: None,
    };
    let unexplained = match counterexample.core.get(culprit) {
        Some(last) => format!(
            "the {} by {}",
            core.model
                .describe(&core.classes[core.calls[culprit].class as usize]),
            reasons::describe_process(&last.operation)
        ),
        None => "them".to_owned(),
    };
    let pattern = counterexample.pattern();
    let pattern = pattern.map_or(String::new(), |pattern| format!("{pattern}: "));
    let reason = format!(
        "{}{pattern}no order of the operations explains {unexplained}",
        name_of(key)
    );
    (violated(reason), Some(counterexample))
}

/// Returns whether the oracle finds a linearization from any start state of the problem.
fn ask_oracle<M: Model>(problem: &Problem<'_, M>) -> Option<bool> {
    let intervals = intervals(problem);
    let nodes_max = ORACLE_NODES_MAX / problem.starts.len().max(1) as u64;
    let mut found = Some(false);
    for start in &problem.starts {
        match oracle::is_linearizable(problem.model, start, &intervals, nodes_max) {
            Some(false) => {}
            Some(true) => return Some(true),
            None => found = None,
        }
    }
    found
}

/// Converts the calls of a problem to intervals for the oracle.
pub(crate) fn intervals<M: Model>(problem: &Problem<'_, M>) -> Vec<Interval<M::Op>> {
    let mut intervals: Vec<Interval<M::Op>> = problem
        .calls
        .iter()
        .map(|call| {
            let op = problem.classes[call.class as usize].clone();
            Interval {
                op,
                begins: 0,
                ends: None,
            }
        })
        .collect();
    for (position, moment) in problem.moments.iter().enumerate() {
        let interval = &mut intervals[moment.call as usize];
        match moment.returns {
            true => interval.ends = Some(position as u64),
            false => interval.begins = position as u64,
        }
    }
    intervals
}

#[cfg(test)]
mod tests;
