//! The main phase of a run, in which the controller waits and reports progress.

use std::time::{Duration, Instant};

use super::{POLL_MS, Run};
use crate::notes::groups::in_raft_group;
use crate::notice::{Notice, Progress};
use crate::run::phase::Phase;
use crate::units::ms;

/// The interval between progress notices.
const PROGRESS_MS: u64 = 500;

impl Run<'_> {
    /// Waits until the first phase's duration and scenarios are over, a stop is requested, the run
    /// is broken, or the history cannot be written. Returns whether a stop was requested.
    pub(super) fn await_end(&self, start: Instant, is_playing: &dyn Fn() -> bool) -> bool {
        let end = start + Duration::from_millis(self.plan.duration_ms);
        let mut rate = Rate::since(start);
        let mut last_progress = Instant::now();
        while Instant::now() < end || is_playing() {
            let next_poll = Instant::now() + self.pace.stretch(Duration::from_millis(POLL_MS));
            let next_poll = if is_playing() {
                next_poll
            } else {
                next_poll.min(end)
            };
            if !self.signal.wait_until(next_poll, Phase::Main) {
                return false;
            }
            if self.is_asked_to_stop() {
                return true;
            }
            if self.is_broken() {
                return false;
            }
            if let Some(node) = self.starts.given_up().first() {
                self.notifier
                    .phase(format!("{node} cannot start again, so the run ends here"));
                return false;
            }
            self.start_dead_nodes();
            if last_progress.elapsed() >= Duration::from_millis(PROGRESS_MS) {
                last_progress = Instant::now();
                self.notifier
                    .send(Notice::Progress(self.progress(&mut rate)));
            }
        }
        false
    }

    fn progress(&self, rate: &mut Rate) -> Progress {
        let [reads, writes, fail, info] = self.clients.tally.counts();
        let ok = reads + writes;
        let faults = self.active.lock();
        Progress {
            at_ms: ms(self.clock.elapsed()),
            ok,
            fail,
            info,
            rate_per_s: rate.update(ok + fail + info),
            leader: self.leader(),
            faults: faults.iter().map(|it| it.kind.clone()).collect(),
            online: None,
        }
    }

    /// Describes the leader. Returns `None` for a leaderless system.
    fn leader(&self) -> Option<String> {
        let group = self.main().filter(|group| group.is_watched())?;
        let label = if group.system.infers_leader() {
            " (inferred)".to_owned()
        } else {
            in_raft_group(group.system.aimed_raft_group())
        };
        Some(
            group
                .leaders
                .leader()
                .map_or_else(|| "none".to_owned(), |leader| format!("{leader}{label}")),
        )
    }
}

/// Measures operations per second between samples.
struct Rate {
    /// The time and operation count of the last sample.
    last: (Instant, u64),
}

impl Rate {
    fn since(start: Instant) -> Self {
        Rate { last: (start, 0) }
    }

    fn update(&mut self, count: u64) -> u64 {
        let now = Instant::now();
        let (then, earlier) = std::mem::replace(&mut self.last, (now, count));
        (count - earlier) * 1_000 / ms(now - then).max(1)
    }
}
