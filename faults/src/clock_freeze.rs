//! Clock freeze: the clock of a node's processes stands still.

use serde::{Deserialize, Serialize};

use crate::clocks::ClockFault;
use crate::draws::Draws;
use crate::{Clock, Distortion, Role};

/// Stops the clocks of nodes. Healing restores the true time.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ClockFreeze {
    /// The target nodes.
    pub target: Role,
    /// The clock to change.
    pub clock: Clock,
}

impl ClockFault for ClockFreeze {
    fn target(&self) -> Role {
        self.target
    }

    fn clock(&self) -> Clock {
        self.clock
    }

    fn distortion(&self) -> Distortion {
        Distortion::Freeze
    }

    fn is_visible_at_once(&self) -> bool {
        false
    }

    fn draw(draws: &mut Draws<'_>) -> Option<Self> {
        Some(ClockFreeze {
            target: draws.target("clock-freeze")?,
            clock: Clock::Realtime,
        })
    }
}
