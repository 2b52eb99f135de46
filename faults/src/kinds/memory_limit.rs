//! Memory limit: a node can allocate little or no additional memory.

use serde::{Deserialize, Serialize};

use super::Kind;
use super::common::{
    About, Data, Draws, Effect, Family, FaultError, FaultKind, InWalks, Needs, Processes, Site,
    Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::Resource;

pub(super) const ABOUT: About = About {
    family: Family::Resource,
    needs: Needs::Limits,
    processes: Processes::MayExit(FaultError::NoMemory),
    data: Data::Kept,
    in_walks: InWalks::Weight(1),
    weights: &[],
};

/// Limits the memory of nodes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct MemoryLimit {
    /// The target nodes.
    pub target: Role,
    /// The KiB that a node may allocate beyond its usage when the fault begins.
    pub headroom_kib: u64,
}

impl FaultKind for MemoryLimit {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(MemoryLimit {
            target: draws.target("memory-limit")?,
            headroom_kib: draws.deal("memory-limit headroom", &[0, 64])?,
        })
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Lift(Kind::MemoryLimit, prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        site.limit(Resource::SpareMemoryKib, self.headroom_kib)
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        let mut effect = site.lift_limit(Resource::SpareMemoryKib);
        effect.errors.extend(site.start_ended());
        effect
    }
}
