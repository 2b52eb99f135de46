//! Slow start: a node is killed and must recover with a small share of a CPU.

use serde::{Deserialize, Serialize};

use super::Kind;
use super::common::limits::{PERCENT, percent_problem};
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, InWalks, Needs, Processes, Profile, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::Resource;

pub(super) const ABOUT: About = About {
    family: Family::Resource,
    needs: Needs::Limits,
    processes: Processes::Interrupted,
    data: Data::Kept,
    in_walks: InWalks::Weight(1),
    weights: &[(Profile::Hostile, 1)],
};

/// Kills nodes and restarts them immediately, with a CPU quota from their first instruction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SlowStart {
    /// The target nodes.
    pub target: Role,
    /// Percent of one CPU, from 1 to 100, shared by all processes of a node.
    pub percent: u64,
}

impl Default for SlowStart {
    fn default() -> Self {
        SlowStart {
            target: Role::default(),
            percent: 2,
        }
    }
}

impl FaultKind for SlowStart {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(SlowStart {
            target: draws.target("slow-start")?,
            percent: draws.deal("slow-start percent", PERCENT)?,
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        percent_problem(self.percent)
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Lift(Kind::SlowStart, prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let killed = site.kill();
        let limited = site.limit(Resource::CpuPercent, self.percent);
        let started = site.start();
        let was_killed = killed.effective == Some(true);
        Effect {
            evidence: killed.evidence,
            // Throttling only becomes visible later.
            effective: if was_killed {
                limited.effective
            } else {
                Some(false)
            },
            errors: [killed.errors, limited.errors, started.errors].concat(),
        }
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        let mut effect = site.lift_limit(Resource::CpuPercent);
        // A node is still down only if it failed to start during injection.
        for node in site.nodes() {
            site.holds.down.release(node, site.id);
        }
        effect.errors.extend(site.start_ended());
        effect
    }
}
