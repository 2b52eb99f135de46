//! Lock owners, and what the lock models share.

use std::cmp::Reverse;
use std::fmt;

use histories::{Events, Operation, Value};
use rustc_hash::{FxHashMap, FxHashSet};

use super::leases::TTL;
use super::{InitialError, parse_initial};
use crate::model::{Interval, ModelError, Recorded};

/// The map keys under which a lock operation's argument may name its owner.
const NAMES: [&str; 2] = ["client", "owner"];

/// The map keys under which the argument may name a fencing token instead.
const TOKENS: [&str; 2] = ["token", "fence"];

/// The process or client that acquires and releases a lock.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Owner {
    /// The invoking process, if the operation names no client.
    Process(u64),
    /// The client named in the argument.
    Client(Value),
}

impl fmt::Display for Owner {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Owner::Process(process) => write!(f, "process {process}"),
            Owner::Client(Value::Text(name)) => f.write_str(name),
            Owner::Client(name) => write!(f, "{name}"),
        }
    }
}

impl Owner {
    /// Returns the owner of an operation. The argument names it, directly or in a map under
    /// `client` or `owner`. Otherwise the owner is the process.
    ///
    /// Rejects a name that appears only in the result. An operation with an unknown outcome has no
    /// result, so it would get a different owner than the client's other operations.
    pub(crate) fn of(model: &'static str, operation: &Operation) -> Result<Self, ModelError> {
        let operation = Recorded::new(model, operation);
        let (f, input) = (&operation.f, &operation.input);
        let name = match input {
            Value::Nil => None,
            Value::Text(_) | Value::Int(_) => Some(input),
            Value::Map(_) if named(input).or(token(input)).or(input.get(TTL)).is_some() => {
                named(input)
            }
            Value::Map(_) => {
                return Err(operation.bad_argument("a map with the client's name under client"));
            }
            Value::Bool(_) | Value::List(_) => {
                let expected = "nil, a client's name, or a map with the client's name under client";
                return Err(operation.bad_argument(expected));
            }
        };
        if let Some(answered) = operation.result().and_then(named)
            && Some(answered) != name
        {
            let found = format!(
                "the client {answered} in the result of {f}, which the argument {input} does not \
                 name"
            );
            return Err(operation.error(found, "the invocation to name the client too"));
        }
        Ok(name
            .cloned()
            .map_or(Owner::Process(operation.process), Owner::Client))
    }
}

/// Describes a lock operation. Omits an owner that is the process, which is shown separately.
pub(super) fn describe(what: &str, owner: &Owner) -> String {
    match owner {
        Owner::Process(_) => what.to_owned(),
        Owner::Client(_) => format!("{what} for {owner}"),
    }
}

/// Describes the state of a lock.
pub(super) fn describe_holder(holder: Option<&Owner>, history: &Events) -> String {
    match holder {
        None => "the lock is free".to_owned(),
        Some(Owner::Process(process)) => {
            format!("process {} holds the lock", history.client(*process))
        }
        Some(owner) => format!("{owner} holds the lock"),
    }
}

/// The client that a map names.
fn named(map: &Value) -> Option<&Value> {
    let name = NAMES.into_iter().find_map(|name| map.get(name))?;
    (!name.is_nil()).then_some(name)
}

/// The fencing token that a map names.
pub(super) fn token(map: &Value) -> Option<&Value> {
    TOKENS.into_iter().find_map(|name| map.get(name))
}

/// Rejects any initial value other than nil, for locks that always start free.
pub(super) fn starts_free(
    model: &'static str,
    initial: Option<&Value>,
) -> Result<(), InitialError> {
    parse_initial(model, initial, "nothing: a lock starts free", |_| None)
}

/// Returns whether the lock granted the request, or may have. `false` is a refusal because of the
/// lock's state. Nil, `true`, a map and a copy of the argument mean success.
pub(super) fn is_granted(operation: Recorded<'_>, hint: &str) -> Result<bool, ModelError> {
    match operation.result() {
        Some(Value::Bool(granted)) => Ok(*granted),
        None | Some(Value::Nil | Value::Map(_)) => Ok(true),
        Some(result) if *result == operation.input => Ok(true),
        Some(_) => {
            Err(operation.bad_result(&format!("nil, true, or false (it was refused){hint}")))
        }
    }
}

/// What an owner asks of a lock.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Request {
    Acquire,
    Release,
}

/// Parses an operation on a lock without tokens: the request, whether it was granted, and whose.
pub(super) fn parse(
    model: &'static str,
    operation: &Operation,
) -> Result<(Request, bool, Owner), ModelError> {
    let operation = Recorded::new(model, operation);
    let request = match &*operation.f {
        "acquire" => Request::Acquire,
        "release" => Request::Release,
        _ => return Err(operation.unknown("acquire or release")),
    };
    let granted = is_granted(operation, " (hint: the model fenced-lock knows tokens)")?;
    Ok((request, granted, Owner::of(model, &operation)?))
}

