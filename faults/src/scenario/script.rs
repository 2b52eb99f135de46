//! A script: faults begun and ended one after the other, with waits between, written down as an ordinary schedule.
//!
//! Each step waits for the step before it. Each wait has a limit, so every script comes to its end.

mod waits;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::files::Points;
use super::{Scene, Staging, Timing};
use crate::aim::{Aim, Direction, Group, Peers, Role, Shape};
use crate::kinds::common::{Draws, cards};
use crate::kinds::{Action, Kill, Kind, Point};
use crate::schedule::{Alias, Condition, Draw, Event, Operations, Planned};
use crate::target::Name;

/// Time for a step itself, such as a change of members. It only keeps `for` from ending a fault early.
const STEP_LIMIT_MS: u64 = 5_000;
/// Time for clients to give up on a node that does not answer.
pub(super) const CLIENTS_LIMIT_MS: u64 = 1_000;
/// However long a scene goes without settling, hardly any node is away for more election timeouts.
const AWAY_TIMEOUTS_MAX: f64 = 15.0;
/// The shortest election timeout by which waits for disks are measured.
const DISK_UNIT_MS_MIN: f64 = 400.0;

/// A wait in a user's scenario is expected to take this small a part of its limit.
const WAIT_PER_LIMIT: u64 = 20;

/// A fault that a script has begun.
#[derive(Debug, Clone, Copy)]
pub(super) struct Begun(usize);

pub(super) struct Script<'a> {
    pub draws: Draws<'a>,
    pub kinds: &'a BTreeMap<Kind, u32>,
    pub groups: &'a [Group],
    pub faults: Vec<Planned>,
    /// The scenes that are finished.
    pub scenes: Vec<Scene>,
    pub points: Points<'a, Point>,
    pub failpoints: Points<'a, String>,
    /// How long the script takes on a cluster that reacts promptly.
    expected_ms: u64,
    /// How long it should take.
    duration_ms: u64,
    timing: Timing,
    pub staging: Staging<'a>,
    /// The scene whose own steps are being written.
    pub scene: Option<Scene>,
    /// `expected_ms` when the cluster was last whole.
    settled_ms: u64,
    /// How long it takes at most.
    limit_ms: u64,
    /// What the next step waits for.
    pending: Vec<Condition>,
    /// The faults in force, each with `limit_ms` at its beginning.
    open: BTreeMap<usize, u64>,
}

impl<'a> Script<'a> {
    pub(crate) fn new(draws: Draws<'a>, draw: &Draw<'a>, staging: &Staging<'a>) -> Self {
        Script {
            draws,
            kinds: draw.kinds,
            groups: draw.groups,
            duration_ms: draw.duration_ms,
            faults: Vec::new(),
            scenes: Vec::new(),
            points: Points::new(staging.points),
            failpoints: Points::new(staging.failpoints),
            expected_ms: 0,
            timing: staging.timing,
            staging: *staging,
            scene: None,
            settled_ms: 0,
            limit_ms: 0,
            pending: Vec::new(),
            open: BTreeMap::new(),
        }
    }

    pub(crate) fn expected_ms(&self) -> u64 {
        self.expected_ms
    }

    pub(crate) fn left_ms(&self) -> u64 {
        self.duration_ms.saturating_sub(self.expected_ms)
    }

    /// Counts on the last step to take this long.
    pub(crate) fn expect(&mut self, time_ms: u64) {
        self.expected_ms += time_ms;
    }

    pub(crate) fn has_begun_scene(&self) -> bool {
        (self.scene).is_some_and(|scene| scene.first_fault < self.next_id())
    }

    /// Writes a chain of steps for each track, which go on side by side from the beginning of the fault `first_id`.
    /// The next step waits for all of them.
    pub(crate) fn at_once<T>(
        &mut self,
        first_id: u64,
        tracks: &[T],
        mut write: impl FnMut(&mut Self, &T),
    ) {
        let start = (self.expected_ms, self.limit_ms);
        let (mut ends, mut longest) = (Vec::new(), start);
        for track in tracks {
            (self.expected_ms, self.limit_ms) = start;
            write(self, track);
            longest = (
                longest.0.max(self.expected_ms),
                longest.1.max(self.limit_ms),
            );
            if self.next_id() > first_id {
                ends.append(&mut self.pending);
                self.pending.push(Condition::Began(first_id));
            }
        }
        ends.retain(|condition| condition.turn().is_some());
        ends.dedup();
        if !ends.is_empty() {
            self.pending = ends;
        }
        (self.expected_ms, self.limit_ms) = longest;
    }

