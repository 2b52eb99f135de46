//! Follows the cluster while faults come and go: its leaders, digests, outages, restarts and progress.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use faults::Name;
use parking_lot::Mutex;

use super::{Faults, Group, POLL_MS, Run};
use crate::notes::groups::in_raft_group;
use crate::notes::timings::Timed;
use crate::notes::watch::Outage;
use crate::notice::{Notice, Progress};
use crate::plan::elections::USUAL_MS;
use crate::run::monitors::boots::{Boots, Seen};
use crate::run::monitors::leader::{Change, LeaderMonitor};
use crate::run::monitors::replicas::Probes;
use crate::run::monitors::usage::Sampler;
use crate::run::monitors::{interruptions, outages, readiness};
use crate::run::phase::Phase;
use crate::run::system::System;
use crate::units::ms;

const POLL: Duration = Duration::from_millis(POLL_MS);

/// The interval between progress notices.
const PROGRESS_MS: u64 = 500;

/// Each method that watches takes a thread.
pub(super) struct Monitors<'a> {
    pub run: &'a Run<'a>,
    pub faults: &'a Faults<'a>,
    /// Whether no update succeeded for as long as the limit of liveness.
    pub had_long_outage: AtomicBool,
}

impl Monitors<'_> {
    /// Returns `None` if the faults are not paced. The times of a written schedule are its author's.
    pub(crate) fn boots(&self) -> Option<Mutex<Boots>> {
        let faults = &self.run.plan.faults;
        let is_drawn = !faults.explicit || faults.scenarios.is_some();
        (is_drawn
            && !self.run.plan.schedule.faults.is_empty()
            && !self.run.cluster.groups.is_empty())
        .then(|| {
            let election_ms = self.run.plan.election_ms().unwrap_or(USUAL_MS);
            let [expected, election, limit] = [
                self.run.cluster.start_took_ms(),
                election_ms,
                self.run.recovery_limit().ms,
            ]
            .map(Duration::from_millis);
            // A scenario says itself when the cluster must serve.
            let rest = faults.scenarios.is_none().then_some(election);
            Mutex::new(Boots::new(expected, rest, limit))
        })
    }

    /// Keeps `boots` up to date on the calling thread, for as long as faults can begin.
    pub(crate) fn watch_boots(&self, boots: &Mutex<Boots>) {
        if let Err(error) = self.run.cluster.backend.control_entrance().enter() {
            tracing::warn!(%error, "cannot see whether restarted nodes are ready");
        }
        let pause = self.run.pace.stretch(2 * POLL);
        while self
            .run
            .signal
            .wait_until(Instant::now() + pause, Phase::Main)
        {
            for (node, started) in self.run.cluster.starts.running() {
                let mut places = self.run.cluster.places();
                let Some((system, at)) =
                    places.find(|(system, at)| *system.place(*at).name == *node)
                else {
                    continue;
                };
                let is_to_ask = boots.lock().is_to_ask(&node, started, Instant::now());
                let seen = self.look_at(&node, is_to_ask.then_some((system, at)));
                boots.lock().note(&node, started, seen, Instant::now());
            }
        }
    }

    fn look_at(&self, node: &Name, asked: Option<(&System, usize)>) -> Seen {
        let is_hit = (self.faults.active.lock().iter()).any(|fault| fault.targets.contains(node));
        if let Some((system, at)) = asked {
            if self.run.cluster.backend.stays_down(node) {
                return Seen::Exited;
            }
            if readiness::listens(system, at, 0).is_ok() {
                if system.check_ready(at, 0).is_ok() {
                    return Seen::Ready;
                }
                if !self.faults.active.lock().is_empty() {
                    return Seen::Hindered;
                }
            }
        }
        match is_hit {
            true => Seen::Slowed,
            false => Seen::Starting,
        }
    }

    /// Records the changes of leader and roles until the run is over.
    pub(crate) fn watch_leaders(&self, group: &Group<'_>, leaders: &LeaderMonitor) {
        let watched = group.watch(
            leaders,
            self.run.plan,
            self.run.cluster.backend,
            &self.run.signal,
            &self.run.clients.tally,
            &|change| match change {
                Change::Leader(leader) => self.run.note_leader(group, leaders, leader),
                Change::Role(node, answer, text) => {
                    self.run.note_role(group, leaders, node, answer, text)
                }
                Change::Inferred(inferred) => self.run.note(inferred),
            },
        );
        // If the leader is unknown, the schedule's node order picks the fault targets.
        if let Err(error) = watched {
            tracing::warn!(%error, "cannot watch the leader");
        }
    }

    pub(crate) fn watch_digests(&self, probes: &Probes<'_>) {
        match probes.sample(&self.run.signal, self.run.clock, self.run.pace) {
            Ok(sampled) => self.run.note(sampled),
            Err(error) => self
                .run
                .note_skip(&format!("no digests were sampled: {error}")),
        }
    }

    pub(crate) fn watch_usage(&self) {
        let Run {
            plan,
            cluster,
            clients,
            signal,
            clock,
            ..
        } = self.run;
        let groups = cluster.groups.iter().map(|it| (it.system, &*it.leaders));
        let sampler = Sampler::new(plan, cluster.backend, groups);
        match sampler.and_then(|it| it.run(signal, clock, &clients.tally)) {
            Ok(usage) => self.run.note(usage),
            Err(error) => (self.run).note_skip(&format!("the nodes were not sampled: {error}")),
        }
    }

    pub(crate) fn watch_outages(&self) {
        let folder = self.run.folder.path();
        let limit_ms = self
            .run
            .liveness()
            .map_or(u64::MAX, |liveness| liveness.limit_ms);
        let note = |outage: Outage| {
            let is_long = ms(self.run.clock.elapsed()).saturating_sub(outage.since_ms) >= limit_ms;
            self.had_long_outage.fetch_or(is_long, Ordering::Relaxed);
            self.run.note(outage);
        };
        let raft_groups = Vec::from_iter(
            self.run
                .cluster
                .main()
                .into_iter()
                .flat_map(Group::must_be_led),
        );
        outages::watch(
            &self.run.clients,
            &raft_groups,
            &self.run.signal,
            self.run.clock,
            (folder, limit_ms),
            &note,
        );
    }

    /// Where a limit can make a verdict of a wait, stalls are worth a closer look.
    pub(crate) fn watch_interruptions(&self, timed: &Timed) {
        let run = self.run;
        let folder = (!timed.limits.is_empty()).then(|| run.folder.path());
        interruptions::watch(&run.clients, &run.signal, folder, &|it| run.note(it));
    }

    /// Records how long the nodes of the main group take to catch up after each fault.
    pub(crate) fn watch_returns(&self, probes: &[&Probes<'_>]) {
        let is_aimed_at = |it: &&&Probes<'_>| {
            let aimed = it.system.aimed_raft_group();
            it.system.is_main
                && it.has_positions()
                && it.raft_group.is_none_or(|own| Some(own) == aimed)
        };
        let Some(probes) = probes.iter().find(is_aimed_at) else {
            return;
        };
        let (returned, announced) = &self.faults.returned;
        let has_ended = || self.run.signal.phase() >= Phase::FinalReads;
        let is_over =
            || has_ended() || returned.lock().is_some() || !self.faults.active.lock().is_empty();
        while !has_ended() {
            let mut latest = returned.lock();
            if latest.is_none() {
                announced.wait_for(&mut latest, POLL);
            }
            let back = latest.take();
            drop(latest);
            match back.map(|it| probes.catch_up(&it, &is_over)) {
                Some(Ok(Some(note))) => self.run.note(note),
                Some(Err(error)) => tracing::warn!(%error, "cannot follow the nodes that return"),
                _ => {}
            }
        }
    }

    /// Waits until the first phase's duration and scenarios are over, a stop is requested, the run
    /// is broken, or the history cannot be written. Returns whether a stop was requested.
    pub(crate) fn await_end(&self, start: Instant, is_playing: &dyn Fn() -> bool) -> bool {
        let end = start + Duration::from_millis(self.run.plan.duration_ms);
        // The scenario `growth` is only rounds, so a slow machine may leave the last ones out.
        let is_cut_off = || self.run.plan.seeks_growth && Instant::now() > end + (end - start) / 2;
        let is_playing = || is_playing() && !is_cut_off();
        let mut rate = Rate::since(start);
        let mut last_progress = Instant::now();
        while Instant::now() < end || is_playing() {
            let next_poll = Instant::now() + self.run.pace.stretch(Duration::from_millis(POLL_MS));
            let next_poll = if is_playing() {
                next_poll
            } else {
                next_poll.min(end)
            };
            if !self.run.signal.wait_until(next_poll, Phase::Main) {
                return false;
            }
            if self.run.is_asked_to_stop() {
                return true;
            }
            if self.run.is_broken() {
                return false;
            }
            if let Some(node) = self.run.cluster.starts.given_up().first() {
                self.run
                    .notifier
                    .phase(format!("{node} cannot start again, so the run ends here"));
                return false;
            }
            self.faults.start_dead_nodes();
            if last_progress.elapsed() >= Duration::from_millis(PROGRESS_MS) {
                last_progress = Instant::now();
                self.run
                    .notifier
                    .send(Notice::Progress(self.progress(&mut rate)));
            }
        }
        false
    }

    fn progress(&self, rate: &mut Rate) -> Progress {
        let [reads, writes, fail, info] = self.run.clients.tally.counts();
        let ok = reads + writes;
        let faults = self.faults.active.lock();
        Progress {
            at_ms: ms(self.run.clock.elapsed()),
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
        let group = self.run.cluster.main().filter(|group| group.is_watched())?;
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
