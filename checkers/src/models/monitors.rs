//! Polynomial algorithms for models other than registers, called by [`Model::monitor`].
//!
//! Each monitor decides some histories of one model exactly and returns `None` for the rest. It
//! never guesses. Tests compare each monitor with the [`oracle`](crate::engines::oracle).
//!
//! The monitor of `models/NAME.rs` is `NAME.rs` here. It knows only the operations
//! (`models/NAME/op.rs`) or, for a container, what they move. It never uses the model.
//!
//! [`Model::monitor`]: crate::model::Model::monitor

mod container;
mod cores;
pub(crate) mod counter;
pub(crate) mod fifo_queue;
pub(crate) mod mutex;
pub(crate) mod pairing;
pub(crate) mod priority_queue;
pub(crate) mod set;
pub(crate) mod stack;
pub(crate) mod sums;
pub(crate) mod versioned_register;

use crate::model::Monitored;

/// The end time of an operation that never returns.
pub(crate) const NEVER: u64 = u64::MAX;

/// Blames calls, each once and in order.
fn violated(mut calls: Vec<usize>) -> Monitored {
    calls.sort_unstable();
    calls.dedup();
    Monitored::Violated(calls)
}

/// Collects items in the order of their keys.
fn sorted<T, K: Ord>(items: impl IntoIterator<Item = T>, key: impl FnMut(&T) -> K) -> Vec<T> {
    let mut items: Vec<T> = items.into_iter().collect();
    items.sort_by_key(key);
    items
}
