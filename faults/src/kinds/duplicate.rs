//! Duplicate: packets arrive twice.

use super::common::packets::{
    DrawnScope, PacketFault, packet_fault, permille_problem, time_problem,
};
use super::common::{About, Data, Draws, Family, InWalks, Needs, Processes, Profile};
use crate::target::{RuleCounts, Treatment};

pub(super) const ABOUT: About = About {
    family: Family::Network,
    needs: Needs::Messages(|| Duplicate::default().treatment()),
    processes: Processes::Untouched,
    data: Data::Kept,
    in_walks: InWalks::Weight(1),
    weights: &[(Profile::Hostile, 1), (Profile::Explore, 2)],
};

packet_fault! {
    /// Sends packets twice.
    Duplicate {
        /// Duplicated packets per thousand.
        permille: u32 = 200,
        /// The maximum delay of the copy after the original. The delay is drawn uniformly.
        apart_ms: u64 = 50,
    }
}

impl PacketFault for Duplicate {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let decks = ["duplicate", "duplicate peers", "duplicate direction"];
        let scope = DrawnScope::draw(draws, decks)?;
        let permille = draws.deal("duplicate share", &[50, 200, 500])?;
        let apart_ms = draws.deal("duplicate apart", &[0, 10, 100, 1_000])?;
        Some(Duplicate {
            permille,
            apart_ms: draws.wide_ms(apart_ms),
            ..Self::drawn(scope)
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        permille_problem(self.permille).or_else(|| time_problem("apart_ms", self.apart_ms))
    }

    fn treatment(&self) -> Treatment {
        Treatment::Duplicate {
            permille: self.permille,
            apart_us: self.apart_ms.saturating_mul(1_000),
        }
    }

    fn evidence(&self, counts: &RuleCounts) -> Vec<(&'static str, u64)> {
        vec![("packets", counts.packets), ("duplicated", counts.affected)]
    }
}
