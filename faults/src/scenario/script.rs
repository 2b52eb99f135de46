//! A script: faults begun and ended one after the other, with waits between, written down as an ordinary schedule.
//!
//! Each step waits for the step before it. Each wait has a limit, so every script comes to its end.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::Timing;
use crate::kinds::common::{Draws, cards};
use crate::kinds::{Action, Kind};
use crate::schedule::{Alias, Condition, Planned};
use crate::target::Name;

/// Time for a step itself, such as a change of members. It only keeps `for` from ending a fault early.
const STEP_LIMIT_MS: u64 = 5_000;
/// Time for clients to give up on a node that does not answer.
const CLIENTS_LIMIT_MS: u64 = 1_000;

/// A fault that a script has begun.
#[derive(Debug, Clone, Copy)]
pub(super) struct Begun(usize);

pub(super) struct Script<'a> {
    pub draws: Draws<'a>,
    pub kinds: &'a BTreeMap<Kind, u32>,
    pub faults: Vec<Planned>,
    /// How long the script takes on a cluster that reacts promptly.
    pub expected_ms: u64,
    timing: Timing,
    /// How long it takes at most.
    limit_ms: u64,
    /// What the next step waits for.
    pending: Vec<Condition>,
    /// The faults in force, each with `limit_ms` at its beginning.
    open: BTreeMap<usize, u64>,
}

impl<'a> Script<'a> {
    pub fn new(draws: Draws<'a>, kinds: &'a BTreeMap<Kind, u32>, timing: Timing) -> Self {
        Script {
            draws,
            kinds,
            faults: Vec::new(),
            expected_ms: 0,
            timing,
            limit_ms: 0,
            pending: Vec::new(),
            open: BTreeMap::new(),
        }
    }

    pub fn next_id(&self) -> u64 {
        self.faults.len() as u64 + 1
    }

    /// Returns aliases for all nodes, the leader first. They are bound when a fault first uses one.
    pub fn aliases(&self) -> Vec<Name> {
        let label = &self.next_id().to_string();
        let places = 0..self.draws.nodes.len();
        places.map(|place| Alias { place, label }.name()).collect()
    }

    /// Begins a fault that prefers these nodes.
    pub fn begin(&mut self, action: Action, first: &[Name]) -> Begun {
        let (id, place) = (self.next_id(), self.faults.len());
        let mut nodes = self.draws.nodes.to_vec();
        self.draws.stream.shuffle(&mut nodes);
        self.open.insert(place, self.limit_ms);
        let after = self.step(Condition::Began(id));
        let planned = Planned::new(id, 0, 0, action, [first, &nodes].concat());
        self.faults.push(Planned { after, ..planned });
        Begun(place)
    }

    pub fn end(&mut self, Begun(place): Begun) {
        let Some(began_ms) = self.open.remove(&place) else {
            return;
        };
        let id = self.faults[place].id;
        let mut until = self.step(Condition::Ended(id));
        until.retain(|condition| *condition != Condition::Began(id));
        if until.is_empty() {
            until.push(Condition::Time(1));
        }
        let planned = &mut self.faults[place];
        (planned.until, planned.for_ms) = (until, self.limit_ms - began_ms);
    }

    /// Ends every fault in force. Changes of members end last, since that takes a cluster that serves.
    pub fn end_all(&mut self) {
        let is_member = |place: &usize| self.faults[*place].action.kind().needs_membership();
        let (members, others): (Vec<_>, Vec<_>) = self.open.keys().copied().partition(is_member);
        for place in others {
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

    pub fn has(&self, kind: Kind) -> bool {
        self.kinds.contains_key(&kind)
    }

    pub fn one_in(&mut self, count: u64) -> bool {
        self.draws.stream.chance(1, count)
    }

    pub fn number(&mut self, range: RangeInclusive<u64>) -> u64 {
        self.draws.between(*range.start(), *range.end())
    }

    pub fn pick<T: Copy, const N: usize>(&mut self, choices: [T; N]) -> T {
        choices[self.draws.stream.below(N as u64) as usize]
    }

    /// One of the run's kinds that passes the test, by weight.
    pub fn kind(&mut self, test: impl Fn(Kind) -> bool) -> Option<Kind> {
        let kinds = self.kinds.iter().filter(|(kind, _)| test(**kind));
        let cards: Vec<Kind> = kinds.flat_map(cards).collect();
        self.draws.stream.pick(&cards).copied()
    }

    /// A drawn time, given in election timeouts.
    pub fn time_ms(&mut self, timeouts: RangeInclusive<f64>) -> u64 {
        self.number(self.ms(*timeouts.start())..=self.ms(*timeouts.end()))
            .max(1)
    }

    fn ms(&self, timeouts: f64) -> u64 {
        (timeouts * self.timing.election_ms as f64) as u64
    }

    /// Waits for a number of election timeouts drawn from this range.
    pub fn sleep(&mut self, timeouts: RangeInclusive<f64>) {
        let time_ms = self.time_ms(timeouts);
        self.sleep_ms(time_ms);
    }

    pub fn sleep_ms(&mut self, time_ms: u64) {
        self.pending.push(Condition::Time(time_ms));
        self.expected_ms += time_ms;
        self.limit_ms += time_ms;
    }

    fn wait(&mut self, condition: Condition, expected_ms: u64, limit_ms: u64) {
        self.pending
            .push(Condition::Within(Box::new(condition), limit_ms));
        self.expected_ms += expected_ms;
        self.limit_ms += limit_ms;
    }

    /// Waits for a new leader.
    pub fn elected(&mut self) {
        let limit_ms = self.ms(6.0) + self.timing.start_ms;
        self.wait(Condition::Leaders(1), self.ms(1.5), limit_ms);
    }

    /// Waits until this node leads.
    pub fn leads(&mut self, node: &Name) {
        let limit_ms = self.ms(4.0) + self.timing.start_ms;
        self.wait(Condition::Leads(node.clone()), self.ms(2.0), limit_ms);
    }

    /// Waits for acknowledged writes.
    pub fn writes(&mut self, count: RangeInclusive<u64>) {
        let writes = Condition::Writes(self.number(count));
        self.wait(writes, self.ms(0.4), self.ms(2.0) + CLIENTS_LIMIT_MS);
    }

    /// Waits for enough writes that the nodes take a snapshot.
    pub fn snapshot(&mut self) {
        match self.timing.snapshot_writes {
            Some(count) => self.wait(Condition::Writes(count), self.ms(2.0), self.ms(5.0)),
            None => self.sleep(1.0..=4.0),
        }
    }

    /// Waits until the cluster serves and every node is back.
    pub fn settle(&mut self) {
        self.writes(1..=1);
        let limit_ms = self.ms(4.0) + self.timing.start_ms;
        self.wait(Condition::AllFollow, self.ms(0.5), limit_ms);
        self.writes(1..=3);
    }
}
