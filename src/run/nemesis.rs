//! The nemesis injects and heals the schedule's faults when they are due.

mod loops;
mod pacing;
mod service;

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use faults::evidence::Parameters;
use faults::injector::Injector;
use faults::kinds::Kind;
use faults::scenario::{Scenario, Scene};
use faults::schedule::{Agenda, Condition, Next, Observed, Planned, Schedule, Sightings, Sign};
use faults::{Name, Target};
use histories::{Fault, FaultPhase, Value};

use super::drivers::Quiet;
use super::monitors::disks::DiskWatch;
use super::monitors::logs::LogWatcher;
use super::pace::Pace;
use super::phase::{Phase, Signal};
use crate::notes::schedule::{Cited, Departure, Late, Paced};
use crate::units::ms;
use pacing::Pacing;
pub(crate) use service::ServiceWait;

/// The maximum number of attempts to heal a fault at the end of a run.
const HEAL_ATTEMPTS_MAX: u32 = 3;
/// The polling interval for a count of operations while they come quickly. Otherwise the next one is announced.
const POLL_MS: u64 = 5;
/// The same while a fault waits for another to fire, and while another step waits for the system.
const SLOW_POLL_MS: u64 = 15;
/// The same while a fault waits for a file operation, or for a line in a log that must be polled.
const LOG_POLL_MS: u64 = 1;
/// The longest wait for an announcement.
const WAIT_MS_MAX: u64 = 250;
/// A step is noted as late if another has delayed it by this much.
const LATE_MS: u64 = 500;

/// Its inputs and callbacks.
pub(crate) struct Nemesis<'a> {
    /// The faults.
    pub schedule: &'a Schedule,
    /// The scenarios that they belong to.
    pub scenes: &'a [Scene],
    /// The kinds that can be injected here. Other faults are skipped.
    pub available: &'a [Kind],
    /// Whether the user wrote the schedule, and so chose its times and targets.
    pub is_written: bool,
    /// Whether nodes are starting, so that no fault should begin. `None` if faults are not paced.
    pub holds_faults: Option<&'a dyn Fn() -> bool>,
    /// The cluster.
    pub target: &'a dyn Target,
    /// When the run started.
    pub start: Instant,
    /// When its time is over. A quiet period that lasts beyond it ends the schedule.
    pub end: Instant,
    /// The tests' requests for a time without faults.
    pub quiet: Option<&'a Quiet>,
    /// Ends the schedule early.
    pub signal: &'a Signal,
    /// Stretches its polls.
    pub pace: Pace,
    /// Returns the leaders and operations observed so far. The nemesis adds the faults.
    pub observed: &'a dyn Fn() -> Observed,
    /// Whether every node answers and all agree on one leader.
    pub all_follow: &'a dyn Fn() -> bool,
    /// What the nodes log.
    pub logs: &'a LogWatcher,
    /// Examines the cluster between two scenarios. It is told whether all faults are healed.
    pub checkpoint: &'a dyn Fn(bool, &mut Injector),
    /// Is told of a node that keeps installing one snapshot. Returns whether it has held the clients for that.
    pub suspect_loop: &'a dyn Fn(&Name) -> bool,
    /// Lets the followers catch up after the faults up to this ID, and then lets the clients go on.
    pub examine_idle: &'a dyn Fn(u64, &Injector),
    /// Starts the nodes, if the schedule is that of their first start.
    pub launch: Option<&'a dyn Fn()>,
    /// Gives the clients back that the fault with this ID has rationed.
    pub end_ration: &'a dyn Fn(u64, &Injector),
    /// How long scenarios must wait for a write. The default lengthens no wait.
    pub service: ServiceWait,
    /// Is told for how many milliseconds a majority has been stuck. Returns whether that ends the run.
    pub give_up: &'a dyn Fn(u64) -> bool,
    /// Records a fault event.
    pub record: &'a dyn Fn(Fault),
    /// Records that a fault did not go as planned.
    pub note: &'a dyn Fn(Departure),
}

