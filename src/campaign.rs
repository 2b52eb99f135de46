//! A campaign: one seed after another within a time. Seeds are drawn from the campaign's own, so that
//! a campaign can be repeated as a whole; each run can be replayed alone.

mod decks;
mod experiments;
mod measure;
mod settings;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use checkers::Verdict;
use faults::Scenario;
use seeds::{Purpose, Stream};
use serde::Serialize;

use crate::Outcome;
use crate::cli::exit::Exit;
use crate::controller::notice::{Notice, UnavailableFault};
use crate::interrupt::Interrupt;
use crate::judge::lacking_kinds;
use crate::plan::{Plan, PlanError, reseed};
use crate::reports;
use crate::reports::text::not_tried;
use crate::store::StoreError;
use crate::units::ms;
pub use experiments::Experiments;

/// What a run takes besides driving the cluster: start, healing, recovery, final reads, check. A
/// run begins only when this much more than its duration is left.
const OVERHEAD: Duration = Duration::from_secs(10);

/// So many runs, or more, mean as many as fit into the time.
pub(crate) const RUNS_UNLIMITED: u64 = 1_000_000;

/// What to run.
#[derive(Debug)]
pub struct Campaign<'a> {
    /// What each run is made of; its seed is the campaign's.
    pub plan: &'a Plan,
    /// How many runs at most.
    pub runs_max: u64,
    /// How long all runs may take together, in milliseconds.
    pub time_ms: u64,
    /// Where the run folders are made.
    pub folder: &'a Path,
    /// Keep the folders of valid runs too.
    pub keep_all: bool,
}

/// How a campaign goes from run to run.
#[derive(Debug, Default)]
pub struct Course {
    /// What varies; with none, only the seed does.
    pub experiments: Option<Experiments>,
    /// End after the first run with a violation.
    pub fail_fast: bool,
}

/// What became of one run.
#[derive(Debug, Serialize)]
pub struct RunSummary {
    /// The seed it was drawn from.
    pub seed: u64,
    /// The system.
    pub system: String,
    /// The workload.
    pub workload: String,
    /// The nodes, load and options that it had, as options of `run`.
    pub settings: String,
    /// The scenarios that it began, in order.
    pub scenarios: Vec<Scenario>,
    /// The verdict.
    pub verdict: Verdict,
    /// Why, unless valid.
    pub reason: Option<String>,
    /// Why the run was not made to its end, if so.
    pub failure: Option<String>,
    /// The kinds of faults that this machine does not allow.
    pub unavailable: Vec<UnavailableFault>,
    /// The kinds of faults that alone keep the run from being valid, because none of theirs took effect.
    pub lacking: Vec<String>,
    /// How many operations were recorded.
    pub operations: u64,
    /// How long the run took with everything, in milliseconds.
    pub elapsed_ms: u64,
    /// Its folder, where it was kept.
    pub folder: Option<PathBuf>,
    /// The verdict as text, for those that are not valid.
    #[serde(skip)]
    pub text: Option<String>,
    /// How many operations contradict each other.
    #[serde(skip)]
    pub counterexample_operations: Option<usize>,
    /// Whether it was not made because this machine lacks what was asked for.
    #[serde(skip)]
    pub is_refused: bool,
}

/// What became of all of them.
#[derive(Debug, Serialize)]
pub struct Summary {
    /// The worst verdict; `unknown` when there was no run.
    pub verdict: Verdict,
    /// The reason of the first run with that verdict, or why there was none.
    pub reason: Option<String>,
    /// How many operations were recorded in all runs.
    pub operations: u64,
    /// How long the campaign took, in milliseconds.
    pub elapsed_ms: u64,
    /// How many runs were asked for.
    pub runs_asked: u64,
    /// What was measured, and what was not tried.
    pub remarks: Vec<String>,
    /// Each run made.
    pub runs: Vec<RunSummary>,
    /// How the command ends.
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

