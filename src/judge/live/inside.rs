//! Follows the failures that the system and its tests report themselves.

use faults::kinds::Kind;
use histories::{Event, History, Process};

use crate::judge::checks::{assertions, drivers};
use crate::notes::drivers::TestEnded;
use crate::notes::inside::FailedAssertion;
use crate::notes::{Note, Noted};

/// The first failed assertion or test that no fault excuses.
#[derive(Default)]
pub(super) struct Inside {
    /// The events of the faults that may excuse one.
    faults: History,
    /// The assertions that a failpoint excuses until its healing tells whether it has crashed the node.
    doubtful: Vec<Noted<FailedAssertion>>,
    /// The check that it violates, and why.
    pub violation: Option<(&'static str, String)>,
}

impl Inside {
    pub fn push(&mut self, event: &Event) {
        if event.process != Process::Nemesis || self.violation.is_some() {
            return;
        }
        let test = TestEnded::of(event).and_then(drivers::Failure::of);
        self.violation = test.map(|it| (drivers::NAME, it.reason));
        if event.f.parse().is_ok_and(Kind::may_excuse_exits) {
            self.faults.events.push(event.clone());
        } else if let Some(failed) = FailedAssertion::of(event) {
            self.doubtful.push(failed);
        } else {
            return;
        }
        if self.doubtful.is_empty() {
            return;
        }
        let faults = self.faults.faults();
        self.doubtful.retain(|noted| {
            let failure = assertions::Failure::of(noted, &faults);
            if failure.excuse.is_none() {
                self.violation
                    .get_or_insert((assertions::NAME, failure.reason()));
            }
            failure.excuse.is_some_and(|it| it.heal.is_none())
        });
    }
}
