//! Finds the first constraint that leaves no order of the writes.
//!
//! This uses `kosaraju_scc`, which keeps its own stack. `tarjan_scc` would recurse as deep as the
//! longest path.

use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};
use rustc_hash::FxHashMap;

use super::answer::Cause;
use super::facts::Call;
use crate::limits::Budget;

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
/// also respect real time.
pub(super) fn first_broken(
    mut constraints: Vec<Constraint>,
    times: Option<&[Call]>,
    budget: &Budget,
) -> Option<(u32, Cause)> {
    constraints.sort_unstable_by_key(|one| (one.since, one.calls[1], one.calls[0]));
    let broken = |one: &Constraint| (one.since, Cause::Pair(one.calls[0], one.calls[1]));
    let possible = constraints.iter().take_while(|one| !one.is_impossible);
    let (possible, rest) = constraints.split_at(possible.count());
    let suspects = on_cycles(possible, times);
    if suspects.is_empty() {
        return rest.first().map(broken);
    }
    // Invariant: the first `open` suspects are acyclic, and the first `closed` have a cycle.
    let (mut open, mut closed) = (0, suspects.len());
    let guess = suspects.iter().position(|one| one.goes_back);
    let mut guesses = guess.into_iter().flat_map(|guess| [guess + 1, guess]);
    while open + 1 < closed {
        if budget.check().is_err() {
            return Some((u32::MAX, Cause::Unlocated));
        }
        let middle = guesses
            .find(|guess| open < *guess && *guess < closed)
            .unwrap_or(open.midpoint(closed));
        match on_cycles(&suspects[..middle], times).is_empty() {
            true => open = middle,
            false => closed = middle,
        }
    }
    Some(broken(&suspects[closed - 1]))
}

/// Returns the constraints that lie on a cycle.
fn on_cycles(constraints: &[Constraint], times: Option<&[Call]>) -> Vec<Constraint> {
    let mut graph: DiGraph<(), ()> = DiGraph::new();
    let mut nodes: FxHashMap<u32, NodeIndex> = FxHashMap::default();
    for constraint in constraints {
        let node = |write| *nodes.entry(write).or_insert_with(|| graph.add_node(()));
        let [from, to] = constraint.writes.map(node);
        graph.add_edge(from, to, ());
    }
    if let Some(times) = times {
        add_real_time(&mut graph, &nodes, times);
    }
    let mut components = vec![0; graph.node_count()];
    for (component, members) in (0_u32..).zip(kosaraju_scc(&graph)) {
        for member in members {
            components[member.index()] = component;
        }
    }
    let component = |write| components[nodes[&write].index()];
    let is_on_cycle = |one: &Constraint| component(one.writes[0]) == component(one.writes[1]);
    constraints.iter().copied().filter(is_on_cycle).collect()
}

/// Adds the real-time order of the writes through a chain of time nodes. Each write precedes the
/// time node of its completion and follows the last time node before its invocation.
fn add_real_time(graph: &mut DiGraph<(), ()>, nodes: &FxHashMap<u32, NodeIndex>, times: &[Call]) {
    let mut moments = Vec::with_capacity(2 * nodes.len());
    for (&write, &node) in nodes {
        let write = &times[write as usize];
        moments.extend([(write.begins, false, node), (write.ends, true, node)]);
    }
    moments.sort_unstable();
    let mut now = graph.add_node(());
    for (_, ends, node) in moments {
        if ends {
            let before = std::mem::replace(&mut now, graph.add_node(()));
            graph.extend_with_edges([(before, now), (node, now)]);
        } else {
            graph.add_edge(now, node, ());
        }
    }
}
