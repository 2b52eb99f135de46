//! Checks a history while it is being recorded.
//!
//! This repeats the offline check on the operations recorded so far. Pending operations may take
//! effect at any later time, so later events cannot undo a violation. Only parts (keys) that have
//! changed are rechecked. Checks are spaced so that their total cost is a small multiple of one
//! check of the whole history.

mod findings;
mod limits;
mod part;
#[cfg(test)]
mod tests;

use histories::{Event, EventType, Operation, Outcome, Point, Process, Value};
use rustc_hash::FxHashMap;

use crate::model::erased::Erased;
use crate::model::{Model, ModelError};
use crate::models::{InitialError, ModelOptions};

pub use findings::{LiveUndecided, LiveViolation};
pub use limits::{LiveLimit, LiveLimits};
use part::Parts;

/// The minimum number of completions between automatic checks.
const OPERATIONS_PER_CHECK_MIN: usize = 256;

/// A check that consumes events while the history is being recorded.
///
/// It retains the operations of recently used parts, because it rechecks each part from the start.
///
/// ```
/// use checkers::live::{Live, LiveLimits};
/// use checkers::models::{ModelKind, ModelOptions};
///
/// # fn main() -> Result<(), Box<dyn std::error::Error>> {
/// let history = br#"
///     {"index":0,"time":10,"process":0,"type":"invoke","f":"write","value":1}
///     {"index":1,"time":20,"process":0,"type":"ok","f":"write","value":1}
///     {"index":2,"time":30,"process":1,"type":"invoke","f":"read"}
///     {"index":3,"time":40,"process":1,"type":"ok","f":"read","value":2}"#;
/// let history = histories::read("example", history, Some(histories::Format::Jsonl))?;
/// let options = ModelOptions::new(ModelKind::Register);
/// let mut live = Live::built_in(&options, LiveLimits::default())?;
/// for event in history.events.iter() {
///     live.push(&event)?;
/// }
/// live.finish()?;
/// assert_eq!(live.violation().map(|violation| violation.operation.process), Some(1));
/// # Ok(())
/// # }
/// ```
pub struct Live {
    model: Erased,
    parts: Parts,
    /// The pending operation of each process.
    under_way: FxHashMap<u64, Operation>,
    /// The latest event. Another event with the same timestamp may follow, in unknown order, so
    /// checks stop at `settled`, the last event with an earlier timestamp.
    last: Option<Point>,
    settled: Option<Point>,
    /// The number of completed operations.
    operations: u64,
    /// Set when the model rejects an operation, which stops all checking.
    is_stopped: bool,
}

impl std::fmt::Debug for Live {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Live").finish_non_exhaustive()
    }
}

impl Live {
    /// Creates a check for a built-in model.
    ///
    /// # Errors
    ///
    /// Fails if the model cannot interpret the initial value.
    pub fn built_in(options: &ModelOptions, limits: LiveLimits) -> Result<Self, InitialError> {
        Ok(Live::from_erased(options.model()?, limits))
    }

    /// Creates a check for any model.
    pub fn of<M: Model + Send + 'static>(model: M, limits: LiveLimits) -> Self {
        Live::from_erased(Erased::new(model), limits)
    }

    fn from_erased(model: Erased, limits: LiveLimits) -> Self {
        Live {
            model,
            parts: Parts::new(limits),
            under_way: FxHashMap::default(),
            last: None,
            settled: None,
            operations: 0,
            is_stopped: false,
        }
    }

    /// Consumes the next event. Events must arrive in recorded order. Nemesis events are
    /// ignored. A `fail` means that the operation had no effect
    /// ([`histories::FailedCas::NoEffect`]), as in every history that this project records.
    ///
    /// # Errors
    ///
    /// Fails if the model cannot interpret an operation. All checking then stops.
    pub fn push(&mut self, event: &Event) -> Result<(), ModelError> {
        let Process::Client(process) = event.process else {
            return Ok(());
        };
        if self.is_stopped {
            return Ok(());
        }
        let last = self.last.replace(point(event));
        if last.is_some_and(|last| last.time_ns < event.time_ns) {
            self.settled = last;
        }
        let taken = match event.kind {
            EventType::Invoke => self.begin(process, event),
            _ => self.end(process, event),
        };
        self.is_stopped |= taken.is_err();
        taken?;
        if self.parts.is_due(OPERATIONS_PER_CHECK_MIN) {
            self.catch_up();
        }
        Ok(())
    }

    /// Checks the events received so far. [`Live::push`] does this only periodically.
    pub fn catch_up(&mut self) {
        // Only a check makes parts ready for eviction, which looks at all of them.
        if self.settled.is_some() {
            self.check_through(self.settled);
            self.parts.evict();
        }
    }

    /// Runs the final check. Operations that are still pending stay open forever.
    ///
    /// # Errors
    ///
    /// This method no longer fails.
    pub fn finish(&mut self) -> Result<(), ModelError> {
        self.settled = self.last;
        self.check_through(self.last);
        Ok(())
    }

    /// Returns the event up to which all parts are decided, except those that were given up or
    /// have a violation.
    pub fn checked_through(&self) -> Option<Point> {
        self.parts.findings.checked_through
    }

    /// Returns the first violation found.
    pub fn violation(&self) -> Option<&LiveViolation> {
        self.parts.findings.violation.as_ref()
    }

    /// Returns the number of parts with a violation.
    pub fn violations(&self) -> u64 {
        self.parts.findings.violations
    }

    /// Returns the first few parts that were given up.
    pub fn undecided(&self) -> &[LiveUndecided] {
        &self.parts.findings.undecided
    }

    /// Returns the number of parts that were given up.
    pub fn undecided_parts(&self) -> u64 {
        self.parts.findings.undecided_parts
    }

    /// Returns the number of completed operations.
    pub fn operations(&self) -> u64 {
        self.operations
    }

    /// Estimates the memory in use, in bytes.
    pub fn bytes(&self) -> usize {
        self.parts.bytes() + self.under_way.capacity() * size_of::<(u64, Operation)>()
    }

    fn check_through(&mut self, through: Option<Point>) {
        if let Some(through) = through.filter(|_| !self.is_stopped) {
            let under_way = self.under_way.values();
            self.parts.judge(&self.model, under_way, through);
        }
    }

    fn begin(&mut self, process: u64, event: &Event) -> Result<(), ModelError> {
        let operation = Live::pending(process, event);
        self.parts.touch(&self.model, &operation)?;
        self.under_way.insert(process, operation);
        Ok(())
    }

    /// Returns an invocation as the model sees it until its completion.
    pub fn pending(process: u64, event: &Event) -> Operation {
        Operation {
            process,
            f: event.f.clone(),
            key: event.key.clone(),
            input: event.value.clone(),
            output: Value::Nil,
            outcome: Outcome::Info,
            invoked: point(event),
            ended: None,
            node: None,
            error: None,
            path: Vec::new(),
            line: None,
        }
    }

    fn end(&mut self, process: u64, event: &Event) -> Result<(), ModelError> {
        let Some(mut operation) = self.under_way.remove(&process) else {
            return Ok(());
        };
        self.operations += 1;
        if event.kind == EventType::Fail {
            // An earlier check may have relied on this operation taking effect.
            return self.parts.touch(&self.model, &operation);
        }
        operation.ended = Some(point(event));
        if event.kind == EventType::Ok {
            operation.outcome = Outcome::Ok;
            operation.output = event.value.clone();
        }
        self.parts.add(&self.model, operation)
    }
}

fn point(event: &Event) -> Point {
    Point {
        index: event.index,
        time_ns: event.time_ns,
    }
}
