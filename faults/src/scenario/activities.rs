//! Provokes an activity of the system, and aims faults at it. Each choice of a [`Combination`] has its own
//! function, so a new value of one meets all values of the others.

use std::ops::Range;
use std::slice;

use super::Scenario;
use super::combination::{Activity, Combination, FollowUp, Moment, Victim};
use super::members::{remove_voter, replace};
use super::script::{Begun, Script};
use crate::aim::{Direction, Peers, Role, Shape};
use crate::kinds::common::FaultKind;
use crate::kinds::failpoint::SLEEP_MS_MAX;
use crate::kinds::{Action, CrashPoint, Failpoint, Family, Kind, Restart};
use crate::schedule::Event;
use crate::target::Name;

/// A fault ends after this many election timeouts if a step of the activity may be waiting for that.
const BLOCKING_TIMEOUTS: f64 = 2.0;

struct Play<'s, 'a> {
    script: &'s mut Script<'a>,
    combination: Combination,
    /// The leader comes first.
    nodes: Vec<Name>,
    /// The place of the node whose activity it is: 0 or 1.
    actor: usize,
    /// The faults that the follow-up ends.
    in_force: Vec<Begun>,
    /// The fault that keeps the activity from beginning.
    obstacle: Option<Begun>,
    /// The fault whose own step is the activity: a replacement or a restart.
    transition: Option<Begun>,
    first_fault: Option<Begun>,
}

/// Plays a random combination.
pub(super) fn generated(script: &mut Script<'_>, _: Kind) {
    let product = script.product();
    if let Some(combination) = product.any(&mut script.draws.stream) {
        let ids = write(script, combination);
        if let Some(scene) = &mut script.scene {
            scene.combination = Some(combination);
            scene.named_faults = Some((ids.start, ids.end - 1));
        }
    }
}

/// Returns the IDs of the combination's own one or two faults.
pub(super) fn write(script: &mut Script<'_>, combination: Combination) -> Range<u64> {
    // Its waits follow the load and the state of its activity.
    let scene = script.scene;
    script
        .scene
        .iter_mut()
        .for_each(|scene| scene.combination = Some(combination));
    let actor = match combination.activity {
        Activity::SendingSnapshot => 0,
        Activity::Election | Activity::Transfer => 1,
        Activity::CatchUp | Activity::InstallingSnapshot | Activity::Joining => {
            match combination.role {
                // No alias names the leader's successor.
                Victim::Partner => 1,
                // An old leader has entries that must be replaced.
                _ => script.pick([0, 1, 1]),
            }
        }
        _ => script.pick([0, 1]),
    };
    let mut play = Play {
        nodes: script.aliases(),
        script,
        combination,
        actor,
        in_force: Vec::new(),
        obstacle: None,
        transition: None,
        first_fault: None,
    };
    play.prepare();
    let ids = match combination.moment {
        Moment::Before => {
            let ids = play.strike();
            play.begin();
            ids
        }
        Moment::During => {
            play.hold_open();
            play.begin();
            play.await_middle();
            play.strike()
        }
        Moment::After => {
            play.begin();
            play.await_end();
            play.strike()
        }
    };
    play.let_act();
    let (
        victim,
        Play {
            nodes, in_force, ..
        },
    ) = (play.victim(), play);
    match combination.activity {
        // The cluster may have no voter to spare until the node is back.
        Activity::Leaving => script.end_all(),
        Activity::FirstStart => script.end_first_start(),
        _ => {}
    }
    follow_up(script, combination.follow_up, &victim, nodes, in_force);
    script.scene = scene;
    ids
}

impl Play<'_, '_> {
    fn victim(&self) -> Name {
        let place = match self.combination.role {
            Victim::Actor | Victim::All => self.actor,
            Victim::Partner => 1 - self.actor,
            Victim::Bystander => 2,
        };
        self.nodes[place].clone()
    }

    fn target(&self) -> Role {
        match self.combination.role {
            Victim::All => Role::All,
            _ => Role::One,
        }
    }

