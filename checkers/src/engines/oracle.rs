//! A brute-force reference checker that tries every order.
//!
//! It shares no code with the engines, so it can verify them in tests and confirm a counterexample
//! before it is shown. The algorithm is from Wing and Gong, "Testing and verifying concurrent
//! objects", 1993, with memoization added.

use rustc_hash::FxHashSet;

pub use crate::model::Interval;
use crate::model::Model;

/// The maximum number of operations that the oracle accepts.
pub(crate) const OPERATIONS_MAX: usize = 64;

/// Returns whether some sequential order of the operations is legal for the model and preserves the
/// order of non-overlapping operations.
///
/// Returns `None` if there are more than `OPERATIONS_MAX` operations, or if the search needs more
/// than `nodes_max` configurations.
pub fn is_linearizable<M: Model>(
    model: &M,
    initial: &M::State,
    intervals: &[Interval<M::Op>],
    nodes_max: u64,
) -> Option<bool> {
    if intervals.len() > OPERATIONS_MAX {
        return None;
    }
    let mut seen = FxHashSet::default();
    let mut stack = vec![(0_u64, initial.clone())];
    while let Some((placed, state)) = stack.pop() {
        if first_end(intervals, placed).is_none() {
            return Some(true);
        }
        if seen.contains(&(placed, state.clone())) {
            continue;
        }
        if seen.len() as u64 >= nodes_max {
            return None;
        }
        for next in candidates(intervals, placed) {
            if let Some(state) = model.step(&state, &intervals[next].op) {
                stack.push((placed | 1 << next, state));
            }
        }
        seen.insert((placed, state));
    }
    Some(false)
}

/// Returns the unplaced operations that no other unplaced operation precedes in real time.
pub(crate) fn candidates<Op>(
    intervals: &[Interval<Op>],
    placed: u64,
) -> impl Iterator<Item = usize> {
    let first_end = first_end(intervals, placed).unwrap_or(u64::MAX);
    (0..intervals.len()).filter(move |&i| placed >> i & 1 == 0 && intervals[i].begins <= first_end)
}

/// Returns the earliest completion of an unplaced operation, or `None` if only open ones remain.
fn first_end<Op>(intervals: &[Interval<Op>], placed: u64) -> Option<u64> {
    intervals
        .iter()
        .enumerate()
        .filter(|(i, _)| placed >> i & 1 == 0)
        .filter_map(|(_, interval)| interval.ends)
        .min()
}
