//! Searches without recipes: runs a campaign for each bug, as a user would for unknown bugs.

use checkers::Verdict;
use raft_kv::Bug;

use super::{Row, Status, Zoo};
use crate::interrupt::Interrupt;
use crate::plan::{self, PlanError};
use crate::search::campaign::{CampaignError, Cell, Experiments, Rules, Runner, Summary};
use crate::store::StoreError;

/// Searches until a run is invalid or the budget is spent. `is_fixed` acts as `campaign --fixed`.
pub(super) fn look_for(
    zoo: &Zoo<'_>,
    bug: Bug,
    is_fixed: bool,
    interrupt: &Interrupt,
) -> Result<Row, StoreError> {
    let mut row = Row::new(bug, bug.topic());
    // Give each bug its own seed, so that the results are not correlated.
    let seed = (zoo.first_seed % 1_000_000_000) * 100 + bug as u64;
    match campaign_for(zoo, bug, seed, is_fixed, interrupt) {
        Ok(summary) => apply_summary(&mut row, summary, zoo.correct, interrupt),
        Err(CampaignError::Plan(error)) => {
            (row.status, row.reason) = (Status::Failed, Some(error.to_string()))
        }
        Err(CampaignError::Store(error)) => return Err(error),
    }
    Ok(row)
}

fn campaign_for(
    zoo: &Zoo<'_>,
    bug: Bug,
    seed: u64,
    is_fixed: bool,
    interrupt: &Interrupt,
) -> Result<Summary, CampaignError> {
    let options: Vec<&str> = bug.topic().split_whitespace().collect();
    let mut args = plan::parse_options(&options).map_err(PlanError::new)?.plan;
    args.bugs
        .extend((!zoo.correct).then(|| bug.name().to_owned()));
    let (plan, experiments) = Experiments::or_fixed(&args, None, seed, is_fixed)?;
    let cell = Cell::new(plan, experiments);
    let summary = Summary::new(seed, zoo.seeds_max, vec![cell.summary.clone()]);
    let rules = Rules {
        time_ms: zoo.time_ms,
        fail_fast: true,
        ..Rules::default()
    };
    let (summary, error) =
        Runner::new(vec![cell], rules, zoo.folder, summary).run(interrupt, &mut |_| {});
    error.map_or(Ok(summary), Err)
}

fn apply_summary(row: &mut Row, mut summary: Summary, is_correct: bool, interrupt: &Interrupt) {
    (row.runs, row.elapsed_ms) = (summary.runs.len() as u64, summary.elapsed_ms);
    row.reason = summary.reason.filter(|_| summary.verdict != Verdict::Valid);
    if let Some(run) = summary.runs.pop_if(|run| run.verdict == Verdict::Invalid) {
        row.status = if is_correct {
            Status::Blamed
        } else {
            Status::Found
        };
        row.counterexample_operations = run.counterexample_operations;
        (row.seed, row.folder, row.text, row.reason) =
            (Some(run.seed), run.folder, run.text, run.reason);
    } else if interrupt.asked() {
        row.status = Status::Stopped;
    } else if summary.runs.iter().any(|run| run.is_refused) {
        row.status = Status::Unavailable;
    } else if summary.runs.iter().all(|run| run.failure.is_some()) {
        row.status = Status::Failed;
    } else if is_correct {
        row.status = Status::NotBlamed;
    }
}
