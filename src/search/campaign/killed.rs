//! The runs that were under way when their campaign was killed.

use std::path::Path;

use checkers::Verdict;

use super::{Cell, Summary};
use crate::plan::format::Plan;
use crate::search::run_summary::RunSummary;
use crate::store::RunFolder;

/// Adds those that have recorded a violation, which their repetition may not show. All keep their
/// folders, since `heal` may need them.
pub(crate) fn count_violations(summary: &mut Summary, folder: &Path, cells: &[Cell]) {
    // From the first violation on, they may be experiments.
    if summary.runs.iter().any(RunSummary::fails_campaign) {
        return;
    }
    let runs = RunFolder::list(folder).unwrap_or_default();
    for killed in runs.iter().filter(|run| !run.report_path().exists()) {
        if let Some(run) = violation(killed, cells) {
            summary.add(run);
        }
    }
}

fn violation(killed: &RunFolder, cells: &[Cell]) -> Option<RunSummary> {
    // The boot of a crash image says nothing without its control.
    let is_boot = |plan: &Plan| plan.images.iter().any(|images| !images.windows.is_empty());
    let plan = killed.read_plan().ok().filter(|plan| !is_boot(plan))?;
    let alike = cells
        .iter()
        .filter(|cell| cell.summary.system == plan.system.name);
    let cell = alike.min_by_key(|cell| cell.plan.workload.name != plan.workload.name)?;
    let needs_controls = plan.disk_faults && plan.disk != cell.plan.disk;
    let reopened = crate::run::reopen(killed.path(), plan).ok();
    let mut outcome = reopened.filter(|run| run.verdict() == Verdict::Invalid)?;
    crate::run::publish(&mut outcome);
    Some(RunSummary {
        cell: cell.summary.name.clone(),
        folder: Some(killed.path().to_owned()),
        passes_on_ext4: needs_controls.then_some(0),
        ..RunSummary::new(&outcome, 0)
    })
}
