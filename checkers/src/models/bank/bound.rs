//! Projects a bank history onto a lower or upper bound of one account's balance.
//!
//! The lower bound keeps only reads and transfers out of the account. The only changes it ignores
//! are deposits, so in a sequential history the balance is never below the bound. A read gives the
//! exact balance and resets the bound to it. A read below the bound therefore contradicts the
//! operations before it.
//!
//! The upper bound is symmetric: it keeps deposits and detects reads that are too high. In both
//! cases a counterexample can omit the ignored operations.

use std::sync::Arc;

use histories::Value;

use super::{Balances, BankOp, Transfer, balance, set_balance};
use crate::Monitored;
use crate::oracle::Interval;

/// Which bound of the balance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Side {
    /// The lower bound.
    Floor,
    /// The upper bound.
    Ceiling,
}

/// An operation projected onto a bound of one account's balance.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Bound {
    account: Arc<str>,
    side: Side,
    does: Does,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
enum Does {
    /// Moves the bound by this amount.
    Moves(i64),
    /// Found this balance.
    Finds(i64),
}

/// Returns the names of both bounds of each account.
pub(super) fn things<'a>(accounts: impl Iterator<Item = &'a Arc<str>>) -> Vec<Value> {
    let name = |account: &Arc<str>, side: &str| {
        Value::List(vec![Value::Text(Arc::clone(account)), side.into()])
    };
    accounts
        .flat_map(|account| [name(account, "floor"), name(account, "ceiling")])
        .collect()
}

/// Projects the operation onto the bound that `thing` names.
pub(super) fn aspect(op: &BankOp, thing: &Value) -> Option<BankOp> {
    let [Value::Text(account), side] = thing.as_list()? else {
        return None;
    };
    let side = match side.as_text()? {
        "floor" => Side::Floor,
        _ => Side::Ceiling,
    };
    let does = match op {
        BankOp::Read(found) => Does::Finds(balance(found, account)),
        BankOp::Transfer(Transfer { from, to, amount }) => {
            let moves = match side {
                Side::Floor => from,
                Side::Ceiling => to,
            };
            (moves == account && from != to && *amount > 0).then_some(Does::Moves(*amount))?
        }
        BankOp::Refused(_) => return None,
        BankOp::Bound(bound) => return Some(BankOp::Bound(bound.clone())),
    };
    Some(BankOp::Bound(Bound {
        account: Arc::clone(account),
        side,
        does,
    }))
}

impl Bound {
    pub(super) fn step(&self, state: &Balances) -> Option<Balances> {
        let held = balance(state, &self.account);
        let next = match (self.does, self.side) {
            (Does::Moves(amount), Side::Floor) => held.checked_sub(amount)?,
            (Does::Moves(amount), Side::Ceiling) => held.checked_add(amount)?,
            (Does::Finds(found), Side::Floor) => (held <= found).then_some(found)?,
            (Does::Finds(found), Side::Ceiling) => (held >= found).then_some(found)?,
        };
        let mut state = Arc::clone(state);
        if next != held {
            set_balance(Arc::make_mut(&mut state), &self.account, next);
        }
        Some(state)
    }

    pub(super) fn finds(&self) -> Option<i64> {
        match self.does {
            Does::Finds(found) => Some(found),
            Does::Moves(_) => None,
        }
    }

    /// Returns the balances after a read, assuming that only this bound ever changes.
    pub(super) fn leaves(&self, initial: &Balances) -> Option<Balances> {
        let found = self.finds()?;
        let mut state = Arc::clone(initial);
        set_balance(Arc::make_mut(&mut state), &self.account, found);
        Some(state)
    }

    fn is_same_bound(&self, other: &Bound) -> bool {
        self.account == other.account && self.side == other.side
    }

    pub(super) fn describe(&self) -> String {
        let account = &self.account;
        match (self.does, self.side) {
            (Does::Finds(found), _) => format!("read of {found} on {account}"),
            (Does::Moves(amount), Side::Floor) => format!("transfer of {amount} from {account}"),
            (Does::Moves(amount), Side::Ceiling) => format!("transfer of {amount} to {account}"),
        }
    }
}

/// Returns whether all operations concern the same bound of the same account.
pub(super) fn share_one_bound<'a>(mut ops: impl Iterator<Item = &'a BankOp>) -> bool {
    let Some(BankOp::Bound(first)) = ops.next() else {
        return false;
    };
    ops.all(|op| matches!(op, BankOp::Bound(bound) if bound.is_same_bound(first)))
}

/// Finds a read that violates the bound, or returns `None`.
///
/// The bound is an earlier read or the initial balance, adjusted by all transfers that may have
/// happened since. Transfers that completed before the earlier read are part of the conflict,
/// because they cannot have taken effect later.
pub(super) fn contradiction(initial: &Balances, history: &[Interval<BankOp>]) -> Option<Monitored> {
    if !share_one_bound(history.iter().map(|interval| &interval.op)) {
        return None;
    }
    let bound = |call: usize| match &history[call].op {
        BankOp::Bound(bound) => Some(bound),
        _ => None,
    };
    let first = bound(0)?;
    // Negation turns an upper bound into a lower bound.
    let sign = match first.side {
        Side::Floor => 1,
        Side::Ceiling => -1,
    };
    let start = sign * i128::from(balance(initial, &first.account));
    let mut events: Vec<(u64, usize, bool)> = Vec::with_capacity(2 * history.len());
    for (call, interval) in history.iter().enumerate() {
        events.push((interval.begins, call, false));
        events.extend(interval.ends.map(|ends| (ends, call, true)));
    }
    events.sort_unstable();
    // The sums of the transfers that have begun and of those that have completed.
    let (mut begun, mut completed_sum) = (0_i128, 0_i128);
    // `completed_sum_at` is `completed_sum` at each read's start. `most` is the completed read with
    // the best bound.
    let mut completed_sum_at = vec![0_i128; history.len()];
    let mut most: (i128, Option<usize>) = (start, None);
    let mut before = vec![most; history.len()];
    for (_, call, ends) in events {
        match (bound(call)?.does, ends) {
            (Does::Moves(amount), false) => begun += i128::from(amount),
            (Does::Moves(amount), true) => completed_sum += i128::from(amount),
            (Does::Finds(_), false) => {
                completed_sum_at[call] = completed_sum;
                before[call] = most;
            }
            (Does::Finds(found), true) => {
                let found = sign * i128::from(found);
                let (left, earlier) = before[call];
                if found < left - begun {
                    return Some(Monitored::Violated(blamed(history, earlier, call)));
                }
                let leaves = found + completed_sum_at[call];
                if leaves > most.0 {
                    most = (leaves, Some(call));
                }
            }
        }
    }
    None
}

/// Returns the two reads, and the transfers that completed before the earlier one began.
fn blamed(history: &[Interval<BankOp>], earlier: Option<usize>, later: usize) -> Vec<usize> {
    let from = earlier.map_or(0, |earlier| history[earlier].begins);
    let is_move = |op: &BankOp| matches!(op, BankOp::Bound(bound) if bound.finds().is_none());
    let moved = history.iter().enumerate().filter(|(_, interval)| {
        is_move(&interval.op) && interval.ends.is_some_and(|ends| ends < from)
    });
    let moved = moved.map(|(call, _)| call);
    moved.chain(earlier).chain([later]).collect()
}

#[cfg(test)]
mod tests;
