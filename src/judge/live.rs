//! The live check, which runs while the history is recorded.
//!
//! A thread outside the sandbox tails the history. It checks it against the model or as
//! transactions, and checks the positions in the system's log, its assertions, its tests and its liveness.
//! At the first violation it creates the stop file, as Ctrl-C does, unless the plan says to keep going. The
//! verdict comes from the final check of the whole history. A live violation that it does not confirm is
//! reported as a defect ([`confirm`]).

mod follower;
mod inside;
mod outages;
mod transactions;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use basics::{Error, Result};
use checkers::Verdict;
use checkers::results::Check;
use checkers::results::Concern;
use histories::Point;
use parking_lot::Mutex;

use super::checks::linearizability;
use super::judgement::Judged;
use super::program::Session;
use crate::notice::{Notice, OnlineProgress};
use crate::plan::format::Plan;
use crate::store::RunFolder;
use follower::Follower;

/// The check that tells of an unconfirmed violation. Its name is part of the JSON.
const UNCONFIRMED: &str = "online";
/// The polling interval while the history does not grow.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// The pause after a check, as a multiple of its duration. This leaves CPU time for the nodes.
const PAUSE_PER_CHECK: u32 = 4;
/// The lag above which the check is reported as behind.
const BEHIND_MS: u64 = 3_000;

/// The results of the live check.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Findings {
    /// The history is decided up to this point, except for violated and abandoned keys.
    pub checked_through: Option<Point>,
    /// The first violation, in one line.
    pub violation: Option<String>,
    /// The name of the check that found it. `None` stands for `linearizability`.
    pub violated_check: Option<&'static str>,
    /// How many keys are in violation.
    pub violations: u64,
    /// The number of keys that the check abandoned.
    pub undecided_keys: u64,
    /// Why the first of those keys was abandoned.
    pub undecided_why: Option<String>,
    /// Whether the violation triggered a stop request.
    pub stopped: bool,
    /// Why the live check stopped, if it did.
    pub ended: Option<String>,
}

/// A handle to a running live check.
#[derive(Debug)]
pub(crate) struct LiveCheck {
    findings: Arc<Mutex<Findings>>,
    is_over: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
    /// Whether the violation has been reported.
    is_reported: bool,
    /// The session of the plan's model program, if it has one.
    program: Option<Result<Arc<Session>>>,
}

impl LiveCheck {
    /// Starts checking the history that will be recorded in this folder. Errors go into the
    /// findings and do not affect the run.
    pub(crate) fn begin(plan: &Plan, folder: &RunFolder) -> Self {
        let findings = Arc::new(Mutex::new(Findings::default()));
        let is_over = Arc::new(AtomicBool::new(false));
        let program = follower::start_program(plan);
        let (shared, session) = (findings.clone(), program.clone());
        let follower = Follower::new(plan, folder, session, shared, is_over.clone());
        let watching = thread::Builder::new()
            .name("live".to_owned())
            .spawn(move || follower.follow())
            .map_err(|error| format!("failed to start a thread: {error}"));
        let thread = watching
            .map_err(|why| findings.lock().ended = Some(why))
            .ok();
        LiveCheck {
            findings,
            is_over,
            thread,
            is_reported: false,
            program,
        }
    }

    /// Forwards a notice to `watch`, adding the live check's results so far.
    pub(crate) fn pass_on(&mut self, notice: &Notice, watch: &mut dyn FnMut(&Notice)) {
        if matches!(notice, Notice::Finished { .. }) {
            self.join();
            self.report_violation(watch);
            watch(&Notice::Online(self.progress(None)));
        } else {
            self.report_violation(watch);
        }
        match notice {
            Notice::Progress(progress) => {
                let mut progress = progress.clone();
                progress.online = Some(self.progress(Some(progress.at_ms)));
                watch(&Notice::Progress(progress));
            }
            other => watch(other),
        }
    }

    /// Waits for the check to finish and returns its findings. Call this after the run.
    pub(crate) fn finish(mut self) -> Findings {
        self.join();
        self.findings.lock().clone()
    }

    /// Waits for the check to finish, and returns the error of a model program that has failed.
    pub(crate) fn program_failure(&mut self) -> Option<Error> {
        self.join();
        let session = self.program.take()?;
        session.map_or_else(Some, |it| it.failure())
    }

    fn join(&mut self) {
        if let Some(Ok(session)) = &self.program {
            session.end_within(follower::DRAIN_LIMIT);
        }
        self.is_over.store(true, Ordering::Release);
        if let Some(thread) = self.thread.take()
            && thread.join().is_err()
        {
            self.findings.lock().ended = Some("it failed; this is a bug in Whitewater".into());
        }
    }

    fn report_violation(&mut self, watch: &mut dyn FnMut(&Notice)) {
        let violation = self.findings.lock().violation.clone();
        if let (Some(text), false) = (violation, self.is_reported) {
            self.is_reported = true;
            watch(&Notice::Violation { text });
        }
    }

    /// Returns the check's progress at run time `at_ms`.
    fn progress(&self, at_ms: Option<u64>) -> OnlineProgress {
        let findings = self.findings.lock();
        let through_ms = findings
            .checked_through
            .map(|through| through.time_ns / 1_000_000);
        OnlineProgress {
            through_ms,
            is_behind: at_ms.is_some_and(|at_ms| at_ms > through_ms.unwrap_or(0) + BEHIND_MS),
            violations: findings.violations,
            undecided_keys: findings.undecided_keys,
            undecided_why: findings.undecided_why.clone(),
            ended: findings.ended.clone(),
        }
    }
}

/// Compares the final verdict with the live check. An unconfirmed live violation adds an `unknown`
/// check, so it is never ignored.
pub(crate) fn confirm(judged: Judged, findings: &Findings) -> Judged {
    let Some(violation) = &findings.violation else {
        return judged;
    };
    let whole = judged
        .report
        .checks
        .iter()
        .find(|check| check.name == findings.violated_check.unwrap_or(linearizability::NAME))
        .map_or(Verdict::Unknown, |check| check.verdict);
    let found = format!("the live check found a violation ({violation})");
    let check = match whole {
        Verdict::Invalid => return judged,
        Verdict::Valid if !judged.accepted.is_empty() => return judged,
        Verdict::Valid => Check::unknown(
            UNCONFIRMED,
            format!("{found}, but the check of the whole history found none"),
        )
        .with_hint("this is a defect of Whitewater: please report it, with the run directory"),
        Verdict::Unknown => Check::unknown(
            UNCONFIRMED,
            format!("{found}, which the check of the whole history could not confirm"),
        )
        .with_hint(
            "check the run directory again with higher limits (--check-time, --check-memory)",
        ),
    };
    judged.with(check.with_concern(Concern::ClientData))
}

#[cfg(test)]
mod tests;
