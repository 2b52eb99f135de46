//! A lock that gives each holder a token larger than all earlier ones.

use histories::{Events, Operation, Value};

use super::leased_lock::Lock;
use super::owner::{self, Owner, Request};
use super::{Descriptor, FEWER_CLIENTS, Object};
use super::{InitialError, parse_initial};
use crate::model::erased::Erased;
use crate::model::{Interval, Model, ModelError, Recorded, key_of};

pub(super) static FENCED_LOCK: Descriptor = Descriptor {
    name: "fenced-lock",
    build: |initial, _| Ok(Erased::new(FencedLock::new(initial)?)),
    object: Object::Lock,
    is_by_key: true,
    are_parts_keys: true,
    reads: &[],
    easier: FEWER_CLIENTS,
};

/// The model `fenced-lock`: each key is an exclusive lock. An acquire returns a fencing token, an
/// integer larger than all earlier ones. The model ignores a `write` to the protected resource.
/// The `lock` check covers those.
#[derive(Debug, Clone)]
pub struct FencedLock {
    highest: Option<i64>,
}

/// An operation on a fenced lock.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum FencedLockOp {
    /// Acquired the free lock and received this token (`None` if unknown).
    Acquire(Owner, Option<i64>),
    /// Released the lock, optionally naming its token.
    Release(Owner, Option<i64>),
    /// Found it held.
    AcquireRefused(Owner),
    /// Found that this owner does not hold it.
    ReleaseRefused(Owner),
}

/// The state of a fenced lock.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Fence {
    holder: Option<Owner>,
    /// The last token, or its lower bound if it is unknown.
    last: Option<i64>,
    /// Whether `last` is only a lower bound. The bound is enough: any operation that is legal after
    /// a larger token is legal after the bound.
    at_least: bool,
}

impl FencedLock {
    /// All locks start free. Tokens must be larger than `initial`, where it is given.
    pub fn new(initial: Option<&Value>) -> Result<Self, InitialError> {
        let expected = "the token that all must be larger than, a whole number";
        let token = |value: &Value| value.as_int().map(Some);
        let highest = parse_initial("fenced-lock", initial, expected, token)?;
        Ok(FencedLock { highest })
    }
}

impl Lock for FencedLock {
    fn holder(state: &Fence) -> Option<&Owner> {
        state.holder.as_ref()
    }

    fn freed(state: &Fence) -> Fence {
        let holder = None;
        Fence { holder, ..*state }
    }

    fn held_by(owner: &Owner) -> Fence {
        Fence {
            holder: Some(owner.clone()),
            last: None,
            at_least: true,
        }
    }
}

impl Model for FencedLock {
    type State = Fence;
    type Op = FencedLockOp;

