//! Checks that a bank neither creates nor loses money, that no account is overdrawn, and that one
//! order of the transfers explains all reads.
//!
//! The last property is weaker than linearizability: transfers keep their intervals, but a read may
//! return the balances from any time before it completed. Stale reads therefore cannot violate it.
//! A violation means that two reads saw two transfers in different orders (a long fork), or that a
//! read saw a state that never existed.

use histories::{History, Operation, Operations, Point, Value};

use super::tally::Tally;
use super::{AnalysisContext, by_key, done_at, is_ok, may_have_happened, name_of};
use crate::{Check, ModelKind, ModelOptions, Verdict, linearizability};

const COUNTS: [&str; 8] = [
    "transfers",
    "acknowledged",
    "refused",
    "reads",
    "wrong totals",
    "overdrawn",
    "forks",
    "strange",
];

/// The initial balances are inferred only if at most this many transfers began before the first
/// read completed.
const EARLY_MAX: usize = 10;

/// Checks `transfer` and `read`. If the initial balances are unknown, all reads must still have the
/// same total.
pub(super) fn check(operations: &[Operation], context: &AnalysisContext<'_>) -> Check {
    let mut tally = Tally::new("bank", &COUNTS);
    let start = context.initial.and_then(total);
    let mut sound: Vec<&Operation> = Vec::new();
    for (key, operations) in by_key(operations) {
        let mut expected = start;
        for &operation in &operations {
            match &*operation.f {
                "transfer" => {
                    let refused = operation.output == Value::Bool(false);
                    tally.add("transfers", 1);
                    tally.add("acknowledged", usize::from(is_ok(operation) && !refused));
                    tally.add("refused", usize::from(is_ok(operation) && refused));
                    if !refused {
                        sound.push(operation);
                    }
                }
                "read" if done_at(operation).is_none() => {}
                "read" if judge_read(&key, operation, &mut expected, &mut tally) => {
                    sound.push(operation);
                }
                "read" => {}
                _ => tally.add("strange", 1),
            }
        }
    }
    if tally.count("reads") == 0 {
        tally.unknown("no read was answered");
    }
    if tally.count("acknowledged") == 0 {
        tally.unknown("no transfer was acknowledged");
    }
    tally.unknown_if_strange("banks");
    if tally.count("strange") == 0 && context.linearizable != Some(Verdict::Valid) {
        judge_order(&sound, context, &mut tally);
    }
    tally.finish()
}

/// Infers the initial balances from the first read.
///
/// If no transfer began before that read completed, its result is the answer. Otherwise the read
/// may include some of those transfers, and exactly one candidate must look like a usual test
/// setup: equal balances, or all money in one account. Returns `None` if the balances cannot be
/// inferred, or if the history has several banks with different initial balances.
pub fn starting_balances(operations: &Operations<'_>) -> Option<Value> {
    let operations = operations.to_vec();
    let starts = by_key(&operations)
        .into_values()
        .map(|one| infer_initial(&one));
    let mut starts = starts.collect::<Option<Vec<Value>>>()?.into_iter();
    let first = starts.next()?;
    starts.all(|other| other == first).then_some(first)
}

fn infer_initial(operations: &[&Operation]) -> Option<Value> {
    let reads = operations.iter().copied();
    let reads = reads.filter(|one| &*one.f == "read" && total(&one.output).is_some());
    let first = reads.min_by_key(|read| done_at(read).unwrap_or(u64::MAX))?;
    let ended = done_at(first)?;
    let transfers = operations.iter().copied().filter(|one| {
        &*one.f == "transfer"
            && may_have_happened(one)
            && one.output != Value::Bool(false)
            && one.invoked.index < ended
    });
    let transfers: Vec<&Value> = transfers.map(|one| &one.input).collect();
    if transfers.is_empty() {
        return Some(first.output.clone());
    }
    if transfers.len() > EARLY_MAX {
        return None;
    }
    let mut starts = (0..1_u32 << transfers.len()).filter_map(|seen| {
        let of_seen = (0..).zip(&transfers).filter(|(at, _)| seen >> at & 1 == 1);
        let undone = of_seen.map(|(_, transfer)| *transfer);
        undo_transfers(&first.output, undone).filter(is_usual_start)
    });
    let start = starts.next()?;
    starts.all(|other| other == start).then_some(start)
}

