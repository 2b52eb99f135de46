//! Encodes raft-kv transactions and decodes their results.
//!
//! A number is stored as its digits. A list is stored as its elements, each followed by a space. So
//! the trailing space distinguishes the two.

use histories::Value;
use serde_json::{Value as Json, json};

use super::answer::number;

/// Builds the request body for a transaction. Returns `None` if a step is invalid.
pub(super) fn body(steps: &[Value]) -> Option<Json> {
    let steps: Option<Vec<Json>> = steps.iter().map(step).collect();
    Some(json!({ "steps": steps? }))
}

fn step(step: &Value) -> Option<Json> {
    let [f, key, value] = step.as_list()? else {
        return None;
    };
    let (f, key) = (f.as_text()?, key.as_text()?);
    match (f, value) {
        ("r", Value::Nil) => Some(json!({ "get": key })),
        ("append", Value::Int(element)) => Some(json!({ "append": [key, format!("{element} ")] })),
        ("w", Value::Int(number)) => Some(json!({ "put": [key, number.to_string()] })),
        _ => None,
    }
}

/// Whether a step only reads.
pub(super) fn is_read(step: &Value) -> bool {
    let parts = step.as_list().unwrap_or_default();
    parts.first().and_then(Value::as_text) == Some("r")
}

/// Returns the steps with their read results filled in, or nil if the transaction aborted. Returns
/// `None` if the response does not match the steps.
pub(super) fn result(steps: &[Value], answer: &Json) -> Option<Value> {
    if !answer.get("committed")?.as_bool()? {
        return Some(Value::Nil);
    }
    let mut reads = answer.get("reads")?.as_array()?.iter();
    let with_reads = steps.iter().map(|step| {
        let [f, key, _] = step.as_list()? else {
            return None;
        };
        match is_read(step) {
            true => {
                let found = found(reads.next()?)?;
                Some(Value::List(vec![f.clone(), key.clone(), found]))
            }
            false => Some(step.clone()),
        }
    });
    let with_reads: Option<Vec<Value>> = with_reads.collect();
    with_reads
        .filter(|_| reads.next().is_none())
        .map(Value::List)
}

/// Decodes a key's value.
fn found(value: &Json) -> Option<Value> {
    let text = match value {
        Json::Null => return Some(Value::Nil),
        Json::String(text) => text,
        _ => return None,
    };
    match text.strip_suffix(' ') {
        None => number(text),
        Some(elements) => {
            let elements: Option<Vec<Value>> = elements.split(' ').map(number).collect();
            elements.map(Value::List)
        }
    }
}
