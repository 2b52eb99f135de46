//! Campaign summaries as text, JSON and JUnit XML.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use checkers::Verdict;
use faults::Scenario;
use serde::Serialize;

use super::{Campaign, RUNS_UNLIMITED, settings};
use crate::cli::exit::Exit;
use crate::controller::notice::UnavailableFault;
use crate::judge::lacking_kinds;
use crate::plan::Plan;
use crate::reports::terminal::one_line;
use crate::reports::text::not_tried;
use crate::{Outcome, reports, store};

/// The result of one run.
#[derive(Debug, Serialize)]
pub struct RunSummary {
    /// The run's seed.
    pub seed: u64,
    /// The system.
    pub system: String,
    /// The workload.
    pub workload: String,
    /// The cluster size, load and system options, formatted as options of `run`.
    pub settings: String,
    /// The scenarios that started, in order.
    pub scenarios: Vec<Scenario>,
    /// The verdict.
    pub verdict: Verdict,
    /// The reason for the verdict.
    pub reason: Option<String>,
    /// Why the run stopped early, if so.
    pub failure: Option<String>,
    /// The kinds of faults that this machine does not allow.
    pub unavailable: Vec<UnavailableFault>,
    /// The unexercised fault kinds, if they are the only obstacle to a valid verdict.
    pub lacking: Vec<String>,
    /// How many operations were recorded.
    pub operations: u64,
    /// The total time of the run, in milliseconds.
    pub elapsed_ms: u64,
    /// The run folder, if it was kept.
    pub folder: Option<PathBuf>,
    /// The text report, unless the run is valid.
    #[serde(skip)]
    pub text: Option<String>,
    /// The number of operations in the counterexample.
    #[serde(skip)]
    pub counterexample_operations: Option<usize>,
    /// Whether the run was refused because this machine lacks a requested capability.
    #[serde(skip)]
    pub is_refused: bool,
}

/// The result of a campaign.
#[derive(Debug, Serialize)]
pub struct Summary {
    /// The worst verdict; `unknown` when there was no run.
    pub verdict: Verdict,
    /// The reason of the first run with that verdict, or why no run started.
    pub reason: Option<String>,
    /// How many operations were recorded in all runs.
    pub operations: u64,
    /// How long the campaign took, in milliseconds.
    pub elapsed_ms: u64,
    /// How many runs were asked for.
    pub runs_asked: u64,
    /// Notes on measured timings and on untried scenarios and faults.
    pub remarks: Vec<String>,
    /// The result of each run.
    pub runs: Vec<RunSummary>,
    /// The command's exit code.
    pub exit: Exit,
}

impl RunSummary {
    /// Verdict and reason in one line.
    pub fn message(&self) -> String {
        if self.verdict == Verdict::Unknown && !self.lacking.is_empty() {
            let kinds = self.lacking.join(", ");
            return format!("valid if another run shows an effect of {kinds}: this one does not");
        }
        let mut parts = vec![self.verdict.to_string()];
        parts.extend(self.failure.as_ref().or(self.reason.as_ref()).cloned());
        parts.extend(not_tried(&self.unavailable));
        parts.join(": ")
    }

    /// Marks the run valid if it only lacks fault kinds that other runs exercised. Coverage counts
    /// across the whole campaign.
    pub(super) fn excuse(&mut self, exercised: &BTreeSet<String>) -> bool {
        let is_excused = self.failure.is_none()
            && !self.lacking.is_empty()
            && self.lacking.iter().all(|kind| exercised.contains(kind));
        if is_excused {
            let kinds = self.lacking.join(", ");
            self.verdict = Verdict::Valid;
            self.reason = Some(format!("no effect of {kinds} here, but in other runs"));
            self.text = None;
        }
        is_excused
    }

