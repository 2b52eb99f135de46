//! Explains a campaign's new problems by experiment.

use std::path::Path;

use super::{Campaign, Progress};
use crate::interrupt::Interrupt;
use crate::search::campaign::{Problem, Status};
use crate::search::explain::{TIMES, explain};
use crate::search::goal::Goal;
use crate::search::run_summary::Study;
use crate::search::shrink::original::Original;
use crate::search::trials::Bench;

/// The least time that is worth an attempt to explain, and the most that one gets.
const STUDY_MS: std::ops::RangeInclusive<u64> = 15_000..=600_000;
/// If one run of a problem does not reproduce, another may.
const ATTEMPTS_MAX: usize = 3;

/// A run to explain, by its place in the summary.
#[derive(Clone, Copy)]
pub(super) struct Due {
    run: usize,
    time_ms: u64,
}

impl Campaign {
    /// Returns the run to explain next, if a problem lacks an explanation and there is time for one.
    pub(super) fn due_study(&self) -> Option<Due> {
        let runs = &self.summary.runs;
        let example = |problem: &Problem| {
            let (tried, untried): (Vec<usize>, _) = problem
                .runs
                .iter()
                .partition(|place| runs[**place].study.is_some());
            let untried = untried
                .into_iter()
                .filter(|place| runs[*place].folder.is_some() && tried.len() < ATTEMPTS_MAX);
            // A run that failed early has few faults to rule out.
            let best = untried.min_by_key(|place| {
                (
                    runs[*place].reproduces.is_none(),
                    runs[*place].fingerprint().map(|found| found.symptom.kind),
                    runs[*place].elapsed_ms,
                )
            })?;
            Some((tried.len(), best))
        };
        // An explanation that ran out of time goes on once a night, from the failed run of its plan.
        // It waits for the end of the search, so that new problems come first.
        let is_due = |problem: &&Problem| {
            problem.status < Status::Accepted
                && problem.explanation.as_ref().is_none_or(|known| {
                    !known.complete
                        && problem.retest.failed > 0
                        && problem
                            .runs
                            .iter()
                            .all(|place| runs[*place].study.is_none())
                        && self.elapsed_ms()
                            >= self.rules.time_ms / 100
                                * (100 - self.summary.explain_percent.min(100))
                })
        };
        let examples = Vec::from_iter(
            self.summary
                .groups
                .iter()
                .filter(is_due)
                .filter_map(example),
        );
        let (_, run) = *examples.iter().min_by_key(|(attempts, _)| *attempts)?;
        let spent_ms = runs
            .iter()
            .flat_map(|run| &run.study)
            .map(|study| study.elapsed_ms)
            .sum();
        let left_ms = (self.rules.time_ms / 100 * self.summary.explain_percent)
            .saturating_sub(spent_ms)
            .min(self.left_ms());
        // Several attempts that all run out of time are worth less than one that does not.
        let time_ms = (left_ms / examples.len() as u64)
            .clamp(STUDY_MS.end() / 5, *STUDY_MS.end())
            .min(left_ms);
        (STUDY_MS.contains(&time_ms) && self.error.is_none()).then_some(Due { run, time_ms })
    }

    pub(super) fn study(
        &mut self,
        due: Due,
        folder: &Path,
        interrupt: &Interrupt,
        on_progress: &mut dyn FnMut(Progress<'_>),
    ) {
        let run = &self.summary.runs[due.run];
        let goal = Goal(run.fingerprint());
        on_progress(Progress::Studying(&format!(
            "explaining seed {} for up to {} s: {goal}",
            run.seed,
            due.time_ms / 1_000
        )));
        let mut bench = Bench::new(self.runner(folder, interrupt), goal.clone(), due.time_ms);
        let original = Original::read(run.folder.as_deref().unwrap_or(folder), |plan| {
            let cell = self.cells.iter().find(|cell| cell.summary.name == run.cell);
            plan.system.secrets = cell
                .map(|cell| cell.plan.system.secrets.clone())
                .unwrap_or_default();
            Ok(())
        });
        let study = Study {
            explanation: original
                .as_ref()
                .ok()
                .and_then(|original| explain(original, &goal, &mut bench, TIMES, &mut |_, _| {})),
            rate: bench.all,
            others: bench.others.keys().cloned().collect(),
            error: original
                .err()
                .or(bench.error.take())
                .map(|error| error.to_string()),
            elapsed_ms: bench.elapsed_ms(),
        };
        // A resumed campaign tries again.
        self.summary.runs[due.run].study = (!interrupt.asked()).then_some(study);
        self.note_study(on_progress);
    }

    pub(super) fn note_study(&mut self, on_progress: &mut dyn FnMut(Progress<'_>)) {
        self.summary.elapsed_ms = self.elapsed_ms();
        self.summary.conclude();
        on_progress(Progress::Replayed(&self.summary));
    }
}
