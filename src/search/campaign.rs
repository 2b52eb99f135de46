//! Campaigns: a series of runs within a time budget. Each run's seed derives from the campaign's
//! seed, so the whole campaign can be repeated. Each run can also be replayed alone.

mod budget;
mod cell;
mod census;
mod cluster_states;
mod crash_points;
mod doubt;
mod failure;
pub(crate) mod file;
pub(crate) mod folders;
mod grouping;
pub(crate) mod junit;
pub(crate) mod killed;
mod measure;
mod mistakes;
pub(crate) mod night;
mod omissions;
pub(crate) mod options;
pub(crate) mod page;
mod planner;
pub(crate) mod problem;
mod reach;
pub(crate) mod report;
mod reservations;
mod runs;
mod sequence;
mod shard;
mod shortfall;
mod standing;
mod summary;
mod untried;

use crate::plan::PlanError;
use crate::store::StoreError;
pub(crate) use cell::Cell;
pub(crate) use doubt::Doubt;
pub(crate) use failure::Failure;
pub(crate) use omissions::Omission;
pub(crate) use planner::Planner;
pub(crate) use problem::{Inherited, PLANS_FOLDER, Problem, Status};
pub(crate) use reach::Reach;
pub(crate) use runs::{Campaign, Job, Progress, Rules, is_suspect};
pub(crate) use shard::Shard;
pub(crate) use summary::SUMMARY_FILE;
pub(crate) use summary::{CellSummary, Part, Summary};
pub(crate) use untried::Untried;

/// A run count at or above this value means as many runs as fit the time budget.
pub(crate) const RUNS_UNLIMITED: u64 = 1_000_000;

/// An error that stops a campaign.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CampaignError {
    /// A run's plan could not be made.
    #[error(transparent)]
    Plan(#[from] PlanError),
    /// A run folder could not be made.
    #[error(transparent)]
    Store(#[from] StoreError),
}
