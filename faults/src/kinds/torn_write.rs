//! Torn write: the power fails during a write, and only a prefix reaches the disk.

use serde::{Deserialize, Serialize};

use super::common::disks::{NTH_MAX, TARGETS, pattern_problem, range_problem};
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, InWalks, Needs, Processes, Profile, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::{Crash, DiskRule, FileAccess, FileOperation, Trap};

pub(super) const ABOUT: About = About {
    family: Family::Disk,
    needs: Needs::Disks,
    processes: Processes::Interrupted,
    data: Data::Torn,
    in_walks: InWalks::Weight(2),
    weights: &[(Profile::Disk, 1), (Profile::Explore, 1)],
};

/// Cuts the power of nodes partway through a write. Healing restarts them.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TornWrite {
    /// The target nodes. Each counts its own writes.
    pub target: Role,
    /// A pattern for paths in the data directory. `*` matches any string, `?` any one character.
    pub path: String,
    /// Tear the nth matching write after injection, counting from 1.
    pub nth: u64,
    /// The share of the file's unsynced bytes that survives, in thousandths, taken in write order.
    pub keep_permille: u64,
    /// The last surviving write is cut at a file offset that is a multiple of this: 512 for a
    /// sector, 4096 for a page, 1 for any byte.
    pub boundary_bytes: u64,
}

impl Default for TornWrite {
    fn default() -> Self {
        TornWrite {
            target: Role::default(),
            path: "*".to_owned(),
            nth: 1,
            keep_permille: 500,
            boundary_bytes: 512,
        }
    }
}

impl FaultKind for TornWrite {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(TornWrite {
            target: draws.target_among("torn-write", &TARGETS)?,
            path: "*".to_owned(),
            nth: draws.between(1, 30),
            keep_permille: draws.between(1, 999),
            // Disks write sectors atomically, and systems may rely on that.
            boundary_bytes: draws.deal("torn-write boundary", &[512, 512, 4096])?,
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        pattern_problem(&self.path)
            .or_else(|| range_problem("nth", self.nth, 1..=NTH_MAX))
            .or_else(|| range_problem("keep_permille", self.keep_permille, 0..=1000))
            .or_else(|| range_problem("boundary_bytes", self.boundary_bytes, 1..=1 << 20))
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Mend(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let crash = Crash::TornWrite {
            keep_permille: self.keep_permille,
            boundary_bytes: self.boundary_bytes,
        };
        let writes = FileAccess::new(FileOperation::Write, &self.path);
        site.impose_on_disks(&DiskRule::Trap(Trap::new(writes, self.nth, true, crash)))
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.lift_from_disks()
    }
}