    pub(crate) fn has_had(&self, kind: Kind) -> bool {
        self.faults.iter().any(|fault| fault.action.kind() == kind)
    }

    pub(crate) fn planned(&mut self, Begun(place): Begun) -> &mut Planned {
        &mut self.faults[place]
    }

    pub(crate) fn next_id(&self) -> u64 {
        self.faults.len() as u64 + 1
    }

    /// Returns aliases for all nodes, the leader first. They are bound when a fault first uses one.
    pub(crate) fn aliases(&self) -> Vec<Name> {
        let label = &self.next_id().to_string();
        let places = 0..self.draws.nodes.len();
        places.map(|place| Alias { place, label }.name()).collect()
    }

    /// Returns the aliases that are bound together with this one, the leader first.
    pub(crate) fn aliases_like(&self, alias: &Name) -> Vec<Name> {
        let Some(Alias { label, .. }) = Alias::parse(alias) else {
            return self.aliases();
        };
        let places = 0..self.draws.nodes.len();
        places.map(|place| Alias { place, label }.name()).collect()
    }

    /// Begins a fault that prefers these nodes.
    pub(crate) fn begin(&mut self, action: Action, first: &[Name]) -> Begun {
        let (id, place) = (self.next_id(), self.faults.len());
        let mut nodes = self.draws.nodes.to_vec();
        self.draws.stream.shuffle(&mut nodes);
        // The waits do not cover a restart, since a scenario's time stands still during a slow one.
        if action.kind().ends_nodes() {
            let restarts = action.fault().prepare(&nodes, None).targets.len() as u64;
            self.expected_ms += restarts * self.staging.start_cost_ms.unwrap_or(0);
        }
        self.open.insert(place, self.limit_ms);
        let after = self.step(Condition::Began(id));
        nodes.retain(|node| !first.contains(node));
        let planned = Planned::new(id, 0, u64::MAX, action, [first, &nodes].concat());
        self.faults.push(Planned { after, ..planned });
        Begun(place)
    }

    /// Adds faults that keep to their own times and conditions, counted from now, and waits for their end.
    pub(crate) fn side_by_side(&mut self, faults: Vec<Planned>) {
        let start = std::mem::take(&mut self.pending);
        let limit_ms = self.liveness_limit_ms();
        for mut fault in faults {
            let at_ms = std::mem::take(&mut fault.at_ms);
            let limited = fault.after.drain(..).map(|condition| match condition {
                Condition::Injected(id) => Condition::Began(id),
                Condition::Healed(id) => Condition::Ended(id),
                Condition::Began(_)
                | Condition::Ended(_)
                | Condition::Time(_)
                | Condition::Within(..) => condition,
                _ => Condition::Within(Box::new(condition), limit_ms),
            });
            let at = (at_ms > 0).then_some(Condition::Time(at_ms));
            fault.after = start.iter().cloned().chain(at).chain(limited).collect();
            fault.targets_get = fault.targets_get.filter(|_| self.staging.steers_clients);
            fault.operations = fault.operations.filter(|_| self.staging.traits.may_idle);
            let waits_ms = fault.after[start.len()..]
                .iter()
                .map(|condition| match condition {
                    Condition::Time(time_ms) => *time_ms,
                    Condition::Within(_, limit_ms) => limit_ms / WAIT_PER_LIMIT,
                    _ => 0,
                });
            let length_ms = if fault.until.is_empty() {
                fault.for_ms
            } else {
                fault.for_ms / 4
            };
            let all_ms = waits_ms.chain([fault.delay_ms, length_ms]);
            self.expected_ms += all_ms
                .map(|time_ms| time_ms.min(u32::MAX.into()))
                .sum::<u64>();
            self.pending.push(Condition::Ended(fault.id));
            self.faults.push(fault);
        }
    }

    /// Puts the steps that follow before everything else, into the first start of the nodes.
    pub(crate) fn begin_first_start(&mut self) {
        self.pending.clear();
    }

    /// Ends the faults of the first start, and waits until the cluster serves.
    pub(crate) fn end_first_start(&mut self) {
        self.end_each(Vec::from_iter(self.open.keys().copied().map(Begun)));
        self.faults
            .iter_mut()
            .for_each(|fault| fault.first_start = true);
        self.settle();
    }

    /// Waits for a moment in the start of a node.
    pub(crate) fn sleep_into_start(&mut self) {
        // The first files are written early, and the definition's figure is an upper bound.
        let most_ms = self.timing.start_ms >> self.number(0..=4);
        let time_ms = self.number(1..=most_ms);
        self.sleep_ms(time_ms);
    }

