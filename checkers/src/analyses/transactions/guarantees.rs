//! Decides the models that only constrain which writes a transaction must see: causal, PRAM
//! and the session guarantees (Terry et al., 1994).
//!
//! If *t* must see *v*'s write to a key but read *w*'s value, then *w* wrote after *v*. A list
//! shows whether that is true. For a register the order of writes is unknown, so the guarantee
//! holds if some order satisfies all such pairs, that is, if they are acyclic. Each process may see
//! the writes in its own order.

use std::collections::hash_map::Entry;

use rustc_hash::{FxHashMap, FxHashSet};

use super::cycles::Link;
use super::demands::{Demand, Guarantee, Level, Order};
use super::evidence::{Evidence, Pairs, SHOWN_MAX, cyclic};
use super::graph::Graph;
use super::parse::Objects;
use super::parse::{NEVER, Txn, Txns};
use super::reads_from::ReadsFrom;
use super::versions::{ObservedRead, Written};
use crate::groups::Groups;
use crate::limits::{Account, Budget, Exhausted};
use crate::results::EdgeKind;

/// The number of transactions between budget checks.
const BUDGET_CHECK_TXNS: u32 = 256;
/// The memory for a pair of writers: in its process's table, in the table of all, and as an edge.
const PAIR_BYTES: u64 = 128;

/// A write that a transaction must see if it must see this session up to this turn.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Row {
    key: u32,
    session: u32,
    /// The session of the writer, if its latest write can stand for the others. Otherwise 0.
    lane: u32,
    turn: u32,
    txn: u32,
    rank: u32,
}

/// The rows that were built so far, under the first guarantee of those that share them.
#[derive(Default)]
pub(super) struct Rows(FxHashMap<Guarantee, Groups<Row>>);

/// What a transaction must see.
#[derive(Default)]
struct Past {
    /// A vector clock: the number of transactions of each session that must be visible.
    clock: FxHashMap<u32, u32>,
    /// The sessions whose entries in `clock` have grown, in that order.
    news: Vec<u32>,
    /// The last read of each register, if all that it had to see must be seen from then on.
    last_reads: FxHashMap<u32, LastRead>,
    /// How far each list has been read, as the end of a range of [`ObservedRead::found`].
    seen: FxHashMap<u32, u32>,
    /// Transactions before this position do not matter, and may be left out.
    horizon: u32,
}

/// A read of a register. The writes that it had to see precede its source, and the next read must
/// see that source. So only the source and the writes seen since need a pair.
#[derive(Clone, Copy)]
struct LastRead {
    source: u32,
    turn: u32,
    /// The length of [`Past::news`] at the time.
    news: usize,
}

/// Checks a guarantee and returns the evidence if it is violated.
pub(super) fn find(
    txns: &Txns<'_>,
    graph: &Graph,
    reads_from: &ReadsFrom,
    objects: Objects,
    guarantee: Guarantee,
    Rows(built): &mut Rows,
    budget: &Budget,
) -> Result<Option<Evidence>, Exhausted> {
    let sessions = Sessions::new(txns, graph, reads_from, objects, guarantee);
    let first = match guarantee {
        Guarantee::WritesFollowReads if sessions.has_lanes() => Guarantee::WritesFollowReads,
        Guarantee::MonotonicReads | Guarantee::WritesFollowReads => Guarantee::MonotonicReads,
        _ => Guarantee::OwnReads,
    };
    let rows = match built.entry(first) {
        Entry::Occupied(rows) => rows.into_mut(),
        Entry::Vacant(place) => place.insert(sessions.rows(budget)?),
    };
    let Judged { missed, pairs } = sessions.judge_all(rows, budget)?;
    if !missed.is_empty() {
        return Ok(Some(Evidence::Missed(missed)));
    }
    // The pairs of lists are all dependencies.
    if objects == Objects::Lists && !reads_from.is_cyclic {
        return Ok(None);
    }
    cyclic(graph, reads_from, order(guarantee, objects), pairs, budget)
}

/// Returns the dependencies that every reader's order of writes must respect. A list shows its own
/// order. A register is assumed to apply each process's writes in process order.
fn order(guarantee: Guarantee, objects: Objects) -> Demand {
    use Guarantee::{Causal, MonotonicWrites, Pram, WritesFollowReads};
    let level = match guarantee {
        Causal | WritesFollowReads => Level::Committed,
        _ => Level::Uncommitted,
    };
    let order = match (guarantee, objects) {
        (MonotonicWrites | Pram | Causal, _) | (_, Objects::Registers) => Order::Process,
        _ => Order::Any,
    };
    Demand::new(level, order)
}

