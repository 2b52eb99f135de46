//! The scenarios and faults that a cell could have had, but did not.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

/// What no run of a cell reached.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Untried {
    /// The scenarios that were not played.
    pub scenarios: BTreeSet<String>,
    /// The kinds of faults that never took effect.
    pub faults: BTreeSet<String>,
}

impl Untried {
    /// Keeps only what another shard did not reach either.
    pub(crate) fn intersect(&mut self, other: &Untried) {
        self.scenarios.retain(|it| other.scenarios.contains(it));
        self.faults.retain(|it| other.faults.contains(it));
    }

    /// Returns a line for each list that is not empty.
    pub(crate) fn lines(&self) -> impl Iterator<Item = String> {
        [
            ("scenarios not played", &self.scenarios),
            ("faults not exercised", &self.faults),
        ]
        .into_iter()
        .filter(|(_, names)| !names.is_empty())
        .map(|(what, names)| format!("{what}: {}", Vec::from_iter(names.clone()).join(", ")))
    }
}
