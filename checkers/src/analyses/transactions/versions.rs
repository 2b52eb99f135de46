//! What the reads show about the versions of each key. Lists and registers show different things,
//! and the rest of the check sees them through this interface.

use super::graph::Edge;
use crate::groups::Groups;

/// The facts that follow from the reads without a search.
pub(super) trait Versions {
    /// Returns the number of hubs that [`Versions::each_edge`] needs.
    fn hubs(&self) -> u32;
    /// Calls `add` for every dependency.
    fn each_edge(&self, add: &mut dyn FnMut(u32, Edge));
    /// Returns the transactions whose reads of a list explain its dependencies.
    fn readers(&self, _key: u32) -> Option<Readers> {
        None
    }
    /// Returns the writer of the value that a transaction read from a register, if it read only one.
    fn source(&self, _txn: u32, _key: u32) -> Option<u32> {
        None
    }
    /// Returns the writes whose order is unknown, and the reads that depend on it.
    fn open(&self) -> Open;
    /// Returns the reads and writes for the guarantees.
    fn accesses(&self) -> Accesses;
}

/// The transactions that read the most of a list, and those that read it last.
#[derive(Debug, Clone, Copy)]
pub(super) struct Readers {
    pub longest: u32,
    pub begun_last: u32,
    pub ended_last: u32,
}

/// The reads and writes to be ordered, by key.
pub(super) struct Open {
    pub writers: Groups<u32>,
    pub reads: Groups<Read>,
}

/// A read of a value that another transaction wrote.
#[derive(Debug, Clone, Copy)]
pub(super) struct Read {
    pub txn: u32,
    /// The writing transaction, or `NEVER` for the initial value.
    pub source: u32,
}

/// The unambiguous reads and writes of all transactions.
pub(super) struct Accesses {
    /// The reads of each transaction, in order.
    pub reads: Groups<ObservedRead>,
    /// The writers of the values read, or `NEVER` for an unknown writer.
    pub found: Vec<u32>,
    /// The writes, by key.
    pub writes: Groups<Written>,
}

/// A read of other transactions' writes.
#[derive(Debug, Clone, Copy)]
pub(super) struct ObservedRead {
    pub txn: u32,
    /// Its place among the steps of its transaction.
    pub step: u32,
    pub key: u32,
    /// The range of [`Accesses::found`] that holds the writers of the values read.
    pub found: (u32, u32),
    /// The last writer that the read observed, or `NEVER` for the initial value.
    pub source: u32,
    /// The read excludes writes of this rank or higher.
    pub shown: u32,
    /// The position of the first write that it may have missed wrongly, or `NEVER`.
    pub horizon: u32,
}

/// A write of a transaction to a key.
#[derive(Debug, Clone, Copy)]
pub(super) struct Written {
    pub key: u32,
    pub txn: u32,
    /// Its place in a list; 0 for a register.
    pub rank: u32,
    /// No read after this position has missed it.
    pub deadline: u32,
}

impl Written {
    pub(crate) fn new(key: u32, txn: u32, rank: u32) -> Self {
        Written {
            key,
            txn,
            rank,
            deadline: u32::MAX,
        }
    }
}
