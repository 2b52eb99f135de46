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

use histories::Value;
use rustc_hash::FxHashMap;

use super::VersionedOp;
use crate::Monitored;
use crate::oracle::Interval;

type History = [Interval<VersionedOp>];

/// Decides the history of a register with this initial version and value.
///
/// Returns `None` if the versions are not enough: a completed update did not report its version, a
/// version is known only from a compare-and-set that found it, or a mismatch cannot be placed.
pub(super) fn decide(version: u64, value: &Value, history: &History) -> Option<Monitored> {
    let versions = match Versions::of(version, value, history)? {
        Ok(versions) => versions,
        Err(calls) => return Some(violated(calls)),
    };
    if let Err(calls) = versions.check_links().and_then(|()| versions.check_times()) {
        return Some(violated(calls));
    }
    let writers = match versions.find_writers()? {
        Ok(writers) => writers,
        Err(calls) => return Some(violated(calls)),
    };
    versions
        .fit_mismatches(&writers)
        .then_some(Monitored::Linearizable)
}

fn violated(mut calls: Vec<usize>) -> Monitored {
    calls.sort_unstable();
    calls.dedup();
    Monitored::Violated(calls)
}

/// A version that was seen.
#[derive(Debug)]
struct Seen<'a> {
    version: u64,
    /// `None` if the version appears only as the expected version of a compare-and-set.
    value: Option<&'a Value>,
    /// The completed operation that wrote it.
    writer: Option<usize>,
    reads: Vec<usize>,
    /// Some operation that names it.
    named_by: Option<usize>,
}

/// The observed versions in order, beginning with the initial one.
struct Versions<'a> {
    history: &'a History,
    seen: Vec<Seen<'a>>,
}

/// Operations that contradict each other.
type Conflict = Vec<usize>;

