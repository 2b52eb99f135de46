//! Jepsen's `set`: adds, and then one final read. That is the last read to complete, among the
//! marked ones if the history has marks. Other reads and other operations are not judged.

use histories::Value;
use indexmap::IndexMap;
use rustc_hash::{FxBuildHasher, FxHashSet};

use crate::analyses::descriptor::Descriptor;
use crate::analyses::finals::Finals;
use crate::analyses::op::{Op, by_key, ops};
use crate::analyses::tally::Tally;
use crate::results::Check;

pub(in crate::analyses) static FINAL_SET: Descriptor = Descriptor {
    name: "final-set",
    check: |operations, context| check(&ops(operations), &Finals::of(operations, context)),
    ..super::set_full::SET_FULL
};

const COUNTS: [&str; 9] = [
    "attempts",
    "acknowledged",
    "lost",
    "unexpected",
    "failed but read",
    "added too late",
    "sets never read",
    "not judged",
    "strange",
];

fn check(ops: &[Op], finals: &Finals) -> Check {
    let mut tally = Tally::of(&FINAL_SET, &COUNTS);
    for (key, ops) in by_key(ops) {
        let mut adds: IndexMap<&Value, Vec<&Op>, FxBuildHasher> = IndexMap::default();
        for &op in &ops {
            match &*op.f {
                "add" => adds.entry(&op.input).or_default().push(op),
                f => tally.add("not judged", usize::from(f != "read")),
            }
        }
        let acknowledged = adds
            .values()
            .filter(|adds| adds.iter().any(|add| add.is_ok()));
        tally.add("attempts", adds.len());
        tally.add("acknowledged", acknowledged.count());
        let reads = ops
            .iter()
            .filter(|op| op.is("read") && op.is_ok() && finals.contains(op, None));
        match reads
            .max_by_key(|read| read.done())
            .map(|read| (*read, &read.output))
        {
            Some((read, Value::List(found))) => judge(key, &adds, (read, found), &mut tally),
            None | Some((_, Value::Nil)) => {
                tally.add("sets never read", usize::from(!adds.is_empty()))
            }
            Some(_) => tally.add("strange", 1),
        }
    }
    if tally.count("sets never read") > 0 {
        tally.unknown("no final read returned the set");
    }
    if tally.count("added too late") > 0 {
        tally.unknown("the final read began before an add that it lacks was acknowledged");
    }
    tally.require("acknowledged", "no add was acknowledged");
    tally.finish_about("sets")
}

fn judge(
    key: &Value,
    adds: &IndexMap<&Value, Vec<&Op>, FxBuildHasher>,
    (read, found): (&Op, &[Value]),
    tally: &mut Tally,
) {
    let mut seen = FxHashSet::default();
    for value in found.iter().filter(|value| seen.insert(*value)) {
        match adds.get(value) {
            None => {
                let text = || format!("{read} found {value}, which no client added");
                tally.violation("unexpected", key, text, &[read]);
            }
            Some(adds) if !adds.iter().any(|add| add.may_have_happened()) => {
                let text = || format!("{read} found {value}, but every add of it failed");
                tally.harmless("failed but read", key, text, &[read, adds[0]]);
            }
            Some(_) => {}
        }
    }
    for (value, adds) in adds.iter().filter(|(value, _)| !seen.contains(*value)) {
        if let Some(&add) = adds.iter().find(|add| add.precedes(read)) {
            let text = || {
                format!(
                    "element {value} was added by {add}, but is missing from the final read, {read}"
                )
            };
            tally.violation("lost", key, text, &[add, read]);
        } else {
            tally.add(
                "added too late",
                usize::from(adds.iter().any(|add| add.is_ok())),
            );
        }
    }
}
