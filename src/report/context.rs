//! Describes operations and the faults around them.

use histories::{FaultSpan, Operation, Value};

use crate::units::seconds;

/// Returns the faults active at any point between two history indexes.
pub fn faults_between(faults: &[FaultSpan], from_index: u64, to_index: u64) -> Vec<&FaultSpan> {
    faults
        .iter()
        .filter(|fault| {
            fault.inject.is_some_and(|inject| inject.index <= to_index)
                && fault.heal.is_none_or(|heal| heal.index >= from_index)
        })
        .collect()
}

/// Describes a fault: `partition leader-alone on n3, 4.20 s to 6.01 s`.
pub fn describe_fault(fault: &FaultSpan) -> String {
    let shape = fault.parameters.get("shape").and_then(Value::as_text);
    let shape = shape.map_or_else(String::new, |shape| format!(" {shape}"));
    let targets: Vec<&str> = fault.targets.iter().map(|name| &**name).collect();
    let from = fault
        .inject
        .map_or_else(|| "never".to_owned(), |point| seconds(point.time_ns));
    let to = fault
        .heal
        .map_or_else(|| "the end".to_owned(), |point| seconds(point.time_ns));
    format!(
        "{}{shape} on {}, {from} to {to}",
        fault.kind,
        targets.join(" ")
    )
}

/// Describes an operation: `read → 5`, `write 5`, `cas 5 to 6 → true`, `pop → nil`, `acquire → 7`.
/// Omits a result that is only an acknowledgement.
pub fn describe_operation(operation: &Operation) -> String {
    let input = match (&*operation.f, &operation.input) {
        ("cas", Value::List(pair)) if pair.len() == 2 => format!(" {} to {}", pair[0], pair[1]),
        (_, Value::Nil) => String::new(),
        (_, input) => format!(" {input}"),
    };
    let asks = matches!(
        &*operation.f,
        "read" | "get" | "cas" | "txn" | "contains" | "pop" | "remove-min" | "dequeue"
    );
    let output = &operation.output;
    let is_plain = matches!(output, Value::Nil | Value::Bool(true)) || *output == operation.input;
    let output = match operation.outcome {
        histories::Outcome::Ok if asks || !is_plain => format!(" → {output}"),
        _ => String::new(),
    };
    format!("{}{input}{output}", operation.f)
}

#[doc(hidden)]
#[deprecated(note = "use `roles::Roles::of`")]
pub fn leaders(history: &histories::History) -> Vec<(u64, String, i64)> {
    let leaders = crate::notes::roles::Roles::of(history).leaders.into_iter();
    leaders
        .filter_map(|it| Some((it.at_ns, it.node?, it.term?.cast_signed())))
        .collect()
}

#[doc(hidden)]
#[deprecated(note = "use `roles::Roles::leader_at`")]
pub fn leader_at(leaders: &[(u64, String, i64)], time_ns: u64) -> Option<(&str, i64)> {
    let (_, leader, term) = leaders.iter().rfind(|it| it.0 <= time_ns)?;
    Some((leader, *term))
}
