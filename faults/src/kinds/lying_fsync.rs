//! Lying fsync: fsync succeeds but persists nothing, as on a disk that hides its volatile cache.
//!
//! If a power failure follows, even a correct system loses acknowledged data unless enough other
//! nodes still have it. Such a violation is the fault of the disk, not the system.

use serde::{Deserialize, Serialize};

use super::common::disks::pattern_problem;
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, InWalks, Needs, Processes, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::{DiskRule, FileAccess, FileOperation};

pub(super) const ABOUT: About = About {
    family: Family::Disk,
    needs: Needs::Disks,
    processes: Processes::Untouched,
    data: Data::SyncedAtRisk,
    in_walks: InWalks::LeftOut("consensus assumes that synced data survives"),
    weights: &[],
};

/// Makes fsyncs report success without persisting anything.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct LyingFsync {
    /// The target nodes.
    pub target: Role,
    /// A pattern for paths in the data directory. `*` matches any string, `?` any one character.
    pub path: String,
}

impl Default for LyingFsync {
    fn default() -> Self {
        LyingFsync {
            target: Role::default(),
            path: "*".to_owned(),
        }
    }
}

impl FaultKind for LyingFsync {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let target = draws.target("lying-fsync")?;
        Some(LyingFsync {
            target,
            ..LyingFsync::default()
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        pattern_problem(&self.path)
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Mend(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        site.impose_on_disks(&DiskRule::Lie(FileAccess::new(
            FileOperation::Fsync,
            &self.path,
        )))
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.lift_from_disks()
    }
}
