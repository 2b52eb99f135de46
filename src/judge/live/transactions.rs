//! The live check for transactions. Each pass rechecks all transactions recorded so far.

use checkers::analyses::{Analysis, AnalysisContext};
use checkers::{Cancel, Limits, Verdict};
use histories::{Event, History, Point};

use crate::judge::promise::Promise;
use crate::plan::criteria::Criteria;

/// Checks the dependency graph of all transactions so far. Pending transactions count as
/// indeterminate, so later events cannot undo a violation.
#[derive(Debug)]
pub(super) struct Transactions {
    criteria: Criteria,
    analysis: Analysis,
    history: History,
    /// How many events were judged.
    judged: usize,
    violation: Option<String>,
}

impl Transactions {
    /// Returns `None` if the criteria have no transaction check.
    pub(crate) fn of(criteria: Criteria) -> Option<Self> {
        let analysis = criteria
            .analyses
            .iter()
            .find(|one| one.is_of_transactions());
        Some(Transactions {
            analysis: *analysis?,
            criteria,
            history: History::default(),
            judged: 0,
            violation: None,
        })
    }

    /// Appends the next event.
    pub(crate) fn push(&mut self, event: Event) {
        self.history.events.push(event);
    }

    /// Checks all events received so far.
    pub(crate) fn catch_up(&mut self) {
        let events = self.history.events.len();
        if self.violation.is_some() || self.judged == events {
            return;
        }
        self.judged = events;
        let nemesis: Vec<Event> = self.history.events.nemesis().collect();
        let consistency = Promise::of(&self.criteria, &nemesis).models;
        let (limits, cancel) = (Limits::default(), Cancel::new());
        let mut context = AnalysisContext::new(&limits, &cancel);
        context.initial = self.criteria.initial.as_ref();
        context.consistency = &consistency;
        let check = self.analysis.check(&self.history.operations(), &context);
        if check.verdict == Verdict::Invalid {
            self.violation = check.reason;
        }
    }

    /// The last event that was judged.
    pub(crate) fn checked_through(&self) -> Option<Point> {
        let last = self.judged.checked_sub(1)?;
        Some(Point {
            index: self.history.events.index(last),
            time_ns: self.history.events.times_ns()[last],
        })
    }

    /// Returns a description of the violation, if any.
    pub(crate) fn violation(&self) -> Option<&str> {
        self.violation.as_deref()
    }

    /// The name of the check.
    pub(crate) fn name(&self) -> &'static str {
        self.analysis.as_str()
    }

    /// Returns the approximate memory use in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.history.events.heap_bytes()
    }
}