/// Returns `balances` with `transfers` undone.
fn undo_transfers<'a>(
    balances: &Value,
    transfers: impl Iterator<Item = &'a Value>,
) -> Option<Value> {
    let Value::Map(mut accounts) = balances.clone() else {
        return None;
    };
    for transfer in transfers {
        let amount = transfer.get("amount")?.as_int()?;
        for (end, change) in [("from", amount), ("to", amount.checked_neg()?)] {
            // In JSON, account names are strings as map keys but may be numbers in a transfer.
            let name = transfer.get(end)?.to_string();
            let mut named = accounts.iter_mut();
            let (_, balance) = named.find(|(account, _)| {
                account.to_string().trim_matches('"') == name.trim_matches('"')
            })?;
            *balance = Value::Int(balance.as_int()?.checked_add(change)?);
        }
    }
    Some(Value::Map(accounts))
}

/// Returns whether all balances are equal or one account holds all the money.
fn is_usual_start(balances: &Value) -> bool {
    let Value::Map(accounts) = balances else {
        return false;
    };
    let held: Vec<i64> = accounts
        .iter()
        .filter_map(|(_, held)| held.as_int())
        .collect();
    let holders = held.iter().filter(|held| **held != 0).count();
    held.iter().all(|held| *held >= 0) && (holders == 1 || held.iter().all(|one| *one == held[0]))
}

fn total(balances: &Value) -> Option<i128> {
    let Value::Map(entries) = balances else {
        return None;
    };
    entries
        .iter()
        .map(|(_, balance)| balance.as_int().map(i128::from))
        .sum()
}

/// Checks that a read has the expected total and no negative balance. Returns whether it passes.
fn judge_read(
    key: &Value,
    read: &Operation,
    expected: &mut Option<i128>,
    tally: &mut Tally,
) -> bool {
    let Some(sum) = total(&read.output) else {
        tally.add("strange", 1);
        return false;
    };
    tally.add("reads", 1);
    let expected = *expected.get_or_insert(sum);
    let name = name_of(read);
    if sum != expected {
        let text = || format!("{name} found {sum} on all accounts together, expected {expected}");
        tally.violation("wrong totals", key, text, &[read]);
    }
    let overdrawn = overdrawn(&read.output);
    if let Some((account, balance)) = overdrawn {
        let text = || format!("{name} found {balance} on account {account}");
        tally.violation("overdrawn", key, text, &[read]);
    }
    sum == expected && overdrawn.is_none()
}

fn overdrawn(balances: &Value) -> Option<(&Value, i64)> {
    let Value::Map(entries) = balances else {
        return None;
    };
    let mut entries = entries
        .iter()
        .filter_map(|(name, balance)| Some((name, balance.as_int()?)));
    entries.find(|(_, balance)| *balance < 0)
}

/// Checks that one order of the transfers explains all reads, which may be arbitrarily stale.
fn judge_order(sound: &[&Operation], context: &AnalysisContext<'_>, tally: &mut Tally) {
    let Some(initial) = context.initial else {
        tally.unknown("the initial balances are not known");
        return;
    };
    let widened: Vec<Operation> = sound.iter().map(|operation| widen(operation)).collect();
    let history = History::from_operations(&widened);
    let options = ModelOptions {
        initial: Some(initial.clone()),
        ..ModelOptions::new(ModelKind::Bank)
    };
    let judged = linearizability(
        &history.operations(),
        &options,
        context.limits,
        context.cancel,
    );
    let judged = match judged {
        Ok(judged) => judged,
        Err(error) => {
            tally.unknown(error.to_string());
            return;
        }
    };
    match (judged.check.verdict, judged.counterexample) {
        (Verdict::Valid, _) => {}
        (Verdict::Invalid, Some(found)) => {
            let core = found.core.iter().filter_map(|one| {
                let end = one.operation.ended?.index;
                sound
                    .iter()
                    .copied()
                    .find(|known| done_at(known) == Some(end))
            });
            let core: Vec<&Operation> = core.collect();
            let reads: Vec<String> = core
                .iter()
                .filter(|one| &*one.f == "read")
                .map(|one| name_of(one))
                .collect();
            let key = found.key.unwrap_or_default();
            let text = || {
                format!(
                    "no single order of the transfers explains the reads {}, even if they are stale",
                    reads.join(" and ")
                )
            };
            tally.violation("forks", &key, text, &core);
        }
        (_, _) => {
            let why = judged.check.reason.unwrap_or_default();
            tally.unknown(format!(
                "whether one order explains all reads was not decided: {why}"
            ));
        }
    }
}

/// Moves the invocation of a read to the start of the history, so that the read may be stale.
fn widen(operation: &Operation) -> Operation {
    match &*operation.f {
        "read" => Operation {
            invoked: Point::default(),
            ..operation.clone()
        },
        _ => operation.clone(),
    }
}
