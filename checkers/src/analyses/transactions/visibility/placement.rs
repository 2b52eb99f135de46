//! A candidate for the commit order, and the writes that each read has missed in it.

use super::{Facts, Through};
use crate::analyses::transactions::parse::NEVER;
use crate::analyses::transactions::versions::ObservedRead;
use crate::groups::Groups;

/// The position of a transaction, and its number.
type Placed = (u32, u32);

/// An order in which every transaction follows all that it must see.
pub(super) struct Placement<'p> {
    positions: &'p [u32],
    writers: Groups<Placed>,
    /// By key, the readers whose `rw` dependencies count.
    readers: Groups<Placed>,
    /// A write also matters to a read if it is fewer than this many positions before its source.
    slack: u32,
}

impl<'p> Placement<'p> {
    pub(crate) fn new(
        facts: &Facts<'_>,
        through: Through,
        positions: &'p [u32],
        slack: u32,
    ) -> Self {
        let (keys, placed) = (facts.txns.keys().len(), |txn| {
            (positions[txn as usize], txn)
        });
        let writers = Groups::new(keys, |add| {
            for write in facts.accesses.writes.all() {
                add(write.key, placed(write.txn));
            }
        });
        let readers = Groups::new(keys, |add| {
            let reads = facts.accesses.reads.all().iter();
            for read in
                reads.filter(|read| through == Through::Updates && !facts.is_read_only(read.txn))
            {
                add(read.key, placed(read.txn));
            }
        });
        let [writers, readers] =
            [writers, readers].map(|all| all.sorted_by_key(|(position, _)| *position));
        Placement {
            positions,
            writers,
            readers,
            slack,
        }
    }

    pub(crate) fn position(&self, txn: u32) -> u32 {
        self.positions[txn as usize]
    }

    /// Returns the position of the first write that matters to a read, or [`NEVER`].
    pub(crate) fn horizon(&self, read: &ObservedRead) -> u32 {
        let first = match read.source {
            NEVER => 0,
            source => (self.position(source) + 1).saturating_sub(self.slack),
        };
        let mut writers = self.writers(read.key, first, read.txn);
        let writer = writers.find(|writer| *writer != read.source);
        writer.map_or(NEVER, |writer| self.position(writer))
    }

    /// Returns the writers of a key from position `first` on that precede `txn`.
    pub(crate) fn writers(
        &self,
        key: u32,
        first: u32,
        txn: u32,
    ) -> impl DoubleEndedIterator<Item = u32> {
        between(self.writers.get(key), first, self.position(txn))
    }

    /// Returns the readers of a key from position `first` on that precede `txn`.
    pub(crate) fn readers(&self, key: u32, first: u32, txn: u32) -> impl Iterator<Item = u32> {
        between(self.readers.get(key), first, self.position(txn))
    }
}

fn between(all: &[Placed], first: u32, end: u32) -> impl DoubleEndedIterator<Item = u32> {
    let all = &all[..all.partition_point(|(position, _)| *position < end)];
    let all = &all[all.partition_point(|(position, _)| *position < first)..];
    all.iter().map(|(_, txn)| *txn)
}
