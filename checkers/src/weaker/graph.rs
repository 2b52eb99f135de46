//! Detects cycles among ordering constraints.
//!
//! This uses `kosaraju_scc`, which keeps its own stack. `tarjan_scc` would recurse as deep as the
//! longest path.

use petgraph::algo::kosaraju_scc;
use petgraph::graph::{DiGraph, NodeIndex};

use super::facts::Write;
use crate::limits::Budget;
use crate::registers::OPEN;

/// A constraint that `from` precedes `to`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Edge {
    pub from: u32,
    pub to: u32,
}

/// The first edge that closes a cycle.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Closing {
    /// The graph is acyclic.
    Nothing,
    /// The edge with this index. The edges before it are acyclic.
    Edge(usize),
    /// There is a cycle, but the budget ran out before the edge was found.
    Unknown,
}

/// Finds the first edge in `edges` that closes a cycle.
///
/// If `writes` is given, the nodes are those writes and their real-time order counts too. The first
/// edge for which `likely` is true is tried before the binary search.
pub(super) fn first_closing(
    edges: &[Edge],
    writes: Option<&[Write]>,
    likely: impl Fn(usize) -> bool,
    budget: &Budget,
) -> Closing {
    let edges_on_cycles = edges_on_cycles(edges, 0..edges.len(), writes);
    if edges_on_cycles.is_empty() {
        return Closing::Nothing;
    }
    // Invariant: the first `open` edges are acyclic, and the first `closed` edges have a cycle.
    let (mut open, mut closed) = (0, edges_on_cycles.len());
    let guess = edges_on_cycles.iter().position(|&edge| likely(edge));
    let mut guesses = guess.into_iter().flat_map(|guess| [guess + 1, guess]);
    while open + 1 < closed {
        if budget.check().is_err() {
            return Closing::Unknown;
        }
        let middle = guesses
            .find(|guess| open < *guess && *guess < closed)
            .unwrap_or(open.midpoint(closed));
        let first = edges_on_cycles[..middle].iter().copied();
        match self::edges_on_cycles(edges, first, writes).is_empty() {
            true => open = middle,
            false => closed = middle,
        }
    }
    Closing::Edge(edges_on_cycles[closed - 1])
}

/// Builds a graph from the edge indexes in `some` and returns those that lie on a cycle.
fn edges_on_cycles(
    edges: &[Edge],
    some: impl IntoIterator<Item = usize>,
    writes: Option<&[Write]>,
) -> Vec<usize> {
    let some: Vec<usize> = some.into_iter().collect();
    let mut graph: DiGraph<(), ()> = DiGraph::with_capacity(some.len(), 2 * some.len());
    let mut nodes = Nodes::new(some.iter().map(|&number| edges[number]));
    for &number in &some {
        let Edge { from, to } = edges[number];
        let [from, to] = [from, to].map(|id| nodes.node(id, &mut graph));
        graph.add_edge(from, to, ());
    }
    if let Some(writes) = writes {
        add_real_time(&mut graph, nodes.ids, writes);
    }
    let mut component = vec![0_u32; graph.node_count()];
    let mut sizes = Vec::new();
    for members in kosaraju_scc(&graph) {
        for member in &members {
            component[member.index()] = sizes.len() as u32;
        }
        sizes.push(members.len());
    }
    some.into_iter()
        .filter(|&number| {
            let Edge { from, to } = edges[number];
            let [from, to] = [from, to].map(|id| component[nodes.places[id as usize]]);
            from == to && sizes[from as usize] > 1
        })
        .collect()
}

/// Maps the ids used in edges to graph nodes, in insertion order.
struct Nodes {
    ids: Vec<u32>,
    /// Each id's index in `ids`, or `usize::MAX` if it has no node.
    places: Vec<usize>,
}

impl Nodes {
    fn new(edges: impl Iterator<Item = Edge>) -> Self {
        let last = edges.map(|edge| edge.from.max(edge.to)).max();
        let count = last.map_or(0, |last| last as usize + 1);
        Nodes {
            ids: Vec::new(),
            places: vec![usize::MAX; count],
        }
    }

    /// Returns the node for an id, creating it if necessary.
    fn node(&mut self, id: u32, graph: &mut DiGraph<(), ()>) -> NodeIndex {
        let place = &mut self.places[id as usize];
        if *place == usize::MAX {
            *place = graph.add_node(()).index();
            self.ids.push(id);
        }
        NodeIndex::new(*place)
    }
}

/// Adds the real-time order of the writes through a chain of time nodes. Each write precedes the
/// time node after its completion and follows the time node before its invocation.
fn add_real_time(graph: &mut DiGraph<(), ()>, ids: Vec<u32>, writes: &[Write]) {
    let mut stamped: Vec<(u32, bool, NodeIndex)> = Vec::new();
    for (place, number) in ids.into_iter().enumerate() {
        let (write, node) = (writes[number as usize], NodeIndex::new(place));
        stamped.push((write.begins, false, node));
        if write.ends != OPEN {
            stamped.push((write.ends, true, node));
        }
    }
    stamped.sort_unstable();
    let mut moment: Option<NodeIndex> = None;
    // Whether no write has begun since the last time node.
    let mut is_fresh = false;
    for (_, ends, node) in stamped {
        if !ends {
            is_fresh = false;
            if let Some(moment) = moment {
                graph.add_edge(moment, node, ());
            }
            continue;
        }
        if !is_fresh {
            let next = graph.add_node(());
            if let Some(before) = moment {
                graph.add_edge(before, next, ());
            }
            (moment, is_fresh) = (Some(next), true);
        }
        if let Some(moment) = moment {
            graph.add_edge(node, moment, ());
        }
    }
}
