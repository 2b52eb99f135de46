//! Jepsen's test for Adya's G2 with predicates. Two transactions of a key each insert a row unless
//! they see the other's. If both succeed, each ran before the other.

use histories::Value;
use rustc_hash::FxHashMap;

use crate::analyses::descriptor::{Descriptor, Start};
use crate::analyses::op::{Op, ops};
use crate::analyses::tally::Tally;
use crate::models::Object;
use crate::results::Check;

pub(in crate::analyses) static ADYA_G2: Descriptor = Descriptor {
    name: "adya-g2",
    check: |operations, _| check(&ops(operations)),
    object: Object::Other,
    is_of_transactions: false,
    // The keys may still be in the arguments.
    is_by_key: false,
    implied_by: None,
    start: Start::Empty,
    reads: &[],
    patterns: &[],
};

/// Checks `insert`, which has a key or the argument `[key [a b]]`.
fn check(ops: &[Op]) -> Check {
    let mut tally = Tally::of(&ADYA_G2, &["attempts", "acknowledged", "G2", "strange"]);
    let mut winners: FxHashMap<&Value, &Op> = FxHashMap::default();
    for op in ops {
        let key = match (&op.key, op.input.as_list()) {
            (Some(key), _) | (None, Some([key, Value::List(_)])) if op.is("insert") => key,
            _ => {
                tally.add("strange", 1);
                continue;
            }
        };
        tally.add("attempts", 1);
        if op.is_ok() {
            tally.add("acknowledged", 1);
            if let Some(first) = winners.insert(key, op) {
                let text = || format!("{first} and {op} both inserted, so neither saw the other");
                tally.violation("G2", key, text, &[first, op]);
            }
        }
    }
    tally.require("acknowledged", "no insert was acknowledged");
    tally.finish_about("inserts")
}