    /// Makes the run valid if all that it lacks are kinds of faults that other runs exercised: a campaign
    /// shows what all its runs do.
    fn excuse(&mut self, exercised: &BTreeSet<String>) -> bool {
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

    /// Makes the run valid if some of its faults took effect, and it only lacks kinds that it might as well have gone
    /// without. The summary names the kinds that no run exercised.
    fn excuse_optional(&mut self, outcome: &Outcome) -> bool {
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
        is_excused
    }

    fn new(outcome: &Outcome, elapsed_ms: u64) -> Self {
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

/// The scenarios that a run came to.
fn scenarios_begun(outcome: &Outcome) -> Vec<Scenario> {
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

/// Why a campaign could not go on.
#[derive(Debug, thiserror::Error)]
pub enum CampaignError {
    /// A run's plan could not be made.
    #[error(transparent)]
    Plan(#[from] PlanError),
    /// A run folder could not be made.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Runs one seed after another until there were enough, the time is over, or the user wants an end.
///
/// # Errors
/// When a run cannot even begin; what was found until then stands in the run folders.
pub fn run(
    campaign: &Campaign<'_>,
    interrupt: &Interrupt,
    watch: &mut dyn FnMut(&Plan, &Notice),
    told: &mut dyn FnMut(&RunSummary),
) -> Result<Summary, CampaignError> {
    run_course(campaign, Course::default(), interrupt, watch, told)
}

/// The same, with a course of its own.
///
/// # Errors
/// As [`run`].
pub fn run_course(
    campaign: &Campaign<'_>,
    mut course: Course,
    interrupt: &Interrupt,
    watch: &mut dyn FnMut(&Plan, &Notice),
    told: &mut dyn FnMut(&RunSummary),
) -> Result<Summary, CampaignError> {
    let start = Instant::now();
    let mut seeds = Stream::new(campaign.plan.seed, Purpose::Campaign, 0);
    let mut runs: Vec<RunSummary> = Vec::new();
    let (mut exits, mut exercised) = (Vec::new(), BTreeSet::new());
    let mut run_ms = campaign.plan.duration_ms;
    while (runs.len() as u64) < campaign.runs_max && !interrupt.asked() {
        let left = Duration::from_millis(campaign.time_ms).saturating_sub(start.elapsed());
        // Seeds that are easy to read and to type.
        let seed = seeds.below(1_000_000_000);
        let plan = match &mut course.experiments {
            Some(experiments) => experiments.next(seed, ms(left))?,
            None => reseed(campaign.plan, seed)?,
        };
        run_ms = plan.duration_ms;
        // The last scenario is played to its end.
        let overrun_ms = if plan.scenes().is_empty() {
            0
        } else {
            run_ms / 2
        };
        if left < Duration::from_millis(run_ms + overrun_ms) + OVERHEAD {
            break;
        }
        let (begun, mut start_ms) = (Instant::now(), 0);
        let outcome = crate::run(&plan, campaign.folder, interrupt, &mut |notice| {
            if let Notice::Ready { after_ms } = notice {
                start_ms = *after_ms;
            }
            watch(&plan, notice);
        })?;
        if let Some(experiments) = &mut course.experiments {
            experiments.learn(&outcome, start_ms);
        }
        let kinds = outcome
            .judged
            .iter()
            .flat_map(|(_, judged)| &judged.coverage);
        let kinds = kinds.filter(|kind| kind.is_exercised());
        exercised.extend(kinds.map(|kind| kind.kind.clone()));
        let mut summary = RunSummary::new(&outcome, ms(begun.elapsed()));
        let is_excused = summary.excuse(&exercised)
            || course.experiments.is_some() && summary.excuse_optional(&outcome);
        let exit = if is_excused {
            Exit::Valid
        } else {
            outcome.exit()
        };
        exits.push(exit);
        match campaign.keep_all || exit != Exit::Valid {
            true => summary.folder = Some(outcome.folder.path().to_owned()),
            false => outcome.folder.remove()?,
        }
        told(&summary);
        let is_over =
            course.fail_fast && (summary.verdict == Verdict::Invalid || summary.is_refused);
        runs.push(summary);
        if is_over {
            break;
        }
    }
    for (run, exit) in runs.iter_mut().zip(&mut exits) {
        if run.excuse(&exercised) {
            *exit = Exit::Valid;
        }
    }
    let exit = exits.into_iter().reduce(Exit::worse);
    let mut summary = summarise(campaign, runs, exit, run_ms, ms(start.elapsed()));
    if let (Some(experiments), false) = (&course.experiments, summary.runs.is_empty()) {
        summary.remarks = experiments.remarks();
    }
    Ok(summary)
}

fn summarise(
    campaign: &Campaign<'_>,
    runs: Vec<RunSummary>,
    exit: Option<Exit>,
    run_ms: u64,
    elapsed_ms: u64,
) -> Summary {
    let verdict = runs
        .iter()
        .map(|run| run.verdict)
        .max()
        .unwrap_or(Verdict::Unknown);
    let worst = runs.iter().find(|run| run.verdict == verdict);
    let reason = match worst {
        Some(run) => run.failure.clone().or_else(|| run.reason.clone()),
        None => Some(format!(
            "no run was made: one of {} ms does not fit into {} ms (hint: --run-time, --time)",
            run_ms, campaign.time_ms
        )),
    };
    Summary {
        verdict,
        reason,
        operations: runs.iter().map(|run| run.operations).sum(),
        elapsed_ms,
        runs_asked: campaign.runs_max,
        remarks: Vec::new(),
        runs,
        exit: exit.unwrap_or(Exit::NotRun),
    }
}

/// The summary for people.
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
            .map_or("", String::as_str);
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

/// Writes `campaign.json`, `summary.txt` and the JUnit XML; returns what could not be written.
pub fn write(summary: &Summary, folder: &Path, junit: &Path) -> Vec<String> {
    let mut complaints = Vec::new();
    let mut write = |path: &Path, text: String| {
        if let Err(error) = std::fs::write(path, text) {
            complaints.push(format!("failed to write {}: {error}", path.display()));
        }
    };
    write(
        &folder.join("campaign.json"),
        reports::json::to_text(summary),
    );
    write(&folder.join("summary.txt"), render(summary));
    match reports::junit::render(&summary.runs) {
        Ok(xml) => write(junit, xml),
        Err(error) => complaints.push(format!("failed to write {}: {error}", junit.display())),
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
                seed: 1,
                system: "raft-kv".to_owned(),
                workload: "register".to_owned(),
                verdict: Verdict::Unknown,
                reason: Some("why".to_owned()),
                failure: None,
                unavailable: Vec::new(),
                lacking: lacking.iter().map(|&kind| kind.to_owned()).collect(),
                operations: 1,
                elapsed_ms: 1,
                folder: None,
                text: None,
                settings: String::new(),
                scenarios: Vec::new(),
                counterexample_operations: None,
                is_refused: false,
            };
            assert_eq!(run.excuse(&exercised), expected == Verdict::Valid);
            assert_eq!(run.verdict, expected, "{lacking:?}");
        }
    }
}
