//! Clock strobe: the clock of a node's processes alternates between a wrong and the true time.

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
    weights: &[(Profile::Clock, 1)],
};

/// Offsets for random schedules.
const OFFSETS_MS: [i64; 4] = [200, -200, 10_000, -10_000];

/// Periods for random schedules.
const PERIODS_MS: [u64; 3] = [2, 20, 200];

/// An hour.
const PERIOD_MS_MAX: u64 = 3_600_000;

/// Makes the clocks of nodes jump back and forth. Healing restores the true time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ClockStrobe {
    /// The target nodes.
    pub target: Role,
    /// How far ahead the clock is in the first half of every period, in milliseconds; behind if
    /// negative. In the second half it is right.
    pub offset_ms: i64,
    /// The whole period, in milliseconds.
    pub period_ms: u64,
    /// The clock to change. The monotonic clock is rejected, because it never goes backwards.
    pub clock: Clock,
}

impl Default for ClockStrobe {
    /// The wall clock jumps ten seconds ahead and back every 20 ms.
    fn default() -> Self {
        ClockStrobe {
            target: Role::default(),
            offset_ms: 10_000,
            period_ms: 20,
            clock: Clock::Realtime,
        }
    }
}

impl ClockStrobe {
    fn distortion(&self) -> Distortion {
        Distortion::Strobe {
            offset_ms: self.offset_ms,
            period_us: self.period_ms.saturating_mul(1_000),
        }
    }
}

impl FaultKind for ClockStrobe {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(ClockStrobe {
            target: draws.target("clock-strobe")?,
            offset_ms: draws.deal("clock-strobe offset", &OFFSETS_MS)?,
            period_ms: draws.deal("clock-strobe period", &PERIODS_MS)?,
            clock: Clock::Realtime,
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        if self.offset_ms == 0 {
            return Some(("offset_ms", "0 is no strobe".to_owned()));
        }
        if !(1..=PERIOD_MS_MAX).contains(&self.period_ms) {
            let why = format!("{} is not from 1 to {PERIOD_MS_MAX}", self.period_ms);
            return Some(("period_ms", why));
        }
        offset_problem("offset_ms", self.offset_ms)
            .or_else(|| monotonic_problem(self.clock, "strobe"))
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
        site.distort(self.clock, self.distortion())
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.undistort(self.clock, self.distortion())
    }
}
