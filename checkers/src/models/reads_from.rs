//! Hints for models in which operations depend on an update only through the value that it left.

use std::hash::Hash;

use rustc_hash::{FxHashMap, FxHashSet};

/// Implements `Model::unobserved` for a model in which an operation can depend on an update only by
/// finding a value that the update left.
pub(super) fn unobserved<'a, Op, V: Eq + Hash, Found, Left>(
    completed: &[&'a Op],
    open: &[&'a Op],
    finds: impl Fn(&'a Op) -> Found,
    leaves: impl Fn(&'a Op) -> Left,
) -> Vec<bool>
where
    Found: IntoIterator<Item = V>,
    Left: IntoIterator<Item = V>,
{
    let mut writers: FxHashMap<V, Vec<usize>> = FxHashMap::default();
    for (place, op) in open.iter().enumerate() {
        for value in leaves(op) {
            writers.entry(value).or_default().push(place);
        }
    }
    let mut unobserved = vec![true; open.len()];
    let mut readers = completed.to_vec();
    while let Some(reader) = readers.pop() {
        for value in finds(reader) {
            for place in writers.remove(&value).unwrap_or_default() {
                // What an open update finds counts only if that update may be observed.
                if std::mem::take(&mut unobserved[place]) {
                    readers.push(open[place]);
                }
            }
        }
    }
    unobserved
}

/// Returns the `written` values that the rest of the history names, and one for all the others.
pub(super) fn representatives<V: Eq + Hash>(
    written: impl Iterator<Item = V>,
    named: impl Iterator<Item = V>,
) -> Vec<V> {
    let (named, mut has_other): (FxHashSet<V>, _) = (named.collect(), false);
    let is_needed = |value: &V| named.contains(value) || !std::mem::replace(&mut has_other, true);
    written.filter(is_needed).collect()
}
