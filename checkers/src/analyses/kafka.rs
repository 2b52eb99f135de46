//! Checks logs with offsets: each offset has one message, each message has one offset for each
//! send of it, and polls skip no messages.
//!
//! 1. [`own`] or [`jepsen`] reads the operations into a [`record::Record`].
//! 2. [`contents`] finds what is at each offset, and where it came from.
//! 3. [`order`], [`losses`], [`commits`] and [`cycles`] judge the operations against that.
//!
//! A history in Jepsen's form is judged as `jepsen.tests.kafka` judges it, under its names.

mod commits;
mod contents;
mod cycles;
mod jepsen;
mod losses;
mod order;
mod own;
mod record;

use histories::Operations;

use super::descriptor::AnalysisContext;
use super::descriptor::{Descriptor, Start};
use super::op::{Op, ops};
use super::tally::Tally;
use crate::limits::Budget;
use crate::models::Object;
use crate::results::{Check, Pattern};
use record::Form;

pub(super) static KAFKA: Descriptor = Descriptor {
    name: "kafka",
    check,
    object: Object::Other,
    is_of_transactions: false,
    is_by_key: false,
    implied_by: None,
    start: Start::Empty,
    reads: &[],
    patterns: &[
        ("lost", Pattern::LostWrite),
        ("lost-write", Pattern::LostWrite),
        ("duplicated", Pattern::AppliedTwice),
        ("duplicate", Pattern::AppliedTwice),
        ("unexpected", Pattern::OutOfNowhere),
        ("reordered", Pattern::OrderReversed),
        ("int-nonmonotonic-poll", Pattern::OrderReversed),
    ],
};

fn check(operations: &Operations<'_>, context: &AnalysisContext<'_>) -> Check {
    let budget = Budget::new(context.limits, context.cancel);
    let ops = unpack(operations);
    judge(&ops, context.settled_index, context.ww_deps, &budget)
}

/// Keeps the values of all completions. A transaction that did not succeed still tells what it
/// polled, and where its sends went.
fn unpack(operations: &Operations<'_>) -> Vec<Op> {
    let mut ops = ops(operations);
    for (number, op) in ops.iter_mut().enumerate().filter(|(_, op)| !op.is_ok()) {
        if let (_, Some(ended)) = operations.positions(number) {
            op.0.output = operations.value_of(operations.events().values()[ended]);
        }
    }
    ops
}

fn judge(ops: &[Op], settled_index: Option<u64>, ww_deps: bool, budget: &Budget) -> Check {
    let mut tally;
    let record = if jepsen::is_their_form(ops) {
        tally = Tally::of(&KAFKA, jepsen::COUNTS);
        jepsen::read(ops, &mut tally)
    } else {
        tally = Tally::of(&KAFKA, own::COUNTS);
        own::read(ops, &mut tally)
    };
    let logs = contents::of(&record, &mut tally);
    for log in &logs {
        order::judge_polls(log, &record, &mut tally);
        order::judge_sends(log, record.form, &mut tally);
        commits::judge(log.record, &mut tally);
    }
    tally.require("acknowledged", "no send was acknowledged");
    match record.form {
        Form::Own => losses::judge_ends(&logs, settled_index, &mut tally),
        Form::Jepsen => {
            losses::judge_unpolled(&logs, &record.consumers, &mut tally);
            cycles::judge(ops, &logs, ww_deps, budget, &mut tally);
        }
    }
    let has_forbidden_cycles = tally.count("G1c") > 0 && !ww_deps;
    let mut check = tally.finish_about("logs");
    let other = "Jepsen allows G1c in a test with :ww-deps (--ww-deps gives that reading)";
    check
        .details
        .extend(has_forbidden_cycles.then(|| other.to_owned()));
    check
}

#[cfg(test)]
mod tests {
    mod jepsen;
    mod own;
    mod simulator;
}
