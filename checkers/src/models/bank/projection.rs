//! Projects a bank history onto a lower or upper bound of a balance: that of one account, or of two
//! accounts together. With up to five accounts, these cover every way to divide the money in two.
//!
//! The projection keeps the reads, and the transfers that change the balance. Under the lower bound
//! a read is legal unless it finds less than the bound, and it resets the bound to what it found.
//! In a sequential history the bound is the balance, so the projection is legal too.
//!
//! A higher lower bound makes nothing legal. So a counterexample can omit every deposit and read
//! that it does not need, and no subset sums arise. The upper bound is symmetric.

use std::sync::Arc;

use histories::Value;

use super::balances::{Balances, account};
use super::bound::{Accounts, Bound, Does, Side};
use super::{BankOp, Transfer};
use crate::model::{Interval, Monitored};

/// How many pairs of accounts are proposed.
const PAIRS_MAX: usize = 16;
/// How many recent reads are tried as the start of a contradiction that needs few deposits.
const READS_TRIED_MAX: usize = 48;

/// Returns the names of both bounds of each account, and then of pairs of accounts.
pub(super) fn things<'a>(accounts: impl Iterator<Item = &'a Arc<str>>) -> Vec<Value> {
    let accounts: Vec<Value> = accounts.map(|name| Value::Text(Arc::clone(name))).collect();
    let singles = accounts.iter().map(|one| [one.clone(), Value::Nil]);
    let pairs = accounts.iter().enumerate().flat_map(|(at, second)| {
        let firsts = accounts[..at].iter();
        firsts.map(|first| [first.clone(), second.clone()])
    });
    let bounds = |[first, second]: [Value; 2]| {
        ["floor", "ceiling"]
            .map(|side| Value::List(vec![first.clone(), second.clone(), side.into()]))
    };
    let all = singles.chain(pairs.take(PAIRS_MAX));
    all.flat_map(bounds).collect()
}

/// Projects the operation onto the bound that `thing` names.
pub(super) fn aspect(op: &BankOp, thing: &Value) -> Option<BankOp> {
    let [Value::Text(first), second, side] = thing.as_list()? else {
        return None;
    };
    let accounts = Accounts(Arc::clone(first), account(second));
    let side = match side.as_text()? {
        "floor" => Side::Floor,
        _ => Side::Ceiling,
    };
    let does = match op {
        BankOp::Read(found) => Does::Finds(accounts.balance(found)),
        BankOp::Transfer(Transfer { from, to, amount }) => {
            let sign = i64::from(accounts.contains(to)) - i64::from(accounts.contains(from));
            Does::Adds(Some(sign * amount).filter(|adds| *adds != 0)?)
        }
        BankOp::Refused(_) => return None,
        BankOp::Bound(_) => return Some(op.clone()),
    };
    Some(BankOp::Bound(Bound {
        accounts,
        side,
        does,
    }))
}

fn as_bound(op: &BankOp) -> Option<&Bound> {
    match op {
        BankOp::Bound(bound) => Some(bound),
        _ => None,
    }
}

/// Returns whether all operations concern the same bound of the same accounts.
pub(super) fn share_one_bound<'a>(mut ops: impl Iterator<Item = &'a BankOp>) -> bool {
    let Some(first) = ops.next().and_then(as_bound) else {
        return false;
    };
    let is_same = |bound: &Bound| bound.accounts == first.accounts && bound.side == first.side;
    ops.all(|op| as_bound(op).is_some_and(is_same))
}

/// A lower bound, and the read that it starts from. `None` stands for the initial balance.
type Floor = (i128, Option<usize>);

