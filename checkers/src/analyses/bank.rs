//! Checks that a bank neither creates nor loses money, that no account is overdrawn, and that one
//! order of the transfers explains all reads.
//!
//! The last property is weaker than linearizability: transfers keep their intervals, but a read may
//! return the balances from any time before it completed. Stale reads therefore cannot violate it.
//! A violation means that two reads saw two transfers in different orders (a long fork), or that a
//! read saw a state that never existed.

mod order;

use histories::{Operations, Point, Value};

use super::descriptor::AnalysisContext;
use super::descriptor::{Descriptor, Start};
use super::op::{Op, by_key, ops};
use super::tally::Tally;
use crate::models::{ModelKind, ModelOptions, Object};
use crate::results::{Check, Pattern, Verdict};

pub(super) static BANK: Descriptor = Descriptor {
    name: "bank",
    check: |operations, context| check(&ops(operations), context),
    object: Object::Bank,
    is_of_transactions: false,
    is_by_key: true,
    implied_by: Some(ModelKind::Bank),
    start: Start::Any,
    reads: &["read"],
    patterns: &[("forks", Pattern::OrderReversed)],
};

pub(super) static BANK_TOTALS: Descriptor = Descriptor {
    name: "bank-totals",
    check: |operations, context| check_totals(&ops(operations), context),
    implied_by: None,
    patterns: &[],
    ..BANK
};

/// The total of Jepsen's bank, unless a test sets another.
const JEPSENS_TOTAL: i128 = 100;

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

/// The name and the balance of each account.
type Balances<'a> = Vec<(&'a Value, i64)>;

fn balances(value: &Value) -> Option<Balances<'_>> {
    let Value::Map(accounts) = value else {
        return None;
    };
    let accounts = accounts.iter();
    accounts
        .map(|(name, held)| Some((name, held.as_int()?)))
        .collect()
}

fn total(accounts: &Balances<'_>) -> i128 {
    accounts.iter().map(|(_, held)| i128::from(*held)).sum()
}

/// Checks `transfer` and `read`. If the initial balances are unknown, all reads must still have the
/// same total.
fn check(ops: &[Op], context: &AnalysisContext<'_>) -> Check {
    let mut tally = Tally::of(&BANK, &COUNTS);
    let mut sound: Vec<&Op> = Vec::new();
    for (key, ops) in by_key(ops) {
        let mut expected = given_total(context);
        for op in ops {
            match (&*op.f, balances(&op.output)) {
                ("transfer", _) => {
                    let answer = if op.is_refused() {
                        "refused"
                    } else {
                        "acknowledged"
                    };
                    tally.add("transfers", 1);
                    tally.add(answer, usize::from(op.is_ok()));
                    sound.extend((!op.is_refused()).then_some(op));
                }
                ("read", _) if op.done().is_none() => {}
                ("read", Some(found)) => {
                    let expected = *expected.get_or_insert(total(&found));
                    let is_sound = judge_read(key, op, (&found, expected), context, &mut tally);
                    sound.extend(is_sound.then_some(op));
                }
                _ => tally.add("strange", 1),
            }
        }
    }
    tally.require("reads", "no read was answered");
    tally.require("acknowledged", "no transfer was acknowledged");
    if tally.count("strange") == 0 && context.linearizable != Some(Verdict::Valid) {
        judge_order(&sound, context, &mut tally);
    }
    finish(tally, context)
}

