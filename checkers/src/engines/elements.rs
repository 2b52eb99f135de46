//! Decides most elements of a set directly from the event columns.
//!
//! Each element is a part of a few operations, which mostly are legal in the order of their
//! invocations. Building such a part would take far longer than deciding it.

use histories::{Operations, Outcome, Packed};
use rustc_hash::FxHashMap;

/// What is left for the engines.
pub(crate) struct Sieved {
    /// The operations on the elements that need a search.
    pub left: Vec<usize>,
    /// How many elements are linearizable.
    pub decided: u64,
}

/// Replays the operations on sets that start empty. Returns `None` if there is a full read, or
/// anything irregular. The caller then falls back to the model, which reports any error.
pub(crate) fn sieve(operations: &Operations<'_>) -> Option<Sieved> {
    let [add, remove, contains] =
        ["add", "remove", "contains"].map(|name| operations.events().symbol(name));
    let mut numbers: FxHashMap<(Packed, Packed), usize> = FxHashMap::default();
    // Whether each element is in its set, or `None` once a result has not fitted.
    let mut states: Vec<Option<bool>> = Vec::new();
    let mut sources = Vec::with_capacity(operations.len());
    for source in 0..operations.len() {
        let one = operations.packed(source);
        let (f, answer) = (Some(one.f), one.output.as_bool());
        let is_backwards = one.ended.is_some_and(|it| it.index < one.invoked.index);
        let is_plain = answer.is_some() || one.output.is_nil() || one.output == one.input;
        // To the model, a result that equals the argument says nothing.
        if is_backwards || !is_plain || one.input.is_nil() || one.input.as_bool().is_some() {
            return None;
        }
        let (before, after) = match one.outcome {
            Outcome::Fail => continue,
            _ if f == add => (answer.map(|is_new| !is_new), true),
            _ if f == remove => (answer, false),
            Outcome::Info if f == contains => continue,
            _ if f == contains => (answer, answer?),
            _ => return None,
        };
        let number = *numbers.entry((one.key, one.input)).or_insert_with(|| {
            states.push(Some(false));
            states.len() - 1
        });
        let fits = |is_in: &bool| before.is_none_or(|it| it == *is_in);
        states[number] = states[number].filter(fits).map(|_| after);
        sources.push((source, number));
    }
    let left = sources.iter().filter(|it| states[it.1].is_none());
    Some(Sieved {
        left: left.map(|it| it.0).collect(),
        decided: states.iter().flatten().count() as u64,
    })
}
