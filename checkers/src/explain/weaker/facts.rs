//! Indexes a register's history by process and by the possible writers of each value.

use rustc_hash::FxHashMap;

use crate::engines::registers::{OPEN, RegisterHistory};
use crate::model::Access;

/// The number of the initial value.
pub(super) const INITIAL: u32 = 0;

/// One operation. Times are positions in the history, from 1; 0 is before everything.
#[derive(Debug, Clone, Copy)]
pub(super) struct Call {
    /// The processes are numbered from 0.
    pub process: usize,
    pub begins: u32,
    /// [`OPEN`] when its outcome is unknown.
    pub ends: u32,
    /// Its access to the register.
    pub access: Access<u32>,
    /// The value it read, if its client observed one.
    pub reads: Option<u32>,
}

impl Call {
    pub(super) fn is_completed(&self) -> bool {
        self.ends != OPEN
    }

    pub(super) fn writes(&self) -> Option<u32> {
        self.access.leaves()
    }
}

/// A history of one register.
#[derive(Debug)]
pub(super) struct Facts<'a> {
    pub history: &'a RegisterHistory,
    /// The operations in invocation order. One more at the end writes the initial value at time 0.
    pub calls: Vec<Call>,
    /// The number of that last call.
    pub start: u32,
    /// The number of processes.
    pub processes: usize,
    /// The first two writes of each value. They tell whether a read has one possible source.
    pub writers: Vec<[Option<u32>; 2]>,
}

impl<'a> Facts<'a> {
    /// Indexes a history. `process` returns an operation's process. `has_seen` returns whether the
    /// client of a compare-and-set observed the old value.
    pub(super) fn new(
        history: &'a RegisterHistory,
        process: impl Fn(u32) -> u64,
        has_seen: impl Fn(u32) -> bool,
    ) -> Self {
        let start = history.calls.len() as u32;
        let mut writers = vec![[None; 2]; history.values.max(1) as usize];
        writers[INITIAL as usize][0] = Some(start);
        let mut processes = FxHashMap::default();
        let mut calls = Vec::with_capacity(history.calls.len() + 1);
        for (number, call) in (0..).zip(&history.calls) {
            let access = call.access.plain();
            let reads = match access {
                Access::Read(value) => Some(value),
                Access::Cas(old, _) if has_seen(number) => Some(old),
                Access::Cas(..) | Access::Write(_) | Access::Not(_) => None,
            };
            let next = processes.len();
            let call = Call {
                process: *processes.entry(process(number)).or_insert(next),
                begins: call.begins + 1,
                ends: call.returns.saturating_add(1),
                access,
                reads: reads.filter(|_| call.returns != OPEN),
            };
            if let Some(value) = call.writes() {
                let [first, second] = &mut writers[value as usize];
                if first.is_none() { first } else { second }.get_or_insert(number);
            }
            calls.push(call);
        }
        calls.push(Call {
            process: 0,
            begins: 0,
            ends: 0,
            access: Access::Write(INITIAL),
            reads: None,
        });
        Facts {
            history,
            calls,
            start,
            processes: processes.len(),
            writers,
        }
    }

    /// Returns the operations with their numbers, in invocation order.
    pub(super) fn operations(&self) -> impl Iterator<Item = (u32, &Call)> {
        (0..self.start).zip(&self.calls)
    }

    pub(super) fn call(&self, number: u32) -> &Call {
        &self.calls[number as usize]
    }

    /// Returns whether one call precedes another in real time.
    pub(super) fn is_before(&self, first: u32, second: u32) -> bool {
        self.call(first).ends < self.call(second).begins
    }
}
