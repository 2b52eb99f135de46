//! Walks back from each read to the writers of its key that it must see.

use std::iter::successors;

use super::placement::Placement;
use super::{Facts, Sight, Through};
use crate::analyses::transactions::cycles::Link;
use crate::analyses::transactions::parse::{NEVER, StepKind};
use crate::analyses::transactions::versions::ObservedRead;
use crate::limits::{Budget, Exhausted};
use crate::results::EdgeKind;

/// The rough cost of a bisection, in steps of a scan.
const STEPS_PER_LOOKUP: usize = 4;

/// Gets a read and the writers that must precede its source. Returns whether to go on.
pub(super) type Visit<'v> = dyn FnMut(&Walk<'_>, &ObservedRead, &[u32]) -> bool + 'v;

/// What one *observer* has seen. That is a session if its transactions inherit all that the earlier
/// ones saw, and otherwise a single transaction. It is named by its first transaction.
pub(super) struct Walk<'w> {
    facts: &'w Facts<'w>,
    sight: Sight,
    /// Limits the walk to the writes that matter in this order. Without it, all do.
    placement: Option<&'w Placement<'w>>,
    observer: u32,
    /// Transactions before this position matter to none of the observer's remaining reads.
    horizon: u32,
    /// For each transaction, the last observer that saw it.
    seen_by: Vec<u32>,
    /// The dependencies that made transactions visible, and how many have been followed further.
    links: Vec<Link>,
    followed: usize,
    /// The keys that the observer reads, and each key's place among them or [`NEVER`].
    keys: Vec<u32>,
    places: Vec<u32>,
    /// By place, the source of the last read and the writers seen since. The others precede these.
    writers: Vec<Vec<u32>>,
    is_stopped: bool,
}

impl<'w> Walk<'w> {
    pub(crate) fn new(
        facts: &'w Facts<'w>,
        sight: Sight,
        placement: Option<&'w Placement<'w>>,
    ) -> Self {
        Walk {
            facts,
            sight,
            placement,
            observer: NEVER,
            horizon: 0,
            seen_by: vec![NEVER; facts.txns.len()],
            links: Vec::new(),
            followed: 0,
            keys: Vec::new(),
            places: vec![NEVER; facts.txns.keys().len()],
            writers: Vec::new(),
            is_stopped: false,
        }
    }

    /// Visits each read that must see a writer other than its source.
    pub(crate) fn run(mut self, budget: &Budget, visit: &mut Visit<'_>) -> Result<(), Exhausted> {
        let facts = self.facts;
        if self.sight.through != Through::Sessions || !self.sight.is_transitive {
            for txn in facts.txns.acknowledged() {
                self.observe(&[txn], budget, visit)?;
            }
        }
        if self.sight.through == Through::Sessions {
            let mut last_writers = vec![(NEVER, NEVER); self.places.len()];
            for session in facts.graph.sessions(facts.txns) {
                match self.sight.is_transitive {
                    true => self.observe(&session, budget, visit)?,
                    false => self.visit_own_writes(&session, &mut last_writers, visit),
                }
            }
        }
        Ok(())
    }

    /// Returns the dependencies that lead from a visible transaction to the observer.
    pub(crate) fn path(&self, from: u32) -> Vec<Link> {
        let mut links = self.links.iter().rev().copied();
        let first = links.find(|link| link.from == from);
        successors(first, |last| links.find(|link| link.from == last.to)).collect()
    }

    /// Visits each read with the last writer of its key in its session. `last_writers` has a session
    /// and a transaction for each key.
    fn visit_own_writes(
        &mut self,
        session: &[u32],
        last_writers: &mut [(u32, u32)],
        visit: &mut Visit<'_>,
    ) {
        for &txn in session {
            for read in self.reads(txn) {
                let (of_session, writer) = last_writers[read.key as usize];
                if of_session == session[0]
                    && writer != read.source
                    && self.is_within(writer, self.horizon_of(read))
                {
                    self.is_stopped = self.is_stopped || !visit(self, read, &[writer]);
                }
            }
            for key in self.facts.written.get(txn) {
                last_writers[*key as usize] = (session[0], txn);
            }
        }
    }

    fn observe(
        &mut self,
        txns: &[u32],
        budget: &Budget,
        visit: &mut Visit<'_>,
    ) -> Result<(), Exhausted> {
        if self.is_stopped {
            return Ok(());
        }
        for (txn, horizon) in self.begin(txns).into_iter().rev() {
            budget.check()?;
            self.horizon = horizon;
            self.visit_reads(txn, visit);
        }
        for (key, writers) in self.keys.drain(..).zip(&mut self.writers) {
            self.places[key as usize] = NEVER;
            writers.clear();
        }
        Ok(())
    }

