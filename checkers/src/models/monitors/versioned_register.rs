//! Decides histories of a versioned register from their versions.
//!
//! Each observed version was current for one period, and these periods are in version order. A
//! compare-and-set counts as a read of the version that it found, without its value. So a history
//! is linearizable if and only if:
//!
//! 1. All operations agree on the value and the writer of each version, and no version is below the
//!    initial one.
//! 2. No observed version lies between the one a compare-and-set found and the one it wrote.
//! 3. No operation on a larger version returns before one on a smaller version begins. No read
//!    returns before the writer of its version begins.
//! 4. Open updates lead to each observed version that has no completed writer. They must begin
//!    before any operation on this or a larger version returns. An update that names a version fits
//!    between only one pair of observed versions, so these are preferred. Otherwise the version
//!    needs a plain write of its own: of its value, or of any value if that is unknown or a
//!    compare-and-set can follow. The deadline only grows with the version. So the latest write of
//!    a value is as good as any, and leaves the earlier ones for the versions that accept all.
//!
//! All other open updates are treated as not having happened. Sort the rest by version, and
//! linearize each at the latest invocation among itself and its predecessors. By 3 and 4, that is
//! before it returns.
//!
//! A compare-and-set mismatch does not say which version it found. The monitor guesses one, and
//! checks the history again with the mismatch as a read of it.

use std::cmp::Reverse;
use std::collections::{BTreeSet, BinaryHeap};

use histories::Value;
use rustc_hash::{FxHashMap, FxHashSet};

use super::{NEVER, sorted, violated};
use crate::model::{Interval, Monitored};
use crate::models::VersionedOp::{self, Cas, Differs, Mismatch, Read, Swap, Write};

type History = [Interval<VersionedOp>];
/// The error holds operations that contradict each other.
type Checked<T = ()> = Result<T, Vec<usize>>;
/// A version, an operation that names it, and how.
type Named<'a> = (u64, usize, Mention<'a>);

/// Decides the history of a register with this initial version and value, if no `cas` compares values.
///
/// Returns `None` if the versions show no violation, but a completed update did not report its
/// version or the guess for the mismatches fails.
pub(crate) fn decide(version: u64, value: &Value, history: &History) -> Option<Monitored> {
    let check = |guessed| Versions::of(version, value, history, guessed)?.check();
    let guessed = match check(Vec::new()).and_then(|versions| versions.guess_mismatches()) {
        Ok(guessed) => guessed?,
        Err(calls) => return Some(violated(calls)),
    };
    let is_vague = |it: &Interval<_>| matches!(it.op, Write(_, None) | Cas(_, _, None));
    let is_exact = !history.iter().any(|it| it.ends.is_some() && is_vague(it));
    (is_exact && (guessed.is_empty() || check(guessed).is_ok())).then_some(Monitored::Linearizable)
}

/// How an operation names a version.
#[derive(Clone, Copy)]
enum Mention<'a> {
    Reads(Option<&'a Value>),
    Writes(&'a Value),
    Replaces,
}

/// A version that was seen.
#[derive(Default)]
struct Seen<'a> {
    version: u64,
    /// `None` if no operation shows it.
    value: Option<&'a Value>,
    /// The completed operation that wrote it.
    writer: Option<usize>,
    /// When its writer began, which may be an open one. `find_writers` sets this.
    begun: u64,
    reads: Vec<usize>,
    /// The compare-and-set that found it.
    replacer: Option<usize>,
    /// An operation that names it, with its value if any does.
    named_by: Option<usize>,
}

impl<'a> Seen<'a> {
    /// Records a mention of this version.
    fn add(&mut self, call: usize, mention: Mention<'a>) -> Checked {
        let (rival, value) = match mention {
            Mention::Reads(value) => (None, value),
            Mention::Writes(value) => (self.writer.replace(call), Some(value)),
            Mention::Replaces => (self.replacer.replace(call), None),
        };
        if self.writer != Some(call) {
            self.reads.push(call);
        }
        match (self.value, value) {
            _ if rival.is_some() => return Err(rival.into_iter().chain([call]).collect()),
            (None, _) => (self.value, self.named_by) = (value, Some(call)),
            (Some(known), Some(value)) if known != value => {
                return Err(self.named_by.into_iter().chain([call]).collect());
            }
            _ => {}
        }
        Ok(())
    }
}

/// The observed versions in order, beginning with the initial one.
struct Versions<'a> {
    history: &'a History,
    seen: Vec<Seen<'a>>,
    /// The updates that may have written any observed version. Each that names a version has the
    /// largest version that it can follow. They are sorted by that, so plain writes come first.
    open: Vec<(Option<u64>, usize)>,
}

