//! The writer of each value.

use histories::Packed;

use super::groups::Groups;
use super::initial::Initial;
use super::parse::{StepKind, Txns};
use super::report::Report;
use crate::words::amount;

/// The only write of a value to a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Write {
    value: Packed,
    pub txn: u32,
    /// How many values its transaction wrote to the key before.
    pub place: u32,
    /// Whether its transaction wrote no other value to the key later.
    pub is_last: bool,
    /// Whether a read has found it.
    pub is_found: bool,
    /// Whether the value has no other source.
    is_unique: bool,
}

/// The writes to each key, sorted by value. Keys are used for a short time, so a lookup stays in
/// the processor's cache, unlike one in a hash table of all writes.
pub(super) struct Writes(Groups<Write>);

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
        let mut by_key = Groups::new(txns.keys().len(), |add| {
            for txn in 0..txns.len() as u32 {
                for step in txns.steps_of(txn, StepKind::Write) {
                    let write = Write {
                        value: step.value,
                        txn,
                        place: 0,
                        is_last: false,
                        is_found: false,
                        is_unique: true,
                    };
                    add(step.key, write);
                }
            }
        });
        let mut several = 0;
        for (key, name) in (0..).zip(txns.keys()) {
            let writes = by_key.get_mut(key);
            for own in writes.chunk_by_mut(|one, other| one.txn == other.txn) {
                let last = own.len() as u32 - 1;
                for (place, write) in (0..).zip(own) {
                    (write.place, write.is_last) = (place, place == last);
                }
            }
            writes.sort_unstable_by_key(|write| write.value);
            for equal in writes.chunk_by_mut(|one, other| one.value == other.value) {
                if equal.len() > 1 || initial.has(*name, equal[0].value) {
                    several += 1;
                    equal.iter_mut().for_each(|write| write.is_unique = false);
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
        Writes(by_key)
    }

    /// Returns the writer of a value that was read, and marks the value as found.
    pub fn find(&mut self, key: u32, value: Packed) -> Writer {
        let writes = self.0.get_mut(key);
        let Ok(at) = writes.binary_search_by_key(&value, |write| write.value) else {
            return Writer::Missing;
        };
        let write = writes[at];
        writes[at].is_found = true;
        match write.is_unique {
            true => Writer::One(write),
            false => Writer::Several,
        }
    }

    /// Returns, by key, the sorted writers of the unique writes that are `wanted`.
    pub fn writers(&self, wanted: impl Fn(u32, &Write) -> bool) -> Groups<u32> {
        let mut writers: Vec<(u32, u32)> = Vec::new();
        for key in 0..self.0.len() {
            let writes = self.0.get(key).iter();
            let writes = writes.filter(|write| write.is_unique && wanted(key, write));
            let begin = writers.len();
            writers.extend(writes.map(|write| (key, write.txn)));
            writers[begin..].sort_unstable();
        }
        writers.dedup();
        Groups::new(self.0.len() as usize, |add| {
            writers.iter().for_each(|(key, txn)| add(*key, *txn));
        })
    }
}
