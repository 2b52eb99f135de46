//! Delete file: a file vanishes while its node is down.

use serde::{Deserialize, Serialize};

use super::common::damage::{MILLION, POSITIONS_MAX, places, victims};
use super::common::disks::{pattern_problem, range_problem};
use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, Holds, InWalks, Needs, Processes, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::{Harm, Name};

pub(super) const ABOUT: About = About {
    family: Family::Disk,
    needs: Needs::Disks,
    processes: Processes::Killed,
    data: Data::Corrupted,
    in_walks: InWalks::LeftOut("consensus assumes that synced data survives"),
    weights: &[],
};

/// Kills nodes and deletes one file of each. Healing starts them, and the damage stays.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct DeleteFile {
    /// The target nodes.
    pub target: Role,
    /// Which paths below the data folder: `*` stands for any characters, `?` for any one.
    pub path: String,
    /// The seed for choosing the place.
    pub positions: u64,
}

impl Default for DeleteFile {
    fn default() -> Self {
        DeleteFile {
            target: Role::default(),
            path: "*".to_owned(),
            positions: 0,
        }
    }
}

impl FaultKind for DeleteFile {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(DeleteFile {
            target: victims(draws, "delete-file")?,
            positions: draws.between(0, POSITIONS_MAX),
            ..DeleteFile::default()
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        pattern_problem(&self.path)
            .or_else(|| range_problem("positions", self.positions, 0..=POSITIONS_MAX))
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    /// Keeps the plan's order, because a node that is down still has files.
    fn preferred(&self, order: &[Name], _: &Holds) -> Vec<Name> {
        order.to_vec()
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::Start(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        site.kill_and_harm(&Harm::Delete {
            path: self.path.clone(),
            file_ppm: places(self.positions).below(MILLION),
        })
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.start()
    }
}