/// Follows the schedule until it ends or the run leaves its first phase. Active faults are left for
/// [`heal`]. Returns an error event for each fault whose conditions were never met, and how
/// the faults were paced.
pub(crate) fn follow(
    nemesis: &Nemesis<'_>,
    injector: &mut Injector,
) -> (Vec<Fault>, Option<Paced>) {
    let mut agenda = Agenda::new(nemesis.schedule, nemesis.available);
    let members = nemesis.target.membership();
    agenda.overlap_changes(members.is_ok_and(|members| members.can_readmit().is_ok()));
    let faults = &nemesis.schedule.faults;
    // After damage to its files, a correct node may stay down.
    let damage = faults.iter().find(|it| it.action.kind().damage_lasts());
    let damage = damage.map_or(u64::MAX, |it| it.id);
    for scene in (nemesis.scenes.iter().skip(1)).filter(|it| it.first_fault <= damage) {
        agenda.check_before(scene.first_fault);
    }
    // The election at the start meets no condition.
    nemesis.logs.poll();
    nemesis.logs.follower.update(&mut Sightings::default());
    let conditions = faults.iter().flat_map(Planned::alternatives);
    let asks_for_success =
        |condition: &&Condition| matches!(condition, Condition::Injected(_) | Condition::Healed(_));
    let mut passage = Passage {
        nemesis,
        agenda,
        disks: DiskWatch::new(nemesis.schedule, nemesis.target),
        faults_seen: Observed::default(),
        asked_about: conditions
            .filter(asks_for_success)
            .filter_map(Condition::fault)
            .collect(),
        stopped_at: None,
        launch: nemesis.launch,
        start: nemesis.start,
        unfinished: Vec::new(),
        last_long: None,
        last_begun: None,
        highest_begun: 0,
        is_examining: false,
        examinations: 0,
        healed_at_writes: None,
        ended_by: None,
        operations_seen: 0,
        has_new_operations: false,
        pacing: Pacing::default(),
        service: nemesis.service,
    };
    while passage.advance(injector) {}
    if passage.is_examining {
        (nemesis.examine_idle)(passage.highest_begun, injector);
    }
    nemesis.logs.set_urgent(false);
    let never = passage.agenda.never_begun();
    let never = never.map(|(at, met)| {
        let why = format!("its condition was never met: {}", faults[at].after[met]);
        never_begun(&faults[at], why)
    });
    let cut_off = passage.ended_by.into_iter().flat_map(|id| {
        let why = format!("fault {id} had ended the run");
        (passage.agenda.due()).map(move |planned| never_begun(planned, why.clone()))
    });
    (never.chain(cut_off).collect(), passage.pacing.finish())
}

/// The way through a schedule.
struct Passage<'a> {
    nemesis: &'a Nemesis<'a>,
    agenda: Agenda,
    disks: DiskWatch<'a>,
    /// The faults whose injection or healing a condition waits for.
    asked_about: BTreeSet<u64>,
    /// Those of them that were injected and healed.
    faults_seen: Observed,
    /// When the schedule's time began.
    start: Instant,
    /// Since when it stands still for a slow start.
    stopped_at: Option<Instant>,
    /// `None` once the nodes have been started.
    launch: Option<&'a dyn Fn()>,
    /// The steps that wait for the system. Each began while the one before it waited.
    unfinished: Vec<Next>,
    /// The latest step that took long enough to make others late, and when it ended.
    last_long: Option<(Cited, u64)>,
    /// The ID of the latest fault, and when it began.
    last_begun: Option<(u64, u64)>,
    /// The highest ID so far. The tracks of a walk do not begin their faults in order.
    highest_begun: u64,
    /// Whether the clients are held, and the faults end, because of a loop of snapshots.
    is_examining: bool,
    /// How often that has happened.
    examinations: u64,
    /// The count of writes at the latest healing, until members that failed to return were asked again.
    healed_at_writes: Option<u64>,
    /// The ID of the fault that has ended the run.
    ended_by: Option<u64>,
    /// The operations that had succeeded at the last look, and whether more than one of them was new.
    operations_seen: u64,
    has_new_operations: bool,
    pacing: Pacing,
    service: ServiceWait,
}

