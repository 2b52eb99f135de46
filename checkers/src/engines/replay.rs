//! Verifies a monitor's linearization by replaying it on the model.

use crate::model::{Interval, Model};

/// The result of a replay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Replayed {
    /// The order is a valid linearization.
    Explains,
    /// The order is not a valid linearization.
    DoesNot,
    /// The states are too large to finish the replay.
    TooLarge,
}

/// The limit on the total size of the states in one replay, in bytes.
const COPIED_BYTES_MAX: usize = 1 << 30;

/// Replays the calls in `order`. It must contain each completed call once and each open call at
/// most once, and must respect real-time order.
pub(crate) fn replay<M: Model>(
    model: &M,
    initial: &M::State,
    history: &[Interval<M::Op>],
    order: &[usize],
) -> Replayed {
    let mut placed = vec![false; history.len()];
    let (mut ops, mut began) = (Vec::with_capacity(order.len()), 0);
    for &call in order {
        let Some(interval) = history.get(call).filter(|_| !placed[call]) else {
            return Replayed::DoesNot;
        };
        placed[call] = true;
        // No call earlier in the order may begin after this one ends.
        began = began.max(interval.begins);
        if interval.ends.is_some_and(|ends| ends < began) {
            return Replayed::DoesNot;
        }
        ops.push(&interval.op);
    }
    let mut all = placed.iter().zip(history);
    if all.any(|(placed, interval)| !placed && interval.ends.is_some()) {
        return Replayed::DoesNot;
    }
    match model.allows(initial, &ops) {
        Some(true) => Replayed::Explains,
        Some(false) => Replayed::DoesNot,
        None => step_through(model, initial, &ops),
    }
}

fn step_through<M: Model>(model: &M, initial: &M::State, ops: &[&M::Op]) -> Replayed {
    let (mut state, mut copied) = (initial.clone(), 0_usize);
    for op in ops {
        match model.step(&state, op) {
            Some(next) => state = next,
            None => return Replayed::DoesNot,
        }
        copied = copied.saturating_add(model.state_bytes(&state));
        if copied > COPIED_BYTES_MAX {
            return Replayed::TooLarge;
        }
    }
    Replayed::Explains
}