    /// Lets the next step wait only until the new node of this fault is joining.
    pub(crate) fn await_transition(&mut self, Begun(place): Begun) {
        self.pending = vec![Condition::Joining(self.faults[place].id)];
    }

    /// Lets the next step wait for the rest of that.
    pub(crate) fn await_end(&mut self, Begun(place): Begun) {
        self.pending.push(Condition::Ended(self.faults[place].id));
    }

    /// Lets the nodes behind a partition get only these operations, if the clients can do that.
    pub(crate) fn ask_only(&mut self, Begun(place): Begun, operations: Option<Operations>) {
        self.faults[place].targets_get = operations.filter(|_| self.staging.steers_clients);
    }

    /// Makes these the only operations during a fault, at its first target.
    pub(crate) fn ration(&mut self, Begun(place): Begun, operations: u64) {
        self.faults[place].operations = self.staging.traits.may_idle.then_some(operations);
    }

    /// Lets a fault end after this many election timeouts, if the script has not ended it by then.
    pub(crate) fn end_within(&mut self, Begun(place): Begun, timeouts: f64) {
        self.faults[place].for_ms = self.ms(timeouts);
    }

    pub(crate) fn end(&mut self, Begun(place): Begun) {
        let Some(began_ms) = self.open.remove(&place) else {
            return;
        };
        let id = self.faults[place].id;
        let mut until = self.step(Condition::Ended(id));
        if self.faults[place].for_ms < u64::MAX {
            // It may have ended long ago, which must not cut the waits before this step short.
            self.pending.splice(0..0, until.clone());
        }
        until.retain(|condition| *condition != Condition::Began(id));
        if until.is_empty() {
            until.push(Condition::Time(1));
        }
        let planned = &mut self.faults[place];
        (planned.until, planned.for_ms) = (until, planned.for_ms.min(self.limit_ms - began_ms));
    }

    /// Lets a rule on disks or a failpoint end beside the script's steps: as soon as it has fired, or after this
    /// many election timeouts and a start.
    pub(crate) fn end_when_fired(&mut self, fault: Begun, timeouts: f64) {
        let for_ms = self.disk_ms(timeouts) + self.timing.start_ms;
        let fired = Condition::Fired(self.planned(fault).id);
        self.end_beside(fault, for_ms, vec![fired]);
    }

    /// Lets a fault end beside the script's steps: after this time, or once these conditions are met.
    pub(crate) fn end_beside(&mut self, Begun(place): Begun, for_ms: u64, until: Vec<Condition>) {
        self.open.remove(&place);
        (self.faults[place].for_ms, self.faults[place].until) = (for_ms, until);
    }

    /// Restarts the targets of a fault beside the script's steps, once that has ended and `due` is met.
    pub(crate) fn restart_after(&mut self, Begun(place): Begun, due: Condition) -> Begun {
        let (id, for_ms) = (self.next_id(), self.spread_ms(0.01..=0.3));
        let first = self.faults[place].clone();
        // Any other fault chooses its targets only as it begins.
        let is_one = first.exact && matches!(first.action.fault().aim(), Aim::Nodes(Role::One));
        let target = if is_one { Role::One } else { Role::All };
        self.faults.push(Planned {
            after: vec![Condition::Ended(first.id), due],
            reach: first.reach,
            exact: true,
            ..Planned::new(id, 0, for_ms, Action::Kill(Kill { target }), first.order)
        });
        Begun(self.faults.len() - 1)
    }

    /// Waits until these faults have ended by themselves.
    pub(crate) fn await_ends(&mut self, faults: &[Begun]) {
        for Begun(place) in faults {
            let Planned { id, for_ms, .. } = self.faults[*place];
            let expected_ms = self.ms(4.0) / faults.len() as u64;
            // A restart may not have begun yet.
            let limit_ms = self.ms(AWAY_TIMEOUTS_MAX) + for_ms + STEP_LIMIT_MS;
            self.wait(Condition::Ended(id), expected_ms, limit_ms);
        }
    }

    /// Waits until a rule on disks has fired.
    pub(crate) fn fired(&mut self, Begun(place): Begun) {
        let fired = Condition::Fired(self.faults[place].id);
        self.wait(fired, self.ms(1.0), self.disk_ms(5.0));
    }