impl Passage<'_> {
    fn now_ms(&self) -> u64 {
        ms(self.stopped_at.unwrap_or_else(Instant::now) - self.start)
    }

    /// Stops the time of scenarios while nodes start slowly, so that their waits count from the moment
    /// at which the nodes can act.
    fn pace_scenes(&mut self, are_starting: bool) {
        if self.agenda.spare_nodes(are_starting) {
            self.stopped_at.get_or_insert_with(Instant::now);
        } else if let Some(stopped_at) = self.stopped_at.take() {
            self.pacing.note_standstill(ms(stopped_at.elapsed()));
            self.start += stopped_at.elapsed();
        }
    }

    /// Takes the next step, or waits a while for it. Returns `false` at the end.
    fn advance(&mut self, injector: &mut Injector) -> bool {
        let nemesis = self.nemesis;
        if nemesis.quiet.is_some_and(Quiet::is_asked_for) && !self.agenda.end_all(self.now_ms()) {
            // The schedule's time stands still, so that its faults do not pile up.
            self.pace_scenes(false);
            let now = Instant::now();
            let next_poll = now + Duration::from_millis(POLL_MS);
            let goes_on = now <= nemesis.end && nemesis.signal.wait_until(next_poll, Phase::Main);
            self.start += now.elapsed();
            return goes_on;
        }
        let is_held = nemesis.holds_faults.map(|holds| holds());
        self.pace_scenes(is_held == Some(true) && !nemesis.scenes.is_empty());
        let is_timed_held = is_held.filter(|_| nemesis.scenes.is_empty());
        if !self.examine_snapshot_loop(injector) || !self.examine_stall(injector) {
            return false;
        }
        self.bring_back_members(injector);
        let (observed, now_ms) = (self.observe(injector), self.now_ms());
        let end_ms = ms(nemesis.end.saturating_duration_since(self.start));
        if let Some(is_held) = is_timed_held {
            (self.pacing).apply(&mut self.agenda, is_held, now_ms, end_ms);
        }
        self.observe_service(observed.ok_writes, now_ms);
        if let Some(stuck_ms) = self.stuck_ms(now_ms) {
            let is_stuck = || (nemesis.observed)().ok_writes == observed.ok_writes;
            if !self.await_service(now_ms) || is_stuck() && (nemesis.give_up)(stuck_ms) {
                return false;
            }
        }
        let next = self.agenda.next(now_ms, &observed);
        let precedes_start = |at: usize| {
            nemesis.schedule.faults[at]
                .action
                .kind()
                .can_precede_start()
        };
        if !matches!(next, Next::Inject(at) if precedes_start(at))
            && let Some(launch) = self.launch.take()
        {
            // The schedule's time stands still meanwhile.
            let begun = Instant::now();
            launch();
            self.start += begun.elapsed();
        }
        let step_ms = match next {
            Next::Over => return false,
            Next::Checkpoint => {
                // No fault is meant to be in force now.
                (nemesis.checkpoint)(heal(injector, nemesis.target, nemesis.record), injector);
                return nemesis.signal.phase() == Phase::Main;
            }
            step @ (Next::Inject(at) | Next::Heal(at) | Next::Beat(at)) => {
                if !self.await_service(now_ms) {
                    return false;
                }
                let planned = &nemesis.schedule.faults[at];
                if is_timed_held.is_some() && matches!(step, Next::Inject(_)) {
                    let kind = planned.action.kind();
                    (self.pacing).follow_late(&mut self.agenda, kind, now_ms, end_ms);
                }
                self.take(step, planned, injector);
                return nemesis.signal.phase() == Phase::Main;
            }
            Next::At(at_ms) => Some(at_ms),
            _ => None,
        };
        let poll_ms = match (
            nemesis.quiet,
            is_timed_held.is_some() || self.stopped_at.is_some(),
        ) {
            (Some(_), _) => POLL_MS,
            (_, true) => pacing::POLL_MS,
            _ => WAIT_MS_MAX,
        };
        let ends_ms = self.agenda.awaited().filter_map(|(_, end_ms)| end_ms);
        let first_ms = ends_ms
            .chain(step_ms)
            .min()
            .filter(|_| self.stopped_at.is_none());
        let left = Duration::from_millis(first_ms.unwrap_or(u64::MAX))
            .saturating_sub(self.start.elapsed());
        nemesis
            .signal
            .wait_for_news(Instant::now() + left.min(self.prepare_wait(poll_ms)))
    }

    /// Asks again for the members whose return has failed, once the cluster serves without faults. All
    /// later faults would otherwise meet fewer voters than planned. That can take long, so it does not
    /// hold up a fault with a fixed time.
    fn bring_back_members(&mut self, injector: &mut Injector) {
        let nemesis = self.nemesis;
        let has_served = |writes: &mut u64| (nemesis.observed)().ok_writes > *writes;
        if self.agenda.is_calm()
            && self.agenda.due().next().is_none()
            && injector.outsiders().next().is_some()
            && self.healed_at_writes.take_if(has_served).is_some()
        {
            let begun = Instant::now();
            for fault in injector.heal_all(nemesis.target) {
                let is_healed = fault.phase == FaultPhase::Heal;
                (self.faults_seen.healed).extend(is_healed.then_some(fault.id));
                (nemesis.record)(fault);
            }
            injector.readmit(nemesis.target);
            if !nemesis.scenes.is_empty() && self.stopped_at.is_none() {
                self.start += begun.elapsed();
            }
        }
    }

    /// Returns how long a round has waited for a leader, once that wait is over.
    fn stuck_ms(&self, now_ms: u64) -> Option<u64> {
        let (id, begun_ms) = self.last_begun?;
        let has_expired = |(condition, end_ms): (&Condition, Option<u64>)| {
            *condition == Condition::Progress && end_ms.is_some_and(|end_ms| end_ms <= now_ms)
        };
        let is_stuck =
            self.scenario_of(id)? == Scenario::Rounds && self.agenda.awaited().any(has_expired);
        is_stuck.then(|| now_ms.saturating_sub(begun_ms))
    }

    fn scenario_of(&self, fault: u64) -> Option<Scenario> {
        let mut scenes = self.nemesis.scenes.iter();
        Some(scenes.rfind(|scene| scene.first_fault <= fault)?.scenario)
    }

    /// Has what the faults wait for announced at once. Returns how soon to look for the rest, and at most
    /// this interval.
    fn prepare_wait(&self, poll_ms: u64) -> Duration {
        use Condition::{
            AllFollow, Fired, Leaders, Leading, Leads, Operations, Progress, Reads, Served, Writes,
        };
        let nemesis = self.nemesis;
        let awaits = |test: fn(&Condition) -> bool| {
            self.agenda.awaited().any(|(condition, _)| test(condition))
        };
        let awaits_leader =
            awaits(|condition| matches!(condition, Leaders(_) | Leads(_) | Progress));
        nemesis
            .logs
            .set_urgent(awaits_leader || self.agenda.awaits_log());
        let counts = awaits(|it| {
            matches!(
                it,
                Writes(_) | Reads(_) | Operations(_) | Served(_) | Progress
            )
        });
        // Tests make their operations unannounced.
        let is_busy = self.has_new_operations || nemesis.quiet.is_some();
        (nemesis.signal).set_awaited(
            counts && !is_busy,
            awaits(|it| matches!(it, AllFollow | Leading(_) | Leads(_))),
        );
        let needed_ms = if self.polls_logs()
            || awaits(|condition| matches!(condition.sign(), Some(Sign::File(_))))
        {
            LOG_POLL_MS
        } else if counts && (is_busy || self.operations() != self.operations_seen) {
            POLL_MS
        } else if awaits(|condition| matches!(condition, Fired(_))) {
            SLOW_POLL_MS
        } else {
            poll_ms
        };
        nemesis
            .pace
            .stretch(Duration::from_millis(needed_ms.min(poll_ms)))
    }

    fn operations(&self) -> u64 {
        let observed = (self.nemesis.observed)();
        observed.ok_reads + observed.ok_writes
    }

    fn polls_logs(&self) -> bool {
        self.agenda.awaits_log() && self.nemesis.logs.needs_polls()
    }

    /// Brings the agenda up to date, and returns what else its conditions ask about.
    fn observe(&mut self, injector: &Injector) -> Observed {
        if self.polls_logs() {
            self.nemesis.logs.poll();
        }
        self.nemesis.logs.follower.update(self.agenda.sightings());
        let mut observed = (self.nemesis.observed)();
        let operations = observed.ok_reads + observed.ok_writes;
        self.has_new_operations =
            operations > std::mem::replace(&mut self.operations_seen, operations) + 1;
        self.disks.poll(injector, self.agenda.sightings());
        self.agenda.add_transitions(injector.transitions());
        let add_faults = |observed: &mut Observed| {
            observed.injected.clone_from(&self.faults_seen.injected);
            observed.healed.clone_from(&self.faults_seen.healed);
            observed.fired.clone_from(&self.disks.fired);
        };
        add_faults(&mut observed);
        observed.groups.values_mut().for_each(add_faults);
        self.agenda.set_all_follow((self.nemesis.all_follow)());
        observed
    }

    /// Injects, beats or heals a fault, and records it.
    fn take(&mut self, step: Next, planned: &Planned, injector: &mut Injector) {
        let (id, target, begun_ms) = (planned.id, self.nemesis.target, self.now_ms());
        self.note_lateness(step, planned);
        if matches!(step, Next::Inject(_)) && !self.begin(planned, injector) {
            return;
        }
        self.unfinished.push(step);
        let meanwhile = &mut |injector: &mut Injector| self.take_beside(injector);
        let event = match step {
            Next::Inject(_) => injector.inject_while(id, target, meanwhile),
            Next::Beat(_) => injector.beat_while(id, target, meanwhile),
            _ => injector.heal_while(id, target, meanwhile),
        };
        self.unfinished.pop();
        if self.now_ms() - begun_ms >= LATE_MS {
            self.last_long = Some((planned.into(), self.now_ms()));
        }
        let Some(fault) = event else {
            return;
        };
        if matches!(step, Next::Heal(_)) {
            self.disks.note_healing(&fault);
            self.healed_at_writes = Some((self.nemesis.observed)().ok_writes);
        }
        let (seen, asked_about) = (&mut self.faults_seen, self.asked_about.get(&id));
        (seen.injected).extend(asked_about.filter(|_| fault.phase == FaultPhase::Inject));
        (seen.healed).extend(asked_about.filter(|_| fault.phase == FaultPhase::Heal));
        self.pacing.note_effect(planned.action.kind(), &fault);
        (self.nemesis.record)(fault);
        if matches!(step, Next::Heal(_)) && planned.operations.is_some() {
            (self.nemesis.end_ration)(id, injector);
        }
        if matches!(step, Next::Heal(_)) && planned.ends_run {
            self.ended_by = Some(id);
            self.nemesis.signal.advance(Phase::Heal);
        }
    }

    /// Chooses a fault's targets. Returns whether it may be injected.
    fn begin(&mut self, planned: &Planned, injector: &mut Injector) -> bool {
        let (nemesis, planned) = (self.nemesis, &self.agenda.resolve_aliases(planned));
        let leader = (nemesis.observed)().for_fault(planned).leader.clone();
        let begun = injector.begin(planned, leader.as_deref());
        let instead_of = Parameters::of(&begun.parameters).instead_of;
        if nemesis.is_written && !instead_of.is_empty() {
            (nemesis.note)(Departure::Retargeted {
                fault: planned.into(),
                hit: begun.targets.clone(),
                instead_of,
            });
        }
        self.pacing.note_beginning();
        self.last_begun = Some((planned.id, self.now_ms()));
        self.highest_begun = self.highest_begun.max(planned.id);
        let is_refused = begun.phase == FaultPhase::Error;
        (nemesis.record)(begun);
        !is_refused
    }

    /// Takes a step that is due while another waits. Returns how soon to look again.
    fn take_beside(&mut self, injector: &mut Injector) -> Duration {
        let nemesis = self.nemesis;
        if !self.agenda.has_steps_beside(&self.unfinished) {
            return Duration::MAX;
        }
        // The step may wait for the very fault that is due to end.
        self.pace_scenes(false);
        if nemesis.signal.phase() > Phase::Main || nemesis.quiet.is_some_and(Quiet::is_asked_for) {
            self.agenda.end_all(self.now_ms());
        }
        let (observed, now_ms) = (self.observe(injector), self.now_ms());
        let step = (self.agenda).next_beside(&self.unfinished, now_ms, &observed);
        match step.and_then(|step| Some((step, step.fault()?))) {
            Some((step, at)) => self.take(step, &nemesis.schedule.faults[at], injector),
            None => return self.prepare_wait(SLOW_POLL_MS),
        }
        Duration::ZERO
    }

    /// Notes a step that has had to wait for that of another fault. When a drawn fault begins is
    /// left to chance anyway.
    fn note_lateness(&self, step: Next, planned: &Planned) {
        let due_ms = self.agenda.due_ms();
        let Some((behind, _)) = (self.last_long)
            .filter(|(other, ended_ms)| other.id != planned.id && *ended_ms >= due_ms + LATE_MS)
        else {
            return;
        };
        let late = Late {
            fault: planned.into(),
            by_ms: self.now_ms().saturating_sub(due_ms),
            behind,
        };
        match step {
            Next::Heal(_) => (self.nemesis.note)(Departure::HealedLate(late)),
            Next::Inject(_) if self.nemesis.is_written => {
                (self.nemesis.note)(Departure::BeganLate(late));
            }
            _ => {}
        }
    }
}