impl<'a> Versions<'a> {
    fn of(
        start: u64,
        value: &'a Value,
        history: &'a History,
        mut named: Vec<Named<'a>>,
    ) -> Checked<Self> {
        let mut open = Vec::new();
        for (call, Interval { op, ends, .. }) in history.iter().enumerate() {
            let (follows, made) = match op {
                Mismatch(_) | Write(_, None) | Swap(..) | Differs(_) => (None, None),
                Read(version, _) => (Some(*version), None),
                Write(value, Some(made)) => (Some(made.saturating_sub(1)), Some((*made, value))),
                Cas(expected, value, made) => (Some(*expected), made.map(|made| (made, value))),
            };
            let is_possible = follows.is_none_or(|follows| {
                start <= follows && made.is_none_or(|(made, _)| follows < made)
            });
            let is_update = matches!(op, Write(..) | Cas(..));
            if is_possible && is_update && (ends.is_none() || made.is_none()) {
                open.push((follows, call));
            }
            match op {
                _ if ends.is_none() => continue,
                _ if !is_possible => return Err(vec![call]),
                Read(version, value) => named.push((*version, call, Mention::Reads(Some(value)))),
                Cas(expected, ..) => named.push((*expected, call, Mention::Replaces)),
                Write(..) | Mismatch(_) | Swap(..) | Differs(_) => {}
            }
            named.extend(made.map(|(made, value)| (made, call, Mention::Writes(value))));
        }
        open.sort_unstable();
        let unseen = |version, value| Seen {
            version,
            value,
            ..Seen::default()
        };
        let mut seen = vec![unseen(start, Some(value))];
        for (version, call, mention) in sorted(named, |(version, ..)| *version) {
            if seen[seen.len() - 1].version < version {
                seen.push(unseen(version, None));
            }
            let last = seen.len() - 1;
            seen[last].add(call, mention)?;
        }
        Ok(Versions {
            history,
            seen,
            open,
        })
    }

    fn check(mut self) -> Checked<Self> {
        self.check_links()?;
        self.check_times()?;
        self.find_writers()?;
        Ok(self)
    }

    fn begins(&self, call: usize) -> u64 {
        self.history[call].begins
    }

    fn ends(&self, call: usize) -> u64 {
        self.history[call].ends.unwrap_or(NEVER)
    }

    /// Checks that each compare-and-set found the observed version just before the one it wrote.
    fn check_links(&self) -> Checked {
        for (before, seen) in self.seen.iter().zip(&self.seen[1..]) {
            if let Some(writer) = seen.writer
                && let Cas(expected, ..) = self.history[writer].op
                && expected != before.version
            {
                return Err(before.named_by.into_iter().chain([writer]).collect());
            }
        }
        Ok(())
    }

    /// Checks that the version order agrees with the real-time order.
    fn check_times(&self) -> Checked {
        let mut last_begun: Option<usize> = None;
        for seen in &self.seen {
            for calls in [seen.writer.as_slice(), &seen.reads] {
                if let Some(last) = last_begun
                    && let Some(&call) = calls.iter().find(|c| self.ends(**c) < self.begins(last))
                {
                    return Err(vec![call, last]);
                }
                let latest = calls.iter().copied().chain(last_begun);
                last_begun = latest.max_by_key(|call| self.begins(*call));
            }
        }
        Ok(())
    }

    /// Assigns an open writer to each version that needs one.
    fn find_writers(&mut self) -> Checked {
        let limits = self.limits();
        // The versions that need a plain write, each with the value that it must have.
        let mut wanting: Vec<(usize, Option<&Value>)> = Vec::new();
        for (place, &(limit, _)) in limits.iter().enumerate().skip(1) {
            let chain = |after_write| self.chain(place, limit, after_write);
            let writer = self.seen[place].writer.or_else(|| chain(false));
            if writer.is_none() {
                let value = self.seen[place].value;
                wanting.push((place, value.filter(|_| chain(true).is_none())));
            }
            self.seen[place].begun = writer.map_or(0, |writer| self.begins(writer));
        }
        let mut writes: FxHashMap<&Value, BTreeSet<(u64, usize)>> = FxHashMap::default();
        for &(_, call) in &self.open {
            if let Write(value, None) = &self.history[call].op {
                let write = (self.begins(call), call);
                writes.entry(value).or_default().insert(write);
            }
        }
        // These calls show that the versions up to `last` need more writes of `value` than exist.
        let blame = |seen: &[Seen<'_>], last: usize, value: Option<&Value>| {
            let rivals = wanting.iter().filter(|(place, wanted)| {
                value.is_none_or(|value| *place <= last && *wanted == Some(value))
            });
            let calls = rivals.flat_map(|&(place, _)| {
                let named = seen[place - 1..=place].iter().flat_map(|it| it.named_by);
                named.chain([limits[place].1])
            });
            Vec::from_iter(calls)
        };
        for &(place, value) in &wanting {
            let Some(value) = value else { continue };
            let writes = writes.entry(value).or_default();
            let latest = writes.range(..(limits[place].0, 0)).next_back().copied();
            let write = latest.ok_or_else(|| blame(&self.seen, place, Some(value)))?;
            writes.remove(&write);
            self.seen[place].begun = write.0;
        }
        let mut rest = sorted(writes.into_values().flatten(), |write| *write).into_iter();
        for &(place, _) in wanting.iter().filter(|(_, value)| value.is_none()) {
            let earliest = rest.next().filter(|write| write.0 < limits[place].0);
            let write = earliest.ok_or_else(|| blame(&self.seen, place, None))?;
            self.seen[place].begun = write.0;
        }
        Ok(())
    }

