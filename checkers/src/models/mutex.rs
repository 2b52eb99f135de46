//! A lock for one holder at a time.

use histories::{Events, Operation, Value};

use super::InitialError;
use super::leased_lock::Lock;
use super::owner::{self, Owner, Request};
use super::{Descriptor, FEWER_CLIENTS, Object};
use crate::model::erased::Erased;
use crate::model::{Access, Interval, Model, ModelError, Monitored, RegisterView, key_of};
use crate::models::monitors::mutex;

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

impl Lock for Mutex {
    fn holder(state: &Option<Owner>) -> Option<&Owner> {
        state.as_ref()
    }

    fn freed(_state: &Option<Owner>) -> Option<Owner> {
        None
    }

    fn held_by(owner: &Owner) -> Option<Owner> {
        Some(owner.clone())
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
        self.describe_state_in(state, &Events::default())
    }

    fn describe_state_in(&self, state: &Option<Owner>, history: &Events) -> String {
        owner::describe_holder(state.as_ref(), history)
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

/// An operation on a lock.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum MutexOp {
    /// Acquired the free lock.
    Acquire(Owner),
    /// Released the lock.
    Release(Owner),
    /// Found it held.
    AcquireRefused,
    /// Found that this owner does not hold it.
    ReleaseRefused(Owner),
}

#[cfg(test)]
mod tests {
    //! Tests of the mutex model.

    use histories::Value;

    use super::{Mutex, MutexOp};
    use crate::engines::oracle;
    use crate::model::{Interval, Model};
    use crate::models::{ModelKind, ModelOptions, Owner};
    use crate::results::Verdict;
    use crate::testing::compare::{Comparison, every, without_unobserved_from};
    use crate::testing::{judge_rows, samples};

    fn mutex() -> Mutex {
        Mutex::new(None).unwrap()
    }

    #[test]
    fn operations_are_parsed() {
        let process = Owner::Process(3);
        let client = Owner::Client("a".into());
        let rows = [
            ("3 acquire nil -> nil", MutexOp::Acquire(process.clone())),
            ("3 acquire nil -> true", MutexOp::Acquire(process.clone())),
            ("3 acquire nil -> ?", MutexOp::Acquire(process.clone())),
            ("3 acquire nil -> false", MutexOp::AcquireRefused),
            ("3 release nil -> nil", MutexOp::Release(process.clone())),
            ("3 release nil -> false", MutexOp::ReleaseRefused(process)),
            ("3 acquire a -> a", MutexOp::Acquire(client.clone())),
            ("4 release {:client a} -> ?", MutexOp::Release(client)),
        ];
        for (row, expected) in rows {
            assert_eq!(mutex().parse(&samples(row)[0]), Ok(Some(expected)), "{row}");
        }
    }

    #[test]
    fn malformed_input_is_refused() {
        let rows = [
            ("acquire [1] -> nil", "with the argument [1]"),
            ("acquire nil -> 17", "fenced-lock knows tokens"),
            ("lock nil -> nil", "expects acquire or release"),
        ];
        for (row, expected) in rows {
            let message = mutex().parse(&samples(row)[0]).unwrap_err().to_string();
            assert!(message.contains(expected), "{row}: {message}");
        }
        let error = Mutex::new(Some(&Value::Int(1))).unwrap_err();
        assert!(error.to_string().contains("a lock starts free"), "{error}");
    }

    #[test]
    fn mutex_histories() {
        use Verdict::{Invalid, Valid};
        judge_rows(
            &ModelOptions::new("mutex".parse::<ModelKind>().unwrap()),
            &[
                (
                    "1 acquire nil -> nil; 1 release nil -> nil; 2 acquire nil -> nil",
                    Valid,
                ),
                ("1 acquire nil -> nil; 2 acquire nil -> nil", Invalid),
                (
                    "1 acquire nil -> nil; 2 acquire nil -> false; 2 release nil -> false",
                    Valid,
                ),
                ("2 acquire nil -> false", Invalid),
                ("1 acquire nil -> nil; 1 acquire nil -> nil", Invalid),
                ("1 acquire nil -> nil; 2 release nil -> nil", Invalid),
                // The process that takes over after an unknown outcome is a different owner.
                ("1 acquire nil -> ?; 11 release nil -> nil", Invalid),
                ("1 acquire a -> ?; 11 release a -> nil", Valid),
                (
                    "1 acquire a -> nil; 1 release a -> ?; 2 acquire b -> nil",
                    Valid,
                ),
                (
                    "1 acquire a -> nil; 2 acquire b -> nil; 1 release a -> ?",
                    Invalid,
                ),
                ("1 acquire@x nil -> nil; 2 acquire@y nil -> nil", Valid),
            ],
        );
    }

    /// Goal: dropping unobserved operations keeps the verdict. Method: every small history.
    #[test]
    #[ignore = "slow"]
    fn dropping_unobserved_operations_keeps_the_verdict() {
        let (one, two) = (Owner::Process(1), Owner::Process(2));
        let ops = [
            MutexOp::Acquire(one.clone()),
            MutexOp::Release(one.clone()),
            MutexOp::Acquire(two.clone()),
            MutexOp::Release(two.clone()),
            MutexOp::AcquireRefused,
            MutexOp::ReleaseRefused(one.clone()),
        ];
        let starts = [
            vec![None],
            vec![None, Some(one.clone()), Some(two)],
            vec![Some(one)],
        ];
        for starts in starts {
            for (count, ops) in [(3, &ops[..]), (4, &ops[..4])] {
                let judge = |history: &[_]| without_unobserved_from(&mutex(), &starts, history);
                every(count, ops, |_| true, judge).assert_right();
            }
        }
    }

    /// Goal: removing round trips preserves linearizability. Method: every small history.
    #[test]
    fn leaving_out_round_trips_keeps_a_history_linearizable() {
        let (one, two) = (Owner::Process(1), Owner::Process(2));
        let ops = [
            MutexOp::Acquire(one.clone()),
            MutexOp::Release(one),
            MutexOp::Acquire(two.clone()),
            MutexOp::Release(two),
        ];
        let holds = |history: &[Interval<MutexOp>]| {
            oracle::is_linearizable(&mutex(), &None, history, u64::MAX).expect("few operations")
        };
        let judge = |history: &[Interval<MutexOp>]| {
            let trips = mutex().round_trips(history);
            if !holds(history) {
                return Comparison::Violated;
            }
            let without = |out: &[[usize; 2]]| {
                let calls = history.iter().enumerate();
                let rest =
                    calls.filter(|(call, _)| !out.iter().flatten().any(|other| other == call));
                let rest: Vec<Interval<MutexOp>> =
                    rest.map(|(_, interval)| interval.clone()).collect();
                holds(&rest)
            };
            match trips.iter().all(|trip| without(&[*trip])) && without(&trips) {
                true => Comparison::Linearizable,
                false => Comparison::Wrong(format!("{trips:?}: {history:#?}")),
            }
        };
        every(4, &ops, |_| true, judge).assert_right();
    }
}
