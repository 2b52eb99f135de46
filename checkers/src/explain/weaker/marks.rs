//! Checks weaker guarantees of objects whose reads reveal earlier updates: lists, sets, versions.

use histories::Value;
use rustc_hash::{FxHashMap, FxHashSet};

use super::stale::{self, Stale};
use super::{Answer, Cause};
use crate::groups::grouped;
use crate::limits::Budget;
use crate::model::Marks;
use crate::results::Guarantee;

/// One operation. Times are positions in the history.
#[derive(Debug, Clone)]
pub(super) struct Call {
    /// Its number in the part.
    pub number: u32,
    pub process: u64,
    pub begins: u64,
    /// `None` when its outcome is unknown.
    pub ends: Option<u64>,
    pub marks: Marks,
}

/// The operations that have marks at one place.
#[derive(Debug)]
pub(super) struct Marked {
    /// The completed operations, in invocation order.
    calls: Vec<Call>,
    /// Elements that are removed at some point, so reads may lack them.
    removed: FxHashSet<Value>,
}

/// Checks a guarantee at all places. Returns `None` if it does not apply to these operations.
pub(super) fn check(all: &[Marked], guarantee: Guarantee, budget: &Budget) -> Option<Answer> {
    let answers = all.iter().filter_map(|marked| match guarantee {
        Guarantee::ComparableReads => marked.comparable(budget),
        _ => Some(marked.session(guarantee, budget)),
    });
    let mut answers = answers.peekable();
    answers.peek()?;
    // Once the time is up at one place, no violation can be found at a later one.
    let worst = answers.find(|answer| *answer != Answer::Holds);
    Some(worst.unwrap_or(Answer::Holds))
}

impl Marked {
    /// Groups operations by place and keeps the places that have an observation.
    pub(super) fn all(calls: impl IntoIterator<Item = (Value, Call)>) -> Vec<Self> {
        let mut places = grouped(calls);
        places.retain(|calls| calls.iter().any(|call| call.marks.is_seen()));
        let marked = |mut calls: Vec<Call>| {
            let removed = calls.iter().filter_map(|call| match &call.marks {
                Marks::Removes(element) => Some(element.clone()),
                _ => None,
            });
            let removed = removed.collect();
            calls.retain(|call| call.ends.is_some());
            Marked { calls, removed }
        };
        places.into_iter().map(marked).collect()
    }

    /// Checks that for any two observations, one includes everything in the other.
    fn comparable(&self, budget: &Budget) -> Option<Answer> {
        let reads = self.calls.iter().filter_map(|call| match &call.marks {
            Marks::Finds { elements, .. } => Some((elements.len(), call)),
            _ => None,
        });
        let mut reads: Vec<(usize, &Call)> = reads.collect();
        if reads.is_empty() || !self.removed.is_empty() {
            return None;
        }
        reads.sort_by_key(|(found, read)| (*found, read.ends));
        // Inclusion is transitive, so comparing each read with the next larger one is enough.
        for &[(_, smaller), (_, larger)] in reads.array_windows() {
            if budget.check().is_err() {
                return Some(Answer::out_of_time());
            }
            if larger.marks.is_behind(&smaller.marks, &self.removed) {
                return Some(Answer::Broken(match smaller.ends < larger.ends {
                    true => Cause::Behind(smaller.number, larger.number),
                    false => Cause::Behind(larger.number, smaller.number),
                }));
            }
        }
        Some(Answer::Holds)
    }

    /// Checks that each observation includes its process's earlier observations (monotonic reads)
    /// or its earlier completed updates (read your writes).
    fn session(&self, guarantee: Guarantee, budget: &Budget) -> Answer {
        let mut before: FxHashMap<u64, Vec<&Call>> = FxHashMap::default();
        let mut broken = Vec::new();
        let is_behind =
            |call: &Call, earlier: &Call| call.marks.is_behind(&earlier.marks, &self.removed);
        for call in &self.calls {
            let known = before.entry(call.process).or_default();
            if call.marks.is_seen() && !known.is_empty() {
                if budget.check().is_err() {
                    return Answer::out_of_time();
                }
                let found = call.marks.set();
                let reached = match call.marks {
                    Marks::Level(_) => known.partition_point(|it| !is_behind(call, it)),
                    _ => 0,
                };
                let missed =
                    known[reached..]
                        .iter()
                        .find(|earlier| match (&earlier.marks, &found) {
                            // As `is_behind`, without a pass over the elements for each add.
                            (Marks::Adds(added), Some(found)) => {
                                !self.removed.contains(added) && !found.contains(added)
                            }
                            _ => is_behind(call, earlier),
                        });
                broken.extend(missed.map(|earlier| (call.ends, earlier.number, call.number)));
            }
            match (guarantee, call.marks.is_seen()) {
                // The last read is enough: either it includes the earlier ones, or the first
                // violation was already found.
                (Guarantee::MonotonicReads, true) => *known = vec![call],
                // The first update above a level is one that raised it, so the levels stay sorted.
                (Guarantee::ReadYourWrites, false) => {
                    match (known.last().map(|it| &it.marks), &call.marks) {
                        (Some(Marks::Leaves(highest)), Marks::Leaves(level))
                            if level <= highest => {}
                        _ => known.push(call),
                    }
                }
                _ => {}
            }
        }
        match broken.into_iter().min() {
            Some((_, first, second)) => Answer::Broken(Cause::Behind(first, second)),
            None => Answer::Holds,
        }
    }

    /// Returns all stale observations, or `None` if the budget runs out.
    pub(super) fn behind(&self, budget: &Budget) -> Option<Vec<Stale>> {
        let (mut adds, mut updates, mut reads) = (Vec::new(), Vec::new(), Vec::new());
        for call in &self.calls {
            match (&call.marks, call.ends) {
                (Marks::Adds(element), Some(ends)) => adds.push((ends, call.number, element)),
                (Marks::Leaves(level), Some(ends)) => updates.push((ends, call.number, *level)),
                (Marks::Level(level), _) => reads.push((call.begins, call.number, *level)),
                _ => {}
            }
        }
        let mut behind = stale::measure(updates, reads);
        // Only the first add of each element counts, and only if nothing removes the element.
        adds.sort_unstable();
        let mut added: FxHashMap<&Value, u64> = FxHashMap::default();
        adds.retain(|&(ends, _, element)| {
            !self.removed.contains(element) && *added.entry(element).or_insert(ends) == ends
        });
        for call in &self.calls {
            let Some(found) = call.marks.set() else {
                continue;
            };
            budget.check().ok()?;
            let due = &adds[..adds.partition_point(|(ends, ..)| *ends < call.begins)];
            let shown = found.iter().filter_map(|element| added.get(element));
            let shown = shown.filter(|ends| **ends < call.begins).count();
            let first = due.iter().find(|(.., element)| !found.contains(element));
            behind.extend(first.map(|&(_, overwriter, _)| Stale {
                read: call.number,
                writes: (due.len() - shown) as u64,
                overwriter,
            }));
        }
        Some(behind)
    }
}
