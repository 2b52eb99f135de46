//! Waits for a healthy cluster. The checkpoints between scenarios and the ending ask the same questions.

mod checkpoint;
mod nodes;

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use basics::Result;
use faults::Name;
use faults::injector::Injector;
use parking_lot::Mutex;

use super::faults::not_healed;
use super::{Faults, Group, POLL_MS, Run};
use crate::notes::ending::Unjoined;
use crate::notes::stall::Watch;
use crate::plan::limits::Limit;
use crate::run::monitors::replicas::{Digests, Probes};
use crate::run::nemesis;
use crate::run::pace::Wait;
use crate::run::phase::Phase;
use crate::units::ms;

/// Without clients, a scenario that waits for an update waits this long under a leader.
const UPDATE_TIME: Duration = Duration::from_millis(20);

/// Polls need this long to find a leader, even if the recovery has used up its limit.
const LEADERS_WAIT_MIN_MS: u64 = 5_000;

const LEADERS_POLL: Duration = Duration::from_millis(5);

/// What the waits so far have shown.
pub(super) struct Health<'a> {
    pub run: &'a Run<'a>,
    pub faults: &'a Faults<'a>,
    /// Whether a node did not serve, join or catch up in time. Only the judge can tell if it had to.
    pub has_stuck_node: AtomicBool,
    pub led: Mutex<Led>,
}

/// The time for which a cluster was seen to have a leader.
#[derive(Default)]
pub(super) struct Led {
    time: Duration,
    /// When it was last seen with one, unless it has been seen without since.
    last: Option<Instant>,
}

impl Health<'_> {
    /// Waits until one more update has succeeded, and returns how long that took.
    fn await_update(&self, limit_ms: u64, watch: &Watch) -> Option<u64> {
        let (begun, before) = (Instant::now(), self.updates());
        let is_over = || self.run.is_over();
        let wait = Wait::up_to(limit_ms).granted_by(watch).unless(&is_over);
        wait.until(|| self.updates() != before)
            .then(|| ms(begun.elapsed()))
    }

    /// Finishes the changes of members that had to wait until the cluster serves. Returns a note if
    /// some never end. Gives up if `is_over`.
    pub(crate) fn await_outsiders(
        &self,
        injector: &mut Injector,
        is_over: &dyn Fn() -> bool,
    ) -> Result<Option<Unjoined>> {
        if injector.is_calm() {
            return Ok(None);
        }
        // A change takes a commit, and the node must catch up.
        let limit = self.run.recovery_limit();
        let limit_ms = self.patience_ms(limit.at_least(2 * limit.ms)) + self.faults.back_off_ms();
        let target = self.run.cluster.backend.target();
        let mut is_healed = true;
        let (_, stall) = self.run.watching(|watch| {
            let wait = Wait::up_to(limit_ms).every(Duration::from_millis(POLL_MS));
            wait.granted_by(watch).unless(is_over).until(|| {
                is_healed = nemesis::heal(injector, target, &|event| self.faults.record(&event));
                injector.readmit(target);
                !is_healed || injector.outsiders().next().is_none()
            })
        });
        is_healed.then_some(()).ok_or_else(not_healed)?;
        let nodes = Vec::from_iter(injector.outsiders().map(Name::to_string));
        self.suspect(!nodes.is_empty() && !is_over());
        Ok((!nodes.is_empty() && !is_over()).then(|| Unjoined {
            refusal: injector.refusal_of(&nodes[0]).map(str::to_owned),
            nodes,
            rejoined: self.run.plan.faults.rejoined.clone(),
            stall,
            basis: limit.basis,
        }))
    }

    /// Waits until a poll has found a leader in each of several Raft groups. Returns those without.
    pub(crate) fn await_leaders(
        &self,
        limit_ms: u64,
        watch: &Watch,
        is_over: &dyn Fn() -> bool,
    ) -> Vec<String> {
        let all = self.run.cluster.groups.iter().flat_map(Group::must_be_led);
        let mut awaited = Vec::from_iter(all.map(|leaders| (leaders, leaders.led_polls())));
        let wait = Wait::up_to(limit_ms.max(LEADERS_WAIT_MIN_MS)).granted_by(watch);
        wait.every(self.run.pace.stretch(LEADERS_POLL))
            .unless(is_over)
            .until(|| {
                awaited.retain(|(leaders, before)| leaders.led_polls() == *before);
                awaited.is_empty()
            });
        let names = awaited
            .iter()
            .map(|(leaders, _)| leaders.raft_group.clone());
        names.flatten().collect()
    }

    /// Returns the nodes' state digests once they agree or have stopped changing.
    pub(crate) fn settle(
        &self,
        probes: &Probes<'_>,
        watch: &Watch,
        is_over: &dyn Fn() -> bool,
    ) -> Result<Digests> {
        let back_off_ms = self.faults.back_off_ms();
        let grace_ms = || back_off_ms + watch.granted_ms();
        let is_gone = |node: &str| {
            self.run.cluster.has_given_up(node) || self.run.cluster.excuses.is_damaged(node)
        };
        let settle_ms = self.patience_ms(self.run.settle_limit(probes.system));
        probes.settled(settle_ms, &grace_ms, &is_gone, is_over)
    }

    /// Returns how many updates have succeeded, or else a count that grows while there is a leader.
    pub(crate) fn updates(&self) -> u64 {
        if !self.run.plan.has_only_tests() {
            return self.run.clients.tally.ok_writes.load(Ordering::Relaxed);
        }
        let (mut led, now) = (self.led.lock(), Instant::now());
        let seen = (self.run.cluster.has_leader() != Some(false)).then_some(now);
        if let (Some(last), Some(_)) = (std::mem::replace(&mut led.last, seen), seen) {
            led.time += (now - last).min(UPDATE_TIME);
        }
        (led.time.as_millis() / UPDATE_TIME.as_millis()) as u64
    }

    /// Asks for the nodes' stacks at the end of the run, if a wait for them was in vain.
    pub(crate) fn suspect(&self, is_stuck: bool) {
        self.has_stuck_node.fetch_or(is_stuck, Ordering::Relaxed);
    }

    /// Returns how long to wait under a limit. The long wait of an assumed one is for a run that can
    /// still be valid.
    pub(crate) fn patience_ms(&self, limit: Limit) -> u64 {
        let is_in_vain = || {
            let has_served = self.run.clients.tally.has_served() || self.run.plan.has_only_tests();
            self.has_stuck_node.load(Ordering::Relaxed)
                || !self.run.cluster.starts.given_up().is_empty()
                || !has_served && self.run.signal.phase() >= Phase::Recover
                || self.run.is_asked_to_stop()
        };
        match limit.wait_ms() {
            wait_ms if wait_ms > limit.ms && !is_in_vain() => wait_ms,
            _ => limit.ms,
        }
    }
}
