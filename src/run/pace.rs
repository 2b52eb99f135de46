//! How the controller waits, and how often it polls.
//!
//! Under virtual time a wait is free, and each poll costs real time. So the polls of a slow system
//! are stretched with its election timeout, or they would be most of what its run costs. The same holds for
//! a run without faults, such as the boot of a crash image, which has no moment to aim at.

use std::time::{Duration, Instant};

use crate::notes::stall::Watch;
use crate::plan::elections::USUAL_MS;
use crate::plan::format::Plan;
use crate::units::ms;

/// Under virtual time, logs and roles are read and the history is written at most this often. Each
/// look costs as much as a heartbeat of the cluster.
pub(crate) const VIRTUAL_PERIOD: Duration = Duration::from_millis(50);

/// While faults ration the operations, little changes, and polls are this many times rarer.
pub(crate) const IDLE_FACTOR: u32 = 5;

/// The monitors give a node a second or more before they take it for silent.
const STRETCHED_MAX: Duration = Duration::from_millis(500);

/// The factor of a run's polling intervals.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Pace(u32);

impl Pace {
    pub(crate) fn of(plan: &Plan) -> Self {
        let election_ms = plan
            .election_ms()
            .filter(|_| exact::is_inside() || plan.schedule.faults.is_empty());
        let factor = election_ms.map_or(1, |it| it / USUAL_MS);
        Pace(u32::try_from(factor).unwrap_or(u32::MAX))
    }

    /// Returns the interval to use for this usual one.
    pub(crate) fn stretch(self, usual: Duration) -> Duration {
        usual.saturating_mul(self.0).min(STRETCHED_MAX).max(usual)
    }
}

/// Returns the pause between the probes of a wait that began so long ago. A node that hangs is awaited for up to
/// a minute, and probes at the usual interval would take the room of other runs.
pub(crate) fn backed_off(usual: Duration, waited: Duration) -> Duration {
    (waited / 12).min(STRETCHED_MAX).max(usual)
}

/// A wait for a condition. It ends at its limit, or when there is no more reason to wait.
///
/// `Wait::up_to(5_000).granted_by(watch).unless(&is_over).until(has_leader)`
pub(crate) struct Wait<'a> {
    limit_ms: u64,
    pause: Duration,
    backs_off: bool,
    watch: Option<&'a Watch>,
    is_over: &'a dyn Fn() -> bool,
}

impl<'a> Wait<'a> {
    pub(crate) fn up_to(limit_ms: u64) -> Self {
        Wait {
            limit_ms,
            pause: Duration::from_millis(2),
            backs_off: false,
            watch: None,
            is_over: &|| false,
        }
    }

    /// Sets the pause between two looks.
    pub(crate) fn every(self, pause: Duration) -> Self {
        Wait { pause, ..self }
    }

    /// Lets the pause [grow](backed_off) with the wait.
    pub(crate) fn backing_off(self) -> Self {
        Wait {
            backs_off: true,
            ..self
        }
    }

    /// Adds to the limit what the machine's stalls take meanwhile.
    pub(crate) fn granted_by(self, watch: &'a Watch) -> Self {
        Wait {
            watch: Some(watch),
            ..self
        }
    }

    pub(crate) fn unless(self, is_over: &'a dyn Fn() -> bool) -> Self {
        Wait { is_over, ..self }
    }

    /// Returns whether the condition came to hold. It is looked at first, and last.
    pub(crate) fn until(self, mut holds: impl FnMut() -> bool) -> bool {
        let begun = Instant::now();
        while !holds() {
            let (waited, granted_ms) = (begun.elapsed(), self.watch.map_or(0, Watch::granted_ms));
            if ms(waited) >= self.limit_ms.saturating_add(granted_ms) || (self.is_over)() {
                return false;
            }
            std::thread::sleep(match self.backs_off {
                true => backed_off(self.pause, waited),
                false => self.pause,
            });
        }
        true
    }
}
