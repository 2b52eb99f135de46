//! The limits of a live check, and the reasons for giving up.

/// Resource limits for a live check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LiveLimits {
    /// Steps that a search of one part may take for each of its operations.
    pub nodes_per_return_max: u64,
    /// The memory limit for retained operations, in bytes.
    pub memory_bytes: u64,
    /// The maximum number of idle parts to retain. Beyond it, the least recently used parts are
    /// evicted. The check gives up on an evicted part that is used again.
    pub resting_parts_max: usize,
}

impl Default for LiveLimits {
    /// 65,536 steps, 256 MiB, 4,096 parts.
    fn default() -> Self {
        LiveLimits {
            nodes_per_return_max: 1 << 16,
            memory_bytes: 256 << 20,
            resting_parts_max: 1 << 12,
        }
    }
}

/// Why a part of the history was given up.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, thiserror::Error)]
pub enum LiveLimit {
    /// [`LiveLimits::nodes_per_return_max`] was reached.
    #[error("too many possible orders of the pending operations")]
    Work,
    /// [`LiveLimits::memory_bytes`] was reached.
    #[error("too much memory")]
    Memory,
    /// An operation touches several parts, and some of them were evicted.
    #[error("an operation touches several keys")]
    TiedParts,
    /// [`LiveLimits::resting_parts_max`] was reached, and the part was evicted.
    #[error("used again after being idle too long")]
    Forgotten,
    /// Two algorithms contradict each other.
    #[error("a defect of the model or of the checker")]
    Defect,
}
