//! Crash point: a node crashes at a chosen disk operation. Random kills miss windows that last only
//! microseconds, such as the one between a rename and the fsync of its directory.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

use super::common::disks::{NTH_MAX, TARGETS, pattern_problem, range_problem};
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, Needs, Processes, Profile, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::names::by_name;
use crate::target::{Crash, DiskOperation, DiskRule};

pub(super) const ABOUT: About = About {
    family: Family::Disk,
    needs: Needs::Disks,
    processes: Processes::Interrupted,
    data: Data::UnsyncedLost,
    is_background: false,
    // Crash points have the most variants.
    weights: &[(Profile::Disk, 2)],
};

/// Whether a node crashes before or after the operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Moment {
    /// Just before the operation.
    Before,
    /// Just after the operation, before the node sees the result.
    After,
}
by_name!(Moment, "moment");

/// How a node crashes at an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, VariantArray, IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum CrashKind {
    /// The node is killed. Its writes survive.
    Kill,
    /// The node loses power. Unsynced data is lost.
    PowerLoss,
}
by_name!(CrashKind, "crash");

/// Crashes nodes at a disk operation. Healing restarts them.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CrashPoint {
    /// The target nodes. Each counts its own operations.
    pub target: Role,
    /// The kind of operation to crash at.
    pub operation: DiskOperation,
    /// A pattern for paths in the data directory. `*` matches any string, `?` any one character.
    pub path: String,
    /// Crash at the nth matching operation after injection, counting from 1.
    pub nth: u64,
    /// Whether to crash before or after the operation.
    pub moment: Moment,
    /// The kind of crash.
    pub crash: CrashKind,
}

impl Default for CrashPoint {
    fn default() -> Self {
        CrashPoint {
            target: Role::default(),
            operation: DiskOperation::Write,
            path: "*".to_owned(),
            nth: 1,
            moment: Moment::After,
            crash: CrashKind::PowerLoss,
        }
    }
}

/// Operations for random schedules, repeated by weight. Renames are rare, and each one matters.
const OPERATIONS: [DiskOperation; 5] = [
    DiskOperation::Write,
    DiskOperation::Write,
    DiskOperation::Fsync,
    DiskOperation::Fsync,
    DiskOperation::Rename,
];

impl FaultKind for CrashPoint {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let target = draws.target_among("crash-point", &TARGETS)?;
        let operation = draws.deal("crash-point operation", &OPERATIONS)?;
        let nth = match operation {
            DiskOperation::Rename => 1,
            _ => draws.between(1, 30),
        };
        Some(CrashPoint {
            target,
            operation,
            path: "*".to_owned(),
            nth,
            moment: draws.deal("crash-point moment", Moment::ALL)?,
            crash: draws.deal("crash-point crash", CrashKind::ALL)?,
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        pattern_problem(&self.path).or_else(|| range_problem("nth", self.nth, 1..=NTH_MAX))
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Mend(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        site.impose_on_disks(&DiskRule::Crash {
            operation: self.operation,
            path: self.path.clone(),
            nth: self.nth,
            after: self.moment == Moment::After,
            crash: match self.crash {
                CrashKind::Kill => Crash::Kill,
                CrashKind::PowerLoss => Crash::PowerLoss,
            },
        })
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.lift_from_disks()
    }
}
