//! Isolation of transactions that read and write several keys.
//!
//! The values read determine dependencies between transactions (Adya, "Weak Consistency", 1999).
//! The later transaction overwrote the earlier one's value (`ww`), read it (`wr`), or overwrote a
//! value that the earlier one read (`rw`). Process order and real time are dependencies too. Each
//! consistency model forbids cycles of some dependencies ([`graph::View`]) and some kinds of reads
//! ([`models::Demand::against`]).
//!
//! 1. [`parse`] reads the transactions into columns.
//! 2. [`lists`] and [`registers`] find the writer of each value read, report forbidden reads, and
//!    supply the edges of the [`graph`].
//! 3. A model holds if its view of the graph is acyclic. The strongly connected [`components`] show
//!    this in linear time. If the order of writes is unknown, [`commit_order`] searches for one.
//! 4. [`cycles`] explains a violated model with a short cycle.
//!
//! A transaction with an unknown outcome took effect if any of its writes was read. Reaching a
//! limit never causes a wrong verdict: it leaves the model undecided.

mod commit_order;
mod components;
mod cycles;
mod decide;
mod graph;
mod guarantees;
mod initial;
mod lists;
mod models;
mod parse;
mod registers;
mod report;
mod topological_order;
mod writes;

use histories::Operations;

use super::AnalysisContext;
use crate::Check;
use crate::limits::Budget;
use decide::{Decisions, LazyReadsFrom};
use graph::Graph;
use guarantees::ReadsFrom;
use initial::Initial;
use lists::Lists;
pub use models::{Consistency, UnknownConsistency};
use registers::Registers;
use report::Report;

/// The data type that transactions operate on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Objects {
    /// Lists that are appended to.
    Lists,
    /// Registers that are overwritten.
    Registers,
}

/// Checks `txn` operations against the requested consistency models.
pub(super) fn check(
    operations: &Operations<'_>,
    objects: Objects,
    context: &AnalysisContext<'_>,
) -> Check {
    let name = match objects {
        Objects::Lists => "list-append",
        Objects::Registers => "rw-register",
    };
    let budget = Budget::new(context.limits, context.cancel);
    let mut report = Report::new(name, context.consistency);
    let initial = match Initial::new(context.initial, objects, operations.events()) {
        Ok(initial) => initial,
        Err(why) => return Check::unknown(name, why),
    };
    let txns = parse::txns(operations, objects, &mut report.tally);
    if report.tally.count("reads") == 0 {
        report
            .tally
            .unknown("no acknowledged transaction read anything");
    }
    let (graph, open, reads_from): (_, _, Box<dyn FnOnce() -> ReadsFrom>) = match objects {
        Objects::Lists => {
            let lists = Lists::new(&txns, &initial, &mut report);
            let graph = Graph::new(&txns, lists.hubs(), |add| lists.each_edge(add));
            (graph, lists.open(), Box::new(move || lists.reads_from()))
        }
        Objects::Registers => {
            let registers = Registers::new(&txns, &initial, &mut report);
            let graph = Graph::new(&txns, registers.hubs(), |add| registers.each_edge(add));
            (
                graph,
                registers.open(),
                Box::new(move || registers.reads_from()),
            )
        }
    };
    let reads_from = LazyReadsFrom::new(reads_from);
    let decisions = Decisions::new(
        &txns,
        &graph,
        &open,
        &reads_from,
        objects,
        &budget,
        &mut report,
    );
    report.finish(|demand| decisions.standing(demand))
}

#[cfg(test)]
mod tests;
