//! Gives the scenarios that miss a state more time and writes, and gives up on a state out of reach.

use std::collections::BTreeMap;

use faults::scenario::{PATIENCE_MAX, State};

/// After so many misses the patience doubles. Some states take luck, so giving up takes more.
const MISSES_TO_DOUBLE: u64 = 2;
const MISSES_TO_GIVE_UP: u64 = 4;

/// How the search for each state has fared.
#[derive(Debug, Default)]
pub(super) struct StateBudgets(BTreeMap<State, StateBudget>);

#[derive(Debug, Clone, Copy)]
enum StateBudget {
    /// No run has reached it. So many scenes missed it with this patience.
    Trying {
        patience: u64,
        misses: u64,
    },
    /// The least patience with which a run reached it.
    Reached {
        patience: u64,
    },
    GivenUp,
}

impl StateBudgets {
    pub(crate) fn reach(&mut self, state: State, patience: u64) {
        let patience = match self.0.get(&state) {
            Some(StateBudget::Reached { patience: enough }) => patience.min(*enough),
            _ => patience,
        };
        self.0.insert(state, StateBudget::Reached { patience });
    }

    /// Counts a scene that missed a state. Runs overlap, so it may have had an earlier patience.
    pub(crate) fn miss(&mut self, state: State, had: u64) {
        let trying = |patience, misses| StateBudget::Trying { patience, misses };
        let budget = self.0.entry(state).or_insert(trying(1, 0));
        if let StateBudget::Trying { patience, misses } = *budget
            && had == patience
        {
            *budget = match (patience, misses + 1) {
                (..PATIENCE_MAX, MISSES_TO_DOUBLE) => trying(2 * patience, 0),
                (_, MISSES_TO_GIVE_UP) => StateBudget::GivenUp,
                (_, misses) => trying(patience, misses),
            };
        }
    }

    pub(crate) fn patience(&self, state: State) -> u64 {
        match self.0.get(&state) {
            Some(StateBudget::Trying { patience, .. } | StateBudget::Reached { patience }) => {
                *patience
            }
            _ => 1,
        }
    }

    pub(crate) fn has_given_up(&self, state: State) -> bool {
        matches!(self.0.get(&state), Some(StateBudget::GivenUp))
    }
}
