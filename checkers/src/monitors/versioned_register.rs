//! Decides histories of a versioned register from their versions.
//!
//! Each observed version was current for one period, and these periods are in version order. So a
//! history is linearizable if and only if:
//!
//! 1. All operations agree on the value and the writer of each version, and no version is below the
//!    initial one.
//! 2. No observed version lies between the one a compare-and-set found and the one it wrote.
//! 3. No operation on a larger version returns before one on a smaller version begins. No read
//!    returns before the writer of its version begins.
//! 4. Each observed version without a completed writer has its own writer with an unknown outcome:
//!    a write of its value, or a compare-and-set to its value from the previous observed version.
//!    That writer must begin before any operation on this or a larger version returns. Such a
//!    compare-and-set fits only one version, so it is preferred. The deadline only grows with the
//!    version, so among the writes of a value the earliest is as good as any.
//!
//! All other operations with an unknown outcome are treated as not having happened. Sort the rest
//! by version, and linearize each at the latest invocation among itself and its predecessors. By 3
//! and 4, that is before it returns.
//!
//! A compare-and-set mismatch is placed at the smallest version that it did not expect and that is
//! not below the version of any operation that returned before it. If that exceeds the version of
//! an operation that begins after the mismatch returns, the search must decide, because an
//! unobserved version may have been current for a while.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use histories::Value;
use rustc_hash::FxHashMap;

use crate::Monitored;
use crate::model::Interval;
use crate::models::VersionedOp;

type History = [Interval<VersionedOp>];

/// Decides the history of a register with this initial version and value.
///
/// Returns `None` if the versions are not enough: a completed update did not report its version, a
/// version is known only from a compare-and-set that found it, or a mismatch cannot be placed.
pub(crate) fn decide(version: u64, value: &Value, history: &History) -> Option<Monitored> {
    let checked = Versions::of(version, value, history).and_then(|mut versions| {
        versions.check_links()?;
        versions.check_times()?;
        versions.find_writers()?;
        versions.fit_mismatches()
    });
    match checked {
        Ok(()) => Some(Monitored::Linearizable),
        Err(Stop::Undecided) => None,
        Err(Stop::Conflict(calls)) => Some(Monitored::Violated(calls)),
    }
}

/// Why no linearization was found.
enum Stop {
    /// These operations contradict each other.
    Conflict(Vec<usize>),
    /// The versions are not enough.
    Undecided,
}

fn conflict<T>(calls: impl IntoIterator<Item = usize>) -> Result<T, Stop> {
    let mut calls = Vec::from_iter(calls);
    calls.sort_unstable();
    calls.dedup();
    Err(Stop::Conflict(calls))
}

/// How an operation names a version.
#[derive(Clone, Copy)]
enum Mention<'a> {
    Reads(&'a Value),
    Writes(&'a Value),
    Finds,
}

/// A version that was seen.
#[derive(Default)]
struct Seen<'a> {
    version: u64,
    /// `None` if the version appears only as the expected version of a compare-and-set.
    value: Option<&'a Value>,
    /// The operation that wrote it. `find_writers` adds those with an unknown outcome.
    writer: Option<usize>,
    reads: Vec<usize>,
    /// Some operation that names it.
    named_by: Option<usize>,
}

impl<'a> Seen<'a> {
    /// Records a mention of this version.
    fn add(&mut self, call: usize, mention: Mention<'a>) -> Result<(), Stop> {
        // Without these, the value comes from the initial state.
        let source = self.writer.or(self.reads.first().copied());
        let value = match mention {
            Mention::Finds => return Ok(()),
            Mention::Reads(value) => {
                self.reads.push(call);
                value
            }
            Mention::Writes(value) => match self.writer.replace(call) {
                Some(other) => return conflict([other, call]),
                None => value,
            },
        };
        match *self.value.get_or_insert(value) == value {
            true => Ok(()),
            false => conflict(source.into_iter().chain([call])),
        }
    }
}

