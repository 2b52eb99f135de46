//! Finds observations of a value that was certainly overwritten. These violations need no search,
//! and hold without the earlier history.

use super::{Access, OPEN, RegisterHistory};

/// A call that proves that a value was overwritten, and a later call that still observed it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Stale {
    /// A call that leaves another value, invoked after all writers of the stale value returned.
    pub overwriter: u32,
    /// The stale observer, invoked after `overwriter` returned.
    pub observer: u32,
}

/// A completed call and the register's value after it.
#[derive(Debug, Clone, Copy)]
struct Completed {
    call: u32,
    begins: u32,
    value: u32,
}

/// The most recently invoked completed call, and the most recent one with a different value.
#[derive(Debug, Clone, Copy, Default)]
struct Latest([Option<Completed>; 2]);

impl Latest {
    fn add(&mut self, completed: Completed) {
        let Latest([first, second]) = self;
        let is_later =
            |than: &Option<Completed>| than.is_none_or(|than| completed.begins > than.begins);
        if is_later(first) {
            if first.is_some_and(|first| first.value != completed.value) {
                *second = *first;
            }
            *first = Some(completed);
        } else if first.is_some_and(|first| first.value != completed.value) && is_later(second) {
            *second = Some(completed);
        }
    }

    fn other_than(&self, value: u32) -> Option<Completed> {
        let mut all = self.0.into_iter().flatten();
        all.find(|completed| completed.value != value)
    }
}

/// The writers of one value.
#[derive(Debug, Clone, Copy, Default)]
struct Sources {
    under_way: u32,
    /// The position of the latest return.
    last_end: u32,
}

/// A condition for a value to be stale. Tests disable each one to show that it is needed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Condition {
    /// No writer of the value is pending.
    NothingUnderWay,
    /// All writers of the value returned before the overwriter was invoked.
    OverBefore,
    /// The overwriter leaves a different value.
    Other,
    /// The overwriter returned before the observer was invoked.
    Before,
}

/// Finds the first observation of a value that was certainly overwritten. Prefers one whose
/// overwriter is a plain write, because a write does not depend on the earlier state.
pub(crate) fn stale(history: &RegisterHistory) -> Option<Stale> {
    let by_write = |access| matches!(access, Access::Write(_));
    stale_without(history, by_write, None).or_else(|| stale_without(history, |_| true, None))
}

fn stale_without(
    history: &RegisterHistory,
    may_overwrite: impl Fn(Access<u32>) -> bool,
    without: Option<Condition>,
) -> Option<Stale> {
    let needs = |condition| without != Some(condition);
    let mut sources = vec![Sources::default(); history.values as usize];
    let mut latest = Latest::default();
    // The value of `latest` at the invocation of each pending call.
    let mut before: Vec<(u32, Latest)> = Vec::new();
    for (position, &moment) in (0_u32..).zip(&history.moments) {
        let number = moment >> 1;
        let call = history.calls[number as usize];
        let (found, left) = match call.access {
            Access::Read(value) => (Some(value), Some(value)),
            Access::Write(value) => (None, Some(value)),
            Access::Cas(old, new) => (Some(old), Some(new)),
            Access::Not(_) => (None, None),
        };
        let leaves = left.filter(|&left| found != Some(left));
        if moment & 1 == 0 {
            if let Some(value) = leaves {
                sources[value as usize].under_way += 1;
            }
            if call.returns != OPEN {
                before.push((number, latest));
            }
            continue;
        }
        let place = before.iter().position(|(other, _)| *other == number)?;
        let (_, mut completed) = before.swap_remove(place);
        if !needs(Condition::Before) {
            completed = latest;
        }
        if let Some(value) = found {
            let Sources {
                under_way,
                last_end,
            } = sources[value as usize];
            let other = match needs(Condition::Other) {
                true => completed.other_than(value),
                false => completed.0[0],
            };
            let overwriter = other
                .filter(|_| under_way == 0 || !needs(Condition::NothingUnderWay))
                .filter(|other| other.begins >= last_end || !needs(Condition::OverBefore));
            if let Some(overwriter) = overwriter {
                return Some(Stale {
                    overwriter: overwriter.call,
                    observer: number,
                });
            }
        }
        if let Some(value) = leaves {
            let of = &mut sources[value as usize];
            of.under_way -= 1;
            of.last_end = position;
        }
        if let Some(value) = left.filter(|_| may_overwrite(call.access)) {
            latest.add(Completed {
                call: number,
                begins: call.begins,
                value,
            });
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use rayon::prelude::*;

    use super::*;
    use crate::limits::Budget;
    use crate::registers::{Excerpt, decide_excerpt};
    use crate::search::Decision;
    use crate::testing::{chance, random_intervals};
    use crate::{Cancel, Limits};

    /// Counts the histories reported as stale, and the linearizable ones among them.
    fn found(without: Option<Condition>) -> (u64, u64) {
        (0..20_000_u64)
            .into_par_iter()
            .map(|seed| {
                let mut chance = chance(seed);
                let intervals = random_intervals(&mut chance, 8, 3, |chance| {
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
                let by_write = |access| seed % 2 == 0 || matches!(access, Access::Write(_));
                if stale_without(&history, by_write, without).is_none() {
                    return (0, 0);
                }
                let whole = Excerpt::whole(history, true);
                let budget = Budget::new(&Limits::default(), &Cancel::new());
                let has_order = decide_excerpt(&whole, &budget) == Decision::Linearizable;
                (1, u64::from(has_order))
            })
            .reduce(|| (0, 0), |a, b| (a.0 + b.0, a.1 + b.1))
    }

    /// Goal: every reported stale read is a violation, and every condition is needed. Method:
    /// compare with the engine on random histories, then disable each condition in turn.
    #[test]
    #[ignore = "slow"]
    fn a_stale_read_is_a_violation() {
        let (stale, wrong) = found(None);
        assert!(stale > 1_000 && wrong == 0, "{stale} {wrong}");
        let conditions = [
            Condition::NothingUnderWay,
            Condition::OverBefore,
            Condition::Other,
            Condition::Before,
        ];
        for condition in conditions {
            let (_, wrong) = found(Some(condition));
            assert!(wrong > 0, "{condition:?} is not needed");
        }
    }
}
