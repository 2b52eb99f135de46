//! Measures stale reads of anything that has levels, such as versions or the times of writes.

/// A read that missed updates which had completed before it began.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Stale {
    /// The read.
    pub read: u32,
    /// The number of updates that it missed.
    pub writes: u64,
    /// The first of them to complete.
    pub overwriter: u32,
}

/// An update's completion or a read's invocation: the time, the operation, and the level that it
/// set or found.
pub(super) type Level<L> = (u64, u32, L);

/// Returns the reads that began after an update of a higher level had completed.
pub(super) fn measure<L: Ord + Copy>(
    mut updates: Vec<Level<L>>,
    mut reads: Vec<Level<L>>,
) -> Vec<Stale> {
    updates.sort_unstable();
    reads.sort_unstable();
    let mut levels: Vec<L> = updates.iter().map(|&(.., level)| level).collect();
    levels.sort_unstable();
    // Ranks count from the highest level.
    let rank = |level: L| levels.len() - levels.partition_point(|other| *other <= level);
    let mut completed = Counts(vec![0; levels.len() + 1]);
    // The updates that set a new highest level, in completion order.
    let mut records: Vec<(L, u32)> = Vec::new();
    let mut updates = updates.into_iter().peekable();
    let mut stale = Vec::new();
    for (begins, read, found) in reads {
        while let Some((_, update, level)) = updates.next_if(|&(ends, ..)| ends < begins) {
            completed.add(rank(level));
            if records.last().is_none_or(|&(record, _)| record < level) {
                records.push((level, update));
            }
        }
        let first = records.get(records.partition_point(|&(record, _)| record <= found));
        stale.extend(first.map(|&(_, overwriter)| Stale {
            read,
            writes: completed.below(rank(found)),
            overwriter,
        }));
    }
    stale
}

/// Counts by rank (Fenwick, "A new data structure for cumulative frequency tables", 1994).
struct Counts(Vec<u64>);

impl Counts {
    fn add(&mut self, rank: usize) {
        let mut at = rank + 1;
        while at < self.0.len() {
            self.0[at] += 1;
            at += at.isolate_lowest_one();
        }
    }

    /// Returns the total of all lower ranks.
    fn below(&self, rank: usize) -> u64 {
        let (mut at, mut sum) = (rank, 0);
        while at > 0 {
            sum += self.0[at];
            at &= at - 1;
        }
        sum
    }
}