/// Finds a read that violates the bound, or returns `None`.
///
/// The lower bound for a read is an earlier read or the initial balance, plus the deposits that
/// certainly came between the two, minus the withdrawals that may have.
pub(super) fn contradiction(initial: &Balances, history: &[Interval<BankOp>]) -> Option<Monitored> {
    if !share_one_bound(history.iter().map(|interval| &interval.op)) {
        return None;
    }
    let mut events: Vec<(u64, usize, bool)> = Vec::with_capacity(2 * history.len());
    for (call, interval) in history.iter().enumerate() {
        events.push((interval.begins, call, false));
        events.extend(interval.ends.map(|ends| (ends, call, true)));
    }
    events.sort_unstable();
    // The sums of the completed deposits, the invoked withdrawals and the completed withdrawals.
    let (mut deposited, mut withdrawing, mut withdrawn) = (0, 0, 0);
    // The floors from the completed reads, in that order. Each holds once `deposited` is added and
    // `withdrawing` subtracted. `highest[n]` is the highest of the first `n + 1`.
    let first = as_bound(&history[0].op)?;
    let mut floors: Vec<Floor> = vec![(first.as_floor(first.accounts.balance(initial)), None)];
    let mut highest = floors.clone();
    // For each read, the highest floor and `withdrawn` when it began.
    let mut at_begin = vec![(floors[0], 0); history.len()];
    for (_, call, ends) in events {
        let bound = as_bound(&history[call].op)?;
        match (bound.does, ends) {
            (Does::Adds(amount), false) if bound.loosens() => withdrawing -= bound.as_floor(amount),
            (Does::Adds(amount), true) if bound.loosens() => withdrawn -= bound.as_floor(amount),
            (Does::Adds(_), false) => {}
            (Does::Adds(amount), true) => {
                deposited += bound.as_floor(amount);
                // The reads that ended after the deposit began may already show it.
                let begins = Some(history[call].begins);
                let is_before = |it: &Floor| it.1.is_none_or(|read| history[read].ends < begins);
                highest.truncate(floors.partition_point(is_before));
                for floor in &mut floors[highest.len()..] {
                    floor.0 -= bound.as_floor(amount);
                }
            }
            (Does::Finds(_), false) => {
                let (floor, earlier) = *highest.last()?;
                at_begin[call] = ((floor + deposited, earlier), withdrawn);
            }
            (Does::Finds(found), true) => {
                let ((floor, earlier), withdrawn) = at_begin[call];
                if bound.as_floor(found) < floor - withdrawing {
                    let recent = floors.iter().rev().take(READS_TRIED_MAX);
                    let starts = recent.map(|floor| floor.1).chain([earlier]);
                    let blames = starts.filter_map(|start| blame(initial, history, start, call));
                    let (_, blamed) = blames.min_by_key(|(deposits, _)| *deposits)?;
                    return Some(Monitored::Violated(blamed));
                }
                floors.push((bound.as_floor(found) + withdrawn - deposited, Some(call)));
            }
        }
        for &floor in &floors[highest.len()..] {
            highest.push(floor.max(*highest.last()?));
        }
    }
    None
}

/// Returns the calls that show the read `later` to be below the floor from `earlier`, if it is, and
/// how many of them are deposits.
///
/// They are the two reads, as few of the deposits between them as suffice, and the withdrawals that
/// completed before the earlier read began and so cannot have taken effect later.
fn blame(
    initial: &Balances,
    history: &[Interval<BankOp>],
    earlier: Option<usize>,
    later: usize,
) -> Option<(usize, Vec<usize>)> {
    let is_before = |one: usize, other: usize| {
        let ends = history[one].ends;
        ends.is_some_and(|ends| ends < history[other].begins)
    };
    if earlier.is_some_and(|read| !is_before(read, later)) {
        return None;
    }
    let (mut blamed, mut deposits) = (Vec::new(), Vec::new());
    // The amount by which `later` exceeds the floor.
    let mut excess = 0;
    for (call, interval) in history.iter().enumerate() {
        let bound = as_bound(&interval.op)?;
        match bound.does {
            Does::Finds(found) if Some(call) == earlier => excess -= bound.as_floor(found),
            Does::Finds(found) if call == later => {
                let start = earlier.map_or(bound.accounts.balance(initial), |_| 0);
                excess += bound.as_floor(found) - bound.as_floor(start);
            }
            Does::Finds(_) => {}
            Does::Adds(amount) if bound.loosens() => {
                if earlier.is_some_and(|read| is_before(call, read)) {
                    blamed.push(call);
                } else if !is_before(later, call) {
                    excess -= bound.as_floor(amount);
                }
            }
            Does::Adds(amount) => {
                if earlier.is_none_or(|read| is_before(read, call)) && is_before(call, later) {
                    deposits.push((bound.as_floor(amount), call));
                }
            }
        }
    }
    deposits.sort_unstable();
    let withdrawals = blamed.len();
    while excess >= 0 {
        let (largest, call) = deposits.pop()?;
        excess -= largest;
        blamed.push(call);
    }
    let deposits = blamed.len() - withdrawals;
    blamed.extend(earlier.into_iter().chain([later]));
    Some((deposits, blamed))
}