/// Returns the request of an operation and its owner, or `None` for a refusal.
pub(super) type Granted<Op> = fn(&Op) -> Option<(Request, &Owner)>;

/// Implements `Model::unobserved` for a lock.
///
/// An open acquire can be dropped if all releases of its owner are open too, together with the
/// release that undoes it. The lock is then only free more often. Such a release can be dropped if
/// its owner also has no completed acquire, unless it is `needed_at_start` to free the lock.
///
/// Nothing is dropped if there is a refusal, which could reveal that the lock was held.
pub(super) fn unobserved<Op>(
    completed: &[&Op],
    open: &[&Op],
    granted: Granted<Op>,
    needed_at_start: impl Fn(&Owner) -> bool,
) -> Vec<bool> {
    let (mut acquired, mut released) = (FxHashSet::default(), FxHashSet::default());
    for op in completed {
        match granted(op) {
            Some((Request::Acquire, owner)) => acquired.insert(owner),
            Some((Request::Release, owner)) => released.insert(owner),
            None => return vec![false; open.len()],
        };
    }
    let is_unobserved = |op: &&Op| match granted(op) {
        Some((Request::Acquire, owner)) => !released.contains(owner),
        Some((Request::Release, owner)) => {
            !released.contains(owner) && !acquired.contains(owner) && !needed_at_start(owner)
        }
        None => true,
    };
    open.iter().map(is_unobserved).collect()
}

/// Implements `Model::redundant` for a lock. `owner` gives the owner that an operation depends on.
///
/// An open acquire is *final* if all other calls of its owner returned before it began. If it takes
/// effect, the lock is held for ever, and it does not matter by whom. So the earliest final acquire
/// can replace the others. `acquires` must accept only operations that differ in their owner alone.
pub(super) fn redundant<Op>(
    history: &[Interval<&Op>],
    owner: fn(&Op) -> Option<&Owner>,
    acquires: fn(&Op) -> bool,
) -> Vec<usize> {
    // For each owner, the number of open calls and the last return.
    let mut owners: FxHashMap<Option<&Owner>, (usize, Option<u64>)> = FxHashMap::default();
    for interval in history {
        let (open, last) = owners.entry(owner(interval.op)).or_default();
        *open += usize::from(interval.ends.is_none());
        *last = interval.ends.max(*last);
    }
    let is_final = |call: &usize| {
        let Interval { op, begins, ends } = history[*call];
        let is_last = |&(open, last): &(usize, Option<u64>)| open == 1 && last < Some(begins);
        ends.is_none() && acquires(op) && owners.get(&owner(op)).is_some_and(is_last)
    };
    let mut finals: Vec<usize> = (0..history.len()).filter(is_final).collect();
    finals.sort_unstable_by_key(|call| Reverse(history[*call].begins));
    finals.pop();
    finals
}

/// Pairs each acquire with its owner's next operation, if that is a release and the owner's
/// operations do not overlap.
///
/// A refusal may lie inside a pair, so a history with one has no pairs.
pub(super) fn round_trips<Op>(history: &[Interval<Op>], granted: Granted<Op>) -> Vec<[usize; 2]> {
    let mut owners: FxHashMap<&Owner, Vec<usize>> = FxHashMap::default();
    for (call, interval) in history.iter().enumerate() {
        let Some((_, owner)) = granted(&interval.op) else {
            return Vec::new();
        };
        owners.entry(owner).or_default().push(call);
    }
    let mut pairs = Vec::new();
    for calls in owners.values_mut() {
        calls.sort_unstable_by_key(|call| history[*call].begins);
        let is_after = |next: usize, call: usize| {
            let ends = history[call].ends;
            ends.is_some_and(|ends| ends < history[next].begins)
        };
        let sequential = calls
            .windows(2)
            .take_while(|pair| is_after(pair[1], pair[0]));
        let sequential = sequential.count() + 1;
        // Skip the last of these calls if it overlaps the next one or has an unknown outcome.
        let is_clear = sequential == calls.len() && history[calls[sequential - 1]].ends.is_some();
        let calls = &calls[..sequential - usize::from(!is_clear)];
        let acquires =
            |call: usize| matches!(granted(&history[call].op), Some((Request::Acquire, _)));
        let is_pair = |pair: &&[usize]| acquires(pair[0]) && !acquires(pair[1]);
        let found = calls.windows(2).filter(is_pair);
        pairs.extend(found.map(|pair| [pair[0], pair[1]]));
    }
    pairs.sort_unstable();
    pairs
}
