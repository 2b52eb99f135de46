//! The table of attempts and hits, by which a campaign goes for what it has tried least: crash points,
//! failpoints and types of faults.

use std::collections::BTreeMap;

use seeds::Stream;
use serde::{Deserialize, Serialize};

/// A hit counts as much as this many misses. A target that nothing can provoke thereby makes way for others.
pub(super) const HIT_TURNS: u64 = 2;

/// How often something was tried.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Tries {
    /// The attempts in which it fired.
    pub fired: u64,
    /// The others.
    pub missed: u64,
}

impl Tries {
    pub(super) fn count(&mut self, has_fired: bool) {
        self.fired += u64::from(has_fired);
        self.missed += u64::from(!has_fired);
    }

    pub(super) fn turns(self) -> u64 {
        (self.fired.saturating_mul(HIT_TURNS)).saturating_add(self.missed)
    }
}

/// The tries of each target.
pub(super) type Attempts<Target> = BTreeMap<Target, Tries>;

pub(super) fn tries_of<Target: Ord>(attempts: &Attempts<Target>, target: &Target) -> Tries {
    attempts.get(target).copied().unwrap_or_default()
}

/// Sorts targets, the least tried first. Chance decides between equals.
pub(super) fn least_tried<Target: Ord>(
    attempts: &Attempts<Target>,
    mut targets: Vec<Target>,
    stream: &mut Stream,
) -> Vec<Target> {
    stream.shuffle(&mut targets);
    targets.sort_by_key(|target| tries_of(attempts, target).turns());
    targets
}
