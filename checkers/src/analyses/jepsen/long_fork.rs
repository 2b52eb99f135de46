//! Jepsen's `long-fork`. Each register is written once, and transactions read groups of registers.
//! Of two reads of a group, one must have every write that the other has.
//!
//! That holds for all pairs if it holds for neighbours, once the reads are sorted by the number of
//! writes that they have.

use std::collections::BTreeMap;

use histories::Value;
use rustc_hash::{FxHashMap, FxHashSet};

use crate::analyses::descriptor::{Descriptor, Start};
use crate::analyses::op::{Op, by_key, ops};
use crate::analyses::tally::Tally;
use crate::models::Object;
use crate::results::{Check, Pattern};

pub(in crate::analyses) static LONG_FORK: Descriptor = Descriptor {
    name: "long-fork",
    check: |operations, _| check(&ops(operations)),
    object: Object::Other,
    is_of_transactions: false,
    is_by_key: true,
    implied_by: None,
    start: Start::Empty,
    reads: &["read"],
    patterns: &[("forks", Pattern::OrderReversed)],
};

/// A read, and the value of each register of its group.
type Read<'a> = (&'a Op, BTreeMap<&'a Value, &'a Value>);

/// Checks operations of any name whose values are one step `[w register value]`, or only steps
/// `[r register value]`.
fn check(ops: &[Op]) -> Check {
    let mut tally = Tally::of(&LONG_FORK, &["writes", "reads", "forks", "strange"]);
    let mut doubt = None;
    for (key, ops) in by_key(ops) {
        match groups(&ops, &mut tally) {
            Ok(groups) => groups
                .into_iter()
                .for_each(|reads| judge(key, reads, &mut tally)),
            Err(why) => doubt = doubt.or(Some(why)),
        }
    }
    match doubt {
        Some(why) => tally.unknown(format!(
            "{why}; --check rw-register handles any transactions"
        )),
        None => tally.require("reads", "no read was answered"),
    }
    tally.finish_about("long forks")
}

/// Returns the register and the value of each step, if all steps are called `f`.
fn steps<'a>(txn: &'a Value, f: &str) -> Option<Vec<(&'a Value, &'a Value)>> {
    let step = |step: &'a Value| match step.as_list()? {
        [name, register, value] if name.as_text() == Some(f) => Some((register, value)),
        _ => None,
    };
    txn.as_list()?.iter().map(step).collect()
}

/// Groups the reads by their registers, or says why the history is not one of this test.
fn groups<'a>(ops: &[&'a Op], tally: &mut Tally) -> Result<Vec<Vec<Read<'a>>>, String> {
    let mut groups: BTreeMap<Vec<&Value>, Vec<Read<'_>>> = BTreeMap::new();
    let (mut written, mut values) = (FxHashSet::default(), FxHashMap::default());
    for &op in ops {
        if let Some([(register, _)]) = steps(&op.input, "w").as_deref() {
            tally.add("writes", 1);
            if !written.insert(*register) {
                return Err(format!("{register} is written more than once"));
            }
        } else if let Some(found) = steps(&op.output, "r") {
            tally.add("reads", 1);
            for &(register, value) in found.iter().filter(|(_, value)| !value.is_nil()) {
                if *values.entry(register).or_insert(value) != value {
                    return Err(format!("reads found two values in {register}"));
                }
            }
            let found = BTreeMap::from_iter(found);
            let group = groups.entry(found.keys().copied().collect()).or_default();
            group.push((op, found));
        } else if op.is_ok() || !(op.input.is_nil() || steps(&op.input, "r").is_some()) {
            tally.add("strange", 1);
        }
    }
    let sizes = || groups.keys().map(Vec::len);
    match sizes().min() == sizes().max() {
        true => Ok(groups.into_values().collect()),
        false => Err("the reads have different numbers of registers".to_owned()),
    }
}

fn judge(key: &Value, mut reads: Vec<Read<'_>>, tally: &mut Tally) {
    reads.sort_by_cached_key(|(_, found)| found.values().filter(|it| !it.is_nil()).count());
    for (one, other) in reads.iter().zip(reads.iter().skip(1)) {
        if let (Some(first), Some(second)) = (only_in(one, other), only_in(other, one)) {
            let (one, other) = (one.0, other.0);
            let text = || {
                format!(
                    "{one} saw the write of {first} without that of {second}, and {other} the reverse"
                )
            };
            tally.violation("forks", key, text, &[one, other]);
        }
    }
}

/// Finds a register whose write `one` has and `other` lacks.
fn only_in<'a>((_, one): &Read<'a>, (_, other): &Read<'a>) -> Option<&'a Value> {
    let mut pairs = one.iter().zip(other.values());
    let found = pairs.find(|((_, own), other)| !own.is_nil() && other.is_nil());
    found.map(|((register, _), _)| *register)
}
