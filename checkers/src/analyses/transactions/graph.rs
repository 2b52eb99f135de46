//! The dependencies between transactions, and the view that a consistency model has of them.

use rustc_hash::FxHashMap;

use super::demands::{Demand, Level, Order};
use super::parse::{NEVER, Txns};
use crate::engines::components::each_component;
use crate::groups::{Groups, grouped};
use crate::limits::{Budget, Exhausted};
use crate::results::EdgeKind;

/// An outgoing dependency, with its kind and key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Edge {
    pub to: u32,
    label: u32,
}

const KIND_BITS: u32 = 2;
/// The kinds that are stored as edges.
const KINDS: [EdgeKind; 4] = [EdgeKind::Ww, EdgeKind::Wr, EdgeKind::Rw, EdgeKind::Process];

impl Edge {
    pub(crate) fn new(to: u32, kind: EdgeKind, key: u32) -> Self {
        Edge {
            to,
            label: key << KIND_BITS | kind as u32,
        }
    }

    pub(crate) fn kind(self) -> EdgeKind {
        KINDS[(self.label & 3) as usize]
    }

    pub(crate) fn key(self) -> u32 {
        self.label >> KIND_BITS
    }
}

/// Derived dependencies, keyed by source transaction.
pub(super) type Derived = FxHashMap<u32, Vec<Edge>>;

/// The dependencies of all transactions.
///
/// If many transactions read one version and many overwrote it, a *hub* node between them keeps the
/// number of edges linear. Hubs are numbered after the transactions.
///
/// Real time needs no edges: transactions are sorted by invocation, so each precedes a suffix of
/// them.
#[derive(Debug)]
pub(super) struct Graph {
    txns: u32,
    hubs: u32,
    edges: Groups<Edge>,
    previous: Vec<u32>,
    /// For each transaction, the first one that began after it completed, or `txns` if none did.
    later: Vec<u32>,
}

impl Graph {
    /// Builds a graph from the edges that `each` emits. Calls `each` twice.
    pub(crate) fn new(
        txns: &Txns<'_>,
        hubs: u32,
        each: impl Fn(&mut dyn FnMut(u32, Edge)),
    ) -> Self {
        let previous = previous(txns);
        let edges = Groups::new(txns.len() + hubs as usize, |add| {
            each(&mut |from, edge| {
                if from != edge.to {
                    add(from, edge);
                }
            });
            for (txn, previous) in (0..).zip(&previous).filter(|(_, other)| **other != NEVER) {
                add(*previous, Edge::new(txn, EdgeKind::Process, 0));
            }
        });
        Graph {
            txns: txns.len() as u32,
            hubs,
            edges,
            previous,
            later: later(txns),
        }
    }

    /// Returns a transaction's last completed predecessor in its process, or [`NEVER`].
    pub(crate) fn previous(&self, txn: u32) -> u32 {
        self.previous[txn as usize]
    }

    /// Returns the acknowledged transactions of each session, in order.
    pub(crate) fn sessions(&self, txns: &Txns<'_>) -> Vec<Vec<u32>> {
        let mut firsts = Vec::from_iter(0..self.txns);
        grouped(txns.acknowledged().map(|txn| {
            if self.previous(txn) != NEVER && txns.get(txn).ended != NEVER {
                firsts[txn as usize] = firsts[self.previous(txn) as usize];
            }
            (firsts[txn as usize], txn)
        }))
    }
}

/// Returns, for each transaction, the first one that began after it completed.
fn later(txns: &Txns<'_>) -> Vec<u32> {
    let all = txns.all();
    let of = |(number, txn): (usize, &super::parse::Txn)| {
        if txn.ended == NEVER || txn.is_aborted() {
            return all.len() as u32;
        }
        // The answer is nearby, so use exponential search.
        let (mut low, mut step) = (number + 1, 1);
        while low + step <= all.len() && all[low + step - 1].began <= txn.ended {
            low += step;
            step *= 2;
        }
        let high = (low + step).min(all.len());
        let more = all[low..high].partition_point(|other| other.began <= txn.ended);
        (low + more) as u32
    };
    all.iter().enumerate().map(of).collect()
}

/// A transaction with an unknown outcome precedes nothing, since it may take effect arbitrarily late.
fn previous(txns: &Txns<'_>) -> Vec<u32> {
    let mut last: FxHashMap<u64, u32> = FxHashMap::default();
    let of = |(number, txn): (u32, &super::parse::Txn)| {
        if txn.is_aborted() {
            return NEVER;
        }
        let process = txns.process(number);
        let previous = match txn.ended {
            NEVER => last.get(&process).copied(),
            _ => last.insert(process, number),
        };
        let previous = previous.filter(|other| txns.get(*other).ended < txn.began);
        previous.unwrap_or(NEVER)
    };
    (0..).zip(txns.all()).map(of).collect()
}

/// The dependencies that count for a consistency model. A cycle among them violates the model.
///
/// Under snapshot isolation a transaction has two nodes: it reads at its start and writes at its
/// commit. `ww` and `wr` lead from a commit to a start, and `rw` from a start to a commit. This
/// excludes cycles with two adjacent `rw` edges, which snapshot isolation allows. Under `prefix`,
/// `ww` leads from a commit to a commit. Other models use one node per transaction.
#[derive(Debug, Clone, Copy)]
pub(super) struct View<'g> {
    graph: &'g Graph,
    /// Derived dependencies, by transaction.
    derived: &'g Derived,
    demand: Demand,
}

/// The meaning of a node number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Node {
    /// The transaction, or its beginning.
    Begin(u32),
    Commit(u32),
    Hub(u32),
    /// The instant just before this transaction began.
    Time(u32),
}

