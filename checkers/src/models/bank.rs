//! A bank: money moves between accounts and is never created, lost or spent twice.

mod balances;
mod bound;
mod projection;

use std::collections::BTreeSet;
use std::hash::BuildHasher;
use std::sync::Arc;

use histories::{Operation, Value};
use rustc_hash::FxBuildHasher;

use super::{Descriptor, FEWER_CLIENTS, Object};
use crate::model::erased::Erased;
use crate::model::{
    Interval, Model, ModelError, Monitored, NilReads, brief, is_known, require_no_argument,
};
use crate::models::InitialError;
use crate::models::monitors::sums::{self, Sum};
use balances::{Balances, account, balance, balances, set_balance, show};
use bound::Bound;

pub(super) static BANK: Descriptor = Descriptor {
    name: "bank",
    build: |initial, nil_reads| Ok(Erased::new(Bank::new(initial, nil_reads)?)),
    object: Object::Bank,
    is_by_key: true,
    are_parts_keys: true,
    reads: &["read"],
    easier: FEWER_CLIENTS,
};

const TRANSFER: &str = "a map with from, to and amount, as {from 0, to 1, amount 5}";
const READ: &str = "a map from every account to its balance, a whole number";

/// The model `bank`: transfers between accounts, and atomic reads of all balances. No account may
/// be overdrawn, unless the options allow negative balances.
///
/// An account is a name or a number. JSON map keys are strings, so 1 and "1" are the same account.
/// An omitted account has the balance 0.
#[derive(Debug, Clone)]
pub struct Bank {
    initial: Balances,
    nil_reads: NilReads,
    may_overdraw: bool,
}

impl Bank {
    /// Creates the model. Accounts start with the balances in the map `initial`, all others with 0.
    /// The map is required, because no money can move between empty accounts.
    pub fn new(initial: Option<&Value>, nil_reads: NilReads) -> Result<Self, InitialError> {
        Bank::with_overdrafts(initial, nil_reads, false)
    }

    /// Creates the model. If `may_overdraw`, every transfer may succeed, and any may be refused.
    pub(crate) fn with_overdrafts(
        initial: Option<&Value>,
        nil_reads: NilReads,
        may_overdraw: bool,
    ) -> Result<Self, InitialError> {
        let start = balances(initial.unwrap_or(&Value::Nil));
        // The total never grows, so only an overdraft can overflow if the total fits.
        let total = |held: &Balances| {
            held.iter().try_fold(0_i64, |sum, (_, balance)| {
                sum.checked_add(*balance)
                    .filter(|_| may_overdraw || *balance >= 0)
            })
        };
        match start {
            Ok(initial) if total(&initial).is_some() => Ok(Bank {
                initial,
                nil_reads,
                may_overdraw,
            }),
            Ok(_) | Err(_) => Err(InitialError {
                model: "bank",
                initial: initial.unwrap_or(&Value::Nil).to_string(),
                expected: "a map from account to balance, as {a 10, b 10}, none negative",
            }),
        }
    }

    fn parse_transfer(&self, operation: &Operation) -> Result<BankOp, ModelError> {
        let input = &operation.input;
        let error = |expected: &str| {
            let found = format!("a transfer with the argument {}", brief(&input.to_string()));
            ModelError::new(self.name(), operation, found, expected)
        };
        let end = |name: &str| input.get(name).and_then(account);
        let amount = input.get("amount").and_then(Value::as_int);
        let (Some(from), Some(to), Some(amount)) = (end("from"), end("to"), amount) else {
            return Err(error(TRANSFER));
        };
        if amount < 0 {
            return Err(error("an amount that is not negative"));
        }
        let transfer = Transfer { from, to, amount };
        match &operation.output {
            _ if !is_known(operation) => Ok(BankOp::Transfer(transfer)),
            Value::Bool(false) => Ok(BankOp::Refused(transfer)),
            Value::Nil | Value::Bool(true) => Ok(BankOp::Transfer(transfer)),
            output if output == input => Ok(BankOp::Transfer(transfer)),
            output => Err(ModelError::new(
                self.name(),
                operation,
                format!("a transfer with the result {}", brief(&output.to_string())),
                "nil, true, or false (the account held less)",
            )),
        }
    }
}

impl Model for Bank {
    type State = Balances;
    type Op = BankOp;

