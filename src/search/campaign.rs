//! Campaigns: a series of runs within a time budget. Each run's seed derives from the campaign's
//! seed, so the whole campaign can be repeated. Each run can also be replayed alone.

pub(crate) mod budget;
mod cell;
mod census;
pub(crate) mod cluster_states;
pub(crate) mod coverage;
pub(crate) mod crash_points;
mod doubt;
mod failure;
pub(crate) mod file;
pub(crate) mod folders;
mod grouping;
pub(crate) mod growth;
pub(crate) mod killed;
mod measure;
pub(crate) mod night;
mod omissions;
pub(crate) mod options;
mod planner;
mod pool;
pub(crate) mod problem;
mod runs;
pub(crate) mod scope;
mod sequence;
mod shard;
mod shortfall;
mod summary;
pub(crate) mod timings;

use crate::plan::PlanError;
use crate::store::StoreError;
pub(crate) use cell::Cell;
pub(crate) use doubt::Doubt;
pub(crate) use failure::Failure;
pub(crate) use omissions::Omission;
pub(crate) use planner::Planner;
pub(crate) use problem::{Inherited, PLANS_FOLDER, Problem, Status};
pub(crate) use runs::{Campaign, Job, Progress, Rules, is_suspect};
pub(crate) use shard::Shard;
pub(crate) use summary::SUMMARY_FILE;
pub(crate) use summary::{CellSummary, Part, Summary};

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