/// What the reads have shown.
#[derive(Default)]
struct Judged {
    missed: Vec<Link>,
    /// The forced write orders, by process.
    pairs: FxHashMap<u64, Pairs>,
}

/// The transactions of each process in order.
struct Sessions<'s, 'a> {
    txns: &'s Txns<'a>,
    graph: &'s Graph,
    reads_from: &'s ReadsFrom,
    objects: Objects,
    guarantee: Guarantee,
    /// Each transaction's session, named by its first transaction, and its turn (index) in it.
    places: Vec<(u32, u32)>,
    /// Each transaction's successor in its session, or [`NEVER`].
    next: Vec<u32>,
}

impl<'s, 'a> Sessions<'s, 'a> {
    fn new(
        txns: &'s Txns<'a>,
        graph: &'s Graph,
        reads_from: &'s ReadsFrom,
        objects: Objects,
        guarantee: Guarantee,
    ) -> Self {
        let mut places: Vec<(u32, u32)> = (0..txns.len() as u32).map(|txn| (txn, 0)).collect();
        let mut next = vec![NEVER; txns.len()];
        // A transaction with an unknown outcome is its own session.
        for (txn, Txn { ended, .. }) in (0..).zip(txns.all()) {
            let before = graph.previous(txn);
            if before != NEVER && *ended != NEVER {
                let (session, turn) = places[before as usize];
                places[txn as usize] = (session, turn + 1);
                next[before as usize] = txn;
            }
        }
        Sessions {
            txns,
            graph,
            reads_from,
            objects,
            guarantee,
            places,
            next,
        }
    }

    /// Returns whether rows are grouped by the sessions of their writers. Monotonic reads judge
    /// each row only once, and need no groups.
    fn has_lanes(&self) -> bool {
        self.objects == Objects::Registers && self.guarantee != Guarantee::MonotonicReads
    }

    /// Returns the transactions of each session, or each transaction `alone`.
    fn sessions(&self, alone: bool) -> impl Iterator<Item = impl Iterator<Item = u32> + Clone> {
        let firsts = (0..).zip(&self.places);
        let firsts = firsts.filter(move |(_, (_, turn))| alone || *turn == 0);
        let next =
            move |txn: &u32| Some(self.next[*txn as usize]).filter(|it| !alone && *it != NEVER);
        firsts.map(move |(first, _)| std::iter::successors(Some(first), next))
    }

    /// Returns, by key, the writes that seeing a session makes visible. Depending on the guarantee,
    /// these are its own writes or those of the transactions it read from.
    fn rows(&self, budget: &Budget) -> Result<Groups<Row>, Exhausted> {
        let row = |written: &Written, by: u32| Row {
            key: written.key,
            session: self.places[by as usize].0,
            lane: match self.has_lanes() {
                true => self.places[written.txn as usize].0,
                false => 0,
            },
            turn: self.places[by as usize].1,
            txn: written.txn,
            rank: written.rank,
        };
        let writes = || self.reads_from.suspect_writes();
        let mut rows: Vec<Row> = Vec::new();
        if let Guarantee::MonotonicReads | Guarantee::WritesFollowReads = self.guarantee {
            let writes = Groups::new(self.txns.len(), |add| {
                writes().for_each(|written| add(written.txn, *written));
            });
            let oldest = self.reads_from.oldest_suspects();
            let mut account = Account::new(budget);
            for session in self.sessions(false) {
                let (mut past, mut seen) = (Past::default(), FxHashSet::default());
                for txn in session {
                    if txn % BUDGET_CHECK_TXNS == 0 {
                        budget.check()?;
                    }
                    let position = self.reads_from.position(txn);
                    past.horizon = oldest[position as usize];
                    self.each_new_writer(txn, &mut past, |writer| {
                        // What a session has seen stays visible, so its first read of a writer will do.
                        if !seen.insert(writer) {
                            return;
                        }
                        let missed_later = writes
                            .get(writer)
                            .iter()
                            .filter(|it| position <= it.deadline);
                        rows.extend(missed_later.map(|written| row(written, txn)));
                    });
                    // The rows are copied once more, into their groups.
                    account.set(2 * size_of_val(&rows[..]) as u64);
                }
            }
            budget.check()?;
        } else {
            rows.extend(writes().map(|written| row(written, written.txn)));
        }
        let rows = Groups::by(self.txns.keys().len(), &rows, |row| row.key);
        let mut rows = rows.sorted_by_key(|row| *row);
        // A process's writes to a register stay in order, so its latest stands for the others.
        for key in (0..rows.len()).filter(|_| self.has_lanes()) {
            let is_same = |a: &Row, b: &Row| (a.session, a.lane) == (b.session, b.lane);
            for lane in rows.get_mut(key).chunk_by_mut(is_same) {
                (1..lane.len()).for_each(|at| lane[at].txn = lane[at].txn.max(lane[at - 1].txn));
            }
        }
        Ok(rows)
    }