/// Checks only each read by itself, as Jepsen does.
fn check_totals(ops: &[Op], context: &AnalysisContext<'_>) -> Check {
    let counts = [
        "reads",
        "wrong totals",
        "overdrawn",
        "nil balances",
        "strange",
    ];
    let mut tally = Tally::of(&BANK_TOTALS, &counts);
    let mut unconfirmed = None;
    for (key, ops) in by_key(ops) {
        let mut expected = given_total(context);
        for read in ops.into_iter().filter(|op| op.is("read") && op.is_ok()) {
            match (&read.output, balances(&read.output)) {
                (Value::Nil, found) | (_, found @ Some(_)) => {
                    let found = found.unwrap_or_default();
                    let expected = *expected.get_or_insert(total(&found));
                    judge_read(key, read, (&found, expected), context, &mut tally);
                }
                (Value::Map(accounts), _) if accounts.iter().any(|(_, held)| held.is_nil()) => {
                    tally.add("reads", 1);
                    let text = || format!("{read} found an account without a balance");
                    tally.violation("nil balances", key, text, &[read]);
                }
                _ => tally.add("strange", 1),
            }
        }
        if given_total(context).is_none() {
            unconfirmed = unconfirmed.or(expected.filter(|total| *total != JEPSENS_TOTAL));
        }
    }
    if let Some(total) = unconfirmed {
        tally.unknown(format!(
            "the first read has a total of {total}, but Jepsen's default is {JEPSENS_TOTAL}: \
             --total-amount says which is right"
        ));
    }
    tally.require("reads", "no read was answered");
    finish(tally, context)
}

fn given_total(context: &AnalysisContext<'_>) -> Option<i128> {
    let of_start = || Some(total(&balances(context.initial?)?));
    context.total_amount.map(i128::from).or_else(of_start)
}

fn finish(tally: Tally, context: &AnalysisContext<'_>) -> Check {
    let is_overdrawn = tally.count("overdrawn") > 0;
    let check = tally.finish_about("banks");
    match is_overdrawn && context.is_foreign {
        true => check.with_hint("--negative-balances, if the test allows overdrafts"),
        false => check,
    }
}

