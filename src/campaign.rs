//! A campaign: one seed after another within a time. Seeds are drawn from the campaign's own, so that
//! a campaign can be repeated as a whole; each run can be replayed alone.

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
    let told = &mut |summary: &Summary| summary.runs.last().into_iter().for_each(&mut *told);
    let (summary, error) = run_course(campaign, Course::default(), interrupt, watch, told);
    error.map_or(Ok(summary), Err)
}

/// The same, with a course of its own. `told` gets the summary so far after each run. A run that cannot begin is
/// the last: it stands in the summary, and its error beside it.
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

/// How much time must be left for a run to begin.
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

    /// Makes one run, and adds the kinds of faults that it exercised.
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
