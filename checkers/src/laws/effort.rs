//! How much to test.

/// The seed and the size limits of a test.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Effort {
    /// The random seed. The same seed gives the same cases.
    pub seed: u64,
    /// The maximum number of parts to test, among those in the samples.
    pub parts_max: usize,
    /// The maximum number of operations to test per part.
    pub operations_max: usize,
    /// The maximum number of states to generate per part.
    pub states_max: usize,
    /// The number of histories to generate per part, for the laws about histories.
    pub histories: u64,
    /// The maximum number of operations in such a history. The oracle's limit also applies.
    pub history_operations_max: usize,
}

impl Default for Effort {
    fn default() -> Self {
        Effort {
            seed: 1,
            parts_max: 4,
            operations_max: 48,
            states_max: 120,
            histories: 1_000,
            history_operations_max: 7,
        }
    }
}
