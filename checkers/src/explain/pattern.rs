//! Names for common anomalies, so that failures are easy to recognize and group.

use std::fmt;

/// A named kind of anomaly.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Pattern {
    /// An observation of a state that was gone before it began.
    StaleRead,
    /// Two operations replaced the same value, which was there once, or made the same version.
    LostUpdate,
    /// An acknowledged update that the last observation still lacks.
    LostWrite,
    /// One update shows twice, or a value that was inserted once was taken more than once.
    AppliedTwice,
    /// Two clients held a lock at the same time.
    TwoHolders,
    /// An observation of a value that nothing had written yet.
    OutOfNowhere,
    /// Two observations saw two changes in opposite orders.
    OrderReversed,
}

impl Pattern {
    /// All patterns.
    pub const ALL: [Pattern; 7] = [
        Pattern::StaleRead,
        Pattern::LostUpdate,
        Pattern::LostWrite,
        Pattern::AppliedTwice,
        Pattern::TwoHolders,
        Pattern::OutOfNowhere,
        Pattern::OrderReversed,
    ];

    /// Returns the pattern's name.
    pub fn as_str(self) -> &'static str {
        match self {
            Pattern::StaleRead => "stale read",
            Pattern::LostUpdate => "lost update",
            Pattern::LostWrite => "lost write",
            Pattern::AppliedTwice => "applied twice",
            Pattern::TwoHolders => "two holders",
            Pattern::OutOfNowhere => "value out of nowhere",
            Pattern::OrderReversed => "order reversed",
        }
    }
}

impl fmt::Display for Pattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}
