//! Says which unsynced changes a power failure loses, if it does not lose all.

use std::collections::BTreeMap;
use std::ops::Range;

use faults::target::Reordering;
use serde::{Deserialize, Serialize};

/// The changes that do not reach the disk whole, by their numbers. A disk counts its changes from 1.
pub(crate) type Lost = BTreeMap<u64, Remnant>;

/// What reaches the disk of such a change. By default that is nothing.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Remnant {
    /// Ranges of whole sectors, in bytes. They hold what they held just after the change.
    pub sectors: Vec<Range<u64>>,
    /// The file is at least this long.
    pub length: u64,
}

/// A pattern that is drawn at the crash, or the changes themselves.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Selection {
    pub(crate) draw: Option<Draw>,
    pub(crate) lost: Lost,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Draw {
    pub pattern: Reordering,
    pub seed: u64,
    /// The change that `all-but-one` loses, counted back from the crash. The last one is 1.
    pub back: Option<u64>,
}

impl Selection {
    /// Selects by a pattern. With `all-but-one`, `back` names the change to lose: 2 is the last but one.
    pub fn drawn(pattern: Reordering, seed: u64, back: Option<u64>) -> Self {
        Selection {
            draw: Some(Draw {
                pattern,
                seed,
                back,
            }),
            lost: Lost::new(),
        }
    }

    pub(crate) fn of(lost: Lost) -> Self {
        Selection { draw: None, lost }
    }

    /// Returns the numbers of the changes that it loses. A pattern has none before it is drawn.
    pub fn numbers(&self) -> Vec<u64> {
        self.lost.keys().copied().collect()
    }

    /// Returns the selection that loses only these of its changes.
    pub fn only(&self, numbers: &[u64]) -> Self {
        let entry = |number: &u64| Some((*number, self.lost.get(number)?.clone()));
        Selection::of(numbers.iter().filter_map(entry).collect())
    }

    /// Returns whether it loses one change, and all of that.
    pub fn is_one_change(&self) -> bool {
        self.lost.values().eq([&Remnant::default()])
    }
}