impl<'g> View<'g> {
    pub(crate) fn new(graph: &'g Graph, derived: &'g Derived, demand: Demand) -> Self {
        View {
            graph,
            derived,
            demand,
        }
    }

    /// Returns whether transactions have separate start and commit nodes.
    pub(crate) fn is_split(&self) -> bool {
        matches!(self.demand.level, Level::Prefix | Level::Snapshot)
    }

    /// Returns whether a transaction must start after the commit of one that it overwrites.
    pub(crate) fn separates_writers(&self) -> bool {
        self.demand.level == Level::Snapshot
    }

    /// Returns the number of nodes. They are numbered from 0.
    pub(crate) fn len(&self) -> u32 {
        match self.is_split() {
            true => self.commits() + self.graph.txns,
            false => self.commits(),
        }
    }

    /// Returns the number of transactions. Their start nodes come first.
    fn txns(&self) -> u32 {
        self.graph.txns
    }

    fn times(&self) -> u32 {
        self.graph.txns + self.graph.hubs
    }

    fn commits(&self) -> u32 {
        match self.demand.order {
            Order::Realtime => self.times() + self.graph.txns,
            _ => self.times(),
        }
    }

    pub(crate) fn begin(&self, txn: u32) -> u32 {
        txn
    }

    pub(crate) fn commit(&self, txn: u32) -> u32 {
        match self.is_split() {
            true => self.commits() + txn,
            false => txn,
        }
    }

    pub(crate) fn node(&self, node: u32) -> Node {
        let graph = self.graph;
        match node {
            _ if node < graph.txns => Node::Begin(node),
            _ if node < self.times() => Node::Hub(node),
            _ if node < self.commits() => Node::Time(node - self.times()),
            _ => Node::Commit(node - self.commits()),
        }
    }

    /// Returns whether the view includes this kind of edge from a start node, a commit node, or both.
    fn counts(&self, kind: EdgeKind, begins: bool, commits: bool) -> bool {
        let Demand { level, order, .. } = self.demand;
        match kind {
            EdgeKind::Ww => commits,
            EdgeKind::Wr => commits && level >= Level::Committed,
            EdgeKind::Rw => begins && level >= Level::Prefix,
            EdgeKind::Process | EdgeKind::Realtime | EdgeKind::Found => {
                commits && order == Order::Process
            }
        }
    }

    fn derived(&self, from: u32) -> &'g [Edge] {
        match self.derived.is_empty() {
            true => &[],
            false => self.derived.get(&from).map_or(&[], Vec::as_slice),
        }
    }

    /// Returns the outgoing dependencies of a transaction.
    pub(crate) fn dependencies(&self, from: u32) -> impl Iterator<Item = Edge> + use<'g> {
        let edges = self.graph.edges.get(from).iter().chain(self.derived(from));
        let view = *self;
        edges
            .copied()
            .filter(move |edge| view.counts(edge.kind(), true, true))
    }

    /// Returns the node that an edge leads to.
    pub(crate) fn target(&self, edge: Edge) -> u32 {
        match edge.kind() {
            EdgeKind::Rw if edge.to < self.graph.txns => self.commit(edge.to),
            EdgeKind::Ww if !self.separates_writers() => self.commit(edge.to),
            _ => edge.to,
        }
    }

    /// Appends the successors of `node` to a list.
    #[inline]
    pub(crate) fn successors(&self, node: u32, all: &mut Vec<u32>) {
        let graph = self.graph;
        let txn = match self.node(node) {
            Node::Time(txn) => {
                all.push(txn);
                return all.extend((txn + 1 < graph.txns).then_some(node + 1));
            }
            Node::Begin(from) | Node::Hub(from) | Node::Commit(from) => from,
        };
        let (begins, commits) = match self.is_split() {
            true => (node == txn, node != txn),
            false => (true, true),
        };
        let counts = KINDS.map(|kind| self.counts(kind, begins, commits));
        for edges in [graph.edges.get(txn), self.derived(txn)] {
            let edges = edges.iter().filter(|edge| counts[edge.kind() as usize]);
            edges.for_each(|edge| all.push(self.target(*edge)));
        }
        match graph.later.get(txn as usize) {
            Some(_) if !commits => all.push(self.commit(txn)),
            Some(&later) if self.demand.order == Order::Realtime && later < graph.txns => {
                all.push(self.times() + later);
            }
            _ => {}
        }
    }

    /// Returns the components with more than one node. Each contains a cycle.
    pub(crate) fn cyclic_components(&self, budget: &Budget) -> Result<Vec<Vec<u32>>, Exhausted> {
        let mut cyclic = Vec::new();
        self.each_component(budget, |nodes| {
            cyclic.extend((nodes.len() > 1).then(|| nodes.to_vec()));
        })?;
        Ok(cyclic)
    }

    /// Returns a position for each node that never decreases along an edge. The nodes of a
    /// component share one. The last position is the number of nodes minus one.
    pub(crate) fn positions(&self, budget: &Budget) -> Result<Vec<u32>, Exhausted> {
        let mut positions = vec![0; self.len() as usize];
        let mut position = self.len();
        self.each_component(budget, |nodes| {
            position -= 1;
            for node in nodes {
                positions[*node as usize] = position;
            }
        })?;
        Ok(positions)
    }

    fn each_component(&self, budget: &Budget, each: impl FnMut(&[u32])) -> Result<(), Exhausted> {
        // Most edges lead to later transactions. Starting from the last keeps each search short,
        // and its memory accesses close together.
        let roots = (0..self.txns()).rev().chain(self.txns()..self.len());
        let successors = |node, all: &mut Vec<u32>| self.successors(node, all);
        each_component(self.len(), roots, successors, budget, each)
    }
}
