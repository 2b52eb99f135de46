//! Describes an operation, for findings and reports alike.

use checkers::brief;
use checkers::results::Counterexample;
use histories::{Operation, Outcome, Value};

/// Describes an operation of a counterexample in its model's own words, or else in the `usual` ones.
pub(crate) fn describe_in(
    found: &Counterexample,
    operation: &Operation,
    usual: impl Fn(&Operation) -> String,
) -> String {
    let own = found.descriptions.get(&operation.invoked.index);
    own.cloned().unwrap_or_else(|| usual(operation))
}

/// Describes an operation: `read → 5`, `write 5`, `cas 5 to 6 → true`, `pop → nil`, `acquire → 7`.
/// Omits a result that is only an acknowledgement.
pub(crate) fn describe_operation(operation: &Operation) -> String {
    describe_with(operation, brief)
}

/// Like `describe_operation`, with `cut` to shorten each value.
pub(crate) fn describe_with(operation: &Operation, cut: impl Fn(&str) -> String) -> String {
    let show = |value: &Value| cut(&value.to_string());
    let input = match (&*operation.f, &operation.input) {
        ("cas", Value::List(pair)) if pair.len() == 2 => {
            format!(" {} to {}", show(&pair[0]), show(&pair[1]))
        }
        (_, Value::Nil) => String::new(),
        (_, input) => format!(" {}", show(input)),
    };
    let asks = matches!(
        &*operation.f,
        "read" | "get" | "cas" | "txn" | "contains" | "pop" | "remove-min" | "dequeue"
    );
    let output = &operation.output;
    let is_plain = matches!(output, Value::Nil | Value::Bool(true)) || *output == operation.input;
    let output = match operation.outcome {
        Outcome::Ok if asks || !is_plain => format!(" → {}", show(output)),
        _ => String::new(),
    };
    format!("{}{input}{output}", operation.f)
}