    /// Calls `each` for the writers that a transaction read from. A list only grows, so this skips
    /// the prefix that `past` has already read.
    fn each_new_writer(&self, txn: u32, past: &mut Past, mut each: impl FnMut(u32)) {
        for read in self.reads_from.reads().get(txn) {
            let (mut begin, end) = read.found;
            if self.objects == Objects::Lists {
                let seen = past.seen.entry(read.key).or_default();
                begin = begin.max(*seen).min(end);
                *seen = end.max(*seen);
            }
            let new = ObservedRead {
                found: (begin, end),
                ..*read
            };
            self.reads_from
                .found(&new, past.horizon)
                .for_each(&mut each);
        }
    }

    /// Compares each read with the writes that it must see.
    fn judge_all(&self, rows: &Groups<Row>, budget: &Budget) -> Result<Judged, Exhausted> {
        use Guarantee::{Causal, MonotonicReads, MonotonicWrites, Pram, WritesFollowReads};
        // Under these guarantees a transaction inherits nothing from its session.
        let is_local = matches!(self.guarantee, MonotonicWrites | WritesFollowReads);
        let mut account = Account::new(budget);
        let mut judged = Judged::default();
        let horizon = |txn: u32| self.reads_from.horizon(txn);
        let inherits = self.objects == Objects::Registers
            && matches!(self.guarantee, MonotonicReads | Pram | Causal);
        for session in self.sessions(is_local) {
            let mut past = Past {
                horizon: session.clone().map(horizon).min().unwrap_or(NEVER),
                ..Past::default()
            };
            for txn in session {
                if txn % BUDGET_CHECK_TXNS == 0 {
                    account.set(
                        PAIR_BYTES * judged.pairs.values().map(Pairs::len).sum::<usize>() as u64,
                    );
                    budget.check()?;
                }
                if past.horizon == NEVER {
                    continue;
                }
                self.advance(txn, &mut past);
                let reads = self.reads_from.reads().get(txn).iter();
                let reads = reads.filter(|read| read.horizon != NEVER);
                for read in reads.clone() {
                    self.judge(read, rows.get(read.key), &past, &mut judged);
                }
                let (turn, news) = (self.places[txn as usize].1, past.news.len());
                for &ObservedRead { key, source, .. } in reads {
                    if inherits && source != NEVER && !self.reads_from.is_cyclic {
                        past.last_reads.insert(key, LastRead { source, turn, news });
                    }
                }
                if judged.missed.len() >= SHOWN_MAX {
                    return Ok(judged);
                }
            }
        }
        Ok(judged)
    }

    /// Advances `past` from the previous transaction of the session to `txn`.
    fn advance(&self, txn: u32, past: &mut Past) {
        let previous = |txn: u32| self.graph.previous(txn);
        let mut found = Vec::new();
        if !matches!(
            self.guarantee,
            Guarantee::OwnWrites | Guarantee::MonotonicReads
        ) {
            self.each_new_writer(txn, past, |writer| found.push(writer));
        }
        let visible = match self.guarantee {
            Guarantee::OwnWrites | Guarantee::MonotonicReads => vec![previous(txn)],
            Guarantee::MonotonicWrites => found.into_iter().map(previous).collect(),
            // With an unknown outcome, a writer's predecessor is in another session.
            Guarantee::WritesFollowReads | Guarantee::Pram => {
                let own = (self.guarantee == Guarantee::Pram).then(|| previous(txn));
                let others = found.into_iter().flat_map(|it| [it, previous(it)]);
                others.chain(own).collect()
            }
            _ => {
                found.push(previous(txn));
                return self.see_causes(found, past);
            }
        };
        for other in visible {
            self.see(other, past);
        }
    }

