//! Registers that transactions overwrite. A read identifies the writer of its value, but not the
//! order of other writes.

use histories::Packed;

use super::graph::Edge;
use super::initial::Initial;
use super::parse::{NEVER, Step, StepKind, Txns};
use super::report::Report;
use super::versions::{Accesses, ObservedRead, Open, Read, Versions, Written};
use super::writes::{Writer, Writes};
use crate::groups::Groups;
use crate::results::EdgeKind;

/// Stands for the writer of the initial values.
const START: u32 = NEVER;

/// The constraints that reads put on the order of writes.
pub(super) struct Registers {
    /// The reads in the order of their transactions and steps.
    reads: Vec<Found>,
    /// The reads of each key, sorted by writer.
    by_key: Groups<Found>,
    /// The committed transactions that wrote each key.
    writers: Groups<u32>,
    /// Keys whose initial value was read only by transactions that did not write them. Each has a
    /// hub that precedes all its writers.
    hubs: Vec<u32>,
    txns: u32,
}

/// A read of another transaction's value or of the initial value.
#[derive(Debug, Clone, Copy)]
struct Found {
    key: u32,
    /// The writing transaction, or [`START`].
    source: u32,
    txn: u32,
    step: u32,
    /// Whether the transaction had neither read nor written the key before.
    is_first: bool,
    /// Whether it writes the key too.
    updates: bool,
}

/// A transaction's reads and writes of one key so far.
#[derive(Debug, Default, Clone, Copy)]
struct Own {
    written: Option<Packed>,
    /// The first value that it read, with its source.
    found: Option<(Packed, Option<u32>)>,
    writes: u32,
    updates: bool,
}

impl Registers {
    pub(crate) fn new(txns: &Txns<'_>, initial: &Initial<'_>, report: &mut Report) -> Self {
        let mut writes = Writes::of(txns, initial, report.wanted());
        let mut own = vec![Own::default(); txns.keys().len()];
        let mut took_effect: Vec<bool> = txns.all().iter().map(|txn| txn.is_ok()).collect();
        let mut reads = Vec::with_capacity(report.tally.count("reads") as usize);
        for txn in txns.acknowledged() {
            let steps = txns.steps(txn);
            for step in txns.steps_of(txn, StepKind::Write) {
                own[step.key as usize].updates = true;
            }
            for (step, &Step { key, kind, value }) in (0..).zip(steps) {
                let known = &mut own[key as usize];
                if kind == StepKind::Write {
                    known.written = Some(value);
                    known.writes += 1;
                }
                if kind != StepKind::Read || known.written == Some(value) {
                    continue;
                }
                let is_first = known.written.is_none() && known.found.is_none();
                let source = match known.found {
                    Some((before, source)) if before == value && known.written.is_none() => source,
                    _ => {
                        if !is_first {
                            report.contradicted(txns, (key, value), txn, known.written.is_some());
                        }
                        source(
                            txns,
                            txn,
                            (key, value),
                            known.writes,
                            &mut writes,
                            initial,
                            report,
                        )
                    }
                };
                known.found.get_or_insert((value, source));
                let Some(source) = source else { continue };
                reads.push(Found {
                    key,
                    source,
                    txn,
                    step,
                    is_first,
                    updates: known.updates,
                });
                if source != START {
                    took_effect[source as usize] = true;
                }
            }
            for step in steps {
                own[step.key as usize] = Own::default();
            }
        }
        writes.report_ambiguous(report);
        let writers =
            writes.writers(|_, write, _| write.is_last && took_effect[write.txn as usize]);
        let by_key = Groups::by(txns.keys().len(), &reads, |read| read.key);
        let mut registers = Registers {
            reads,
            by_key: by_key.sorted_by_key(|read| u64::from(read.source) << 32 | u64::from(read.txn)),
            writers,
            hubs: Vec::new(),
            txns: txns.len() as u32,
        };
        registers.judge_updates(txns, initial, report);
        registers
    }

    /// Yields the key, writer and reads of each version. Includes only reads that were their
    /// transaction's first access to the key.
    fn versions(&self) -> impl Iterator<Item = (u32, u32, impl Iterator<Item = &Found> + Clone)> {
        let versions = self
            .by_key
            .all()
            .chunk_by(|one, other| (one.key, one.source) == (other.key, other.source));
        versions.map(|reads| {
            let first = reads.iter().filter(|read| read.is_first);
            (reads[0].key, reads[0].source, first)
        })
    }

