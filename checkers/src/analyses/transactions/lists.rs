//! Lists that transactions append to. The longest read of a key shows the order of its elements.

mod judge;
mod reads;

use std::cmp::max_by_key;

use histories::List;

use super::graph::Edge;
use super::initial::Initial;
use super::parse::{NEVER, Txns};
use super::report::Report;
use super::versions::{self, Accesses, ObservedRead, Open, Readers, Versions, Written};
use super::writes::Writes;
use crate::groups::Groups;
use crate::results::EdgeKind;
use judge::{Judge, MORE, UNKNOWN};
use reads::{Own, each_found};

/// The order of appends, inferred from reads.
///
/// A key has one *place* before each element of its longest read, and one after the last.
pub(super) struct Lists {
    keys: Vec<Places>,
    /// For each place, the writer of the next element, if known.
    writers: Vec<u32>,
    /// For each place, the nearest known writer before it.
    before: Vec<u32>,
    /// For each place, the nearest known writer after it.
    after: Vec<u32>,
    reads: Vec<Read>,
    /// By key, the sorted writers of committed appends that no read observed. These follow all
    /// observed elements, or a read would have contained them.
    unread: Groups<u32>,
    hubs: u32,
    txns: u32,
}

/// The range of places that belongs to a key.
#[derive(Debug, Clone, Copy, Default)]
struct Places {
    start: usize,
    /// The number of places, or 0 if the key was never read.
    count: usize,
    /// Whether no single order explains all reads.
    is_contradicted: bool,
    /// If the key has unread appends, the first of its two hubs. It precedes all their writers. The
    /// second precedes only those that had not read the whole list.
    hub: Option<u32>,
    readers: Option<Readers>,
}

/// A read of a list, without the reader's own trailing appends.
#[derive(Debug, Clone, Copy)]
struct Read {
    txn: u32,
    step: u32,
    key: u32,
    len: u32,
    /// Whether the transaction had not read the key before.
    is_first: bool,
    /// Whether it appends to the key too.
    updates: bool,
}

