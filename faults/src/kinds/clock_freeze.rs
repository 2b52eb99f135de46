//! Clock freeze: the clock of a node's processes stands still.

use serde::{Deserialize, Serialize};

use super::common::{
    About, Data, Draws, Effect, Family, FaultKind, InWalks, Needs, Processes, Profile, Site, Undo,
};
use crate::aim::{Aim, Prepared, Role};
use crate::target::{Clock, Distortion};

pub(super) const ABOUT: About = About {
    family: Family::Clock,
    needs: Needs::Clocks,
    processes: Processes::Untouched,
    data: Data::Kept,
    in_walks: InWalks::Weight(1),
    weights: &[(Profile::Clock, 1), (Profile::Explore, 1)],
};

/// Stops the clocks of nodes. Healing restores the true time.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ClockFreeze {
    /// The target nodes.
    pub target: Role,
    /// The clock to change.
    pub clock: Clock,
}

impl FaultKind for ClockFreeze {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(ClockFreeze {
            target: draws.target("clock-freeze")?,
            clock: Clock::Realtime,
        })
    }

    fn aim(&self) -> Aim<'_> {
        Aim::Nodes(self.target)
    }

    /// The target nodes keep serving.
    fn takes_majority_down(&self) -> bool {
        false
    }

    fn undo(&self, prepared: &Prepared) -> Undo {
        Undo::TrueTime(prepared.targets.clone())
    }

    fn inject(&self, site: &mut Site<'_>) -> Effect {
        site.distort(self.clock, Distortion::Freeze)
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.undistort(self.clock, Distortion::Freeze)
    }
}
