//! Checks that the system served requests again after all faults were healed.

use histories::{Event, Process, Value};

use crate::results::{Check, Concern};

const NAME: &str = "recovery";

/// Checks the nemesis event whose `f` is `recovery`. Its value is a map with `limit_ms` and
/// `took_ms`, which is nil if the system did not recover within the limit.
///
/// Returns the worst result if there are several such events. Returns `None` if there are none, as
/// in histories from other tools.
pub fn recovery(events: &[Event]) -> Option<Check> {
    events
        .iter()
        .filter(|event| event.process == Process::Nemesis && &*event.f == "recovery")
        .map(|event| judge(&event.value))
        .max_by_key(|check| check.verdict)
}

fn judge(value: &Value) -> Check {
    let limit_ms = value.get("limit_ms").and_then(Value::as_int);
    let took_ms = value.get("took_ms");
    match (limit_ms, took_ms) {
        (Some(limit_ms), Some(Value::Int(took_ms))) if *took_ms <= limit_ms => {
            let detail = format!("served again after {took_ms} ms (limit {limit_ms} ms)");
            Check::valid(NAME).with_details(vec![detail])
        }
        (Some(limit_ms), Some(Value::Int(took_ms))) => Check::invalid(
            NAME,
            format!(
                "the cluster took {took_ms} ms to serve again after every fault was healed \
                 (limit {limit_ms} ms)"
            ),
        )
        .with_concern(Concern::Liveness),
        (Some(limit_ms), Some(Value::Nil)) => Check::invalid(
            NAME,
            format!(
                "the cluster did not serve again within {limit_ms} ms after every fault was healed"
            ),
        )
        .with_concern(Concern::Liveness),
        _ => Check::unknown(
            NAME,
            format!("the recovery event says {value}, not limit_ms and took_ms"),
        ),
    }
}

#[cfg(test)]
mod tests;
