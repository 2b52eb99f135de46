//! Finds the first constraint that leaves no order of the writes.

use super::Cause;
use super::facts::Call;
use crate::engines::components::each_component;
use crate::groups::Groups;
use crate::limits::{Budget, Exhausted};

const NO_NODE: u32 = u32::MAX;

/// One write must precede another because of two operations of one process.
#[derive(Debug, Clone, Copy)]
pub(super) struct Constraint {
    /// The two writes. They differ, unless the constraint is impossible.
    pub writes: [u32; 2],
    /// The two operations.
    pub calls: [u32; 2],
    /// When the constraint arises.
    pub since: u32,
    /// Whether it leaves no order even on its own.
    pub is_impossible: bool,
    /// Whether it goes back in time. Most cycles are closed by the first such constraint.
    pub goes_back: bool,
}

/// Returns when the constraints first leave no order, and why. If `times` is given, the order must
/// also respect real time. Fails if the budget ends before it is known whether there is an order.
pub(super) fn first_broken(
    mut constraints: Vec<Constraint>,
    times: Option<&[Call]>,
    budget: &Budget,
) -> Result<Option<(u32, Cause)>, Exhausted> {
    constraints.sort_unstable_by_key(|one| (one.since, one.calls[1], one.calls[0]));
    let broken = |one: &Constraint| (one.since, Cause::Pair(one.calls[0], one.calls[1]));
    let possible = constraints.iter().take_while(|one| !one.is_impossible);
    let (possible, rest) = constraints.split_at(possible.count());
    let suspects = on_cycles(possible, times, budget)?;
    if suspects.is_empty() {
        return Ok(rest.first().map(broken));
    }
    // Invariant: the first `open` suspects are acyclic, and the first `closed` have a cycle.
    let (mut open, mut closed) = (0, suspects.len());
    let guess = suspects.iter().position(|one| one.goes_back);
    let mut guesses = guess.into_iter().flat_map(|guess| [guess + 1, guess]);
    while open + 1 < closed {
        let middle = guesses
            .find(|guess| open < *guess && *guess < closed)
            .unwrap_or(open.midpoint(closed));
        match on_cycles(&suspects[..middle], times, budget) {
            Ok(cyclic) if cyclic.is_empty() => open = middle,
            Ok(_) => closed = middle,
            Err(_) => return Ok(Some((u32::MAX, Cause::Unlocated))),
        }
    }
    Ok(Some(broken(&suspects[closed - 1])))
}

/// Returns the constraints that lie on a cycle.
fn on_cycles(
    constraints: &[Constraint],
    times: Option<&[Call]>,
    budget: &Budget,
) -> Result<Vec<Constraint>, Exhausted> {
    // Only the writes that have constraints become nodes, in the order of their numbers.
    let ends = || constraints.iter().flat_map(|one| one.writes);
    let mut nodes = vec![NO_NODE; ends().max().map_or(0, |last| last as usize + 1)];
    ends().for_each(|write| nodes[write as usize] = 0);
    let mut writes = Vec::new();
    for (write, node) in nodes.iter_mut().enumerate().filter(|it| *it.1 != NO_NODE) {
        *node = writes.len() as u32;
        writes.push(write);
    }
    let edge = |one: &Constraint| one.writes.map(|write| nodes[write as usize]);
    let mut edges: Vec<[u32; 2]> = constraints.iter().map(edge).collect();
    let count = match times {
        Some(times) => add_real_time(&mut edges, &writes, times),
        None => writes.len() as u32,
    };
    let targets = Groups::new(count as usize, |add| {
        edges.iter().for_each(|[from, to]| add(*from, *to));
    });
    let successors = |node, all: &mut Vec<u32>| all.extend(targets.get(node));
    // A component is named by one of its nodes.
    let mut components = vec![0; count as usize];
    each_component(count, (0..count).rev(), successors, budget, |members| {
        for member in members {
            components[*member as usize] = members[0];
        }
    })?;
    let is_on_cycle = |one: &Constraint| {
        let [from, to] = edge(one);
        components[from as usize] == components[to as usize]
    };
    Ok(constraints.iter().copied().filter(is_on_cycle).collect())
}

/// Adds the real-time order of the writes through a chain of time nodes, and returns the number of
/// all nodes. Each write precedes the time node of its completion and follows the last time node
/// before its invocation.
fn add_real_time(edges: &mut Vec<[u32; 2]>, writes: &[usize], times: &[Call]) -> u32 {
    let mut moments = Vec::with_capacity(2 * writes.len());
    for (node, write) in (0..).zip(writes) {
        let write = &times[*write];
        moments.extend([(write.begins, false, node), (write.ends, true, node)]);
    }
    moments.sort_unstable();
    let mut now = writes.len() as u32;
    for (_, ends, node) in moments {
        if ends {
            now += 1;
            edges.extend([[now - 1, now], [node, now]]);
        } else {
            edges.push([now, node]);
        }
    }
    now + 1
}
