//! Judges a history by all checks, and combines their results.

use std::collections::BTreeSet;
use std::path::Path;
use std::time::Instant;

use basics::{Error, Result};
use checkers::judge::Judgement;
use checkers::results::{Check, Report};
use checkers::{Cancel, Contention, JudgeError, Limits, Verdict};
use histories::{Encoding, History, Parts, Value};

use super::checks::{self, Method, Search, assumptions};
use super::coverage::{self, KindCoverage};
use super::record::Record;
use super::timings::Timings;
use super::{accepted, failed_writes, losses, obligations, parts, program, rules};
use crate::notes::messages::Messages;
use crate::notes::setup::Unavailable;
use crate::notes::{Note, Noted};
use crate::plan::accepted::Accepted;
use crate::plan::criteria::Criteria;
use crate::plan::format::Plan;
use crate::units::ms;

/// A report, and how long it took to make.
#[derive(Debug)]
#[non_exhaustive]
pub struct Judged {
    /// The results of the checks.
    pub report: Report,
    /// The coverage of each fault kind. Empty for a foreign history or one without faults.
    pub coverage: Vec<KindCoverage>,
    /// The message counts of a Maelstrom run.
    pub messages: Option<Value>,
    /// How long the checks took, in milliseconds.
    pub elapsed_ms: u64,
    /// The accepted problems that showed.
    pub(crate) accepted: BTreeSet<Accepted>,
    /// The outages and latencies of a run in real time.
    pub(crate) timings: Option<Timings>,
}

impl Judged {
    /// Adds the result of a check that needs more than the history.
    pub(crate) fn with(mut self, check: Check) -> Self {
        let Report {
            operations,
            keys,
            mut checks,
            counterexample,
            ..
        } = self.report;
        checks.push(check);
        self.report = Report::new(operations, keys, checks, counterexample);
        self
    }

    /// Wraps a report that has no history behind it.
    pub(crate) fn of(report: Report) -> Self {
        Judged {
            report,
            coverage: Vec::new(),
            messages: None,
            elapsed_ms: 0,
            accepted: BTreeSet::new(),
            timings: None,
        }
    }
}

/// Judges a history.
///
/// If the header marks the history as a Whitewater run, this also checks that the cluster recovered
/// and that no node exited unexpectedly.
///
/// # Errors
/// Fails if the model does not support an operation or the initial value, or if its program fails.
pub(crate) fn judge(
    history: &History,
    criteria: &Criteria,
    limits: &Limits,
    cancel: &Cancel,
) -> Result<Judged> {
    let start = Instant::now();
    let ask = |it| program::linearizability(it, history, limits, cancel);
    let by_program = criteria.program.as_ref().map(ask).transpose()?;
    Ok(run_checks(
        history, criteria, limits, cancel, start, by_program,
    )?)
}

/// Does the rest of [`judge`], which began at `start`.
pub(crate) fn run_checks(
    history: &History,
    criteria: &Criteria,
    limits: &Limits,
    cancel: &Cancel,
    start: Instant,
    by_program: Option<Judgement>,
) -> Result<Judged, JudgeError> {
    let record = Record::new(history, criteria);
    let mut search = Search::new(start, limits, cancel);
    search.by_program = by_program;
    let mut results = Vec::new();
    let mut owed = obligations::owed(&record);
    for check in checks::ALL {
        if (check.applies)(&record) {
            for result in check.run(&record, &mut search)? {
                owed.retain(|obligation| Some(*obligation) != check.discharges);
                results.push(check.rank(rules::amend(&record, result)));
            }
        }
        results.extend(obligations::unaddressed(check, &owed));
    }
    let (keys, mut counterexample) = (record.keys(search.parts), search.counterexample);
    if let Some(counterexample) = &mut counterexample {
        failed_writes::list(counterexample, &record.operations);
    }
    let operations = record.operations.len() as u64;
    let mut report = Report::new(operations, keys, results, counterexample);
    let accepted = accepted::apply(history, &record, &mut report, &|changed| {
        let mut record = Record::new(history, criteria);
        record.operations = changed.operations();
        check_operations(changed, &record, Search::new(start, limits, cancel))
    });
    super::diagnosis::correct_headline(history, &mut report);
    rules::conclude(&record, &mut report);
    losses::add(history, &record, &mut report);
    Ok(Judged {
        report,
        accepted,
        timings: Timings::of(&record),
        elapsed_ms: ms(start.elapsed()),
        coverage: coverage::among(&record.operations, &record.faults, &record.nemesis),
        messages: record.note().map(|Messages(counts)| counts),
    })
}

