//! A lock whose holder has a lease, and loses the lock when that expires.
//!
//! An expiry is no operation. A step takes it only if it is illegal otherwise, which loses no order.

use histories::{Events, Operation, Operations, Value};
use rustc_hash::{FxHashMap, FxHashSet};

use super::leases::{Hold, LATEST_NS, Leases, Lifetime, TTL, returns_ns};
use super::owner::{self, Owner};
use crate::model::{Model, ModelError, Recorded, key_of};

/// The model of a lock that has one holder at most.
pub(super) trait Lock: Model {
    fn holder(state: &Self::State) -> Option<&Owner>;

    /// Returns the state after the holder has lost the lock.
    fn freed(state: &Self::State) -> Self::State;

    /// Returns the state in which this owner holds the lock, and nothing else is known.
    fn held_by(owner: &Owner) -> Self::State;
}

/// The models `mutex` and `fenced-lock` for a history with leases.
pub(super) struct Leased<M> {
    lock: M,
    leases: Leases,
    /// The lifetime of the last acquire before each renewal, by the index of the renewal.
    inherited: FxHashMap<u64, Lifetime>,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Tenure<State> {
    lock: State,
    hold: Hold,
    /// It is at least this late, because an operation has seen an expiry.
    now_ns: u64,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Timed<Op> {
    call: Call<Op>,
    owner: Owner,
    returns_ns: u64,
}

impl<Op> Timed<Op> {
    /// Returns whether its owner must hold the lock.
    fn shows_holder(&self) -> bool {
        matches!(self.call, Call::Release(_) | Call::Renew(_))
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
enum Call<Op> {
    Acquire(Op, Hold),
    AcquireRefused(Op),
    Release(Op),
    Renew(Hold),
    /// A release or a renewal, by its name, found that its owner does not hold the lock.
    Lost(&'static str),
}

/// Returns whether any acquire has a lease.
pub(super) fn has_leases(operations: &Operations<'_>, leases: &Leases) -> bool {
    let acquire = operations.events().symbol("acquire");
    let has_ttl = |packed| operations.value_of(packed).get(TTL).is_some();
    let mut all = (0..operations.len()).map(|number| operations.packed(number));
    leases.ttl_ms.is_some()
        || all.any(|it| Some(it.f) == acquire && (has_ttl(it.input) || has_ttl(it.output)))
}

/// Returns the lifetime that each renewal has from its owner's last acquire, by the renewal's index.
fn inherited(operations: impl Iterator<Item = Operation>) -> FxHashMap<u64, Lifetime> {
    let (mut last, mut inherited) = (FxHashMap::default(), FxHashMap::default());
    for operation in operations {
        let operation = &operation;
        let Ok(owner) = Owner::of("lock", operation) else {
            continue;
        };
        let holder = (key_of(operation), owner);
        match (
            &*operation.f,
            Lifetime::of(Recorded::new("lock", operation)),
        ) {
            ("acquire", Ok(lifetime)) => _ = last.insert(holder, lifetime),
            ("renew", _) => {
                inherited.extend(last.get(&holder).map(|it| (operation.invoked.index, *it)))
            }
            _ => {}
        }
    }
    inherited
}

impl<M: Lock> Leased<M> {
    pub(super) fn new(
        lock: M,
        leases: Leases,
        operations: impl Iterator<Item = Operation>,
    ) -> Self {
        Leased {
            lock,
            leases,
            inherited: inherited(operations),
        }
    }

    fn step_without_expiry(
        &self,
        state: &Tenure<M::State>,
        op: &Timed<M::Op>,
    ) -> Option<Tenure<M::State>> {
        let is_holder = M::holder(&state.lock) == Some(&op.owner);
        let (lock, hold) = match &op.call {
            Call::Acquire(op, hold) => (self.lock.step(&state.lock, op)?, *hold),
            Call::AcquireRefused(op) => (self.lock.step(&state.lock, op)?, state.hold),
            Call::Release(op) => (self.lock.step(&state.lock, op)?, Hold::default()),
            Call::Renew(hold) if is_holder => (state.lock.clone(), state.hold.renewed(*hold)),
            Call::Lost(_) if !is_holder => (state.lock.clone(), state.hold),
            Call::Renew(_) | Call::Lost(_) => return None,
        };
        Some(Tenure {
            lock,
            hold,
            ..*state
        })
    }
}

impl<M: Lock> Model for Leased<M> {
    type State = Tenure<M::State>;
    type Op = Timed<M::Op>;

    fn name(&self) -> &'static str {
        self.lock.name()
    }

    fn parse(&self, operation: &Operation) -> Result<Option<Self::Op>, ModelError> {
        let recorded = Recorded::new(self.name(), operation);
        let is_refused = recorded.result() == Some(&Value::Bool(false));
        let inherited = self.inherited.get(&operation.invoked.index).copied();
        let lifetime = Lifetime::of(recorded)?.or(inherited.unwrap_or_default());
        let for_ever = Hold {
            since_ns: operation.invoked.time_ns,
            until_ns: u64::MAX,
        };
        let hold = self.leases.hold(operation, lifetime).unwrap_or(for_ever);
        let call = match &*operation.f {
            "renew" if recorded.result().is_none() => return Ok(None),
            "renew" if owner::is_granted(recorded, "")? => Call::Renew(hold),
            "renew" => Call::Lost("renewal"),
            f => match (self.lock.parse(operation)?, f, is_refused) {
                (None, ..) => return Ok(None),
                (Some(op), "acquire", false) => Call::Acquire(op, hold),
                (Some(op), "acquire", true) => Call::AcquireRefused(op),
                (Some(op), _, false) => Call::Release(op),
                (Some(_), _, true) => Call::Lost("release"),
            },
        };
        Ok(Some(Timed {
            call,
            owner: Owner::of(self.name(), operation)?,
            returns_ns: returns_ns(operation),
        }))
    }

    fn part(&self, operation: &Operation, _op: &Self::Op) -> Option<Value> {
        Some(key_of(operation))
    }

    fn initial(&self, part: Option<&Value>) -> Self::State {
        Tenure {
            lock: self.lock.initial(part),
            hold: Hold::default(),
            now_ns: 0,
        }
    }

    fn step(&self, state: &Self::State, op: &Self::Op) -> Option<Self::State> {
        if op.returns_ns < state.now_ns {
            return None;
        }
        self.step_without_expiry(state, op).or_else(|| {
            let expired = Tenure {
                lock: M::freed(&state.lock),
                hold: Hold::default(),
                now_ns: state.now_ns.max(state.hold.until_ns),
            };
            (op.returns_ns >= expired.now_ns).then(|| self.step_without_expiry(&expired, op))?
        })
    }

    fn is_observer(&self, op: &Self::Op) -> bool {
        matches!(op.call, Call::AcquireRefused(_))
    }

    /// An acquire shows only in a refusal or in what its owner does. Any step can take an expiry.
    fn unobserved(
        &self,
        _starts: &[Self::State],
        completed: &[&Self::Op],
        open: &[&Self::Op],
    ) -> Vec<bool> {
        let holders = completed.iter().filter(|op| op.shows_holder());
        let holders = FxHashSet::from_iter(holders.map(|op| &op.owner));
        let has_refusal = completed.iter().any(|op| self.is_observer(op));
        let is_unobserved = |op: &&Self::Op| match op.call {
            Call::Acquire(..) => !has_refusal && !holders.contains(&op.owner),
            Call::AcquireRefused(_) | Call::Lost(_) => true,
            Call::Release(_) | Call::Renew(_) => false,
        };
        open.iter().map(is_unobserved).collect()
    }

    /// A lock that is free to expire stands for a free one too.
    fn states_after(&self, updates: &[&Self::Op], rest: &[&Self::Op]) -> Option<Vec<Self::State>> {
        // An owner cannot hold the lock unless it is the last that got it, or no update has.
        let has_grant = |op: &&Self::Op| matches!(op.call, Call::Acquire(..));
        let earlier = updates
            .iter()
            .copied()
            .filter(has_grant)
            .map(|op| &op.owner);
        let earlier = FxHashSet::from_iter(earlier);
        let may_hold = |op: &&&Self::Op| earlier.is_empty() || earlier.contains(&op.owner);
        let holders = rest.iter().filter(|op| op.shows_holder()).filter(may_hold);
        let held = |op: &&Self::Op| Tenure {
            lock: M::held_by(&op.owner),
            hold: Hold::default(),
            now_ns: 0,
        };
        Some(holders.chain(updates.first()).map(held).collect())
    }

    fn untimed(&self, op: &Self::Op) -> Option<(Self::Op, Option<u64>)> {
        let until_ns = match op.call {
            Call::Acquire(_, hold) | Call::Renew(hold) => Some(hold.until_ns),
            _ => None,
        };
        let returns_ns = LATEST_NS;
        Some((
            Timed {
                returns_ns,
                ..op.clone()
            },
            until_ns,
        ))
    }

    fn describe(&self, op: &Self::Op) -> String {
        match &op.call {
            Call::Acquire(op, hold) => format!("{} ({})", self.lock.describe(op), hold.describe()),
            Call::AcquireRefused(op) | Call::Release(op) => self.lock.describe(op),
            Call::Renew(hold) => {
                format!(
                    "{} ({})",
                    owner::describe("renewal", &op.owner),
                    hold.describe()
                )
            }
            Call::Lost(what) => owner::describe(&format!("refused {what}"), &op.owner),
        }
    }

    fn describe_state(&self, state: &Self::State) -> String {
        self.describe_state_in(state, &Events::default())
    }

    fn describe_state_in(&self, state: &Self::State, history: &Events) -> String {
        let lock = self.lock.describe_state_in(&state.lock, history);
        match M::holder(&state.lock) {
            Some(_) => format!("{lock}, and its lease is {}", state.hold.describe()),
            None => lock,
        }
    }
}

#[cfg(test)]
mod tests;
