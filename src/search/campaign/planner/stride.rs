//! Stride scheduling: the next turn goes to whatever has had the least for its share.

use std::collections::BTreeMap;

/// What each key has had, divided by its share at the time.
#[derive(Debug)]
pub(super) struct Stride<K>(BTreeMap<K, f64>);

impl<K> Default for Stride<K> {
    fn default() -> Self {
        Stride(BTreeMap::new())
    }
}

impl<K: Ord + Copy> Stride<K> {
    /// Sorts keys by where another turn of the usual cost would take them, so large shares begin. Equals keep their order.
    pub(super) fn rank(&self, shares: &mut Vec<(K, f64)>, usual: f64) {
        let after_turn = |(key, share): &(K, f64)| self.0.get(key).unwrap_or(&0.0) + usual / share;
        shares.retain(|(_, share)| *share > 0.0);
        shares.sort_by(|one, other| after_turn(one).total_cmp(&after_turn(other)));
    }

    pub(super) fn has_had_turn(&self, key: K) -> bool {
        self.0.get(&key).is_some_and(|had| *had > 0.0)
    }

    pub(super) fn charge(&mut self, (key, share): (K, f64), cost: f64) {
        *self.0.entry(key).or_default() += cost / share;
    }
}
