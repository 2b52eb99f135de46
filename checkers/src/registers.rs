//! Single-register histories with numbered values, the input of the fast engines.
//!
//! Many objects reduce to a register: a key in a store, a lock (free or held by an owner), an
//! element of a set, or a list whose contents reveal earlier appends. A model gives the reduction
//! in [`Model::register_view`](crate::Model::register_view). The register engines then decide the
//! history much faster than the general search could.

mod decide;
pub(crate) mod overwrite;
mod reveal;
mod stale;
mod unwritten;
pub(crate) mod zones;

pub(crate) use decide::{Opinion, decide, decide_and_locate, order, shortest_bad_prefix};
pub(crate) use reveal::{Step, view as revealed};
pub(crate) use stale::stale;

use crate::oracle::Interval;

/// An access to a register that holds values of type `V`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Access<V> {
    /// Reads this value.
    Read(V),
    /// Writes this value unconditionally.
    Write(V),
    /// Reads the first value and writes the second.
    Cas(V, V),
    /// Observes any value other than this one, and changes nothing.
    Not(V),
}

impl<V> Access<V> {
    /// Returns the value that the register must hold before the access.
    #[inline]
    pub(crate) fn finds(self) -> Option<V> {
        match self {
            Access::Read(value) | Access::Cas(value, _) => Some(value),
            Access::Write(_) | Access::Not(_) => None,
        }
    }

    /// Returns the value that the access writes.
    #[inline]
    pub(crate) fn leaves(self) -> Option<V> {
        match self {
            Access::Write(value) | Access::Cas(_, value) => Some(value),
            Access::Read(_) | Access::Not(_) => None,
        }
    }

    /// Replaces each value, the expected one first.
    pub(crate) fn map<W>(self, mut replace: impl FnMut(V) -> W) -> Access<W> {
        match self {
            Access::Read(value) => Access::Read(replace(value)),
            Access::Write(value) => Access::Write(replace(value)),
            Access::Cas(old, new) => Access::Cas(replace(old), replace(new)),
            Access::Not(value) => Access::Not(replace(value)),
        }
    }
}

impl Access<u32> {
    /// Returns the value that the register is known to hold after the access.
    #[inline]
    pub(crate) fn shows(self) -> Option<u32> {
        self.leaves().or(self.finds())
    }

    /// Returns whether the access is legal when the register holds `value`.
    #[inline]
    pub(crate) fn accepts(self, value: u32) -> bool {
        match self {
            Access::Read(found) | Access::Cas(found, _) => found == value,
            Access::Not(other) => other != value,
            Access::Write(_) => true,
        }
    }

    /// Turns a compare-and-set that changes nothing into a read.
    #[inline]
    pub(crate) fn plain(self) -> Self {
        match self {
            Access::Cas(old, new) if old == new => Access::Read(old),
            other => other,
        }
    }
}

/// A part of a history, translated operation by operation into equivalent register accesses.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RegisterView {
    /// The access of each operation, in input order. Values are numbered, and 0 is the initial one.
    pub accesses: Vec<Access<u32>>,
    /// How many values there are; every number in `accesses` is below it.
    pub values: u32,
    /// Whether some accesses were inferred from later observations.
    ///
    /// If so, the view is valid only for the whole history. The model must build a new view for a
    /// prefix, or after operations are given an unknown outcome. Otherwise the view can be
    /// truncated or weakened along with the history.
    pub looks_ahead: bool,
    /// Whether the view may be linearizable when the history is not, because it omits constraints
    /// that a register cannot express. If so, a linearization of the view is verified against the
    /// model. A linearization of the history is always one of the view.
    pub allows_more: bool,
}

impl RegisterView {
    /// Builds a view with the initial value `start` by mapping each operation through `access`.
    /// Returns `None` if `access` returns `None` for any operation.
    pub fn of<'a, Op: 'a, V: Eq + std::hash::Hash + 'a>(
        start: V,
        operations: impl IntoIterator<Item = &'a Op>,
        access: impl Fn(&'a Op) -> Option<Access<V>>,
    ) -> Option<Self> {
        let mut numbers = rustc_hash::FxHashMap::default();
        numbers.insert(start, 0);
        let mut number = |value: V| {
            let next = numbers.len() as u32;
            *numbers.entry(value).or_insert(next)
        };
        let mut accesses = Vec::new();
        for operation in operations {
            accesses.push(access(operation)?.map(&mut number));
        }
        Some(RegisterView {
            accesses,
            values: numbers.len() as u32,
            looks_ahead: false,
            allows_more: false,
        })
    }
}

/// The `returns` of a call that never returns: its outcome is unknown.
pub(crate) const OPEN: u32 = u32::MAX;

/// One operation on the register.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RegisterCall {
    pub access: Access<u32>,
    /// The index of the invocation in `moments`.
    pub begins: u32,
    /// The index of the return in `moments`, or [`OPEN`].
    pub returns: u32,
}

/// A history of one register, which starts with the value 0.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RegisterHistory {
    /// The calls in invocation order.
    pub calls: Vec<RegisterCall>,
    /// Invocations and returns in time order, encoded as `call << 1 | is_return`. Open calls have
    /// no return.
    pub moments: Vec<u32>,
    /// All values are below this number.
    pub values: u32,
}

impl RegisterHistory {
    /// Builds a history from intervals and their register view.
    pub(crate) fn from_view<Op>(view: &RegisterView, intervals: &[Interval<Op>]) -> Self {
        Self::from_moments(moments(intervals), |at| view.accesses[at], view.values).0
    }

    /// Builds a history from intervals, and also returns the interval index of each call.
    ///
    /// The intervals need not be sorted. Their times must be distinct, and only the order matters.
    pub(crate) fn from_intervals(
        intervals: &[Interval<Access<u32>>],
        values: u32,
    ) -> (Self, Vec<u32>) {
        Self::from_moments(moments(intervals), |at| intervals[at].op, values)
    }

    /// Builds a history from the moments of calls that are numbered from 0 in any order. Also
    /// returns the number that each call had.
    pub(crate) fn from_moments(
        mut moments: Vec<u32>,
        access: impl Fn(usize) -> Access<u32>,
        values: u32,
    ) -> (Self, Vec<u32>) {
        let invocations = moments.iter().filter(|&moment| moment & 1 == 0);
        let sources: Vec<u32> = invocations.map(|moment| moment >> 1).collect();
        let mut calls: Vec<RegisterCall> = Vec::with_capacity(sources.len());
        let mut numbers = vec![0; sources.len()];
        for (position, moment) in (0..).zip(&mut moments) {
            let source = (*moment >> 1) as usize;
            if *moment & 1 == 1 {
                calls[numbers[source] as usize].returns = position;
            } else {
                numbers[source] = calls.len() as u32;
                calls.push(RegisterCall {
                    access: access(source),
                    begins: position,
                    returns: OPEN,
                });
            }
            *moment = numbers[source] << 1 | (*moment & 1);
        }
        let history = RegisterHistory {
            calls,
            moments,
            values,
        };
        (history, sources)
    }
}

/// Returns the moments of the intervals in time order.
pub(crate) fn moments<Op>(intervals: &[Interval<Op>]) -> Vec<u32> {
    let mut stamped = Vec::with_capacity(2 * intervals.len());
    for (number, interval) in (0_u32..).zip(intervals) {
        stamped.push((interval.begins, number << 1));
        stamped.extend(interval.ends.map(|ends| (ends, number << 1 | 1)));
    }
    stamped.sort_unstable();
    stamped.into_iter().map(|(_, moment)| moment).collect()
}
