//! Kill: SIGKILL to every process of a node; healed by a restart on the data left behind.

use serde::{Deserialize, Serialize};

use super::common::processes::{brief_length_ms, lists_killed_process};
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, InWalks, Needs, Processes, Profile, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::ProgramAction;

pub(super) const ABOUT: About = About {
    family: Family::Process,
    needs: Needs::Nothing,
    processes: Processes::Killed,
    data: Data::Kept,
    in_walks: InWalks::Weight(6),
    weights: &[
        (Profile::Gentle, 1),
        (Profile::Default, 1),
        (Profile::Hostile, 1),
        (Profile::Disk, 1),
        (Profile::Explore, 3),
    ],
};

/// Kills nodes and starts them again.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Kill {
    /// The target nodes.
    pub target: Role,
}

impl FaultKind for Kill {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let target = draws.target("kill")?;
        Some(Kill { target })
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    /// One kill in three is healed almost immediately. A restart within the same election exposes
    /// state that the node failed to persist.
    fn own_length_ms(&self, draws: &mut Draws<'_>) -> Option<u64> {
        brief_length_ms(draws)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Start(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let Some(program) = site.program() else {
            return site.kill();
        };
        let mut effect = site.on_program(&program, ProgramAction::Kill);
        effect.effective = Some(effect.any(lists_killed_process));
        effect
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        match site.program() {
            Some(program) => site.on_program(&program, ProgramAction::Start),
            None => site.start(),
        }
    }
}
