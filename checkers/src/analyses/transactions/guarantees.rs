//! Decides the models that only constrain which writes a transaction must see: read-atomic, causal,
//! PRAM and the session guarantees (Terry et al., 1994).
//!
//! If *t* must see *v*'s write to a key but read *w*'s value, then *w* wrote after *v*. A list
//! shows whether that is true. For a register the order of writes is unknown, so the guarantee
//! holds if some order satisfies all such pairs, that is, if they are acyclic. Each process may see
//! the writes in its own order. Only read-atomic requires one order for all.

use std::collections::VecDeque;

use rustc_hash::FxHashMap;

use super::Objects;
use super::commit_order::{Derived, of_key};
use super::components::cyclic_components;
use super::cycles::{Link, Search};
use super::graph::{Edge, Graph, Kind, View, previous};
use super::models::{Demand, Guarantee, Level, Order};
use super::parse::{NEVER, Txns};
use crate::limits::{Account, Budget, Exhausted};

/// Maximum number of violations explained.
const SHOWN_MAX: usize = 10;
/// The number of transactions between budget checks.
const BUDGET_CHECK_TXNS: usize = 256;

/// The unambiguous reads and writes of all transactions.
pub(super) struct ReadsFrom {
    /// The reads, sorted by transaction.
    pub reads: Vec<ObservedRead>,
    /// The writers of the values read, or [`NEVER`] for an unknown writer.
    pub found: Vec<u32>,
    pub writes: Vec<Written>,
}

/// A read of other transactions' writes.
#[derive(Debug, Clone, Copy)]
pub(super) struct ObservedRead {
    pub txn: u32,
    pub key: u32,
    /// The range of [`ReadsFrom::found`] that holds the writers of the values read.
    pub found: (usize, usize),
    /// The last writer that the read observed, or [`NEVER`] for the initial value.
    pub source: u32,
    /// The read excludes writes of this rank or higher.
    pub shown: u32,
}

/// A write of a transaction to a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Written {
    pub key: u32,
    pub txn: u32,
    /// Its place in a list; 0 for a register.
    pub rank: u32,
}

/// A write that a transaction must see if it must see this session up to this turn.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Row {
    key: u32,
    session: u32,
    turn: u32,
    txn: u32,
    rank: u32,
}

impl ReadsFrom {
    /// Returns the other transactions whose writes a read observed.
    fn found(&self, read: &ObservedRead) -> impl Iterator<Item = u32> + use<'_> {
        let (begin, end) = read.found;
        let reader = read.txn;
        let found = self.found[begin..end].iter().copied();
        found.filter(move |txn| *txn != NEVER && *txn != reader)
    }

    fn reads(&self, txn: u32) -> &[ObservedRead] {
        of_key(&self.reads, txn, |read| read.txn)
    }

    /// Returns the shortest chain of reads-from and process-order edges from `from` to `to`.
    fn path(&self, previous: &[u32], from: u32, to: u32) -> Vec<Link> {
        let mut next: FxHashMap<u32, Link> = FxHashMap::default();
        let mut left = VecDeque::from([to]);
        while let Some(txn) = left.pop_front() {
            if txn == from {
                break;
            }
            let mut step = |before: u32, kind: Kind, key: u32| {
                let is_new = before != to && !next.contains_key(&before);
                if is_new {
                    let (from, to) = (before, txn);
                    next.insert(
                        before,
                        Link {
                            from,
                            to,
                            kind,
                            key,
                        },
                    );
                    left.push_back(before);
                }
                is_new
            };
            for read in self.reads(txn) {
                for writer in self.found(read) {
                    step(writer, Kind::Wr, read.key);
                }
            }
            let mut before = previous[txn as usize];
            while before != NEVER && step(before, Kind::Process, 0) {
                before = previous[before as usize];
            }
        }
        let mut links = Vec::new();
        let mut at = from;
        while let Some(link) = next.get(&at).filter(|_| at != to) {
            links.push(*link);
            at = link.to;
        }
        links
    }
}

/// A vector clock: the number of transactions of each session that must be visible.
type Clock = FxHashMap<u32, u32>;

/// How far each session has read each key, as an index into [`ReadsFrom::found`].
type Seen = FxHashMap<(u32, u32), usize>;

/// Maps pairs of writers (earlier, later) to the key and the reader that force this order.
type Pairs = FxHashMap<(u32, u32), (u32, u32)>;

