//! The writer of each value.

use histories::Packed;
use rustc_hash::FxHashMap;

use super::initial::Initial;
use super::parse::{StepKind, Txns};
use super::report::Report;
use crate::words::amount;

/// The only write of a value to a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Write {
    pub txn: u32,
    /// How many values its transaction wrote to the key before.
    pub place: u32,
    /// Whether its transaction wrote no other value to the key later.
    pub is_last: bool,
    /// Whether a read has found it.
    pub is_found: bool,
}

/// Stands for more than one writer.
const SEVERAL: u32 = u32::MAX;

/// All writes, by key and value.
pub(super) struct Writes {
    of: FxHashMap<(u32, Packed), Write>,
}

/// The writer of a value to a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Writer {
    One(Write),
    /// The value has several sources, so reading it implies no dependency.
    Several,
    /// No transaction wrote the value.
    Missing,
}

impl Writes {
    /// Indexes all writes. An initial value counts as one more write of that value.
    pub fn of(txns: &Txns<'_>, initial: &Initial<'_>, report: &mut Report) -> Self {
        let steps = txns.all_steps().iter();
        let count = steps.filter(|step| step.kind == StepKind::Write).count();
        let mut of: FxHashMap<(u32, Packed), Write> = FxHashMap::default();
        of.reserve(count);
        let mut several = 0;
        // Per key, the current transaction's total writes and the number processed so far.
        let mut counts = vec![(0_u32, 0_u32); txns.keys().len()];
        for number in 0..txns.len() as u32 {
            let steps = txns.steps(number).iter();
            let writes = steps.filter(|step| step.kind == StepKind::Write);
            for step in writes.clone() {
                counts[step.key as usize].0 += 1;
            }
            for step in writes {
                let (all, seen) = &mut counts[step.key as usize];
                let place = *seen;
                *seen += 1;
                let is_last = seen == all;
                if is_last {
                    (*all, *seen) = (0, 0);
                }
                let write = Write {
                    txn: number,
                    place,
                    is_last,
                    is_found: false,
                };
                let begins = initial.has(txns.keys()[step.key as usize], step.value);
                let before = of.insert((step.key, step.value), write);
                let is_new = before.is_none_or(|before| before.txn != SEVERAL);
                if before.is_some() || begins {
                    several += u64::from(is_new);
                    let several = Write {
                        txn: SEVERAL,
                        ..write
                    };
                    of.insert((step.key, step.value), several);
                }
            }
        }
        if several > 0 {
            report.tally.unknown(format!(
                "written to one key more than once, so no dependency can be inferred: {} (hint: \
                 write every value once)",
                amount(several, "value")
            ));
        }
        Writes { of }
    }

    pub fn writer(&self, key: u32, value: Packed) -> Writer {
        match self.of.get(&(key, value)) {
            None => Writer::Missing,
            Some(write) if write.txn == SEVERAL => Writer::Several,
            Some(write) => Writer::One(*write),
        }
    }

    /// Like `writer`, but also marks the value as read.
    pub fn find(&mut self, key: u32, value: Packed) -> Writer {
        let writer = self.writer(key, value);
        if let Some(write) = self.of.get_mut(&(key, value)) {
            write.is_found = true;
        }
        writer
    }

    /// Yields every unique write with its key, in arbitrary order.
    pub fn each(&self) -> impl Iterator<Item = (u32, Write)> {
        let all = self.of.iter().map(|((key, _), write)| (*key, *write));
        all.filter(|(_, write)| write.txn != SEVERAL)
    }
}