    fn name(&self) -> &'static str {
        FENCED_LOCK.name
    }

    fn parse(&self, operation: &Operation) -> Result<Option<FencedLockOp>, ModelError> {
        let operation = Recorded::new(self.name(), operation);
        let owner = || Owner::of(self.name(), &operation);
        let token = |token: Option<&Value>| match token {
            None | Some(Value::Nil) => Ok(None),
            Some(Value::Int(token)) => Ok(Some(*token)),
            Some(other) => Err(operation.bad("token", other, "a whole number")),
        };
        let received = |result: &Value| {
            let named = match result {
                Value::Map(_) => owner::token(result),
                _ => Some(result),
            };
            let expected =
                "a token (a whole number, or a map with one under token), or false (it was held)";
            token(named)?.ok_or_else(|| operation.bad_result(expected))
        };
        Ok(Some(match &*operation.f {
            "acquire" => match operation.result() {
                None => FencedLockOp::Acquire(owner()?, None),
                Some(Value::Bool(false)) => FencedLockOp::AcquireRefused(owner()?),
                Some(result) => FencedLockOp::Acquire(owner()?, Some(received(result)?)),
            },
            "release" => match (owner()?, owner::is_granted(operation, "")?) {
                (by, true) => FencedLockOp::Release(by, token(owner::token(&operation.input))?),
                (by, false) => FencedLockOp::ReleaseRefused(by),
            },
            "write" => return Ok(None),
            _ => return Err(operation.unknown("acquire, release or write")),
        }))
    }

    fn part(&self, operation: &Operation, _op: &FencedLockOp) -> Option<Value> {
        Some(key_of(operation))
    }

    fn initial(&self, _part: Option<&Value>) -> Fence {
        Fence {
            holder: None,
            last: self.highest,
            at_least: false,
        }
    }

    fn step(&self, state: &Fence, op: &FencedLockOp) -> Option<Fence> {
        let is_holder = |owner: &Owner| state.holder.as_ref() == Some(owner);
        match op {
            FencedLockOp::Acquire(owner, token) if state.holder.is_none() => {
                let least = match state.last {
                    None => i64::MIN,
                    Some(last) => last.checked_add(1)?,
                };
                let grown = token.is_none_or(|token| token >= least);
                grown.then(|| Fence {
                    holder: Some(owner.clone()),
                    last: Some(token.unwrap_or(least)),
                    at_least: token.is_none(),
                })
            }
            FencedLockOp::Acquire(..) => None,
            FencedLockOp::Release(owner, token) => {
                let fits = token.is_none_or(|token| match state.at_least {
                    true => state.last.is_none_or(|least| token >= least),
                    false => state.last == Some(token),
                });
                (is_holder(owner) && fits).then(|| Fence {
                    holder: None,
                    last: token.or(state.last),
                    at_least: state.at_least && token.is_none(),
                })
            }
            FencedLockOp::AcquireRefused(_) => state.holder.is_some().then(|| state.clone()),
            FencedLockOp::ReleaseRefused(owner) => (!is_holder(owner)).then(|| state.clone()),
        }
    }

    fn is_observer(&self, op: &FencedLockOp) -> bool {
        granted(op).is_none()
    }

    /// Without an acquire, later tokens only have a smaller token to exceed.
    fn unobserved(
        &self,
        starts: &[Fence],
        completed: &[&FencedLockOp],
        open: &[&FencedLockOp],
    ) -> Vec<bool> {
        let may_hold = |by: &Owner| starts.iter().any(|start| start.holder.as_ref() == Some(by));
        owner::unobserved(completed, open, granted, may_hold)
    }

    fn redundant(&self, history: &[Interval<&FencedLockOp>]) -> Vec<usize> {
        let acquires = |op: &FencedLockOp| matches!(op, FencedLockOp::Acquire(_, None));
        owner::redundant(history, owner_of, acquires)
    }

    fn leaves(&self, op: &FencedLockOp, _among: &[&FencedLockOp]) -> Option<Fence> {
        let (holder, token) = match op {
            FencedLockOp::Acquire(owner, Some(token)) => (Some(owner.clone()), token),
            FencedLockOp::Release(_, Some(token)) => (None, token),
            _ => return None,
        };
        Some(Fence {
            holder,
            last: Some(*token),
            at_least: false,
        })
    }

    fn describe(&self, op: &FencedLockOp) -> String {
        let what = match op {
            FencedLockOp::Acquire(owner, _) => owner::describe("acquire", owner),
            FencedLockOp::Release(owner, _) => owner::describe("release", owner),
            FencedLockOp::AcquireRefused(owner) => owner::describe("refused acquire", owner),
            FencedLockOp::ReleaseRefused(owner) => owner::describe("refused release", owner),
        };
        match op {
            FencedLockOp::Acquire(_, Some(token)) => format!("{what} with the token {token}"),
            FencedLockOp::Acquire(_, None) => format!("{what} with an unknown token"),
            FencedLockOp::Release(_, Some(token)) => format!("{what} of the token {token}"),
            _ => what,
        }
    }

    fn describe_state(&self, state: &Fence) -> String {
        self.describe_state_in(state, &Events::default())
    }

    fn describe_state_in(&self, state: &Fence, history: &Events) -> String {
        let holder = owner::describe_holder(state.holder.as_ref(), history);
        match (state.last, state.at_least) {
            (None, _) => holder,
            (Some(i64::MIN), true) => format!("{holder}, the last token is not known"),
            (Some(least), true) => format!("{holder}, the last token is {least} or larger"),
            (Some(last), false) => format!("{holder}, the last token is {last}"),
        }
    }
}

fn owner_of(op: &FencedLockOp) -> Option<&Owner> {
    use FencedLockOp::{Acquire, AcquireRefused, Release, ReleaseRefused};
    let (Acquire(by, _) | Release(by, _) | AcquireRefused(by) | ReleaseRefused(by)) = op;
    Some(by)
}