/// Evidence that a guarantee is violated.
pub(super) struct Evidence {
    /// The reader, writer and key of each read that missed a required write.
    missed: Vec<(u32, u32, u32)>,
    /// If `missed` is empty, the pairs that form a cycle together with the edges of `order`.
    pairs: Pairs,
    order: Demand,
    components: Vec<Vec<u32>>,
}

/// Checks a guarantee and returns the evidence if it is violated.
pub(super) fn find(
    txns: &Txns<'_>,
    graph: &Graph,
    reads_from: &ReadsFrom,
    objects: Objects,
    guarantee: Guarantee,
    budget: &Budget,
) -> Result<Option<Evidence>, Exhausted> {
    let mut search = Sessions::new(txns, reads_from, objects, guarantee, budget)?;
    search.find_missed_writes(budget)?;
    let order = order(guarantee, objects);
    let missed = std::mem::take(&mut search.missed);
    if !missed.is_empty() {
        return Ok(Some(Evidence {
            missed,
            pairs: Pairs::default(),
            order,
            components: Vec::new(),
        }));
    }
    let mut all = Pairs::default();
    for pairs in search.pairs.values() {
        all.extend(pairs);
    }
    let cyclic = |pairs: &Pairs| {
        let derived = derived(pairs);
        cyclic_components(&View::new(graph, &derived, order), budget)
    };
    // Usually one order satisfies all processes.
    let components = cyclic(&all)?;
    if components.is_empty() {
        return Ok(None);
    }
    if search.pairs.len() < 2 {
        return Ok(Some(Evidence {
            missed,
            pairs: all,
            order,
            components,
        }));
    }
    for pairs in search.pairs.into_values() {
        let components = cyclic(&pairs)?;
        if !components.is_empty() {
            return Ok(Some(Evidence {
                missed,
                pairs,
                order,
                components,
            }));
        }
    }
    Ok(None)
}

fn derived(pairs: &Pairs) -> Derived {
    let mut derived = Derived::default();
    for ((from, to), (key, _)) in pairs {
        let edge = Edge::new(*to, Kind::Ww, *key);
        derived.entry(*from).or_default().push(edge);
    }
    derived
}

impl Evidence {
    /// Converts the evidence into cycles for the report.
    pub fn cycles(&self, txns: &Txns<'_>, graph: &Graph, reads_from: &ReadsFrom) -> Vec<Vec<Link>> {
        let previous = previous(txns);
        let why = |from, to| reads_from.path(&previous, from, to);
        let missed = self.missed.iter().map(|(reader, writer, key)| {
            let mut cycle = why(*writer, *reader);
            cycle.push(Link {
                from: *reader,
                to: *writer,
                kind: Kind::Rw,
                key: *key,
            });
            cycle
        });
        let mut all: Vec<Vec<Link>> = missed.collect();
        let derived = derived(&self.pairs);
        let view = View::new(graph, &derived, self.order);
        let mut search = Search::new(&view);
        for component in self.components.iter().take(SHOWN_MAX) {
            let mut links = Vec::new();
            for link in search.cycle(component) {
                match self.pairs.get(&(link.from, link.to)) {
                    Some((key, reader)) if link.kind == Kind::Ww => {
                        links.extend(why(link.from, *reader));
                        links.extend((*reader != link.to).then_some(Link {
                            from: *reader,
                            to: link.to,
                            kind: Kind::Found,
                            key: *key,
                        }));
                    }
                    _ => links.push(link),
                }
            }
            all.push(links);
        }
        all
    }
}

/// Returns the dependencies that every reader's order of writes must respect. A list shows its own
/// order. A register is assumed to apply each process's writes in process order.
fn order(guarantee: Guarantee, objects: Objects) -> Demand {
    use Guarantee::{Atomic, Causal, MonotonicWrites, Pram, WritesFollowReads};
    let level = match guarantee {
        Atomic | Causal | WritesFollowReads => Level::Committed,
        _ => Level::Uncommitted,
    };
    let order = match (guarantee, objects) {
        (Atomic, _) => Order::Any,
        (MonotonicWrites | Pram | Causal, _) | (_, Objects::Registers) => Order::Process,
        _ => Order::Any,
    };
    Demand::new(level, order)
}

