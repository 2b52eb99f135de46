//! Searches for an order of the transactions in which every read finds the last write.
//!
//! The reads of a register do not determine the order of its writes. If *r* read the value of *w*,
//! and *u* also wrote the key, then *u* came before *w* or after *r*. In general, deciding whether
//! some order satisfies all such choices takes a search (Papadimitriou, 1979).
//!
//! The search starts with an order that respects all known dependencies, and looks for writes *u*
//! between *w* and *r*. If *u* must follow *w*, it must also follow *r*. If it must precede *r*, it
//! must also precede *w*. The search adds these dependencies until it reaches a fixed point, and
//! only then assumes one side of a choice. A contradiction refutes the last assumption it depends
//! on. If it depends on none, no order exists. Later assumptions stay, because most concern other
//! parts of the history (Ginsberg, "Dynamic backtracking", 1993). [`TopologicalOrder`] maintains the
//! order as dependencies come and go.
//!
//! Under snapshot isolation a transaction has two places in the order: its start and its commit.
//! Transactions that write the same key must not overlap.

pub(super) mod conflicts;

use super::graph::{Derived, Edge, Node, View};
use super::parse::{NEVER, Txns};
use super::topological_order::{Deps, TopologicalOrder, union};
use super::versions::Open;
use crate::limits::{Budget, Exhausted};
use crate::results::EdgeKind;

/// The result of the search.
pub(super) enum Ordered {
    Yes,
    /// There is no order: the graph has a cycle with these dependencies.
    No(Derived),
}

/// Two dependencies: one of them must hold.
#[derive(Debug, Clone, Copy)]
struct Choice {
    key: u32,
    /// `None` if only the other one is possible.
    one: Option<Dependency>,
    other: Dependency,
}

/// Transaction `from` precedes transaction `to`.
#[derive(Debug, Clone, Copy)]
struct Dependency {
    from: u32,
    to: u32,
    kind: EdgeKind,
}

/// The state of a choice.
enum Chosen {
    /// One dependency holds, or an assumption that excluded both was replaced.
    Settled,
    /// Both are possible.
    Free,
    /// Neither is possible under any assumptions.
    Refuted,
}

/// Searches for an order. The view must not have a cycle.
pub(super) fn find(
    txns: &Txns<'_>,
    view: &View<'_>,
    open: &Open,
    budget: &Budget,
) -> Result<Ordered, Exhausted> {
    let mut search = Search::new(txns, view, open);
    match search.run(budget)? {
        true => Ok(Ordered::Yes),
        false => Ok(Ordered::No(search.derived())),
    }
}

struct Search<'s, 'a> {
    txns: &'s Txns<'a>,
    view: &'s View<'s>,
    open: &'s Open,
    order: TopologicalOrder,
    /// The added dependencies, each with its key.
    added: Vec<(u32, Dependency)>,
    /// The alternative to each assumption, with its key.
    assumed: Vec<(u32, Dependency)>,
    /// Keys to recheck because one of their transactions moved.
    dirty_keys: Vec<u32>,
    is_dirty: Vec<bool>,
    /// Each transaction's 1-based rank among the writers of the current key.
    writer_ranks: Vec<u32>,
}

impl<'s, 'a> Search<'s, 'a> {
    fn new(txns: &'s Txns<'a>, view: &'s View<'s>, open: &'s Open) -> Self {
        let keys = txns.keys().len();
        Search {
            txns,
            view,
            open,
            order: TopologicalOrder::new(txns, view),
            added: Vec::new(),
            assumed: Vec::new(),
            dirty_keys: (0..keys as u32).collect(),
            is_dirty: vec![true; keys],
            writer_ranks: vec![0; txns.len()],
        }
    }

