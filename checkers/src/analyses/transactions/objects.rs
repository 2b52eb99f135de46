//! The two kinds of transactional workloads.

/// The data type that transactions operate on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Objects {
    /// Lists that are appended to.
    Lists,
    /// Registers that are overwritten.
    Registers,
}