/// Checks that a read has the expected total, only known accounts and no forbidden overdraft.
/// Returns whether it passes.
fn judge_read(
    key: &Value,
    read: &Op,
    (found, expected): (&Balances<'_>, i128),
    context: &AnalysisContext<'_>,
    tally: &mut Tally,
) -> bool {
    tally.add("reads", 1);
    let sum = total(found);
    if sum != expected {
        let text = || format!("{read} found {sum} on all accounts together, expected {expected}");
        tally.violation("wrong totals", key, text, &[read]);
    }
    let overdrawn = found.iter().find(|(_, balance)| *balance < 0);
    let overdrawn = overdrawn.filter(|_| !context.negative_balances);
    if let Some((account, balance)) = overdrawn {
        let text = || format!("{read} found {balance} on account {account}");
        tally.violation("overdrawn", key, text, &[read]);
    }
    let is_unknown = |name| !context.accounts.is_empty() && !context.accounts.contains(&bare(name));
    let unknown = found.iter().find(|(name, _)| is_unknown(name));
    if let Some((account, _)) = unknown {
        let text = || format!("{read} found the account {account}, which the bank does not have");
        tally.violation("unexpected accounts", key, text, &[read]);
    }
    sum == expected && overdrawn.is_none() && unknown.is_none()
}

/// In JSON, account names are strings as map keys but may be numbers in a transfer.
fn bare(name: &Value) -> String {
    name.to_string().trim_matches('"').to_owned()
}

/// Checks that one order of the transfers explains all reads, which may be arbitrarily stale.
fn judge_order(sound: &[&Op], context: &AnalysisContext<'_>, tally: &mut Tally) {
    let Some(initial) = context.initial else {
        return tally.unknown("the initial balances are not known");
    };
    let options = ModelOptions {
        initial: Some(initial.clone()),
        negative_balances: context.negative_balances,
        ..ModelOptions::new(ModelKind::Bank)
    };
    let judged = match order::judge(sound, &options, context) {
        Ok(None) => return,
        Ok(Some(judged)) => judged,
        Err(error) => return tally.unknown(error.to_string()),
    };
    match (judged.check.verdict, judged.counterexample) {
        (Verdict::Valid, _) => {}
        (Verdict::Invalid, Some(found)) => {
            let ended_at = |end: Point| sound.iter().find(|op| op.done() == Some(end.index));
            let ends = found.core.iter().filter_map(|one| one.operation.ended);
            let core: Vec<&Op> = ends.filter_map(ended_at).copied().collect();
            let reads = core.iter().filter(|op| op.is("read"));
            let reads: Vec<String> = reads.map(ToString::to_string).collect();
            let key = found.key.unwrap_or_default();
            // Transfers contradict each other only by lacking funds, which a read may have shown.
            if reads.is_empty() {
                if tally.count("overdrawn") == 0 {
                    let text = "every order of the acknowledged transfers overdraws an account";
                    tally.violation("overdrawn", &key, || text.to_owned(), &core);
                }
                return;
            }
            let text = || {
                format!(
                    "no single order of the transfers explains the reads {}, even if they are \
                     stale",
                    reads.join(" and ")
                )
            };
            tally.violation("forks", &key, text, &core);
        }
        (_, _) => tally.unknown(format!(
            "whether one order explains all reads was not decided: {} (in a long history, an order \
             is found only if no read is stale by more than {} events)",
            judged.check.reason.unwrap_or_default(),
            order::STALE_EVENTS_MAX
        )),
    }
}

/// Infers the initial balances from the first read.
///
/// If no transfer began before that read completed, its result is the answer. Otherwise the read
/// may include some of those transfers, and exactly one candidate must look like a usual test
/// setup: equal balances, or all money in one account. Returns `None` if the balances cannot be
/// inferred, or if the history has several banks with different initial balances.
pub fn starting_balances(operations: &Operations<'_>) -> Option<Value> {
    let ops: Vec<Op> = operations.iter().map(Op).collect();
    unanimous(by_key(&ops).values().map(|ops| infer_initial(ops)))?
}

fn infer_initial(ops: &[&Op]) -> Option<Value> {
    let reads = ops.iter().filter(|op| op.is("read") && op.done().is_some());
    let reads = reads.filter_map(|read| Some((read, balances(&read.output)?)));
    let (first, found) = reads.min_by_key(|(read, _)| read.done())?;
    let mut transfers = ops.to_vec();
    transfers.retain(|op| op.is("transfer") && op.may_have_happened());
    transfers.retain(|op| !op.is_refused() && !first.precedes(op));
    if transfers.is_empty() {
        return Some(first.output.clone());
    }
    if transfers.len() > EARLY_MAX {
        return None;
    }
    let starts = (0..1_u32 << transfers.len()).filter_map(|seen| {
        let mut of_seen = (0..).zip(&transfers).filter(|(at, _)| seen >> at & 1 == 1);
        of_seen.try_fold(found.clone(), |accounts, (_, op)| undo(accounts, &op.input))
    });
    let start = unanimous(starts.filter(is_usual_start))?.into_iter();
    let start = start.map(|(name, held)| (name.clone(), Value::Int(held)));
    Some(Value::Map(start.collect()))
}

/// Returns the first item if all are equal.
fn unanimous<T: PartialEq>(mut items: impl Iterator<Item = T>) -> Option<T> {
    let first = items.next()?;
    items.all(|other| other == first).then_some(first)
}

/// Returns the balances before a transfer.
fn undo<'a>(mut accounts: Balances<'a>, transfer: &Value) -> Option<Balances<'a>> {
    let amount = transfer.get("amount")?.as_int()?;
    for (end, change) in [("from", amount), ("to", amount.checked_neg()?)] {
        let name = bare(transfer.get(end)?);
        let (_, held) = accounts.iter_mut().find(|(one, _)| bare(one) == name)?;
        *held = held.checked_add(change)?;
    }
    Some(accounts)
}

/// Returns whether all balances are equal or one account holds all the money.
fn is_usual_start(accounts: &Balances<'_>) -> bool {
    let held = || accounts.iter().map(|(_, held)| *held);
    let holders = held().filter(|held| *held != 0).count();
    held().all(|held| held >= 0) && (holders == 1 || held().min() == held().max())
}
