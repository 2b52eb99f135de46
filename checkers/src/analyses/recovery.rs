//! Checks that the system served requests again after all faults were healed.

use histories::{Event, Process, Value};

use super::notes::{self, Recovery};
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
    let Some(Recovery { limit_ms, took_ms }) = notes::read(value) else {
        let reason = format!("the recovery event says {value}, not limit_ms and took_ms");
        return Check::unknown(NAME, reason);
    };
    let reason = match took_ms {
        Some(took_ms) if took_ms <= limit_ms => {
            let detail = format!("served again after {took_ms} ms (limit {limit_ms} ms)");
            return Check::valid(NAME).with_details(vec![detail]);
        }
        Some(took_ms) => format!(
            "the cluster took {took_ms} ms to serve again after every fault was healed \
             (limit {limit_ms} ms)"
        ),
        None => format!(
            "the cluster did not serve again within {limit_ms} ms after every fault was healed"
        ),
    };
    Check::invalid(NAME, reason).with_concern(Concern::Liveness)
}

#[cfg(test)]
mod tests;
