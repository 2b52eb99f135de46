//! What an analysis is given besides the history.

use histories::Value;

use super::transactions::Consistency;
use crate::limits::{Cancel, Limits};
use crate::results::Verdict;

/// The inputs of an analysis other than the history.
#[derive(Debug, Clone, Copy)]
pub struct AnalysisContext<'a> {
    /// The initial value, if any. For the bank, this is a map of balances.
    pub initial: Option<&'a Value>,
    /// The verdict of the linearizability check with the workload's model, if that check ran.
    pub linearizable: Option<Verdict>,
    /// The index of the event by which the nodes had had time to converge, if it is recorded.
    pub settled_index: Option<u64>,
    /// The models that transactions must all satisfy. Empty means strict serializability.
    pub consistency: &'a [Consistency],
    /// Resource limits for analyses that search.
    pub limits: &'a Limits,
    /// Cancels a search.
    pub cancel: &'a Cancel,
}