    /// Adds the transactions in `left` to `past`, and all that may have influenced them.
    fn see_causes(&self, mut left: Vec<u32>, past: &mut Past) {
        while let Some(mut other) = left.pop() {
            let new = self.see(other, past);
            for _ in 0..new {
                if self.reads_from.position(other) < past.horizon {
                    break;
                }
                self.each_new_writer(other, past, |writer| left.push(writer));
                let is_first = self.places[other as usize].1 == 0;
                other = self.graph.previous(other);
                // With an unknown outcome, the predecessor is in another session.
                left.extend(is_first.then_some(other));
            }
        }
    }

    /// Adds a transaction and its session predecessors to `past`. Returns how many are new.
    fn see(&self, txn: u32, past: &mut Past) -> u32 {
        let Some(&(session, turn)) = self.places.get(txn as usize) else {
            return 0;
        };
        let turns = past.clock.entry(session).or_default();
        let before = std::mem::replace(turns, (turn + 1).max(*turns));
        let new = *turns - before;
        past.news.extend((new > 0).then_some(session));
        new
    }

    /// Compares a read with those `rows` of its key that are in its `past`.
    fn judge(&self, read: &ObservedRead, rows: &[Row], past: &Past, judged: &mut Judged) {
        let is_register = self.objects == Objects::Registers;
        let mut force = |earlier: u32, later: u32| {
            let process = self.txns.process(read.txn);
            let pairs = judged.pairs.entry(process).or_default();
            pairs
                .entry((earlier, later))
                .or_insert((read.key, read.txn));
        };
        if read.source != NEVER && (is_register || self.reads_from.is_cyclic) {
            force(read.source, read.txn);
        }
        let last = past.last_reads.get(&read.key);
        let last = last.filter(|_| read.source != NEVER);
        if let Some(last) = last.filter(|last| last.source != read.source) {
            force(last.source, read.source);
        }
        let rows_max = if self.has_lanes() { 1 } else { usize::MAX };
        let first_turn = last.filter(|_| !self.has_lanes()).map_or(0, |it| it.turn);
        for session in of_sessions(rows, &past.news[last.map_or(0, |last| last.news)..]) {
            let Some(&turns) = past.clock.get(&session[0].session) else {
                continue;
            };
            if self.precede_source(read, session[0].session, turns) {
                continue;
            }
            for lane in runs(session, |row| row.lane) {
                let rows = lane[..lane.partition_point(|row| row.turn < turns)].iter();
                let rows = rows.rev().take_while(|row| first_turn <= row.turn);
                for row in rows.filter(|row| row.txn != read.txn).take(rows_max) {
                    if row.rank >= read.shown {
                        let missed = Link::new(read.txn, row.txn, EdgeKind::Rw, read.key);
                        return judged.missed.push(missed);
                    }
                    if is_register && row.txn != read.source {
                        force(row.txn, read.source);
                    }
                }
            }
        }
    }

    /// Returns whether the writes that a session has read in its first `turns` need no pairs,
    /// because dependencies lead from them through that session to the source of a register.
    fn precede_source(&self, read: &ObservedRead, session: u32, turns: u32) -> bool {
        let follows = |txn: u32| {
            let place = self.places.get(txn as usize);
            place.is_some_and(|place| place.0 == session && turns <= place.1 + 1)
        };
        (self.guarantee, self.objects) == (Guarantee::WritesFollowReads, Objects::Registers)
            && read.source != NEVER
            && (follows(read.source) || follows(self.graph.previous(read.source)))
    }
}

/// Splits sorted rows by session, and returns at least those of `sessions`. The time depends on the
/// shorter list: both the rows of a key and a past can have thousands of sessions.
fn of_sessions<'r>(rows: &'r [Row], sessions: &[u32]) -> Vec<&'r [Row]> {
    let by_session = |rows| runs(rows, |row| row.session);
    let all: Vec<&[Row]> = by_session(rows).take(sessions.len() + 1).collect();
    if all.len() <= sessions.len() {
        return all;
    }
    let mut sessions = sessions.to_vec();
    sessions.sort_unstable();
    sessions.dedup();
    let of = |session: u32| {
        let run = by_session(&rows[rows.partition_point(|row| row.session < session)..]).next();
        run.filter(|run| run[0].session == session)
    };
    sessions.into_iter().filter_map(of).collect()
}

/// Splits sorted rows into runs with equal `field`, by bisection.
fn runs(mut rows: &[Row], field: fn(&Row) -> u32) -> impl Iterator<Item = &[Row]> {
    std::iter::from_fn(move || {
        let first = field(rows.first()?);
        rows.split_off(..rows.partition_point(|row| field(row) == first))
    })
}
