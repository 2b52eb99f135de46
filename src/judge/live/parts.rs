//! The thread that judges the finished parts of a long history during the run.

use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use checkers::Cancel;

use super::PAUSE_PER_CHECK;
use crate::judge::{self, parts::Early};
use crate::plan::criteria::Criteria;
use crate::plan::format::Plan;
use crate::store::RunFolder;

/// A part takes many seconds to fill, and the end of the run interrupts this wait.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// A handle to that thread. If it fails, the final check starts from the beginning and reports what
/// is wrong with the history.
#[derive(Debug)]
pub struct PartsCheck {
    cancel: Cancel,
    /// `None` if the history cannot be split.
    thread: Option<JoinHandle<Option<Early>>>,
}

impl PartsCheck {
    /// Starts following the history that will be recorded in this folder.
    pub fn start(plan: &Plan, folder: &RunFolder) -> Self {
        let path = folder.history_path(plan.history_format.into());
        let (limits, cancel) = (judge::judgement::limits(plan), Cancel::new());
        let criteria = Criteria::of_plan(plan).ok().filter(Criteria::is_by_key);
        // A part that is decided early leaves only its counts, and no accepted problems.
        let thread = criteria
            .filter(|_| plan.check.accepted.is_empty() && plan.check.set_aside.is_empty())
            .and_then(|criteria| {
                let cancel = cancel.clone();
                let follow = move || {
                    let mut early = Early::default();
                    while !cancel.is_cancelled() {
                        let begun = Instant::now();
                        let has_advanced = (early.advance(&path, &criteria, &limits, &cancel))
                            .inspect_err(
                                |error| tracing::debug!(%error, "no parts are checked early"),
                            )
                            .ok()?;
                        thread::park_timeout(match has_advanced {
                            true => begun.elapsed() * PAUSE_PER_CHECK,
                            false => POLL_INTERVAL,
                        });
                    }
                    Some(early)
                };
                let thread = thread::Builder::new().name("parts".to_owned());
                thread.spawn(follow).ok()
            });
        PartsCheck { cancel, thread }
    }

    /// Stops the thread and returns its work. Call this after the run.
    pub fn finish(self) -> Early {
        self.cancel.cancel();
        let early = self.thread.and_then(|thread| {
            thread.thread().unpark();
            thread.join().ok()?
        });
        early.unwrap_or_default()
    }
}
