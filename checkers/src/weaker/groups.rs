//! Grouping that keeps the order.

use std::hash::Hash;

use rustc_hash::FxHashMap;

/// Groups values by key, in order of first appearance.
pub(super) fn grouped<K: Eq + Hash, V>(pairs: impl IntoIterator<Item = (K, V)>) -> Vec<Vec<V>> {
    let mut places = FxHashMap::default();
    let mut groups = Vec::new();
    for (key, value) in pairs {
        let place = *places.entry(key).or_insert_with(|| {
            groups.push(Vec::new());
            groups.len() - 1
        });
        groups[place].push(value);
    }
    groups
}
