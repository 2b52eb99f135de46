//! The operations on a lock.

use crate::models::owner::Owner;

/// An operation on a lock.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum MutexOp {
    /// Acquired the free lock.
    Acquire(Owner),
    /// Released the lock.
    Release(Owner),
    /// Found it held.
    AcquireRefused,
    /// Found that this owner does not hold it.
    ReleaseRefused(Owner),
}
