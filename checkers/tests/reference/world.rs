//! Runs a cluster under a seeded schedule. Messages are lost, repeated and delayed, and each seed
//! has its own mix of inputs.

use std::collections::BTreeSet;

use crate::mutation::{self, Variant};
use crate::node::Node;
use crate::observer::{Harm, Observer};
use crate::protocol::*;

const STEPS: u64 = 700;
const IN_FLIGHT_MAX: usize = 40;

/// A linear congruential generator. Unoptimised, the project's own would take most of a run's time.
pub(crate) struct Dice(pub u64);

impl Dice {
    pub(crate) fn below(&mut self, bound: usize) -> usize {
        self.0 = self
            .0
            .wrapping_mul(6_364_136_223_846_793_005)
            .wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % bound
    }

    pub(crate) fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())]
    }
}

#[derive(Clone, Copy)]
enum Move {
    Deliver,
    DeliverAny,
    Partition,
    Timeout,
    Replicate,
    Write,
    Read,
    Change,
    Sync,
    Apply,
    Compact,
    Restart,
}

/// A seed takes one of the weights of each move.
const WEIGHTS: [(Move, &[usize]); 12] = [
    (Move::Deliver, &[100, 300]),
    (Move::DeliverAny, &[0, 0, 4, 20]),
    (Move::Partition, &[1, 2, 4]),
    (Move::Timeout, &[1, 2, 6]),
    (Move::Replicate, &[12, 24]),
    (Move::Write, &[2, 8]),
    (Move::Read, &[0, 8]),
    (Move::Change, &[0, 0, 3, 10]),
    (Move::Sync, &[20, 80, 200]),
    (Move::Apply, &[6, 24]),
    (Move::Compact, &[0, 2, 8]),
    (Move::Restart, &[0, 1, 5]),
];

#[derive(Clone)]
pub(crate) struct Line {
    pub step: u64,
    pub node: usize,
    pub event: Event,
}

#[derive(Default)]
pub(crate) struct Run {
    /// They end with the step that did harm.
    pub lines: Vec<Line>,
    pub harm: Option<Harm>,
    /// The steps in which a node did something that its correct twin did not do.
    pub faulty_steps: BTreeSet<u64>,
}

pub(crate) struct World {
    dice: Dice,
    moves: Vec<Move>,
    nodes: Vec<Node>,
    /// Correct nodes that get the same inputs.
    twins: Vec<Node>,
    in_flight: Vec<Message>,
    /// One side of the partition, and the nodes that both sides reach.
    side: Nodes,
    bridges: Nodes,
}

impl World {
    pub(crate) fn new(seed: u64) -> Self {
        let mut dice = Dice(seed);
        let (size, founders) = dice.pick(&[
            (3, 0b111),
            (3, 0b111),
            (3, 0b11),
            (4, 0b111),
            (4, 0b1111),
            (5, 0b11111),
        ]);
        World {
            moves: Vec::from_iter(
                WEIGHTS
                    .iter()
                    .flat_map(|(next, weights)| vec![*next; dice.pick(weights)]),
            ),
            dice,
            nodes: Vec::from_iter((0..size).map(|id| Node::new(id, founders))),
            twins: Vec::new(),
            in_flight: Vec::new(),
            side: 0,
            bridges: 0,
        }
    }

    /// Makes the run tell its faulty steps, which doubles its time.
    pub(crate) fn with_twins(self) -> Self {
        World {
            twins: self.nodes.clone(),
            ..self
        }
    }

    /// Runs a variant, which is correct in the `spared` steps.
    pub(crate) fn run(mut self, variant: Option<Variant>, spared: &[u64]) -> Run {
        let (mut run, mut observer) = (Run::default(), Observer::default());
        (0..self.nodes.len()).for_each(|node| self.record(0, node, &mut run));
        // A mistake that is made every time often stops the cluster before it can do harm.
        let (onset, one_in) = (
            self.dice.pick(&[0, 100, 250]),
            self.dice.pick(&[1, 1, 2, 6]),
        );
        for step in 1..=STEPS {
            let (node, input) = self.next_input();
            let interruptions = match variant.is_some_and(Variant::is_interrupted) {
                true => self.interruptions(node),
                false => Vec::new(),
            };
            if let Some(twin) = self.twins.get_mut(node) {
                twin.step(step, input.clone(), interruptions.clone());
            }
            let is_faulty = self.dice.below(one_in) == 0 && step > onset && !spared.contains(&step);
            let take_step = || self.nodes[node].step(step, input, interruptions);
            match variant.filter(|_| is_faulty) {
                Some(variant) => mutation::with(variant, take_step),
                None => take_step(),
            }
            run.faulty_steps
                .extend(self.has_left_twin(node).then_some(step));
            run.harm = observer.observe(&self.nodes[node], &self.nodes).err();
            self.record(step, node, &mut run);
            if run.harm.is_some() {
                break;
            }
        }
        run
    }

