//! The workload `bank`: money moves between accounts, and the total stays constant.
//!
//! | operation | argument | result |
//! |---|---|---|
//! | `transfer` | `{from, to, amount}`: two of 8 accounts, 1 to 5 | whether the balance sufficed |
//! | `read` | nil | a map from every account to its balance |
//!
//! Each account starts with a balance of 10.

use checkers::analyses::Analysis;
use checkers::models::ModelKind;
use histories::Value;

use super::descriptor::{Draws, Reads, WorkloadKind};
use super::over_kv::{Plan, Step};
use crate::data::Data;

/// The number of accounts in a bank. They are numbered from 0.
pub(crate) const ACCOUNTS: u64 = 8;
/// The initial balance of each account.
pub(crate) const INITIAL_BALANCE: i64 = 10;

/// Transfers, and reads of all balances.
pub(crate) static BANK: WorkloadKind = WorkloadKind {
    name: "bank",
    draws: Draws::ByWeight {
        weights: &[("transfer", 55), ("read", 45)],
        argument: |f, draw| match f {
            "transfer" => {
                let from = draw.below(ACCOUNTS);
                let to = (from + 1 + draw.below(ACCOUNTS - 1)) % ACCOUNTS;
                let amount = draw.below(5) + 1;
                let entries = [("from", from), ("to", to), ("amount", amount)];
                let entry =
                    |(name, number): (&str, u64)| (name.into(), number.cast_signed().into());
                Value::Map(entries.map(entry).into())
            }
            _ => Value::Nil,
        },
        has_keys: true,
    },
    optional: &[],
    reads: Reads::Pure("read"),
    model: Some(ModelKind::Bank),
    checks: &[Analysis::Bank],
    initial: || accounts(None),
    data: Some(Data::Bank),
    over_kv: Some(over_kv),
    keys: 2,
    ops_per_key: 80,
};

/// The text is the balances.
fn over_kv(f: &str, value: &Value, _process: u64) -> Option<Plan> {
    Some(match f {
        "transfer" => {
            let entry = |name| value.get(name).and_then(Value::as_u64);
            let (from, to) = (entry("from")?, entry("to")?);
            let amount = i64::try_from(entry("amount")?).ok()?;
            Plan::change(move |text| transfer(text, from, to, amount))
        }
        "read" => Plan::Read(accounts),
        _ => return None,
    })
}

fn accounts(text: Option<&str>) -> Option<Value> {
    let entry = |(account, balance): (u64, i64)| (account.to_string().into(), balance.into());
    Some(Value::Map((0..).zip(balances(text)?).map(entry).collect()))
}

fn balances(text: Option<&str>) -> Option<Vec<i64>> {
    let Some(text) = text else {
        return Some(vec![INITIAL_BALANCE; ACCOUNTS as usize]);
    };
    text.split(' ').map(|word| word.parse().ok()).collect()
}

fn transfer(text: Option<&str>, from: u64, to: u64, amount: i64) -> Option<Step> {
    let mut held = balances(text)?;
    let place = |account: u64| usize::try_from(account).ok();
    let rest = held.get(place(from)?)?.checked_sub(amount)?;
    if rest < 0 {
        return Some(Step::Nothing(false.into()));
    }
    *held.get_mut(place(from)?)? = rest;
    let more = held.get(place(to)?)?.checked_add(amount)?;
    *held.get_mut(place(to)?)? = more;
    let words: Vec<String> = held.iter().map(i64::to_string).collect();
    Some(Step::Swap {
        new: words.join(" "),
        result: true.into(),
    })
}
