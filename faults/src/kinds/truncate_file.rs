//! Truncate file: a file loses its end while its node is down.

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

/// Kills nodes and shortens one file of each. Healing starts them, and the damage stays.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TruncateFile {
    /// The target nodes.
    pub target: Role,
    /// Which paths below the data folder: `*` stands for any characters, `?` for any one.
    pub path: String,
    /// Cuts off at most this many bytes. 0 means up to the whole file.
    pub last_bytes: u64,
    /// The seed for choosing the place.
    pub positions: u64,
}

impl Default for TruncateFile {
    fn default() -> Self {
        TruncateFile {
            target: Role::default(),
            path: "*".to_owned(),
            last_bytes: 0,
            positions: 0,
        }
    }
}

impl FaultKind for TruncateFile {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(TruncateFile {
            target: victims(draws, "truncate-file")?,
            last_bytes: draws.deal("truncate-file bytes", &[0, 0, 64, 4096])?,
            positions: draws.between(0, POSITIONS_MAX),
            ..TruncateFile::default()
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
        let mut places = places(self.positions);
        site.kill_and_harm(&Harm::Truncate {
            path: self.path.clone(),
            file_ppm: places.below(MILLION),
            last_bytes: self.last_bytes,
            offset_ppm: places.below(MILLION),
        })
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.start()
    }
}
