//! How many open calls of each class a configuration has used.

use rustc_hash::FxHashMap;

/// The ID of an interned set of used calls.
pub(crate) type Used = u32;

/// The set in which nothing is used.
pub(crate) const NONE_USED: Used = 0;

/// Interned sets of used calls. A set is a sorted list of `(class, count)` pairs with positive
/// counts. Calls of a class are interchangeable, so they are used in invocation order.
#[derive(Debug)]
pub(crate) struct UsedSets {
    sets: Vec<Box<[(u32, u32)]>>,
    numbers: FxHashMap<Box<[(u32, u32)]>, Used>,
    pub bytes: usize,
}

impl Default for UsedSets {
    fn default() -> Self {
        UsedSets {
            sets: vec![Box::default()],
            numbers: FxHashMap::from_iter([(Box::default(), NONE_USED)]),
            bytes: 0,
        }
    }
}

impl UsedSets {
    /// Returns the number of sets.
    pub(crate) fn len(&self) -> usize {
        self.sets.len()
    }

    pub(crate) fn get(&self, used: Used) -> &[(u32, u32)] {
        &self.sets[used as usize]
    }

    /// Returns the number of used calls in `class`.
    #[inline]
    pub(crate) fn count(&self, used: Used, class: u32) -> u32 {
        if used == NONE_USED {
            return 0;
        }
        let set = self.get(used);
        let at = set.binary_search_by_key(&class, |pair| pair.0);
        at.map_or(0, |at| set[at].1)
    }

    /// Returns the total number of used calls.
    pub(crate) fn total(&self, used: Used) -> u32 {
        self.get(used).iter().map(|pair| pair.1).sum()
    }

    /// R3: returns whether `a` uses no more calls than `b` in every class.
    #[inline]
    pub(crate) fn is_within(&self, a: Used, b: Used) -> bool {
        a == b || a == NONE_USED || {
            let mut more = self.get(b).iter();
            self.get(a).iter().all(|&(class, count)| {
                let other = more.find(|pair| pair.0 >= class);
                other.is_some_and(|other| other.0 == class && other.1 >= count)
            })
        }
    }

    /// Returns the set with one more call of `class`, minus other classes that match `forget`.
    pub(crate) fn plus_one(
        &mut self,
        used: Used,
        class: u32,
        forget: impl Fn(u32) -> bool,
    ) -> Used {
        let mut set = Vec::with_capacity(self.get(used).len() + 1);
        let stays = |pair: &&(u32, u32)| pair.0 == class || !forget(pair.0);
        set.extend(self.get(used).iter().filter(stays));
        match set.binary_search_by_key(&class, |pair: &(u32, u32)| pair.0) {
            Ok(at) => set[at].1 += 1,
            Err(at) => set.insert(at, (class, 1)),
        }
        self.intern(&set)
    }

    pub(crate) fn intern(&mut self, set: &[(u32, u32)]) -> Used {
        if let Some(&number) = self.numbers.get(set) {
            return number;
        }
        let number = self.sets.len() as Used;
        self.bytes += 2 * size_of_val(set) + 64;
        self.sets.push(set.into());
        self.numbers.insert(set.into(), number);
        number
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_are_interned_and_compared() {
        let (mut sets, a, b) = (UsedSets::default(), 3, 1);
        let one_a = sets.plus_one(NONE_USED, a, |_| false);
        let one_b = sets.plus_one(NONE_USED, b, |_| false);
        let both = sets.plus_one(one_a, b, |_| false);
        let two_a = sets.plus_one(both, a, |_| true);
        assert_eq!(sets.plus_one(one_b, a, |_| false), both);
        assert_eq!(sets.get(two_a), [(a, 2)]);
        assert_eq!((sets.count(both, a), sets.count(both, 2)), (1, 0));
        assert_eq!(sets.total(both), 2);
        assert!(sets.is_within(one_a, both) && sets.is_within(NONE_USED, one_a));
        assert!(!sets.is_within(both, one_a) && !sets.is_within(one_a, one_b));
        assert!(sets.is_within(one_a, two_a) && !sets.is_within(two_a, both));
    }
}
