//! Writes the script of a [`Combination`]. Each axis has its own function, so a new value of one meets
//! all values of the others.

use std::ops::Range;
use std::slice;

use super::members::{remove_voter, replace};
use super::product::{Activity, Combination, FollowUp, Moment, Victim};
use super::script::{Begun, Script};
use crate::aim::{Direction, Peers, Role, Shape};
use crate::kinds::{Action, Kind, Restart};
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
    first_fault: Option<Begun>,
}

/// Returns the IDs of the combination's own one or two faults.
pub(super) fn write(script: &mut Script<'_>, combination: Combination) -> Range<u64> {
    let actor = match combination.activity {
        Activity::SendingSnapshot => 0,
        Activity::Election
        | Activity::CatchUp
        | Activity::InstallingSnapshot
        | Activity::Joining
        | Activity::Transfer => 1,
        _ => script.pick([0, 1]),
    };
    let mut play = Play {
        nodes: script.aliases(),
        script,
        combination,
        actor,
        in_force: Vec::new(),
        first_fault: None,
    };
    let obstacle = play.prepare();
    let ids = match combination.moment {
        Moment::Before => {
            let ids = play.strike();
            play.begin(obstacle);
            ids
        }
        Moment::During => {
            play.hold_open();
            play.begin(obstacle);
            play.await_middle();
            play.strike()
        }
        Moment::After => {
            play.begin(obstacle);
            play.await_end();
            play.strike()
        }
    };
    play.let_act();
    play.follow_up();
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

    /// Makes the activity necessary. Returns the fault that keeps it from beginning.
    fn prepare(&mut self) -> Option<Begun> {
        let (script, follower) = (&mut *self.script, &self.nodes[1]);
        let away = match self.combination.activity {
            Activity::CatchUp | Activity::SendingSnapshot | Activity::InstallingSnapshot => {
                script.isolate(follower)
            }
            Activity::Joining => replace(script, follower),
            _ => return None,
        };
        match self.combination.activity {
            Activity::CatchUp => script.writes(5..=60),
            Activity::Joining => script.must_serve(),
            _ => script.leave_behind(slice::from_ref(follower)),
        }
        Some(away)
    }

    /// Slows the actor down, so that a fault can land in its activity.
    fn hold_open(&mut self) {
        let (script, actor) = (&mut *self.script, &self.nodes[self.actor..=self.actor]);
        let ways: &[Kind] = match self.combination.activity {
            Activity::Idling => &[],
            Activity::SendingSnapshot => &[Kind::Delay],
            Activity::TakingSnapshot | Activity::InstallingSnapshot | Activity::Command(_) => {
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

    fn begin(&mut self, obstacle: Option<Begun>) {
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
                script.sleep(0.05..=0.5);
                script.end(down);
            }
            // The clients' writes bring it about.
            Activity::TakingSnapshot => {}
            Activity::CatchUp
            | Activity::SendingSnapshot
            | Activity::InstallingSnapshot
            | Activity::Joining => script.end_each(obstacle),
        }
    }

    fn await_middle(&mut self) {
        let (sign, guess) = match self.combination.activity {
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
        self.script.sleep(if is_seen { 0.0..=0.4 } else { guess });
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
            role,
            fault,
            second_fault,
            ..
        } = self.combination;
        let (victim, first_id) = (self.victim(), self.script.next_id());
        let target = if role == Victim::All {
            Role::All
        } else {
            Role::One
        };
        self.first_fault = self.hit(fault, target, &victim);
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
            if activity.is_one_step() && moment == Moment::Before {
                self.script.end_within(fault, BLOCKING_TIMEOUTS);
            }
            self.in_force.push(fault);
        }
        first_id..self.script.next_id()
    }

    fn hit(&mut self, kind: Kind, target: Role, node: &Name) -> Option<Begun> {
        let (script, node) = (&mut *self.script, slice::from_ref(node));
        match (kind, target) {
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
            _ if kind.silences_nodes() && script.one_in(2) => script.sleep(0.05..=0.5),
            _ => script.sleep(1.0..=2.5),
        }
    }

    fn follow_up(mut self) {
        let victim = self.victim();
        let script = self.script;
        if self.combination.activity == Activity::Leaving {
            // The cluster may have no voter to spare until the node is back.
            script.end_all();
        }
        match self.combination.follow_up {
            FollowUp::Service => script.end_each(self.in_force),
            FollowUp::BareMajority => {
                self.nodes.retain(|node| *node != victim);
                for node in &self.nodes[..script.minority()] {
                    script.isolate(node);
                }
                script.end_each(self.in_force);
                script.must_serve();
                script.serve();
            }
            FollowUp::Leadership => {
                script.end_each(self.in_force);
                script.settle();
                script.make_leader(&victim);
            }
            FollowUp::Restart => {
                script.end_each(self.in_force);
                script.must_serve();
                let by = script.kind(|kind| matches!(kind, Kind::Kill | Kind::PowerLoss));
                script.bounce(by.unwrap_or(Kind::Kill), Role::All, &[]);
            }
            FollowUp::Silence => {
                let silence = script.silence();
                script.end_each(self.in_force);
                script.sleep(2.0..=4.0);
                // What the victim still lacks, it cannot get from this leader.
                script.depose(Kind::Partition);
                script.end_each(silence);
            }
        }
    }
}
