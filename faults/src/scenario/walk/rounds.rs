//! The track of `rounds`, which has no other beside it. Each round elects a leader in a bare majority, and cuts it off after a few packets. The
//! cluster is nearly idle and never recovers, so an election is cheap, and no later write repairs the logs.

use super::{Chain, Walk};
use crate::aim::{Direction, Role, Shape};
use crate::kinds::{Action, CutAfter, Kind};
use crate::scenario::script::{Begun, Script};
use crate::schedule::Event;
use crate::target::Name;

/// After this many election timeouts without a leader, clients and links are back to normal, so that
/// the check of liveness can judge the majority.
const IDLE_TIMEOUTS_MAX: f64 = 8.0;

/// The rounds of one walk. They share one mix of steps, since bugs differ in the mix that they need.
struct Rounds {
    /// The delay of each packet. The first ones of a leader must still be under way when it is noticed.
    hop_ms: u64,
    restart_percent: u64,
    reset_percent: u64,
    operations_percent: u64,
    /// The faults of the last round, and its nodes, with the minority that it has left out first.
    in_force: Vec<Begun>,
    nodes: Vec<Name>,
}

pub(super) fn rounds(walk: &mut Walk, chain: &mut Chain, script: &mut Script<'_>) {
    let mut rounds = Rounds {
        hop_ms: match script.shows(Event::Leader) {
            true => script.time_ms(0.03..=0.05),
            false => script.time_ms(0.12..=0.18),
        },
        restart_percent: script.pick([0, 3, 15]),
        reset_percent: script.pick([0, 70, 100, 100]),
        operations_percent: script.pick([30, 60, 90]),
        in_force: Vec::new(),
        nodes: Vec::new(),
    };
    while walk.next(chain, script).is_some() {
        rounds.round(script);
    }
    script.end_each(rounds.in_force);
}

impl Rounds {
    fn round(&mut self, script: &mut Script<'_>) {
        let nodes = script.aliases();
        let deposes = !script.one_in(5);
        // No choice goes by a node's name, so a replay takes the same path whichever node led first.
        let mut earlier = self.nodes.clone();
        if script.one_in(2) {
            earlier.reverse();
        }
        let mut away_first = nodes.clone();
        away_first.rotate_left(usize::from(!deposes));
        let (shape, count) = match deposes {
            true => (Shape::MajorityMinority, 1),
            false => (Shape::One, script.minority()),
        };
        let cut = |node: &[Name]| script.cut(shape, &[node, &earlier].concat());
        let cuts = away_first.chunks(1).take(count).map(cut).collect();
        let slow = script.delay(Role::All, Direction::Both, self.hop_ms, &nodes[..1]);
        self.ration(script, slow);
        script.end_within(slow, IDLE_TIMEOUTS_MAX);
        script.end_each(std::mem::replace(&mut self.in_force, cuts));
        let returning = std::mem::replace(&mut self.nodes, away_first);
        // Otherwise TCP delivers the old messages, at a time of its own.
        if script.has(Kind::ResetConnections) && script.percent(self.reset_percent) {
            script.reset(Role::Minority, &returning);
        }
        match deposes {
            true => script.must_progress(IDLE_TIMEOUTS_MAX),
            false => script.sleep(0.1..=0.8),
        }
        let most = script.pick([0, 0, 0, 2, 4, 4, 8, 16]);
        let packets = script.number(most.min(1)..=most);
        let cut = CutAfter {
            target: Role::Leader,
            direction: Direction::Out,
            packets,
            ..CutAfter::default()
        };
        let cut = script.begin(Action::CutAfter(cut), &[]);
        self.ration(script, cut);
        // Each packet may wait for the reply to the one before. No follower times out meanwhile.
        let exchange_ms = (3 * packets + 1) * self.hop_ms;
        let timeout_ms = script.time_ms(0.9..=0.9);
        script.sleep_ms(exchange_ms.min(timeout_ms));
        if script.percent(self.restart_percent) && script.has(Kind::Kill) {
            let (mut order, target) = (
                self.nodes.clone(),
                script.pick([Role::Leader, Role::Follower, Role::Follower]),
            );
            if script.one_in(2) {
                order.reverse();
            }
            script.bounce(Kind::Kill, target, &order);
        }
        self.in_force.extend([cut, slow]);
    }

    fn ration(&self, script: &mut Script<'_>, fault: Begun) {
        let operations = if script.percent(self.operations_percent) {
            script.number(1..=3)
        } else {
            0
        };
        script.ration(fault, operations);
    }
}
