//! Lengthens a scenario's wait for a write until the check of liveness can decide.
//!
//! That wait is drawn from the election timeout. The run's limit may be far longer, since it also follows
//! the cluster's start and the user's options, and the next step could repair a majority that is stuck.

use std::time::{Duration, Instant};

use faults::injector::Injector;
use faults::schedule::Condition;

use super::pacing::POLL_MS;
use super::{Passage, Phase, Quiet, heal};

/// A majority is watched for this percentage of a limit. Stalls of the machine may extend the limit by half.
const WATCHED_PERCENT: u64 = 150;

/// The time for which a scenario has waited in vain for a write.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct ServiceWait {
    /// A shorter wait is for a majority that need not serve.
    long_ms: u64,
    needed_ms: u64,
    ok_writes: u64,
    since_ms: Option<u64>,
    /// Once is enough for an outage. A cluster that stays down would hold up every step.
    was_lengthened: bool,
}

impl ServiceWait {
    /// Takes the limit for which the scenarios were drawn, and that of the run.
    pub(crate) fn new(drawn_limit_ms: u64, limit_ms: u64) -> Self {
        let watched_ms = |limit_ms: u64| limit_ms.saturating_mul(WATCHED_PERCENT) / 100;
        ServiceWait {
            long_ms: watched_ms(drawn_limit_ms),
            needed_ms: watched_ms(limit_ms),
            ..ServiceWait::default()
        }
    }

    fn observe(&mut self, is_waiting: bool, ok_writes: u64, now_ms: u64) {
        if std::mem::replace(&mut self.ok_writes, ok_writes) != ok_writes {
            (self.since_ms, self.was_lengthened) = (None, false);
        }
        self.since_ms = self.since_ms.or(is_waiting.then_some(now_ms));
    }

    /// Ends the wait. Returns the time that it lacks.
    fn end(&mut self, now_ms: u64) -> Option<Duration> {
        let waited_ms = now_ms.saturating_sub(self.since_ms.take()?);
        let is_short = (self.long_ms..self.needed_ms).contains(&waited_ms);
        (is_short && !std::mem::replace(&mut self.was_lengthened, true))
            .then(|| Duration::from_millis(self.needed_ms - waited_ms))
    }
}

impl Passage<'_> {
    pub(super) fn observe_service(&mut self, ok_writes: u64, now_ms: u64) {
        let is_waiting = (self.agenda.awaited()).any(|(condition, _)| {
            matches!(
                condition,
                Condition::Writes(1) | Condition::Progress | Condition::Served(_)
            )
        });
        self.service.observe(is_waiting, ok_writes, now_ms);
    }

    /// Examines a cluster for which a walk has waited in vain, as between two scenarios. Each further step
    /// would wait as long. Returns `false` if the run ends.
    pub(super) fn examine_stall(&mut self, injector: &mut Injector) -> bool {
        let (nemesis, now_ms) = (self.nemesis, self.now_ms());
        let has_expired = |(condition, end_ms): (&Condition, Option<u64>)| {
            matches!(condition, Condition::Served(_))
                && end_ms.is_some_and(|end_ms| end_ms <= now_ms)
        };
        // A long step may have kept the agenda from seeing a write.
        let has_served = || (nemesis.observed)().ok_writes != self.service.ok_writes;
        let has_waited = !self.is_examining && self.agenda.awaited().any(has_expired);
        if nemesis.scenes.is_empty() || !has_waited || has_served() {
            return true;
        }
        if !self.await_service(now_ms) {
            return false;
        }
        (nemesis.checkpoint)(heal(injector, nemesis.target, nemesis.record), injector);
        nemesis.signal.phase() == Phase::Main
    }

    /// Stops the schedule's time for the rest of such a wait. Returns `false` if the run ends meanwhile.
    pub(super) fn await_service(&mut self, now_ms: u64) -> bool {
        let Some(lacking) = self.service.end(now_ms) else {
            return true;
        };
        self.pace_scenes(false);
        let (nemesis, begun) = (self.nemesis, Instant::now());
        while begun.elapsed() < lacking
            && (nemesis.observed)().ok_writes == self.service.ok_writes
            && !nemesis.quiet.is_some_and(Quiet::is_asked_for)
        {
            let next_poll = Instant::now() + Duration::from_millis(POLL_MS);
            if !nemesis.signal.wait_until(next_poll, Phase::Main) {
                return false;
            }
        }
        self.start += begun.elapsed();
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each wait is the count of writes during it, and its seconds. Returns the seconds that each lacks.
    fn lacking_s(mut service: ServiceWait, waits: &[(u64, u64)]) -> Vec<u64> {
        let mut now_ms = 0;
        let play = |&(ok_writes, length_s): &(u64, u64)| {
            service.observe(true, ok_writes, now_ms);
            now_ms += length_s * 1_000;
            service.observe(true, ok_writes, now_ms);
            service.end(now_ms).unwrap_or_default().as_secs()
        };
        waits.iter().map(play).collect()
    }

    #[test]
    fn only_a_long_wait_under_a_longer_limit_is_lengthened_and_once_in_an_outage() {
        let waits = [(7, 5), (7, 22), (7, 22), (8, 22), (9, 70)];
        for (service, expected) in [
            (ServiceWait::new(10_000, 40_000), [0, 38, 0, 38, 0]),
            (ServiceWait::new(10_000, 10_000), [0; 5]),
            (ServiceWait::new(10_000, 6_000), [0; 5]),
            (ServiceWait::default(), [0; 5]),
        ] {
            assert_eq!(lacking_s(service, &waits), expected, "{service:?}");
        }
    }

    #[test]
    fn a_write_or_another_kind_of_wait_leaves_nothing_to_wait_for() {
        for (is_waiting, later_writes) in [(true, 1), (false, 0)] {
            let mut service = ServiceWait::new(10_000, 40_000);
            service.observe(is_waiting, 0, 0);
            service.observe(is_waiting, later_writes, 20_000);
            assert_eq!(service.end(20_000), None);
        }
    }
}
