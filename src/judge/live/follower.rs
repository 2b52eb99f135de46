//! The thread that tails a history and checks what is new in it.

use std::fs::File;
use std::io::{self, Read};
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use basics::{Context, Error, Result};
use checkers::analyses::{Analysis, LivePositions};
use checkers::live::{Live, LiveLimits, LiveViolation};
use checkers::{Cancel, Limits};
use histories::Tail;
use parking_lot::Mutex;

use super::inside::SelfReports;
use super::outages::Outages;
use super::transactions::Transactions;
use super::{Findings, PAUSE_PER_CHECK, POLL_INTERVAL};
use crate::interrupt::STOP_FILE;
use crate::judge::judgement;
use crate::judge::program::{LiveProgram, Session};
use crate::judge::words::describe_operation;
use crate::plan::criteria::Criteria;
use crate::plan::format::Plan;
use crate::store::RunFolder;
use crate::units::ms;

/// How many bytes are read at once.
const READ_BYTES: usize = 256 * 1024;
/// The time limit for draining the history after the run. The final check follows anyway.
pub(super) const DRAIN_LIMIT: Duration = Duration::from_millis(1_000);

/// Starts the plan's model program, if it has one.
pub(super) fn start_program(plan: &Plan) -> Option<Result<Arc<Session>>> {
    let limits = Limits {
        memory_bytes: limits(plan).memory_bytes,
        ..judgement::limits(plan)
    };
    let program = plan.check.program.as_ref()?;
    Some(Session::start(program, &limits, &Cancel::new()).map(Arc::new))
}

/// Creates the live checker for the plan's model.
fn by_model(plan: &Plan, criteria: &Criteria) -> Result<Live> {
    let options = criteria.model.as_ref().ok_or_else(|| {
        let workload = &plan.workload.name;
        Error::usage(format!(
            "the workload {workload} has no model: it is checked after the run"
        ))
    })?;
    Live::built_in(options, limits(plan)).map_err(Error::usage)
}

/// Returns the default limits, capped by the plan's memory limit.
fn limits(plan: &Plan) -> LiveLimits {
    let limits = LiveLimits::default();
    let memory_bytes = plan.check.memory_limit_mib.saturating_mul(1 << 20);
    LiveLimits {
        memory_bytes: limits.memory_bytes.min(memory_bytes),
        ..limits
    }
}

/// Follows a history as it grows.
pub(super) struct Follower {
    /// None where the workload has no model.
    model: Option<Live>,
    /// The program behind that model, if any.
    program: Option<Result<LiveProgram>>,
    /// None where the workload has no transactions.
    transactions: Option<Transactions>,
    inside: SelfReports,
    /// The earliest time of the next check.
    next_check: Instant,
    /// Dropped when it exceeds the memory limit, which leaves positions to the final check.
    positions: Option<LivePositions>,
    /// Likewise.
    outages: Option<Outages>,
    memory_bytes: u64,
    tail: Tail,
    path: PathBuf,
    /// The stop file to create on a violation.
    stop: Option<PathBuf>,
    findings: Arc<Mutex<Findings>>,
    is_over: Arc<AtomicBool>,
}

impl Follower {
    pub(crate) fn new(
        plan: &Plan,
        folder: &RunFolder,
        session: Option<Result<Arc<Session>>>,
        findings: Arc<Mutex<Findings>>,
        is_over: Arc<AtomicBool>,
    ) -> Self {
        let criteria = Criteria::of_plan(plan).unwrap_or_default();
        let positions = LivePositions::new(criteria.initial.as_ref());
        let program = session.map(|started| started.map(LiveProgram::new));
        let model = match &program {
            Some(Ok(program)) => Ok(program.check(limits(plan))),
            _ => by_model(plan, &criteria),
        };
        let transactions = Transactions::of(criteria);
        if let (Err(why), None, false) = (&model, &transactions, plan.has_only_tests()) {
            findings.lock().ended = Some(why.to_string());
        }
        Follower {
            model: model.ok(),
            program,
            transactions,
            inside: SelfReports::default(),
            next_check: Instant::now(),
            positions: Some(positions),
            outages: Some(Outages::new(plan.run_info())),
            memory_bytes: limits(plan).memory_bytes,
            tail: Tail::new(),
            path: folder.history_path(plan.history_format.into()),
            stop: plan
                .stops_at_violation()
                .then(|| folder.path().join(STOP_FILE)),
            findings,
            is_over,
        }
    }

