//! Explains a violation after an engine has found it.
//!
//! 1. Reduce the part to simpler ones, such as its projection onto one element (`reduce`).
//! 2. In each, locate the violation (`place`) and cut out candidates around it (`propose`).
//! 3. Shrink each candidate to a *core*: a few operations that are not linearizable by themselves.
//!    The smallest wins (`shrink`).
//! 4. Confirm the core with the [`oracle`](crate::engines::oracle).
//! 5. Choose the operations to list (`context`, `sums`).
//! 6. Build the graph of their forced orderings (`orderings`), find who may be at fault (`blame`),
//!    and say why (`reasons`).
//! 7. For a user's program, add the operation that stands in the culprit's way (`obstacle`).

mod blame;
mod changes;
mod context;
mod lost;
mod obstacle;
mod orderings;
mod orders;
mod pairs;
mod place;
mod propose;
mod reasons;
mod reduce;
mod reversal;
mod shrink;
pub(crate) mod sums;
mod weaken;
pub(crate) mod weaker;

use std::collections::{BTreeMap, BTreeSet};

use histories::{Operations, Outcome, Value};
use rustc_hash::FxHashSet;

use crate::engines::dispatch::{self, Violation};
use crate::engines::search::{self, Decision, Problem};
use crate::engines::subject::Subject;
use crate::engines::{oracle, registers};
use crate::limits::Budget;
use crate::model::{Model, brief};
use crate::results::{Check, CoreOperation, Counterexample};
pub(crate) use place::first_bad_return;
pub use reasons::describe_process;
use shrink::{Shrunk, Smallest};

/// The check's name.
pub(crate) const NAME: &str = "linearizability";

/// Says that work after the verdict used up its steps.
pub(crate) const CUT_SHORT: &str = "cut short to save time (`check --all` takes longer)";

/// How long the search for a core may take. It ends much sooner once any core is known.
const TIME_MS_MAX: u64 = 3_000;
/// The maximum number of configurations that a second opinion on the core may visit.
const ORACLE_NODES_MAX: u64 = 50_000;
/// With more moments before the violation, an external model is too slow to shrink all of them.
const EXTERNAL_MOMENTS_MAX: usize = 16;

/// Returns the check result of a violated part, and a few operations that contradict each other.
///
/// The verdict is unknown if a second opinion linearizes the core.
pub(crate) fn explain<M: Model>(
    model: &M,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
    violation: &Violation,
    budget: &Budget,
) -> (Check, Option<Counterexample>) {
    let (shrunk, event) = find_core(model, operations, subject, violation, budget);
    let (core, key) = (&shrunk.core, subject.key());
    let has_order = ask_oracle(core);
    let by_search = || search::decide(core, &budget.with_nodes(ORACLE_NODES_MAX).for_cross_check());
    if has_order.unwrap_or_else(|| by_search().0 == Decision::Linearizable) {
        let reason = format!(
            "{}the search and the exhaustive search disagree about {} operations",
            name_of(key),
            core.calls.len()
        );
        return (disagreement(reason), None);
    }
    let needed = context::listed(core, budget);
    let (listed, summary) = sums::abridged(core, &needed).unzip();
    let is_abridged = summary.is_some();
    let blame = reasons::blame(core, &needed, summary, operations, subject, budget);
    let listed = BTreeSet::from_iter(
        listed
            .unwrap_or(needed)
            .into_iter()
            .chain(blame.suspects.clone()),
    );
    let mut places = blame
        .suspects
        .iter()
        .map(|call| listed.range(..call).count());
    let shown = listed.iter().map(|&call| {
        let call = core.calls[call];
        let operation = operations.get(call.source as usize);
        CoreOperation {
            weakened: call.open && operation.outcome == Outcome::Ok,
            operation,
        }
    });
    let mut counterexample = Counterexample {
        pattern: blame.pattern,
        key: key.filter(|key| !key.is_nil()).cloned(),
        core: shown.collect(),
        is_abridged,
        culprit: places.next().unwrap_or_default(),
        other_suspects: places.collect(),
        any_start: core.starts.len() > 1 || core.pinned.is_some(),
        prefix_events: event.map_or(subject.moments().len(), |event| event + 1) as u64,
        confirmed: has_order == Some(false),
        minimal: shrunk.minimal,
        explanation: blame.reasons,
        guarantees: None,
        descriptions: BTreeMap::new(),
    };
    let name = |&call: &usize| reasons::name_of_call(core, call, operations);
    if let (true, Some(_), [culprit]) = (model.is_external(), core.pinned, &blame.suspects[..]) {
        let whole = subject.part(model, operations).problem(model, false);
        let found = whole.call_of(core.calls[*culprit].source);
        if let Some(call) = found.and_then(|found| obstacle::of(&whole, found, budget)) {
            let obstacle = reasons::name_of_call(&whole, call as usize, operations);
            let why = format!("{} would have fit before {obstacle}", name(culprit));
            counterexample.explanation.insert(0, why);
            counterexample.list(operations.get(whole.calls[call as usize].source as usize));
        }
    }
    let unexplained = Counterexample::unexplained(&Vec::from_iter(blame.suspects.iter().map(name)));
    let pattern = blame
        .pattern
        .map_or(String::new(), |pattern| format!("{pattern}: "));
    let reason = format!("{}{pattern}{unexplained}", name_of(key));
    (violated(reason), Some(counterexample))
}

