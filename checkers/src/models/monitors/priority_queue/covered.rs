//! A grow-only set of covered gaps.

use crate::models::monitors::NEVER;

/// The covered gaps, as a union-find structure.
#[derive(Debug)]
pub(super) struct Covered {
    /// A free gap points to itself, a covered gap to a later one. A final sentinel is always free.
    next: Vec<u32>,
    /// For each covered gap, the ID of its first cover.
    by: Vec<Option<u32>>,
}

impl Covered {
    pub(crate) fn none(gaps: usize) -> Self {
        Covered {
            next: (0..=gaps as u32).collect(),
            by: vec![None; gaps],
        }
    }

    /// Returns the number of gaps.
    pub(crate) fn gaps(&self) -> u64 {
        self.by.len() as u64
    }

    /// Returns the first free gap at or after `gap`, or [`NEVER`] if there is none.
    pub(crate) fn free(&mut self, gap: u64) -> u64 {
        let mut gap = gap as usize;
        while self.next[gap] as usize != gap {
            self.next[gap] = self.next[self.next[gap] as usize];
            gap = self.next[gap] as usize;
        }
        if gap < self.by.len() {
            gap as u64
        } else {
            NEVER
        }
    }

    /// Covers the gaps `begins..ends` with the cover ID `by`.
    pub(crate) fn cover(&mut self, begins: u64, ends: u64, by: usize) {
        let mut gap = self.free(begins);
        while gap < ends {
            self.by[gap as usize] = Some(by as u32);
            self.next[gap as usize] += 1;
            gap = self.free(gap);
        }
    }

    /// Returns the ID of the gap's first cover, or `None` if the gap is free.
    pub(crate) fn by(&self, gap: u64) -> Option<usize> {
        self.by[gap as usize].map(|by| by as usize)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn covered_gaps_are_not_free() {
        let mut covered = Covered::none(10);
        covered.cover(2, 5, 0);
        covered.cover(4, 7, 1);
        assert_eq!(
            [0, 2, 4, 6, 7].map(|gap| covered.free(gap)),
            [0, 7, 7, 7, 7]
        );
        assert_eq!(
            [2, 4, 5, 6].map(|gap| covered.by(gap)),
            [0, 0, 1, 1].map(Some)
        );
        covered.cover(7, NEVER, 2);
        assert_eq!((covered.free(3), covered.free(10)), (NEVER, NEVER));
    }
}
