//! Generates seeded histories from closed-loop clients. Each operation has a linearization point
//! within its interval. A history is either valid or has exactly one wrong result.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use histories::{Events, History, Operation, Outcome, Point, Position, Value};
use seeds::{Purpose, Stream};

use crate::objects::Object;
use crate::state::{Answer, Request, State};

const LATENCY_MEAN_NS: u64 = 1_000_000;
/// The client ID of an abandoned operation.
const NO_CLIENT: usize = usize::MAX;

/// The parameters of a generated history.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Load {
    /// The object to simulate.
    pub object: Object,
    /// The number of operations.
    pub operations: usize,
    /// The number of clients.
    pub clients: usize,
    /// How many in a thousand operations are of unknown outcome.
    pub unknown_permille: u64,
    /// The position of the wrong result, in percent of the history.
    pub wrong_percent: Option<u64>,
    /// The seed.
    pub seed: u64,
}

/// A stage of an operation.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Step {
    Begin,
    Effect,
    End,
}

struct Simulation<'a> {
    load: &'a Load,
    chance: Stream,
    agenda: BinaryHeap<Reverse<(u64, Step, usize, usize)>>,
    state: State,
    operations: Vec<Operation>,
    processes: Vec<u64>,
    index: u64,
    /// The operations that took effect, in order.
    log: Vec<usize>,
    /// The first suitable operation from this index on gets the wrong result.
    wrong_from: usize,
}

/// Generates the history, optionally with a log position in each response. Returns `None` if the
/// history is too short to contain the wrong result.
pub(crate) fn simulate(load: &Load, with_positions: bool) -> Option<History> {
    let (operations, log) = operations(load)?;
    let history = History::from_operations(&operations);
    if !with_positions {
        return Some(history);
    }
    let mut positions = vec![Position::default(); history.events.len()];
    for (as_of, number) in (1..).zip(log) {
        if let Some(ended) = operations[number].ended {
            positions[ended.index as usize].as_of = Some(as_of);
        }
    }
    let mut events = Events::new();
    for (event, position) in history.events.iter().zip(positions) {
        events.push_at(event, position);
    }
    Some(History {
        events,
        ..History::default()
    })
}

/// Returns the operations, and the indexes of those that took effect in log order.
fn operations(load: &Load) -> Option<(Vec<Operation>, Vec<usize>)> {
    let wrong_from = load.wrong_percent.map_or(usize::MAX, |percent| {
        load.operations * percent as usize / 100
    });
    let mut simulation = Simulation {
        load,
        chance: Stream::new(load.seed, Purpose::Client, 0),
        agenda: BinaryHeap::new(),
        state: State::new(load.object, load.clients),
        operations: Vec::with_capacity(load.operations),
        processes: (0..load.clients as u64).collect(),
        index: 0,
        log: Vec::new(),
        wrong_from,
    };
    for client in 0..load.clients {
        let time_ns = simulation.chance.exponential(LATENCY_MEAN_NS);
        simulation
            .agenda
            .push(Reverse((time_ns, Step::Begin, client, 0)));
    }
    while let Some(Reverse((time_ns, step, client, number))) = simulation.agenda.pop() {
        match step {
            Step::Begin => simulation.begin(time_ns, client),
            Step::Effect => simulation.apply(time_ns, client, number),
            Step::End => simulation.end(time_ns, client, number),
        }
    }
    if load.wrong_percent.is_some() && simulation.wrong_from != usize::MAX {
        return None;
    }
    for operation in &mut simulation.operations {
        if operation.outcome == Outcome::Info {
            operation.output = Value::Nil;
        }
    }
    Some((simulation.operations, simulation.log))
}

impl Simulation<'_> {
    fn point(&mut self, time_ns: u64) -> Point {
        let index = self.index;
        self.index += 1;
        Point { index, time_ns }
    }

    fn begin(&mut self, time_ns: u64, client: usize) {
        if self.operations.len() == self.load.operations {
            return;
        }
        let number = self.operations.len();
        let corrupt = number >= self.wrong_from;
        let Request { f, key, input } = self.state.draw(client, &mut self.chance, corrupt);
        let invoked = self.point(time_ns);
        self.operations.push(Operation {
            process: self.processes[client],
            f: f.into(),
            key,
            input,
            output: Value::Nil,
            outcome: Outcome::Info,
            invoked,
            ended: None,
            node: None,
            error: None,
            path: Vec::new(),
            line: None,
        });
        let effect_ns = time_ns + 1 + self.chance.exponential(LATENCY_MEAN_NS / 2);
        if self.chance.chance(self.load.unknown_permille, 1_000) {
            // The client abandons the operation. Half of these still take effect later.
            self.processes[client] += self.load.clients as u64;
            if self.chance.chance(1, 2) {
                let late_ns = effect_ns + self.chance.exponential(20 * LATENCY_MEAN_NS);
                self.agenda
                    .push(Reverse((late_ns, Step::Effect, NO_CLIENT, number)));
            }
            self.agenda
                .push(Reverse((effect_ns, Step::Begin, client, 0)));
        } else {
            self.agenda
                .push(Reverse((effect_ns, Step::Effect, client, number)));
        }
    }

    /// An operation takes effect.
    fn apply(&mut self, time_ns: u64, client: usize, number: usize) {
        let corrupt = number >= self.wrong_from && client != NO_CLIENT;
        let operation = &self.operations[number];
        let mut request = Request {
            f: name_of(&operation.f),
            key: operation.key.clone(),
            input: operation.input.clone(),
        };
        let (answer, corrupted) = self.state.apply(client, &mut request, corrupt);
        if corrupted {
            self.wrong_from = usize::MAX;
        }
        match answer {
            // No more releases will be invoked, so waiting clients never get the lock.
            Answer::Waits if self.operations.len() == self.load.operations => return,
            Answer::Waits => {
                let again_ns = time_ns + 1 + self.chance.exponential(LATENCY_MEAN_NS);
                self.agenda
                    .push(Reverse((again_ns, Step::Effect, client, number)));
                return;
            }
            Answer::Done(output) => {
                self.operations[number].input = request.input;
                self.operations[number].output = output;
                self.log.push(number);
            }
        }
        if corrupted || self.load.object == Object::Mutex {
            // Complete blocking lock calls and wrong results immediately. With a delay, a wrong
            // result could become valid, as when an item taken out of turn reaches the front.
            self.end(time_ns, client, number);
        } else if client != NO_CLIENT {
            let end_ns = time_ns + 1 + self.chance.exponential(LATENCY_MEAN_NS / 2);
            self.agenda
                .push(Reverse((end_ns, Step::End, client, number)));
        }
    }

    fn end(&mut self, time_ns: u64, client: usize, number: usize) {
        let ended = self.point(time_ns);
        let operation = &mut self.operations[number];
        operation.outcome = Outcome::Ok;
        operation.ended = Some(ended);
        self.agenda
            .push(Reverse((time_ns + 1, Step::Begin, client, 0)));
    }
}

/// The name of an operation, as [`Request`] has it.
fn name_of(f: &str) -> &'static str {
    const NAMES: [&str; 19] = [
        "read",
        "write",
        "cas",
        "get",
        "put",
        "delete",
        "push",
        "pop",
        "enqueue",
        "dequeue",
        "transfer",
        "append",
        "increment",
        "add",
        "remove",
        "contains",
        "acquire",
        "release",
        "txn",
    ];
    NAMES.into_iter().find(|name| *name == f).unwrap_or("read")
}
