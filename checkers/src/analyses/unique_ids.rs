//! Checks that no id is generated twice.

use histories::Value;
use rustc_hash::FxHashMap;

use super::descriptor::{Descriptor, Start};
use super::op::{Op, ops};
use super::tally::Tally;
use crate::models::Object;
use crate::results::{Check, Pattern};
use crate::words::amount;

pub(super) static UNIQUE_IDS: Descriptor = Descriptor {
    name: "unique-ids",
    check: |operations, _| check(&ops(operations)),
    object: Object::Other,
    is_of_transactions: false,
    is_by_key: false,
    implied_by: None,
    start: Start::Any,
    reads: &[],
    patterns: &[("duplicated", Pattern::AppliedTwice)],
};

const COUNTS: [&str; 5] = [
    "attempts",
    "acknowledged",
    "duplicated",
    "without an id",
    "strange",
];

/// Checks `generate`. Ids must be unique across all keys.
fn check(ops: &[Op]) -> Check {
    let mut tally = Tally::of(&UNIQUE_IDS, &COUNTS);
    let mut given: FxHashMap<&Value, &Op> = FxHashMap::default();
    for op in ops {
        let is_attempt = op.is("generate");
        tally.add(if is_attempt { "attempts" } else { "strange" }, 1);
        if !is_attempt || !op.is_ok() {
            continue;
        }
        tally.add("acknowledged", 1);
        let id = &op.output;
        if id.is_nil() {
            tally.add("without an id", 1);
        } else if let Some(&first) = given.get(id) {
            let text = || format!("the id {id} was given by {first} and by {op}");
            tally.violation("duplicated", &Value::Nil, text, &[first, op]);
        } else {
            given.insert(id, op);
        }
    }
    if given.is_empty() {
        tally.unknown("no id was given");
    }
    if let without @ 1.. = tally.count("without an id") {
        tally.unknown(format!("without an id: {}", amount(without, "answer")));
    }
    tally.finish_about("ids")
}
