//! Registers that transactions overwrite. A read identifies the writer of its value, but not the
//! order of other writes.

use histories::Packed;

use super::graph::Edge;
use super::initial::Initial;
use super::parse::{NEVER, StepKind, Txns};
use super::report::Report;
use super::versions::{Accesses, ObservedRead, Open, Read, Versions, Written};
use super::writes::{Writer, Writes};
use crate::groups::Groups;
use crate::results::EdgeKind;

/// Stands for the writer of the initial values.
const START: u32 = NEVER;

/// The constraints that reads put on the order of writes.
pub(super) struct Registers {
    /// The reads, sorted by key and writer.
    reads: Vec<Found>,
    /// The committed transactions that wrote each key.
    writers: Groups<u32>,
    /// Keys whose initial value was read only by transactions that did not write them. Each has a
    /// hub that precedes all its writers.
    hubs: Vec<u32>,
    txns: u32,
}

/// A read of another transaction's value or of the initial value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Found {
    key: u32,
    /// The writing transaction, or [`START`].
    source: u32,
    txn: u32,
    /// Whether the transaction had neither read nor written the key before.
    is_first: bool,
    /// Whether it writes the key too.
    updates: bool,
}

/// A transaction's reads and writes of one key so far.
#[derive(Debug, Default, Clone, Copy)]
struct Own {
    written: Option<Packed>,
    found: Option<Packed>,
    writes: u32,
    updates: bool,
}

impl Registers {
    pub fn new(txns: &Txns<'_>, initial: &Initial<'_>, report: &mut Report) -> Self {
        let mut writes = Writes::of(txns, initial, report.wanted());
        let mut own = vec![Own::default(); txns.keys().len()];
        let mut took_effect: Vec<bool> = txns.all().iter().map(|txn| txn.is_ok()).collect();
        let mut reads = Vec::new();
        for txn in txns.acknowledged() {
            let steps = txns.steps(txn);
            for step in txns.steps_of(txn, StepKind::Write) {
                own[step.key as usize].updates = true;
            }
            for step in steps {
                let known = &mut own[step.key as usize];
                match step.kind {
                    StepKind::UnknownRead => {}
                    StepKind::Write => {
                        known.written = Some(step.value);
                        known.writes += 1;
                    }
                    StepKind::Read => {
                        let expected = known.written.or(known.found);
                        if expected == Some(step.value) {
                            continue;
                        }
                        if expected.is_some() {
                            report.anomaly("internal", txns, Some(step.key), &[txn], |names| {
                                let value = txns.value(step.value);
                                format!(
                                    "{} read {value}, and had read or written another",
                                    names[0]
                                )
                            });
                        }
                        let (key, value) = (step.key, step.value);
                        let source = source(
                            txns,
                            txn,
                            (key, value),
                            known.writes,
                            &mut writes,
                            initial,
                            report,
                        );
                        if let Some(source) = source {
                            reads.push(Found {
                                key,
                                source,
                                txn,
                                is_first: expected.is_none(),
                                updates: known.updates,
                            });
                            if source != START {
                                took_effect[source as usize] = true;
                            }
                        }
                        known.found.get_or_insert(value);
                    }
                }
            }
            for step in steps {
                own[step.key as usize] = Own::default();
            }
        }
        writes.report_ambiguous(report);
        let writers =
            writes.writers(|_, write, _| write.is_last && took_effect[write.txn as usize]);
        reads.sort_unstable();
        let mut registers = Registers {
            reads,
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
            .reads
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
        let reads = self.reads[self.reads.partition_point(|read| read.key < key)..].iter();
        let mut reads = reads.take_while(|read| read.key == key);
        let read = reads.find(|read| read.txn == txn && read.is_first)?;
        Some(read.source).filter(|source| *source != START)
    }

    fn open(&self) -> Open {
        let reads = Groups::new(self.writers.len() as usize, |add| {
            for &Found {
                key, txn, source, ..
            } in self.reads.iter().filter(|read| read.is_first)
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
    if txns.get(write.txn).is_aborted() {
        report.aborted(txns, (key, value), by);
        return None;
    }
    if !write.is_last {
        report.intermediate(txns, (key, value), by);
    }
    Some(write.txn)
}
