//! The Raft groups in each node's process, and the one that a run's faults follow.

use serde::{Deserialize, Serialize};

use super::PlanError;
use super::format::SystemPlan;

/// The Raft groups that a definition declares, in one run.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct RaftGroups {
    pub names: Vec<String>,
    /// Faults aim at this one's leader, and wait for its events.
    pub aimed: String,
}

impl SystemPlan {
    /// Returns `None` if the definition declares none. The seed chooses the one to aim at, so a
    /// replay aims at the same, and a campaign at each.
    pub(crate) fn raft_groups(&self, seed: u64) -> Result<Option<RaftGroups>, PlanError> {
        let names = self.definition()?.raft_group_names(&self.options)?;
        let place = seed.checked_rem(names.len() as u64);
        Ok(place.map(|place| RaftGroups {
            aimed: names[place as usize].clone(),
            names,
        }))
    }
}
