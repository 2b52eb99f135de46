//! The nemesis injects and heals the schedule's faults when they are due.

use std::time::{Duration, Instant};

use faults::Target;
use faults::evidence::Parameters;
use faults::injector::Injector;
use faults::kinds::Kind;
use faults::scenario::Scene;
use faults::schedule::{Agenda, Next, Observed, Planned, Schedule, Sightings};
use histories::{Fault, FaultPhase, Value};

use super::drivers::quiet::Quiet;
use super::monitors::disks::DiskWatch;
use super::pace::Pace;
use super::phase::{Phase, Signal};
use crate::units::ms;

/// The maximum number of attempts to heal a fault at the end of a run.
const HEAL_ATTEMPTS_MAX: u32 = 3;
/// The polling interval for the conditions that faults wait for.
const POLL_MS: u64 = 5;
/// The same while a fault waits for a line in a log.
const LOG_POLL_MS: u64 = 1;

/// Its inputs and callbacks.
pub struct Nemesis<'a> {
    /// The faults.
    pub schedule: &'a Schedule,
    /// The scenarios that they belong to.
    pub scenes: &'a [Scene],
    /// The kinds that can be injected here. Other faults are skipped.
    pub available: &'a [Kind],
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
    /// Adds what the nodes have logged since the last call. With `true`, it reads the logs first.
    pub logged: &'a dyn Fn(&mut Sightings, bool),
    /// Examines the cluster between two scenarios. It is told whether all faults are healed.
    pub checkpoint: &'a dyn Fn(bool),
    /// Records a fault event.
    pub record: &'a dyn Fn(Fault),
}

/// Follows the schedule until it ends or the run leaves its first phase. Active faults are left for
/// [`heal`]. Returns an error event for each fault whose conditions were never met.
pub fn follow(nemesis: &Nemesis<'_>, injector: &mut Injector) -> Vec<Fault> {
    let mut agenda = Agenda::new(nemesis.schedule, nemesis.available);
    let faults = &nemesis.schedule.faults;
    // After damage to its files, a correct node may stay down.
    let damage = faults.iter().find(|it| it.action.kind().damage_lasts());
    let damage = damage.map_or(u64::MAX, |it| it.id);
    for scene in (nemesis.scenes.iter().skip(1)).filter(|it| it.first_fault <= damage) {
        agenda.check_before(scene.first_fault);
    }
    let mut faults_seen = Observed::default();
    // The election at the start meets no condition.
    (nemesis.logged)(&mut Sightings::default(), true);
    let mut disks = DiskWatch::new(nemesis.schedule, nemesis.target);
    let mut start = nemesis.start;
    loop {
        if nemesis.quiet.is_some_and(Quiet::is_asked_for) && !agenda.end_all(ms(start.elapsed())) {
            // The schedule's time stands still, so that its faults do not pile up.
            let now = Instant::now();
            let next_poll = now + Duration::from_millis(POLL_MS);
            if now > nemesis.end || !nemesis.signal.wait_until(next_poll, Phase::Main) {
                break;
            }
            start += now.elapsed();
            continue;
        }
        let awaits_log = agenda.awaits_log();
        (nemesis.logged)(agenda.sightings(), awaits_log);
        let mut observed = (nemesis.observed)();
        disks.poll(injector, agenda.sightings());
        let add_faults = |observed: &mut Observed| {
            observed.injected.clone_from(&faults_seen.injected);
            observed.healed.clone_from(&faults_seen.healed);
            observed.fired.clone_from(&disks.fired);
        };
        add_faults(&mut observed);
        observed.groups.values_mut().for_each(add_faults);
        agenda.set_all_follow((nemesis.all_follow)());
        match agenda.next(ms(start.elapsed()), &observed) {
            Next::Inject(at) => {
                if inject(nemesis, injector, &agenda.resolve_aliases(&faults[at])) {
                    faults_seen.injected.insert(faults[at].id);
                }
            }
            Next::Heal(at) => {
                if let Some(fault) = injector.heal(faults[at].id, nemesis.target) {
                    disks.note_healing(&fault);
                    if fault.phase == FaultPhase::Heal {
                        faults_seen.healed.insert(faults[at].id);
                    }
                    (nemesis.record)(fault);
                }
            }
            Next::Beat(at) => {
                if let Some(fault) = injector.beat(faults[at].id, nemesis.target) {
                    (nemesis.record)(fault);
                }
            }
            Next::Checkpoint => {
                // No fault is meant to be in force now.
                (nemesis.checkpoint)(finish_healing(injector, nemesis.target, nemesis.record));
                if nemesis.signal.phase() != Phase::Main {
                    break;
                }
            }
            Next::Over => break,
            next => {
                let poll_ms = if agenda.awaits_log() {
                    LOG_POLL_MS
                } else {
                    POLL_MS
                };
                let next_poll =
                    Instant::now() + nemesis.pace.stretch(Duration::from_millis(poll_ms));
                let until = match next {
                    Next::At(at_ms) => {
                        let at = start + Duration::from_millis(at_ms);
                        if agenda.is_waiting() || nemesis.quiet.is_some() {
                            at.min(next_poll)
                        } else {
                            at
                        }
                    }
                    _ => next_poll,
                };
                if !nemesis.signal.wait_until(until, Phase::Main) {
                    break;
                }
            }
        }
    }
    let never = agenda.never_begun();
    never
        .map(|(at, met)| never_begun(&faults[at], &faults[at].after[met].to_string()))
        .collect()
}