    /// Finds open updates that name versions, begin before `limit`, and lead to the version at
    /// `place` from the one before it, or from a plain write after that. Returns the last of them.
    fn chain(&self, place: usize, limit: u64, after_write: bool) -> Option<usize> {
        let (before, seen) = (self.seen[place - 1].version, &self.seen[place]);
        let from = |version| self.open.partition_point(|it| it.0 < Some(version));
        // The reachable versions are those in `made`, and all that are larger than `above`.
        let (mut made, mut above) = (FxHashSet::default(), after_write.then_some(before));
        for &(_, call) in &self.open[from(before)..from(seen.version)] {
            let is_reached = |version: &u64| {
                *version == before
                    || made.contains(version)
                    || above.is_some_and(|it| it < *version)
            };
            let (expected, value, version) = match &self.history[call].op {
                _ if self.begins(call) > limit => continue,
                Write(value, version) => (None, value, *version),
                Cas(old, value, version) if is_reached(old) => (Some(*old), value, *version),
                _ => continue,
            };
            if version.is_none_or(|it| it == seen.version)
                && seen.value.is_none_or(|it| it == value)
            {
                return Some(call);
            }
            made.extend(version);
            above = above.or(expected.filter(|_| version.is_none()));
        }
        None
    }

    /// Returns for each version the earliest return on it or a larger one, as time and call.
    fn limits(&self) -> Vec<(u64, usize)> {
        let mut limits = vec![(NEVER, 0); self.seen.len()];
        let mut first = (NEVER, 0);
        for (place, seen) in self.seen.iter().enumerate().rev() {
            for &call in seen.reads.iter().chain(&seen.writer) {
                first = first.min((self.ends(call), call));
            }
            limits[place] = first;
        }
        limits
    }

    /// Guesses for each mismatch the largest version of the operations that returned before it, or
    /// a later one if it expected that.
    fn guess_mismatches(&self) -> Checked<Option<Vec<Named<'a>>>> {
        let calls = self.history.iter().enumerate();
        let mismatches = calls.filter_map(|(call, interval)| match interval.op {
            Mismatch(expected) if interval.ends.is_some() => Some((call, expected)),
            _ => None,
        });
        let returns = self.seen.iter().flat_map(|seen| {
            let calls = seen.reads.iter().chain(&seen.writer);
            calls.map(|&call| Reverse((self.ends(call), seen.version)))
        });
        let mut returns: BinaryHeap<_> = returns.collect();
        let (mut lowest, mut guessed) = (self.seen[0].version, Vec::new());
        for (call, expected) in sorted(mismatches, |(call, _)| self.begins(*call)) {
            while let Some(&Reverse((returned, version))) = returns.peek()
                && returned < self.begins(call)
            {
                lowest = lowest.max(version);
                returns.pop();
            }
            let version = match lowest == expected {
                true => self.after(expected, call)?,
                false => Some(lowest),
            };
            let Some(version) = version else {
                return Ok(None);
            };
            returns.push(Reverse((self.ends(call), version)));
            guessed.push((version, call, Mention::Reads(None)));
        }
        Ok(Some(guessed))
    }

    /// Guesses the version that `mismatch` found after `version`: the next observed one if its
    /// writer began in time. Fails if `version` was current during all of the mismatch.
    fn after(&self, version: u64, mismatch: usize) -> Checked<Option<u64>> {
        let place = self.seen.partition_point(|seen| seen.version <= version);
        let (seen, next) = (&self.seen[place - 1], self.seen.get(place));
        let is_early = |call: &usize| self.ends(*call) < self.begins(mismatch);
        let is_late = |call: &usize| self.ends(mismatch) < self.begins(*call);
        let early = seen.reads.iter().copied().chain(seen.writer).find(is_early);
        let adjacent = next.filter(|next| next.version - 1 == version);
        let writer = adjacent.and_then(|next| next.writer);
        if seen.version == version
            && (place == 1 || early.is_some())
            && let Some(late) = seen.reads.iter().copied().chain(writer).find(is_late)
        {
            return Err(early.into_iter().chain([mismatch, late]).collect());
        }
        let next = next.filter(|next| next.begun < self.ends(mismatch));
        Ok(next.map(|next| next.version).or(version.checked_add(1)))
    }
}