    fn has_left_twin(&mut self, node: usize) -> bool {
        let (Some(twin), node) = (self.twins.get_mut(node), &self.nodes[node]) else {
            return false;
        };
        // The twin takes the same inputs, but after its handler has finished.
        if node.was_interrupted() {
            twin.interrupt();
        }
        if twin.events == node.events && twin.held == node.held {
            return false;
        }
        twin.catch_up_with(node);
        true
    }

    fn record(&mut self, step: u64, node: usize, run: &mut Run) {
        for event in self.nodes[node].events.drain(..) {
            if let Event::Send(message) = &event {
                self.in_flight.push(message.clone());
            }
            run.lines.push(Line { step, node, event });
        }
        while self.in_flight.len() > IN_FLIGHT_MAX {
            self.in_flight.remove(self.dice.below(IN_FLIGHT_MAX));
        }
    }

    fn next_input(&mut self) -> (usize, Input) {
        loop {
            let next = self.dice.pick(&self.moves);
            if let Some(input) = self.try_move(next) {
                return input;
            }
        }
    }

    fn try_move(&mut self, next: Move) -> Option<(usize, Input)> {
        let size = self.nodes.len();
        let any = self.dice.below(size);
        Some(match next {
            Move::Deliver => {
                let newest = self
                    .in_flight
                    .iter()
                    .rposition(|message| message.to == any && self.connects(message.from, any))?;
                (any, Input::Message(self.in_flight.remove(newest)))
            }
            Move::DeliverAny => (any, self.copy_for(any)?),
            Move::Partition => {
                let (leader, random) = (
                    self.likely_leader().unwrap_or(any),
                    self.dice.below(1 << size) as Nodes,
                );
                self.side = self.dice.pick(&[0, random, 1 << leader, 1 << leader]);
                self.bridges = self.dice.pick(&[0, 0, !(1 << leader | 1 << any)]);
                (any != leader).then_some((any, Input::Timeout))?
            }
            Move::Timeout => {
                let is_led = self
                    .nodes
                    .iter()
                    .any(|node| node.role != Role::Follower && self.connects(node.id, any));
                (!is_led || self.dice.below(3) == 0).then_some((any, Input::Timeout))?
            }
            Move::Replicate => {
                let to = self
                    .dice
                    .pick(&[(1 << size) - 1, (1 << size) - 1, 1 << any]);
                let (back, count) = (
                    self.dice.pick(&[0, 1, 1, 2, 3, 5, 99]),
                    self.dice.pick(&[0, 1, 2, 99, 99]),
                );
                (self.likely_leader()?, Input::Replicate { to, back, count })
            }
            Move::Write => (self.likely_leader()?, Input::Write),
            Move::Read => (self.likely_leader()?, Input::Read),
            Move::Change => {
                let toggled = 1 << any | 1 << self.dice.pick(&[any, any, 0]);
                (self.likely_leader()?, Input::Change { toggled })
            }
            Move::Sync => self.nodes[any].wants_sync().then_some((any, Input::Sync))?,
            Move::Apply => {
                let node = &self.nodes[any];
                let is_due = node.role == Role::Leader
                    || node.applied < node.commit
                    || self.dice.below(8) == 0;
                is_due.then_some((any, Input::Apply))?
            }
            Move::Compact => (any, Input::Compact),
            Move::Restart => (
                any,
                Input::Restart {
                    loses_power: self.dice.below(4) > 0,
                },
            ),
        })
    }

    fn connects(&self, one: usize, other: usize) -> bool {
        (self.side >> one ^ self.side >> other) & 1 == 0
            || self.bridges & (1 << one | 1 << other) != 0
    }

    fn likely_leader(&mut self) -> Option<usize> {
        let (size, takes_any) = (self.nodes.len(), self.dice.below(16) == 0);
        let first = self.dice.below(size);
        (first..size)
            .chain(0..first)
            .find(|&node| takes_any || self.nodes[node].role == Role::Leader)
    }

    fn copy_for(&mut self, node: usize) -> Option<Input> {
        let skipped = self.dice.below(self.in_flight.len() + 1);
        let message = self.in_flight[skipped..]
            .iter()
            .find(|message| message.to == node)?;
        Some(Input::Message(message.clone()))
    }

    fn interruptions(&mut self, node: usize) -> Vec<Input> {
        // A later term is what most handlers are least prepared for.
        let floor = self.dice.pick(&[0, self.nodes[node].state.term]);
        let mut newest = self
            .in_flight
            .iter()
            .rev()
            .filter(|message| message.to == node && message.term > floor);
        let count = 1 + self.dice.below(3);
        let inputs = (0..count).filter_map(|_| match self.dice.below(32) {
            0 => Some(Input::Timeout),
            1 => Some(Input::Change { toggled: 1 }),
            2..8 => Some(Input::Sync),
            8..11 => Some(Input::Apply),
            _ => newest
                .nth(self.dice.below(4) / 3)
                .cloned()
                .map(Input::Message),
        });
        inputs.collect()
    }
}
