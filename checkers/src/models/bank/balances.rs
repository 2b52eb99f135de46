//! The state of a bank.

use std::collections::BTreeMap;
use std::sync::Arc;

use histories::Value;

use crate::model::brief;
use crate::models::table::Table;

/// The nonzero balances.
pub(super) type Balances = Table<Arc<str>, i64>;

pub(super) fn balance(balances: &Balances, account: &Arc<str>) -> i64 {
    balances.get(account).copied().unwrap_or(0)
}

pub(super) fn set_balance(balances: &mut Balances, account: &Arc<str>, balance: i64) {
    balances.set(account, (balance != 0).then_some(balance));
}

/// The name of an account.
pub(super) fn account(value: &Value) -> Option<Arc<str>> {
    match value {
        Value::Text(name) => Some(Arc::clone(name)),
        Value::Int(number) => Some(number.to_string().into()),
        Value::Nil | Value::Bool(_) | Value::List(_) | Value::Map(_) => None,
    }
}

/// Parses a map of balances. The error describes the invalid input.
pub(super) fn balances(value: &Value) -> Result<Balances, String> {
    let shown = || brief(&value.to_string());
    let Value::Map(entries) = value else {
        return Err(format!("the balances {}", shown()));
    };
    let mut held = BTreeMap::new();
    for (name, balance) in entries {
        let (Some(name), Some(balance)) = (account(name), balance.as_int()) else {
            return Err(format!("the balance {balance} of {name} in {}", shown()));
        };
        if held.insert(name, balance).is_some() {
            return Err(format!("an account named twice in {}", shown()));
        }
    }
    held.retain(|_, balance| *balance != 0);
    Ok(held.into_iter().collect())
}

pub(super) fn show(balances: &Balances) -> String {
    let shown: Vec<String> = balances
        .shown()
        .iter()
        .map(|(account, balance)| format!("{account} {balance}"))
        .collect();
    format!("({})", brief(&shown.join(", ")))
}
