//! The runs with a setting that the user has not asked for, and the controls of those on strict disks.

use std::sync::Arc;

use checkers::Verdict;
use faults::evidence::Losses;

use super::counting::has_served;
use super::{Campaign, Job};
use crate::judge::outcome::Outcome;
use crate::plan::format::Plan;
use crate::search::campaign::Doubt;
use crate::search::campaign::planner::{Lessons, Purpose, Unasked};
use crate::search::run_summary::{DISK_CONTROLS, RunSummary};
use crate::store::RunFolder;
use crate::symptom::{Fingerprint, SymptomKind};
use faults::target::DiskModel;

impl Campaign {
    /// Learns what a run was made to find out, and notes on it what the campaign's choice may have caused.
    pub(super) fn learn_unasked(&mut self, job: &Job, run: &mut RunSummary, outcome: &Outcome) {
        let is_invalid = run.verdict == Verdict::Invalid;
        let planner = self.cells[job.cell].planner.as_mut();
        let Some(planner) = planner.filter(|_| !run.interrupted) else {
            return;
        };
        match &job.purpose {
            Purpose::TextTrial => {
                let history = outcome.judged.as_ref().map(|(history, _)| history);
                let has_read_text = planner
                    .lessons
                    .has_read_text
                    .insert(Lessons::has_read_back(history) == Some(true));
                if !*has_read_text {
                    run.doubt = Some(Doubt::Text);
                    // A system that refuses texts, or cannot return them, has only answered the question.
                    run.is_suspect &= !run.crashes.is_empty();
                }
            }
            Purpose::Trying(unasked) => {
                let is_stuck = |found: Fingerprint| found.symptom.kind == SymptomKind::NoProgress;
                // A crash or a wrong answer is no less wrong with another size or workload.
                let has_worked =
                    has_served(outcome) || is_invalid && !run.fingerprint().is_some_and(is_stuck);
                run.doubt = planner.space.unasked.learn(unasked, run, has_worked);
                if *unasked == Unasked::StrictDisks && is_invalid && has_lost_names(outcome) {
                    run.passes_on_ext4 = Some(0);
                    self.urgent
                        .extend(vec![control_of(job); DISK_CONTROLS as usize]);
                }
            }
            Purpose::DiskControl { seed, is_retry } if !is_invalid => {
                let has_passed = run.failure.is_none() && !run.is_alarming();
                let strict = (self.summary.runs.iter_mut()).filter(|strict| strict.seed == *seed);
                for passes in strict.flat_map(|strict| &mut strict.passes_on_ext4) {
                    *passes += u64::from(has_passed);
                }
                self.summary.conclude();
                if !has_passed && !is_retry {
                    let purpose = Purpose::DiskControl {
                        seed: *seed,
                        is_retry: true,
                    };
                    self.urgent.push(Job {
                        purpose,
                        ..job.clone()
                    });
                }
            }
            _ => {}
        }
        // An invalid run's problem has the advice.
        if let Some(doubt) = run.doubt.filter(|_| !is_invalid && run.is_suspect)
            && let Some(why) = run.failure.as_mut().or(run.reason.as_mut())
        {
            *why = format!("{why}; {}", doubt.advice());
        }
    }
}

pub(super) fn control_of(strict: &Job) -> Job {
    let mut plan = Plan::clone(&strict.plan);
    plan.disk = DiskModel::Ext4;
    Job {
        purpose: Purpose::DiskControl {
            seed: plan.seed,
            is_retry: false,
        },
        plan: Arc::new(plan),
        number: 0,
        ..strict.clone()
    }
}

/// Returns the controls that a run of this cell lacks, since its campaign was stopped.
pub(super) fn missing_controls(run: &RunSummary, cell: usize) -> Vec<Job> {
    let missing = || {
        let count = DISK_CONTROLS.saturating_sub(run.passes_on_ext4?);
        let plan = RunFolder::open(run.folder.as_ref()?)
            .ok()?
            .read_plan()
            .ok()?;
        let strict = Job {
            plan: Arc::new(plan),
            cell,
            ..Job::default()
        };
        Some(vec![control_of(&strict); count as usize])
    };
    missing().unwrap_or_default()
}

/// Returns whether a power loss has undone a change that ext4 might have kept.
fn has_lost_names(outcome: &Outcome) -> bool {
    let mut faults = outcome
        .judged
        .iter()
        .flat_map(|(history, _)| history.faults());
    faults.any(|fault| {
        Losses::of(&fault).any(|(_, lost)| lost.lost_names + lost.lost_truncations > 0)
    })
}
