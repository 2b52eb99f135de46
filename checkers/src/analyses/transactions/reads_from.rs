//! The reads-from relation, narrowed to the reads that can violate a guarantee.
//!
//! A transaction must see a write only if a chain of reads and process order leads from the writer
//! to it. So the writer comes first in any topological order of these dependencies. In a list, a
//! read is therefore harmless if all the appends that it missed come later in one such order, and a
//! chain back from a stale read need not be followed past the first append that it missed.
//!
//! A read of a register forces the writes that it must see before its source. A cycle of these
//! constraints has one that leads backward in the order, to the source of a read with a later write
//! before it. So a process need not look back past the first such source.

use std::collections::VecDeque;
use std::collections::hash_map::Entry;

use rustc_hash::FxHashMap;

use super::cycles::Link;
use super::demands::{Demand, Level, Order};
use super::graph::{Derived, Graph, View};
use super::parse::Objects;
use super::parse::{NEVER, Txns};
use super::versions::{Accesses, ObservedRead, Written};
use crate::groups::Groups;
use crate::limits::{Budget, Exhausted};
use crate::results::EdgeKind;

pub(super) struct ReadsFrom {
    accesses: Accesses,
    /// Each transaction's position in a topological order of `ww`, `wr` and process order. The
    /// members of a cycle share one.
    positions: Vec<u32>,
    /// The earliest horizon of each transaction's reads.
    horizons: Vec<u32>,
    /// Whether those dependencies have a cycle.
    pub is_cyclic: bool,
}

impl ReadsFrom {
    pub(crate) fn new(
        accesses: Accesses,
        txns: &Txns<'_>,
        graph: &Graph,
        objects: Objects,
        budget: &Budget,
    ) -> Result<Self, Exhausted> {
        let (none, demand) = (
            Derived::default(),
            Demand::new(Level::Committed, Order::Process),
        );
        let positions = View::new(graph, &none, demand).positions(budget)?;
        // Positions count down to 0, unless some are shared.
        let is_cyclic = !positions.contains(&0);
        let mut reads_from = ReadsFrom {
            accesses,
            positions,
            horizons: Vec::new(),
            is_cyclic,
        };
        match objects {
            Objects::Lists => reads_from.narrow(),
            Objects::Registers if is_cyclic => {}
            Objects::Registers => reads_from.narrow_registers(txns),
        }
        let reads = reads_from.reads();
        let horizon = |txn| reads.get(txn).iter().map(|read| read.horizon).min();
        let horizons = (0..reads.len()).map(|txn| horizon(txn).unwrap_or(NEVER));
        reads_from.horizons = horizons.collect();
        Ok(reads_from)
    }

    /// Sets the horizon of each read and the deadline of each append.
    fn narrow(&mut self) {
        let Accesses { reads, writes, .. } = &mut self.accesses;
        let position = |txn: u32| self.positions[txn as usize];
        for key in 0..writes.len() {
            // Unread appends share the last rank. With this order, positions never decrease.
            let writes = writes.get_mut(key);
            writes.sort_unstable_by_key(|written| (written.rank, position(written.txn)));
            writes.iter_mut().for_each(|written| written.deadline = 0);
        }
        for txn in 0..reads.len() {
            for read in reads.get_mut(txn) {
                let is_on_cycle = read.source != NEVER && position(read.source) == position(txn);
                read.horizon = if is_on_cycle { position(txn) } else { NEVER };
                let writes = writes.get_mut(read.key);
                let shown = writes.partition_point(|written| written.rank < read.shown);
                if let Some(missed) = writes.get_mut(shown)
                    && position(missed.txn) <= position(txn)
                {
                    read.horizon = position(missed.txn);
                    missed.deadline = missed.deadline.max(position(txn));
                }
            }
        }
        // A read that misses an append also misses all later ones.
        for key in 0..writes.len() {
            let mut deadline = 0;
            for written in writes.get_mut(key) {
                deadline = written.deadline.max(deadline);
                written.deadline = deadline;
            }
        }
    }