    /// Marks the run valid if it exercised some fault and lacks only optional kinds. The summary
    /// lists the kinds that no run exercised.
    pub(super) fn excuse_optional(&mut self, outcome: &Outcome) {
        let faults = &outcome.plan.faults;
        let mut coverage = outcome
            .judged
            .iter()
            .flat_map(|(_, judged)| &judged.coverage);
        let optional = faults
            .kinds
            .keys()
            .filter(|kind| !faults.required && !faults.must_have.contains(kind));
        let is_excused = coverage.any(|kind| kind.is_exercised())
            && self.excuse(&optional.map(ToString::to_string).collect());
        if is_excused {
            self.reason = Some(format!("no effect of {} here", self.lacking.join(", ")));
        }
    }

    fn exit(&self) -> Exit {
        match (self.verdict, &self.failure) {
            (Verdict::Unknown, Some(_)) => Exit::NotRun,
            (verdict, _) => verdict.into(),
        }
    }

    /// Creates the summary of a run that failed to start.
    pub(super) fn not_begun(plan: &Plan, seed: u64, why: String) -> Self {
        RunSummary {
            seed,
            system: plan.system.name.clone(),
            workload: plan.workload.name.clone(),
            settings: String::new(),
            scenarios: Vec::new(),
            verdict: Verdict::Unknown,
            reason: None,
            failure: Some(why),
            unavailable: Vec::new(),
            lacking: Vec::new(),
            operations: 0,
            elapsed_ms: 0,
            folder: None,
            text: None,
            counterexample_operations: None,
            is_refused: false,
        }
    }

    pub(super) fn new(outcome: &Outcome, elapsed_ms: u64) -> Self {
        let judged = outcome.judged.as_ref();
        let is_valid = outcome.verdict() == Verdict::Valid;
        let text = if is_valid { None } else { outcome.text() };
        RunSummary {
            seed: outcome.plan.seed,
            system: outcome.plan.system.name.clone(),
            workload: outcome.plan.workload.name.clone(),
            settings: settings::as_options(&outcome.plan),
            scenarios: scenarios_begun(outcome),
            counterexample_operations: judged
                .and_then(|(_, judged)| Some(judged.report.counterexample.as_ref()?.core.len())),
            is_refused: outcome.failure.as_ref().is_some_and(|it| it.is_unavailable),
            verdict: outcome.verdict(),
            reason: judged.and_then(|(_, judged)| judged.report.reason.clone()),
            failure: outcome.why_not_made().map(str::to_owned),
            unavailable: outcome.unavailable.clone(),
            lacking: judged
                .map_or_else(Vec::new, |(history, judged)| lacking_kinds(history, judged)),
            operations: judged.map_or(0, |(_, judged)| judged.report.operations),
            elapsed_ms,
            folder: None,
            text,
        }
    }
}

/// Returns the scenarios that started during a run.
pub(super) fn scenarios_begun(outcome: &Outcome) -> Vec<Scenario> {
    let faults = outcome
        .judged
        .iter()
        .flat_map(|(history, _)| history.faults());
    let last = faults
        .filter(|fault| fault.begin.is_some())
        .map(|fault| fault.id)
        .max();
    let begun = outcome
        .plan
        .scenes()
        .iter()
        .filter(|scene| Some(scene.first_fault) <= last);
    begun.map(|scene| scene.scenario).collect()
}

impl Summary {
    /// Creates a summary with no runs.
    pub(super) fn new(campaign: &Campaign<'_>) -> Self {
        let time_ms = campaign.time_ms;
        Summary {
            verdict: Verdict::Unknown,
            reason: Some(format!(
                "no run was made: none fits into {time_ms} ms (hint: --run-time, --time)"
            )),
            operations: 0,
            elapsed_ms: 0,
            runs_asked: campaign.runs_max,
            remarks: Vec::new(),
            runs: Vec::new(),
            exit: Exit::NotRun,
        }
    }

    /// Adds a run. Newly exercised fault kinds may make earlier runs valid.
    pub(super) fn add(&mut self, run: RunSummary, exercised: &BTreeSet<String>, elapsed_ms: u64) {
        self.operations += run.operations;
        self.elapsed_ms = elapsed_ms;
        self.runs.push(run);
        for run in &mut self.runs {
            run.excuse(exercised);
        }
        self.exit = self
            .runs
            .iter()
            .map(RunSummary::exit)
            .fold(Exit::Valid, Exit::worse);
        if let Some(worst) = self.runs.iter().rev().max_by_key(|run| run.verdict) {
            self.verdict = worst.verdict;
            self.reason = worst.failure.clone().or_else(|| worst.reason.clone());
        }
    }
}

