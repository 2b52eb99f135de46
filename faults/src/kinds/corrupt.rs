//! Corrupt: one bit is flipped in some packets.

use super::common::packets::{DrawnScope, PacketFault, packet_fault, permille_problem};
use super::common::{About, Data, Draws, Family, InWalks, Needs, Processes, Profile};
use crate::target::{Checksums, RuleCounts, Treatment};

pub(super) const ABOUT: About = About {
    family: Family::Network,
    needs: Needs::Packets(|| Corrupt::default().treatment()),
    processes: Processes::Untouched,
    data: Data::Kept,
    in_walks: InWalks::Weight(1),
    weights: &[(Profile::Hostile, 1)],
};

packet_fault! {
    /// Flips a bit in packets. Random schedules leave the checksum invalid, because a system that
    /// trusts its network cannot tolerate corruption with a valid checksum.
    Corrupt {
        /// Corrupted packets per thousand.
        permille: u32 = 50,
        /// Whether to recompute the checksum.
        checksums: Checksums = Checksums::Wrong,
    }
}

impl PacketFault for Corrupt {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let decks = ["corrupt", "corrupt peers", "corrupt direction"];
        let scope = DrawnScope::draw(draws, decks)?;
        let permille = draws.deal("corrupt share", &[20, 100, 300])?;
        Some(Corrupt {
            permille,
            ..Self::drawn(scope)
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        permille_problem(self.permille)
    }

    fn treatment(&self) -> Treatment {
        Treatment::Corrupt {
            permille: self.permille,
            checksums: self.checksums,
        }
    }

    fn evidence(&self, counts: &RuleCounts) -> Vec<(&'static str, u64)> {
        vec![("packets", counts.packets), ("corrupted", counts.affected)]
    }
}
