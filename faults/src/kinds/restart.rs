//! Restart: a node is shut down gracefully with SIGTERM and restarted on its existing data.

use serde::{Deserialize, Serialize};

use super::common::processes::{brief_length_ms, grace_problem, lists_killed_process};
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, InWalks, Needs, Processes, Profile, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};

pub(super) const ABOUT: About = About {
    family: Family::Process,
    needs: Needs::Nothing,
    processes: Processes::ShutDown,
    data: Data::Kept,
    in_walks: InWalks::Weight(2),
    weights: &[(Profile::Hostile, 1), (Profile::Explore, 1)],
};

/// Restarts nodes gracefully. A node that does not exit in time gets SIGKILL.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Restart {
    /// The target nodes.
    pub target: Role,
    /// How long each node may take to exit after SIGTERM.
    pub(crate) grace_ms: u64,
}

impl Default for Restart {
    fn default() -> Self {
        Restart {
            target: Role::default(),
            grace_ms: 5_000,
        }
    }
}

impl FaultKind for Restart {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(Restart {
            target: draws.target("restart")?,
            ..Restart::default()
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        grace_problem(self.grace_ms)
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    fn own_length_ms(&self, draws: &mut Draws<'_>) -> Option<u64> {
        brief_length_ms(draws)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Start(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let mut effect = Effect::on_each(site.nodes(), |node| {
            site.holds.down.hold(node, site.id);
            site.holds.stopping.insert(site.id, node.clone());
            let ended = site.terminate(node, self.grace_ms);
            site.holds.stopping.remove(&site.id);
            ended
        });
        effect.effective = Some(effect.any(lists_killed_process));
        effect
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.start()
    }
}
