//! Bit flip: bits in a node's files change, or whole blocks become zeros.

use serde::{Deserialize, Serialize};

use super::common::damage::{MILLION, POSITIONS_MAX, places, victims};
use super::common::disks::{pattern_problem, range_problem};
use super::common::processes::KEPT_DOWN;
use super::common::{
    About, Data, Draws, Effect, Family, FaultError, FaultKind, Holds, InWalks, Needs, Processes,
    Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::{Damage, Name, Spot};

pub(super) const ABOUT: About = About {
    family: Family::Disk,
    needs: Needs::Disks,
    processes: Processes::MayExit(FaultError::Damage),
    data: Data::Corrupted,
    in_walks: InWalks::LeftOut("consensus assumes that synced data survives"),
    weights: &[],
};

/// The maximum number of damaged positions.
const COUNT_MAX: u64 = 1_000;
/// The maximum length of a zeroed block.
const BLOCK_BYTES_MAX: u64 = 1 << 20;

/// Corrupts the files of nodes, on disk and in the page cache. This cannot be undone: the damage
/// remains unless the program detects it and repairs it from another copy.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct BitFlip {
    /// The target nodes.
    pub target: Role,
    /// Which paths below the data folder: `*` stands for any characters, `?` for any one.
    pub path: String,
    /// The number of positions to damage.
    pub count: u64,
    /// The number of bytes to zero at each position, or 0 to flip one bit.
    pub zero_bytes: u64,
    /// Limits damage to this many bytes at the end of a file. 0 means the whole file.
    pub last_bytes: u64,
    /// The seed for choosing files, offsets and bits.
    pub positions: u64,
}

impl Default for BitFlip {
    fn default() -> Self {
        BitFlip {
            target: Role::default(),
            path: "*".to_owned(),
            count: 1,
            zero_bytes: 0,
            last_bytes: 0,
            positions: 0,
        }
    }
}

impl BitFlip {
    fn spots(&self) -> Vec<Spot> {
        let mut stream = places(self.positions);
        let mut spot = || Spot {
            file_ppm: stream.below(MILLION),
            last_bytes: self.last_bytes,
            offset_ppm: stream.below(MILLION),
            damage: match (self.zero_bytes, stream.below(8)) {
                (0, bit) => Damage::Bit(bit as u8),
                (bytes, _) => Damage::Zeros(bytes),
            },
        };
        (0..self.count).map(|_| spot()).collect()
    }
}

impl FaultKind for BitFlip {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(BitFlip {
            target: victims(draws, "bit-flip")?,
            path: "*".to_owned(),
            count: draws.between(1, 3),
            zero_bytes: draws.deal("bit-flip zeros", &[0, 0, 512])?,
            last_bytes: 0,
            positions: draws.between(0, POSITIONS_MAX),
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        pattern_problem(&self.path)
            .or_else(|| range_problem("count", self.count, 1..=COUNT_MAX))
            .or_else(|| range_problem("zero_bytes", self.zero_bytes, 0..=BLOCK_BYTES_MAX))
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
        let spots = self.spots();
        let damage = |node: &Name| site.target.disks()?.damage(node, &self.path, &spots);
        Effect::on_each(site.nodes(), damage).by_damage()
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        Effect::on_each(site.nodes(), |node| {
            if site.holds.down.is_held(node) {
                return Ok(KEPT_DOWN.into());
            }
            site.target.start(node)
        })
    }
}
