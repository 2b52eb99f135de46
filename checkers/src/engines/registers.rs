//! Single-register histories with numbered values, the input of the fast engines.
//!
//! Many objects reduce to a register: a key in a store, a lock (free or held by an owner), an
//! element of a set, or a list whose contents reveal earlier appends. A model gives the reduction
//! in [`Model::register_view`](crate::Model::register_view). The register engines then decide the
//! history much faster than the general search could.

mod decide;
pub(crate) mod overwrite;
mod stale;
pub(crate) mod zones;

use crate::model::{Access, Interval, RegisterView};
pub(crate) use decide::{Opinion, decide, decide_and_locate, order, shortest_bad_prefix};
pub(crate) use stale::stale;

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

/// Returns the first call to complete with a value that is not the initial one and has no writer
/// invoked by then.
pub(crate) fn unwritten(history: &RegisterHistory) -> Option<u32> {
    let mut known = vec![false; history.values as usize];
    *known.first_mut()? = true;
    history.moments.iter().find_map(|&moment| {
        let number = moment >> 1;
        let access = history.calls[number as usize].access.plain();
        if moment & 1 == 1 {
            return (!known[access.finds()? as usize]).then_some(number);
        }
        known[access.leaves()? as usize] = true;
        None
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::numbered::Numbered;
    use crate::model::{Access, Interval, Monitored};
    use crate::testing::compare::{Comparison, Tally, compare, every};

    fn judge(history: &[Interval<Access<u32>>]) -> Comparison {
        let (registers, sources) = RegisterHistory::from_intervals(history, 3);
        let found = unwritten(&registers);
        let blamed = found.map(|call| vec![sources[call as usize] as usize]);
        compare(&Numbered, history, blamed.map(Monitored::Violated))
    }

    fn tally() -> Tally {
        let accesses = [
            Access::Read(0),
            Access::Read(1),
            Access::Write(0),
            Access::Write(1),
            Access::Cas(0, 1),
            Access::Cas(1, 2),
            Access::Cas(1, 1),
            Access::Not(1),
        ];
        every(3, &accesses, |_| true, judge)
    }

    /// Goal: a read of an unwritten value is a violation by itself. Method: compare with the oracle
    /// on all small histories.
    #[test]
    fn a_read_of_an_unwritten_value_has_no_order() {
        let right = tally();
        assert_eq!(right.wrong, 0, "{:?}", right.example);
        assert!(right.violated > 1_000, "{right:?}");
    }
}
