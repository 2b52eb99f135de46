//! What the check of one guarantee returns, before it is put into words.

use crate::explain::words::CUT_SHORT;

/// The result of a check. Operations are identified by their numbers in the part.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Answer {
    Holds,
    Broken(Cause),
    Undecided(String),
}

impl Answer {
    pub(super) fn out_of_time() -> Self {
        Answer::Undecided("its time limit was reached".to_owned())
    }

    pub(super) fn cut_short() -> Self {
        Answer::Undecided(CUT_SHORT.to_owned())
    }
}

/// The cause of a violation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    /// A read of a value that no write had written.
    Unwritten(u32),
    /// A read of a value that was overwritten.
    Overwritten(u32),
    /// A compare-and-set reported a mismatch, although only the expected value was possible.
    ImpossibleMismatch(u32),
    /// Two operations of one process, in this order.
    Pair(u32, u32),
    /// The second operation missed something that the first read or wrote.
    Behind(u32, u32),
    /// Two compare-and-sets that found the value of one write.
    Fork(u32, u32),
    /// A compare-and-set read a value that depends on its own write.
    Cycle(u32),
    /// No specific operation was identified.
    Unlocated,
}
