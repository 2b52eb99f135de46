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
mod tests {
    use histories::EventType;

    use super::*;
    use crate::results::Verdict;

    fn event(value: Value) -> Event {
        Event {
            index: 0,
            time_ns: 0,
            process: Process::Nemesis,
            kind: EventType::Info,
            f: "recovery".into(),
            key: None,
            value,
            node: None,
            error: None,
            path: Vec::new(),
        }
    }

    fn recovered(took_ms: Value) -> Event {
        let entries = vec![
            ("limit_ms".into(), Value::Int(500)),
            ("took_ms".into(), took_ms),
        ];
        event(Value::Map(entries))
    }

    #[test]
    fn the_cluster_must_serve_again_within_the_limit() {
        assert_eq!(recovery(&[]), None);
        let verdict = |event: Event| recovery(&[event]).map(|check| check.verdict);
        assert_eq!(verdict(recovered(Value::Int(500))), Some(Verdict::Valid));
        assert_eq!(verdict(recovered(Value::Int(501))), Some(Verdict::Invalid));
        assert_eq!(verdict(recovered(Value::Nil)), Some(Verdict::Invalid));
        assert_eq!(verdict(event(Value::Nil)), Some(Verdict::Unknown));
        let missed = recovery(&[recovered(Value::Nil)]).unwrap();
        assert_eq!(missed.concern(), Concern::Liveness);
        let client = Event {
            process: Process::Client(1),
            ..recovered(Value::Nil)
        };
        assert_eq!(recovery(&[client]), None);
    }

    #[test]
    fn the_worst_recovery_wins() {
        let events = [recovered(Value::Nil), recovered(Value::Int(3))];
        assert_eq!(
            recovery(&events).map(|check| check.verdict),
            Some(Verdict::Invalid)
        );
    }
}
