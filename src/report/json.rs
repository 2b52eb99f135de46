//! The verdict for programs: one JSON document, described in `docs/json.md`.

use std::collections::BTreeSet;

use checkers::Verdict;
use checkers::results::{Check, Counterexample, Report};
use histories::History;
use serde::Serialize;

use crate::judge::coverage::KindCoverage;
use crate::judge::crashes::CrashCount;
use crate::judge::diagnosis::{Cause, Diagnosis, diagnose};
use crate::judge::growth::Resources;
use crate::judge::judgement::Judged;
use crate::judge::obligations::Account;
use crate::judge::outcome::Outcome;
use crate::notes::setup::OffChecks;
use crate::notes::versions::{VersionSpan, versions};
use crate::notice::UnavailableFault;
use crate::plan::accepted::Accepted;
use crate::plan::lacks::checks::OffCheck;
use crate::report::operations::{OperationType, by_type};
use crate::report::timings::TimingsDocument;
use crate::report::transactions::{Transaction, Violation};
use crate::store::code_coverage::CodeCoverage;
use crate::terminal::harmless_json;

/// The verdict of `run`, `check` and `replay`, and of each run of a `campaign`.
#[derive(Debug, Serialize)]
pub(crate) struct Document<'a> {
    /// The worst verdict of all checks.
    pub verdict: Verdict,
    /// Why it is not `valid`, from the check that is reported first, or which problems were accepted.
    pub reason: Option<&'a str>,
    /// The symptom, the earliest broken invariant and the story of an invalid run.
    #[serde(skip_serializing_if = "Option::is_none")]
    diagnosis: Option<Diagnosis>,
    /// The accepted problems that showed.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    accepted: BTreeSet<Accepted>,
    /// The diagnosis under one name, as a list of one entry.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub causes: Vec<Cause>,
    /// How many operations there were, failed ones included.
    pub operations: u64,
    /// The number of keys checked independently.
    pub keys: u64,
    /// How long the checks took, in milliseconds.
    pub elapsed_ms: u64,
    /// Each check.
    pub checks: &'a [Check],
    /// What the history of a run had to demonstrate.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    obligations: Vec<Account>,
    /// The checks that the run's definition leaves off.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    checks_off: Vec<OffCheck>,
    /// The crashes and other exits of its nodes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    crashes: Vec<CrashCount>,
    /// What its nodes used, and what kept growing.
    #[serde(skip_serializing_if = "Option::is_none")]
    resources: Option<Resources>,
    /// The operations by type, for the history of a run.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub operation_types: Vec<OperationType>,
    /// The outages and latencies of a run in real time.
    #[serde(skip_serializing_if = "Option::is_none")]
    timings: Option<TimingsDocument<'a>>,
    /// The coverage of each fault kind.
    pub faults: &'a [KindCoverage],
    /// Each node's versions over time, if the run had several.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub versions: Vec<VersionSpan>,
    /// The message counts of a Maelstrom run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub messages: Option<serde_json::Value>,
    /// The operations that contradict each other. `None` unless the history is not linearizable.
    pub counterexample: Option<&'a Counterexample>,
    /// The transactions of the first violation that a check of transactions found.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub transactions: Vec<Transaction>,
    /// The run's metadata, if this is the verdict of a run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub run: Option<RunDocument<'a>>,
}

/// The metadata of a run.
#[derive(Debug, Serialize)]
pub(crate) struct RunDocument<'a> {
    /// The run folder.
    pub folder: String,
    /// The seed.
    pub seed: u64,
    /// The replay command.
    pub replay: String,
    /// Why the run could not be completed, if so.
    pub failure: Option<&'a str>,
    /// Whether the run stopped early, on request or at the first violation.
    pub stopped: bool,
    /// A one-line description of the live check's violation.
    pub online_violation: Option<&'a str>,
    /// The fault kinds that could not be injected.
    pub unavailable: &'a [UnavailableFault],
    /// Which of the system's code ran, if that was measured.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub code_coverage: Option<CodeCoverage>,
}

