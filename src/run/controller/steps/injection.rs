//! The faults of a run: gives the nemesis what it needs.

pub(super) mod first_start;

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use faults::Name;
use faults::injector::Injector;
use faults::kinds::Kind;
use faults::liveness::{self};
use faults::schedule::{Observed, Planned, Schedule};
use histories::{Fault, FaultPhase};
use parking_lot::Mutex;

use super::{Faults, Group, Health, Run, Tests};
use crate::notes::files::FileOperations;
use crate::notes::schedule::{Departure, Paced};
use crate::run::clients::sides::Sides;
use crate::run::monitors::boots::Boots;
use crate::run::monitors::disks;
use crate::run::monitors::replicas::Probes;
use crate::run::nemesis::{self, Nemesis, ServiceWait};
use crate::run::phase::Phase;
use crate::units::ms;

/// The step in which faults come and go.
pub(super) struct Injection<'a> {
    pub run: &'a Run<'a>,
    pub faults: &'a Faults<'a>,
    pub health: &'a Health<'a>,
    pub tests: &'a Tests<'a>,
    /// The kinds of faults that can be injected.
    pub available: Vec<Kind>,
}

impl Injection<'_> {
    pub(crate) fn inject_faults(
        &self,
        start: Instant,
        injector: &mut Injector,
        probes: &[&Probes<'_>],
        boots: Option<&Mutex<Boots>>,
    ) {
        let target = self.run.cluster.backend.target();
        // No fault can hit what the nodes did to set up their cluster.
        disks::take_census(target);
        let (_, schedule) = self.run.plan.schedule.split_at_first_start();
        let never_begun = self.follow(&schedule, start, injector, probes, boots);
        *self.run.clients.sides.lock() = None;
        if self.run.election_ms().is_some() && self.run.signal.phase() == Phase::Heal {
            let left = (schedule.faults.iter())
                .filter(|it| never_begun.iter().any(|fault| fault.id == it.id));
            self.faults.restart_as_planned(left, injector);
        }
        if let Some(census) = disks::take_census(target) {
            self.run.note(FileOperations(census));
        }
        // Scenarios always advance. Like timed faults, theirs are skipped only if the run stops
        // early.
        if let Some(time_ms) = self.run.election_ms() {
            // Give the clients time to observe the effects of the last scenario.
            self.run
                .signal
                .wait_until(Instant::now() + Duration::from_millis(time_ms), Phase::Main);
        } else {
            never_begun
                .iter()
                .for_each(|fault| self.faults.record(fault));
        }
    }

    /// Runs the nemesis on a part of the schedule. Returns an event for each fault that never began.
    fn follow(
        &self,
        schedule: &Schedule,
        start: Instant,
        injector: &mut Injector,
        probes: &[&Probes<'_>],
        boots: Option<&Mutex<Boots>>,
    ) -> Vec<Fault> {
        let holds_faults = boots.map(|boots| {
            move || (boots.lock()).hold_faults(&self.run.cluster.starts.running(), Instant::now())
        });
        let is_first_start = schedule.disturbs_first_start();
        // Each wait of the first start has its own limit.
        let duration_ms = match is_first_start {
            true => u32::MAX.into(),
            false => self.run.plan.duration_ms,
        };
        let faults = schedule.faults.iter();
        let by_id = BTreeMap::from_iter(faults.map(|planned| (planned.id, planned)));
        let can_steer = self.run.plan.steers_clients();
        self.run
            .cluster
            .logs
            .follower
            .announce_to(self.run.signal.clone());
        let launch = || {
            // They are started once more when the faults are over, and an error then ends the run.
            if let Err(error) = self.run.cluster.start_exited_nodes(&[]) {
                tracing::warn!(%error, "failed to start the nodes");
            }
        };
        let nemesis = Nemesis {
            schedule,
            scenes: self.run.plan.scenes(),
            available: &self.available,
            is_written: self.run.plan.faults.explicit,
            holds_faults: holds_faults
                .as_ref()
                .map(|holds| holds as &dyn Fn() -> bool),
            target: self.run.cluster.backend.target(),
            start,
            end: start + Duration::from_millis(duration_ms),
            quiet: self.tests.quiet.as_ref().filter(|_| !is_first_start),
            signal: &self.run.signal,
            pace: self.run.pace,
            observed: &|| {
                let mut observed = self.observe(self.run.cluster.main());
                let named = self
                    .run
                    .cluster
                    .groups
                    .iter()
                    .filter_map(|it| Some((it.system.group()?, it)));
                observed.groups = named
                    .map(|(name, it)| (name.into(), self.observe(Some(it))))
                    .collect();
                observed
            },
            all_follow: &|| {
                let mut led = self
                    .run
                    .cluster
                    .groups
                    .iter()
                    .flat_map(Group::monitors)
                    .peekable();
                led.peek().is_some() && led.all(|(_, leaders)| leaders.all_follow())
            },
            logs: self.run.cluster.logs,
            checkpoint: &|is_healed, injector| {
                self.health.pass_checkpoint(is_healed, injector, probes)
            },
            suspect_loop: &|node| self.suspect_loop(node, probes),
            examine_idle: &|fault, injector| self.examine_idle(fault, injector, probes),
            launch: is_first_start.then_some(&launch),
            end_ration: &|fault, injector| self.end_ration(fault, injector, probes),
            service: (self.service_wait().filter(|_| !is_first_start)).unwrap_or_default(),
            give_up: &|took_ms| self.health.give_up_on_majority(took_ms),
            record: &|fault| {
                self.faults.record(&fault);
                if let Some(planned) = by_id.get(&fault.id) {
                    self.steer_clients(&fault, planned);
                    self.ration_clients(&fault, planned, can_steer);
                }
            },
            note: &|departure| self.run.note(departure),
        };
        let (never_begun, paced) = nemesis::follow(&nemesis, injector);
        if let Some((paced, boots)) = paced.zip(boots) {
            let start_ms = ms(boots.lock().longest());
            self.run.note(Departure::Paced(Paced { start_ms, ..paced }));
        }
        never_begun
    }

    /// Returns `None` unless the run has scenarios and must serve under their faults.
    fn service_wait(&self) -> Option<ServiceWait> {
        let drawn_ms =
            liveness::limit_ms(self.run.election_ms()?, self.run.plan.system.main_count());
        Some(ServiceWait::new(drawn_ms, self.run.liveness()?.limit_ms))
    }

    /// Follows a fault's `operations`.
    fn ration_clients(&self, fault: &Fault, planned: &Planned, can_steer: bool) {
        if let (Some(operations), FaultPhase::Inject) = (planned.operations, fault.phase) {
            let node = fault.targets.first().filter(|_| can_steer);
            (self.run.clients.rations).begin(
                self.run.plan.seed,
                fault.id,
                operations,
                node.cloned(),
            );
            self.run.signal.set_idle(true);
        }
    }

    /// Ends a fault's `operations`. After the last fault, the followers must first catch up without any.
    fn end_ration(&self, fault: u64, injector: &Injector, probes: &[&Probes<'_>]) {
        if injector.is_calm() && self.run.clients.are_rationed() {
            self.health.await_idle_followers(fault, probes);
        }
        self.run.clients.rations.end(fault);
        self.run
            .signal
            .set_idle(self.run.clients.rations.are_in_force());
    }

    /// Holds the clients because this node keeps installing one snapshot, if the check `idle` can judge that.
    fn suspect_loop(&self, node: &Name, probes: &[&Probes<'_>]) -> bool {
        let can_judge = probes.iter().any(|probes| probes.has_positions())
            && self.run.plan.has_independent_operations()
            // Tests cannot be held.
            && self.run.plan.tests.is_none();
        if can_judge {
            self.run.clients.hold(true);
            self.run.notifier.phase(format!(
                "{node} installs one snapshot again and again: it must now catch up without faults and operations"
            ));
        }
        can_judge
    }

    /// Follows the replicas while the clients are held, and then lets these go on.
    fn examine_idle(&self, fault: u64, injector: &Injector, probes: &[&Probes<'_>]) {
        // A node that is no member, or awaits its restart after an error, need not catch up.
        if injector.is_calm() && self.faults.unrestarted.lock().is_empty() && !self.run.is_over() {
            self.health.await_idle_followers(fault, probes);
        }
        self.run.clients.hold(false);
    }

    /// Follows a partition's `targets_get`. The clients stand still until the links are cut, so that
    /// no other operation is pending at its targets then.
    fn steer_clients(&self, fault: &Fault, planned: &Planned) {
        let Some(targets_get) = planned.targets_get else {
            return;
        };
        match fault.phase {
            FaultPhase::Begin => {
                self.run.clients.hold(true);
                // The fault's own time is running already.
                self.run.wait_briefly_until(planned.for_ms / 4, || {
                    self.run.clients.in_flight.load(Ordering::Relaxed) == 0
                });
                return;
            }
            FaultPhase::Inject => {
                let (targets, others) = self
                    .run
                    .plan
                    .system
                    .nodes
                    .iter()
                    .cloned()
                    .partition(|node| fault.targets.contains(node));
                *self.run.clients.sides.lock() = Some(Sides {
                    fault: fault.id,
                    targets,
                    targets_get,
                    others,
                });
            }
            _ => drop(
                self.run
                    .clients
                    .sides
                    .lock()
                    .take_if(|sides| sides.fault == fault.id),
            ),
        }
        self.run.clients.hold(false);
    }

    /// Returns what the faults of a group can wait for.
    fn observe(&self, group: Option<&Group<'_>>) -> Observed {
        let (mut observed, tally) = (Observed::default(), &self.run.clients.tally);
        if let Some(Group {
            system, leaders, ..
        }) = group
        {
            observed.leaders = leaders.changes();
            observed.leader = leaders.leader().map(|leader| leader.node);
            observed.leading = leaders.leading();
            observed.nodes = system.names().to_vec();
        }
        observed.ok_writes = self.health.updates();
        observed.ok_reads = tally.ok_reads.load(Ordering::Relaxed);
        observed
    }
}