    /// Makes the activity necessary.
    fn prepare(&mut self) {
        let Combination {
            activity, moment, ..
        } = self.combination;
        let script = &mut *self.script;
        let place = if activity == Activity::SendingSnapshot {
            1
        } else {
            self.actor
        };
        let node = self.nodes[place].clone();
        match activity {
            Activity::FirstStart => script.begin_first_start(),
            Activity::Joining => {
                self.obstacle = Some(replace(script, &node));
                self.transition = self.obstacle;
                script.must_serve();
                if script.one_in(2) {
                    // The new node gets a snapshot, whose members do not include it.
                    script.compaction();
                }
            }
            Activity::CatchUp | Activity::SendingSnapshot | Activity::InstallingSnapshot => {
                // Most faults pass over a node that is down, so an early one needs it running.
                let by = match moment == Moment::Before || place == 0 {
                    true => script.kind(|kind| kind == Kind::Partition),
                    false => None,
                };
                let by =
                    by.or_else(|| script.kind(|kind| matches!(kind, Kind::Kill | Kind::Partition)));
                let by = by.unwrap_or(Kind::PowerLoss);
                let away = script.take_out(by, &node);
                if activity == Activity::CatchUp {
                    script.writes(5..=60);
                    // Its election timer runs out in some plays.
                    script.sleep(0.0..=3.0);
                } else {
                    script.leave_behind(slice::from_ref(&node));
                }
                match by {
                    Kind::Partition => self.obstacle = Some(away),
                    _ => script.end(away),
                }
            }
            _ => {}
        }
    }

    /// Slows the actor down, so that a fault can land in its activity.
    fn hold_open(&mut self) {
        let (script, actor) = (&mut *self.script, &self.nodes[self.actor..=self.actor]);
        let ways: &[Kind] = match self.combination.activity {
            Activity::Idling => &[],
            // The new node is down, and a fault would pass over it.
            Activity::Joining => return self.in_force.extend(script.slow_links(0.05..=0.15)),
            Activity::SendingSnapshot => &[Kind::Delay],
            // These must meet a transfer that is still under way.
            Activity::InstallingSnapshot if self.combination.fault.family() == Family::Network => {
                &[Kind::Delay]
            }
            Activity::FirstStart => &[Kind::SlowFsync, Kind::Delay],
            Activity::TakingSnapshot | Activity::Command(_) => {
                &[Kind::SlowFsync, Kind::PauseThread]
            }
            _ => &[Kind::SlowFsync, Kind::PauseThread, Kind::Delay],
        };
        let late_ms = script.time_ms(0.1..=0.3);
        self.in_force
            .extend(match script.kind(|kind| ways.contains(&kind)) {
                Some(Kind::SlowFsync) => Some(script.slow_files(actor, "*", late_ms)),
                Some(Kind::Delay) => Some(script.delay(Role::One, Direction::Both, late_ms, actor)),
                other => other.and_then(|kind| script.aimed(kind, Role::One, actor)),
            });
    }

    fn begin(&mut self) {
        let (script, actor) = (&mut *self.script, &self.nodes[self.actor..=self.actor]);
        match self.combination.activity {
            Activity::Idling => self.in_force.extend(script.silence()),
            Activity::Election => self.in_force.push(script.isolate(&self.nodes[0])),
            Activity::Leaving => {
                let timeouts = if self.combination.moment == Moment::After {
                    4.0
                } else {
                    0.1
                };
                let learner = script.one_in(2);
                remove_voter(script, &actor[0], learner, timeouts);
            }
            Activity::Transfer => self.in_force.extend(script.transfer(&actor[0])),
            Activity::Command(index) => {
                let offer = &script.staging.commands[index];
                match self.combination.moment {
                    Moment::After => script.complete(offer, Role::One, actor),
                    _ => self
                        .in_force
                        .push(script.command(offer, Role::One, actor, 1)),
                }
            }
            Activity::CleanStop => {
                let down = script.begin(Action::Restart(Restart::default()), actor);
                if self.combination.moment == Moment::During {
                    self.transition = Some(down);
                    return self.in_force.push(down);
                }
                script.sleep(0.05..=0.5);
                script.end(down);
            }
            // Without a command, the clients' writes bring it about.
            Activity::TakingSnapshot => self.in_force.extend(script.order_snapshot()),
            // The run starts the nodes once the faults that can precede that are in force.
            Activity::FirstStart => {}
            Activity::CatchUp
            | Activity::SendingSnapshot
            | Activity::InstallingSnapshot
            | Activity::Joining => script.end_each(self.obstacle),
        }
    }

