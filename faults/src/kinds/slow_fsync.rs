//! Slow fsync: fsync is delayed or hangs.

use serde::{Deserialize, Serialize};

use super::common::disks::{TARGETS, pattern_problem, range_problem};
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, InWalks, Needs, Processes, Profile, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::{DiskRule, FileAccess, FileOperation};

pub(super) const ABOUT: About = About {
    family: Family::Disk,
    needs: Needs::Disks,
    processes: Processes::Untouched,
    data: Data::Kept,
    in_walks: InWalks::Weight(6),
    weights: &[(Profile::Disk, 1), (Profile::Explore, 1)],
};

/// The maximum delay. In practice, it blocks an fsync until the fault is healed.
const DELAY_MS_MAX: u64 = 3_600_000;

/// Delays the fsyncs of nodes. Pending fsyncs complete when the fault is healed.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SlowFsync {
    /// The target nodes.
    pub target: Role,
    /// A pattern for paths in the data directory. `*` matches any string, `?` any one character.
    pub path: String,
    /// The delay added to each fsync, in milliseconds. Use 3600000 for a hang.
    pub added_ms: u64,
}

impl Default for SlowFsync {
    fn default() -> Self {
        SlowFsync {
            target: Role::default(),
            path: "*".to_owned(),
            added_ms: 200,
        }
    }
}

impl FaultKind for SlowFsync {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let target = draws.target_among("slow-fsync", &TARGETS)?;
        Some(SlowFsync {
            target,
            path: "*".to_owned(),
            added_ms: match draws.deal("slow-fsync delay", &[20, 100, 500, DELAY_MS_MAX])? {
                DELAY_MS_MAX => DELAY_MS_MAX,
                added_ms => draws.wide_ms(added_ms),
            },
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        pattern_problem(&self.path)
            .or_else(|| range_problem("added_ms", self.added_ms, 1..=DELAY_MS_MAX))
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Mend(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        site.impose_on_disks(&DiskRule::Slow {
            access: FileAccess::new(FileOperation::Fsync, &self.path),
            delay_ms: self.added_ms,
        })
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.lift_from_disks()
    }
}