fn never_begun(planned: &Planned, why: String) -> Fault {
    Fault {
        id: planned.id,
        kind: planned.action.kind().name().into(),
        phase: FaultPhase::Error,
        targets: Vec::new(),
        parameters: Value::Nil,
        evidence: Value::Map(vec![("errors".into(), Value::List(vec![why.into()]))]),
        effective: Some(false),
    }
}

/// Heals all active faults. Returns whether that succeeded, except for the return of members. That needs a
/// cluster that serves, so it gets one attempt.
pub(crate) fn heal(injector: &mut Injector, target: &dyn Target, record: &dyn Fn(Fault)) -> bool {
    (0..HEAL_ATTEMPTS_MAX).any(|_| {
        // Each is recorded at once, since the next may take long.
        for id in injector.healing_order() {
            injector.heal(id, target).into_iter().for_each(record);
        }
        injector.awaits_only_joins()
    })
}

/// Describes a fault event for the user.
pub(crate) fn describe(fault: &Fault) -> String {
    let what = match fault.phase {
        FaultPhase::Begin => "begin",
        FaultPhase::Inject => "inject",
        FaultPhase::Heal => "heal",
        FaultPhase::Error => "could not go on with",
    };
    let parameters = Parameters::of(&fault.parameters);
    let mut aim = parameters.describe("on ", &fault.targets);
    if fault.phase == FaultPhase::Inject && !parameters.instead_of.is_empty() {
        aim += &format!(" instead of {}", parameters.instead_of.join(" "));
    }
    let doubt = match (fault.phase, fault.effective) {
        (FaultPhase::Heal, Some(false)) => " (no effect was confirmed)".to_owned(),
        (FaultPhase::Error, _) => {
            let errors = faults::evidence::errors(fault).into_iter();
            errors.map(|error| format!(" ({error})")).collect()
        }
        _ => String::new(),
    };
    format!("{what} {}{aim}{doubt}", fault.kind)
}
