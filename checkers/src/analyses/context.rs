//! What an analysis is given besides the history.

use histories::Value;

use super::transactions::Consistency;
use crate::limits::{Cancel, Limits};
use crate::results::Verdict;

/// The inputs of an analysis other than the history.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub struct AnalysisContext<'a> {
    /// The initial value, if any. For the bank, this is a map of balances.
    pub initial: Option<&'a Value>,
    /// The verdict of the linearizability check with the workload's model, if that check ran.
    pub linearizable: Option<Verdict>,
    /// The index of the event by which the nodes had had time to converge, if it is recorded.
    pub settled_index: Option<u64>,
    /// The models that transactions must all satisfy. With none, they must be strictly serializable.
    pub consistency: &'a [Consistency],
    /// Resource limits for analyses that search.
    pub limits: &'a Limits,
    /// Cancels a search.
    pub cancel: &'a Cancel,
    /// Whether another tool recorded the history. A violation then says if Jepsen would allow it.
    pub is_foreign: bool,
    /// Whether a stale read is a violation to `set-full`.
    pub forbids_stale_reads: bool,
    /// Whether the accounts of a bank may be overdrawn.
    pub negative_balances: bool,
    /// The sum of a bank's balances, if it is known.
    pub total_amount: Option<i64>,
    /// The names of a bank's accounts. Empty if they are not known.
    pub accounts: &'a [String],
    /// Whether the check `kafka` orders sends by their offsets too, and allows cycles.
    pub ww_deps: bool,
}

impl<'a> AnalysisContext<'a> {
    /// Returns a context with no initial value and the default of every setting.
    pub fn new(limits: &'a Limits, cancel: &'a Cancel) -> Self {
        AnalysisContext {
            initial: None,
            linearizable: None,
            settled_index: None,
            consistency: &[],
            limits,
            cancel,
            is_foreign: false,
            forbids_stale_reads: false,
            negative_balances: false,
            total_amount: None,
            accounts: &[],
            ww_deps: false,
        }
    }
}
