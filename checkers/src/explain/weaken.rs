//! The interface between the shrinker and a history.

use crate::limits::Budget;
use crate::search::Decision;

/// A history that can be reduced in ways that preserve linearizability.
pub(crate) trait Weaken: Sized {
    /// Returns the number of moments.
    fn moments(&self) -> usize;

    /// Returns the number of calls.
    fn calls(&self) -> usize;

    /// Returns the positions at which the selected calls return, in order.
    fn returns(&self, only: Only) -> Vec<u32>;

    /// Returns the position at which `call` returns.
    fn return_of(&self, call: u32) -> u32;

    /// Returns whether the call is an update that observes nothing.
    fn is_blind(&self, call: u32) -> bool;

    /// Returns the prefix before `end`, in which all but the `bounded` calls are open.
    fn weakened(&self, end: usize, bounded: impl Fn(u32) -> bool) -> Self;

    /// Drops the calls that returned before `cut` and starts from every state possible there.
    /// Returns `None` if the model cannot list those states.
    fn without_before(&self, cut: usize) -> Option<Self>;

    /// Decides linearizability. A violation's event ends a non-linearizable prefix.
    fn decide(&self, budget: &Budget) -> Decision;
}

/// Selects the calls to weaken.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Only {
    /// Observers only.
    Observers,
    /// All calls.
    All,
}
