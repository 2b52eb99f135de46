//! Disk full: a node cannot create or extend files.

use serde::{Deserialize, Serialize};

use super::common::disks::TARGETS;
use super::common::{
    About, Data, Draws, Effect, Family, FaultError, FaultKind, InWalks, Needs, Processes, Profile,
    Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::DiskRule;

pub(super) const ABOUT: About = About {
    family: Family::Disk,
    needs: Needs::Disks,
    processes: Processes::MayExit(FaultError::NoSpace),
    data: Data::Kept,
    in_walks: InWalks::Weight(3),
    weights: &[(Profile::Disk, 1)],
};

/// Simulates full disks: operations that need space fail with ENOSPC.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct DiskFull {
    /// The target nodes.
    pub target: Role,
}

impl FaultKind for DiskFull {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let target = draws.target_among("disk-full", &TARGETS)?;
        Some(DiskFull { target })
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Mend(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        site.impose_on_disks(&DiskRule::Full)
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.lift_from_disks()
    }
}