    /// Ends every fault in force. Nodes that are away return only once the others have served, since
    /// their return would repair a majority that is stuck. Changes of members end last, since that
    /// takes a cluster that serves.
    pub(crate) fn end_all(&mut self) {
        let action = |place: &usize| &self.faults[*place].action;
        let is_member = |place: &usize| action(place).kind().needs_membership();
        let (members, others): (Vec<_>, Vec<_>) = self.open.keys().copied().partition(is_member);
        let newest_first = others.iter().copied().rev();
        let away = newest_first.filter(|it| members.is_empty() && takes_one_node_out(action(it)));
        let away: Vec<usize> = away.take(self.minority()).collect();
        for place in others.into_iter().filter(|place| !away.contains(place)) {
            self.end(Begun(place));
        }
        if !away.is_empty() {
            self.must_serve();
        }
        for place in away {
            self.end(Begun(place));
        }
        for place in members {
            self.writes(2..=2);
            self.end(Begun(place));
        }
    }

    /// Returns this step's conditions. The next step waits for `done`.
    fn step(&mut self, done: Condition) -> Vec<Condition> {
        self.limit_ms += STEP_LIMIT_MS;
        std::mem::replace(&mut self.pending, vec![done])
    }

    pub(crate) fn has(&self, kind: Kind) -> bool {
        self.kinds.contains_key(&kind)
    }

    /// Returns whether the nodes log this event.
    pub(crate) fn shows(&self, event: Event) -> bool {
        self.staging.events.contains(&event)
    }

    /// Returns how many nodes the cluster can spare.
    pub(crate) fn minority(&self) -> usize {
        self.draws.nodes.len().saturating_sub(1) / 2
    }

    pub(crate) fn one_in(&mut self, count: u64) -> bool {
        self.draws.stream.chance(1, count)
    }

    pub(crate) fn percent(&mut self, percent: u64) -> bool {
        self.draws.stream.chance(percent, 100)
    }

    pub(crate) fn number(&mut self, range: RangeInclusive<u64>) -> u64 {
        self.draws.between(*range.start(), *range.end())
    }

    pub(crate) fn pick<T: Copy, const N: usize>(&mut self, choices: [T; N]) -> T {
        choices[self.draws.stream.below(N as u64) as usize]
    }

    /// One of the run's kinds that passes the test, by weight.
    pub(crate) fn kind(&mut self, test: impl Fn(Kind) -> bool) -> Option<Kind> {
        let kinds = self.kinds.iter().filter(|(kind, _)| test(**kind));
        let cards: Vec<Kind> = kinds.flat_map(cards).collect();
        self.draws.stream.pick(&cards).copied()
    }

    /// A drawn time, given in election timeouts.
    pub(crate) fn time_ms(&mut self, timeouts: RangeInclusive<f64>) -> u64 {
        self.number(self.ms(*timeouts.start())..=self.ms(*timeouts.end()))
            .max(1)
    }

    /// The same, spread logarithmically.
    pub(crate) fn spread_ms(&mut self, timeouts: RangeInclusive<f64>) -> u64 {
        let (least_ms, most_ms) = (self.ms(*timeouts.start()), self.ms(*timeouts.end()));
        self.draws.spread(least_ms, most_ms)
    }

    pub(crate) fn ms(&self, timeouts: f64) -> u64 {
        (timeouts * self.timing.election_ms as f64) as u64
    }

    /// Like `ms`, for work on disks, which is no faster under a short election timeout.
    fn disk_ms(&self, timeouts: f64) -> u64 {
        self.ms(timeouts).max((timeouts * DISK_UNIT_MS_MIN) as u64)
    }

    /// Waits for a number of election timeouts drawn from this range.
    pub(crate) fn sleep(&mut self, timeouts: RangeInclusive<f64>) {
        let time_ms = self.time_ms(timeouts);
        self.sleep_ms(time_ms);
    }

    pub(crate) fn sleep_ms(&mut self, time_ms: u64) {
        self.pending.push(Condition::Time(time_ms));
        self.expected_ms += time_ms;
        self.limit_ms += time_ms;
    }

    pub(crate) fn wait(&mut self, condition: Condition, expected_ms: u64, limit_ms: u64) {
        self.pending
            .push(Condition::Within(Box::new(condition), limit_ms));
        self.expected_ms += expected_ms;
        self.limit_ms += limit_ms;
    }
}

/// Returns whether a fault removes one node entirely, so that it cannot disturb the others.
fn takes_one_node_out(action: &Action) -> bool {
    let is_one = |role| matches!(role, Role::One | Role::Leader | Role::Follower);
    match action {
        Action::Kill(it) => is_one(it.target),
        Action::Pause(it) => is_one(it.target),
        Action::PowerLoss(it) => is_one(it.target),
        Action::Partition(it) => {
            matches!(it.shape, Shape::One | Shape::LeaderAlone)
                && (it.direction, it.flap_period_ms) == (Direction::Both, 0)
                && it.peers != Peers::Clients
        }
        _ => false,
    }
}
