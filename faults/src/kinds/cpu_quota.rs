//! CPU quota: a node gets a small share of a CPU, as on an overloaded host.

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
    processes: Processes::Untouched,
    data: Data::Kept,
    in_walks: InWalks::Weight(1),
    weights: &[(Profile::Hostile, 1)],
};

/// Throttles the CPU use of nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CpuQuota {
    /// The target nodes.
    pub target: Role,
    /// Percent of one CPU, from 1 to 100, shared by all processes of a node.
    pub percent: u64,
}

impl Default for CpuQuota {
    fn default() -> Self {
        CpuQuota {
            target: Role::default(),
            percent: 2,
        }
    }
}

impl FaultKind for CpuQuota {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(CpuQuota {
            target: draws.target("cpu-quota")?,
            percent: draws.deal("cpu-quota percent", PERCENT)?,
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        percent_problem(self.percent)
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Lift(Kind::CpuQuota, prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        site.limit(Resource::CpuPercent, self.percent)
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.lift_limit(Resource::CpuPercent)
    }
}