/// Renders the summary as text.
pub fn render(summary: &Summary) -> String {
    let mut text = String::new();
    let lost: BTreeSet<String> = summary
        .runs
        .iter()
        .filter_map(|run| not_tried(&run.unavailable))
        .collect();
    text.extend(lost.iter().map(|lost| format!("\n{lost}\n")));
    text.push_str("\nseed        verdict   operations  seconds  what\n");
    for run in &summary.runs {
        let what = run
            .failure
            .as_ref()
            .or(run.reason.as_ref())
            .map_or_else(String::new, |what| one_line(what));
        text.push_str(&format!(
            "{:<11} {:<9} {:>10}  {:>7.1}  {what}\n",
            run.seed,
            run.verdict.as_str(),
            run.operations,
            run.elapsed_ms as f64 / 1e3
        ));
        if let (Some(folder), false) = (&run.folder, run.verdict == Verdict::Valid) {
            text.push_str(&format!("{:<43}with:  {}\n", "", run.settings));
            if !run.scenarios.is_empty() {
                let names: Vec<&str> = run.scenarios.iter().map(|it| it.name()).collect();
                text.push_str(&format!("{:<43}after: {}\n", "", names.join(", ")));
            }
            text.push_str(&format!(
                "{:<43}again: whitewater replay {}\n",
                "",
                folder.display()
            ));
        }
    }
    let count = |verdict| {
        summary
            .runs
            .iter()
            .filter(|run| run.verdict == verdict)
            .count()
    };
    text.push_str(&format!(
        "\n{}{} runs made in {:.0} s: {} valid, {} unknown, {} invalid; {} operations\n",
        summary.runs.len(),
        match summary.runs_asked {
            RUNS_UNLIMITED.. => String::new(),
            asked => format!(" of {asked}"),
        },
        summary.elapsed_ms as f64 / 1e3,
        count(Verdict::Valid),
        count(Verdict::Unknown),
        count(Verdict::Invalid),
        summary.operations
    ));
    text.extend(summary.remarks.iter().map(|remark| format!("{remark}\n")));
    if let (true, Some(reason)) = (summary.runs.is_empty(), &summary.reason) {
        text.push_str(&format!("{reason}\n"));
    }
    text
}

/// Writes `campaign.json`, `summary.txt` and the JUnit XML. Returns any error messages.
pub fn write(summary: &Summary, folder: &Path, junit: &Path) -> Vec<String> {
    let mut complaints = Vec::new();
    for (name, text) in [
        ("campaign.json", reports::json::to_text(summary)),
        ("summary.txt", render(summary)),
    ] {
        complaints.extend(
            store::replace(folder, name, text.as_bytes())
                .err()
                .map(|error| error.to_string()),
        );
    }
    let xml = reports::junit::render(&summary.runs).map_err(std::io::Error::other);
    if let Err(error) = xml.and_then(|xml| std::fs::write(junit, xml)) {
        complaints.push(format!("failed to write {}: {error}", junit.display()));
    }
    complaints
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_may_lack_what_others_exercised() {
        let exercised = BTreeSet::from(["kill".to_owned(), "pause".to_owned()]);
        for (lacking, expected) in [
            (&["pause"][..], Verdict::Valid),
            (&["pause", "partition"], Verdict::Unknown),
            (&[], Verdict::Unknown),
        ] {
            let mut run = RunSummary {
                failure: None,
                lacking: lacking.iter().map(|&kind| kind.to_owned()).collect(),
                ..RunSummary::not_begun(&Plan::default(), 1, String::new())
            };
            assert_eq!(run.excuse(&exercised), expected == Verdict::Valid);
            assert_eq!(run.verdict, expected, "{lacking:?}");
        }
    }
}
