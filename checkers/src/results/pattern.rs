//! Names for common anomalies, so that failures are easy to recognize and group.

use serde::Serialize;

/// A named kind of anomaly.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, strum::Display, strum::IntoStaticStr,
)]
#[serde(into = "&str")]
pub enum Pattern {
    /// An observation of a state that was gone before it began.
    #[strum(serialize = "stale read")]
    StaleRead,
    /// Two operations replaced the same value, which was there once, or made the same version.
    #[strum(serialize = "lost update")]
    LostUpdate,
    /// An acknowledged update that the last observation still lacks.
    #[strum(serialize = "lost write")]
    LostWrite,
    /// One update shows twice, or a value that was inserted once was taken more than once.
    #[strum(serialize = "applied twice")]
    AppliedTwice,
    /// Two clients held a lock at the same time.
    #[strum(serialize = "two holders")]
    TwoHolders,
    /// An observation of a value that nothing had written yet.
    #[strum(serialize = "value out of nowhere")]
    OutOfNowhere,
    /// Two observations saw two changes in opposite orders.
    #[strum(serialize = "order reversed")]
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
        self.into()
    }
}
