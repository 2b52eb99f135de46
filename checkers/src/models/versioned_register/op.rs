//! The operations on a versioned register.

use histories::Value;

/// An operation on a versioned register.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum VersionedOp {
    /// Found this version with this value.
    Read(u64, Value),
    /// Wrote this value as this version (`None` if unknown).
    Write(Value, Option<u64>),
    /// Found the first version and wrote this value as the second (`None` if unknown).
    Cas(u64, Value, Option<u64>),
    /// Found a version other than this one, and changed nothing.
    Mismatch(u64),
}
