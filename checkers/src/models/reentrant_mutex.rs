//! A lock that its holder may take again.

use histories::{Events, Operation, Value};
use rustc_hash::FxHashSet;

use super::InitialError;
use super::owner::{self, Owner, Request};
use super::{Descriptor, FEWER_CLIENTS, Object};
use crate::model::erased::Erased;
use crate::model::{Interval, Model, ModelError, key_of};

pub(super) static REENTRANT_MUTEX: Descriptor = Descriptor {
    name: "reentrant-mutex",
    build: |initial, _| Ok(Erased::new(ReentrantMutex::new(initial)?)),
    object: Object::Lock,
    is_by_key: true,
    are_parts_keys: true,
    reads: &[],
    easier: FEWER_CLIENTS,
};

/// `states_after` gives up above this many states. Checking the updates themselves is then faster.
const STATES_MAX: usize = 1_024;

/// The model `reentrant-mutex`: each key is a lock that its holder may acquire again. It becomes
/// free after as many releases as acquires.
#[derive(Debug, Clone)]
pub struct ReentrantMutex(());

/// An operation on a reentrant lock.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum ReentrantMutexOp {
    /// Acquired the lock while it was free or held by the same owner.
    Acquire(Owner),
    /// Released the lock once.
    Release(Owner),
    /// Found it held by another owner.
    AcquireRefused(Owner),
    /// Found that this owner does not hold it.
    ReleaseRefused(Owner),
}

/// The holder of a reentrant lock and its hold count.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Hold {
    owner: Owner,
    depth: u64,
}

impl ReentrantMutex {
    /// Creates the model. All locks start free, so `initial` must be `None` or nil.
    pub fn new(initial: Option<&Value>) -> Result<Self, InitialError> {
        owner::starts_free("reentrant-mutex", initial).map(ReentrantMutex)
    }
}

impl Model for ReentrantMutex {
    /// `None` while it is free.
    type State = Option<Hold>;
    type Op = ReentrantMutexOp;