#[cfg(test)]
mod tests {
    //! Tests the projection onto one account against the oracle.

    use super::*;
    use crate::engines::oracle;
    use crate::model::{Model, NilReads};
    use crate::models::Bank;
    use crate::testing::compare::{Comparison, compare, random, without_unobserved};
    use crate::testing::{chance, random_intervals};

    const NODES_MAX: u64 = 1_000_000;

    fn bank() -> Bank {
        let initial = histories::edn::parse_value("{a 3, b 3}").unwrap();
        Bank::new(Some(&initial), NilReads::Observe).unwrap()
    }

    fn history(seed: u64) -> Vec<Interval<BankOp>> {
        let mut chance = chance(seed);
        let names: [Arc<str>; 3] = ["a".into(), "b".into(), "c".into()];
        let (count, width) = (3 + chance.below(4) as usize, 1 + chance.below(3) as usize);
        let mut held = bank().initial(None);
        random_intervals(&mut chance, count, width, |chance| {
            let mut account = || Arc::clone(chance.pick(&names).unwrap());
            let transfer = BankOp::Transfer(Transfer {
                from: account(),
                to: account(),
                amount: 1 + chance.below(2) as i64,
            });
            let op = match chance.below(6) {
                0..3 => transfer,
                // A read that shows a transfer that was never invoked.
                3 => BankOp::Read(bank().step(&held, &transfer).unwrap_or_default()),
                _ => BankOp::Read(held.clone()),
            };
            if chance.chance(4, 5)
                && let Some(next) = bank().step(&held, &op)
            {
                held = next;
            }
            op
        })
    }

    /// Projects the history onto a bound chosen by `seed`.
    fn projected(history: &[Interval<BankOp>], seed: u64) -> Vec<Interval<BankOp>> {
        let names: [Arc<str>; 3] = ["a".into(), "b".into(), "c".into()];
        let things = things(names.iter());
        let thing = &things[seed as usize % things.len()];
        let project = |interval: &Interval<BankOp>| {
            Some(Interval {
                op: aspect(&interval.op, thing)?,
                begins: interval.begins,
                ends: interval.ends,
            })
        };
        history.iter().filter_map(project).collect()
    }

    /// Goal: projection preserves linearizability. Method: small histories against the oracle.
    #[test]
    #[ignore = "slow"]
    fn projection_preserves_linearizability() {
        let judge = |seed: u64| {
            let history = history(seed);
            let has_order = |history: &[Interval<BankOp>]| {
                oracle::is_linearizable(&bank(), &bank().initial(None), history, NODES_MAX).unwrap()
            };
            match (has_order(&history), has_order(&projected(&history, seed))) {
                (true, false) => Comparison::Wrong(format!("{history:#?}")),
                (false, false) => Comparison::Violated,
                (true, true) => Comparison::Linearizable,
                (false, true) => Comparison::NotApplicable,
            }
        };
        let tally = random(20_000, judge);
        tally.assert_right();
        assert!(
            tally.violated > 1_000 && tally.linearizable > 1_000,
            "{tally:?}"
        );
    }

    /// Goal: the blamed operations contradict each other, and open reads do not affect the verdict.
    /// Method: small histories against the oracle.
    #[test]
    #[ignore = "slow"]
    fn blamed_operations_are_not_linearizable() {
        let blames = |seed: u64| {
            let history = projected(&history(seed), seed);
            compare(
                &bank(),
                &history,
                contradiction(&bank().initial(None), &history),
            )
        };
        let tally = random(20_000, blames);
        assert_eq!(tally.wrong, 0, "{:?}", tally.example);
        assert!(
            tally.violated > 1_000 && tally.not_applicable > 1_000,
            "{tally:?}"
        );
        let left_out = |seed: u64| without_unobserved(&bank(), &projected(&history(seed), seed));
        random(20_000, left_out).assert_right();
    }
}
