//! The operations on a counter.

/// An operation on a counter.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum CounterOp {
    /// Added this amount.
    Add(i64),
    /// Added the first number. The new count was the second.
    AddAndGet(i64, i64),
    /// Found this count.
    Read(i64),
    /// Raises the count to at least this value. Stands for a read when additions are omitted.
    Reached(i64),
    /// Found a count below this value.
    Below(i64),
}
