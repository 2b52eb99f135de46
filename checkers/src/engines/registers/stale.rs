//! Finds observations of a value that was certainly overwritten. These violations need no search,
//! and hold without the earlier history.

use std::cmp::Reverse;

use rustc_hash::FxHashMap;

use super::{OPEN, RegisterHistory};
use crate::model::Access;

/// A call that proves that a value was overwritten, and a later call that still observed it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Stale {
    /// A call that leaves another value, invoked after all writers of the stale value returned.
    pub overwriter: u32,
    /// The stale observer, invoked after `overwriter` returned.
    pub observer: u32,
}

/// Finds the first observation of a value that was certainly overwritten. Prefers one whose
/// overwriter is a plain write, because a write does not depend on the earlier state. Only the
/// moments before `end` count.
pub(crate) fn stale(history: &RegisterHistory, end: usize) -> Option<Stale> {
    let by_write = |access| matches!(access, Access::Write(_));
    stale_after(history, end, by_write).or_else(|| stale_after(history, end, |_| true))
}

fn stale_after(
    history: &RegisterHistory,
    end: usize,
    may_overwrite: fn(Access<u32>) -> bool,
) -> Option<Stale> {
    let call = |number: u32| history.calls[number as usize];
    let shown = |number: u32| call(number).access.shows();
    // For each value, the last return among its writers invoked so far.
    let mut written_until = vec![0; history.values as usize];
    // The most recently invoked completed call, and the most recent one that shows another value.
    let mut latest: [Option<u32>; 2] = [None; 2];
    // For each pending observer, the best overwriter that had returned at its invocation.
    let mut overwriters: FxHashMap<u32, u32> = FxHashMap::default();
    for &moment in history.moments.iter().take(end) {
        let number = moment >> 1;
        let (access, returns) = (call(number).access.plain(), call(number).returns);
        if moment & 1 == 0 {
            if let Some(value) = access.leaves() {
                written_until[value as usize] = returns.max(written_until[value as usize]);
            }
            if access.finds().is_some() && returns != OPEN {
                let mut others = latest.into_iter().flatten();
                let overwriter = others.find(|&other| shown(other) != access.finds());
                overwriters.extend(overwriter.map(|overwriter| (number, overwriter)));
            }
            continue;
        }
        if let Some(value) = access.finds()
            && let Some(overwriter) = overwriters.remove(&number)
            && call(overwriter).begins >= written_until[value as usize]
        {
            return Some(Stale {
                overwriter,
                observer: number,
            });
        }
        if access.shows().is_some() && may_overwrite(access) {
            let mut all = [latest[0], latest[1], Some(number)];
            all.sort_unstable_by_key(|&number| Reverse(number));
            let differs = |&other: &u32| shown(other) != all[0].and_then(shown);
            latest = [all[0], all.into_iter().flatten().find(differs)];
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engines::oracle;
    use crate::model::numbered::Numbered;
    use crate::testing::{chance, random_intervals};

    /// The definition of [`Stale`], without the single pass.
    fn is_stale(history: &RegisterHistory, overwriter: usize, observer: usize) -> bool {
        let (overwriter, observer) = (history.calls[overwriter], history.calls[observer]);
        let found = observer.access.finds();
        let calls = history.calls.iter();
        let mut writers = calls
            .filter(|call| call.access.plain().leaves() == found && call.begins < observer.returns);
        found.is_some()
            && observer.returns != OPEN
            && overwriter.returns < observer.begins
            && ![None, found].contains(&overwriter.access.shows())
            && writers.all(|writer| writer.returns < overwriter.begins)
    }

    /// Goal: every stale read is found, and is a violation from any start. Method: compare with the
    /// definition and the oracle on random histories.
    #[test]
    fn a_stale_read_is_found_and_is_a_violation() {
        let mut found = 0;
        for seed in 0..4_000 {
            let intervals = random_intervals(&mut chance(seed), 8, 3, |chance| {
                let mut value = || chance.below(4) as u32;
                let (a, b) = (value(), value());
                match chance.below(7) {
                    0..3 => Access::Write(a),
                    3..5 => Access::Read(a),
                    5 => Access::Cas(a, b),
                    _ => Access::Not(a),
                }
            });
            let (history, _) = RegisterHistory::from_intervals(&intervals, 4);
            let overwrites = |&call: &usize| (0..8).any(|other| is_stale(&history, call, other));
            let is_write = |call: usize| matches!(history.calls[call].access, Access::Write(_));
            let mut overwriters = (0..8).filter(overwrites);
            let Some(stale) = stale(&history, usize::MAX) else {
                assert_eq!(overwriters.next(), None, "{intervals:#?}");
                continue;
            };
            let (overwriter, observer) = (stale.overwriter as usize, stale.observer as usize);
            assert!(is_stale(&history, overwriter, observer), "{intervals:#?}");
            assert_eq!(is_write(overwriter), overwriters.any(is_write));
            for start in 0..4 {
                let truth = oracle::is_linearizable(&Numbered, &start, &intervals, u64::MAX);
                assert_eq!(truth, Some(false), "{intervals:#?}");
            }
            found += 1;
        }
        assert!((200..3_800).contains(&found), "{found}");
    }
}
