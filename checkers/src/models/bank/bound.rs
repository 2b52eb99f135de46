//! An operation on a lower or upper bound of a balance. `projection` says why this is useful.

use std::sync::Arc;

use super::balances::{Balances, balance, set_balance};

/// Which bound of the balance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Side {
    /// The lower bound.
    Floor,
    /// The upper bound.
    Ceiling,
}

/// An operation projected onto a bound of the balance of one account, or of two together.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Bound {
    pub(super) accounts: Accounts,
    pub(super) side: Side,
    pub(super) does: Does,
}

/// One account, or two.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Accounts(pub Arc<str>, pub Option<Arc<str>>);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Does {
    /// Adds this amount, which is negative for a withdrawal.
    Adds(i64),
    /// Found this balance.
    Finds(i64),
}

impl Accounts {
    pub(super) fn contains(&self, account: &Arc<str>) -> bool {
        self.0 == *account || self.1.as_ref() == Some(account)
    }

    fn second_balance(&self, state: &Balances) -> i64 {
        self.1.as_ref().map_or(0, |second| balance(state, second))
    }

    pub(super) fn balance(&self, state: &Balances) -> i64 {
        balance(state, &self.0).saturating_add(self.second_balance(state))
    }

    /// Returns the state in which the accounts hold `sum`. Only the first account changes.
    fn holding(&self, state: &Balances, sum: i64) -> Balances {
        let first = sum.saturating_sub(self.second_balance(state));
        let mut state = state.fork();
        if first != balance(&state, &self.0) {
            set_balance(&mut state, &self.0, first);
        }
        state
    }
}

impl Bound {
    pub(super) fn step(&self, state: &Balances) -> Option<Balances> {
        let held = self.accounts.balance(state);
        let next = match self.does {
            Does::Adds(amount) => held.saturating_add(amount),
            Does::Finds(found) => (self.as_floor(held) <= self.as_floor(found)).then_some(found)?,
        };
        Some(self.accounts.holding(state, next))
    }

    /// Negation turns an upper bound into a lower bound.
    pub(super) fn as_floor(&self, amount: i64) -> i128 {
        match self.side {
            Side::Floor => i128::from(amount),
            Side::Ceiling => -i128::from(amount),
        }
    }

    /// Returns whether the operation can make a later read legal.
    pub(super) fn loosens(&self) -> bool {
        matches!(self.does, Does::Adds(amount) if self.as_floor(amount) < 0)
    }

    /// Returns the balances after a read, assuming that only this bound ever changes.
    pub(super) fn leaves(&self, initial: &Balances) -> Option<Balances> {
        match self.does {
            Does::Finds(found) => Some(self.accounts.holding(initial, found)),
            Does::Adds(_) => None,
        }
    }

    /// See [`Model::term`](crate::model::Model::term).
    pub(super) fn term(&self, initial: &Balances) -> (i128, Option<i128>) {
        let start = i128::from(self.accounts.balance(initial));
        match self.does {
            Does::Adds(amount) => (amount.into(), None),
            Does::Finds(found) => (0, Some(i128::from(found) - start)),
        }
    }

    pub(super) fn describe(&self) -> String {
        let accounts = match &self.accounts {
            Accounts(only, None) => format!("account {only}"),
            Accounts(first, Some(second)) => format!("accounts {first} and {second}"),
        };
        match self.does {
            Does::Finds(found) if self.accounts.1.is_some() => {
                format!("read of a total of {found} in {accounts}")
            }
            Does::Finds(found) => format!("read of {found} in {accounts}"),
            Does::Adds(amount @ 0..) => format!("transfer of {amount} to {accounts}"),
            Does::Adds(amount) => format!("transfer of {} from {accounts}", -amount),
        }
    }
}
