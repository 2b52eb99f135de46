//! Maintains a topological order as edges are added and removed (Pearce and Kelly, "A dynamic
//! topological sort algorithm", 2007). A new edge moves only nodes between its endpoints.

use std::ops::RangeInclusive;

use rustc_hash::FxHashMap;

use super::graph::View;
use super::parse::Txns;
use crate::limits::{Budget, Exhausted};

/// Stands for no edge.
const NONE: u32 = u32::MAX;
/// The number of nodes visited between budget checks.
const BUDGET_CHECK_NODES: u32 = 1 << 14;

/// The sorted indexes of the assumptions that an edge or path depends on.
pub(super) type Deps = Vec<u32>;

/// Returns the union of two sets of assumptions.
pub(super) fn union(mut deps: Deps, others: &[u32]) -> Deps {
    if !others.is_empty() {
        deps.extend(others);
        deps.sort_unstable();
        deps.dedup();
    }
    deps
}

#[derive(Debug, Clone, Copy)]
struct Link {
    from: u32,
    to: u32,
    /// The next link with the same source, and the next link with the same target.
    next_out: u32,
    next_in: u32,
    is_retracted: bool,
}

/// An acyclic graph with a topological order of its nodes.
pub(super) struct TopologicalOrder {
    links: Vec<Link>,
    outs: Vec<u32>,
    ins: Vec<u32>,
    /// Each node's position in the order.
    ranks: Vec<u32>,
    /// The number of initial links.
    fixed: usize,
    /// The assumptions behind each added link.
    deps: Vec<Deps>,
    /// The links that depend on each assumption.
    dependents: FxHashMap<u32, Vec<u32>>,
    /// For each node, the last search that reached it and the link it used.
    seen: Vec<(u32, u32)>,
    search: u32,
    visits: u32,
    moved: Vec<u32>,
}

impl TopologicalOrder {
    /// Orders a view as close to real time as its edges allow. Transactions are placed in
    /// completion order, each after its ancestors.
    pub(crate) fn new(txns: &Txns<'_>, view: &View<'_>) -> Self {
        let count = view.len() as usize;
        let mut order = TopologicalOrder {
            links: Vec::new(),
            outs: vec![NONE; count],
            ins: vec![NONE; count],
            ranks: vec![NONE; count],
            fixed: 0,
            deps: Vec::new(),
            dependents: FxHashMap::default(),
            seen: vec![(0, NONE); count],
            search: 0,
            visits: 0,
            moved: Vec::new(),
        };
        let mut successors = Vec::new();
        for node in 0..view.len() {
            view.successors(node, &mut successors);
            for next in successors.drain(..) {
                order.link(node, next);
            }
        }
        order.fixed = order.links.len();
        let mut by_end: Vec<(u32, u32)> = (0..)
            .zip(txns.all())
            .map(|(txn, one)| (one.ended, txn))
            .collect();
        by_end.sort_unstable();
        let mut next_rank = 0;
        let roots = by_end.iter().map(|(_, txn)| view.commit(*txn));
        for root in roots.chain(0..view.len()) {
            order.place(root, &mut next_rank);
        }
        order
    }

    /// Ranks the unranked ancestors of `root`, then `root` itself.
    fn place(&mut self, root: u32, next_rank: &mut u32) {
        if self.ranks[root as usize] != NONE {
            return;
        }
        let mut path = vec![(root, self.ins[root as usize])];
        while let Some((node, link)) = path.last_mut() {
            if let Some(before) = self.links.get(*link as usize) {
                *link = before.next_in;
                let before = before.from;
                if self.ranks[before as usize] == NONE {
                    path.push((before, self.ins[before as usize]));
                }
                continue;
            }
            if self.ranks[*node as usize] == NONE {
                self.ranks[*node as usize] = *next_rank;
                *next_rank += 1;
            }
            path.pop();
        }
    }

    fn link(&mut self, from: u32, to: u32) {
        let number = self.links.len() as u32;
        self.links.push(Link {
            from,
            to,
            next_out: std::mem::replace(&mut self.outs[from as usize], number),
            next_in: std::mem::replace(&mut self.ins[to as usize], number),
            is_retracted: false,
        });
    }

    /// Returns whether an added edge needs no assumption. True for an index past the last edge.
    pub(crate) fn is_certain(&self, number: usize) -> bool {
        self.deps.get(number).is_none_or(Vec::is_empty)
    }

