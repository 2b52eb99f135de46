//! Fault events: each fault's kind, phase, targets and evidence of effect.

use std::sync::Arc;

use crate::event::{Event, EventType, Process};
use crate::value::Value;

/// A stage in a fault's lifecycle.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum FaultPhase {
    /// The undo is recorded, but the fault is not injected yet.
    Begin,
    /// The fault is injected, and is active from here on.
    Inject,
    /// The fault is undone, and is inactive from here on.
    Heal,
    /// It could not be injected or healed; the evidence says why.
    Error,
}

/// A fault as recorded in a nemesis event. The event's `f` is `kind`; its `value` holds the rest.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fault {
    /// The fault's number in the run's schedule, shared by all its events.
    pub id: u64,
    /// The kind of fault: `kill`, `pause`, `partition`, …
    pub kind: Arc<str>,
    /// The lifecycle stage.
    pub phase: FaultPhase,
    /// The nodes it acts on.
    pub targets: Vec<Arc<str>>,
    /// Its exact parameters, e.g. the shape of a partition and the directed links cut.
    pub parameters: Value,
    /// Evidence that it took effect, e.g. dropped packets, process state or a missing PID.
    pub evidence: Value,
    /// Whether the evidence shows an effect; `None` if that is not known yet.
    pub effective: Option<bool>,
}

/// The error for an event whose fault fields are missing or have the wrong type.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("expected {expected} of a fault event, found {found}")]
pub struct NotAFault {
    /// The expected field and type.
    pub expected: &'static str,
    /// The actual value.
    pub found: String,
}

impl FaultPhase {
    /// Every phase, in order.
    pub const ALL: [FaultPhase; 4] = [
        FaultPhase::Begin,
        FaultPhase::Inject,
        FaultPhase::Heal,
        FaultPhase::Error,
    ];

    /// Returns the name used in history files.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl Fault {
    /// Fails for an event that looks like a fault and is none, so that no fault goes unnoticed.
    pub(crate) fn check(event: &Event) -> Result<(), String> {
        let has = |name| event.value.get(name).is_some();
        match event.process == Process::Nemesis && has("id") && has("phase") {
            true => Fault::try_from(event)
                .map(drop)
                .map_err(|error| error.to_string()),
            false => Ok(()),
        }
    }

    /// Converts the fault to a nemesis event.
    pub fn to_event(&self, index: u64, time_ns: u64) -> Event {
        let id =
            i64::try_from(self.id).map_or_else(|_| Value::from(self.id.to_string()), Value::Int);
        let targets = self
            .targets
            .iter()
            .map(|node| Value::Text(node.clone()))
            .collect();
        let mut value = vec![
            (Value::from("id"), id),
            (Value::from("phase"), Value::from(self.phase.name())),
            (Value::from("targets"), Value::List(targets)),
            (Value::from("parameters"), self.parameters.clone()),
            (Value::from("evidence"), self.evidence.clone()),
            (
                Value::from("effective"),
                self.effective.map_or(Value::Nil, Value::Bool),
            ),
        ];
        value.retain(|(_, part)| !part.is_nil());
        Event {
            index,
            time_ns,
            ..Event::note(self.kind.clone(), Value::Map(value))
        }
    }
}

/// The inverse of [`Fault::to_event`].
impl TryFrom<&Event> for Fault {
    type Error = NotAFault;

    fn try_from(event: &Event) -> Result<Self, NotAFault> {
        if event.process != Process::Nemesis || event.kind != EventType::Info {
            return Err(NotAFault {
                expected: "process nemesis and type info",
                found: "another kind of event".to_owned(),
            });
        }
        let part = |name: &str| event.value.get(name).unwrap_or(&Value::Nil);
        Ok(Fault {
            id: expect("\"id\" to be a number", part("id"), Value::as_u64)?,
            kind: event.f.clone(),
            phase: expect(
                "\"phase\" to be begin, inject, heal or error",
                part("phase"),
                phase,
            )?,
            targets: expect("\"targets\" to be a list of nodes", part("targets"), nodes)?,
            parameters: part("parameters").clone(),
            evidence: part("evidence").clone(),
            effective: expect("\"effective\" to be a boolean", part("effective"), truth)?,
        })
    }
}

/// Converts a field with `read`, or fails with `expected`.
fn expect<T>(
    expected: &'static str,
    value: &Value,
    read: impl Fn(&Value) -> Option<T>,
) -> Result<T, NotAFault> {
    read(value).ok_or_else(|| NotAFault {
        expected,
        found: value.to_string(),
    })
}

fn phase(value: &Value) -> Option<FaultPhase> {
    let name = value.as_text()?;
    FaultPhase::ALL
        .into_iter()
        .find(|phase| phase.name() == name)
}

fn nodes(value: &Value) -> Option<Vec<Arc<str>>> {
    value
        .as_list()?
        .iter()
        .map(|node| node.as_text().map(Arc::from))
        .collect()
}

fn truth(value: &Value) -> Option<Option<bool>> {
    match value {
        Value::Nil => Some(None),
        Value::Bool(truth) => Some(Some(*truth)),
        _ => None,
    }
}