    fn await_middle(&mut self) {
        if let Some(fault) = self.transition {
            self.script.await_transition(fault);
        }
        let (sign, guess) = match self.combination.activity {
            Activity::FirstStart | Activity::Joining => return self.script.sleep_into_start(),
            // One program stops within milliseconds, and another first hands over its leadership.
            Activity::CleanStop => (None, 0.0..=self.script.pick([0.01, 0.05, 0.3])),
            Activity::Election => (Some(Event::Candidate), 1.0..=1.8),
            Activity::SendingSnapshot | Activity::InstallingSnapshot => {
                (Some(Event::SnapshotBegun), 0.2..=1.5)
            }
            // The other nodes take theirs at the same entry, and are faster.
            Activity::TakingSnapshot => (Some(Event::SnapshotTaken), 0.5..=2.0),
            Activity::Idling => (None, 1.0..=3.0),
            Activity::CatchUp => (None, 0.1..=1.0),
            _ => (None, 0.02..=0.4),
        };
        let is_seen = sign.is_some_and(|sign| self.script.logs(sign, None));
        let latest = self.script.pick([0.05, 0.05, 0.4]);
        self.script
            .sleep(if is_seen { 0.0..=latest } else { guess });
    }

    fn await_end(&mut self) {
        let script = &mut *self.script;
        let sign = match self.combination.activity {
            Activity::Election | Activity::Transfer => {
                script.elected();
                (self.nodes, self.actor) = (script.aliases(), 0);
                return;
            }
            Activity::Idling => {
                script.sleep(2.0..=4.0);
                script.end_each(self.in_force.drain(..));
                return script.writes(1..=1);
            }
            Activity::CatchUp => return script.sleep(0.3..=1.0),
            Activity::FirstStart => Event::Leader,
            Activity::TakingSnapshot => Event::SnapshotTaken,
            Activity::SendingSnapshot | Activity::InstallingSnapshot => Event::SnapshotInstalled,
            // Their last step has waited for them.
            Activity::Joining | Activity::Leaving | Activity::Command(_) | Activity::CleanStop => {
                return;
            }
        };
        if !script.logs(sign, None) {
            script.sleep(0.5..=2.5);
        }
    }

    fn strike(&mut self) -> Range<u64> {
        let Combination {
            activity,
            moment,
            fault,
            second_fault,
            ..
        } = self.combination;
        let (victim, first_id) = (self.victim(), self.script.next_id());
        self.first_fault = self.hit(fault, self.target(), &victim);
        let mut faults = Vec::from_iter(self.first_fault);
        if let Some(second_fault) = second_fault {
            self.script.sleep(0.0..=0.8);
            // A node that is away would not feel it.
            let is_away = fault.ends_nodes() || fault.silences_nodes() || fault == second_fault;
            let mut parties = self.nodes[..2].to_vec();
            parties.retain(|node| !is_away || *node != victim);
            self.script.draws.stream.shuffle(&mut parties);
            faults.extend(self.hit(second_fault, Role::One, &parties[0]));
        }
        for fault in faults {
            if matches!(activity, Activity::Joining | Activity::CleanStop)
                && moment != Moment::After
            {
                self.script.end_within(fault, BLOCKING_TIMEOUTS);
            }
            if let (Moment::During, Some(transition)) = (moment, self.transition) {
                self.script.begin_in_transition(fault, transition);
            }
            self.in_force.push(fault);
        }
        first_id..self.script.next_id()
    }