/// Begins and injects a fault. Returns whether it was injected.
fn inject(nemesis: &Nemesis<'_>, injector: &mut Injector, planned: &Planned) -> bool {
    let leader = (nemesis.observed)().for_fault(planned).leader.clone();
    let begun = injector.begin(planned, leader.as_deref());
    let refused = begun.phase == FaultPhase::Error;
    (nemesis.record)(begun);
    if refused {
        return false;
    }
    let Some(fault) = injector.inject(planned.id, nemesis.target) else {
        return false;
    };
    let injected = fault.phase == FaultPhase::Inject;
    (nemesis.record)(fault);
    injected
}

fn never_begun(planned: &Planned, condition: &str) -> Fault {
    let why = format!("its condition was never met: {condition}");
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

/// Heals all active faults. Returns whether that succeeded.
pub fn heal(injector: &mut Injector, target: &dyn Target, record: &dyn Fn(Fault)) -> bool {
    for _ in 0..HEAL_ATTEMPTS_MAX {
        injector.heal_all(target).into_iter().for_each(record);
        if injector.active().next().is_none() {
            return true;
        }
    }
    false
}

/// Finishes the healings that need a cluster that serves. Returns whether no fault is left.
pub fn finish_healing(
    injector: &mut Injector,
    target: &dyn Target,
    record: &dyn Fn(Fault),
) -> bool {
    let is_healed = heal(injector, target, record);
    injector.readmit(target);
    is_healed
}

/// Describes a fault event for the user.
pub fn describe(fault: &Fault) -> String {
    let what = match fault.phase {
        FaultPhase::Begin => "begin",
        FaultPhase::Inject => "inject",
        FaultPhase::Heal => "heal",
        FaultPhase::Error => "could not go on with",
    };
    let aim = Parameters::of(&fault.parameters).describe("on ", &fault.targets);
    let doubt = match (fault.phase, fault.effective) {
        (FaultPhase::Heal, Some(false)) => " (no effect was confirmed)".to_owned(),
        (FaultPhase::Error, _) => {
            let errors = fault
                .evidence
                .get("errors")
                .and_then(|errors| errors.as_list());
            let errors = errors
                .into_iter()
                .flatten()
                .filter_map(|error| error.as_text());
            errors.map(|error| format!(" ({error})")).collect()
        }
        _ => String::new(),
    };
    format!("{what} {}{aim}{doubt}", fault.kind)
}
