//! Clock jump: the clock of a node's processes is ahead or behind by a fixed time.

use serde::{Deserialize, Serialize};

use super::common::clocks::{monotonic_problem, offset_problem};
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
    weights: &[
        (Profile::Hostile, 1),
        (Profile::Clock, 2),
        (Profile::Explore, 2),
    ],
};

/// Offsets for random schedules: from an election timeout to an hour, in both directions.
const OFFSETS_MS: [i64; 6] = [200, -200, 5_000, -5_000, 3_600_000, -3_600_000];

/// Moves the clocks of nodes forwards or backwards. Healing restores the true time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ClockJump {
    /// The target nodes.
    pub target: Role,
    /// How far ahead, in milliseconds; behind if negative.
    pub offset_ms: i64,
    /// The clock to change. The monotonic clock is rejected, because a jump would extend every wait
    /// for a monotonic deadline by the offset.
    pub clock: Clock,
}

impl Default for ClockJump {
    /// The wall clock is one minute ahead.
    fn default() -> Self {
        ClockJump {
            target: Role::default(),
            offset_ms: 60_000,
            clock: Clock::Realtime,
        }
    }
}

impl FaultKind for ClockJump {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        let target = draws.target("clock-jump")?;
        let usual_ms: i64 = draws.deal("clock-jump offset", &OFFSETS_MS)?;
        let size_ms = draws.wide(usual_ms.unsigned_abs(), 100, 48 * 3_600_000);
        Some(ClockJump {
            target,
            offset_ms: usual_ms.signum() * size_ms as i64,
            clock: Clock::Realtime,
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        if self.offset_ms == 0 {
            return Some(("offset_ms", "0 is no jump".to_owned()));
        }
        offset_problem("offset_ms", self.offset_ms)
            .or_else(|| monotonic_problem(self.clock, "jump"))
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
        site.distort(self.clock, Distortion::Offset { ms: self.offset_ms })
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.undistort(self.clock, Distortion::Offset { ms: self.offset_ms })
    }
}
