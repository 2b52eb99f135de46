//! What a script can wait for in the cluster, and for how long.

use std::ops::RangeInclusive;

use super::{AWAY_TIMEOUTS_MAX, CLIENTS_LIMIT_MS, Script};
use crate::liveness;
use crate::scenario::Load;
use crate::schedule::{Condition, Event};
use crate::target::Name;

/// How many election timeouts a script waits for a leader.
const ELECTION_TIMEOUTS_MAX: f64 = 6.0;
/// When a node catches up after its start. A system that starts slowly gets a later end.
const CATCHING_UP_MS: (u64, u64) = (250, 700);
/// Guesses at the writes after which a log is compacted, for a definition that does not say.
const COMPACTION_WRITES: [u64; 3] = [300, 1_500, 3_000];
/// The writes a second that a scenario counts on while it makes a node lag, and the fewest that it waits for.
const USUAL_WRITES_PER_S: u64 = 800;
const SLOWEST_WRITES_PER_S: u64 = 150;

impl Script<'_> {
    /// Waits for a new leader.
    pub(crate) fn elected(&mut self) {
        let limit_ms = self.ms(ELECTION_TIMEOUTS_MAX) + self.timing.start_ms;
        self.wait(Condition::Leaders(1), self.ms(1.5), limit_ms);
    }

    /// Waits until this node leads.
    pub(crate) fn leads(&mut self, node: &Name) {
        let limit_ms = self.ms(4.0) + self.timing.start_ms;
        self.wait(Condition::Leads(node.clone()), self.ms(2.0), limit_ms);
    }

    /// Waits for acknowledged writes.
    pub(crate) fn writes(&mut self, count: RangeInclusive<u64>) {
        let writes = Condition::Writes(self.number(count));
        self.wait(writes, self.ms(0.4), self.ms(2.0) + CLIENTS_LIMIT_MS);
    }

    /// Waits for a write of a majority that need not serve. Perhaps only the next step helps it.
    pub(crate) fn may_serve(&mut self) {
        self.wait(Condition::Writes(1), self.ms(0.5), self.failover_limit_ms());
    }

    fn failover_limit_ms(&self) -> u64 {
        self.ms(ELECTION_TIMEOUTS_MAX) + self.timing.start_ms + CLIENTS_LIMIT_MS
    }

    /// Waits for a write, for so long that a majority that makes none fails the liveness check.
    pub(crate) fn must_serve(&mut self) {
        self.wait_for_service(Condition::Writes(1), self.ms(0.5));
    }

    /// The same for another sign of service.
    pub(crate) fn wait_for_service(&mut self, sign: Condition, expected_ms: u64) {
        let limit_ms = match self.staging.judges_liveness {
            true => self.liveness_limit_ms(),
            false => self.failover_limit_ms(),
        };
        self.wait(sign, expected_ms, limit_ms);
    }

    /// Like `must_serve`, but a new leader will do. The majority is disturbed for the first `timeouts`.
    pub(crate) fn must_progress(&mut self, timeouts: f64) {
        let limit_ms = match self.staging.judges_liveness {
            true => 2 * self.ms(timeouts) + self.liveness_limit_ms(),
            false => self.ms(timeouts) + self.timing.start_ms + CLIENTS_LIMIT_MS,
        };
        self.wait(Condition::Progress, self.ms(2.5), limit_ms);
    }

    pub(super) fn liveness_limit_ms(&self) -> u64 {
        let (timing, nodes) = (self.timing, self.draws.nodes.len());

        // Peers that could not connect back off for about as long as that lasted.
        let back_off_ms = 2 * (self.expected_ms - self.settled_ms).min(self.ms(AWAY_TIMEOUTS_MAX));
        // On a machine that stalls, the check allows more time.
        2 * liveness::limit_ms(timing.election_ms, nodes) + timing.start_ms + back_off_ms
    }

    /// Waits until this node, or any, logs an event. Returns `false` at once if none can.
    pub(crate) fn logs(&mut self, event: Event, node: Option<&Name>) -> bool {
        if self.shows(event) {
            let limit_ms = self.ms(5.0) + self.timing.start_ms;
            self.wait(
                Condition::Logs(event, node.cloned()),
                self.ms(1.0),
                limit_ms,
            );
        }
        self.shows(event)
    }

    /// Returns how many writes a node must miss to need a snapshot, if that is known.
    pub(crate) fn lag_writes(&self) -> Option<u64> {
        let trailing = self
            .staging
            .trailing_writes
            .filter(|_| !self.drops_trailing_writes());
        self.timing.lag_writes(trailing)
    }

    /// Returns whether this scenario restarts nodes to shorten their logs.
    pub(crate) fn drops_trailing_writes(&self) -> bool {
        self.staging.restart_drops_trailing && self.sends_snapshots()
    }

    fn sends_snapshots(&self) -> bool {
        self.scene
            .is_some_and(|scene| scene.scenario.load() == Load::Snapshots)
    }

    /// Waits until the nodes have dropped the entries that their logs now end with.
    pub(crate) fn compaction(&mut self) {
        let known = self.lag_writes();
        let writes = known.unwrap_or_else(|| self.pick(COMPACTION_WRITES));
        // Other scenarios take a snapshot if it comes cheaply, and can do without.
        let needed = known.filter(|_| self.sends_snapshots()).unwrap_or(0);
        let expected_ms = self.ms(3.0).max(needed * 1_000 / USUAL_WRITES_PER_S);
        let slowest_ms = needed * 1_000 / SLOWEST_WRITES_PER_S;
        let limit_ms = self.ms(8.0).max(4 * CLIENTS_LIMIT_MS).max(slowest_ms);
        self.wait(Condition::Writes(writes), expected_ms, limit_ms);
        if !self.snapshot_now() {
            self.logs(Event::SnapshotTaken, None);
        }
    }

    /// Waits for enough writes that the nodes take a snapshot, and orders one if a command can.
    pub(crate) fn snapshot(&mut self) {
        match self.timing.snapshot_writes {
            Some(count) => self.wait(Condition::Writes(count), self.ms(2.0), self.ms(5.0)),
            None => self.sleep(1.0..=4.0),
        }
        self.snapshot_now();
    }

    /// Waits until every node answers, and all follow one leader.
    pub(crate) fn all_follow(&mut self) {
        let limit_ms = self.ms(4.0) + self.timing.start_ms;
        self.wait(Condition::AllFollow, self.ms(0.5), limit_ms);
    }

    /// Waits for a moment at which a restarted node may still catch up, or until it has.
    pub(crate) fn catching_up(&mut self) {
        let (least_ms, most_ms) = CATCHING_UP_MS;
        let limit_ms = self.number(least_ms..=most_ms.max(self.timing.start_ms / 4));
        self.wait(Condition::AllFollow, self.ms(0.5).min(limit_ms), limit_ms);
    }

    /// Waits until the cluster serves and every node is back.
    pub(crate) fn settle(&mut self) {
        self.must_serve();
        self.all_follow();
        self.writes(1..=3);
        self.settled_ms = self.expected_ms;
    }
}
