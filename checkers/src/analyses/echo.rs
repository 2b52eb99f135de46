//! Checks that every echo response equals its request.

use histories::Value;

use super::op::Op;
use super::tally::Tally;
use crate::Check;

/// Checks `echo` operations.
pub(super) fn check(ops: &[Op]) -> Check {
    let mut tally = Tally::new("echo", &["attempts", "acknowledged", "changed", "strange"]);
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