fn granted(op: &FencedLockOp) -> Option<(Request, &Owner)> {
    match op {
        FencedLockOp::Acquire(owner, _) => Some((Request::Acquire, owner)),
        FencedLockOp::Release(owner, _) => Some((Request::Release, owner)),
        FencedLockOp::AcquireRefused(_) | FencedLockOp::ReleaseRefused(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::models::{ModelKind, ModelOptions};
    use crate::results::Verdict;
    use crate::testing::{judge_rows, samples};
    use Verdict::{Invalid, Valid};

    fn options() -> ModelOptions {
        ModelOptions::new(ModelKind::FencedLock)
    }

    #[test]
    fn fenced_lock_histories() {
        judge_rows(
            &options(),
            &[
                (
                    "0 acquire nil -> 1 @0 1; 0 release nil -> nil @2 3; 1 acquire nil -> 2 @4 5",
                    Valid,
                ),
                (
                    "0 acquire nil -> 2 @0 1; 0 release nil -> nil @2 3; 1 acquire nil -> 2 @4 5",
                    Invalid,
                ),
                (
                    "0 acquire nil -> 2 @0 1; 0 release nil -> nil @2 3; 1 acquire nil -> 1 @4 5",
                    Invalid,
                ),
                ("0 acquire nil -> 1 @0 1; 1 acquire nil -> 2 @2 3", Invalid),
                ("0 acquire nil -> 1 @0 1; 0 acquire nil -> 2 @2 3", Invalid),
                ("0 release nil -> nil @0 1", Invalid),
                (
                    "0 acquire {:client a} -> {:fence 7, :client a} @0 1; \
                     0 release {:client a, :fence 7} -> nil @2 3",
                    Valid,
                ),
                (
                    "0 acquire {:client a} -> {:token 7} @0 1; \
                     0 release {:client a, :token 6} -> nil @2 3",
                    Invalid,
                ),
                // The token of an unknown acquire is larger than those before, whatever it is.
                (
                    "0 acquire nil -> 5 @0 1; 0 release nil -> nil @2 3; 0 acquire nil -> ? @4 ?; \
                     1 acquire nil -> 6 @5 6",
                    Valid,
                ),
                (
                    "0 acquire a -> 5 @0 1; 0 release a -> nil @2 3; 0 acquire a -> ? @4 ?; \
                     1 release a -> nil @5 6; 1 acquire b -> 6 @7 8",
                    Invalid,
                ),
                (
                    "0 acquire a -> 5 @0 1; 0 release a -> nil @2 3; 0 acquire a -> ? @4 ?; \
                     1 release a -> nil @5 6; 1 acquire b -> 7 @7 8",
                    Valid,
                ),
                (
                    "0 acquire a -> ? @0 ?; 1 release {:client a, :token 8} -> nil @1 2; \
                     1 acquire b -> 8 @3 4",
                    Invalid,
                ),
                (
                    "0 acquire a -> ? @0 ?; 1 release {:client a, :token 8} -> nil @1 2; \
                     1 acquire b -> 9 @3 4",
                    Valid,
                ),
                // Refused.
                (
                    "0 acquire nil -> 1 @0 1; 1 acquire nil -> false @2 3; \
                     1 release nil -> false @4 5",
                    Valid,
                ),
                ("0 acquire nil -> false @0 1", Invalid),
                (
                    "0 acquire nil -> 1 @0 1; 0 release nil -> false @2 3",
                    Invalid,
                ),
            ],
        );
    }

    #[test]
    fn tokens_start_above_the_initial_one() {
        let options = ModelOptions {
            initial: Some(Value::Int(10)),
            ..options()
        };
        judge_rows(
            &options,
            &[
                ("0 acquire nil -> 11 @0 1", Valid),
                ("0 acquire nil -> 10 @0 1", Invalid),
            ],
        );
        let refused = FencedLock::new(Some(&"a".into())).unwrap_err().to_string();
        assert_eq!(
            refused,
            "the model fenced-lock cannot start from \"a\" (hint: give the token that all must be \
             larger than, a whole number)"
        );
    }

    #[test]
    fn malformed_operations_are_refused() {
        let rows = [
            (
                "acquire nil -> nil",
                "operation 0 has acquire with the result nil, but the model fenced-lock expects a \
                 token (a whole number, or a map with one under token), or false (it was held)",
            ),
            (
                "acquire nil -> {:token a}",
                "operation 0 has acquire with the token \"a\", but the model fenced-lock expects \
                 a whole number",
            ),
            (
                "release nil -> 4",
                "operation 0 has release with the result 4, but the model fenced-lock expects \
                 nil, true, or false (it was refused)",
            ),
            (
                "put 1 -> nil",
                "operation 0 has an operation \"put\", but the model fenced-lock expects \
                 acquire, release or write",
            ),
        ];
        for (row, expected) in rows {
            let lock = FencedLock::new(None).unwrap();
            let refused = lock.parse(&samples(row)[0]).unwrap_err().to_string();
            assert_eq!(refused, expected);
        }
    }
}
