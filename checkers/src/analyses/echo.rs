//! Checks that every echo response equals its request.

use histories::{Outcome, Value};

use super::descriptor::{Descriptor, Start};
use super::op::{Op, ops};
use super::tally::Tally;
use crate::models::Object;
use crate::results::Check;

pub(super) static ECHO: Descriptor = Descriptor {
    name: "echo",
    check: |operations, _| check(&ops(operations), false),
    object: Object::Echo,
    is_of_transactions: false,
    is_by_key: false,
    implied_by: None,
    start: Start::Any,
    reads: &[],
    patterns: &[],
};

pub(super) static EVERY_ECHO: Descriptor = Descriptor {
    name: "every-echo",
    check: |operations, _| check(&ops(operations), true),
    ..ECHO
};

/// Checks `echo` operations. If `needs_answers`, one that failed is a violation too. Maelstrom
/// passes over those that timed out.
fn check(ops: &[Op], needs_answers: bool) -> Check {
    let (descriptor, own): (_, &[_]) = match needs_answers {
        true => (&EVERY_ECHO, &["unanswered"]),
        false => (&ECHO, &[]),
    };
    let counts = [&["attempts", "acknowledged", "changed"], own, &["strange"]].concat();
    let mut tally = Tally::of(descriptor, &counts);
    for op in ops {
        tally.add(if op.is("echo") { "attempts" } else { "strange" }, 1);
        if op.is("echo") && op.is_ok() {
            tally.add("acknowledged", 1);
            if op.output != op.input {
                let text = || format!("{op} sent {} and got {}", op.input, op.output);
                tally.violation("changed", &Value::Nil, text, &[op]);
            }
        } else if op.is("echo") && needs_answers && op.outcome == Outcome::Fail {
            let text = || format!("{op} sent {} and got no echo", op.input);
            tally.violation("unanswered", &Value::Nil, text, &[op]);
        }
    }
    tally.require("acknowledged", "nothing was answered");
    tally.finish_about("echoes")
}
