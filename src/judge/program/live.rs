//! A model program in the live check.

use std::collections::HashMap;
use std::sync::Arc;

use basics::{Error, Result};
use checkers::live::{Live, LiveLimits};
use histories::{Event, EventType, Operation, Outcome, Process};

use super::model::Asked;
use super::session::{Session, Stop};

/// Keeps a session ahead of the events that a live check gets.
pub(in crate::judge) struct LiveProgram {
    session: Arc<Session>,
    /// The pending operation of each process.
    under_way: HashMap<u64, Operation>,
}

impl LiveProgram {
    pub(crate) fn new(session: Arc<Session>) -> Self {
        let under_way = HashMap::new();
        LiveProgram { session, under_way }
    }

    /// Creates the check by the program's model.
    pub(crate) fn check(&self, limits: LiveLimits) -> Live {
        Live::of(Asked(Arc::clone(&self.session)), limits)
    }

    /// Asks about the operations of these events in one batch, before the check gets them. It sees
    /// each first with an unknown outcome.
    pub(crate) fn describe(&mut self, events: impl Iterator<Item = Event>) {
        let operations = events.filter_map(|event| {
            let Process::Client(process) = event.process else {
                return None;
            };
            if event.kind == EventType::Invoke {
                let pending = self.under_way.entry(process);
                return Some(
                    pending
                        .insert_entry(Live::pending(process, &event))
                        .get()
                        .clone(),
                );
            }
            let pending = self.under_way.remove(&process)?;
            (event.kind == EventType::Ok).then_some(Operation {
                outcome: Outcome::Ok,
                output: event.value,
                ..pending
            })
        });
        self.session.describe(operations);
    }

    /// Returns whether the program has failed, as opposed to reaching a limit.
    pub(crate) fn has_failed(&self) -> bool {
        self.session.failure().is_some()
    }

    /// Requires that the session has not stopped, without which the check's findings mean nothing.
    pub(crate) fn require_answers(&self) -> Result<()> {
        match self.session.stopped() {
            None => Ok(()),
            Some(Stop::Failed(error)) => Err(error.clone()),
            Some(Stop::Memory) => Err(Error::failed("the model program has too many answers")),
            Some(Stop::Time | Stop::Cancelled) => Err(Error::failed(
                "the model program had not caught up when the run ended",
            )),
        }
    }
}
