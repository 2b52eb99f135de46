//! Discrete time for monitors: a *gap* is the period between two consecutive events.
//!
//! An operation may take effect in any gap between its invocation and its return, and a gap holds
//! any number of operations. So a monitor assigns each operation to a gap, and then orders the
//! operations within each gap.

use crate::oracle::Interval;

/// The events of a history in order. Gap `i` follows event `i`.
#[derive(Debug)]
pub(crate) struct Gaps {
    /// The event times, sorted.
    times: Vec<u64>,
}

/// The gaps `first..end` in which an operation may take effect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct GapRange {
    pub first: usize,
    pub end: usize,
}

impl Gaps {
    pub(crate) fn of<Op>(history: &[Interval<Op>]) -> Self {
        let mut times: Vec<u64> = history
            .iter()
            .flat_map(|interval| [Some(interval.begins), interval.ends])
            .flatten()
            .collect();
        times.sort_unstable();
        Gaps { times }
    }

    /// Returns the number of gaps.
    pub(crate) fn len(&self) -> usize {
        self.times.len()
    }

    /// The first gap after this time.
    pub(crate) fn after(&self, time: u64) -> usize {
        self.times.partition_point(|event| *event < time)
    }

    /// Returns the gaps of an operation. An open operation extends through the last gap.
    pub(crate) fn range<Op>(&self, interval: &Interval<Op>) -> GapRange {
        GapRange {
            first: self.after(interval.begins),
            end: interval.ends.map_or(self.len(), |ends| self.after(ends)),
        }
    }
}

/// A grow-only set of covered gaps.
#[derive(Debug)]
pub(crate) struct Covered {
    /// A free gap points to itself, a covered gap to a later one. A final sentinel is always free.
    next: Vec<u32>,
    /// For each covered gap, the ID of its first cover.
    by: Vec<u32>,
}

impl Covered {
    pub(crate) fn none(gaps: usize) -> Self {
        Covered {
            next: (0..=gaps as u32).collect(),
            by: vec![u32::MAX; gaps],
        }
    }

    /// Returns the first free gap at or after `gap`, or the number of gaps if there is none.
    pub(crate) fn free(&mut self, gap: usize) -> usize {
        let mut found = gap;
        while self.next[found] as usize != found {
            found = self.next[found] as usize;
        }
        let mut passed = gap;
        while passed != found {
            passed = std::mem::replace(&mut self.next[passed], found as u32) as usize;
        }
        found
    }

    /// Covers the gaps `first..end` with the cover ID `by`.
    pub(crate) fn cover(&mut self, first: usize, end: usize, by: u32) {
        let mut gap = self.free(first);
        while gap < end {
            self.by[gap] = by;
            self.next[gap] = gap as u32 + 1;
            gap = self.free(gap);
        }
    }

    /// Returns the ID of the gap's first cover, or `u32::MAX` if the gap is free.
    pub(crate) fn by(&self, gap: usize) -> u32 {
        self.by[gap]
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
        assert_eq!([2, 4, 5, 6].map(|gap| covered.by(gap)), [0, 0, 1, 1]);
        covered.cover(7, 10, 2);
        assert_eq!((covered.free(3), covered.free(10)), (10, 10));
    }
}
