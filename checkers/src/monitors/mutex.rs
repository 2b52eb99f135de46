//! A monitor for locks whose owners each run one operation at a time.
//!
//! An owner's acquires and releases must alternate. Between two consecutive completed operations of
//! the same kind, an open operation of the other kind must have taken effect. The earliest unused
//! one is as good as any. An open release is best placed as early as possible.
//!
//! This pairs each owner's operations. If the acquire ends before the release begins, the lock is
//! certainly held in between, which is a *hold*. If the two overlap because one is open, the lock
//! need only be held for one instant in a *window*. The window starts when both have begun and ends
//! when the completed one returns.
//!
//! The history is linearizable if and only if every owner's operations alternate, no two holds
//! overlap, and no window lies inside a hold. To linearize it, place completed acquires at their
//! ends and releases at their starts. Place the pair of each window at an instant in the window
//! when the lock is free. Holds are disjoint, so a window that is not inside one has such an
//! instant. The check takes `O(n log n)`.
//!
//! The monitor does not apply if:
//!
//! - an owner has concurrent operations,
//! - an owner has both open acquires *and* open releases, which together could split a hold, or
//! - an acquire or a release was refused.
//!
//! An open acquire is ignored if its owner never released the lock afterwards.

use rustc_hash::FxHashMap;

use super::{NEVER, Span};
use crate::Monitored;
use crate::models::{MutexOp, Owner};
use crate::oracle::Interval;

/// Decides the history of a lock that starts free.
pub(crate) fn decide(history: &[Interval<MutexOp>]) -> Option<Monitored> {
    let owners = by_owner(history)?;
    let mut plan = Plan::default();
    for (number, own) in owners.iter().enumerate() {
        if let Err(out_of_turn) = own.plan(number, &mut plan) {
            return Some(violated(own.out_of_turn(&out_of_turn)));
        }
    }
    plan.holds.sort_unstable_by_key(|hold| hold.span.begins);
    if let Some((first, second)) = plan.overlap() {
        let time = second.span.begins;
        let mut calls = owners[first.owner].holding(&first, time);
        calls.extend(owners[second.owner].holding(&second, time));
        return Some(violated(calls));
    }
    if let Some((window, hold)) = plan.closed_window() {
        let time = window.span.ends;
        let mut calls = owners[hold.owner].holding(&hold, time);
        calls.extend(owners[window.owner].ended_by(time, |_| true));
        return Some(violated(calls));
    }
    Some(Monitored::Linearizable)
}

fn violated(mut calls: Vec<usize>) -> Monitored {
    calls.sort_unstable();
    Monitored::Violated(calls)
}

/// The operations of one owner.
#[derive(Debug, Default)]
struct OwnerOps {
    /// The completed operations, sorted by start time.
    ended: Vec<Completed>,
    /// The start times of the open acquires and releases, sorted.
    open_acquires: Vec<u64>,
    open_releases: Vec<u64>,
}

/// A completed acquire or release.
#[derive(Debug, Clone, Copy)]
struct Completed {
    span: Span,
    acquires: bool,
    call: usize,
}

/// Groups the operations by owner. Returns `None` if the monitor does not apply.
fn by_owner(history: &[Interval<MutexOp>]) -> Option<Vec<OwnerOps>> {
    let mut numbers: FxHashMap<&Owner, usize> = FxHashMap::default();
    let mut owners: Vec<OwnerOps> = Vec::new();
    for (call, interval) in history.iter().enumerate() {
        let (owner, acquires) = match &interval.op {
            MutexOp::Acquire(owner) => (owner, true),
            MutexOp::Release(owner) => (owner, false),
            MutexOp::AcquireRefused | MutexOp::ReleaseRefused(_) => {
                if interval.ends.is_some() {
                    return None;
                }
                continue;
            }
        };
        let next = owners.len();
        let number = *numbers.entry(owner).or_insert(next);
        if number == next {
            owners.push(OwnerOps::default());
        }
        let own = &mut owners[number];
        let begins = interval.begins;
        match (interval.ends, acquires) {
            (Some(ends), _) => own.ended.push(Completed {
                span: Span { begins, ends },
                acquires,
                call,
            }),
            (None, true) => own.open_acquires.push(begins),
            (None, false) => own.open_releases.push(begins),
        }
    }
    owners
        .iter_mut()
        .all(OwnerOps::sort_and_check)
        .then_some(owners)
}

impl OwnerOps {
    /// Sorts the operations and returns whether the monitor applies to them.
    fn sort_and_check(&mut self) -> bool {
        self.ended.sort_unstable_by_key(|turn| turn.span.begins);
        self.open_releases.sort_unstable();
        self.open_acquires.sort_unstable();
        // Keep only the open acquires that a completed release could need.
        let last_release = self.ended.iter().rev().find(|turn| !turn.acquires);
        let needed = last_release.map_or(0, |turn| turn.span.ends);
        let count = self
            .open_acquires
            .partition_point(|begins| *begins < needed);
        self.open_acquires.truncate(count);
        let both = !self.open_acquires.is_empty() && !self.open_releases.is_empty();
        let are_concurrent = |pair: &[Completed]| pair[1].span.begins < pair[0].span.ends;
        !(both || self.ended.windows(2).any(are_concurrent))
    }

