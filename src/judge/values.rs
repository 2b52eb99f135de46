//! The values that an operation on a register, a text or a set has written or seen.

use histories::{Operation, Outcome, Value};

/// Returns whether an operation cannot change any state.
pub(crate) fn is_read(operation: &Operation) -> bool {
    let reads = |step: &Value| step.as_list().and_then(|step| step.first()?.as_text()) == Some("r");
    match &*operation.f {
        "txn" => operation
            .input
            .as_list()
            .is_some_and(|steps| steps.iter().all(reads)),
        name => matches!(name, "read" | "get" | "contains" | "poll" | "scan"),
    }
}

/// A conditional write that found another value is recorded as `ok`, and must not write either.
pub(crate) fn is_refused(update: &Operation) -> bool {
    let conditional = [
        "cas",
        "cas-many",
        "put-if-absent",
        "delete-if-equal",
        "put-leased",
    ];
    let is_mismatch = conditional.contains(&&*update.f) && update.output == Value::Bool(false);
    update.outcome == Outcome::Fail || update.outcome == Outcome::Ok && is_mismatch
}

/// Returns whether an operation shows that the cluster takes updates.
pub(super) fn has_updated(operation: &Operation) -> bool {
    operation.outcome == Outcome::Ok && !is_read(operation) && !is_refused(operation)
}

/// Returns the elements that an update writes if it takes effect.
pub(super) fn written(update: &Operation) -> Vec<Value> {
    match (&*update.f, &update.input) {
        ("cas", Value::List(pair)) => pair.last().map_or_else(Vec::new, elements),
        ("write" | "put" | "put-if-absent" | "append" | "add", input) => elements(input),
        _ => Vec::new(),
    }
}

/// Returns the elements of the state that an operation found, if its answer tells.
pub(super) fn seen(operation: &Operation) -> Option<Vec<Value>> {
    match (&*operation.f, &operation.input, &operation.output) {
        _ if operation.outcome != Outcome::Ok => None,
        ("read" | "get", _, output) => Some(elements(output)),
        ("cas", Value::List(pair), Value::Bool(true)) => pair.first().map(elements),
        _ => None,
    }
}

/// Splits a list, or a text made by appends.
fn elements(value: &Value) -> Vec<Value> {
    match value {
        Value::Nil => Vec::new(),
        Value::Text(text) => text.split_whitespace().map(Value::from).collect(),
        Value::List(elements) => elements.clone(),
        _ => vec![value.clone()],
    }
}
