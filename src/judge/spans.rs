//! What the checks and the diagnosis ask about a recorded fault.

use faults::kinds::Kind;
use histories::FaultSpan;

pub(super) fn hits(fault: &FaultSpan, node: &str) -> bool {
    fault.targets.iter().any(|target| **target == *node)
}

/// Returns whether the fault's kind has a property.
pub(super) fn is(fault: &FaultSpan, property: fn(Kind) -> bool) -> bool {
    fault.kind.parse().is_ok_and(property)
}

/// A fault can act before its injection is recorded: peers notice a kill at once.
pub(super) fn begin_ns(fault: &FaultSpan) -> u64 {
    (fault.begin.or(fault.inject)).map_or(u64::MAX, |point| point.time_ns)
}

/// Returns whether the fault was in force at some time in this range.
pub(super) fn overlaps(fault: &FaultSpan, from_ns: u64, to_ns: u64) -> bool {
    begin_ns(fault) <= to_ns && fault.heal.is_none_or(|heal| heal.time_ns >= from_ns)
}