/// The transactions of each process in order, with the writes they must see.
struct Sessions<'s, 'a> {
    txns: &'s Txns<'a>,
    reads_from: &'s ReadsFrom,
    objects: Objects,
    guarantee: Guarantee,
    /// Each transaction's predecessor in its process.
    previous: Vec<u32>,
    /// Each transaction's session and its turn (index) in it. A transaction with an unknown outcome
    /// has no successor.
    places: Vec<(u32, u32)>,
    /// Sorted by key, session and turn.
    rows: Vec<Row>,
    /// The reader, writer and key of each read that missed a required write.
    missed: Vec<(u32, u32, u32)>,
    /// The forced write orders, by process.
    pairs: FxHashMap<u64, Pairs>,
}

impl<'s, 'a> Sessions<'s, 'a> {
    fn new(
        txns: &'s Txns<'a>,
        reads_from: &'s ReadsFrom,
        objects: Objects,
        guarantee: Guarantee,
        budget: &Budget,
    ) -> Result<Self, Exhausted> {
        // For read-atomic, each transaction is its own session.
        let previous = match guarantee {
            Guarantee::Atomic => vec![NEVER; txns.len()],
            _ => previous(txns),
        };
        let mut places: Vec<(u32, u32)> = Vec::with_capacity(txns.len());
        for (txn, before) in (0..).zip(&previous) {
            places.push(match *before {
                before if before != NEVER && txns.get(txn).is_ok() => {
                    let (session, turn) = places[before as usize];
                    (session, turn + 1)
                }
                _ => (txn, 0),
            });
        }
        let mut sessions = Sessions {
            txns,
            reads_from,
            objects,
            guarantee,
            previous,
            places,
            rows: Vec::new(),
            missed: Vec::new(),
            pairs: FxHashMap::default(),
        };
        sessions.rows = sessions.rows(budget)?;
        Ok(sessions)
    }

    /// Returns the writes that seeing a session makes visible. Depending on the guarantee, these
    /// are its own writes or those of the transactions it read from.
    fn rows(&self, budget: &Budget) -> Result<Vec<Row>, Exhausted> {
        let writes = &self.reads_from.writes;
        let row = |written: &Written, by: u32| {
            let (session, turn) = self.places[by as usize];
            Row {
                key: written.key,
                session,
                turn,
                txn: written.txn,
                rank: written.rank,
            }
        };
        let mut rows: Vec<Row> = Vec::new();
        match self.guarantee {
            Guarantee::MonotonicReads | Guarantee::WritesFollowReads => {
                let mut writes = writes.clone();
                writes.sort_unstable_by_key(|written| written.txn);
                let mut seen = Seen::default();
                for (count, read) in self.reads_from.reads.iter().enumerate() {
                    if count % BUDGET_CHECK_TXNS == 0 {
                        budget.check()?;
                    }
                    let (session, _) = self.places[read.txn as usize];
                    for txn in self.new_writers(read, &mut seen, session) {
                        let of_txn = of_key(&writes, txn, |written| written.txn);
                        rows.extend(of_txn.iter().map(|written| row(written, read.txn)));
                    }
                }
            }
            _ => rows.extend(writes.iter().map(|written| row(written, written.txn))),
        }
        rows.sort_unstable();
        // One row per key, turn and writer is enough for a session.
        rows.dedup_by_key(|row| (row.key, row.session, row.turn, row.txn));
        Ok(rows)
    }

