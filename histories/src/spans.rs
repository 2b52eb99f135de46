//! Groups each fault's events into a time span.

use std::sync::Arc;

use crate::fault::{Fault, FaultPhase};
use crate::history::{History, Point};
use crate::operations::point;
use crate::value::Value;

/// One fault of a run, from beginning to end.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FaultSpan {
    /// Its number in the schedule.
    pub id: u64,
    /// The kind of fault.
    pub kind: Arc<str>,
    /// The affected nodes, from the last event that lists any.
    pub targets: Vec<Arc<str>>,
    /// The exact parameters, from the last event that has any.
    pub parameters: Value,
    /// When its injection began.
    pub begin: Option<Point>,
    /// When it became active, or `None` if it never did.
    pub inject: Option<Point>,
    /// When it was healed, or `None` if it lasted to the end of the history.
    pub heal: Option<Point>,
    /// When it could not be injected or healed, and why.
    pub error: Option<(Point, Value)>,
    /// The evidence of its effect, recorded at injection.
    pub inject_evidence: Value,
    /// The evidence of its effect, recorded at healing.
    pub heal_evidence: Value,
    /// Whether it had an effect, according to the last event that reports this.
    pub effective: Option<bool>,
}

impl History {
    /// Returns the faults, ordered by their first event.
    ///
    /// Skips nemesis events that are not in Whitewater's fault format, as in foreign histories.
    /// They have no ID or evidence.
    pub fn faults(&self) -> Vec<FaultSpan> {
        let mut spans: Vec<FaultSpan> = Vec::new();
        for event in self.events.nemesis() {
            let Ok(fault) = Fault::try_from(&event) else {
                continue;
            };
            let span = match spans.iter().position(|span| span.id == fault.id) {
                Some(at) => &mut spans[at],
                None => {
                    spans.push(FaultSpan::new(&fault));
                    let last = spans.len() - 1;
                    &mut spans[last]
                }
            };
            span.add(fault, point(&event));
        }
        spans
    }
}

impl FaultSpan {
    /// Returns from when operations can meet the fault, or `None` if it was never injected.
    pub fn acts_from(&self) -> Option<Point> {
        // A command has already done its work when it counts as injected.
        let running = self.begin.filter(|_| &*self.kind == "command");
        Some(running.unwrap_or(self.inject?))
    }

    fn new(fault: &Fault) -> Self {
        FaultSpan {
            id: fault.id,
            kind: fault.kind.clone(),
            targets: Vec::new(),
            parameters: Value::Nil,
            begin: None,
            inject: None,
            heal: None,
            error: None,
            inject_evidence: Value::Nil,
            heal_evidence: Value::Nil,
            effective: None,
        }
    }

    fn add(&mut self, fault: Fault, at: Point) {
        match fault.phase {
            FaultPhase::Begin => self.begin = Some(at),
            FaultPhase::Inject => {
                self.inject = Some(at);
                self.inject_evidence = fault.evidence;
            }
            FaultPhase::Heal => {
                self.heal = Some(at);
                self.heal_evidence = fault.evidence;
            }
            FaultPhase::Error => self.error = Some((at, fault.evidence)),
        }
        self.effective = fault.effective.or(self.effective);
        if !fault.targets.is_empty() {
            self.targets = fault.targets;
        }
        if !fault.parameters.is_nil() {
            self.parameters = fault.parameters;
        }
    }
}
