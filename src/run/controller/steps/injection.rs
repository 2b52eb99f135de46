//! The faults of a run: gives the nemesis what it needs, and records what it does.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use faults::Name;
use faults::injector::Injector;
use faults::kinds::Kind;
use faults::liveness::{self, BACK_OFF_MAX_MS};
use faults::schedule::{Observed, Planned, Schedule};
use histories::{Fault, FaultPhase};
use parking_lot::Mutex;

use super::{Group, Run};
use crate::notes::files::FileOperations;
use crate::notes::schedule::{Departure, Paced};
use crate::notice::Notice;
use crate::run::clients::sides::Sides;
use crate::run::monitors::boots::Boots;
use crate::run::monitors::disks;
use crate::run::monitors::replicas::Probes;
use crate::run::nemesis::{self, Nemesis, ServiceWait};
use crate::run::phase::Phase;
use crate::units::ms;

/// A fault that has begun and is not healed.
pub(super) struct Active {
    id: u64,
    pub kind: String,
    pub targets: Vec<Name>,
    since: Instant,
}

impl Run<'_> {
    pub(super) fn inject_faults(
        &self,
        start: Instant,
        injector: &mut Injector,
        probes: &[&Probes<'_>],
        boots: Option<&Mutex<Boots>>,
    ) {
        let target = self.backend.target();
        // No fault can hit what the nodes did to set up their cluster.
        disks::take_census(target);
        let (_, schedule) = self.plan.schedule.split_at_first_start();
        let never_begun = self.follow(&schedule, start, injector, probes, boots);
        *self.clients.sides.lock() = None;
        if let Some(census) = disks::take_census(target) {
            self.note(FileOperations(census));
        }
        // Scenarios always advance. Like timed faults, theirs are skipped only if the run stops
        // early.
        if let Some(time_ms) = self.election_ms() {
            // Give the clients time to observe the effects of the last scenario.
            self.signal
                .wait_until(Instant::now() + Duration::from_millis(time_ms), Phase::Main);
        } else {
            never_begun.iter().for_each(|fault| self.record(fault));
        }
    }

    /// Runs the nemesis on a part of the schedule. Returns an event for each fault that never began.
    pub(super) fn follow(
        &self,
        schedule: &Schedule,
        start: Instant,
        injector: &mut Injector,
        probes: &[&Probes<'_>],
        boots: Option<&Mutex<Boots>>,
    ) -> Vec<Fault> {
        let holds_faults = boots.map(|boots| {
            move || (boots.lock()).hold_faults(&self.starts.running(), Instant::now())
        });
        let is_first_start = schedule.disturbs_first_start();
        // Each wait of the first start has its own limit.
        let duration_ms = match is_first_start {
            true => u32::MAX.into(),
            false => self.plan.duration_ms,
        };
        let faults = schedule.faults.iter();
        let by_id = BTreeMap::from_iter(faults.map(|planned| (planned.id, planned)));
        let can_steer = self.plan.steers_clients();
        self.logs.follower.announce_to(self.signal.clone());
        let launch = || {
            // They are started once more when the faults are over, and an error then ends the run.
            if let Err(error) = self.start_exited_nodes(&[]) {
                tracing::warn!(%error, "failed to start the nodes");
            }
        };
        let nemesis = Nemesis {
            schedule,
            scenes: self.plan.scenes(),
            available: &self.available,
            is_written: self.plan.faults.explicit,
            holds_faults: holds_faults
                .as_ref()
                .map(|holds| holds as &dyn Fn() -> bool),
            target: self.backend.target(),
            start,
            end: start + Duration::from_millis(duration_ms),
            quiet: self.quiet.as_ref().filter(|_| !is_first_start),
            signal: &self.signal,
            pace: self.pace,
            observed: &|| {
                let mut observed = self.observe(self.main());
                let named = self
                    .groups
                    .iter()
                    .filter_map(|it| Some((it.system.group()?, it)));
                observed.groups = named
                    .map(|(name, it)| (name.into(), self.observe(Some(it))))
                    .collect();
                observed
            },
            all_follow: &|| {
                let mut led = self.groups.iter().flat_map(Group::monitors).peekable();
                led.peek().is_some() && led.all(|(_, leaders)| leaders.all_follow())
            },
            logs: self.logs,
            checkpoint: &|is_healed, injector| self.pass_checkpoint(is_healed, injector, probes),
            launch: is_first_start.then_some(&launch),
            end_ration: &|fault, injector| self.end_ration(fault, injector, probes),
            service: (self.service_wait().filter(|_| !is_first_start)).unwrap_or_default(),
            give_up: &|took_ms| self.give_up_on_majority(took_ms),
            record: &|fault| {
                self.record(&fault);
                if let Some(planned) = by_id.get(&fault.id) {
                    self.steer_clients(&fault, planned);
                    self.ration_clients(&fault, planned, can_steer);
                }
            },
            note: &|departure| self.note(departure),
        };
        let (never_begun, paced) = nemesis::follow(&nemesis, injector);
        if let Some((paced, boots)) = paced.zip(boots) {
            let start_ms = ms(boots.lock().longest());
            self.note(Departure::Paced(Paced { start_ms, ..paced }));
        }
        never_begun
    }

    /// Returns `None` unless the run has scenarios and must serve under their faults.
    fn service_wait(&self) -> Option<ServiceWait> {
        let drawn_ms = liveness::limit_ms(self.election_ms()?, self.plan.system.main_count());
        Some(ServiceWait::new(drawn_ms, self.liveness()?.limit_ms))
    }

    /// Follows a fault's `operations`.
    fn ration_clients(&self, fault: &Fault, planned: &Planned, can_steer: bool) {
        if let (Some(operations), FaultPhase::Inject) = (planned.operations, fault.phase) {
            let node = fault.targets.first().filter(|_| can_steer);
            (self.clients.rations).begin(self.plan.seed, fault.id, operations, node.cloned());
            self.signal.set_idle(true);
        }
    }

    /// Ends a fault's `operations`. After the last fault, the followers must first catch up without any.
    fn end_ration(&self, fault: u64, injector: &Injector, probes: &[&Probes<'_>]) {
        if injector.is_calm() && self.clients.are_rationed() {
            self.await_idle_followers(fault, probes);
        }
        self.clients.rations.end(fault);
        self.signal.set_idle(self.clients.rations.are_in_force());
    }

    /// Follows a partition's `targets_get`. The clients stand still until the links are cut, so that
    /// no other operation is pending at its targets then.
    fn steer_clients(&self, fault: &Fault, planned: &Planned) {
        let Some(targets_get) = planned.targets_get else {
            return;
        };
        match fault.phase {
            FaultPhase::Begin => {
                self.clients.hold(true);
                // The fault's own time is running already.
                self.wait_briefly_until(planned.for_ms / 4, || {
                    self.clients.in_flight.load(Ordering::Relaxed) == 0
                });
                return;
            }
            FaultPhase::Inject => {
                let (targets, others) = self
                    .plan
                    .system
                    .nodes
                    .iter()
                    .cloned()
                    .partition(|node| fault.targets.contains(node));
                *self.clients.sides.lock() = Some(Sides {
                    fault: fault.id,
                    targets,
                    targets_get,
                    others,
                });
            }
            _ => drop(
                self.clients
                    .sides
                    .lock()
                    .take_if(|sides| sides.fault == fault.id),
            ),
        }
        self.clients.hold(false);
    }

    /// Returns what the faults of a group can wait for.
    fn observe(&self, group: Option<&Group<'_>>) -> Observed {
        let (mut observed, tally) = (Observed::default(), &self.clients.tally);
        if let Some(Group {
            system, leaders, ..
        }) = group
        {
            observed.leaders = leaders.changes();
            observed.leader = leaders.leader().map(|leader| leader.node);
            observed.leading = leaders.leading();
            observed.nodes = system.names().to_vec();
        }
        observed.ok_writes = self.updates();
        observed.ok_reads = tally.ok_reads.load(Ordering::Relaxed);
        observed
    }

    pub(super) fn record(&self, fault: &Fault) {
        if fault.kind.parse().is_ok_and(Kind::may_excuse_exits) {
            self.logs.flush_assertions();
        }
        if !self.groups.is_empty() {
            if fault.phase == FaultPhase::Begin && fault.kind.parse().is_ok_and(Kind::ends_nodes) {
                self.clients.preserve_a_write();
                fault
                    .targets
                    .iter()
                    .for_each(|node| self.starts.note_stop(node));
            }
            self.excuses.note(fault, |node| {
                let places = self
                    .places()
                    .filter(|(system, at)| system.place(*at).name == node);
                Vec::from_iter(places.flat_map(|(system, at)| system.log_files(self.folder, at)))
            });
        }
        let mut active = self.active.lock();
        let now = Instant::now();
        let known = active.iter().position(|it| it.id == fault.id);
        let since = known.map_or(now, |at| active.remove(at).since);
        if fault.phase == FaultPhase::Heal {
            let retried = now + (now - since).min(Duration::from_millis(BACK_OFF_MAX_MS));
            let mut reconnected = self.reconnected.lock();
            *reconnected = retried.max(*reconnected);
        } else {
            let (id, kind) = (fault.id, fault.kind.to_string());
            let targets = fault.targets.clone();
            active.push(Active {
                id,
                kind,
                targets,
                since,
            });
        }
        self.clients.answers.note_fault();
        self.clients
            .disturbed
            .store(!active.is_empty(), Ordering::Relaxed);
        drop(active);
        // If the history cannot be written, the clients stop the run.
        if let Err(error) = self.recorder.fault(fault) {
            tracing::debug!(fault.id, %error, "fault not recorded");
        }
        tracing::debug!(fault.id, kind = %fault.kind, phase = ?fault.phase, "fault");
        let text = match fault.phase {
            FaultPhase::Begin => {
                let scene = self
                    .plan
                    .scenes()
                    .iter()
                    .find(|it| it.first_fault == fault.id);
                scene.map(|scene| match scene.combination {
                    Some(combination) => format!("scenario {}: {combination}", scene.scenario),
                    None => format!("scenario {}", self.plan.name_of(scene)),
                })
            }
            _ => Some(nemesis::describe(fault) + &self.aim_of(fault).unwrap_or_default()),
        };
        if let Some(text) = text {
            self.notifier.send(Notice::Fault {
                at_ms: ms(self.clock.elapsed()),
                text,
            });
        }
    }

    /// Says whose leader a fault went by, if there is a choice of Raft groups.
    fn aim_of(&self, fault: &Fault) -> Option<String> {
        let leader = fault.parameters.get("leader")?.as_text()?;
        let (system, _) = self
            .places()
            .find(|(system, at)| system.place(*at).name == leader)?;
        let raft_group = system.aimed_raft_group()?;
        (fault.phase == FaultPhase::Inject)
            .then(|| format!(" ({leader} leads Raft group {raft_group})"))
    }

    /// Returns how long a node may yet wait before it tries a peer again that a fault kept away.
    pub(super) fn back_off_ms(&self) -> u64 {
        let estimate = (self.reconnected.lock()).saturating_duration_since(Instant::now());
        // TCP's wait also grows across several short faults, and the kernel can tell by how much.
        let timer = (self.plan.deterministic.is_none()).then(|| self.backend.time_to_retransmit());
        ms(estimate.max(timer.unwrap_or_default())).min(BACK_OFF_MAX_MS)
    }

    /// Starts the nodes that died of a fault after its healing, which would have started them, and
    /// those whose start has failed. Does nothing during a fault, since that may hold a node down.
    /// Returns whether it started any.
    pub(super) fn start_dead_nodes(&self) -> bool {
        // No fault begins while this lock is held.
        let active = self.active.lock();
        let is_calm = active.is_empty() || self.signal.phase() > Phase::Heal;
        if !is_calm {
            return false;
        }
        let dead = self
            .excuses
            .take_dead()
            .into_iter()
            .map(|node| (node, "died of a healed fault"));
        let failed = self
            .starts
            .take_retries()
            .into_iter()
            .map(|node| (node, "exited soon after its start"));
        let dead = Vec::from_iter(dead.chain(failed));
        for (node, why) in &dead {
            self.notifier
                .phase(format!("starting {node} again, which {why}"));
            // A node that stays down fails the check `nodes`.
            if let Err(error) = self.backend.target().start(node) {
                tracing::warn!(%node, %error, "failed to start it again");
            }
        }
        !dead.is_empty()
    }
}
