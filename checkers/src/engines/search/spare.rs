//! The open calls that a configuration can still place: those that have begun and are unused.
//!
//! A long history has thousands of open calls. The sets share their parts, so a change costs a
//! logarithm of that, and a scan skips the calls that are used.

use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;

/// The ID of an interned set. Equal sets have equal IDs.
pub(super) type Spare = u32;

/// The empty set.
pub(super) const NO_SPARE: Spare = 0;

/// Interned multisets of numbers, as binary tries. A leaf is the count of its number.
#[derive(Debug)]
pub(super) struct SpareSets {
    /// The lower and the upper half of each trie.
    halves: IndexSet<[u32; 2], FxBuildHasher>,
    height: u32,
}

impl SpareSets {
    /// Creates the sets of the numbers below `bound`.
    pub(super) fn new(bound: usize) -> Self {
        SpareSets {
            halves: IndexSet::from_iter([[NO_SPARE; 2]]),
            height: bound.next_power_of_two().ilog2(),
        }
    }

    /// Returns the set with `change` added to the count of `number`.
    pub(super) fn changed(&mut self, set: Spare, number: u32, change: i32) -> Spare {
        self.changed_at(self.height, set, number, change)
    }

    fn changed_at(&mut self, height: u32, set: Spare, number: u32, change: i32) -> Spare {
        let Some(below) = height.checked_sub(1) else {
            return set.saturating_add_signed(change);
        };
        let (mut halves, half) = (self.halves[set as usize], (number >> below & 1) as usize);
        halves[half] = self.changed_at(below, halves[half], number, change);
        self.halves.insert_full(halves).0 as Spare
    }

    /// Returns how often the set has `number`.
    pub(super) fn count(&self, set: Spare, number: u32) -> u32 {
        let half = |set: Spare, bit: u32| self.halves[set as usize][(number >> bit & 1) as usize];
        (0..self.height).rev().fold(set, half)
    }

    /// Returns the distinct numbers of the set with their counts, the highest first.
    pub(super) fn descending(&self, set: Spare) -> impl Iterator<Item = (u32, u32)> {
        let mut left = vec![(self.height, set, 0)];
        std::iter::from_fn(move || {
            loop {
                match left.pop()? {
                    (_, NO_SPARE, _) => {}
                    (0, count, number) => return Some((number, count)),
                    (height, set, prefix) => {
                        let halves = self.halves[set as usize].into_iter().zip(2 * prefix..);
                        left.extend(halves.map(|(half, prefix)| (height - 1, half, prefix)));
                    }
                }
            }
        })
    }

    /// Returns whether `set` has every number at least as often as `other`.
    pub(super) fn includes(&self, set: Spare, other: Spare) -> bool {
        self.includes_at(self.height, set, other)
    }

    fn includes_at(&self, height: u32, set: Spare, other: Spare) -> bool {
        if height == 0 || set == other || set == NO_SPARE || other == NO_SPARE {
            return set >= other;
        }
        let [set, other] = [set, other].map(|it| self.halves[it as usize]);
        (0..2).all(|half| self.includes_at(height - 1, set[half], other[half]))
    }

    /// Estimates the memory in use.
    pub(super) fn bytes(&self) -> usize {
        self.halves.capacity() * 32
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::chance;

    /// Goal: the tries behave as arrays of counts do. Method: random changes to earlier sets.
    #[test]
    fn sets_match_arrays_of_counts() {
        for bound in [1, 2, 5] {
            let (mut chance, mut sets) = (chance(1), SpareSets::new(bound));
            let mut all = vec![(NO_SPARE, vec![0_u32; bound])];
            for _ in 0..200 {
                let (set, mut counts) = chance.pick(&all).unwrap().clone();
                let number = chance.below(bound as u64) as usize;
                let is_taken = counts[number] > 0 && chance.chance(1, 2);
                let change = if is_taken { -1 } else { 1 };
                counts[number] = counts[number].saturating_add_signed(change);
                let set = sets.changed(set, number as u32, change);
                assert_eq!(sets.count(set, number as u32), counts[number]);
                let held = (0..bound as u32).zip(counts.clone()).filter(|it| it.1 > 0);
                assert!(sets.descending(set).eq(held.rev()));
                for (other, others) in &all {
                    let includes = counts.iter().zip(others).all(|(own, other)| own >= other);
                    assert_eq!(sets.includes(set, *other), includes);
                    assert_eq!(set == *other, counts == *others);
                }
                all.push((set, counts));
            }
        }
    }
}
