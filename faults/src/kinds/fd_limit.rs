//! File descriptor limit: a node's processes can open few or no additional descriptors.

use serde::{Deserialize, Serialize};

use super::Kind;
use super::common::{
    About, Data, Draws, Effect, Family, FaultError, FaultKind, InWalks, Needs, Processes, Profile,
    Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::Resource;

pub(super) const ABOUT: About = About {
    family: Family::Resource,
    needs: Needs::Limits,
    processes: Processes::MayExit(FaultError::NoDescriptors),
    data: Data::Kept,
    in_walks: InWalks::Weight(1),
    weights: &[(Profile::Hostile, 1)],
};

/// Limits the file descriptors of nodes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct FdLimit {
    /// The target nodes.
    pub target: Role,
    /// Descriptors that each process can open besides those open when the fault begins.
    pub spare: u64,
}

impl FaultKind for FdLimit {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(FdLimit {
            target: draws.target("fd-limit")?,
            ..FdLimit::default()
        })
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Lift(Kind::FdLimit, prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        site.limit(Resource::SpareFiles, self.spare)
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        let mut effect = site.lift_limit(Resource::SpareFiles);
        effect.errors.extend(site.start_ended());
        effect
    }
}
