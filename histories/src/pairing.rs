//! Builds an operation from its events, for readers of a growing history. Use
//! [`crate::operations::Operations`] for a complete history.

use crate::event::{Event, EventType};
use crate::history::{FailedCas, Operation, Outcome};
use crate::operations::{CAS, point};
use crate::value::Value;

impl Operation {
    /// Creates an operation from its invocation, with an unknown outcome.
    pub fn begun_by(process: u64, event: &Event) -> Self {
        Operation {
            process,
            f: event.f.clone(),
            key: event.key.clone(),
            input: event.value.clone(),
            output: Value::Nil,
            outcome: Outcome::Info,
            invoked: point(event),
            ended: None,
            node: event.node.clone(),
            error: event.error.clone(),
            path: event.path.clone(),
            line: None,
        }
    }

    /// Updates the operation from its completion event.
    pub fn complete(&mut self, event: &Event, failed_cas: FailedCas) {
        let cas = &*self.f == CAS;
        let has_no_result = event.value.is_nil() || event.value == self.input;
        let observed = failed_cas == FailedCas::Observed && event.error.is_none();
        (self.outcome, self.output) = match event.kind {
            EventType::Ok if cas && has_no_result => (Outcome::Ok, Value::Bool(true)),
            EventType::Ok => (Outcome::Ok, event.value.clone()),
            EventType::Fail if cas && observed => (Outcome::Ok, Value::Bool(false)),
            EventType::Fail => (Outcome::Fail, Value::Nil),
            EventType::Info | EventType::Invoke => (Outcome::Info, Value::Nil),
        };
        self.ended = Some(point(event));
        if event.node.is_some() {
            self.node.clone_from(&event.node);
        }
        if event.error.is_some() {
            self.error.clone_from(&event.error);
        }
        if !event.path.is_empty() {
            self.path.clone_from(&event.path);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::Process;
    use crate::events::Events;
    use crate::history::History;

    /// Incremental pairing gives the same operation as pairing the whole history.
    #[test]
    fn incremental_pairing_matches_batch_pairing() {
        let event = |index, kind, f: &str, value: Value| Event {
            index,
            time_ns: 10 * index,
            process: Process::Client(4),
            kind,
            f: f.into(),
            key: Some("k".into()),
            value,
            node: (kind != EventType::Invoke).then(|| "n1".into()),
            error: (kind == EventType::Info).then(|| "timeout".into()),
            path: vec!["n2".into(), "n1".into()],
        };
        for failed_cas in [FailedCas::NoEffect, FailedCas::Observed] {
            for f in ["cas", "read"] {
                for kind in [EventType::Ok, EventType::Fail, EventType::Info] {
                    for value in [Value::Nil, Value::Bool(false), Value::Int(7), Value::Int(1)] {
                        let events = [
                            event(3, EventType::Invoke, f, Value::Int(1)),
                            event(5, kind, f, value),
                        ];
                        let mut operation = Operation::begun_by(4, &events[0]);
                        let mut columns = Events::new();
                        columns.push(events[0].clone());
                        let history = |columns: &Events| History {
                            events: columns.clone(),
                            failed_cas,
                            ..History::default()
                        };
                        assert_eq!(history(&columns).operations().get(0), operation);
                        operation.complete(&events[1], failed_cas);
                        columns.push(events[1].clone());
                        assert_eq!(history(&columns).operations().get(0), operation);
                    }
                }
            }
        }
    }
}