    /// Sets the horizon of each read to that of its process.
    fn narrow_registers(&mut self, txns: &Txns<'_>) {
        let Accesses { reads, writes, .. } = &mut self.accesses;
        let position = |txn: u32| self.positions[txn as usize];
        for key in 0..writes.len() {
            let writes = writes.get_mut(key);
            writes.sort_unstable_by_key(|written| position(written.txn));
        }
        let mut horizons: FxHashMap<u64, u32> = FxHashMap::default();
        for read in reads.all() {
            let source = (read.source != NEVER).then(|| position(read.source));
            let writes = writes.get(read.key);
            let next = writes.partition_point(|written| Some(position(written.txn)) <= source);
            let next = writes.get(next).map(|written| position(written.txn));
            if let Some(next) = next.filter(|next| *next < position(read.txn)) {
                let horizon = horizons.entry(txns.process(read.txn)).or_insert(NEVER);
                *horizon = source.unwrap_or(next).min(*horizon);
            }
        }
        for txn in 0..reads.len() {
            let horizon = horizons.get(&txns.process(txn)).copied().unwrap_or(NEVER);
            let reads = reads.get_mut(txn).iter_mut();
            reads.for_each(|read| read.horizon = horizon);
        }
    }

    pub(crate) fn position(&self, txn: u32) -> u32 {
        self.positions[txn as usize]
    }

    /// Returns the reads, by transaction.
    pub(crate) fn reads(&self) -> &Groups<ObservedRead> {
        &self.accesses.reads
    }

    pub(crate) fn horizon(&self, txn: u32) -> u32 {
        self.horizons[txn as usize]
    }

    /// Returns the writes that a read may have missed wrongly.
    pub(crate) fn suspect_writes(&self) -> impl Iterator<Item = &Written> {
        let writes = self.accesses.writes.all().iter();
        writes.filter(|written| self.position(written.txn) <= written.deadline)
    }

    /// Returns, for each position, that of the first write which a read from there on may have
    /// missed wrongly.
    pub(crate) fn oldest_suspects(&self) -> Vec<u32> {
        let mut oldest = vec![NEVER; self.positions.len()];
        for written in self.suspect_writes() {
            let last = &mut oldest[(self.positions.len() - 1).min(written.deadline as usize)];
            *last = self.position(written.txn).min(*last);
        }
        for later in (1..oldest.len()).rev() {
            oldest[later - 1] = oldest[later - 1].min(oldest[later]);
        }
        oldest
    }

    /// Returns the other transactions whose writes a read observed, from position `horizon` on.
    pub(crate) fn found(
        &self,
        read: &ObservedRead,
        horizon: u32,
    ) -> impl Iterator<Item = u32> + use<'_> {
        let found = &self.accesses.found[read.found.0 as usize..read.found.1 as usize];
        let is_old = |txn: &u32| *txn != NEVER && self.position(*txn) < horizon;
        let first = match horizon {
            0 => None,
            _ => found.iter().rposition(is_old),
        };
        let reader = read.txn;
        let found = found[first.map_or(0, |old| old + 1)..].iter().copied();
        found.filter(move |txn| *txn != NEVER && *txn != reader)
    }

    /// Returns the shortest chain of reads from `from` to `to`, with process order if `in_sessions`.
    pub(crate) fn path(&self, graph: &Graph, from: u32, to: u32, in_sessions: bool) -> Vec<Link> {
        let horizon = self.position(from);
        let mut next: FxHashMap<u32, Link> = FxHashMap::default();
        let mut left = VecDeque::from([to]);
        while let Some(txn) = left.pop_front().filter(|txn| *txn != from) {
            let mut step = |before: u32, kind: EdgeKind, key: u32| match next.entry(before) {
                Entry::Vacant(entry) if before != to && self.position(before) >= horizon => {
                    entry.insert(Link::new(before, txn, kind, key));
                    left.push_back(before);
                    true
                }
                _ => false,
            };
            for read in self.reads().get(txn) {
                for writer in self.found(read, horizon) {
                    step(writer, EdgeKind::Wr, read.key);
                }
            }
            let mut before = graph.previous(txn);
            while in_sessions && before != NEVER && step(before, EdgeKind::Process, 0) {
                before = graph.previous(before);
            }
        }
        let first = next.get(&from).copied();
        std::iter::successors(first, |link| next.get(&link.to).copied()).collect()
    }
}
