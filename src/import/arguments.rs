//! Refuses foreign histories that do not say what an operation was asked to do. A check would
//! blame the system for the missing argument.

use std::collections::HashSet;

use basics::{Error, Result};
use checkers::models::ModelKind;
use histories::{EventType, History, Operation, Outcome, Process, Value};

use crate::plan::criteria::Criteria;

/// The operations that store their argument.
const WRITES: [&str; 8] = [
    "add",
    "append",
    "broadcast",
    "enqueue",
    "insert",
    "push",
    "put",
    "write",
];

/// The queries that change nothing.
pub(crate) const READS: [&str; 2] = ["read", "get"];
/// The queries that take what they return.
pub(crate) const REMOVALS: [&str; 4] = ["dequeue", "drain", "pop", "remove-min"];

/// Refuses a history that lacks an argument.
///
/// # Errors
///
/// The message names the first such operation.
pub(crate) fn require(history: &History, criteria: &Criteria) -> Result<()> {
    require_invocations(history, criteria)?;
    let names = [&WRITES[..], &["echo", "remove"]].concat();
    named_late(history, criteria, &names).map_or(Ok(()), Err)
}

/// Describes the first of these operations that has a value only in its completion.
fn named_late(history: &History, criteria: &Criteria, names: &[&str]) -> Option<Error> {
    let events = &history.events;
    let names: Vec<_> = names.iter().filter_map(|f| events.symbol(f)).collect();
    let is_blank = |at: usize| {
        events.kinds()[at] == EventType::Invoke
            && events.values()[at].is_nil()
            && names.contains(&events.fs()[at])
    };
    // The cheapest test comes first, because most histories end here.
    let mut rows = events.fs().iter().zip(events.values()).zip(events.kinds());
    rows.find(|((f, value), kind)| {
        value.is_nil() && **kind == EventType::Invoke && names.contains(f)
    })?;
    let operations = history.operations();
    let late = (0..operations.len()).find_map(|number| {
        let (invoked, ended) = operations.positions(number);
        let value = events.value_of(events.values()[ended.filter(|_| is_blank(invoked))?]);
        let may_be_argument = match operations.outcome(number).0 {
            Outcome::Fail => false,
            Outcome::Ok => !criteria.has_model(ModelKind::VersionedRegister),
            // Anything else is the reason.
            Outcome::Info => !criteria.needs_numbers() || value.as_int().is_some(),
        };
        let is_default = criteria.needs_numbers() && value == Value::Int(1);
        let is_silent = is_acknowledgement(&value) || value.as_text() == Some("") || is_default;
        (may_be_argument && !is_silent).then(|| operations.get(number))
    })?;
    let other = match criteria.needs_numbers() {
        true => "; if it is the new count, call the operation add-and-get",
        false => "",
    };
    let error = Error::usage(format!(
        "{} has a value only in the completion",
        located(&late)
    ));
    Some(error.with_hint(format!(
        "name the argument in the invocation, because an unknown outcome has no result{other}"
    )))
}