    /// Reports lost updates, where several transactions read one version and all overwrote it. Also
    /// finds the keys that need a hub.
    fn judge_updates(&mut self, txns: &Txns<'_>, initial: &Initial<'_>, report: &mut Report) {
        let mut hubs = Vec::new();
        for (key, source, reads) in self.versions() {
            let updates: Vec<u32> = reads
                .filter(|read| read.updates)
                .map(|read| read.txn)
                .collect();
            if source == START && updates.is_empty() {
                hubs.push(key);
            }
            if updates.len() < 2 {
                continue;
            }
            report.lost_update(txns, key, &updates, || match source {
                START => initial.value(txns.keys()[key as usize]).clone(),
                writer => {
                    let last = txns.values(writer, StepKind::Write, key).pop();
                    txns.value(last.unwrap_or_default())
                }
            });
        }
        self.hubs = hubs;
    }
}

impl Versions for Registers {
    fn hubs(&self) -> u32 {
        self.hubs.len() as u32
    }

    fn each_edge(&self, add: &mut dyn FnMut(u32, Edge)) {
        for read in self.reads.iter().filter(|read| read.source != START) {
            add(read.source, Edge::new(read.txn, EdgeKind::Wr, read.key));
        }
        for (key, source, reads) in self.versions() {
            let rw = |to: u32| Edge::new(to, EdgeKind::Rw, key);
            let mut updates = reads.clone().filter(|read| read.updates);
            let (first, second) = (updates.next(), updates.next());
            for read in reads.clone() {
                let next = [first, second].into_iter().flatten();
                let next = next.map(|update| update.txn).find(|txn| *txn != read.txn);
                if let Some(next) = next {
                    add(read.txn, rw(next));
                }
            }
            if source != START {
                continue;
            }
            // Every write follows the initial value.
            let from = match (first, self.hubs.binary_search(&key)) {
                (Some(first), _) => first.txn,
                (None, Ok(hub)) => self.txns + hub as u32,
                (None, Err(_)) => continue,
            };
            if first.is_none() {
                for read in reads {
                    add(read.txn, rw(from));
                }
            }
            for writer in self.writers.get(key) {
                add(from, rw(*writer));
            }
        }
    }

    fn source(&self, txn: u32, key: u32) -> Option<u32> {
        let mut reads = self.by_key.get(key).iter().filter(|read| read.txn == txn);
        let source = reads.clone().find(|read| read.is_first)?.source;
        (source != START && reads.all(|read| read.source == source)).then_some(source)
    }

    fn open(&self) -> Open {
        let reads = Groups::new(self.writers.len() as usize, |add| {
            for &Found {
                key, txn, source, ..
            } in self.by_key.all().iter().filter(|read| read.is_first)
            {
                add(key, Read { txn, source });
            }
        });
        let writers = self.writers.clone();
        Open { writers, reads }
    }

    fn accesses(&self) -> Accesses {
        let reads = Groups::new(self.txns as usize, |add| {
            for (place, read) in (0..).zip(&self.reads) {
                let observed = ObservedRead {
                    txn: read.txn,
                    step: read.step,
                    key: read.key,
                    found: (place, place + 1),
                    source: read.source,
                    shown: u32::from(read.source != START),
                    horizon: 0,
                };
                add(read.txn, observed);
            }
        });
        let writes = Groups::new(self.writers.len() as usize, |add| {
            for key in 0..self.writers.len() {
                for txn in self.writers.get(key) {
                    add(key, Written::new(key, *txn, 0));
                }
            }
        });
        Accesses {
            reads,
            found: self.reads.iter().map(|read| read.source).collect(),
            writes,
        }
    }
}

/// Returns the writer of a value that `reader` read after `written` writes of its own to the key.
/// Returns `None` if the read implies no dependency. Reports forbidden reads.
fn source(
    txns: &Txns<'_>,
    reader: u32,
    (key, value): (u32, Packed),
    written: u32,
    writes: &mut Writes,
    initial: &Initial<'_>,
    report: &mut Report,
) -> Option<u32> {
    let write = match writes.find(key, value) {
        Writer::One(write) => write,
        Writer::Several => return None,
        Writer::Missing if initial.has(txns.keys()[key as usize], value) => return Some(START),
        Writer::Missing => {
            report.unwritten(txns, (key, value), reader);
            return None;
        }
    };
    if write.txn == reader {
        if write.place >= written {
            report.future(txns, (key, value), reader);
        }
        return None;
    }
    let by = [reader, write.txn];
    if write.is_aborted {
        report.aborted(txns, (key, value), by);
        return None;
    }
    if !write.is_last {
        report.intermediate(txns, (key, value), by);
    }
    Some(write.txn)
}
