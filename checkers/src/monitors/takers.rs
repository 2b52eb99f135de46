//! Assigns takes with an unknown result to the elements that they may have removed.

/// The budget: attempts per take, and total events over all attempts.
const ATTEMPTS_PER_TAKER: usize = 4;
const TOTAL_EVENTS_MAX: usize = 10_000_000;

/// A pool of takes with an unknown result.
///
/// An element that must be gone by a deadline gets the last take that begins in time, because
/// earlier takes are at least as useful to other elements.
#[derive(Debug)]
pub(crate) struct Takers {
    /// The first gap and the call of each unassigned take, sorted.
    left: Vec<(usize, usize)>,
    attempts: usize,
}

impl Takers {
    /// Creates the pool from each take's first gap and call. The history has `gaps` gaps.
    pub(crate) fn of(all: impl Iterator<Item = (usize, usize)>, gaps: usize) -> Self {
        let mut left: Vec<(usize, usize)> = all.collect();
        left.sort_unstable();
        Takers {
            attempts: (ATTEMPTS_PER_TAKER * left.len()).min(TOTAL_EVENTS_MAX / gaps.max(1)),
            left,
        }
    }

    /// Returns the gap in which the earliest unassigned take begins.
    pub(crate) fn first(&self) -> Option<usize> {
        self.left.first().map(|(begins, _)| *begins)
    }

    /// Returns how many rounds of reassignment to try before giving up.
    pub(crate) fn attempts(&self) -> usize {
        self.attempts
    }

    /// Removes the last take that begins before `deadline`, if any. Returns its first gap and call.
    pub(crate) fn take(&mut self, deadline: usize) -> Option<(usize, usize)> {
        let last = self.left.partition_point(|(begins, _)| *begins < deadline);
        Some(self.left.remove(last.checked_sub(1)?))
    }

    /// Returns a take to the pool.
    pub(crate) fn put_back(&mut self, begins: usize, call: usize) {
        let place = self.left.partition_point(|other| *other < (begins, call));
        self.left.insert(place, (begins, call));
    }
}
