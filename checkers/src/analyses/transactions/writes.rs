//! The writer of each value.

use histories::Packed;

use super::initial::Initial;
use super::models::Consistency;
use super::parse::{StepKind, Txns};
use super::report::Report;
use crate::groups::Groups;
use crate::words::amount;

/// How many writes a lookup scans before it bisects.
const NEARBY: usize = 6;
/// A scan of this many values waits for memory once, and a bisection at each step.
const SCANNED_MAX: usize = 64;

/// A write of a value to a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Write {
    value: Packed,
    pub txn: u32,
    /// How many values its transaction wrote to the key before.
    pub place: u32,
    /// Whether its transaction wrote no other value to the key later.
    pub is_last: bool,
    pub is_aborted: bool,
    /// Whether a read has found it.
    pub is_found: bool,
    source: Source,
}

/// Where a value came from. This and `is_found` are kept in the first write of the value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Source {
    /// This write. Any others were aborted.
    Only,
    /// Several writes that may have committed, or one and the initial value.
    Shared,
    /// The initial value. All writes were aborted.
    Initial,
}

/// The writes to each key, sorted by value. Keys are used for a short time, so a lookup stays in
/// the processor's cache, unlike one in a hash table of all writes.
pub(super) struct Writes {
    by_key: Groups<Write>,
    /// Their values alone, which take a third of the space to search.
    values: Groups<Packed>,
    /// For each key, the place of the value that was last found.
    last_found: Vec<u32>,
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
    pub(crate) fn of(txns: &Txns<'_>, initial: &Initial<'_>, wanted: &[Consistency]) -> Self {
        // A client that retries an aborted transaction writes its values again. If a read of the
        // aborted write is forbidden anyway, the retry is the only source that can be right.
        let forbids_aborted = wanted.iter().any(|model| model.forbids("G1a"));
        let is_void = |write: &Write| forbids_aborted && write.is_aborted;
        let mut by_key = Groups::new(txns.keys().len(), |add| {
            for txn in 0..txns.len() as u32 {
                for step in txns.steps_of(txn, StepKind::Write) {
                    let write = Write {
                        value: step.value,
                        txn,
                        place: 0,
                        is_last: false,
                        is_aborted: txns.get(txn).is_aborted(),
                        is_found: false,
                        source: Source::Only,
                    };
                    add(step.key, write);
                }
            }
        });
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
                equal.sort_unstable_by_key(is_void);
                let live = equal.iter().filter(|write| !is_void(write));
                let is_initial = initial.has(*name, equal[0].value);
                equal[0].source = match (live.count(), is_initial) {
                    (0 | 1, false) => Source::Only,
                    (0, true) => Source::Initial,
                    _ => Source::Shared,
                };
            }
        }
        Writes {
            values: by_key.map(|write| write.value),
            by_key,
            last_found: vec![0; txns.keys().len()],
        }
    }

    /// Returns the writer of a value that was read, and marks the value as found.
    pub(crate) fn find(&mut self, key: u32, value: Packed) -> Writer {
        let writes = self.by_key.get_mut(key);
        let (values, last) = (self.values.get(key), &mut self.last_found[key as usize]);
        let at = if values.len() <= SCANNED_MAX {
            values.iter().filter(|other| **other < value).count()
        } else {
            // Values mostly grow, so the next read finds a neighbour.
            let mut nearby = (*last as usize..values.len()).take(NEARBY);
            let at = nearby.find(|at| values[*at] == value);
            at.unwrap_or_else(|| values.partition_point(|other| *other < value))
        };
        *last = at as u32;
        let Some(first) = writes.get_mut(at).filter(|write| write.value == value) else {
            return Writer::Missing;
        };
        let write = *first;
        first.is_found = true;
        match write.source {
            Source::Only => Writer::One(write),
            Source::Shared => Writer::Several,
            Source::Initial => Writer::Missing,
        }
    }

    /// Prevents `valid` if a read found a value that has several sources.
    pub(crate) fn report_ambiguous(&self, report: &mut Report) {
        let found = self.by_key.all().iter().filter(|write| write.is_found);
        match found.filter(|it| it.source == Source::Shared).count() {
            0 => {}
            count => report.tally.unknown(format!(
                "written to one key more than once, so no dependency can be inferred: {} (hint: \
                 write every value once)",
                amount(count as u64, "value")
            )),
        }
    }

    /// Returns, by key, the sorted writers of the writes that are `wanted`. Its last argument says
    /// whether a read found the value.
    pub(crate) fn writers(&self, wanted: impl Fn(u32, &Write, bool) -> bool) -> Groups<u32> {
        let mut writers: Vec<(u32, u32)> = Vec::new();
        for key in 0..self.by_key.len() {
            let begin = writers.len();
            for equal in self.by_key.get(key).chunk_by(|a, b| a.value == b.value) {
                let writes = equal.iter().filter(|it| wanted(key, it, equal[0].is_found));
                writers.extend(writes.map(|write| (key, write.txn)));
            }
            writers[begin..].sort_unstable();
        }
        writers.dedup();
        Groups::new(self.by_key.len() as usize, |add| {
            writers.iter().for_each(|(key, txn)| add(*key, *txn));
        })
    }
}
