//! Bit sets of slots, with a capacity of 64, 256 or any number.

use std::fmt::Debug;
use std::hash::Hash;

/// A set of slots whose capacity is fixed at creation.
pub(crate) trait Mask: Clone + Ord + Hash + Debug + 'static {
    /// Creates an empty set for slots below `width`.
    fn empty(width: usize) -> Self;

    /// Returns the heap memory of a set for slots below `width`.
    fn heap_bytes(width: usize) -> usize;

    fn words(&self) -> &[u64];
    fn words_mut(&mut self) -> &mut [u64];

    #[inline]
    fn has(&self, slot: u32) -> bool {
        self.words()[slot as usize / 64] >> (slot % 64) & 1 == 1
    }

    /// Adds a slot that is not in the set, or removes one that is.
    #[inline]
    fn flip(&mut self, slot: u32) {
        self.words_mut()[slot as usize / 64] ^= 1 << (slot % 64);
    }

    /// Returns the number of slots in the set.
    fn count(&self) -> u32 {
        self.words().iter().map(|word| word.count_ones()).sum()
    }

    /// Returns the intersection.
    #[inline]
    fn and(&self, other: &Self) -> Self {
        combine(self.clone(), other, |mine, other| mine & other)
    }

    /// Returns the slots that are in only one of the sets.
    #[inline]
    fn xor(&self, other: &Self) -> Self {
        combine(self.clone(), other, |mine, other| mine ^ other)
    }

    /// Returns the union.
    #[inline]
    fn or(self, other: &Self) -> Self {
        combine(self, other, |mine, other| mine | other)
    }

    /// Returns the slots that are in `self` but not in `other`.
    #[inline]
    fn without(&self, other: &Self) -> Self {
        combine(self.clone(), other, |mine, other| mine & !other)
    }

    /// Returns whether `other` is a subset of `self`.
    #[inline]
    fn contains_all(&self, other: &Self) -> bool {
        let mut words = self.words().iter().zip(other.words());
        words.all(|(mine, other)| other & !mine == 0)
    }

    /// Iterates over the slots in ascending order.
    #[inline]
    fn slots(&self) -> impl Iterator<Item = u32> {
        let words = self.words();
        // `rest` has the unvisited bits of the word before `next`.
        let (mut next, mut rest) = (0, 0_u64);
        std::iter::from_fn(move || {
            while rest == 0 {
                rest = *words.get(next)?;
                next += 1;
            }
            let slot = (next as u32 - 1) * 64 + rest.trailing_zeros();
            rest &= rest - 1;
            Some(slot)
        })
    }
}

#[inline]
fn combine<M: Mask>(mut mask: M, other: &M, word: impl Fn(u64, u64) -> u64) -> M {
    for (mine, &other) in mask.words_mut().iter_mut().zip(other.words()) {
        *mine = word(*mine, other);
    }
    mask
}

/// Slots below 64 times `N`.
impl<const N: usize> Mask for [u64; N] {
    fn empty(_width: usize) -> Self {
        [0; N]
    }

    fn heap_bytes(_width: usize) -> usize {
        0
    }

    fn words(&self) -> &[u64] {
        self
    }

    fn words_mut(&mut self) -> &mut [u64] {
        self
    }
}

/// Any number of slots.
impl Mask for Box<[u64]> {
    fn empty(width: usize) -> Self {
        vec![0; width.div_ceil(64)].into()
    }

    fn heap_bytes(width: usize) -> usize {
        width.div_ceil(64) * 8
    }

    fn words(&self) -> &[u64] {
        self
    }

    fn words_mut(&mut self) -> &mut [u64] {
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn behaves_as_a_set<M: Mask>(width: usize) {
        let mut mask = M::empty(width);
        let last = width as u32 - 1;
        for slot in [0, last / 2, last] {
            assert!(!mask.has(slot));
            mask.flip(slot);
            assert!(mask.has(slot));
        }
        let mut fewer = mask.clone();
        fewer.flip(last);
        assert!(!fewer.has(last));
        assert!(mask.contains_all(&fewer) && !fewer.contains_all(&mask));
        assert_eq!(M::empty(width).slots().next(), None);
        let slots: Vec<u32> = mask.slots().collect();
        assert_eq!(slots, [0, last / 2, last]);
        assert_eq!(mask.count(), 3);
        assert_eq!(mask.and(&fewer), fewer);
        assert_eq!(mask.without(&fewer).slots().collect::<Vec<u32>>(), [last]);
        assert_eq!(fewer.or(&mask), mask);
    }

    #[test]
    fn masks_of_every_kind_are_sets() {
        behaves_as_a_set::<[u64; 1]>(64);
        behaves_as_a_set::<[u64; 4]>(256);
        behaves_as_a_set::<Box<[u64]>>(65);
        behaves_as_a_set::<Box<[u64]>>(1000);
    }
}
