//! The cause `applied-twice`: one request took effect more than once.

use std::collections::{BTreeSet, HashSet};

use checkers::Pattern;
use histories::{Operation, Outcome, Value};

use super::causes::Finding;
use super::scene::{Scene, end_ns};
use crate::units::seconds;

/// A result has an element twice that only one operation put there.
pub(super) fn applied_twice(scene: &Scene<'_>) -> Option<Finding> {
    let title = |what: &str| format!("{what} was applied twice");
    // Replicas that have diverged each apply an update once, which fits this pattern too.
    if scene.pattern == Some(Pattern::AppliedTwice) && scene.conflict().is_none() {
        return Some((title("An operation"), Vec::new()));
    }
    // The result of a transaction lists its steps, which may well repeat.
    let culprit = scene.culprit.as_ref().filter(|it| &*it.f != "txn")?;
    let mut seen = HashSet::new();
    let twice = elements(&culprit.output)
        .into_iter()
        .find(|element| !seen.insert(element.clone()))?;
    let operations = scene.history.operations();
    let mut sources = operations.iter().filter(|it| {
        it.key == culprit.key
            && it.outcome != Outcome::Fail
            && elements(&it.input) == [twice.clone()]
    });
    let source = sources.next().filter(|_| sources.next().is_none())?;
    let fact = format!(
        "It has {twice} twice, which only the {} at {} wrote",
        source.f,
        seconds(source.invoked.time_ns)
    );
    let title = title(if retry(&source).is_some() {
        "A retry"
    } else {
        "An update"
    });
    Some((title, [fact].into_iter().chain(retry(&source)).collect()))
}

/// A write's value was read, replaced while the write was being retried, and then read again.
pub(super) fn rewritten(scene: &Scene<'_>) -> Option<Finding> {
    let (missed, culprit) = scene.pair()?;
    let mut writes = scene
        .operations
        .iter()
        .filter(|it| ["write", "put"].contains(&&*it.f));
    let write =
        writes.find(|it| shows(culprit, &it.input) && end_ns(it) > missed.invoked.time_ns)?;
    let seen = scene
        .operations
        .iter()
        .find(|it| shows(it, &write.input) && end_ns(it) < culprit.invoked.time_ns)?;
    let fact = format!(
        "The {} of {} had already been read at {}",
        write.f,
        write.input,
        seconds(end_ns(seen))
    );
    Some((
        "A retry was applied twice".to_owned(),
        vec![fact, retry(write)?],
    ))
}

/// Describes a request that reached some node twice. A single redirect is no retry.
fn retry(operation: &Operation) -> Option<String> {
    let path = &operation.path;
    (BTreeSet::from_iter(path).len() < path.len())
        .then(|| format!("That request went to {}", path.join(", ")))
}

/// Whether an operation's result has this value.
pub(super) fn shows(operation: &Operation, value: &Value) -> bool {
    let found = elements(&operation.output);
    !value.is_nil()
        && elements(value)
            .iter()
            .all(|element| found.contains(element))
}

/// Splits a list, or a text made by appends.
pub(crate) fn elements(value: &Value) -> Vec<Value> {
    match value {
        Value::Text(text) => text.split_whitespace().map(Value::from).collect(),
        Value::List(elements) => elements.clone(),
        _ => vec![value.clone()],
    }
}