    /// Removes the edges that depend on an assumption. The order is unchanged.
    pub(crate) fn retract(&mut self, assumption: u32) {
        for at in self.dependents.remove(&assumption).unwrap_or_default() {
            self.links[at as usize].is_retracted = true;
        }
    }

    pub(crate) fn ranks(&self) -> &[u32] {
        &self.ranks
    }

    pub(crate) fn rank(&self, node: u32) -> u32 {
        self.ranks[node as usize]
    }

    /// Returns the nodes that moved since the last call.
    pub(crate) fn take_moved(&mut self) -> Vec<u32> {
        std::mem::take(&mut self.moved)
    }

    /// Searches for a path and returns the assumptions it depends on, or `None` if there is none.
    pub(crate) fn path(
        &mut self,
        from: u32,
        to: u32,
        budget: &Budget,
    ) -> Result<Option<Deps>, Exhausted> {
        let last = self.rank(to);
        if self.rank(from) > last {
            return Ok(None);
        }
        self.search += 1;
        self.seen[from as usize] = (self.search, NONE);
        let mut left = vec![from];
        while let Some(node) = left.pop() {
            if node == to {
                return Ok(Some(self.path_deps(from, to)));
            }
            self.count_visit(budget)?;
            let mut at = self.outs[node as usize];
            while let Some(link) = self.links.get(at as usize) {
                let next = link.to as usize;
                if !link.is_retracted
                    && self.seen[next].0 != self.search
                    && self.ranks[next] <= last
                {
                    self.seen[next] = (self.search, at);
                    left.push(link.to);
                }
                at = link.next_out;
            }
        }
        Ok(None)
    }

    fn count_visit(&mut self, budget: &Budget) -> Result<(), Exhausted> {
        self.visits = self.visits.wrapping_add(1);
        match self.visits % BUDGET_CHECK_NODES {
            0 => budget.check(),
            _ => Ok(()),
        }
    }

    /// Returns the assumptions behind the path just found.
    fn path_deps(&self, from: u32, to: u32) -> Deps {
        let (mut deps, mut node) = (Deps::new(), to);
        while node != from {
            let at = self.seen[node as usize].1 as usize;
            if at >= self.fixed {
                deps = union(deps, &self.deps[at - self.fixed]);
            }
            node = self.links[at].from;
        }
        deps
    }

    /// Adds an edge that depends on `deps`. The edge must not close a cycle.
    pub(crate) fn add(&mut self, from: u32, to: u32, deps: Deps) {
        for assumption in &deps {
            let dependents = self.dependents.entry(*assumption).or_default();
            dependents.push(self.links.len() as u32);
        }
        self.link(from, to);
        self.deps.push(deps);
        let (first, last) = (self.rank(to), self.rank(from));
        if last < first {
            return;
        }
        // Reuse the ranks of the affected nodes: ancestors of `from` first, then descendants of
        // `to`. Each group keeps its relative order.
        let mut before = self.reachable(from, true, first..=last);
        let mut after = self.reachable(to, false, first..=last);
        let by_rank =
            |nodes: &mut Vec<u32>| nodes.sort_unstable_by_key(|node| self.ranks[*node as usize]);
        by_rank(&mut before);
        by_rank(&mut after);
        before.append(&mut after);
        let mut ranks: Vec<u32> = before.iter().map(|node| self.rank(*node)).collect();
        ranks.sort_unstable();
        for (node, rank) in before.iter().zip(ranks) {
            self.ranks[*node as usize] = rank;
        }
        self.moved.append(&mut before);
    }

    /// Returns `node` and its descendants (ancestors if `backwards`) that have these `ranks`.
    fn reachable(&mut self, node: u32, backwards: bool, ranks: RangeInclusive<u32>) -> Vec<u32> {
        self.search += 1;
        self.seen[node as usize] = (self.search, NONE);
        let mut found = vec![node];
        let mut next = 0;
        while let Some(node) = found.get(next).copied() {
            next += 1;
            let mut at = if backwards { &self.ins } else { &self.outs }[node as usize];
            while let Some(link) = self.links.get(at as usize) {
                let other;
                (other, at) = match backwards {
                    true => (link.from, link.next_in),
                    false => (link.to, link.next_out),
                };
                let is_new = self.seen[other as usize].0 != self.search;
                if is_new && !link.is_retracted && ranks.contains(&self.rank(other)) {
                    self.seen[other as usize] = (self.search, NONE);
                    found.push(other);
                }
            }
        }
        found
    }
}
