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
//! The monitor does not apply if an owner has concurrent operations. In two cases it decides only
//! some histories:
//!
//! - An unused open release and an unused open acquire of one owner can together *split* a hold. A
//!   contradiction counts only if it needs no such hold.
//! - Refusals are ignored, so a history with one can only be refuted.
//!
//! An open acquire is ignored if its owner never released the lock afterwards.

use rustc_hash::FxHashMap;

use super::{NEVER, sorted, violated};
use crate::model::{Interval, Monitored};
use crate::models::{MutexOp, Owner};

/// Decides the history of a lock that starts free.
pub(crate) fn decide(history: &[Interval<MutexOp>]) -> Option<Monitored> {
    let owners = by_owner(history)?;
    match contradiction(&owners, |_| true) {
        None => (!has_refusal(history)).then_some(Monitored::Linearizable),
        Some(_) => contradiction(&owners, |pair| !pair.may_split).map(violated),
    }
}

/// Implements `Model::round_trips`, if the monitor applies and nothing was refused.
///
/// Between a completed acquire and the next completed release, the owner has only open operations,
/// which can be left out with them. A pair with an open operation can be left out if no earlier hold
/// can be split: the owner's earlier open operations are then used just as they are paired here.
pub(crate) fn round_trips(history: &[Interval<MutexOp>]) -> Option<Vec<[usize; 2]>> {
    let mut trips = Vec::new();
    for owner in by_owner(history).filter(|_| !has_refusal(history))? {
        let mut may_split = false;
        for pair in owner.pairs().0 {
            let calls = [pair.acquire.call, pair.release.call];
            let is_completed = pair.acquire.ends != NEVER && pair.release.ends != NEVER;
            may_split |= pair.may_split;
            if is_completed || (!may_split && pair.release.begins != NEVER) {
                trips.push(calls);
            }
        }
    }
    trips.sort_unstable_by_key(|[acquire, release]| *acquire.max(release));
    Some(trips)
}

fn has_refusal(history: &[Interval<MutexOp>]) -> bool {
    let mut completed = history.iter().filter(|interval| interval.ends.is_some());
    completed.any(|it| matches!(it.op, MutexOp::AcquireRefused | MutexOp::ReleaseRefused(_)))
}

/// Returns conflicting calls, if there are any. Only the pairs that are `wanted` count.
fn contradiction(owners: &[OwnerOps], wanted: fn(&Pair) -> bool) -> Option<Vec<usize>> {
    let (mut holds, mut windows) = (Vec::new(), Vec::new());
    for owner in owners {
        let (pairs, misfit) = owner.pairs();
        if let Some(turn) = misfit {
            return Some(owner.out_of_turn(&turn));
        }
        for pair in pairs.into_iter().filter(wanted) {
            let (acquire, release) = (pair.acquire, pair.release);
            let (list, begins, ends) = match acquire.ends < release.begins {
                true => (&mut holds, acquire.ends, release.begins),
                false => {
                    let begins = acquire.begins.max(release.begins);
                    (&mut windows, begins, acquire.ends.min(release.ends))
                }
            };
            list.push(Held {
                owner,
                begins,
                ends,
                release,
            });
        }
    }
    holds.sort_unstable_by_key(|hold| hold.begins);
    if let Some(pair) = holds.windows(2).find(|pair| pair[1].begins < pair[0].ends) {
        let time = pair[1].begins;
        return Some([pair[0].evidence(time), pair[1].evidence(time)].concat());
    }
    windows.iter().find_map(|window| {
        let begun = holds.partition_point(|hold| hold.begins < window.begins);
        let hold = holds[..begun]
            .last()
            .filter(|hold| window.ends < hold.ends)?;
        let own = window.owner.ended_by(window.ends, |_| true);
        Some([hold.evidence(window.ends), own].concat())
    })
}

/// An acquire or a release.
#[derive(Debug, Clone, Copy)]
struct Turn {
    begins: u64,
    ends: u64,
    acquires: bool,
    call: usize,
}

/// An acquire and the release that follows it.
struct Pair {
    acquire: Turn,
    release: Turn,
    /// Whether open operations can free the lock in between.
    may_split: bool,
}

/// The operations of one owner, sorted by start time.
struct OwnerOps {
    ended: Vec<Turn>,
    open: Vec<Turn>,
}

/// Groups the operations by owner. Returns `None` if the monitor does not apply.
fn by_owner(history: &[Interval<MutexOp>]) -> Option<Vec<OwnerOps>> {
    let mut owners: FxHashMap<&Owner, Vec<Turn>> = FxHashMap::default();
    for (call, interval) in history.iter().enumerate() {
        let (owner, acquires) = match &interval.op {
            MutexOp::Acquire(owner) => (owner, true),
            MutexOp::Release(owner) => (owner, false),
            MutexOp::AcquireRefused | MutexOp::ReleaseRefused(_) => continue,
        };
        owners.entry(owner).or_default().push(Turn {
            begins: interval.begins,
            ends: interval.ends.unwrap_or(NEVER),
            acquires,
            call,
        });
    }
    let owners = sorted(owners.into_values(), |turns| turns[0].call);
    owners.into_iter().map(OwnerOps::of).collect()
}

