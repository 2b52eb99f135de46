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

use super::{NEVER, sorted, violated};
use crate::model::{Interval, Monitored};
use crate::models::{MutexOp, Owner};

/// Decides the history of a lock that starts free.
pub(crate) fn decide(history: &[Interval<MutexOp>]) -> Option<Monitored> {
    let owners = by_owner(history)?;
    let found = contradiction(&owners);
    Some(found.map_or(Monitored::Linearizable, violated))
}

/// Returns conflicting calls, if there are any.
fn contradiction(owners: &[OwnerOps]) -> Option<Vec<usize>> {
    let (mut holds, mut windows) = (Vec::new(), Vec::new());
    for owner in owners {
        let turns = match owner.alternating() {
            Ok(turns) => turns,
            Err(turn) => return Some(owner.out_of_turn(&turn)),
        };
        for pair in turns.chunks_exact(2) {
            let (acquire, release) = (pair[0], pair[1]);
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

/// The operations of one owner, sorted by start time.
struct OwnerOps {
    ended: Vec<Turn>,
    /// Either acquires or releases.
    open: Vec<Turn>,
}

/// Groups the operations by owner. Returns `None` if the monitor does not apply.
fn by_owner(history: &[Interval<MutexOp>]) -> Option<Vec<OwnerOps>> {
    let mut owners: FxHashMap<&Owner, Vec<Turn>> = FxHashMap::default();
    for (call, interval) in history.iter().enumerate() {
        let (owner, acquires) = match &interval.op {
            MutexOp::Acquire(owner) => (owner, true),
            MutexOp::Release(owner) => (owner, false),
            MutexOp::AcquireRefused | MutexOp::ReleaseRefused(_) => match interval.ends {
                Some(_) => return None,
                None => continue,
            },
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
        let are_alike = open.iter().all(|turn| turn.acquires == open[0].acquires);
        let are_sequential = ended.is_sorted_by(|one, next| one.ends <= next.begins);
        (are_alike && are_sequential).then_some(OwnerOps { ended, open })
    }

    /// Returns acquires and releases in turn: the completed ones, the open ones needed between
    /// them, and a final release. Fails with the first operation that cannot alternate.
    fn alternating(&self) -> Result<Vec<Turn>, Turn> {
        let mut open = self.open.iter().copied();
        let mut turns: Vec<Turn> = Vec::new();
        for &turn in &self.ended {
            let is_held = turns.last().is_some_and(|last| last.acquires);
            if turn.acquires == is_held {
                let fits = |other: &Turn| other.acquires != is_held && other.begins < turn.ends;
                turns.push(open.next().filter(fits).ok_or(turn)?);
            }
            turns.push(turn);
        }
        if let Some(&last) = turns.last().filter(|last| last.acquires) {
            let never = Turn {
                begins: NEVER,
                ends: NEVER,
                ..last
            };
            turns.push(open.find(|turn| !turn.acquires).unwrap_or(never));
        }
        Ok(turns)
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
