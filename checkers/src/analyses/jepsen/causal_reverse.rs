//! Jepsen's `causal-reverse`. Writes insert elements, and a read returns them all. A read that has
//! a write must have every write that preceded it. It may be stale otherwise.

use histories::Value;
use rustc_hash::{FxHashMap, FxHashSet};

use super::elements;
use crate::analyses::descriptor::{Descriptor, Start};
use crate::analyses::op::{Op, by_key, ops};
use crate::analyses::tally::Tally;
use crate::models::Object;
use crate::results::{Check, Pattern};

pub(in crate::analyses) static CAUSAL_REVERSE: Descriptor = Descriptor {
    name: "causal-reverse",
    check: |operations, _| check(&ops(operations)),
    object: Object::Other,
    is_of_transactions: false,
    is_by_key: true,
    implied_by: None,
    start: Start::Empty,
    reads: &["read"],
    patterns: &[("reversed", Pattern::OrderReversed)],
};

/// Checks `write` and `read`.
fn check(ops: &[Op]) -> Check {
    let counts = ["acknowledged", "reads", "reversed", "strange"];
    let mut tally = Tally::of(&CAUSAL_REVERSE, &counts);
    for (key, ops) in by_key(ops) {
        let writes = || ops.iter().copied().filter(|op| op.is("write"));
        // As in Jepsen, the last write of an element stands for it.
        let last: FxHashMap<&Value, &Op> = writes().map(|op| (&op.input, op)).collect();
        let mut acknowledged = Vec::from_iter(writes().filter(|op| op.done().is_some()));
        acknowledged.sort_by_key(|op| op.done());
        let mut distinct = FxHashSet::default();
        acknowledged.retain(|&op| distinct.insert(&op.input));
        tally.add("acknowledged", acknowledged.len());
        for &op in &ops {
            match (&*op.f, elements(op)) {
                ("write", _) => {}
                ("read", _) if !op.is_ok() => {}
                ("read", Some(found)) => {
                    tally.add("reads", 1);
                    let seen = found.iter().filter_map(|value| last.get(value).copied());
                    let Some(newest) = seen.max_by_key(|write| write.began()) else {
                        continue;
                    };
                    // The search passes only over elements of the read, so it is linear in them.
                    let found: FxHashSet<&Value> = found.iter().collect();
                    let mut earlier = acknowledged.iter().take_while(|it| it.precedes(newest));
                    if let Some(&missed) = earlier.find(|it| !found.contains(&it.input)) {
                        let text = || {
                            format!(
                                "{op} found {} but not {}, although {missed} wrote that before \
                                 {newest} began",
                                newest.input, missed.input
                            )
                        };
                        tally.violation("reversed", key, text, &[missed, newest, op]);
                    }
                }
                _ => tally.add("strange", 1),
            }
        }
    }
    tally.require("reads", "no read was answered");
    tally.require("acknowledged", "no write was acknowledged");
    tally.finish_about("sets")
}
