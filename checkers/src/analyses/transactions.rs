//! Isolation of transactions that read and write several keys.
//!
//! The values read determine dependencies between transactions (Adya, "Weak Consistency", 1999).
//! The later transaction overwrote the earlier one's value (`ww`), read it (`wr`), or overwrote a
//! value that the earlier one read (`rw`). Process order and real time are dependencies too. Each
//! consistency model forbids cycles of some dependencies ([`graph::View`]) and some kinds of reads
//! ([`demands::Demand::against`]).
//!
//! 1. [`parse`] reads the transactions into columns.
//! 2. [`lists`] and [`registers`] find the writer of each value read, report forbidden reads, and
//!    supply the edges of the [`graph`].
//! 3. A model holds if its view of the graph is acyclic. The strongly connected components show
//!    this in linear time. If the order of writes is unknown, [`commit_order`] searches for one.
//!    The weak models that no view captures are decided by [`visibility`], or by [`guarantees`] if
//!    each process may see its own order.
//! 4. [`cycles`] explains a violated model with a short cycle.
//!
//! A transaction with an unknown outcome took effect if any of its writes was read. Reaching a
//! limit never causes a wrong verdict: it leaves the model undecided.

mod commit_order;
pub(crate) mod cycles;
mod decide;
mod demands;
mod evidence;
mod graph;
mod guarantees;
mod initial;
mod lists;
mod models;
mod parse;
mod reads_from;
mod registers;
mod report;
mod topological_order;
mod versions;
mod visibility;
mod writes;

use histories::Operations;

use super::descriptor::{AnalysisContext, Descriptor, Patterns, Start};
use crate::limits::Budget;
use crate::models::Object;
use crate::results::{Check, Pattern, Verdict};
use decide::Decisions;
use demands::Ruling;
use graph::Graph;
use initial::Initial;
use lists::Lists;
pub use models::Consistency;
use parse::{Objects, StepKind, Txns};
use registers::Registers;
use report::Report;
use versions::Versions;

pub(super) static LIST_APPEND: Descriptor = Descriptor {
    name: "list-append",
    check: |operations, context| check(operations, Objects::Lists, context),
    object: Object::List,
    is_of_transactions: true,
    is_by_key: false,
    implied_by: None,
    start: Start::Any,
    reads: &[],
    patterns: PATTERNS,
};

pub(super) static RW_REGISTER: Descriptor = Descriptor {
    name: "rw-register",
    check: |operations, context| check(operations, Objects::Registers, context),
    object: Object::Register,
    is_of_transactions: true,
    is_by_key: false,
    implied_by: None,
    start: Start::Any,
    reads: &[],
    patterns: PATTERNS,
};

/// A longer history is first replayed ([`serial`]). If it is imported and satisfies a weak model,
/// the stronger ones are not tried. That would take many times as long as the verdict.
const LONG_TXNS: usize = 10_000;

const PATTERNS: Patterns = &[
    ("G-single-realtime", Pattern::StaleRead),
    ("G-single-process", Pattern::StaleRead),
    ("missing-own-write", Pattern::StaleRead),
    ("non-monotonic-read", Pattern::StaleRead),
    ("lost-update", Pattern::LostUpdate),
    ("duplicate-elements", Pattern::AppliedTwice),
    ("unwritten", Pattern::OutOfNowhere),
    ("G0", Pattern::OrderReversed),
    ("G0-process", Pattern::OrderReversed),
    ("G0-realtime", Pattern::OrderReversed),
];

/// Checks `txn` operations against the requested consistency models.
fn check(operations: &Operations<'_>, objects: Objects, context: &AnalysisContext<'_>) -> Check {
    let models = context.consistency.iter().copied();
    let weaker = Vec::from_iter(models.clone().map(|model| model.bounds().0));
    let mut check = check_against(&weaker, operations, objects, context);
    for model in models {
        let stronger = model.bounds().1;
        if stronger == model || check.verdict != Verdict::Valid {
            continue;
        }
        match check_against(&[stronger], operations, objects, context).reason {
            None => check
                .details
                .push(format!("{model} holds, since {stronger} does")),
            Some(why) => {
                check.verdict = Verdict::Unknown;
                check.reason = Some(format!(
                    "{model} can only be shown by way of {stronger}, and against that: {why}"
                ));
            }
        }
    }
    check
}

fn check_against(
    models: &[Consistency],
    operations: &Operations<'_>,
    objects: Objects,
    context: &AnalysisContext<'_>,
) -> Check {
    let descriptor = match objects {
        Objects::Lists => &LIST_APPEND,
        Objects::Registers => &RW_REGISTER,
    };
    let budget = Budget::new(context.limits, context.cancel);
    let mut report = Report::new(descriptor, models, operations.events());
    let initial = match Initial::new(context.initial, objects, operations.events()) {
        Ok(initial) => initial,
        Err(why) => return Check::unknown(descriptor.name, why.to_string()),
    };
    let txns = parse::txns(operations, objects, &mut report.tally);
    if report.tally.count("reads") == 0 {
        report
            .tally
            .unknown("no acknowledged transaction read anything");
    }
    let is_long = txns.len() > LONG_TXNS && !context.limits.all;
    if is_long && objects == Objects::Registers && explains_reads(&txns, &initial) {
        return report.finish(|_| Ruling::Holds);
    }
    let versions: Box<dyn Versions> = match objects {
        Objects::Lists => Box::new(Lists::new(&txns, &initial, &mut report)),
        Objects::Registers => Box::new(Registers::new(&txns, &initial, &mut report)),
    };
    let graph = Graph::new(&txns, versions.hubs(), |add| versions.each_edge(add));
    let is_brief = is_long && context.is_foreign;
    let mut decisions =
        Decisions::new(&txns, &graph, &*versions, objects, &budget, report.wanted());
    decisions.decide_all(is_brief, &mut report);
    report.finish(|demand| decisions.ruling(demand))
}

/// Returns true if every read finds the last acknowledged write.
///
/// It replays transactions on registers one at a time, in the order of their completions.
/// That order respects real time. So if it explains every read, as in a file in commit order, the
/// history is strictly serializable and satisfies every model, and no graph is needed.
fn explains_reads(txns: &Txns<'_>, initial: &Initial<'_>) -> bool {
    let mut order = Vec::from_iter(txns.acknowledged());
    order.sort_by_key(|txn| txns.get(*txn).ended);
    let mut values = Vec::from_iter(txns.keys().iter().map(|key| initial.packed(*key)));
    let mut steps = order.into_iter().flat_map(|txn| txns.steps(txn));
    steps.all(|step| {
        let before = values[step.key as usize].replace(step.value);
        step.kind == StepKind::Write || (step.kind == StepKind::Read && before == Some(step.value))
    })
}

#[cfg(test)]
mod tests;
