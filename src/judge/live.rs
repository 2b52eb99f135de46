//! The live check, which runs while the history is recorded.
//!
//! A thread outside the sandbox tails the history. It checks it against the model
//! ([`checkers::Online`]) or as transactions, and checks the positions in the system's log
//! ([`OnlinePositions`]). At the first violation it creates the stop file, as Ctrl-C does, unless
//! the plan says to keep going. The verdict comes from the final check of the whole history. A live
//! violation that the final check does not confirm is reported as a defect ([`confirm`]).
//!
//! Once the history is too long for memory, a second thread judges its finished parts as the final
//! check would. The final check does not load those again.

mod parts;
mod transactions;

use std::fs::File;
use std::io::{self, Read};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use checkers::{
    Analysis, Check, Online, OnlineLimits, OnlinePositions, OnlineViolation, Report, Verdict,
};
use histories::{Point, Tail};

use crate::interrupt::STOP_FILE;
use crate::judge::Judged;
use crate::notice::{Notice, OnlineProgress};
use crate::plan::Plan;
use crate::plan::criteria::Criteria;
use crate::report::context::describe_operation;
use crate::store::RunFolder;
use crate::units::ms;
pub(crate) use parts::PartsCheck;
use transactions::Transactions;

/// The polling interval while the history does not grow.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How many bytes are read at once.
const READ_BYTES: usize = 256 * 1024;
/// The time limit for draining the history after the run. The final check follows anyway.
const DRAIN_LIMIT: Duration = Duration::from_millis(1_000);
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
pub struct LiveCheck {
    findings: Arc<Mutex<Findings>>,
    is_over: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
    /// Whether the violation has been reported.
    is_reported: bool,
}

#[doc(hidden)]
#[deprecated = "renamed to LiveCheck"]
pub type Beside = LiveCheck;

impl LiveCheck {
    /// Starts checking the history that will be recorded in this folder. Errors go into the
    /// findings and do not affect the run.
    pub fn start(plan: &Plan, folder: &RunFolder) -> Self {
        let findings = Arc::new(Mutex::new(Findings::default()));
        let is_over = Arc::new(AtomicBool::new(false));
        let criteria = Criteria::of_plan(plan).unwrap_or_default();
        let initial = criteria.initial.clone();
        let online = by_model(plan, &criteria);
        let transactions = Transactions::of(criteria);
        if let (Err(why), None) = (&online, &transactions) {
            locked(&findings).ended = Some(why.clone());
        }
        let follower = Follower {
            online: online.ok(),
            transactions,
            next_check: Instant::now(),
            positions: Some(OnlinePositions::new(initial.as_ref())),
            memory_bytes: limits(plan).memory_bytes,
            tail: Tail::new(),
            path: folder.history_path(plan.history_format.into()),
            stop: (!plan.check.keep_going).then(|| folder.path().join(STOP_FILE)),
            findings: findings.clone(),
            is_over: is_over.clone(),
        };
        let watching = thread::Builder::new()
            .name("online".to_owned())
            .spawn(move || follower.follow())
            .map_err(|error| format!("failed to start a thread: {error}"));
        let thread = watching
            .map_err(|why| locked(&findings).ended = Some(why))
            .ok();
        LiveCheck {
            findings,
            is_over,
            thread,
            is_reported: false,
        }
    }

