//! Snapshots of a run's progress.

use std::sync::PoisonError;
use std::time::Instant;

use super::Run;
use crate::notice::Progress;
use crate::units::ms;

impl Run<'_> {
    pub(super) fn progress(&self, rate: &mut Rate) -> Progress {
        let [reads, writes, fail, info] = self.tally.counts();
        let ok = reads + writes;
        let faults = self.active.lock().unwrap_or_else(PoisonError::into_inner);
        Progress {
            at_ms: ms(self.clock.elapsed()),
            ok,
            fail,
            info,
            rate_per_s: rate.update(ok + fail + info),
            leader: self.leader(),
            faults: faults.iter().map(|(_, text)| text.clone()).collect(),
            online: None,
        }
    }

    /// Describes the leader. Returns `None` for a leaderless system.
    fn leader(&self) -> Option<String> {
        self.roles()?;
        let leader = self.view.leader();
        Some(leader.map_or_else(|| "none".to_owned(), |leader| leader.to_string()))
    }
}

/// Measures operations per second between samples.
pub(super) struct Rate {
    /// The time and operation count of the last sample.
    last: (Instant, u64),
}

impl Rate {
    pub fn since(start: Instant) -> Self {
        Rate { last: (start, 0) }
    }

    fn update(&mut self, count: u64) -> u64 {
        let now = Instant::now();
        let (then, earlier) = std::mem::replace(&mut self.last, (now, count));
        (count - earlier) * 1_000 / ms(now - then).max(1)
    }
}