impl Lists {
    pub(crate) fn new(txns: &Txns<'_>, initial: &Initial<'_>, report: &mut Report) -> Self {
        let keys = txns.keys().len();
        let mut own = vec![Own::default(); keys];
        // The longest read of each key. The first wins a tie.
        let mut longest: Vec<Option<(List<'_>, u32)>> = vec![None; keys];
        for txn in txns.acknowledged() {
            each_found(txns, txn, &mut own, |found| {
                let longest = &mut longest[found.key as usize];
                if longest.is_none_or(|(list, _)| list.len() < found.others.len()) {
                    *longest = Some((found.others, txn));
                }
            });
        }
        let mut judge = Judge {
            txns,
            initial,
            writes: Writes::of(txns, initial, report.wanted()),
            took_effect: txns.all().iter().map(|txn| txn.is_ok()).collect(),
            written: Vec::new(),
            report,
        };
        let places = (0..keys as u32).zip(&longest).map(|(key, longest)| {
            let start = judge.written.len();
            let in_order = longest.is_none_or(|(order, by)| judge.order(key, order, by));
            Places {
                start,
                count: judge.written.len() - start,
                is_contradicted: !in_order,
                hub: None,
                readers: longest.map(|(_, by)| Readers {
                    longest: by,
                    begun_last: by,
                    ended_last: by,
                }),
            }
        });
        let mut places: Vec<Places> = places.collect();
        let mut reads = Vec::new();
        for txn in txns.acknowledged() {
            each_found(txns, txn, &mut own, |found| {
                let places = &mut places[found.key as usize];
                if let Some(readers) = &mut places.readers {
                    readers.begun_last = txn;
                    readers.ended_last =
                        max_by_key(readers.ended_last, txn, |it| txns.get(*it).ended);
                }
                if let Some(longest) = longest[found.key as usize] {
                    places.is_contradicted |= !judge.read(txn, &found, longest, places.start);
                }
                reads.push(Read {
                    txn,
                    step: found.step,
                    key: found.key,
                    len: found.others.len() as u32,
                    is_first: found.own.found.is_none(),
                    updates: found.own.updates,
                });
            });
        }
        reads.retain(|read| !places[read.key as usize].is_contradicted);
        judge.writes.report_ambiguous(judge.report);
        let unread = judge.writes.writers(|key, write, is_found| {
            let is_clear = !places[key as usize].is_contradicted;
            !is_found && is_clear && judge.took_effect[write.txn as usize]
        });
        let mut hubs = 0;
        for (key, places) in (0..).zip(&mut places) {
            if places.count > 0 && !unread.get(key).is_empty() {
                places.hub = Some(txns.len() as u32 + hubs);
                hubs += 2;
            }
        }
        let written = judge.written;
        let writer = |writer: &u32| match writer & !MORE {
            UNKNOWN => NEVER,
            writer => writer,
        };
        let mut lists = Lists {
            keys: places,
            writers: written.iter().map(writer).collect(),
            before: vec![NEVER; written.len()],
            after: written,
            reads,
            unread,
            hubs,
            txns: txns.len() as u32,
        };
        lists.fill();
        lists.report_lost_updates(txns, &longest, report);
        lists
    }

    /// Finds the nearest known elements before and after each place.
    fn fill(&mut self) {
        for places in &self.keys {
            let end = places.start + places.count;
            for place in places.start + 1..end {
                self.before[place] = match self.after[place - 1] & !MORE {
                    UNKNOWN => self.before[place - 1],
                    writer => writer,
                };
            }
            let mut next = NEVER;
            for place in (places.start..end).rev() {
                next = match self.after[place] & !MORE {
                    UNKNOWN => next,
                    writer => writer,
                };
                self.after[place] = next;
            }
        }
    }

    /// Reports transactions that read the same version of a list and all appended to it.
    fn report_lost_updates(
        &self,
        txns: &Txns<'_>,
        longest: &[Option<(List<'_>, u32)>],
        report: &mut Report,
    ) {
        let updates = self
            .reads
            .iter()
            .filter(|read| read.is_first && read.updates);
        let mut first = vec![NEVER; self.before.len()];
        let mut more: Vec<(usize, u32)> = Vec::new();
        for read in updates {
            let place = self.place(read);
            match first[place] {
                NEVER => first[place] = read.txn,
                _ => more.push((place, read.txn)),
            }
        }
        more.sort_unstable();
        for several in more.chunk_by(|one, other| one.0 == other.0) {
            let place = several[0].0;
            let later = several.iter().map(|(_, txn)| *txn);
            let by: Vec<u32> = [first[place]].into_iter().chain(later).collect();
            let key = self.keys.partition_point(|places| places.start <= place) - 1;
            let list = longest[key].map_or_else(List::default, |(order, _)| order);
            let list = list.first(place - self.keys[key].start);
            report.lost_update(txns, key as u32, &by, || txns.list_of(list));
        }
    }

    fn place(&self, read: &Read) -> usize {
        self.keys[read.key as usize].start + read.len as usize
    }

    /// Adds the dependencies of unread appends. `updates` holds, sorted, the key and transaction of
    /// those whose writer had read the whole list.
    fn each_edge_of_unread(&self, updates: &[(u32, u32)], add: &mut dyn FnMut(u32, Edge)) {
        for (key, places) in (0..).zip(&self.keys) {
            let Some(hub) = places.hub else {
                continue;
            };
            let last = self.before[places.start + places.count - 1];
            let rw = |to: u32| Edge::new(to, EdgeKind::Rw, key);
            add(hub, rw(hub + 1));
            for txn in self.unread.get(key) {
                if last != NEVER {
                    add(last, Edge::new(*txn, EdgeKind::Ww, key));
                }
                let updates = updates.binary_search(&(key, *txn)).is_ok();
                add(if updates { hub } else { hub + 1 }, rw(*txn));
            }
            let from = updates.partition_point(|(other, _)| *other < key);
            let to = updates.partition_point(|(other, _)| *other <= key);
            let updates = &updates[from..to];
            for (number, (_, txn)) in updates.iter().enumerate() {
                add(*txn, rw(hub + 1));
                // Each overwrote the version that the others read. A cycle of two is enough.
                if let Some((_, other)) = updates.get(usize::from(number == 0)) {
                    add(*txn, rw(*other));
                }
            }
        }
    }
}

impl Versions for Lists {
    fn hubs(&self) -> u32 {
        self.hubs
    }

    fn each_edge(&self, add: &mut dyn FnMut(u32, Edge)) {
        for (key, places) in (0..).zip(&self.keys) {
            if places.is_contradicted {
                continue;
            }
            let mut last = (NEVER, NEVER);
            for place in places.start..places.start + places.count {
                let pair = (self.before[place], self.after[place]);
                if pair.0 != NEVER && pair.1 != NEVER && pair != last {
                    add(pair.0, Edge::new(pair.1, EdgeKind::Ww, key));
                }
                last = pair;
            }
        }
        let mut updates: Vec<(u32, u32)> = Vec::new();
        for read in &self.reads {
            let (txn, key) = (read.txn, read.key);
            let mut place = self.place(read);
            // Skip the reader's own appends.
            while self.before[place] == txn {
                place -= 1;
            }
            if self.before[place] != NEVER {
                add(self.before[place], Edge::new(txn, EdgeKind::Wr, key));
            }
            let is_unread = || self.unread.get(key).binary_search(&txn).is_ok();
            match (self.after[self.place(read)], self.keys[key as usize].hub) {
                _ if !read.is_first => {}
                (NEVER, None) => {}
                (NEVER, _) if read.updates && is_unread() => updates.push((key, txn)),
                (NEVER, Some(next)) | (next, _) => add(txn, Edge::new(next, EdgeKind::Rw, key)),
            }
        }
        updates.sort_unstable();
        self.each_edge_of_unread(&updates, add);
    }

    fn readers(&self, key: u32) -> Option<Readers> {
        self.keys[key as usize].readers
    }

    fn open(&self) -> Open {
        // The graph has only some of the `rw` among those that read a whole list and appended to it.
        let reads = Groups::new(self.keys.len(), |add| {
            let updates = self
                .reads
                .iter()
                .filter(|read| read.is_first && read.updates);
            for &Read { txn, key, .. } in
                updates.filter(|read| self.after[self.place(read)] == NEVER)
            {
                add(key, versions::Read { txn, source: NEVER });
            }
        });
        Open {
            writers: self.unread.clone(),
            reads,
        }
    }

    fn accesses(&self) -> Accesses {
        let reads = Groups::new(self.txns as usize, |add| {
            for read in &self.reads {
                let (start, end) = (self.keys[read.key as usize].start, self.place(read));
                let mut others = self.writers[start..end].iter().copied();
                let source = others.rfind(|writer| ![NEVER, read.txn].contains(writer));
                let observed = ObservedRead {
                    txn: read.txn,
                    step: read.step,
                    key: read.key,
                    found: (start as u32, end as u32),
                    source: source.unwrap_or(NEVER),
                    shown: read.len,
                    horizon: 0,
                };
                add(read.txn, observed);
            }
        });
        let writes = Groups::new(self.keys.len(), |add| {
            for (key, places) in (0..).zip(&self.keys).filter(|(_, it)| !it.is_contradicted) {
                let read = (0..).zip(&self.writers[places.start..places.start + places.count]);
                let unread = self.unread.get(key).iter().map(|txn| (u32::MAX, txn));
                for (rank, txn) in read.chain(unread).filter(|(_, txn)| **txn != NEVER) {
                    add(key, Written::new(key, *txn, rank));
                }
            }
        });
        Accesses {
            reads,
            found: self.writers.clone(),
            writes,
        }
    }
}