/// Refuses a history without invocations, unless the completions repeat the arguments.
///
/// # Errors
///
/// The message names the first operation whose argument is not known.
pub(crate) fn require_invocations(history: &History, criteria: &Criteria) -> Result<()> {
    if history.has_invocations() {
        return Ok(());
    }
    let mut operations = history.operations().to_vec();
    operations.retain(|one| one.outcome != Outcome::Fail);
    let is_write = |one: &Operation| matches!(&*one.f, "write" | "put");
    let has_values = (operations.iter()).any(|one| is_write(one) && !one.input.is_nil());
    let has_amounts = (operations.iter()).any(|one| &*one.f == "add" && !one.input.is_nil());
    let has_flags = operations.iter().any(|one| {
        READS.contains(&&*one.f) && !one.output.is_nil() && is_acknowledgement(&one.output)
    });
    let is_unknown = |one: &&Operation| match (&*one.f, &one.input) {
        ("add-and-get" | "contains" | "echo", _) => true,
        // It may be the new count.
        ("increment" | "decrement", Value::Int(amount)) => *amount != 1,
        ("add", Value::Nil) if criteria.needs_numbers() => has_amounts,
        ("write" | "put" | "cas", _) if criteria.has_model(ModelKind::VersionedRegister) => true,
        // A register may hold nil or true.
        ("write" | "put", Value::Nil) => one.outcome != Outcome::Ok || !has_values,
        ("write" | "put", _) if has_flags => false,
        ("acquire" | "release", Value::Nil) => false,
        ("acquire" | "release" | "remove" | "txn", value) => is_acknowledgement(value),
        (f, value) => WRITES.contains(&f) && is_acknowledgement(value),
    };
    if let Some(one) = operations.iter().find(is_unknown) {
        return Err(Error::usage(format!(
            "{} has no invocation, and its value {} does not show the argument",
            located(one),
            one.input
        ))
        .with_hint("record the invocations too"));
    }
    match without_owner(&operations, criteria) {
        None => Ok(()),
        Some(one) => Err(Error::usage(format!(
            "{} has no invocation, and its value {} does not show whose lock it is",
            located(one),
            one.input
        ))
        .with_hint("record the invocations too, or values such as {:client 1, :token 7}")),
    }
}

/// Finds an operation on a lock that names its owner in another way than the rest.
fn without_owner<'a>(operations: &'a [Operation], criteria: &Criteria) -> Option<&'a Operation> {
    let is_named = |one: &Operation| match &one.input {
        Value::Map(_) => one.input.get("client").or(one.input.get("owner")).is_some(),
        value => !value.is_nil(),
    };
    let named = |f: &'static str| operations.iter().filter(move |one| &*one.f == f);
    let all = || named("acquire").chain(named("release"));
    if all().any(is_named)
        && let Some(unnamed) = all().find(|one| !is_named(one))
    {
        return Some(unnamed);
    }
    // The number in an acquire is its token, which serves as the owner if the release repeats it.
    let tokens = named("acquire").filter_map(|one| one.input.as_int());
    let tokens: HashSet<i64> = tokens.collect();
    let is_other = |one: &&Operation| one.input.as_int().is_none_or(|it| !tokens.contains(&it));
    let has_tokens = criteria.has_model(ModelKind::FencedLock) && !tokens.is_empty();
    named("release").find(is_other).filter(|_| has_tokens)
}

/// Describes the first of these queries that has no key in a history of tuples. It observes and takes
/// nothing.
pub(crate) fn without_key(history: &History, names: &[&str]) -> Option<String> {
    let events = &history.events;
    let is_keyless = |at: usize| {
        events.kinds()[at] == EventType::Invoke
            && events.key(at).is_nil()
            && events.process(at) != Process::Nemesis
    };
    (0..events.len()).find(|at| is_keyless(*at))?;
    let operations = history.operations();
    let keyless = (0..operations.len()).find(|number| {
        let one = operations.packed(*number);
        let f = operations.symbol_name(one.f);
        let matters = match one.outcome {
            Outcome::Ok => true,
            Outcome::Info => !READS.contains(&f),
            Outcome::Fail => false,
        };
        one.key.is_nil() && names.contains(&f) && matters
    })?;
    Some(format!(
        "{} has no key, so it counts for none of the keys (hint: invoke it with [key nil])",
        located(&operations.get(keyless))
    ))
}

/// Returns true if a completion's value says no more than whether the operation was done.
fn is_acknowledgement(value: &Value) -> bool {
    match value {
        Value::Nil | Value::Bool(_) => true,
        Value::Text(text) => text.eq_ignore_ascii_case("ok"),
        Value::Int(_) | Value::List(_) | Value::Map(_) => false,
    }
}

/// Names an operation by its line.
fn located(operation: &Operation) -> String {
    match operation.line {
        Some(line) => format!("line {line}: {}", operation.f),
        None => format!("event {}: {}", operation.invoked.index, operation.f),
    }
}
