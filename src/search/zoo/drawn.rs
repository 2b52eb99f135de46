//! Searches without recipes: runs a campaign for each bug, as a user would for unknown bugs.

use checkers::Verdict;
use raft_kv::Bug;

use super::Zoo;
use crate::plan;
use crate::plan::format::Plan;
use crate::search::campaign::{Campaign, CampaignError, Cell, Job, Planner, Rules};
use crate::search::recipe::{Begun, Finding, Search, Searched, Status};
use crate::search::run_summary::RunSummary;
use crate::search::runner::Finished;
use crate::store::StoreError;

/// A campaign that ends at its first invalid run.
struct Drawn {
    campaign: Campaign,
    /// The run under way.
    job: Option<Job>,
    is_correct: bool,
}

/// Begins the search for a bug. `is_fixed` acts as `campaign --fixed`.
pub(super) fn begin(zoo: &Zoo<'_>, bug: Bug, is_fixed: bool, further: &[String]) -> Begun<'static> {
    // Give each bug its own seed, so that the results are not correlated.
    let seed = (zoo.first_seed % 1_000_000_000) * 100 + bug as u64;
    let mut options: Vec<&str> = bug.topic().split_whitespace().collect();
    options.extend(further.iter().map(String::as_str));
    let parsed = plan::parse_options(&options);
    let mut args = parsed
        .map_err(|why| Finding::new(Status::Failed, why))?
        .plan;
    args.bugs
        .extend((!zoo.correct).then(|| bug.name().to_owned()));
    let (plan, planner) = Planner::or_fixed(&args, None, seed, is_fixed)
        .map_err(|why| Finding::new(Status::Failed, why))?;
    let rules = Rules {
        time_ms: zoo.time_ms,
        fail_fast: true,
        ..Rules::default()
    };
    Ok(Box::new(Drawn {
        campaign: Campaign::of_cell(Cell::new(plan, planner), zoo.seeds_max, rules),
        job: None,
        is_correct: zoo.correct,
    }))
}

impl Search for Drawn {
    fn next_plan(&mut self) -> Option<Plan> {
        self.job = self.campaign.next_job();
        Some(Plan::clone(&self.job.as_ref()?.plan))
    }

    fn record(&mut self, run: Finished) -> Result<(), StoreError> {
        let job = self.job.take();
        job.map_or(Ok(()), |job| self.campaign.record(&job, run, &mut |_| {}))
    }

    fn finish(self: Box<Self>, is_stopped: bool) -> Searched {
        let (mut summary, error) = self.campaign.finish(is_stopped);
        if let Some(CampaignError::Plan(error)) = error {
            return Finding::new(Status::Failed, error).into();
        }
        let runs = summary.runs.len() as u64;
        let invalid = (summary.runs.iter()).rposition(RunSummary::fails_campaign);
        let invalid = invalid.map(|place| summary.runs.remove(place));
        let status = match (invalid.is_some(), self.is_correct) {
            (true, false) => Status::AsKnown,
            (true, true) => Status::NotAsKnown,
            _ if is_stopped => Status::Stopped,
            _ if summary.runs.iter().any(|run| run.is_refused) => Status::Unavailable,
            _ if summary.runs.iter().all(|run| run.failure.is_some()) => Status::Failed,
            (false, true) => Status::AsKnown,
            (false, false) => Status::NotAsKnown,
        };
        let reason = match &invalid {
            Some(run) => run.reason.clone(),
            None => summary.reason.filter(|_| summary.verdict != Verdict::Valid),
        };
        Searched {
            finding: Finding { status, reason },
            runs,
            elapsed_ms: summary.elapsed_ms,
            last: invalid,
        }
    }
}
