//! Campaigns: a series of runs within a time budget. Each run's seed derives from the campaign's
//! seed, so the whole campaign can be repeated. Each run can also be replayed alone.

mod decks;
mod experiments;
mod measure;
mod settings;
mod summary;

use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};

use checkers::Verdict;
use seeds::{Purpose, Stream};

use crate::controller::notice::Notice;
use crate::interrupt::Interrupt;
use crate::plan::{Plan, PlanError, reseed};
use crate::store::StoreError;
use crate::units::ms;
pub use experiments::Experiments;
pub use summary::{RunSummary, Summary, render, write};

/// The time allowed for start-up, healing, recovery, final reads and the check. A run starts only
/// if its duration plus this overhead fits the remaining time.
const OVERHEAD: Duration = Duration::from_secs(10);

/// A run count at or above this value means as many runs as fit the time budget.
pub(crate) const RUNS_UNLIMITED: u64 = 1_000_000;

/// The configuration of a campaign.
#[derive(Debug)]
pub struct Campaign<'a> {
    /// The base plan of each run. Its seed is the campaign's seed.
    pub plan: &'a Plan,
    /// The maximum number of runs.
    pub runs_max: u64,
    /// The time budget for all runs, in milliseconds.
    pub time_ms: u64,
    /// The parent of the run folders.
    pub folder: &'a Path,
    /// Keep the folders of valid runs too.
    pub keep_all: bool,
}

/// Controls how a campaign varies its runs and when it stops.
#[derive(Debug, Default)]
pub struct Course {
    /// Varies the plan between runs. If `None`, only the seed varies.
    pub experiments: Option<Experiments>,
    /// Stop after the first run with a violation.
    pub fail_fast: bool,
}

/// An error that stops a campaign.
#[derive(Debug, thiserror::Error)]
pub enum CampaignError {
    /// A run's plan could not be made.
    #[error(transparent)]
    Plan(#[from] PlanError),
    /// A run folder could not be made.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// Runs a campaign until it reaches its run or time limit, or is interrupted.
///
/// # Errors
/// Fails if a run cannot start. Earlier findings remain in the run folders.
pub fn run(
    campaign: &Campaign<'_>,
    interrupt: &Interrupt,
    watch: &mut dyn FnMut(&Plan, &Notice),
    told: &mut dyn FnMut(&RunSummary),
) -> Result<Summary, CampaignError> {
    let told = &mut |summary: &Summary| summary.runs.last().into_iter().for_each(&mut *told);
    let (summary, error) = run_course(campaign, Course::default(), interrupt, watch, told);
    error.map_or(Ok(summary), Err)
}

/// Like `run`, but follows `course` and calls `told` with the summary after each run. If a run
/// cannot start, the campaign stops, adds that run to the summary and returns its error too.
pub fn run_course(
    campaign: &Campaign<'_>,
    mut course: Course,
    interrupt: &Interrupt,
    watch: &mut dyn FnMut(&Plan, &Notice),
    told: &mut dyn FnMut(&Summary),
) -> (Summary, Option<CampaignError>) {
    let start = Instant::now();
    let mut seeds = Stream::new(campaign.plan.seed, Purpose::Campaign, 0);
    let (mut summary, mut exercised, mut error) = (Summary::new(campaign), BTreeSet::new(), None);
    while (summary.runs.len() as u64) < campaign.runs_max && error.is_none() && !interrupt.asked() {
        // Seeds that are easy to read and to type.
        let seed = seeds.below(1_000_000_000);
        let left_ms = campaign.time_ms.saturating_sub(ms(start.elapsed()));
        let made = match course.plan(campaign, seed, left_ms) {
            Ok(plan) if needed_ms(&plan) > left_ms => break,
            Ok(plan) => course.make(campaign, &plan, &mut exercised, interrupt, watch),
            Err(error) => Err(error.into()),
        };
        let run = made.unwrap_or_else(|why| {
            RunSummary::not_begun(campaign.plan, seed, error.insert(why).to_string())
        });
        let is_last = course.fail_fast && (run.verdict == Verdict::Invalid || run.is_refused);
        summary.add(run, &exercised, ms(start.elapsed()));
        summary.remarks = vec!["the campaign had not ended when this was written".to_owned()];
        told(&summary);
        summary.remarks = course
            .experiments
            .iter()
            .flat_map(Experiments::remarks)
            .collect();
        if is_last {
            break;
        }
    }
    (summary, error)
}

/// Returns the remaining time needed to start a run of this plan.
fn needed_ms(plan: &Plan) -> u64 {
    // The last scenario is played to its end.
    let overrun_ms = if plan.scenes().is_empty() {
        0
    } else {
        plan.duration_ms / 2
    };
    plan.duration_ms + overrun_ms + ms(OVERHEAD)
}

impl Course {
    fn plan(
        &mut self,
        campaign: &Campaign<'_>,
        seed: u64,
        left_ms: u64,
    ) -> Result<Plan, PlanError> {
        match &mut self.experiments {
            Some(experiments) => experiments.next(seed, left_ms),
            None => reseed(campaign.plan, seed),
        }
    }

    /// Executes one run and adds its exercised fault kinds to `exercised`.
    fn make(
        &mut self,
        campaign: &Campaign<'_>,
        plan: &Plan,
        exercised: &mut BTreeSet<String>,
        interrupt: &Interrupt,
        watch: &mut dyn FnMut(&Plan, &Notice),
    ) -> Result<RunSummary, CampaignError> {
        let (begun, mut start_ms) = (Instant::now(), 0);
        let outcome = crate::run(plan, campaign.folder, interrupt, &mut |notice| {
            if let Notice::Ready { after_ms } = notice {
                start_ms = *after_ms;
            }
            watch(plan, notice);
        })?;
        let kinds = outcome
            .judged
            .iter()
            .flat_map(|(_, judged)| &judged.coverage);
        exercised.extend(
            kinds
                .filter(|kind| kind.is_exercised())
                .map(|kind| kind.kind.clone()),
        );
        let mut run = RunSummary::new(&outcome, ms(begun.elapsed()));
        run.excuse(exercised);
        if let Some(experiments) = &mut self.experiments {
            experiments.learn(&outcome, start_ms);
            run.excuse_optional(&outcome);
        }
        match campaign.keep_all || run.verdict != Verdict::Valid {
            true => run.folder = Some(outcome.folder.path().to_owned()),
            false => outcome.folder.remove()?,
        }
        Ok(run)
    }
}
