//! Campaigns: a series of runs within a time budget. Each run's seed derives from the campaign's
//! seed, so the whole campaign can be repeated. Each run can also be replayed alone.

mod cell;
mod decks;
mod experiments;
mod failure;
pub(crate) mod file;
pub(crate) mod folders;
pub(crate) mod jobs;
mod measure;
pub(crate) mod night;
pub(crate) mod report;
mod run_summary;
mod runner;
mod sequence;
mod settings;
mod shard;
mod summary;
mod untried;

use std::path::Path;

use crate::interrupt::Interrupt;
use crate::notice::Notice;
use crate::plan::{Plan, PlanError};
pub use crate::search::campaign::report::{render, write};
use crate::store::StoreError;
pub(crate) use cell::Cell;
pub(crate) use experiments::Experiments;
pub use failure::Failure;
pub use run_summary::RunSummary;
pub(crate) use runner::{Progress, Rules, Runner};
pub use shard::Shard;
pub(crate) use summary::SUMMARY_FILE;
pub use summary::{CellSummary, Summary};
pub use untried::Untried;

/// A run count at or above this value means as many runs as fit the time budget.
pub(crate) const RUNS_UNLIMITED: u64 = 1_000_000;

/// A campaign of one plan, in which only the seed varies.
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
    on_run: &mut dyn FnMut(&RunSummary),
) -> Result<Summary, CampaignError> {
    let cell = Cell::new(campaign.plan.clone(), None);
    let summary = Summary::new(
        campaign.plan.seed,
        campaign.runs_max,
        vec![cell.summary.clone()],
    );
    let rules = Rules {
        time_ms: campaign.time_ms,
        keep_all: campaign.keep_all,
        ..Rules::default()
    };
    let (summary, error) =
        Runner::new(vec![cell], rules, campaign.folder, summary).run(interrupt, &mut |progress| {
            match progress {
                Progress::Notice(plan, notice) => watch(plan, notice),
                Progress::Ran(summary) => summary.runs.last().into_iter().for_each(&mut *on_run),
                Progress::Replayed(_) => {}
            }
        });
    error.map_or(Ok(summary), Err)
}
