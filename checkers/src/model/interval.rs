//! An operation in time.

/// An operation and its interval.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Interval<Op> {
    /// The operation.
    pub op: Op,
    /// The invocation time. Only the relative order of times matters.
    pub begins: u64,
    /// The completion time. `None` if it may take effect at any time after `begins`, or never.
    pub ends: Option<u64>,
}
