//! Crash point: a node crashes at a chosen disk operation. Random kills miss windows that last only
//! microseconds, such as the one between a rename and the fsync of its directory.

use serde::{Deserialize, Serialize};

use crate::disk_fault::{DiskFault, TARGETS, pattern_problem, range_problem};
use crate::draws::Draws;
use crate::names::named;
use crate::{Crash, DiskOperation, DiskRule, Role};

named! {
    /// Whether a node crashes before or after the operation.
    Moment, "moment" {
        /// Just before the operation.
        Before = "before",
        /// Just after the operation, before the node sees the result.
        After = "after",
    }
}

named! {
    /// How a node crashes at an operation.
    CrashKind, "crash" {
        /// The node is killed. Its writes survive.
        Kill = "kill",
        /// The node loses power. Unsynced data is lost.
        PowerLoss = "power-loss",
    }
}

/// The maximum value of `nth`.
pub(crate) const NTH_MAX: u64 = 1_000_000_000;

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

impl DiskFault for CrashPoint {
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

    fn target(&self) -> Role {
        self.target
    }

    fn rule(&self) -> DiskRule {
        DiskRule::Crash {
            operation: self.operation,
            path: self.path.clone(),
            nth: self.nth,
            after: self.moment == Moment::After,
            crash: match self.crash {
                CrashKind::Kill => Crash::Kill,
                CrashKind::PowerLoss => Crash::PowerLoss,
            },
        }
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        pattern_problem(&self.path).or_else(|| range_problem("nth", self.nth, 1..=NTH_MAX))
    }
}
