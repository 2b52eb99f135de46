//! Lock owners: conventions shared by the lock models.

use std::fmt;

use histories::{Operation, Value};
use rustc_hash::FxHashMap;

use crate::ModelError;
use crate::model::is_known;
use crate::oracle::Interval;

/// The map keys under which a lock operation's argument may name its owner.
const NAMES: [&str; 2] = ["client", "owner"];

/// The map keys under which the argument may name a fencing token instead.
pub(super) const TOKENS: [&str; 2] = ["token", "fence"];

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
        let error =
            |found: String, expected: &str| Err(ModelError::new(model, operation, found, expected));
        let owner = match &operation.input {
            Value::Nil => None,
            name @ (Value::Text(_) | Value::Int(_)) => Some(name),
            map @ Value::Map(_) => {
                let name = named(map);
                if name.is_none() && TOKENS.into_iter().all(|token| map.get(token).is_none()) {
                    return error(
                        format!("{} with the argument {map}", operation.f),
                        "a map with the client's name under client",
                    );
                }
                name
            }
            Value::Bool(_) | Value::List(_) => {
                return error(
                    format!("{} with the argument {}", operation.f, operation.input),
                    "nil, a client's name, or a map with the client's name under client",
                );
            }
        };
        match named(&operation.output).filter(|_| is_known(operation)) {
            Some(answered) if Some(answered) != owner => error(
                format!(
                    "the client {answered} in the result of {}, which the argument {} does not \
                     name",
                    operation.f, operation.input
                ),
                "the invocation to name the client too",
            ),
            _ => Ok(owner.map_or(Owner::Process(operation.process), |name| {
                Owner::Client(name.clone())
            })),
        }
    }
}

/// Describes a lock operation. Omits an owner that is the process, which is shown separately.
pub(crate) fn describe(what: &str, owner: &Owner) -> String {
    match owner {
        Owner::Process(_) => what.to_owned(),
        Owner::Client(_) => format!("{what} for {owner}"),
    }
}

/// The client that a map names.
fn named(map: &Value) -> Option<&Value> {
    let name = NAMES.into_iter().find_map(|name| map.get(name))?;
    (!name.is_nil()).then_some(name)
}

/// Returns whether the lock granted the request. `false` is a refusal because of the lock's state.
/// Nil, `true`, a map and a copy of the argument mean success.
pub(crate) fn answered(
    model: &'static str,
    operation: &Operation,
    hint: &str,
) -> Result<bool, ModelError> {
    match &operation.output {
        Value::Bool(done) => Ok(*done),
        Value::Nil | Value::Map(_) => Ok(true),
        output if *output == operation.input => Ok(true),
        output => Err(ModelError::new(
            model,
            operation,
            format!("{} with the result {output}", operation.f),
            format!("nil, true, or false (it was refused){hint}"),
        )),
    }
}

/// Pairs each acquire with its owner's next operation, if that is a release and the owner's
/// operations do not overlap.
///
/// `change` returns an operation's owner and whether it acquires, or `None` for a refusal. A
/// refusal may lie inside a pair, so a history with one has no pairs.
pub(super) fn round_trips<Op>(
    history: &[Interval<Op>],
    change: impl Fn(&Op) -> Option<(&Owner, bool)>,
) -> Vec<[usize; 2]> {
    let mut owners: FxHashMap<&Owner, Vec<usize>> = FxHashMap::default();
    for (call, interval) in history.iter().enumerate() {
        let Some((owner, _)) = change(&interval.op) else {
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
        let acquires = |call: usize| matches!(change(&history[call].op), Some((_, true)));
        let is_pair = |pair: &&[usize]| acquires(pair[0]) && !acquires(pair[1]);
        let found = calls.windows(2).filter(is_pair);
        pairs.extend(found.map(|pair| [pair[0], pair[1]]));
    }
    pairs.sort_unstable();
    pairs
}