    pub(crate) fn follow(mut self) {
        if let Err(why) = self.follow_to_the_end() {
            tracing::debug!(%why, "the live check ended early");
            self.findings.lock().ended = Some(why.to_string());
        }
        // Without its model program the run will have no verdict, so it need not go on.
        let has_failed = |it: &Result<LiveProgram>| it.as_ref().map_or(true, |it| it.has_failed());
        if let Some(stop) = &self.stop
            && self.program.as_ref().is_some_and(has_failed)
            && !self.is_over.load(Ordering::Acquire)
        {
            let _ = std::fs::write(stop, "");
        }
    }

    /// Requires that the model's program, if any, still answers.
    fn require_answers(&self) -> Result<()> {
        let program = self.program.as_ref();
        program.map_or(Ok(()), |it| {
            it.as_ref().map_err(Error::clone)?.require_answers()
        })
    }

    fn follow_to_the_end(&mut self) -> Result<()> {
        let mut buffer = vec![0; READ_BYTES];
        let mut file = None;
        let mut drain_until = None;
        loop {
            // Load the flag before reading, so that EOF with the flag set is final.
            let is_over = self.is_over.load(Ordering::Acquire);
            let count = self
                .read(&mut file, &mut buffer)
                .or_failed("failed to read the history")?;
            self.take(&buffer[..count])?;
            if is_over && count == 0 {
                if let Some(model) = &mut self.model {
                    model.finish().map_err(Error::usage)?;
                }
                if let Some(transactions) = &mut self.transactions {
                    transactions.catch_up();
                }
                return self.note();
            }
            if is_over && Instant::now() > *drain_until.get_or_insert(Instant::now() + DRAIN_LIMIT)
            {
                return Err(Error::failed(format!(
                    "what was left of the history took longer than {} ms",
                    ms(DRAIN_LIMIT)
                )));
            }
            self.check()?;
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

    fn take(&mut self, bytes: &[u8]) -> Result<()> {
        let events = self.tail.take(bytes).map_err(Error::usage)?;
        if let Some(Ok(program)) = &mut self.program {
            program.describe(events.iter());
        }
        for (at, event) in events.iter().enumerate() {
            self.inside.push(&event);
            if let Some(outages) = &mut self.outages {
                outages.push(&event);
            }
            if let Some(model) = &mut self.model {
                model.push(&event).map_err(Error::usage)?;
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
    fn check(&mut self) -> Result<()> {
        let begun = Instant::now();
        if begun < self.next_check {
            return Ok(());
        }
        if let Some(model) = &mut self.model {
            model.catch_up();
        }
        if let Some(transactions) = &mut self.transactions {
            transactions.catch_up();
        }
        if let Some(outages) = &mut self.outages {
            outages.catch_up();
        }
        self.note()?;
        self.next_check = Instant::now() + POLL_INTERVAL.max(begun.elapsed() * PAUSE_PER_CHECK);
        Ok(())
    }

    /// Updates the findings and stops the run at the first violation.
    fn note(&mut self) -> Result<()> {
        self.require_answers()?;
        let mut findings = self.findings.lock();
        if let Some(model) = &self.model {
            findings.checked_through = model.checked_through();
            findings.violations = model.violations();
            findings.undecided_keys = model.undecided_parts();
            if findings.undecided_why.is_none() {
                let first = model.undecided().first();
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
            tracing::info!(violation = text, "the live check found a violation");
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
        self.outages.take_if(|outages| is_too_much(outages.bytes()));
        if (self.transactions.as_ref()).is_some_and(|all| is_too_much(all.bytes())) {
            self.transactions = None;
            let why = "there are too many transactions to check during the run";
            findings.ended = Some(why.to_owned());
        }
        Ok(())
    }

    /// Returns a violation from any of the checks, as [`Findings`] holds it.
    fn violation(&self) -> Option<(Option<&'static str>, String)> {
        let in_outage = self.outages.as_ref().and_then(|all| all.violation.as_ref());
        if let Some((check, why)) = self.inside.violation.as_ref().or(in_outage) {
            return Some((Some(check), why.clone()));
        }
        let by_model = self.model.as_ref().and_then(Live::violation);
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
fn describe(violation: &LiveViolation) -> String {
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
