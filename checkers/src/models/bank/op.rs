//! The operations of a bank.

use std::sync::Arc;

use super::bound::Bound;

/// An operation on a bank.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum BankOp {
    /// Moved an amount.
    Transfer(Transfer),
    /// Found less than the amount in the source account.
    Refused(Transfer),
    /// Found these nonzero balances, sorted by account.
    Read(Arc<Vec<(Arc<str>, i64)>>),
    /// An operation projected onto a bound of a balance. Parsing never produces this variant.
    Bound(Bound),
}

/// An amount to be moved.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Transfer {
    pub(super) from: Arc<str>,
    pub(super) to: Arc<str>,
    /// Not negative.
    pub(super) amount: i64,
}
