//! Checks that every echo response equals its request.

use histories::Value;

use super::descriptor::{Descriptor, Start};
use super::op::{Op, ops};
use super::tally::Tally;
use crate::models::Object;
use crate::results::Check;

pub(super) static ECHO: Descriptor = Descriptor {
    name: "echo",
    aliases: &[],
    check: |operations, _| check(&ops(operations)),
    object: Object::Echo,
    is_of_transactions: false,
    is_by_key: false,
    implied_by: None,
    start: Start::Any,
    reads: &[],
    patterns: &[],
};

/// Checks `echo` operations.
fn check(ops: &[Op]) -> Check {
    let mut tally = Tally::of(&ECHO, &["attempts", "acknowledged", "changed", "strange"]);
    for op in ops {
        tally.add(if op.is("echo") { "attempts" } else { "strange" }, 1);
        if op.is("echo") && op.is_ok() {
            tally.add("acknowledged", 1);
            if op.output != op.input {
                let text = || format!("{op} sent {} and got {}", op.input, op.output);
                tally.violation("changed", &Value::Nil, text, &[op]);
            }
        }
    }
    tally.require("acknowledged", "nothing was answered");
    tally.finish_about("echoes")
}