    fn name(&self) -> &'static str {
        REENTRANT_MUTEX.name
    }

    fn parse(&self, operation: &Operation) -> Result<Option<ReentrantMutexOp>, ModelError> {
        Ok(Some(match owner::parse(self.name(), operation)? {
            (Request::Acquire, true, owner) => ReentrantMutexOp::Acquire(owner),
            (Request::Release, true, owner) => ReentrantMutexOp::Release(owner),
            (Request::Acquire, false, owner) => ReentrantMutexOp::AcquireRefused(owner),
            (Request::Release, false, owner) => ReentrantMutexOp::ReleaseRefused(owner),
        }))
    }

    fn part(&self, operation: &Operation, _op: &ReentrantMutexOp) -> Option<Value> {
        Some(key_of(operation))
    }

    fn initial(&self, _part: Option<&Value>) -> Option<Hold> {
        None
    }

    fn step(&self, state: &Option<Hold>, op: &ReentrantMutexOp) -> Option<Option<Hold>> {
        // The owner's hold count, or `None` if another owner holds the lock.
        let depth = |owner: &Owner| match state {
            None => Some(0),
            Some(hold) => (hold.owner == *owner).then_some(hold.depth),
        };
        match op {
            ReentrantMutexOp::Acquire(by) => Some(hold(by, depth(by)?.saturating_add(1))),
            ReentrantMutexOp::Release(by) => Some(hold(by, depth(by)?.checked_sub(1)?)),
            ReentrantMutexOp::AcquireRefused(by) => depth(by).is_none().then(|| state.clone()),
            ReentrantMutexOp::ReleaseRefused(by) => {
                matches!(depth(by), None | Some(0)).then(|| state.clone())
            }
        }
    }

    fn is_observer(&self, op: &ReentrantMutexOp) -> bool {
        granted(op).is_none()
    }

    /// A dropped acquire lowers the hold count by one, until the release that would free the lock.
    /// A free start allows everything that a release by an initial holder allows.
    fn unobserved(
        &self,
        starts: &[Self::State],
        completed: &[&ReentrantMutexOp],
        open: &[&ReentrantMutexOp],
    ) -> Vec<bool> {
        let starts_held = !starts.contains(&None);
        owner::unobserved(completed, open, granted, |_| starts_held)
    }

    fn redundant(&self, history: &[Interval<&ReentrantMutexOp>]) -> Vec<usize> {
        let acquires = |op: &ReentrantMutexOp| matches!(op, ReentrantMutexOp::Acquire(_));
        owner::redundant(history, owner_of, acquires)
    }

    /// The lock is free, or held by the owner of the last update. The hold count goes up to that
    /// owner's releases in `rest`, plus one to represent all counts that never reach zero.
    fn states_after(
        &self,
        updates: &[&ReentrantMutexOp],
        rest: &[&ReentrantMutexOp],
    ) -> Option<Vec<Option<Hold>>> {
        let requests = updates.iter().filter_map(|op| granted(op));
        let owners: FxHashSet<&Owner> = requests.map(|(_, owner)| owner).collect();
        if owners.is_empty() {
            return Some(Vec::new());
        }
        let mut states = vec![None];
        for owner in owners {
            let release = ReentrantMutexOp::Release(owner.clone());
            let releases = rest.iter().filter(|op| ***op == release).count();
            if states.len() + releases >= STATES_MAX {
                return None;
            }
            states.extend((1..=releases as u64 + 1).map(|depth| hold(owner, depth)));
        }
        Some(states)
    }

    fn round_trips(&self, history: &[Interval<ReentrantMutexOp>]) -> Vec<[usize; 2]> {
        owner::round_trips(history, granted)
    }

    fn describe(&self, op: &ReentrantMutexOp) -> String {
        match op {
            ReentrantMutexOp::Acquire(owner) => owner::describe("acquire", owner),
            ReentrantMutexOp::Release(owner) => owner::describe("release", owner),
            ReentrantMutexOp::AcquireRefused(owner) => owner::describe("refused acquire", owner),
            ReentrantMutexOp::ReleaseRefused(owner) => owner::describe("refused release", owner),
        }
    }

    fn describe_state(&self, state: &Option<Hold>) -> String {
        self.describe_state_in(state, &Events::default())
    }

    fn describe_state_in(&self, state: &Option<Hold>, history: &Events) -> String {
        let holder = owner::describe_holder(state.as_ref().map(|hold| &hold.owner), history);
        match state {
            Some(Hold { depth, .. }) if *depth > 1 => format!("{holder}, taken {depth} times"),
            _ => holder,
        }
    }
}

/// Returns the state in which `owner` has this hold count.
fn hold(owner: &Owner, depth: u64) -> Option<Hold> {
    let owner = owner.clone();
    (depth > 0).then_some(Hold { owner, depth })
}

fn owner_of(op: &ReentrantMutexOp) -> Option<&Owner> {
    use ReentrantMutexOp::{Acquire, AcquireRefused, Release, ReleaseRefused};
    let (Acquire(by) | Release(by) | AcquireRefused(by) | ReleaseRefused(by)) = op;
    Some(by)
}