    fn hit(&mut self, kind: Kind, target: Role, node: &Name) -> Option<Begun> {
        let (script, node) = (&mut *self.script, slice::from_ref(node));
        let scenario = script
            .scene
            .map_or(Scenario::Generated, |scene| scene.scenario);
        match (kind, target) {
            _ if !script.has(kind) => None,
            (Kind::CrashPoint, _) => {
                // The known points are those of a cluster that runs.
                let crash = match self.combination.activity {
                    Activity::FirstStart => script.crash_in_start(),
                    _ if script.one_in(2) => script.early_crash(),
                    _ => script.due_crash(scenario),
                };
                Some(script.begin(Action::CrashPoint(CrashPoint { target, ..crash }), node))
            }
            (Kind::Failpoint, _) => {
                let failpoint = Failpoint {
                    target,
                    point: script.failpoints.take(scenario),
                    sleep_ms: script.time_ms(0.2..=3.0).min(SLEEP_MS_MAX),
                    ..Failpoint::draw(&mut script.draws)?
                };
                Some(script.begin(Action::Failpoint(failpoint), node))
            }
            (Kind::Partition, Role::One) => {
                let direction = script.pick([
                    Direction::Both,
                    Direction::Both,
                    Direction::In,
                    Direction::Out,
                ]);
                Some(script.cut_only(Shape::One, direction, Peers::Nodes, node))
            }
            (Kind::Kill | Kind::Pause | Kind::PowerLoss, _) => {
                Some(script.stop(kind, target, node))
            }
            _ => script.aimed(kind, target, node),
        }
    }

    /// Gives the first fault the time to take effect.
    fn let_act(&mut self) {
        let (script, kind) = (&mut *self.script, self.combination.fault);
        match self.first_fault {
            Some(armed) if kind.fires() => {
                script.fired(armed);
                script.sleep(0.1..=1.0);
            }
            Some(repeating) if kind.aims_at_start() => script.sleep_through(repeating),
            _ if kind == Kind::ResetConnections => script.sleep(0.05..=0.5),
            _ if kind.silences_nodes() && script.one_in(2) => script.sleep(0.05..=0.5),
            _ => script.sleep(1.0..=2.5),
        }
        if let Some(error) = self.first_fault.filter(|_| kind.may_need_restart())
            && script.has(Kind::Kill)
        {
            script.end(error);
            script.sleep(0.1..=2.0);
            let (target, victim) = (self.target(), self.victim());
            self.script.bounce(Kind::Kill, target, &[victim]);
        }
    }
}

/// Ends the faults in force so that what they have done to the victim comes to light.
pub(super) fn follow_up(
    script: &mut Script<'_>,
    follow_up: FollowUp,
    victim: &Name,
    mut nodes: Vec<Name>,
    in_force: Vec<Begun>,
) {
    let crash = script.kind(|kind| matches!(kind, Kind::Kill | Kind::PowerLoss));
    let crash = crash.unwrap_or(Kind::Kill);
    match follow_up {
        FollowUp::Service => script.end_each(in_force),
        FollowUp::BareMajority => {
            nodes.retain(|node| node != victim);
            for node in &nodes[..script.minority()] {
                script.isolate(node);
            }
            script.end_each(in_force);
            script.must_serve();
            script.serve();
        }
        FollowUp::SoleHolder => {
            script.end_each(in_force);
            script.all_follow();
            script.restart_as_sole_holder(crash, victim, &nodes);
        }
        FollowUp::Leadership => {
            script.end_each(in_force);
            script.settle();
            script.make_leader(victim);
        }
        FollowUp::Restart => {
            script.end_each(in_force);
            script.must_serve();
            script.bounce(crash, Role::All, &[]);
        }
        FollowUp::Silence => {
            let silence = script.silence();
            script.end_each(in_force);
            if script.one_in(3) {
                script.sleep(2.0..=4.0);
                // What the victim still lacks, it cannot get from this leader.
                script.depose(Kind::Partition);
            }
            // If no other fault is left, the run now waits until the followers have caught up.
            script.end_each(silence);
        }
    }
}
