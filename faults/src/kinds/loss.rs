//! Loss: packets are dropped at random, singly or in bursts.

use super::common::packets::{
    DrawnScope, PacketFault, correlation_problem, packet_fault, permille_problem,
};
use super::common::{About, Data, Draws, Family, InWalks, Needs, Processes, Profile};
use crate::target::{RuleCounts, Treatment};

pub(super) const ABOUT: About = About {
    family: Family::Network,
    needs: Needs::Messages(|| Loss::default().treatment()),
    processes: Processes::Untouched,
    data: Data::Kept,
    in_walks: InWalks::Weight(2),
    weights: &[(Profile::Hostile, 1), (Profile::Explore, 1)],
};

packet_fault! {
    /// Drops packets at random. With several loss faults on one link, each applies to the packets
    /// that the earlier ones let through.
    Loss {
        /// Dropped packets per thousand.
        permille: u32 = 100,
        /// The probability, per thousand, that a packet has the same outcome as the previous one.
        /// Loss bursts then average at least 1000 / (1000 - correlation) packets.
        correlation_permille: u32 = 0,
    }
}

impl PacketFault for Loss {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let scope = DrawnScope::draw(draws, ["loss", "loss peers", "loss direction"])?;
        let permille = draws.deal("loss share", &[20, 100, 250, 500])?;
        let correlation_permille = draws.deal("loss correlation", &[0, 0, 700, 900])?;
        Some(Loss {
            permille: draws.wide(permille, 20, 1_000) as u32,
            correlation_permille,
            ..Self::drawn(scope)
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        permille_problem(self.permille).or_else(|| correlation_problem(self.correlation_permille))
    }

    fn treatment(&self) -> Treatment {
        Treatment::Lose {
            permille: self.permille,
            correlation_permille: self.correlation_permille,
        }
    }

    fn evidence(&self, counts: &RuleCounts) -> Vec<(&'static str, u64)> {
        vec![("packets", counts.packets), ("lost", counts.affected)]
    }
}