fn granted(op: &ReentrantMutexOp) -> Option<(Request, &Owner)> {
    match op {
        ReentrantMutexOp::Acquire(owner) => Some((Request::Acquire, owner)),
        ReentrantMutexOp::Release(owner) => Some((Request::Release, owner)),
        ReentrantMutexOp::AcquireRefused(_) | ReentrantMutexOp::ReleaseRefused(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::models::{ModelKind, ModelOptions};
    use crate::results::Verdict;
    use crate::testing::{judge_rows, samples};
    use Verdict::{Invalid, Valid};

    #[test]
    fn reentrant_mutex_histories() {
        judge_rows(
            &ModelOptions::new(ModelKind::ReentrantMutex),
            &[
                (
                    "0 acquire nil -> nil @0 1; 0 acquire nil -> nil @2 3; \
                     0 release nil -> nil @4 5; 0 release nil -> nil @6 7; \
                     1 acquire nil -> nil @8 9",
                    Valid,
                ),
                (
                    "0 acquire nil -> nil @0 1; 0 acquire nil -> nil @2 3; \
                     0 release nil -> nil @4 5; 1 acquire nil -> nil @8 9",
                    Invalid,
                ),
                ("0 release nil -> nil @0 1", Invalid),
                (
                    "0 acquire nil -> nil @0 1; 1 release nil -> nil @2 3",
                    Invalid,
                ),
                (
                    "0 acquire nil -> nil @0 1; 1 acquire nil -> nil @2 5; \
                     0 release nil -> nil @3 4",
                    Valid,
                ),
                // A named client is the same owner in all of its processes.
                (
                    "0 acquire a -> nil @0 1; 1 release a -> nil @2 3; 1 acquire b -> nil @4 5",
                    Valid,
                ),
                (
                    "0 acquire {:client a} -> {:client a, :uid 1} @0 1; 1 release a -> true @2 3",
                    Valid,
                ),
                ("0 acquire a -> nil @0 1; 0 acquire b -> nil @2 3", Invalid),
                // A refusal is an observation.
                (
                    "0 acquire nil -> true @0 1; 1 acquire nil -> false @2 3",
                    Valid,
                ),
                ("1 acquire nil -> false @2 3", Invalid),
                (
                    "0 acquire nil -> true @0 1; 0 acquire nil -> false @2 3",
                    Invalid,
                ),
                (
                    "0 release nil -> false @0 1; 0 acquire nil -> true @2 3",
                    Valid,
                ),
                (
                    "0 acquire nil -> true @0 1; 0 release nil -> false @2 3",
                    Invalid,
                ),
                // An unknown acquire may hold the lock forever, or may never have taken effect.
                ("0 acquire nil -> ? @0 ?; 1 acquire nil -> nil @1 2", Valid),
                (
                    "0 acquire nil -> ? @0 ?; 1 acquire nil -> false @1 2",
                    Valid,
                ),
                ("0 acquire a -> ? @0 ?; 1 release a -> nil @1 2", Valid),
                (
                    "0 acquire nil -> nil @0 1; 0 release nil -> ? @2 ?; 1 acquire nil -> nil @3 4",
                    Valid,
                ),
                (
                    "0 acquire a -> nil @0 1; 0 acquire a -> nil @2 3; 0 release a -> ? @4 ?; \
                     1 acquire nil -> nil @5 6",
                    Invalid,
                ),
                (
                    "0 acquire nil -> x @0 x; 0 release nil -> nil @2 3",
                    Invalid,
                ),
            ],
        );
    }

    #[test]
    fn malformed_input_is_refused() {
        let rows = [
            (
                "acquire nil -> 5",
                "operation 0 has acquire with the result 5, but the model reentrant-mutex expects \
                 nil, true, or false (it was refused) (hint: the model fenced-lock knows tokens)",
            ),
            (
                "acquire nil -> {:client a}",
                "operation 0 has the client \"a\" in the result of acquire, which the argument \
                 nil does not name, but the model reentrant-mutex expects the invocation to name \
                 the client too",
            ),
            (
                "release [1] -> nil",
                "operation 0 has release with the argument [1], but the model reentrant-mutex \
                 expects nil, a client's name, or a map with the client's name under client",
            ),
            (
                "lock nil -> nil",
                "operation 0 has an operation \"lock\", but the model reentrant-mutex expects \
                 acquire or release",
            ),
        ];
        for (row, expected) in rows {
            let mutex = ReentrantMutex::new(None).unwrap();
            let refused = mutex.parse(&samples(row)[0]).unwrap_err().to_string();
            assert_eq!(refused, expected);
        }
        let refused = ReentrantMutex::new(Some(&Value::Int(1))).unwrap_err();
        assert_eq!(
            refused.to_string(),
            "the model reentrant-mutex cannot start from 1 (hint: give nothing: a lock starts free)"
        );
    }
}