    /// Returns whether an order exists.
    fn run(&mut self, budget: &Budget) -> Result<bool, Exhausted> {
        while !self.dirty_keys.is_empty() {
            let added = self.added.len();
            let mut free = Vec::new();
            // Propagate forced dependencies first. Make assumptions only at a fixed point.
            for key in std::mem::take(&mut self.dirty_keys) {
                self.is_dirty[key as usize] = false;
                budget.check()?;
                for choice in self.conflicts(key) {
                    self.mark_dirty(key);
                    match self.choose(&choice, false, budget)? {
                        Chosen::Settled => {}
                        Chosen::Free => free.push(choice),
                        Chosen::Refuted => return Ok(false),
                    }
                }
            }
            if self.added.len() != added {
                continue;
            }
            // A choice must hold whatever is assumed, so a contradiction does not end the round.
            for choice in &free {
                if let Chosen::Refuted = self.choose(choice, true, budget)? {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    fn mark_dirty(&mut self, key: u32) {
        if !std::mem::replace(&mut self.is_dirty[key as usize], true) {
            self.dirty_keys.push(key);
        }
    }

    /// Returns the choices that the current order violates on `key`: writes between a read and its
    /// source, and overlapping writers under snapshot isolation.
    fn conflicts(&mut self, key: u32) -> Vec<Choice> {
        let (view, order, writer_ranks) = (self.view, &self.order, &mut self.writer_ranks);
        let (writers, reads) = (self.open.writers.get(key), self.open.reads.get(key));
        let mut by_rank: Vec<(u32, u32)> = writers
            .iter()
            .map(|txn| (order.rank(view.commit(*txn)), *txn))
            .collect();
        by_rank.sort_unstable();
        for (writer_rank, (_, txn)) in (1..).zip(&by_rank) {
            writer_ranks[*txn as usize] = writer_rank;
        }
        let ww = |from, to| Dependency {
            from,
            to,
            kind: EdgeKind::Ww,
        };
        let mut choices = Vec::new();
        if view.separates_writers() {
            for pair in by_rank.windows(2) {
                let (one, other) = (pair[0].1, pair[1].1);
                if order.rank(view.begin(other)) < pair[0].0 {
                    choices.push(Choice {
                        key,
                        one: Some(ww(other, one)),
                        other: ww(one, other),
                    });
                }
            }
        }
        for read in reads {
            let begins = order.rank(view.begin(read.txn));
            let seen = by_rank.partition_point(|(rank, _)| *rank < begins);
            let source = match read.source {
                NEVER => 0,
                source => writer_ranks[source as usize] as usize,
            };
            let Some(between) = by_rank.get(source..seen) else {
                continue;
            };
            let ends = [
                between.first(),
                between.last().filter(|_| between.len() > 1),
            ];
            choices.extend(ends.into_iter().flatten().map(|(_, writer)| Choice {
                key,
                one: (read.source != NEVER).then(|| ww(*writer, read.source)),
                other: Dependency {
                    from: read.txn,
                    to: *writer,
                    kind: EdgeKind::Rw,
                },
            }));
        }
        choices
    }

    /// Returns the two nodes that a dependency orders.
    fn nodes(&self, dependency: &Dependency) -> (u32, u32) {
        let Dependency { from, to, kind } = *dependency;
        match kind {
            EdgeKind::Rw => (self.view.begin(from), self.view.commit(to)),
            _ => (
                self.view.commit(from),
                self.view.target(Edge::new(to, kind, 0)),
            ),
        }
    }

    fn choose(
        &mut self,
        choice: &Choice,
        assume: bool,
        budget: &Budget,
    ) -> Result<Chosen, Exhausted> {
        let other = self.nodes(&choice.other);
        let one = choice.one.map(|one| (one, self.nodes(&one)));
        // How far an edge points backwards in the current order, or `None` if it points forwards.
        let distance = |(from, to): (u32, u32)| {
            let (from, to) = (self.order.rank(from), self.order.rank(to));
            from.checked_sub(to)
        };
        let Some(to_other) = distance(other) else {
            return Ok(Chosen::Settled);
        };
        let to_one = one.map(|(_, nodes)| distance(nodes));
        if to_one == Some(None) {
            return Ok(Chosen::Settled);
        }
        let against_other = self.order.path(other.1, other.0, budget)?;
        let against_one = match one {
            Some((_, nodes)) => self.order.path(nodes.1, nodes.0, budget)?,
            None => Some(Deps::new()),
        };
        match (against_one, against_other, choice.one) {
            (Some(deps), Some(others), _) => {
                if !self.backjump(choice.key, choice.other, union(deps, &others), budget)? {
                    return Ok(Chosen::Refuted);
                }
            }
            (Some(deps), None, _) => self.add(choice.key, choice.other, deps),
            (None, Some(deps), Some(one)) => self.add(choice.key, one, deps),
            (None, None, Some(one)) if assume => {
                let (chosen, alternative) = match to_one.flatten() < Some(to_other) {
                    true => (one, choice.other),
                    false => (choice.other, one),
                };
                let number = self.assumed.len() as u32;
                self.assumed.push((choice.key, alternative));
                self.add(choice.key, chosen, vec![number]);
            }
            _ => return Ok(Chosen::Free),
        }
        Ok(Chosen::Settled)
    }

    fn add(&mut self, key: u32, dependency: Dependency, deps: Deps) {
        let (from, to) = self.nodes(&dependency);
        self.order.add(from, to, deps);
        self.added.push((key, dependency));
        for node in self.order.take_moved() {
            if let Node::Begin(txn) | Node::Commit(txn) = self.view.node(node) {
                for step in self.txns.steps(txn) {
                    self.mark_dirty(step.key);
                }
            }
        }
    }

    /// Backjumps after a contradiction, in which `dependency` must hold but cannot. Replaces the
    /// last assumption in `deps` with its alternative. Returns false if no assumption is left.
    fn backjump(
        &mut self,
        mut key: u32,
        mut dependency: Dependency,
        mut deps: Deps,
        budget: &Budget,
    ) -> Result<bool, Exhausted> {
        loop {
            let Some(last) = deps.pop() else {
                self.added.push((key, dependency));
                return Ok(false);
            };
            self.order.retract(last);
            (key, dependency) = self.assumed[last as usize];
            let (from, to) = self.nodes(&dependency);
            // What is learned may rest only on earlier assumptions, or the search might not end.
            let mut against = self.order.path(to, from, budget)?;
            while let Some(&later) = against
                .as_ref()
                .and_then(|it| it.last())
                .filter(|it| **it > last)
            {
                self.order.retract(later);
                against = self.order.path(to, from, budget)?;
            }
            match against {
                Some(others) => deps = union(deps, &others),
                None => {
                    self.add(key, dependency, deps);
                    return Ok(true);
                }
            }
        }
    }

    /// Returns the added dependencies that rest on no assumption.
    fn derived(self) -> Derived {
        let mut derived = Derived::default();
        for (number, (key, dependency)) in self.added.iter().enumerate() {
            if self.order.is_certain(number) {
                let edge = Edge::new(dependency.to, dependency.kind, *key);
                derived.entry(dependency.from).or_default().push(edge);
            }
        }
        derived
    }
}
