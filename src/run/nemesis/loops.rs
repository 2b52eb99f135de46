//! Examines a node that installs one snapshot again and again during a walk.
//!
//! Such a node may be stuck for good, unless the leader takes a newer snapshot or is replaced. A walk brings
//! about both within moments, so no check at its end would see the bug.

use std::time::Instant;

use faults::injector::Injector;
use faults::scenario::Scenario;

use super::{Passage, Phase};

/// A run examines so many loops. A system that often installs snapshots without harm must still get its faults.
const EXAMINATIONS_MAX: u64 = 3;

impl Passage<'_> {
    /// On such a loop, holds the clients and lets the faults end. Once they have, the schedule's time
    /// stands still while the followers catch up. Returns `false` if the run ends.
    pub(super) fn examine_snapshot_loop(&mut self, injector: &Injector) -> bool {
        let nemesis = self.nemesis;
        // Other scenarios need their faults to last, and end with a checkpoint soon enough.
        if let Some(node) = nemesis.logs.follower.take_snapshot_loop()
            && !self.is_examining
            && self.examinations < EXAMINATIONS_MAX
            && self.scenario_of(self.highest_begun) == Some(Scenario::Walk)
        {
            self.is_examining = (nemesis.suspect_loop)(&node);
        }
        if !self.is_examining || self.agenda.end_all(self.now_ms()) {
            return true;
        }
        self.pace_scenes(false);
        let begun = Instant::now();
        (nemesis.examine_idle)(self.highest_begun, injector);
        self.start += begun.elapsed();
        self.is_examining = false;
        self.examinations += 1;
        nemesis.signal.phase() == Phase::Main
    }
}