    /// Adds this owner's holds and windows. Fails with the first operation that cannot alternate.
    fn plan(&self, owner: usize, plan: &mut Plan) -> Result<(), Completed> {
        let mut open_acquires = self.open_acquires.iter().copied().peekable();
        let mut open_releases = self.open_releases.iter().copied().peekable();
        let mut held: Option<Completed> = None;
        for turn in &self.ended {
            let before = |begins: &u64| *begins < turn.span.ends;
            match (held.take(), turn.acquires) {
                (None, true) => held = Some(*turn),
                (Some(acquire), false) => {
                    plan.hold(owner, &acquire, turn.span.begins, Some(turn.span.ends));
                }
                (Some(acquire), true) => {
                    match open_releases.next_if(before) {
                        Some(release) => plan.hold(owner, &acquire, release, None),
                        None => return Err(*turn),
                    }
                    held = Some(*turn);
                }
                (None, false) => match open_acquires.next_if(before) {
                    Some(acquire) => plan.windows.push(Held {
                        owner,
                        span: Span {
                            begins: acquire.max(turn.span.begins),
                            ends: turn.span.ends,
                        },
                        release_end: None,
                    }),
                    None => return Err(*turn),
                },
            }
        }
        if let Some(acquire) = held {
            let release = open_releases.next().unwrap_or(NEVER);
            plan.hold(owner, &acquire, release, None);
        }
        Ok(())
    }

    /// Returns the calls that completed by `time` and that `wanted` accepts.
    fn ended_by(&self, time: u64, wanted: impl Fn(&Completed) -> bool) -> Vec<usize> {
        self.ended
            .iter()
            .filter(|turn| turn.span.ends <= time && wanted(turn))
            .map(|turn| turn.call)
            .collect()
    }

    /// Counts the acquires or the releases that began before `time`.
    fn begun(&self, acquires: bool, time: u64) -> usize {
        let open = match acquires {
            true => &self.open_acquires,
            false => &self.open_releases,
        };
        let ended = self.ended.iter().filter(|turn| turn.acquires == acquires);
        open.partition_point(|begins| *begins < time)
            + ended.filter(|turn| turn.span.begins < time).count()
    }

    /// Returns calls that prove that this owner holds the lock at `time`.
    ///
    /// The acquires suffice if fewer releases have begun, since all of those are needed between
    /// them. Otherwise the completed release that ended the hold is included, so that no other
    /// release can replace it.
    fn holding(&self, hold: &Held, time: u64) -> Vec<usize> {
        let acquires = self.ended_by(time, |turn| turn.acquires);
        if self.begun(false, time) < acquires.len() {
            return acquires;
        }
        let release_end = hold.release_end.unwrap_or(0);
        self.ended_by(time.max(release_end), |_| true)
    }

    /// Returns calls that prove that `turn` cannot alternate. The calls of its own kind suffice if
    /// there are too few of the other kind.
    fn out_of_turn(&self, turn: &Completed) -> Vec<usize> {
        let time = turn.span.ends;
        let alike = self.ended_by(time, |other| other.acquires == turn.acquires);
        let others = self.begun(!turn.acquires, time);
        let needed = alike.len() - usize::from(turn.acquires);
        if others < needed {
            return alike;
        }
        self.ended_by(time, |_| true)
    }
}

/// A hold or a window: the owner has the lock throughout the span, or for one instant in it.
#[derive(Debug, Clone, Copy)]
struct Held {
    owner: usize,
    span: Span,
    /// The end time of the release, if it completed.
    release_end: Option<u64>,
}

/// The holds and windows of all owners.
#[derive(Debug, Default)]
struct Plan {
    holds: Vec<Held>,
    windows: Vec<Held>,
}

impl Plan {
    /// Adds the hold or window between `acquire` and a release that begins at `release`.
    /// `release_end` is the end time of that release, if it completed.
    fn hold(&mut self, owner: usize, acquire: &Completed, release: u64, release_end: Option<u64>) {
        let Span { begins, ends } = acquire.span;
        let (list, begins, ends) = match ends < release {
            true => (&mut self.holds, ends, release),
            false => (&mut self.windows, begins.max(release), ends),
        };
        let span = Span { begins, ends };
        list.push(Held {
            owner,
            span,
            release_end,
        });
    }

    /// Finds two overlapping holds. The second begins during the first.
    fn overlap(&self) -> Option<(Held, Held)> {
        self.holds
            .windows(2)
            .find(|pair| pair[1].span.begins < pair[0].span.ends)
            .map(|pair| (pair[0], pair[1]))
    }

    /// Finds a window and a hold that contains it. The holds must be disjoint.
    fn closed_window(&self) -> Option<(Held, Held)> {
        self.windows.iter().find_map(|window| {
            let begun = self
                .holds
                .partition_point(|hold| hold.span.begins < window.span.begins);
            let hold = self.holds[begun.checked_sub(1)?];
            (window.span.ends < hold.span.ends).then_some((*window, hold))
        })
    }
}

#[cfg(test)]
mod tests;
