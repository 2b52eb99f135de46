//! The workload `bank`: money moves between accounts, and the total stays constant.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `transfer` | `{from, to, amount}`: two of 8 accounts, 1 to 5 | whether the balance sufficed |
//! | `read` | nil | a map from every account to its balance |
//!
//! Each account starts with a balance of 10.

use histories::Value;

use crate::drawn::{ByWeight, Mix};

/// The number of accounts in a bank. They are numbered from 0.
pub const ACCOUNTS: u64 = 8;
/// The initial balance of each account.
pub const INITIAL_BALANCE: i64 = 10;

/// Transfers, and reads of all balances.
pub static BANK: ByWeight = ByWeight {
    name: "bank",
    model: Some("bank"),
    checks: &["bank"],
    read: Some("read"),
    mix: Mix {
        operations: &[("transfer", 55), ("read", 45)],
        argument: |f, draw| match f {
            "transfer" => {
                let from = draw.stream.below(ACCOUNTS);
                let to = (from + 1 + draw.stream.below(ACCOUNTS - 1)) % ACCOUNTS;
                let amount = draw.stream.below(5) + 1;
                let entries = [("from", from), ("to", to), ("amount", amount)];
                let entry =
                    |(name, number): (&str, u64)| (name.into(), number.cast_signed().into());
                Value::Map(entries.map(entry).into())
            }
            _ => Value::Nil,
        },
        has_keys: true,
    },
    initial: || {
        let account = |number: u64| (number.to_string().into(), INITIAL_BALANCE.into());
        Some(Value::Map((0..ACCOUNTS).map(account).collect()))
    },
    is_drained: false,
    keys: 2,
    ops_per_key: 80,
};