    /// Starts an observer. Returns its transactions that matter with their horizons, last first.
    fn begin(&mut self, txns: &[u32]) -> Vec<(u32, u32)> {
        self.observer = txns[0];
        let (mut suspects, mut earliest) = (Vec::new(), NEVER);
        for &txn in txns.iter().rev() {
            let mut of_txn = NEVER;
            for read in self.reads(txn) {
                let horizon = self.horizon_of(read);
                if horizon != NEVER && self.places[read.key as usize] == NEVER {
                    self.places[read.key as usize] = self.keys.len() as u32;
                    self.keys.push(read.key);
                }
                of_txn = of_txn.min(horizon);
            }
            earliest = earliest.min(of_txn);
            suspects.extend((of_txn != NEVER).then_some((txn, earliest)));
        }
        self.writers
            .resize(self.keys.len().max(self.writers.len()), Vec::new());
        suspects
    }

    fn visit_reads(&mut self, txn: u32, visit: &mut Visit<'_>) {
        self.links.clear();
        self.followed = 0;
        if !self.sight.is_stepwise {
            self.see_dependencies(txn);
        }
        let (steps, mut done) = (self.facts.txns.steps(txn), 0);
        for read in self.reads(txn) {
            if self.sight.is_stepwise {
                self.see_sources(read);
                let earlier = steps[done..read.step as usize].iter();
                let writes = earlier.filter(|step| step.kind == StepKind::Write);
                self.see_overwritten(txn, writes.map(|write| write.key));
                done = read.step as usize;
            }
            while self.sight.is_transitive && self.followed < self.links.len() {
                self.see_dependencies(self.links[self.followed].from);
                self.followed += 1;
            }
            self.visit_read(read, visit);
        }
    }

    fn visit_read(&mut self, read: &ObservedRead, visit: &mut Visit<'_>) {
        let place = self.places[read.key as usize] as usize;
        let Some(mut writers) = self.writers.get_mut(place).map(std::mem::take) else {
            return;
        };
        let horizon = self.horizon_of(read);
        writers.retain(|writer| *writer != read.source && self.is_within(*writer, horizon));
        if !writers.is_empty() && !self.is_stopped {
            self.is_stopped = !visit(self, read, &writers);
        }
        writers.clear();
        writers.extend((read.source != NEVER).then_some(read.source));
        self.writers[place] = writers;
    }

    fn see_dependencies(&mut self, txn: u32) {
        for read in self.reads(txn) {
            self.see_sources(read);
        }
        self.see_overwritten(txn, self.facts.written.get(txn).iter().copied());
        if self.sight.through == Through::Sessions && self.sight.is_transitive {
            let previous = self.facts.graph.previous(txn);
            if previous != NEVER && self.is_within(previous, self.horizon) {
                self.see(Link::new(previous, txn, EdgeKind::Process, 0));
            }
        }
    }

    /// Sees the writer of a register's value, or those of all elements of a list.
    fn see_sources(&mut self, read: &ObservedRead) {
        let found = &self.facts.accesses.found[read.found.0 as usize..read.found.1 as usize];
        for &writer in found
            .iter()
            .rev()
            .filter(|writer| ![NEVER, read.txn].contains(writer))
        {
            if !self.is_within(writer, self.horizon) {
                break;
            }
            self.see(Link::new(writer, read.txn, EdgeKind::Wr, read.key));
        }
    }

    /// Sees what `txn` depends on by writing `keys`.
    fn see_overwritten(&mut self, txn: u32, keys: impl Iterator<Item = u32>) {
        let (Through::Writes | Through::Updates, Some(placement)) =
            (self.sight.through, self.placement)
        else {
            return;
        };
        for key in keys {
            let mut first = self.horizon;
            for writer in placement.writers(key, first, txn).rev() {
                // A visible writer leads to the earlier ones.
                if self.sight.is_transitive && self.seen_by[writer as usize] == self.observer {
                    first = placement.position(writer);
                    break;
                }
                self.see(Link::new(writer, txn, EdgeKind::Ww, key));
            }
            for reader in placement.readers(key, first, txn) {
                self.see(Link::new(reader, txn, EdgeKind::Rw, key));
            }
        }
    }

    fn see(&mut self, link: Link) {
        let txn = link.from;
        if std::mem::replace(&mut self.seen_by[txn as usize], self.observer) == self.observer {
            return;
        }
        self.links.push(link);
        // One transaction may load the whole database, and all others read from it.
        let written = self.facts.written.get(txn);
        if written.len() > self.keys.len() * STEPS_PER_LOOKUP {
            for (key, writers) in self.keys.iter().zip(&mut self.writers) {
                writers.extend(self.facts.wrote(txn, *key).then_some(txn));
            }
            return;
        }
        for key in written {
            if let Some(writers) = self.writers.get_mut(self.places[*key as usize] as usize) {
                writers.push(txn);
            }
        }
    }

    fn reads(&self, txn: u32) -> &'w [ObservedRead] {
        self.facts.accesses.reads.get(txn)
    }

    fn horizon_of(&self, read: &ObservedRead) -> u32 {
        self.placement
            .map_or(0, |placement| placement.horizon(read))
    }

    fn is_within(&self, txn: u32, horizon: u32) -> bool {
        self.placement
            .is_none_or(|placement| placement.position(txn) >= horizon)
    }
}
