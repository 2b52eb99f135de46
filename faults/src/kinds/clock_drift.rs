//! Clock drift: the clock of a node's processes runs too fast or too slowly.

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
    weights: &[
        (Profile::Hostile, 1),
        (Profile::Clock, 1),
        (Profile::Explore, 1),
    ],
};

/// Rates for random schedules. They far exceed real drift, which would not add up within a run.
const PPM: [i64; 4] = [-500_000, -50_000, 50_000, 1_000_000];

/// Ten times the normal speed. A faster drift is effectively a jump.
const PPM_MAX: i64 = 9_000_000;

/// The lowest rate at which a clock does not run backwards.
const PPM_MIN: i64 = -1_000_000;

/// Changes the rate of nodes' clocks. Healing restores the true time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ClockDrift {
    /// The target nodes.
    pub target: Role,
    /// Microseconds gained per second, or lost if negative. The monotonic clock can only lose time,
    /// because healing would otherwise move it backwards.
    pub rate_ppm: i64,
    /// The clock to change.
    pub clock: Clock,
}

impl Default for ClockDrift {
    /// The wall clock runs 5% fast.
    fn default() -> Self {
        ClockDrift {
            target: Role::default(),
            rate_ppm: 50_000,
            clock: Clock::Realtime,
        }
    }
}

impl FaultKind for ClockDrift {
    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(ClockDrift {
            target: draws.target("clock-drift")?,
            rate_ppm: draws.deal("clock-drift rate", &PPM)?,
            clock: Clock::Realtime,
        })
    }

    fn problem(&self) -> Option<(&'static str, String)> {
        let why = match (self.rate_ppm, self.clock) {
            (0, _) => "0 is no drift".to_owned(),
            (..PPM_MIN, _) => format!("less than {PPM_MIN}: the clock would run backwards"),
            (rate, _) if rate > PPM_MAX => format!("more than {PPM_MAX}"),
            (1.., Clock::Monotonic) => {
                "the monotonic clock can only be slowed down: when healed, it would go back"
                    .to_owned()
            }
            _ => return None,
        };
        Some(("rate_ppm", why))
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
        site.distort(self.clock, Distortion::Drift { ppm: self.rate_ppm })
    }

    fn heal(&self, site: &mut Site<'_>) -> Effect {
        site.undistort(self.clock, Distortion::Drift { ppm: self.rate_ppm })
    }
}
