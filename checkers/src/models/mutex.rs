//! A lock for one holder at a time.

mod op;

use histories::{Operation, Value};

use super::descriptor::{Descriptor, FEWER_CLIENTS, Object};
use super::initial::InitialError;
use super::owner::{self, Owner, Request};
use crate::model::erased::Erased;
use crate::model::{Access, Interval, Model, ModelError, Monitored, RegisterView, key_of};
use crate::models::monitors::mutex;
pub(crate) use op::MutexOp;

pub(super) static MUTEX: Descriptor = Descriptor {
    name: "mutex",
    build: |initial, _| Ok(Erased::new(Mutex::new(initial)?)),
    object: Object::Lock,
    is_by_key: true,
    are_parts_keys: true,
    reads: &[],
    easier: FEWER_CLIENTS,
};

/// The model `mutex`: each key is an exclusive lock that only its holder can release.
#[derive(Debug, Clone)]
pub struct Mutex(());

impl Mutex {
    /// Creates the model. All locks start free.
    ///
    /// # Errors
    ///
    /// Fails unless `initial` is `None` or nil.
    pub fn new(initial: Option<&Value>) -> Result<Self, InitialError> {
        owner::starts_free("mutex", initial).map(Mutex)
    }
}

impl Model for Mutex {
    /// The holder, or `None` while the lock is free.
    type State = Option<Owner>;
    type Op = MutexOp;

    fn name(&self) -> &'static str {
        MUTEX.name
    }

    fn parse(&self, operation: &Operation) -> Result<Option<MutexOp>, ModelError> {
        Ok(Some(match owner::parse(self.name(), operation)? {
            (Request::Acquire, true, owner) => MutexOp::Acquire(owner),
            (Request::Release, true, owner) => MutexOp::Release(owner),
            (Request::Acquire, false, _) => MutexOp::AcquireRefused,
            (Request::Release, false, owner) => MutexOp::ReleaseRefused(owner),
        }))
    }

    fn part(&self, operation: &Operation, _op: &MutexOp) -> Option<Value> {
        Some(key_of(operation))
    }

    fn initial(&self, _part: Option<&Value>) -> Option<Owner> {
        None
    }

    fn step(&self, state: &Option<Owner>, op: &MutexOp) -> Option<Option<Owner>> {
        match op {
            MutexOp::Acquire(owner) => state.is_none().then(|| Some(owner.clone())),
            MutexOp::Release(owner) => (state.as_ref() == Some(owner)).then_some(None),
            MutexOp::AcquireRefused => state.is_some().then(|| state.clone()),
            MutexOp::ReleaseRefused(owner) => {
                (state.as_ref() != Some(owner)).then(|| state.clone())
            }
        }
    }

    fn is_observer(&self, op: &MutexOp) -> bool {
        granted(op).is_none()
    }

    /// A free start allows everything that a release by an initial holder allows.
    fn unobserved(
        &self,
        starts: &[Self::State],
        completed: &[&MutexOp],
        open: &[&MutexOp],
    ) -> Vec<bool> {
        let starts_held = !starts.contains(&None);
        owner::unobserved(completed, open, granted, |_| starts_held)
    }

    fn redundant(&self, history: &[Interval<&MutexOp>]) -> Vec<usize> {
        owner::redundant(history, owner_of, |op| matches!(op, MutexOp::Acquire(_)))
    }

    fn states_after(&self, updates: &[&MutexOp], _rest: &[&MutexOp]) -> Option<Vec<Option<Owner>>> {
        let requests = updates.iter().filter_map(|op| granted(op));
        let holders =
            requests.map(|(request, by)| (request == Request::Acquire).then(|| by.clone()));
        Some(holders.collect())
    }

    fn round_trips(&self, history: &[Interval<MutexOp>]) -> Vec<[usize; 2]> {
        mutex::round_trips(history).unwrap_or_else(|| owner::round_trips(history, granted))
    }

    /// Views the lock as a register that stores its holder.
    fn register_view(
        &self,
        initial: &Option<Owner>,
        history: &[Interval<MutexOp>],
    ) -> Option<RegisterView> {
        RegisterView::of(initial.as_ref(), history, |interval| {
            Some(match &interval.op {
                MutexOp::Acquire(owner) => Access::Cas(None, Some(owner)),
                MutexOp::Release(owner) => Access::Cas(Some(owner), None),
                MutexOp::AcquireRefused => Access::Not(None),
                MutexOp::ReleaseRefused(owner) => Access::Not(Some(owner)),
            })
        })
    }

    fn monitor(
        &self,
        initial: &Option<Owner>,
        history: &[Interval<MutexOp>],
        _is_late: &dyn Fn() -> bool,
    ) -> Option<Monitored> {
        match initial {
            None => mutex::decide(history),
            Some(_) => None,
        }
    }

    fn describe(&self, op: &MutexOp) -> String {
        match op {
            MutexOp::Acquire(owner) => owner::describe("acquire", owner),
            MutexOp::Release(owner) => owner::describe("release", owner),
            MutexOp::AcquireRefused => "refused acquire".to_owned(),
            MutexOp::ReleaseRefused(owner) => owner::describe("refused release", owner),
        }
    }

    fn describe_state(&self, state: &Option<Owner>) -> String {
        owner::describe_holder(state.as_ref())
    }
}

fn owner_of(op: &MutexOp) -> Option<&Owner> {
    match op {
        MutexOp::Acquire(by) | MutexOp::Release(by) | MutexOp::ReleaseRefused(by) => Some(by),
        MutexOp::AcquireRefused => None,
    }
}

fn granted(op: &MutexOp) -> Option<(Request, &Owner)> {
    match op {
        MutexOp::Acquire(owner) => Some((Request::Acquire, owner)),
        MutexOp::Release(owner) => Some((Request::Release, owner)),
        MutexOp::AcquireRefused | MutexOp::ReleaseRefused(_) => None,
    }
}

#[cfg(test)]
mod tests;