/// Runs only the checks that search the operations. Returns `None` if one of them cannot run.
fn check_operations(
    history: &History,
    record: &Record<'_>,
    mut search: Search<'_>,
) -> Option<Report> {
    if let Some(model) = &record.criteria.program {
        search.by_program =
            Some(program::linearizability(model, history, &search.left(), search.cancel).ok()?);
    }
    let mut results = Vec::new();
    for check in checks::ALL
        .iter()
        .filter(|check| matches!(check.method, Method::Search(_)) && (check.applies)(record))
    {
        let found = check.run(record, &mut search).ok()?;
        results.extend(
            found
                .into_iter()
                .map(|result| check.rank(rules::amend(record, result))),
        );
    }
    Some(Report::new(0, 0, results, search.counterexample))
}

/// Judges a run's history by the limits and the criteria of its plan.
pub(crate) fn judge_as_planned(history: &History, plan: &Plan) -> Result<Judged> {
    let criteria = Criteria::of_plan(plan)?;
    judge(history, &criteria, &limits(plan), &Cancel::new())
}

/// Reads and judges a run's history file. Returns only one part of a long history.
pub(crate) fn judge_file(path: &Path, plan: &Plan) -> Result<(History, Judged)> {
    let criteria = Criteria::of_plan(plan)?;
    let limits = limits(plan);
    if criteria.is_by_key()
        && let Some(parts) =
            Parts::open(path, parts::memory_bytes(&limits)).map_err(Error::usage)?
    {
        return parts::judge_parts(parts, &criteria, &limits, &Cancel::new());
    }
    let format = Encoding::from(plan.history_format).format();
    let history = histories::read_file(path, Some(format)).map_err(Error::usage)?;
    let judged = judge_as_planned(&history, plan)?;
    Ok((history, judged))
}

/// Returns the limits of the checks of a run.
pub(crate) fn limits(plan: &Plan) -> Limits {
    Limits {
        time_ms: plan.check.time_limit_ms,
        memory_bytes: plan.check.memory_limit_mib.saturating_mul(1 << 20),
        ..Limits::default()
    }
}

/// Returns the unexercised fault kinds if they are the only obstacle to a valid verdict. A kind is
/// exercised if it took effect while an operation was in flight.
pub(crate) fn lacking_kinds(history: &History, judged: &Judged) -> Vec<String> {
    lacking_with(history, judged, Contention::Together).unwrap_or_default()
}

/// Returns the unexercised fault kinds if no operations overlapped, and nothing else is an obstacle.
pub(crate) fn lacking_besides_overlap(history: &History, judged: &Judged) -> Option<Vec<String>> {
    lacking_with(history, judged, Contention::InTurn)
        .filter(|_| lacking_with(history, judged, Contention::Together).is_none())
}

fn lacking_with(history: &History, judged: &Judged, contention: Contention) -> Option<Vec<String>> {
    let checks = judged.report.checks.iter();
    let undecided = Vec::from_iter(checks.filter(|check| check.verdict != Verdict::Valid));
    let (Some(run), [only]) = (&history.header.run, &undecided[..]) else {
        return None;
    };
    if only.name != assumptions::NAME || !assumptions::hold_but_for_faults(history, run, contention)
    {
        return None;
    }
    let exercised = judged.coverage.iter().filter(|it| it.is_exercised());
    let is_lacking = |kind: &&String| exercised.clone().all(|it| it.kind != **kind);
    let noted = Unavailable::last(history.events.nemesis()).and_then(Noted::ok);
    let Unavailable(unavailable) = noted.unwrap_or_default();
    let essential = unavailable.iter().filter(|fault| fault.is_essential());
    let mut lacking = Vec::from_iter(run.faults.iter().filter(is_lacking).cloned());
    for fault in essential {
        if !lacking.contains(&fault.kind) {
            lacking.push(fault.kind.clone());
        }
    }
    Some(lacking)
}