impl<'a> RunDocument<'a> {
    /// Returns the reason for the verdict of the run, given that of its checks.
    pub(crate) fn reason(&self, verdict: Verdict, checked: Option<&'a str>) -> Option<&'a str> {
        match verdict {
            Verdict::Unknown => self.failure.or(checked),
            _ => checked.or(self.online_violation),
        }
    }
}

impl<'a> Document<'a> {
    /// The document of a history that was only checked.
    pub(crate) fn of_check(judged: &'a Judged) -> Self {
        let report = &judged.report;
        Document {
            verdict: report.verdict,
            reason: report.reason.as_deref(),
            diagnosis: None,
            accepted: judged.accepted.clone(),
            causes: Vec::new(),
            operations: report.operations,
            keys: report.keys,
            elapsed_ms: judged.elapsed_ms,
            checks: &report.checks,
            checks_off: Vec::new(),
            obligations: Vec::new(),
            crashes: Vec::new(),
            resources: None,
            operation_types: Vec::new(),
            timings: judged.timings.as_ref().map(Into::into),
            faults: &judged.coverage,
            versions: Vec::new(),
            messages: judged.messages.as_ref().map(super::messages::json),
            counterexample: report.counterexample.as_ref(),
            transactions: Vec::new(),
            run: None,
        }
    }

    /// Adds the fields that are derived from the history.
    pub(crate) fn with_history(self, history: &History) -> Self {
        let violation = Violation::first(self.checks, history);
        let report = Report::new(
            self.operations,
            self.keys,
            self.checks.to_vec(),
            self.counterexample.cloned(),
        );
        Document {
            diagnosis: Diagnosis::of(history, &report),
            causes: diagnose(history, &report),
            obligations: history
                .header
                .run
                .as_ref()
                .map_or_else(Vec::new, |_| Account::all(self.checks)),
            checks_off: OffChecks::besides(self.checks, history),
            crashes: CrashCount::of(history),
            resources: Resources::of(history),
            operation_types: by_type(history),
            versions: versions(history),
            transactions: violation.map_or_else(Vec::new, |it| it.transactions),
            ..self
        }
    }

    /// The document of a run.
    pub(crate) fn of_run(outcome: &'a Outcome) -> Self {
        let run = RunDocument {
            folder: outcome.shown_path(),
            seed: outcome.plan.seed,
            replay: outcome.replay_command(),
            failure: outcome.why_not_made(),
            stopped: outcome.stopped,
            online_violation: outcome.live.violation.as_deref(),
            unavailable: &outcome.unavailable,
            code_coverage: CodeCoverage::of_run(outcome.folder.path()),
        };
        let judged = match &outcome.judged {
            Some((history, judged)) => Document::of_check(judged).with_history(history),
            None => Document {
                verdict: Verdict::Unknown,
                reason: None,
                diagnosis: None,
                accepted: BTreeSet::new(),
                causes: Vec::new(),
                operations: 0,
                keys: 0,
                elapsed_ms: 0,
                checks: &[],
                checks_off: Vec::new(),
                obligations: Vec::new(),
                crashes: Vec::new(),
                resources: None,
                operation_types: Vec::new(),
                timings: None,
                faults: &[],
                versions: Vec::new(),
                messages: None,
                counterexample: None,
                transactions: Vec::new(),
                run: None,
            },
        };
        Document {
            verdict: outcome.verdict(),
            reason: run.reason(outcome.verdict(), judged.reason),
            run: Some(run),
            ..judged
        }
    }
}

/// Serializes a document. This cannot fail for plain data with string keys. If it ever does, the
/// output holds the error.
pub(crate) fn to_text(document: &impl Serialize) -> String {
    let text = serde_json::to_string_pretty(document)
        .unwrap_or_else(|error| format!("{{\"error\": {:?}}}", error.to_string()));
    harmless_json(&text).into_owned()
}
