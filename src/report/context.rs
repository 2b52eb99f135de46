//! Describes the faults around operations.

use faults::evidence::Parameters;
use histories::FaultSpan;

use crate::units::seconds;

/// Returns the faults active at any point between two history indexes.
pub(crate) fn faults_between(
    faults: &[FaultSpan],
    from_index: u64,
    to_index: u64,
) -> Vec<&FaultSpan> {
    faults
        .iter()
        .filter(|fault| {
            fault.inject.is_some_and(|inject| inject.index <= to_index)
                && fault.heal.is_none_or(|heal| heal.index >= from_index)
        })
        .collect()
}

/// Describes a fault: `partition leader-alone on n3, 4.20 s to 6.01 s`.
pub(crate) fn describe_fault(fault: &FaultSpan) -> String {
    let shape = Parameters::of(&fault.parameters).shape;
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