/// Returns the smallest core of the part and its reductions and, if known, the last moment of the
/// shortest non-linearizable prefix.
fn find_core<'m, M: Model>(
    model: &'m M,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
    violation: &Violation,
    budget: &Budget,
) -> (Shrunk<'m, M>, Option<usize>) {
    let budget = &budget.within_ms(TIME_MS_MAX);
    let mut event = violation.event;
    let mut smallest = Smallest::new(budget, 0);
    let mut is_enough = |seen: &Subject<M::Op>, found: &Violation| {
        smallest.attempt(|budget| {
            let (core, located) = core_of(model, operations, seen, found, budget);
            event = event.or_else(|| subject.same_moment(seen, located?));
            core
        });
        smallest.is_short() || smallest.is_done()
    };
    let is_reduced = match subject {
        Subject::Part(part) => reduce::simpler(model, operations, part, violation, budget)
            .any(|(seen, found)| is_enough(&seen, &found)),
        Subject::Register(_) => false,
    };
    if !is_reduced {
        is_enough(subject, violation);
    }
    let whole = || Shrunk {
        core: subject.part(model, operations).problem(model, true),
        minimal: false,
    };
    (smallest.best.unwrap_or_else(whole), event)
}

/// Returns a core and, if known, the last moment of the shortest non-linearizable prefix.
fn core_of<'m, M: Model>(
    model: &'m M,
    operations: &Operations<'_>,
    subject: &Subject<M::Op>,
    violation: &Violation,
    budget: &Budget,
) -> (Option<Shrunk<'m, M>>, Option<usize>) {
    let (mut event, hint) = (violation.event, violation.hint.as_deref());
    let mut smallest = Smallest::new(budget, violation.nodes);
    // These candidates take one pass over a register, and need few of its operations parsed.
    if violation.in_registers
        && let Some(view) = subject.registers(model)
    {
        event = event.or_else(|| registers::shortest_bad_prefix(&view.history, budget));
        smallest.shrink(|budget| {
            propose::stale_read(model, operations, subject, &view, event)?.if_violated(budget)
        });
        smallest.shrink(|budget| {
            let blamed: FxHashSet<u32> = hint?.iter().copied().collect();
            let hinted = subject.weakened(model, operations, &view, |call| blamed.contains(&call));
            let is_small = hinted.calls.len() <= oracle::OPERATIONS_MAX;
            is_small.then(|| hinted.if_violated(budget))?
        });
    }
    if smallest.is_done() {
        return (smallest.best, event);
    }
    let part = subject.part(model, operations);
    smallest.shrink(|budget| {
        violation
            .excised?
            .of(&part.problem(model, true))?
            .if_violated(budget)
    });
    if smallest.is_done() {
        return (smallest.best, event);
    }
    let whole = part.problem(model, false);
    if violation.in_registers && event.is_none() && hint.is_none() {
        smallest.shrink(|left| {
            let likely = dispatch::likely_event(model, &part, &left.with_nodes(budget.nodes))?;
            propose::suffix(&whole, likely + 1, left)
        });
    }
    if let Some(late) = event.filter(|event| model.is_external() && *event > EXTERNAL_MOMENTS_MAX) {
        smallest.keep(propose::window(&whole, late, budget));
        if smallest.is_short() {
            return (smallest.best, event);
        }
    }
    smallest.keep(propose::pinned(&whole, event, hint, budget));
    let mut near = event;
    if event.is_none()
        && let Some(bad) = first_bad_return(&whole, hint, &smallest.budget)
    {
        (near, event) = (Some(bad.position), bad.is_first.then_some(bad.position));
        if smallest.best.is_none() {
            smallest.keep(propose::pinned(&whole, near, None, budget));
        }
    }
    propose::in_general(&mut smallest, &whole, near, hint);
    (smallest.best, event)
}

/// Returns whether the oracle finds a linearization from any start state of the problem.
fn ask_oracle<M: Model>(problem: &Problem<'_, M>) -> Option<bool> {
    let intervals = problem.intervals();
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

/// Returns the prefix for messages about one part.
pub(crate) fn name_of(key: Option<&Value>) -> String {
    match key {
        None | Some(Value::Nil) => String::new(),
        // The key of joined parts is a list of their keys.
        Some(key) => format!("key {}: ", brief(&key.to_string())),
    }
}

/// Returns the result for a violation.
pub(crate) fn violated(reason: String) -> Check {
    Check::invalid(NAME, reason)
}

/// Returns the result for a disagreement between engines.
pub(crate) fn disagreement(reason: String) -> Check {
    Check::unknown(NAME, reason).with_hint("this is a defect of the checker: please report it")
}

#[cfg(test)]
mod tests;
