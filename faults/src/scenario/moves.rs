//! The moves that scenarios are made of.

use std::ops::RangeInclusive;
use std::slice;

use super::script::{Begun, Script};
use crate::aim::{Direction, Peers, Role, Shape};
use crate::kinds::{
    Action, Delay, Duplicate, Kill, Kind, Partition, Pause, PowerLoss, ResetConnections, Restart,
};
use crate::target::Name;

/// How long a power loss waits for unsynced data. The steps after it wait too.
const POWER_WAIT_MS: u64 = 50;

impl Script<'_> {
    /// Partitions the cluster in this shape, isolating the nodes in `first` by preference.
    pub(crate) fn cut(&mut self, shape: Shape, first: &[Name]) -> Begun {
        self.cut_only(shape, Direction::Both, Peers::Nodes, first)
    }

    pub(crate) fn cut_only(
        &mut self,
        shape: Shape,
        direction: Direction,
        peers: Peers,
        first: &[Name],
    ) -> Begun {
        let partition = Partition {
            shape,
            direction,
            peers,
            ..Partition::default()
        };
        self.begin(Action::Partition(partition), first)
    }

    pub(crate) fn isolate(&mut self, node: &Name) -> Begun {
        self.cut(Shape::One, slice::from_ref(node))
    }

    /// The shape that cuts off a leader. Followers at its side test how it counts a majority.
    pub(crate) fn leaders_side(&mut self) -> Shape {
        match self.minority() {
            ..=1 => Shape::One,
            _ => self.pick([Shape::One, Shape::MajorityMinority, Shape::MajorityMinority]),
        }
    }

    /// Leaves only the links of this node, so that no other can win an election.
    pub(crate) fn favour(&mut self, node: &Name) -> Begun {
        self.cut(Shape::Star, slice::from_ref(node))
    }

    /// Cuts the clients off from these nodes, so that their logs stop growing.
    pub(crate) fn hush(&mut self, nodes: &[Name]) -> Vec<Begun> {
        let cut = |node| self.cut_only(Shape::One, Direction::Both, Peers::Clients, node);
        nodes.chunks(1).map(cut).collect()
    }

    /// Delays all packets between nodes by this many election timeouts, if the run has delays.
    pub(crate) fn slow_links(&mut self, timeouts: RangeInclusive<f64>) -> Option<Begun> {
        let late_ms = self.time_ms(timeouts);
        (self.has(Kind::Delay)).then(|| self.delay(Role::All, Direction::Both, late_ms, &[]))
    }

    /// Aborts the connections between these nodes and the others.
    pub(crate) fn reset(&mut self, target: Role, first: &[Name]) {
        let reset = ResetConnections {
            target,
            peers: Peers::Nodes,
            ..ResetConnections::default()
        };
        let reset = self.begin(Action::ResetConnections(reset), first);
        self.end(reset);
    }

    /// Ends these faults.
    pub(crate) fn end_each(&mut self, faults: impl IntoIterator<Item = Begun>) {
        faults.into_iter().for_each(|fault| self.end(fault));
    }

    /// Pauses, shuts down or kills nodes, or cuts their power.
    pub(crate) fn stop(&mut self, by: Kind, target: Role, first: &[Name]) -> Begun {
        let action = match by {
            Kind::Pause => Action::Pause(Pause { target }),
            Kind::PowerLoss => Action::PowerLoss(PowerLoss {
                target,
                wait_ms: POWER_WAIT_MS,
            }),
            Kind::Restart => Action::Restart(Restart {
                target,
                ..Restart::default()
            }),
            _ => Action::Kill(Kill { target }),
        };
        self.begin(action, first)
    }

    /// Stops nodes, and starts them again at once.
    pub(crate) fn bounce(&mut self, by: Kind, target: Role, first: &[Name]) {
        let down = self.stop(by, target, first);
        self.sleep(0.01..=0.1);
        self.end(down);
    }

    /// Stops a node or cuts it off.
    pub(crate) fn take_out(&mut self, by: Kind, node: &Name) -> Begun {
        match by {
            Kind::Partition => self.isolate(node),
            _ => self.stop(by, Role::One, slice::from_ref(node)),
        }
    }

    /// Stops or cuts off the node that leads at that moment.
    pub(crate) fn depose(&mut self, by: Kind) -> Begun {
        match by {
            Kind::Partition => self.cut(Shape::LeaderAlone, &[]),
            _ => self.stop(by, Role::Leader, &[]),
        }
    }

    /// Deposes the leader until another is elected.
    pub(crate) fn change_leader(&mut self, by: Kind) {
        let out = self.depose(by);
        self.elected();
        self.end(out);
    }

    /// Restarts one leader after another, so that a node that is away misses whole terms.
    pub(crate) fn pass_terms(&mut self) {
        // A node that is one term behind asks for votes in the current one, and so learns of it.
        for _ in 0..self.number(2..=3) {
            self.bounce(Kind::Kill, Role::Leader, &[]);
            self.elected();
            self.writes(1..=2);
        }
    }

    /// A kill or a partition, for a scenario that has partitions.
    pub(crate) fn kill_or_cut(&mut self) -> Kind {
        match self.has(Kind::Kill) && self.one_in(2) {
            true => Kind::Kill,
            false => Kind::Partition,
        }
    }

    /// Makes this node the leader, so that clients see its state.
    pub(crate) fn make_leader(&mut self, node: &Name) {
        let star = self.favour(node);
        // Only it hears the leader now, so its log becomes the newest.
        self.sleep(0.2..=0.3);
        let out = self.depose(Kind::Partition);
        self.leads(node);
        self.end(out);
        self.end(star);
        self.serve();
    }

    /// Lets clients write, and then read what they wrote.
    pub(crate) fn serve(&mut self) {
        self.writes(2..=5);
        self.sleep(0.3..=1.5);
    }

    /// Delays the packets between these nodes and the others.
    pub(crate) fn delay(
        &mut self,
        target: Role,
        direction: Direction,
        mean_ms: u64,
        first: &[Name],
    ) -> Begun {
        let delay = Delay {
            target,
            direction,
            mean_ms,
            jitter_ms: 0,
            ..Delay::default()
        };
        self.begin(Action::Delay(delay), first)
    }

    /// Sends every packet between nodes twice, up to `gap` election timeouts apart.
    pub(crate) fn double_packets(&mut self, gap: f64) -> Begun {
        let duplicate = Duplicate {
            target: Role::All,
            permille: 1_000,
            apart_ms: self.time_ms(0.0..=gap),
            ..Duplicate::default()
        };
        self.begin(Action::Duplicate(duplicate), &[])
    }

    /// Draws a fault of this kind for these targets.
    pub(crate) fn drawn_for(&mut self, kind: Kind, target: Role) -> Option<Action> {
        self.draws.fixed_target = Some(target);
        let action = kind.draw(&mut self.draws);
        self.draws.fixed_target = None;
        action
    }

    /// Like `any`, on these nodes.
    pub(crate) fn aimed(&mut self, kind: Kind, target: Role, first: &[Name]) -> Option<Begun> {
        let action = self.drawn_for(kind, target)?;
        Some(self.begin(action, first))
    }

    /// Begins a fault of this kind with drawn parameters.
    pub(crate) fn any(&mut self, kind: Kind) -> Option<Begun> {
        let action = kind.draw(&mut self.draws)?;
        Some(self.begin(action, &[]))
    }
}

pub(super) fn single_faults(script: &mut Script<'_>, kind: Kind) {
    let mut older = script.any(kind);
    script.sleep(1.0..=2.5);
    for _ in 0..script.number(0..=2) {
        // A membership change needs an available cluster.
        let next = script.kind(|next| !next.damage_lasts() && !next.needs_membership());
        let newer = next.and_then(|next| script.any(next));
        script.sleep(0.1..=1.5);
        if !kind.needs_membership()
            && let Some(older) = std::mem::replace(&mut older, newer)
        {
            script.end(older);
        }
        script.sleep(1.0..=2.0);
    }
}
