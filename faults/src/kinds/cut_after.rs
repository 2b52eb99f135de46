//! Cut after: each link delivers a number of packets with payload, and drops the later ones.
//!
//! A timed partition rarely falls between two messages that are microseconds apart. Counting needs no
//! knowledge of the protocol, so it works with TLS too.

use super::common::packets::{DrawnScope, PacketFault, packet_fault};
use super::common::{About, Data, Draws, Family, InWalks, Needs, Processes, Profile};
use crate::target::{RuleCounts, Treatment};

pub(super) const ABOUT: About = About {
    family: Family::Network,
    needs: Needs::CountedCuts,
    processes: Processes::Untouched,
    data: Data::Kept,
    in_walks: InWalks::Weight(6),
    weights: &[(Profile::Explore, 1)],
};

packet_fault! {
    /// Cuts links in the middle of an exchange. TCP's acknowledgements still pass, so a link in the
    /// other direction keeps working.
    #[non_exhaustive]
    CutAfter {
        /// How many packets with payload each link still delivers.
        packets: u64 = 1,
    }
}

impl PacketFault for CutAfter {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let decks = ["cut-after", "cut-after peers", "cut-after direction"];
        let scope = DrawnScope::draw(draws, decks)?;
        let packets = draws.deal("cut-after packets", &[0, 1, 2, 3, 5])?;
        Some(CutAfter {
            packets: draws.wide(packets + 1, 1, 33) - 1,
            ..Self::drawn(scope)
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        None
    }

    fn treatment(&self) -> Treatment {
        Treatment::Cut { flap_period_ms: 0 }
    }

    fn spared_packets(&self) -> Option<u64> {
        Some(self.packets)
    }

    fn evidence(&self, counts: &RuleCounts) -> Vec<(&'static str, u64)> {
        vec![
            ("delivered_packets", counts.packets - counts.affected),
            ("dropped_packets", counts.affected),
        ]
    }
}
