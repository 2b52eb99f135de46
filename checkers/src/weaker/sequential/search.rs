//! Searches for a sequentially consistent order of a register's operations.

use rustc_hash::{FxHashMap, FxHashSet};

use crate::limits::Budget;
use crate::registers::{Access, OPEN};
use crate::weaker::facts::{Call, Facts};

/// Maximum number of search steps.
const STEPS_MAX: u64 = 100_000;
/// Memory limit for visited configurations, in bytes.
const REMEMBERED_BYTES_MAX: usize = 128 << 20;
/// Fixed memory cost of a step.
const STEP_BYTES: usize = 128;
/// Memory cost of a step per process: two copies of its position, and its next move.
const STEP_BYTES_PER_PROCESS: usize = 16;
/// The number of steps between budget checks.
const STEPS_PER_CHECK: u64 = 256;

/// The result of the search.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Found {
    Order,
    /// No order exists.
    None,
    /// The search reached this step limit.
    StepsMax(u64),
    OutOfTime,
}

/// A configuration: each process's position and the register's value.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
struct Node {
    places: Box<[u32]>,
    value: u32,
}

/// A configuration and its untried moves, the most promising last.
struct Frame {
    node: Node,
    moves: Vec<Move>,
}

/// Applies a process's next operation, or omits one with an unknown outcome.
#[derive(Debug, Clone, Copy)]
struct Move {
    process: u32,
    /// The register's value after the move.
    value: u32,
}

/// Searches depth first, preferring updates whose value a process is waiting to read.
pub(super) fn search(facts: &Facts, budget: &Budget) -> Found {
    let step_bytes = STEP_BYTES + STEP_BYTES_PER_PROCESS * facts.processes.len();
    let steps_max = STEPS_MAX.min((REMEMBERED_BYTES_MAX / step_bytes) as u64);
    let mut start = Node {
        places: vec![0; facts.processes.len()].into(),
        value: facts.writes[0].value,
    };
    observe(facts, &mut start);
    if is_done(facts, &start) {
        return Found::Order;
    }
    let mut seen = FxHashSet::from_iter([start.clone()]);
    let mut stack = vec![Frame {
        moves: moves(facts, &start),
        node: start,
    }];
    let mut steps = 0;
    while let Some(frame) = stack.last_mut() {
        let Some(next) = frame.moves.pop() else {
            stack.pop();
            continue;
        };
        steps += 1;
        if steps > steps_max {
            return Found::StepsMax(steps_max);
        }
        if steps % STEPS_PER_CHECK == 0 && budget.check().is_err() {
            return Found::OutOfTime;
        }
        let mut node = frame.node.clone();
        node.places[next.process as usize] += 1;
        node.value = next.value;
        observe(facts, &mut node);
        if is_done(facts, &node) {
            return Found::Order;
        }
        if seen.insert(node.clone()) {
            stack.push(Frame {
                moves: moves(facts, &node),
                node,
            });
        }
    }
    Found::None
}

/// Returns the next operation of a process.
fn head<'f>(facts: &'f Facts, node: &Node, process: usize) -> Option<&'f Call> {
    let number = facts.processes[process].get(node.places[process] as usize)?;
    Some(&facts.calls[*number as usize])
}

/// Returns whether all remaining operations have unknown outcomes and so may be omitted.
fn is_done(facts: &Facts, node: &Node) -> bool {
    let mut processes = facts.processes.iter().zip(&node.places);
    processes.all(|(operations, &place)| {
        let mut left = operations[place as usize..].iter();
        left.all(|&call| !facts.calls[call as usize].is_completed())
    })
}

/// Applies all enabled observations. They change no state, so delaying them cannot help.
fn observe(facts: &Facts, node: &mut Node) {
    for process in 0..node.places.len() {
        while head(facts, node, process).is_some_and(|call| match call.access {
            Access::Read(value) => value == node.value,
            Access::Not(value) => value != node.value,
            Access::Write(_) | Access::Cas(..) => false,
        }) {
            node.places[process] += 1;
        }
    }
}

/// Lists the moves from `node`, best last. Updates rank by the earliest completion of an operation
/// waiting for their value, then by their own completion. Omitting an operation ranks lowest.
fn moves(facts: &Facts, node: &Node) -> Vec<Move> {
    // For each value, the earliest completion among the operations waiting for it.
    let mut waiting: FxHashMap<u32, u32> = FxHashMap::default();
    for process in 0..node.places.len() {
        if let Some(call) = head(facts, node, process)
            && let Access::Read(value) | Access::Cas(value, _) = call.access
        {
            let first = waiting.entry(value).or_insert(call.ends);
            *first = call.ends.min(*first);
        }
    }
    let mut found: Vec<((bool, u32, u32), Move)> = Vec::new();
    for process in 0..node.places.len() {
        let Some(call) = head(facts, node, process) else {
            continue;
        };
        let to = |value| Move {
            process: process as u32,
            value,
        };
        let left = match call.access {
            Access::Write(value) => Some(value),
            Access::Cas(old, new) => (old == node.value).then_some(new),
            Access::Read(_) | Access::Not(_) => None,
        };
        found.extend(left.map(|value| {
            let waits = waiting.get(&value).copied().unwrap_or(OPEN);
            ((false, waits, call.ends), to(value))
        }));
        if !call.is_completed() {
            found.push(((true, OPEN, OPEN), to(node.value)));
        }
    }
    found.sort_by_key(|(urgency, _)| std::cmp::Reverse(*urgency));
    found.into_iter().map(|(_, next)| next).collect()
}