    fn name(&self) -> &'static str {
        BANK.name
    }

    fn parse(&self, operation: &Operation) -> Result<Option<BankOp>, ModelError> {
        match &*operation.f {
            "transfer" => self.parse_transfer(operation).map(Some),
            "read" if !is_known(operation) => Ok(None),
            "read" if operation.output.is_nil() && self.nil_reads == NilReads::Any => Ok(None),
            "read" => {
                require_no_argument(self.name(), operation)?;
                match balances(&operation.output) {
                    Ok(balances) => Ok(Some(BankOp::Read(balances))),
                    Err(found) => Err(ModelError::new(self.name(), operation, found, READ)),
                }
            }
            _ => Err(ModelError::unknown_f(
                self.name(),
                operation,
                "transfer or read",
            )),
        }
    }

    fn part(&self, operation: &Operation, _op: &BankOp) -> Option<Value> {
        Some(operation.key.clone().unwrap_or_default())
    }

    fn initial(&self, _part: Option<&Value>) -> Balances {
        self.initial.fork()
    }

    fn step(&self, state: &Balances, op: &BankOp) -> Option<Balances> {
        match op {
            BankOp::Bound(bound) => bound.step(state),
            BankOp::Read(found) => (state == found).then(|| state.fork()),
            BankOp::Refused(transfer) => (self.may_overdraw
                || balance(state, &transfer.from) < transfer.amount)
                .then(|| state.fork()),
            BankOp::Transfer(Transfer { from, to, amount }) => {
                let held = balance(state, from).checked_sub(*amount);
                let held = held.filter(|held| self.may_overdraw || *held >= 0)?;
                if from == to || *amount == 0 {
                    return Some(state.fork());
                }
                let raised = balance(state, to).checked_add(*amount)?;
                let mut state = state.fork();
                set_balance(&mut state, from, held);
                set_balance(&mut state, to, raised);
                Some(state)
            }
        }
    }

    fn is_observer(&self, op: &BankOp) -> bool {
        match op {
            BankOp::Read(_) | BankOp::Refused(_) => true,
            BankOp::Transfer(Transfer { from, to, amount }) => from == to || *amount == 0,
            BankOp::Bound(_) => false,
        }
    }

    /// Drops open calls only in a history projected onto one bound: those that keep or tighten the
    /// bound, and so never make another operation legal.
    fn unobserved(
        &self,
        _starts: &[Balances],
        completed: &[&BankOp],
        open: &[&BankOp],
    ) -> Vec<bool> {
        let is_one_bound = projection::share_one_bound(completed.iter().chain(open).copied());
        let tightens = |op: &BankOp| matches!(op, BankOp::Bound(bound) if !bound.loosens());
        open.iter().map(|op| is_one_bound && tightens(op)).collect()
    }

    fn leaves(&self, op: &BankOp, among: &[&BankOp]) -> Option<Balances> {
        match op {
            BankOp::Read(found) => Some(found.fork()),
            BankOp::Bound(bound) => projection::share_one_bound(among.iter().copied())
                .then(|| bound.leaves(&self.initial))
                .flatten(),
            BankOp::Refused(_) | BankOp::Transfer(_) => None,
        }
    }

    /// Uses reads of all balances to infer which transfers have not taken effect yet.
    fn monitor(
        &self,
        initial: &Balances,
        history: &[Interval<BankOp>],
        is_late: &dyn Fn() -> bool,
    ) -> Option<Monitored> {
        if history
            .iter()
            .any(|interval| matches!(interval.op, BankOp::Bound(_)))
        {
            return projection::contradiction(initial, history);
        }
        let (start, sums) = sums_of(initial, history);
        sums::decide(self, (initial, start), history, &sums, is_late).or_else(|| {
            let read = history.iter().position(|it| {
                let is_off =
                    matches!(&it.op, BankOp::Read(found) if money(found) != money(initial));
                is_off && it.ends.is_some()
            });
            Some(Monitored::Violated(vec![read?]))
        })
    }

    /// Returns the lower and the upper bound of each account, and then of pairs of accounts.
    fn things(&self, _ops: &[&BankOp], among: &[&BankOp]) -> Vec<Value> {
        let mut accounts: BTreeSet<&Arc<str>> = self.initial.iter().map(|(name, _)| name).collect();
        for op in among {
            if let BankOp::Transfer(Transfer { from, to, .. }) = op {
                accounts.extend([from, to]);
            }
        }
        projection::things(accounts.into_iter())
    }

    fn aspect(&self, op: &BankOp, thing: &Value) -> Option<BankOp> {
        projection::aspect(op, thing)
    }

    /// The sum is the total of all accounts, or of those in the projection.
    fn term(&self, op: &BankOp) -> Option<(i128, Option<i128>)> {
        Some(match op {
            BankOp::Read(found) => (0, Some(money(found) - money(&self.initial))),
            BankOp::Transfer(_) | BankOp::Refused(_) => (0, None),
            BankOp::Bound(bound) => bound.term(&self.initial),
        })
    }

    fn state_bytes(&self, state: &Balances) -> usize {
        state.own_bytes()
    }

    fn describe(&self, op: &BankOp) -> String {
        match op {
            BankOp::Transfer(Transfer { from, to, amount }) => {
                format!("transfer of {amount} from {from} to {to}")
            }
            BankOp::Refused(Transfer { from, to, amount }) => {
                format!("transfer of {amount} from {from} to {to} that was refused")
            }
            BankOp::Read(found) => format!("read of {}", show(found)),
            BankOp::Bound(bound) => bound.describe(),
        }
    }

    fn describe_state(&self, state: &Balances) -> String {
        format!("the balances are {}", show(state))
    }
}

