//! Compares all engines on a small history decoded from bytes. The fuzzer and the tests use this.

use histories::Value;

use crate::engines::normalise::Part;
use crate::engines::oracle;
use crate::engines::registers::zones::{self, Zones};
use crate::engines::registers::{RegisterHistory, overwrite};
use crate::engines::replay::{Replayed, replay};
use crate::engines::search::{self, Decision, LookAhead};
use crate::limits::{Budget, Cancel, Limits};
use crate::model::erased::{Erased, Op};
use crate::model::{Access, Interval, Model, NilReads};
use crate::models::{Register, RegisterOp};

/// The maximum number of operations in a history.
const OPERATIONS_MAX: usize = 14;
/// The maximum number of operations pending at once.
const WIDTH_MAX: usize = 7;

/// Decodes a register history from `bytes` and checks every engine against the oracle. Returns a
/// description of the first disagreement, if any.
///
/// The history has reads, writes, and successful and mismatched compare-and-sets. Some outcomes are
/// unknown, and values are either repeated or unique.
pub fn disagreement(bytes: &[u8]) -> Option<String> {
    let intervals = intervals(bytes);
    let values = 2 * OPERATIONS_MAX as u32 + 4;
    // The intervals are in invocation order, so each has the number of its call.
    let (history, _) = RegisterHistory::from_intervals(&intervals, values);
    // As in a real check. The search is then not compiled once more.
    let model = Erased::new(Register::with_cas(Value::Int(0), NilReads::Observe));
    let start = model.initial(None);
    let named: Vec<Interval<Op>> = intervals.iter().map(named).collect();
    let truth = oracle::is_linearizable(&model, &start, &named, u64::MAX)?;
    let budget = Budget::new(&Limits::default(), &Cancel::new());
    let mut answers: Vec<(&str, Option<bool>)> = Vec::new();
    for ahead in [LookAhead::Off, LookAhead::On] {
        let (decision, _) = overwrite::decide(&history, ahead, &budget);
        answers.push(("set of configurations", known(decision)));
    }
    let by_zones = zones::decide(&history);
    answers.extend(by_zones.map(|zones| ("zones", Some(zones == Zones::Linearizable))));
    let problem = Part::of_intervals(None, &named).problem(&model, true);
    let (decision, _) = search::decide(&problem, &budget);
    answers.push(("depth search", known(decision)));
    let in_order = search::decide_in_order(&problem, &budget);
    answers.push(("depth search in order", known(in_order)));
    if let Some(mismatch) = answers.iter().find(|(_, answer)| *answer != Some(truth)) {
        return Some(format!(
            "{mismatch:?}, but the truth is {truth}: {intervals:#?}"
        ));
    }
    let orders = [zones::order(&history), overwrite::order(&history, &budget)];
    let wrong = orders.iter().flatten().find(|order| {
        let order: Vec<usize> = order.iter().map(|&call| call as usize).collect();
        replay(&model, &start, &named, &order) != Replayed::Explains
    });
    wrong.map(|order| format!("{order:?} is no order of {intervals:#?}"))
}

fn known(decision: Decision) -> Option<bool> {
    match decision {
        Decision::Linearizable => Some(true),
        Decision::NotLinearizable { .. } => Some(false),
        Decision::Undecided { .. } => None,
    }
}

/// Decodes a history. Each byte invokes or completes an operation. An invocation takes its values
/// from the next byte.
fn intervals(bytes: &[u8]) -> Vec<Interval<Access<u32>>> {
    let mut bytes = bytes.iter().copied();
    let mode = bytes.next().unwrap_or(0);
    let unique = mode & 1 == 1;
    let mut values = if unique {
        1
    } else {
        1 + u32::from(mode >> 1) % 5
    };
    let mut decoded: Vec<Interval<Access<u32>>> = Vec::new();
    let mut under_way: Vec<usize> = Vec::new();
    let mut time = 0;
    while let Some(byte) = bytes.next() {
        time += 1;
        if byte & 1 == 0 && decoded.len() < OPERATIONS_MAX && under_way.len() < WIDTH_MAX {
            let which = u32::from(bytes.next().unwrap_or(0));
            let (a, b) = (which % values, which / 16 % values);
            let new = if unique { values } else { b };
            let op = match byte >> 1 & 3 {
                0 => Access::Read(a),
                1 if !unique => Access::Not(a),
                1 | 2 => Access::Write(new),
                _ => Access::Cas(a, new),
            };
            if unique && matches!(op, Access::Write(_) | Access::Cas(..)) {
                values += 1;
            }
            if byte >> 3 & 7 != 0 {
                under_way.push(decoded.len());
            }
            decoded.push(Interval {
                op,
                begins: time,
                ends: None,
            });
        } else if !under_way.is_empty() {
            let ends = under_way.swap_remove(usize::from(byte >> 1) % under_way.len());
            decoded[ends].ends = Some(time);
        }
    }
    for ends in under_way {
        time += 1;
        decoded[ends].ends = Some(time);
    }
    decoded
}

fn named(interval: &Interval<Access<u32>>) -> Interval<Op> {
    let value = |number: u32| Value::Int(i64::from(number));
    Interval {
        op: Op::new(match interval.op {
            Access::Read(a) => RegisterOp::Read(value(a)),
            Access::Write(a) => RegisterOp::Write(value(a)),
            Access::Not(a) => RegisterOp::Mismatch(value(a)),
            Access::Cas(a, b) => RegisterOp::Cas(value(a), value(b)),
        }),
        begins: interval.begins,
        ends: interval.ends,
    }
}

#[cfg(test)]
mod tests {
    use rayon::prelude::*;

    use super::*;
    use crate::testing::chance;

    /// Replays the fuzzer's corpus.
    #[test]
    fn all_engines_decide_the_fuzz_corpus_correctly() {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/fuzz/corpus/engines");
        let mut inputs = 0;
        for entry in std::fs::read_dir(folder).unwrap() {
            let bytes = std::fs::read(entry.unwrap().path()).unwrap();
            assert!(!intervals(&bytes).is_empty());
            assert_eq!(disagreement(&bytes), None);
            inputs += 1;
        }
        assert!(inputs >= 3);
    }

    #[test]
    fn engines_agree_on_some_histories() {
        compare(0, 3_000);
    }

    /// `CHECKERS_HISTORIES=10000000 cargo test --release -p checkers all_engines_agree -- --include-ignored` compares
    /// ten million histories. `CHECKERS_SEED` selects another range of seeds.
    #[test]
    #[ignore = "slow"]
    fn all_engines_agree() {
        let number = |name: &str| std::env::var(name).ok()?.parse::<u64>().ok();
        let histories = number("CHECKERS_HISTORIES").unwrap_or(30_000);
        compare(number("CHECKERS_SEED").unwrap_or(1) << 32, histories);
    }

    /// Compares the engines on as many histories, with seeds from `first` on.
    fn compare(first: u64, histories: u64) {
        let valid: u64 = (first..first + histories)
            .into_par_iter()
            .map(|seed| {
                let mut chance = chance(seed);
                let length = 8 + chance.below(40);
                let bytes: Vec<u8> = (0..length).map(|_| chance.below(256) as u8).collect();
                assert_eq!(disagreement(&bytes), None);
                let operations = intervals(&bytes).len() as u64;
                u64::from(operations > 4)
            })
            .sum();
        println!("{histories} histories, {valid} of them with more than 4 operations");
        assert!(valid > histories / 4, "{valid}");
    }
}