impl<'a> Versions<'a> {
    fn of(start: u64, value: &'a Value, history: &'a History) -> Option<Result<Self, Conflict>> {
        // Every mention of a version, with the call and its role.
        let mut named: Vec<(u64, usize, Mention<'a>)> = Vec::new();
        for (call, interval) in history.iter().enumerate() {
            let version = match (&interval.op, interval.ends) {
                (VersionedOp::Write(_, Some(_)) | VersionedOp::Cas(_, _, Some(_)), None)
                | (VersionedOp::Write(_, None) | VersionedOp::Cas(_, _, None), Some(_)) => {
                    return None;
                }
                (VersionedOp::Mismatch(_), _) | (_, None) => continue,
                (VersionedOp::Read(version, value), Some(_)) => {
                    named.push((*version, call, Mention::Reads(value)));
                    *version
                }
                (VersionedOp::Write(value, Some(version)), Some(_)) => {
                    named.push((*version, call, Mention::Writes(value)));
                    version.saturating_sub(1)
                }
                (VersionedOp::Cas(expected, value, Some(version)), Some(_)) => {
                    named.push((*expected, call, Mention::Finds));
                    named.push((*version, call, Mention::Writes(value)));
                    if version <= expected {
                        return Some(Err(vec![call]));
                    }
                    *expected
                }
            };
            if version < start {
                return Some(Err(vec![call]));
            }
        }
        named.sort_by_key(|(version, ..)| *version);
        let mut versions = Versions {
            history,
            seen: vec![Seen {
                version: start,
                value: Some(value),
                writer: None,
                reads: Vec::new(),
                named_by: None,
            }],
        };
        for (version, call, mention) in named {
            if let Err(conflict) = versions.add(version, call, mention) {
                return Some(Err(conflict));
            }
        }
        let is_vague = |seen: &Seen<'_>| seen.value.is_none();
        (!versions.seen.iter().any(is_vague)).then_some(Ok(versions))
    }

    /// Records a mention of a version. Versions must be added in ascending order.
    fn add(&mut self, version: u64, call: usize, mention: Mention<'a>) -> Result<(), Conflict> {
        if self.seen.last().is_none_or(|last| last.version < version) {
            self.seen.push(Seen {
                version,
                value: None,
                writer: None,
                reads: Vec::new(),
                named_by: Some(call),
            });
        }
        let is_start = self.seen.len() == 1;
        let Some(seen) = self.seen.last_mut() else {
            return Ok(());
        };
        let value = match mention {
            Mention::Finds => return Ok(()),
            Mention::Reads(value) => {
                seen.reads.push(call);
                value
            }
            Mention::Writes(value) => {
                let other = seen.writer.replace(call);
                if other.is_some() || is_start {
                    return Err(other.into_iter().chain([call]).collect());
                }
                value
            }
        };
        match seen.value {
            Some(known) if known != value => {
                // The other value came from the writer, the first read or the initial state.
                let is_write = matches!(mention, Mention::Writes(_));
                let source = seen
                    .writer
                    .filter(|_| !is_write)
                    .or(seen.reads.first().copied());
                Err(source.into_iter().chain([call]).collect())
            }
            _ => {
                seen.value = Some(value);
                Ok(())
            }
        }
    }

    fn begins(&self, call: usize) -> u64 {
        self.history[call].begins
    }

    fn ends(&self, call: usize) -> u64 {
        self.history[call].ends.unwrap_or(u64::MAX)
    }

    /// Checks that each compare-and-set found the observed version just before the one it wrote.
    fn check_links(&self) -> Result<(), Conflict> {
        for pair in self.seen.windows(2) {
            let [before, seen] = pair else { continue };
            let Some(writer) = seen.writer else { continue };
            if let VersionedOp::Cas(expected, ..) = self.history[writer].op
                && expected != before.version
            {
                return Err(before.named_by.into_iter().chain([writer]).collect());
            }
        }
        Ok(())
    }

    /// Checks that the version order agrees with the real-time order.
    fn check_times(&self) -> Result<(), Conflict> {
        let mut last_begun: Option<usize> = None;
        for seen in &self.seen {
            let steps: [&[usize]; 2] = [seen.writer.as_slice(), &seen.reads];
            for calls in steps {
                for &call in calls {
                    if let Some(last) = last_begun
                        && self.ends(call) < self.begins(last)
                    {
                        return Err(vec![call, last]);
                    }
                }
                let latest = calls.iter().copied().chain(last_begun);
                last_begun = latest.max_by_key(|call| self.begins(*call));
            }
        }
        Ok(())
    }

    /// Assigns a writer with an unknown outcome to each version that needs one.
    fn find_writers(&self) -> Option<Result<Vec<Option<usize>>, Conflict>> {
        let mut open = Open::of(self.history);
        let limits = self.limits();
        let mut writers = vec![None; self.seen.len()];
        // For each value, the versions that need a plain write.
        let mut wanting: FxHashMap<&Value, Vec<usize>> = FxHashMap::default();
        for place in 1..self.seen.len() {
            let (seen, before) = (&self.seen[place], &self.seen[place - 1]);
            let (None, Some(value)) = (seen.writer, seen.value) else {
                continue;
            };
            let (limit, limited_by) = limits[place];
            if let Some(cas) = open.take_cas(before.version, value, limit) {
                writers[place] = Some(cas);
                continue;
            }
            let wanting = wanting.entry(value).or_default();
            wanting.push(place);
            if let Some(write) = open.take_write(value, limit) {
                writers[place] = Some(write);
                continue;
            }
            if open.may_come_from_unseen(value, self) {
                return None;
            }
            // More versions need a write than there are writes. These calls show why.
            let mut calls = vec![limited_by];
            for &wanted in wanting.iter() {
                calls.push(limits[wanted].1);
                calls.extend(self.seen[wanted].reads.first());
                calls.extend(self.seen[wanted - 1].named_by);
            }
            return Some(Err(calls));
        }
        Some(Ok(writers))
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

    /// Returns whether every compare-and-set mismatch can be placed at an observed version.
    fn fit_mismatches(&self, writers: &[Option<usize>]) -> bool {
        let mut mismatches: Vec<(usize, u64)> = Vec::new();
        for (call, interval) in self.history.iter().enumerate() {
            if let (VersionedOp::Mismatch(version), Some(_)) = (&interval.op, interval.ends) {
                mismatches.push((call, *version));
            }
        }
        if mismatches.is_empty() {
            return true;
        }
        mismatches.sort_unstable_by_key(|(call, _)| self.begins(*call));
        // The return time and version index of each operation and each placed mismatch, consumed
        // in time order.
        let mut returns: Vec<(u64, usize)> = Vec::new();
        // For each version, the time by which its writer and all operations on smaller versions
        // have begun. A mismatch placed there must return after that time.
        let mut begun: Vec<u64> = Vec::with_capacity(self.seen.len());
        let mut latest = 0;
        for (place, seen) in self.seen.iter().enumerate() {
            let writer = seen.writer.or(writers[place]);
            latest = writer.map_or(latest, |writer| latest.max(self.begins(writer)));
            begun.push(latest);
            for &read in &seen.reads {
                latest = latest.max(self.begins(read));
            }
            let completed = seen.reads.iter().chain(&seen.writer);
            returns.extend(completed.map(|call| (self.ends(*call), place)));
        }
        let mut returns: std::collections::BinaryHeap<_> =
            returns.into_iter().map(std::cmp::Reverse).collect();
        let mut lowest = 0;
        for (call, expected) in mismatches {
            while let Some(std::cmp::Reverse((ends, place))) = returns.peek().copied()
                && ends < self.begins(call)
            {
                lowest = lowest.max(place);
                returns.pop();
            }
            let place = lowest + usize::from(self.seen[lowest].version == expected);
            // `begun` only grows, so a later version would not fit either.
            if begun
                .get(place)
                .is_none_or(|begun| *begun > self.ends(call))
            {
                return false;
            }
            returns.push(std::cmp::Reverse((self.ends(call), place)));
        }
        true
    }
}

/// How an operation names a version.
#[derive(Debug, Clone, Copy)]
enum Mention<'a> {
    Reads(&'a Value),
    Writes(&'a Value),
    Finds,
}

/// The updates with an unknown outcome, latest invocation first.
struct Open<'a> {
    writes: FxHashMap<&'a Value, Vec<(u64, usize)>>,
    cas: FxHashMap<(u64, &'a Value), Vec<(u64, usize)>>,
}

impl<'a> Open<'a> {
    fn of(history: &'a History) -> Self {
        let mut open = Open {
            writes: FxHashMap::default(),
            cas: FxHashMap::default(),
        };
        for (call, interval) in history.iter().enumerate() {
            let list = match &interval.op {
                _ if interval.ends.is_some() => continue,
                VersionedOp::Write(value, _) => open.writes.entry(value).or_default(),
                VersionedOp::Cas(expected, value, _) => {
                    open.cas.entry((*expected, value)).or_default()
                }
                VersionedOp::Read(..) | VersionedOp::Mismatch(_) => continue,
            };
            list.push((interval.begins, call));
        }
        for list in open.writes.values_mut().chain(open.cas.values_mut()) {
            list.sort_unstable_by(|a, b| b.cmp(a));
        }
        open
    }

    fn take_write(&mut self, value: &'a Value, limit: u64) -> Option<usize> {
        take(self.writes.get_mut(value)?, limit)
    }

    fn take_cas(&mut self, expected: u64, value: &'a Value, limit: u64) -> Option<usize> {
        take(self.cas.get_mut(&(expected, value))?, limit)
    }

    /// Returns whether a compare-and-set to `value` expects an unobserved version, which may still
    /// have existed.
    fn may_come_from_unseen(&self, value: &Value, versions: &Versions<'_>) -> bool {
        let is_seen = |version: u64| {
            let found = versions
                .seen
                .binary_search_by_key(&version, |seen| seen.version);
            found.is_ok()
        };
        let mut unseen = self.cas.keys().filter(|(expected, _)| !is_seen(*expected));
        unseen.any(|(_, left)| **left == *value)
    }
}

/// Removes and returns the earliest call, if it begins before `limit`.
fn take(list: &mut Vec<(u64, usize)>, limit: u64) -> Option<usize> {
    let (begins, call) = *list.last()?;
    (begins < limit).then(|| {
        list.pop();
        call
    })
}