/// Returns the sum of all balances.
fn money(balances: &Balances) -> i128 {
    balances.iter().map(|it| i128::from(it.1)).sum()
}

/// Returns a linear hash of the balances, with a separate factor for each account.
fn total(balances: &Balances) -> u64 {
    let all = balances.iter();
    all.fold(0, |sum, (account, balance)| {
        sum.wrapping_add(part(account, *balance))
    })
}

/// Returns one account's term in that hash.
fn part(account: &Arc<str>, balance: i64) -> u64 {
    sums::scattered(FxBuildHasher.hash_one(account)).wrapping_mul(balance as u64)
}

/// Returns the hash of the initial balances, and the `Sum` of each operation.
pub(crate) fn sums_of(initial: &Balances, history: &[Interval<BankOp>]) -> (u64, Vec<Sum>) {
    let sums = history.iter().map(|interval| sum(&interval.op));
    (total(initial), sums.collect())
}

/// Returns the operation's change to the hash, and the hash that it observed.
fn sum(op: &BankOp) -> Sum {
    match op {
        BankOp::Transfer(Transfer { from, to, amount }) => Sum {
            adds: part(to, *amount).wrapping_sub(part(from, *amount)),
            finds: None,
        },
        BankOp::Refused(_) | BankOp::Bound(_) => Sum {
            adds: 0,
            finds: None,
        },
        BankOp::Read(found) => Sum {
            adds: 0,
            finds: Some(total(found)),
        },
    }
}

/// An operation on a bank.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum BankOp {
    /// Moved an amount.
    Transfer(Transfer),
    /// Found less than the amount in the source account.
    Refused(Transfer),
    /// Found these nonzero balances.
    Read(Balances),
    /// An operation projected onto a bound of a balance. Parsing never produces this variant.
    Bound(Bound),
}

