//! Counts the distinct keys of a history.

use histories::Operations;
use rustc_hash::FxHashSet;

/// Counts the operations' own keys.
pub fn count(operations: &Operations<'_>) -> u64 {
    let mut keys = FxHashSet::default();
    for number in 0..operations.len() {
        keys.insert(operations.packed(number).key);
    }
    keys.len() as u64
}

/// Counts the keys in the steps of transactions.
pub fn count_in_steps(operations: &Operations<'_>) -> u64 {
    let (events, mut keys) = (operations.events(), FxHashSet::default());
    for number in 0..operations.len() {
        let invoked = events.values()[operations.positions(number).0];
        let steps = events.list(invoked).unwrap_or_default().iter();
        keys.extend(steps.filter_map(|step| events.list(step)?.get(1)));
    }
    keys.len() as u64
}
