//! Crash point: a node crashes at a chosen disk operation. Random kills miss windows that last only
//! microseconds, such as the one between a rename and the fsync of its directory.

use std::fmt;

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantArray};

use super::common::disks::{NTH_MAX, TARGETS, pattern_problem, range_problem};
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, Holds, InWalks, Needs, Processes, Profile, Site,
    Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::names::by_name;
use crate::target::{Crash, DiskRule, FileAccess, FileOperation, Name, Reordering, Trap};

pub(super) const ABOUT: About = About {
    family: Family::Disk,
    needs: Needs::Disks,
    processes: Processes::Interrupted,
    data: Data::UnsyncedLost,
    in_walks: InWalks::Weight(5),
    // Crash points have the most variants.
    weights: &[(Profile::Disk, 2), (Profile::Explore, 1)],
};

/// Healing waits for a crash, and so for its stall.
const STALL_MS_MAX: u64 = 5_000;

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

/// Where and how a node can crash, written as in `kill before rename snap/#`.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
#[non_exhaustive]
pub struct Point {
    /// The operation.
    pub access: FileAccess,
    /// Whether the crash comes before or after it.
    pub moment: Moment,
    /// The kind of crash.
    pub crash: CrashKind,
}

impl Point {
    /// Names a point.
    pub fn new(crash: CrashKind, moment: Moment, access: FileAccess) -> Self {
        Point {
            access,
            moment,
            crash,
        }
    }
}

impl fmt::Display for Point {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {}", self.crash, self.moment, self.access)
    }
}

impl TryFrom<String> for Point {
    type Error = basics::Error;

    fn try_from(text: String) -> basics::Result<Self> {
        let words: Vec<&str> = text.splitn(3, ' ').collect();
        let [crash, moment, access] = words[..] else {
            let error = basics::Error::usage(format!("{text:?} is not a crash point"));
            return Err(error.with_hint("e.g. \"kill before rename snap/*\""));
        };
        Ok(Point::new(crash.parse()?, moment.parse()?, access.parse()?))
    }
}

impl From<Point> for String {
    fn from(point: Point) -> String {
        point.to_string()
    }
}

/// Crashes nodes at a disk operation. Healing restarts them.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CrashPoint {
    /// The target nodes. Each counts its own operations.
    pub target: Role,
    /// The kind of operation to crash at.
    pub(crate) operation: FileOperation,
    /// A pattern for paths in the data directory. `*` matches any string, `?` any one character.
    pub(crate) path: String,
    /// Crash at the nth matching operation after injection, counting from 1.
    pub(crate) nth: u64,
    /// Whether to crash before or after the operation.
    pub moment: Moment,
    /// The kind of crash.
    pub crash: CrashKind,
    /// Crash this many operations later, on whichever file. Reads do not count.
    #[serde(skip_serializing_if = "is_zero")]
    pub later: u64,
    /// How long the node lives on while its disk no longer answers. What it has queued for the
    /// network still leaves.
    #[serde(skip_serializing_if = "is_zero")]
    pub(crate) stall_ms: u64,
    /// Which unsynced changes survive a power loss. By default none does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reorder: Option<Reordering>,
}

fn is_zero(number: &u64) -> bool {
    *number == 0
}

impl CrashPoint {
    /// Returns the point that it waits for.
    pub fn point(&self) -> Point {
        let access = FileAccess::new(self.operation, &self.path);
        Point::new(self.crash, self.moment, access)
    }
}

impl Default for CrashPoint {
    fn default() -> Self {
        CrashPoint {
            target: Role::default(),
            operation: FileOperation::Write,
            path: "*".to_owned(),
            nth: 1,
            moment: Moment::After,
            crash: CrashKind::PowerLoss,
            later: 0,
            stall_ms: 0,
            reorder: None,
        }
    }
}

/// Operations for random schedules, repeated by weight. Renames are rare, and each one matters.
const OPERATIONS: [FileOperation; 5] = [
    FileOperation::Write,
    FileOperation::Write,
    FileOperation::Fsync,
    FileOperation::Fsync,
    FileOperation::Rename,
];

impl FaultKind for CrashPoint {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let target = draws.target_among("crash-point", &TARGETS)?;
        let operation = draws.deal("crash-point operation", &OPERATIONS)?;
        let nth = match operation {
            FileOperation::Rename => 1,
            _ => draws.between(1, 30),
        };
        Some(CrashPoint {
            target,
            operation,
            nth,
            moment: draws.deal("crash-point moment", Moment::ALL)?,
            crash: draws.deal("crash-point crash", CrashKind::ALL)?,
            ..CrashPoint::default()
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        pattern_problem(&self.path)
            .or_else(|| range_problem("nth", self.nth, 1..=NTH_MAX))
            .or_else(|| range_problem("later", self.later, 0..=NTH_MAX))
            .or_else(|| range_problem("stall_ms", self.stall_ms, 0..=STALL_MS_MAX))
            .or_else(|| {
                (self.reorder.is_some() && self.crash == CrashKind::Kill).then(|| {
                    (
                        "crash",
                        "\"power-loss\", since a kill reorders nothing".into(),
                    )
                })
            })
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    /// Keeps the plan's order, because a node that is down can crash when it starts.
    fn preferred(&self, order: &[Name], _: &Holds) -> Vec<Name> {
        order.to_vec()
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Mend(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        let rule = DiskRule::Trap(Trap {
            access: self.point().access,
            nth: self.nth,
            later: self.later,
            after: self.moment == Moment::After,
            stall_ms: self.stall_ms,
            reorder: self.reorder,
            crash: match self.crash {
                CrashKind::Kill => Crash::Kill,
                CrashKind::PowerLoss => Crash::PowerLoss,
            },
        });
        Effect::on_each(site.nodes(), |node| {
            site.target.disks()?.impose(node, site.id, &rule)
        })
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.lift_from_disks()
    }
}