impl OwnerOps {
    /// Returns `None` if the monitor does not apply to these operations.
    fn of(turns: Vec<Turn>) -> Option<Self> {
        let turns = sorted(turns, |turn| turn.begins).into_iter();
        let (mut open, ended): (Vec<Turn>, Vec<Turn>) = turns.partition(|turn| turn.ends == NEVER);
        // Keep only the open acquires that a completed release could need.
        let last_release = ended.iter().rfind(|turn| !turn.acquires);
        let needed = last_release.map_or(0, |turn| turn.ends);
        open.retain(|turn| !turn.acquires || turn.begins < needed);
        let are_sequential = ended.is_sorted_by(|one, next| one.ends <= next.begins);
        are_sequential.then_some(OwnerOps { ended, open })
    }

    /// Pairs the completed operations, with the open ones needed between them and a final release.
    /// Stops at the first operation that cannot alternate, and returns it too.
    fn pairs(&self) -> (Vec<Pair>, Option<Turn>) {
        let of_kind = |acquires: bool| self.open.iter().filter(move |it| it.acquires == acquires);
        let [mut releases, mut acquires] = [false, true].map(|it| of_kind(it).copied().peekable());
        let (mut pairs, mut held) = (Vec::new(), None);
        let mut pair = |acquire, release, may_split| {
            pairs.push(Pair {
                acquire,
                release,
                may_split,
            });
        };
        for &turn in &self.ended {
            let fits = |open: &Turn| open.begins < turn.ends;
            match (held.take(), turn.acquires) {
                (None, true) => {}
                (Some(acquire), false) => {
                    let spare = [releases.peek(), acquires.peek()];
                    pair(acquire, turn, spare.iter().all(|it| it.is_some_and(fits)));
                }
                (Some(acquire), true) => match releases.next_if(fits) {
                    Some(release) => pair(acquire, release, false),
                    None => return (pairs, Some(turn)),
                },
                (None, false) => match acquires.next_if(fits) {
                    Some(acquire) => pair(acquire, turn, false),
                    None => return (pairs, Some(turn)),
                },
            }
            held = turn.acquires.then_some(turn);
        }
        if let Some(last) = held {
            let never = Turn {
                begins: NEVER,
                ends: NEVER,
                ..last
            };
            pair(last, releases.next().unwrap_or(never), false);
        }
        (pairs, None)
    }

    /// Returns the calls that completed by `time` and that `wanted` accepts.
    fn ended_by(&self, time: u64, wanted: impl Fn(&Turn) -> bool) -> Vec<usize> {
        let is_wanted = |turn: &&Turn| turn.ends <= time && wanted(turn);
        let turns = self.ended.iter().filter(is_wanted);
        turns.map(|turn| turn.call).collect()
    }

    /// Counts the acquires or the releases that began before `time`.
    fn begun(&self, acquires: bool, time: u64) -> usize {
        let has_begun = |turn: &&Turn| turn.acquires == acquires && turn.begins < time;
        self.ended
            .iter()
            .chain(&self.open)
            .filter(has_begun)
            .count()
    }

    /// Returns calls that prove that `turn` cannot alternate. The calls of its own kind suffice if
    /// there are too few of the other kind.
    fn out_of_turn(&self, turn: &Turn) -> Vec<usize> {
        let alike = self.ended_by(turn.ends, |other| other.acquires == turn.acquires);
        let needed = alike.len() - usize::from(turn.acquires);
        if self.begun(!turn.acquires, turn.ends) < needed {
            return alike;
        }
        self.ended_by(turn.ends, |_| true)
    }
}

/// A hold or a window: the owner has the lock throughout the span, or for one instant in it.
struct Held<'a> {
    owner: &'a OwnerOps,
    begins: u64,
    ends: u64,
    release: Turn,
}

impl Held<'_> {
    /// Returns calls that prove that the owner holds the lock at `time`.
    ///
    /// The acquires suffice if fewer releases have begun, since all of those are needed between
    /// them. Otherwise the completed release that ended the hold is included, so that no other
    /// release can replace it.
    fn evidence(&self, time: u64) -> Vec<usize> {
        let acquires = self.owner.ended_by(time, |turn| turn.acquires);
        if self.owner.begun(false, time) < acquires.len() {
            return acquires;
        }
        let until = match self.release.ends {
            NEVER => time,
            released => released.max(time),
        };
        self.owner.ended_by(until, |_| true)
    }
}

#[cfg(test)]
mod tests;