    /// Forwards a notice to `watch`, adding the live check's results so far.
    pub fn pass_on(&mut self, notice: &Notice, watch: &mut dyn FnMut(&Notice)) {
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
    pub fn finish(mut self) -> Findings {
        self.join();
        locked(&self.findings).clone()
    }

    fn join(&mut self) {
        self.is_over.store(true, Ordering::Release);
        if let Some(thread) = self.thread.take()
            && thread.join().is_err()
        {
            locked(&self.findings).ended = Some("it failed; this is a bug in Whitewater".into());
        }
    }

    fn report_violation(&mut self, watch: &mut dyn FnMut(&Notice)) {
        let violation = locked(&self.findings).violation.clone();
        if let (Some(text), false) = (violation, self.is_reported) {
            self.is_reported = true;
            watch(&Notice::Violation { text });
        }
    }

    /// Returns the check's progress at run time `at_ms`.
    fn progress(&self, at_ms: Option<u64>) -> OnlineProgress {
        let findings = locked(&self.findings);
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

/// Creates the online checker for the plan's model.
fn by_model(plan: &Plan, criteria: &Criteria) -> Result<Online, String> {
    let options = criteria.model.as_ref().ok_or_else(|| {
        format!(
            "the workload {} has no model: it is judged after the run",
            plan.workload.name
        )
    })?;
    Online::new(options, limits(plan)).map_err(|error| error.to_string())
}

/// Returns the default limits, capped by the plan's memory limit.
fn limits(plan: &Plan) -> OnlineLimits {
    let limits = OnlineLimits::default();
    let memory_bytes = plan.check.memory_limit_mib.saturating_mul(1 << 20);
    OnlineLimits {
        memory_bytes: limits.memory_bytes.min(memory_bytes),
        ..limits
    }
}

/// Follows a history as it grows.
struct Follower {
    /// None where the workload has no model.
    online: Option<Online>,
    /// None where the workload has no transactions.
    transactions: Option<Transactions>,
    /// The earliest time of the next check.
    next_check: Instant,
    /// Dropped when it exceeds the memory limit, which leaves positions to the final check.
    positions: Option<OnlinePositions>,
    memory_bytes: u64,
    tail: Tail,
    path: PathBuf,
    /// The stop file to create on a violation.
    stop: Option<PathBuf>,
    findings: Arc<Mutex<Findings>>,
    is_over: Arc<AtomicBool>,
}

impl Follower {
    fn follow(mut self) {
        if let Err(why) = self.follow_to_the_end() {
            locked(&self.findings).ended = Some(why);
        }
    }

    fn follow_to_the_end(&mut self) -> Result<(), String> {
        let mut buffer = vec![0; READ_BYTES];
        let mut file = None;
        let mut drain_until = None;
        loop {
            // Load the flag before reading, so that EOF with the flag set is final.
            let is_over = self.is_over.load(Ordering::Acquire);
            let count = self
                .read(&mut file, &mut buffer)
                .map_err(|error| format!("failed to read the history: {error}"))?;
            self.take(&buffer[..count])?;
            if is_over && count == 0 {
                if let Some(online) = &mut self.online {
                    online.finish().map_err(|error| error.to_string())?;
                }
                if let Some(transactions) = &mut self.transactions {
                    transactions.catch_up();
                }
                self.note();
                return Ok(());
            }
            if is_over && Instant::now() > *drain_until.get_or_insert(Instant::now() + DRAIN_LIMIT)
            {
                return Err(format!(
                    "what was left of the history took longer than {} ms",
                    ms(DRAIN_LIMIT)
                ));
            }
            self.check();
            if count == 0 {
                thread::sleep(POLL_INTERVAL);
            }
        }
    }

    /// Reads newly appended bytes. Returns 0 if the file does not exist yet.
    fn read(&self, file: &mut Option<File>, buffer: &mut [u8]) -> io::Result<usize> {
        if file.is_none() {
            match File::open(&self.path) {
                Ok(opened) => *file = Some(opened),
                Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(0),
                Err(error) => return Err(error),
            }
        }
        match file {
            Some(file) => file.read(buffer),
            None => Ok(0),
        }
    }

    fn take(&mut self, bytes: &[u8]) -> Result<(), String> {
        let events = self.tail.take(bytes).map_err(|error| error.to_string())?;
        for (at, event) in events.iter().enumerate() {
            if let Some(online) = &mut self.online {
                online.push(&event).map_err(|error| error.to_string())?;
            }
            if let Some(positions) = &mut self.positions {
                positions.push(&event, events.log_position(at));
            }
            if let Some(transactions) = &mut self.transactions {
                transactions.push(event);
            }
        }
        Ok(())
    }

    /// Checks the new events if the next check is due.
    fn check(&mut self) {
        let begun = Instant::now();
        if begun < self.next_check {
            return;
        }
        if let Some(online) = &mut self.online {
            online.catch_up();
        }
        if let Some(transactions) = &mut self.transactions {
            transactions.catch_up();
        }
        self.note();
        self.next_check = Instant::now() + POLL_INTERVAL.max(begun.elapsed() * PAUSE_PER_CHECK);
    }

    /// Updates the findings and stops the run at the first violation.
    fn note(&mut self) {
        let mut findings = locked(&self.findings);
        if let Some(online) = &self.online {
            findings.checked_through = online.checked_through();
            findings.violations = online.violations();
            findings.undecided_keys = online.undecided_parts();
            if findings.undecided_why.is_none() {
                let first = online.undecided().first();
                findings.undecided_why = first.map(|first| first.limit.to_string());
            }
        }
        if let Some(transactions) = &self.transactions {
            findings.checked_through = transactions.checked_through();
            findings.violations = u64::from(transactions.violation().is_some());
        }
        if findings.violation.is_none()
            && let Some((check, text)) = self.violation()
        {
            (findings.violated_check, findings.violation) = (check, Some(text));
            if let Some(stop) = &self.stop {
                // If the stop file cannot be written, the run continues to its end.
                findings.stopped = std::fs::write(stop, "").is_ok();
            }
        }
        let is_too_much = |bytes: usize| bytes as u64 > self.memory_bytes;
        if (self.positions.as_ref()).is_some_and(|positions| is_too_much(positions.bytes())) {
            self.positions = None;
        }
        if (self.transactions.as_ref()).is_some_and(|all| is_too_much(all.bytes())) {
            self.transactions = None;
            let why = "there are too many transactions to check during the run";
            findings.ended = Some(why.to_owned());
        }
    }

    /// Returns a violation from any of the checks, as [`Findings`] holds it.
    fn violation(&self) -> Option<(Option<&'static str>, String)> {
        let by_model = self.online.as_ref().and_then(Online::violation);
        if let Some(violation) = by_model {
            return Some((None, describe(violation)));
        }
        let transactions = self.transactions.as_ref();
        let of_transactions =
            transactions.and_then(|all| Some((all.name(), all.violation()?.to_owned())));
        let positions = self.positions.as_ref();
        let of_positions = || Some((Analysis::Positions.as_str(), positions?.violation()?));
        let (check, why) = of_transactions.or_else(of_positions)?;
        Some((Some(check), format!("{check}: {why}")))
    }
}

/// Describes a violation in one line: key, operation, process and completion time.
fn describe(violation: &OnlineViolation) -> String {
    let operation = &violation.operation;
    let key = match &violation.part {
        Some(key) if !key.is_nil() => format!("key {key}: "),
        _ => String::new(),
    };
    let ended = operation.ended.unwrap_or(operation.invoked);
    format!(
        "{key}{} by process {}, which ended at t = {:.3} s, fits into no order of the operations \
         before it",
        describe_operation(operation),
        operation.process,
        ended.time_ns as f64 / 1e9,
    )
}

/// Compares the final verdict with the live check. An unconfirmed live violation adds an `unknown`
/// check, so it is never ignored.
pub fn confirm(judged: Judged, findings: &Findings) -> Judged {
    let Some(violation) = &findings.violation else {
        return judged;
    };
    let whole = judged
        .report
        .checks
        .iter()
        .find(|check| check.name == findings.violated_check.unwrap_or("linearizability"))
        .map_or(Verdict::Unknown, |check| check.verdict);
    let found = format!("the live check found a violation ({violation})");
    let check = match whole {
        Verdict::Invalid => return judged,
        Verdict::Valid => Check::unknown(
            "online",
            format!("{found}, but the check of the whole history found none"),
        )
        .with_hint("this is a defect of Whitewater: please report it, with the run folder"),
        Verdict::Unknown => Check::unknown(
            "online",
            format!("{found}, which the check of the whole history could not confirm"),
        )
        .with_hint("check the run folder again with higher limits (--check-time, --check-memory)"),
    };
    let report = judged.report;
    let mut checks = report.checks;
    checks.push(check);
    Judged {
        report: Report::new(
            report.operations,
            report.keys,
            checks,
            report.counterexample,
        ),
        ..judged
    }
}

fn locked(findings: &Mutex<Findings>) -> MutexGuard<'_, Findings> {
    findings.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests;