/// An amount to be moved.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Transfer {
    from: Arc<str>,
    to: Arc<str>,
    /// Not negative.
    amount: i64,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::models::{ModelKind, ModelOptions};
    use crate::results::Verdict;
    use crate::testing::{judge_rows, samples};
    use Verdict::{Invalid, Valid};

    fn options() -> ModelOptions {
        let initial = histories::edn::parse_value("{0 10, 1 10, 2 0}").unwrap();
        ModelOptions {
            initial: Some(initial),
            ..ModelOptions::new(ModelKind::Bank)
        }
    }

    #[test]
    fn bank_histories() {
        judge_rows(
            &options(),
            &[
                ("0 read nil -> {0 10, 1 10} @0 1", Valid),
                ("0 read nil -> {\"0\" 10, \"1\" 10, \"2\" 0} @0 1", Valid),
                ("0 read nil -> {0 10} @0 1", Invalid),
                ("0 read nil -> {0 10, 1 10, 3 1} @0 1", Invalid),
                (
                    "0 transfer {:from 0, :to 1, :amount 5} -> {:from 0, :to 1, :amount 5} @0 1; \
                     0 read nil -> {0 5, 1 15} @2 3",
                    Valid,
                ),
                (
                    "0 transfer {:from 0, :to 1, :amount 5} -> true @0 1; \
                     0 read nil -> {0 10, 1 10} @2 3",
                    Invalid,
                ),
                // Half of a transfer is never seen.
                (
                    "0 transfer {:from 0, :to 1, :amount 5} -> nil @0 9; \
                     1 read nil -> {0 5, 1 10} @2 3",
                    Invalid,
                ),
                (
                    "0 transfer {:from 0, :to 1, :amount 5} -> nil @0 9; \
                     1 read nil -> {0 10, 1 10} @2 3; 1 read nil -> {0 5, 1 15} @4 5",
                    Valid,
                ),
                (
                    "0 transfer {:from 0, :to 1, :amount 5} -> nil @0 9; \
                     1 read nil -> {0 5, 1 15} @2 3; 1 read nil -> {0 10, 1 10} @4 5",
                    Invalid,
                ),
                // No account is overdrawn.
                (
                    "0 transfer {:from 0, :to 1, :amount 11} -> nil @0 1",
                    Invalid,
                ),
                (
                    "0 transfer {:from 0, :to 1, :amount 11} -> false @0 1",
                    Valid,
                ),
                (
                    "0 transfer {:from 0, :to 1, :amount 10} -> false @0 1",
                    Invalid,
                ),
                (
                    "0 transfer {:from 1, :to 0, :amount 1} -> nil @0 9; \
                     1 transfer {:from 0, :to 2, :amount 11} -> nil @1 8",
                    Valid,
                ),
                (
                    "0 transfer {:from 7, :to 0, :amount 1} -> nil @0 1",
                    Invalid,
                ),
                (
                    "0 transfer {:from 0, :to 0, :amount 10} -> nil @0 1; \
                     0 read nil -> {0 10, 1 10} @2 3",
                    Valid,
                ),
                (
                    "0 transfer {:from 0, :to 0, :amount 11} -> nil @0 1",
                    Invalid,
                ),
                // An unknown transfer happened late, or never, or was refused.
                (
                    "0 transfer {:from 0, :to 1, :amount 5} -> ? @0 ?; \
                     1 read nil -> {0 10, 1 10} @2 3; 1 read nil -> {0 5, 1 15} @4 5",
                    Valid,
                ),
                (
                    "0 transfer {:from 0, :to 1, :amount 5} -> ? @0 ?; \
                     1 read nil -> {0 5, 1 15} @2 3; 1 read nil -> {0 0, 1 20} @4 5",
                    Invalid,
                ),
                (
                    "0 transfer {:from 0, :to 1, :amount 99} -> ? @0 ?; \
                     1 read nil -> {0 10, 1 10} @2 3",
                    Valid,
                ),
                (
                    "0 transfer {:from 0, :to 1, :amount 5} -> x @0 x; \
                     1 read nil -> {0 5, 1 15} @2 3",
                    Invalid,
                ),
                // Reads may see two commuting transfers in either order, but not in both.
                (
                    "0 transfer {:from 0, :to 2, :amount 1} -> nil @0 9; \
                     1 transfer {:from 1, :to 2, :amount 1} -> nil @1 8; \
                     2 read nil -> {0 9, 1 10, 2 1} @2 3; 2 read nil -> {0 9, 1 9, 2 2} @4 5",
                    Valid,
                ),
                (
                    "0 transfer {:from 0, :to 2, :amount 1} -> nil @0 9; \
                     1 transfer {:from 1, :to 2, :amount 1} -> nil @1 8; \
                     2 read nil -> {0 9, 1 10, 2 1} @2 3; 3 read nil -> {0 10, 1 9, 2 1} @4 5",
                    Invalid,
                ),
            ],
        );
    }

    #[test]
    fn malformed_operations_are_refused() {
        let rows = [
            (
                "transfer {:from 0, :amount 1} -> nil",
                "operation 0 has a transfer with the argument {\"from\" 0, \"amount\" 1}, but the \
                 model bank expects a map with from, to and amount, as {from 0, to 1, amount 5}",
            ),
            (
                "transfer {:from 0, :to 1, :amount -1} -> nil",
                "operation 0 has a transfer with the argument {\"from\" 0, \"to\" 1, \"amount\" \
                 -1}, but the model bank expects an amount that is not negative",
            ),
            (
                "transfer {:from 0, :to 1, :amount 1} -> 5",
                "operation 0 has a transfer with the result 5, but the model bank expects nil, \
                 true, or false (the account held less)",
            ),
            (
                "read nil -> {0 nil}",
                "operation 0 has the balance nil of 0 in {0 nil}, but the model bank expects a \
                 map from every account to its balance, a whole number",
            ),
            (
                "read nil -> {0 1, \"0\" 1}",
                "operation 0 has an account named twice in {0 1, \"0\" 1}, but the model bank \
                 expects a map from every account to its balance, a whole number",
            ),
            (
                "read nil -> nil",
                "operation 0 has the balances nil, but the model bank expects a map from every \
                 account to its balance, a whole number",
            ),
            (
                "withdraw 1 -> nil",
                "operation 0 has an operation \"withdraw\", but the model bank expects transfer \
                 or read",
            ),
        ];
        for (row, expected) in rows {
            let bank = Bank::new(Some(&Value::Map(Vec::new())), NilReads::Observe).unwrap();
            let refused = bank.parse(&samples(row)[0]).unwrap_err().to_string();
            assert_eq!(refused, expected);
        }
        let bank = Bank::new(Some(&Value::Map(Vec::new())), NilReads::Any).unwrap();
        assert_eq!(bank.parse(&samples("read nil -> nil")[0]), Ok(None));
    }

    #[test]
    fn invalid_initial_balances_are_refused() {
        for initial in [
            "nil",
            "{0 -1}",
            "[1]",
            "{0 9223372036854775807, 1 1}",
            "{0 x}",
        ] {
            let value = histories::edn::parse_value(initial).unwrap();
            let refused = Bank::new(Some(&value), NilReads::Observe).unwrap_err();
            let expected = format!(
                "the model bank cannot start from {value} (hint: give a map from account to \
                 balance, as {{a 10, b 10}}, none negative)"
            );
            assert_eq!(refused.to_string(), expected);
        }
    }
}
