//! Finds the writers that each read of a register must see under causal consistency, by vector clocks.
//!
//! A session's writes are in order, so only its last visible one matters. Even that one needs no pair
//! if the read's source has seen it too. The time is that of the steps times the sessions, whatever
//! the order of the file.

use std::array;

use super::{Facts, Sight, Through};
use crate::analyses::transactions::graph::View;
use crate::analyses::transactions::parse::NEVER;
use crate::analyses::transactions::parse::Objects;
use crate::analyses::transactions::versions::ObservedRead;
use crate::groups::Groups;
use crate::limits::{Budget, Exhausted};

/// With more sessions, most are short, and a walk back from each read is faster.
const SESSIONS_MAX: u32 = 512;
/// Sessions are independent, so a pass takes this many. That bounds the memory.
const PASS_SESSIONS: usize = 64;
/// The number of transactions between budget checks.
const BUDGET_CHECK_TXNS: usize = 4_096;

/// How many transactions of each session of a pass are visible.
type Clock = [u32; PASS_SESSIONS];

/// The place of a transaction in its session.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    session: u32,
    turn: u32,
    txn: u32,
}

pub(super) struct Clocks<'c> {
    facts: &'c Facts<'c>,
    /// By transaction. An aborted one has the session [`NEVER`].
    places: Vec<Place>,
    sessions: u32,
}

impl<'c> Clocks<'c> {
    /// Returns `None` if clocks do not apply, or would be slow.
    pub(crate) fn new(facts: &'c Facts<'c>, sight: Sight) -> Option<Self> {
        let is_causal = sight.through == Through::Sessions && sight.is_transitive;
        if !is_causal || facts.objects != Objects::Registers {
            return None;
        }
        let (mut places, mut sessions) = (Vec::<Place>::new(), 0);
        for (txn, details) in (0..).zip(facts.txns.all()) {
            let (session, turn) = match places.get(facts.graph.previous(txn) as usize) {
                _ if details.is_aborted() => (NEVER, 0),
                Some(previous) if details.ended != NEVER => (previous.session, previous.turn + 1),
                // With an unknown outcome, it precedes nothing of its process.
                _ => {
                    sessions += 1;
                    (sessions - 1, 0)
                }
            };
            places.push(Place { session, turn, txn });
        }
        (sessions <= SESSIONS_MAX).then_some(Clocks {
            facts,
            places,
            sessions,
        })
    }

    /// Visits each read with the writers that must precede its source, and that do not already in
    /// `view`, which has no cycle. Stops when `visit` returns false.
    pub(crate) fn run(
        &self,
        view: &View<'_>,
        budget: &Budget,
        visit: &mut dyn FnMut(&ObservedRead, &[u32]) -> bool,
    ) -> Result<(), Exhausted> {
        let positions = view.positions(budget)?;
        let mut order = self.places.clone();
        order.sort_by_cached_key(|place| positions[place.txn as usize]);
        let mut clocks = vec![[0; PASS_SESSIONS]; order.len()];
        let mut unordered = Vec::new();
        for pass in 0..self.sessions.div_ceil(PASS_SESSIONS as u32) {
            let writers = self.writers(pass);
            for (done, place) in order.iter().enumerate() {
                if done % BUDGET_CHECK_TXNS == 0 {
                    budget.check()?;
                }
                let of = |txn: u32| clocks.get(txn as usize).unwrap_or(&[0; PASS_SESSIONS]);
                let reads = self.facts.accesses.reads.get(place.txn);
                let mut seen = *of(self.facts.graph.previous(place.txn));
                for source in reads.iter().map(|read| of(read.source)) {
                    seen = array::from_fn(|slot| seen[slot].max(source[slot]));
                }
                for read in reads {
                    unordered.clear();
                    last_writers(
                        writers.get(read.key),
                        of(read.source),
                        &seen,
                        &mut unordered,
                    );
                    if !unordered.is_empty() && !visit(read, &unordered) {
                        return Ok(());
                    }
                }
                if place.pass() == pass {
                    seen[place.slot()] = place.turn + 1;
                }
                clocks[place.txn as usize] = seen;
            }
        }
        Ok(())
    }

    /// Returns the sorted writers of each key among the sessions of a pass.
    fn writers(&self, pass: u32) -> Groups<Place> {
        let writers = Groups::new(self.facts.txns.keys().len(), |add| {
            for write in self.facts.accesses.writes.all() {
                let place = self.places[write.txn as usize];
                if place.pass() == pass {
                    add(write.key, place);
                }
            }
        });
        writers.sorted_by_key(|place| *place)
    }
}

impl Place {
    fn pass(&self) -> u32 {
        self.session / PASS_SESSIONS as u32
    }

    fn slot(&self) -> usize {
        self.session as usize % PASS_SESSIONS
    }
}

/// Adds the last writer of each session that the reader has seen, unless its source has too.
fn last_writers(mut writers: &[Place], source: &Clock, reader: &Clock, found: &mut Vec<u32>) {
    let is_new =
        |writer: &&Place| (source[writer.slot()]..reader[writer.slot()]).contains(&writer.turn);
    // For a few writers, a scan is faster than a bisection for each session. Its surplus is harmless.
    if writers.len() <= 4 * PASS_SESSIONS {
        return found.extend(writers.iter().filter(is_new).map(|writer| writer.txn));
    }
    while let Some(first) = writers.first() {
        let (own, rest) =
            writers.split_at(writers.partition_point(|writer| writer.session == first.session));
        let seen = &own[..own.partition_point(|writer| writer.turn < reader[first.slot()])];
        found.extend(seen.last().filter(is_new).map(|writer| writer.txn));
        writers = rest;
    }
}