    /// Returns the writers that a read observed. A list only grows, so this skips the prefix that
    /// the session has already read.
    fn new_writers(
        &self,
        read: &ObservedRead,
        seen: &mut Seen,
        session: u32,
    ) -> impl Iterator<Item = u32> + use<'s> {
        let (mut begin, end) = read.found;
        if self.objects == Objects::Lists {
            let seen = seen.entry((session, read.key)).or_default();
            begin = begin.max(*seen).min(end);
            *seen = end.max(*seen);
        }
        let found = (begin, end);
        self.reads_from.found(&ObservedRead { found, ..*read })
    }

    /// Finds the required writes that transactions did not observe.
    fn find_missed_writes(&mut self, budget: &Budget) -> Result<(), Exhausted> {
        let mut account = Account::new(budget);
        let mut order: Vec<u32> = (0..self.txns.len() as u32).collect();
        order.sort_unstable_by_key(|txn| self.places[*txn as usize]);
        let (mut clock, mut seen) = (Clock::default(), Seen::default());
        for (count, txn) in order.into_iter().enumerate() {
            if count % BUDGET_CHECK_TXNS == 0 {
                let pairs = self.pairs.values().map(Pairs::len).sum::<usize>();
                account.set(32 * pairs as u64);
                budget.check()?;
            }
            if self.places[txn as usize].1 == 0 {
                clock.clear();
                seen.clear();
            }
            self.advance(txn, &mut clock, &mut seen);
            for read in self.reads_from.reads(txn) {
                self.judge(read, &clock);
            }
            if self.missed.len() >= SHOWN_MAX {
                return Ok(());
            }
        }
        Ok(())
    }

    /// Advances `clock` from the previous transaction of the session to `txn`.
    fn advance(&self, txn: u32, clock: &mut Clock, seen: &mut Seen) {
        let found = || {
            self.reads_from
                .reads(txn)
                .iter()
                .flat_map(|read| self.reads_from.found(read))
        };
        let own = self.previous[txn as usize];
        match self.guarantee {
            Guarantee::OwnReads => {}
            Guarantee::OwnWrites | Guarantee::MonotonicReads => {
                self.see(own, clock);
            }
            Guarantee::Atomic => {
                found().for_each(|other| {
                    self.see(other, clock);
                });
            }
            Guarantee::MonotonicWrites => {
                clock.clear();
                for other in found() {
                    self.see(self.previous[other as usize], clock);
                }
            }
            Guarantee::WritesFollowReads => {
                clock.clear();
                for other in found() {
                    self.see(other, clock);
                    self.see(self.previous[other as usize], clock);
                }
            }
            Guarantee::Pram => {
                self.see(own, clock);
                let reads = self.reads_from.reads(txn).iter();
                for other in reads.flat_map(|read| self.new_writers(read, seen, 0)) {
                    self.see(other, clock);
                    self.see(self.previous[other as usize], clock);
                }
            }
            Guarantee::Causal => {
                let mut left = vec![own];
                for read in self.reads_from.reads(txn) {
                    left.extend(self.new_writers(read, seen, 0));
                }
                while let Some(mut other) = left.pop() {
                    // Follow the reads of each transaction that just became visible.
                    for _ in 0..self.see(other, clock) {
                        for read in self.reads_from.reads(other) {
                            left.extend(self.new_writers(read, seen, 0));
                        }
                        other = self.previous[other as usize];
                        // With an unknown outcome, the predecessor is in another session.
                        left.extend((other != NEVER).then_some(other));
                    }
                }
            }
        }
    }

    /// Adds a transaction and its session predecessors to `clock`. Returns how many are new.
    fn see(&self, txn: u32, clock: &mut Clock) -> u32 {
        if txn == NEVER {
            return 0;
        }
        let (session, turn) = self.places[txn as usize];
        let turns = clock.entry(session).or_default();
        let before = *turns;
        *turns = before.max(turn + 1);
        *turns - before
    }

    fn judge(&mut self, read: &ObservedRead, clock: &Clock) {
        let rows = of_key(&self.rows, read.key, |row| row.key);
        let process = match self.guarantee {
            Guarantee::Atomic => 0,
            _ => self.txns.process(read.txn),
        };
        let pairs = self.pairs.entry(process).or_default();
        if read.source != NEVER {
            let pair = (read.source, read.txn);
            pairs.entry(pair).or_insert((read.key, read.txn));
        }
        // A process's writes to a register stay in order, so checking the last one is enough.
        let rows_max = match (self.objects, self.guarantee) {
            (Objects::Lists, _) => usize::MAX,
            (_, Guarantee::MonotonicReads | Guarantee::WritesFollowReads) => usize::MAX,
            _ => 1,
        };
        for session in rows.chunk_by(|one, other| one.session == other.session) {
            let turns = clock.get(&session[0].session).copied().unwrap_or(0);
            let count = session.partition_point(|row| row.turn < turns);
            let rows = session[..count].iter().rev();
            for row in rows.filter(|row| row.txn != read.txn).take(rows_max) {
                if row.rank >= read.shown {
                    self.missed.push((read.txn, row.txn, read.key));
                    return;
                }
                if self.objects == Objects::Registers && row.txn != read.source {
                    let pair = (row.txn, read.source);
                    pairs.entry(pair).or_insert((read.key, read.txn));
                }
            }
        }
    }
}
