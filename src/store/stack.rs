//! `stack.json`: the stack of the thread in which a deterministic run's failure showed.

use std::path::Path;

use serde::{Deserialize, Serialize};

/// Its name in the run folder.
pub(crate) const FILE: &str = "stack.json";

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Stack {
    /// When it was taken, and what the thread did.
    pub moment: String,
    /// As gdb prints them, the innermost first.
    pub frames: Vec<String>,
}

impl Stack {
    pub(crate) fn read(run: &Path) -> Option<Self> {
        serde_json::from_slice(&std::fs::read(run.join(FILE)).ok()?).ok()
    }
}