/// The observed versions in order, beginning with the initial one.
struct Versions<'a> {
    history: &'a History,
    seen: Vec<Seen<'a>>,
}

impl<'a> Versions<'a> {
    fn of(start: u64, value: &'a Value, history: &'a History) -> Result<Self, Stop> {
        let mut named: Vec<(u64, usize, Mention<'a>)> = Vec::new();
        for (call, interval) in history.iter().enumerate() {
            let is_possible = match (&interval.op, interval.ends) {
                (VersionedOp::Write(_, Some(_)) | VersionedOp::Cas(_, _, Some(_)), None)
                | (VersionedOp::Write(_, None) | VersionedOp::Cas(_, _, None), Some(_)) => {
                    return Err(Stop::Undecided);
                }
                (VersionedOp::Mismatch(_), _) | (_, None) => continue,
                (VersionedOp::Read(version, value), Some(_)) => {
                    named.push((*version, call, Mention::Reads(value)));
                    start <= *version
                }
                (VersionedOp::Write(value, Some(version)), Some(_)) => {
                    named.push((*version, call, Mention::Writes(value)));
                    start < *version
                }
                (VersionedOp::Cas(expected, value, Some(version)), Some(_)) => {
                    named.push((*expected, call, Mention::Finds));
                    named.push((*version, call, Mention::Writes(value)));
                    (start..*version).contains(expected)
                }
            };
            if !is_possible {
                return conflict([call]);
            }
        }
        named.sort_by_key(|(version, ..)| *version);
        let mut seen = vec![Seen {
            version: start,
            value: Some(value),
            ..Seen::default()
        }];
        for (version, call, mention) in named {
            if seen[seen.len() - 1].version < version {
                seen.push(Seen {
                    version,
                    named_by: Some(call),
                    ..Seen::default()
                });
            }
            let last = seen.len() - 1;
            seen[last].add(call, mention)?;
        }
        match seen.iter().all(|seen| seen.value.is_some()) {
            true => Ok(Versions { history, seen }),
            false => Err(Stop::Undecided),
        }
    }

    fn begins(&self, call: usize) -> u64 {
        self.history[call].begins
    }

    fn ends(&self, call: usize) -> u64 {
        self.history[call].ends.unwrap_or(u64::MAX)
    }

    /// Checks that each compare-and-set found the observed version just before the one it wrote.
    fn check_links(&self) -> Result<(), Stop> {
        for (before, seen) in self.seen.iter().zip(&self.seen[1..]) {
            if let Some(writer) = seen.writer
                && let VersionedOp::Cas(expected, ..) = self.history[writer].op
                && expected != before.version
            {
                return conflict(before.named_by.into_iter().chain([writer]));
            }
        }
        Ok(())
    }

    /// Checks that the version order agrees with the real-time order.
    fn check_times(&self) -> Result<(), Stop> {
        let mut last_begun: Option<usize> = None;
        for seen in &self.seen {
            for calls in [seen.writer.as_slice(), &seen.reads] {
                if let Some(last) = last_begun
                    && let Some(&call) = calls.iter().find(|c| self.ends(**c) < self.begins(last))
                {
                    return conflict([call, last]);
                }
                let latest = calls.iter().copied().chain(last_begun);
                last_begun = latest.max_by_key(|call| self.begins(*call));
            }
        }
        Ok(())
    }

    /// Assigns a writer with an unknown outcome to each version that needs one.
    fn find_writers(&mut self) -> Result<(), Stop> {
        let mut open = open_updates(self.history);
        let limits = self.limits();
        // For each value, the versions that need a plain write.
        let mut wanting: FxHashMap<&Value, Vec<usize>> = FxHashMap::default();
        for place in 1..self.seen.len() {
            let (None, Some(value)) = (self.seen[place].writer, self.seen[place].value) else {
                continue;
            };
            let mut take = |expected: Option<u64>| {
                let calls = open.get_mut(&(expected, value))?;
                calls.pop_if(|call| self.begins(*call) < limits[place].0)
            };
            let writer = take(Some(self.seen[place - 1].version)).or_else(|| {
                wanting.entry(value).or_default().push(place);
                take(None)
            });
            self.seen[place].writer = writer;
            if writer.is_some() {
                continue;
            }
            // A compare-and-set may expect a version that existed but was never observed.
            let is_unseen = |version| {
                self.seen
                    .binary_search_by_key(&version, |seen| seen.version)
                    .is_err()
            };
            if open
                .keys()
                .any(|(old, new)| *new == value && old.is_some_and(is_unseen))
            {
                return Err(Stop::Undecided);
            }
            // More versions need a write than there are writes. These calls show why.
            let mut calls = Vec::new();
            for &wanted in &wanting[value] {
                calls.push(limits[wanted].1);
                calls.extend(self.seen[wanted].reads.first());
                calls.extend(self.seen[wanted - 1].named_by);
            }
            return conflict(calls);
        }
        Ok(())
    }

    /// Returns for each version the earliest return on it or a larger one, as time and call.
    fn limits(&self) -> Vec<(u64, usize)> {
        let mut limits = vec![(u64::MAX, 0); self.seen.len()];
        let mut first = (u64::MAX, 0);
        for (place, seen) in self.seen.iter().enumerate().rev() {
            for &call in seen.reads.iter().chain(&seen.writer) {
                first = first.min((self.ends(call), call));
            }
            limits[place] = first;
        }
        limits
    }

    /// Places every compare-and-set mismatch at an observed version.
    fn fit_mismatches(&self) -> Result<(), Stop> {
        let mut mismatches: Vec<(u64, u64, u64)> = Vec::new();
        for interval in self.history {
            if let (VersionedOp::Mismatch(expected), Some(ends)) = (&interval.op, interval.ends) {
                mismatches.push((interval.begins, ends, *expected));
            }
        }
        mismatches.sort_unstable();
        // The return time and version index of each operation and each placed mismatch, consumed
        // in time order.
        let mut returns = Vec::new();
        // For each version, the time by which its writer and all operations on smaller versions
        // have begun. A mismatch placed there must return after that time.
        let mut begun: Vec<u64> = Vec::with_capacity(self.seen.len());
        let mut latest = 0;
        for (place, seen) in self.seen.iter().enumerate() {
            begun.push(latest.max(seen.writer.map_or(0, |writer| self.begins(writer))));
            for &call in seen.reads.iter().chain(&seen.writer) {
                latest = latest.max(self.begins(call));
                returns.push(Reverse((self.ends(call), place)));
            }
        }
        let mut returns = BinaryHeap::from(returns);
        let mut lowest = 0;
        for (begins, ends, expected) in mismatches {
            while let Some(&Reverse((returned, place))) = returns.peek()
                && returned < begins
            {
                lowest = lowest.max(place);
                returns.pop();
            }
            let place = lowest + usize::from(self.seen[lowest].version == expected);
            // `begun` only grows, so a later version would not fit either.
            if begun.get(place).is_none_or(|begun| *begun > ends) {
                return Err(Stop::Undecided);
            }
            returns.push(Reverse((ends, place)));
        }
        Ok(())
    }
}

/// Returns the updates with an unknown outcome by the version that they expect (`None` for a write)
/// and their value. Each list has the earliest invocation last.
fn open_updates(history: &History) -> FxHashMap<(Option<u64>, &Value), Vec<usize>> {
    let mut open: FxHashMap<_, Vec<usize>> = FxHashMap::default();
    for (call, interval) in history.iter().enumerate() {
        let kind = match (&interval.op, interval.ends) {
            (VersionedOp::Write(value, _), None) => (None, value),
            (VersionedOp::Cas(expected, value, _), None) => (Some(*expected), value),
            _ => continue,
        };
        open.entry(kind).or_default().push(call);
    }
    for calls in open.values_mut() {
        calls.sort_unstable_by_key(|call| Reverse(history[*call].begins));
    }
    open
}
