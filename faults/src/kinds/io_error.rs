//! I/O error: file operations of a node fail with EIO.

use serde::{Deserialize, Serialize};

use super::common::disks::{TARGETS, pattern_problem};
use super::common::{
    About, Data, Draws, Effect, Family, FaultError, FaultKind, InWalks, Needs, Processes, Profile,
    Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::{DiskRule, FileAccess, FileOperation};

pub(super) const ABOUT: About = About {
    family: Family::Disk,
    needs: Needs::Disks,
    processes: Processes::MayExit(FaultError::Io),
    data: Data::Kept,
    in_walks: InWalks::Weight(4),
    weights: &[(Profile::Disk, 1), (Profile::Explore, 1)],
};

/// Makes disk operations fail. After a failed fsync, a later one writes only the pages that
/// changed again.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct IoError {
    /// The target nodes.
    pub target: Role,
    /// The kind of operation that fails.
    pub operation: FileOperation,
    /// A pattern for paths in the data directory. `*` matches any string, `?` any one character.
    pub path: String,
    /// Whether only the first matching operation fails. Otherwise all fail until healing.
    pub once: bool,
}

impl Default for IoError {
    fn default() -> Self {
        IoError {
            target: Role::default(),
            operation: FileOperation::Fsync,
            path: "*".to_owned(),
            once: true,
        }
    }
}

/// Operations for timed schedules. The others are so rare that they need another fault to take effect, as in a walk.
const OPERATIONS: [FileOperation; 2] = [FileOperation::Write, FileOperation::Fsync];

impl FaultKind for IoError {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(IoError {
            target: draws.target_among("io-error", &TARGETS)?,
            operation: draws.deal("io-error operation", &OPERATIONS)?,
            path: "*".to_owned(),
            once: draws.deal("io-error once", &[true, false])?,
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
        site.impose_on_disks(&DiskRule::Fail {
            access: FileAccess::new(self.operation, &self.path),
            once: self.once,
        })
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.lift_from_disks()
    }
}
