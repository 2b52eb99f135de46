//! Gives the scenarios that miss a state more time and writes, and gives up on a state out of reach.

use std::collections::BTreeMap;

use faults::scenario::{PATIENCE_MAX, State};

/// After so many misses the patience doubles. Some states take luck, so giving up takes more.
const MISSES_TO_DOUBLE: u64 = 2;
const MISSES_TO_GIVE_UP: u64 = 4;

/// How the search for each state has fared.
#[derive(Debug, Default)]
pub(super) struct Efforts(BTreeMap<State, Effort>);

#[derive(Debug, Clone, Copy)]
enum Effort {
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

impl Efforts {
    pub fn reach(&mut self, state: State, patience: u64) {
        let patience = match self.0.get(&state) {
            Some(Effort::Reached { patience: enough }) => patience.min(*enough),
            _ => patience,
        };
        self.0.insert(state, Effort::Reached { patience });
    }

    /// Counts a scene that missed a state. Runs overlap, so it may have had an earlier patience.
    pub fn miss(&mut self, state: State, had: u64) {
        let trying = |patience, misses| Effort::Trying { patience, misses };
        let effort = self.0.entry(state).or_insert(trying(1, 0));
        if let Effort::Trying { patience, misses } = *effort
            && had == patience
        {
            *effort = match (patience, misses + 1) {
                (..PATIENCE_MAX, MISSES_TO_DOUBLE) => trying(2 * patience, 0),
                (_, MISSES_TO_GIVE_UP) => Effort::GivenUp,
                (_, misses) => trying(patience, misses),
            };
        }
    }

    pub fn patience(&self, state: State) -> u64 {
        match self.0.get(&state) {
            Some(Effort::Trying { patience, .. } | Effort::Reached { patience }) => *patience,
            _ => 1,
        }
    }

    pub fn has_given_up(&self, state: State) -> bool {
        matches!(self.0.get(&state), Some(Effort::GivenUp))
    }
}
