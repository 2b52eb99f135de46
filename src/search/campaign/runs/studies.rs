//! Explains a campaign's new problems by experiment.

use std::path::Path;

use super::{Campaign, Progress};
use crate::interrupt::Interrupt;
use crate::search::campaign::{Detour, Problem};
use crate::search::explain::{Explanation, TIMES, explain};
use crate::search::goal::Goal;
use crate::search::rate::Rate;
use crate::search::run_summary::Study;
use crate::search::shrink::original::Original;
use crate::search::trials::{Bench, MINIMAL_RUN};

/// The least time that is worth an attempt to explain, and the most that one gets.
const STUDY_MS: std::ops::RangeInclusive<u64> = 15_000..=600_000;
/// An attempt needs about as long as this many runs like the failed one, and at least this time.
const STUDY_RUNS: u64 = 5;
const STUDY_MS_USUAL: u64 = 45_000;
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
        let spent_ms = runs
            .iter()
            .flat_map(|run| &run.study)
            .map(|study| study.elapsed_ms)
            .sum();
        let budget_ms =
            (self.rules.time_ms / 100 * self.summary.explain_percent).saturating_sub(spent_ms);
        let is_search_over = self.left_ms() <= budget_ms;
        let untried = |problem: &Problem| {
            let (tried, untried): (Vec<usize>, _) = problem
                .runs
                .iter()
                .partition(|place| runs[**place].study.is_some());
            let untried = untried
                .into_iter()
                .filter(|place| runs[*place].folder.is_some() && tried.len() < ATTEMPTS_MAX);
            // A run that failed early, and under simple conditions, has few faults to rule out.
            let best = untried.min_by_key(|place| {
                let run = &runs[*place];
                let is_vague = run.fingerprint().is_some_and(|found| found.is_vague());
                let is_lesser = run
                    .fingerprint()
                    .zip(problem.fingerprints.first())
                    .is_some_and(|(found, first)| !first.covers(&found));
                (
                    run.reproduces.is_none(),
                    is_lesser,
                    is_vague,
                    run.stages.last(),
                    run.elapsed_ms,
                )
            })?;
            Some((tried.len(), best))
        };
        // An explanation that ran out of time goes on once, from a failed run of its plan. It waits for
        // the end of the search, so that new problems come first.
        let example = |problem: &Problem| match (&problem.explanation, problem.explained_run) {
            (None, _) => untried(problem),
            (Some(known), _) if known.complete || !is_search_over => None,
            (_, Some(place)) => (!runs[place].study.as_ref()?.was_resumed).then_some((1, place)),
            (_, None) => {
                untried(problem).filter(|(attempts, _)| *attempts == 0 && problem.retest.failed > 0)
            }
        };
        let open = self
            .summary
            .groups
            .iter()
            .filter(|problem| problem.is_open());
        let examples = Vec::from_iter(open.filter_map(example));
        let (_, run) = *examples.iter().min_by_key(|(attempts, _)| *attempts)?;
        // A part is left for the problems that lie behind these.
        let (left_ms, parts) = (
            budget_ms.min(self.left_ms()),
            examples.len() as u64 + u64::from(!is_search_over),
        );
        // Several attempts that all run out of time are worth less than one that does not.
        let needed_ms = runs[run]
            .elapsed_ms
            .saturating_mul(STUDY_RUNS)
            .clamp(STUDY_MS_USUAL, *STUDY_MS.end());
        let time_ms = (left_ms / parts)
            .clamp(needed_ms, *STUDY_MS.end())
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
        let others = self
            .summary
            .groups
            .iter()
            .filter(|problem| problem.is_open() && !problem.runs.contains(&due.run));
        bench.rivals = others
            .filter_map(|problem| problem.fingerprints.first().cloned())
            .collect();
        let explained = run.folder.as_deref().unwrap_or(folder);
        let minimal = explained.join(MINIMAL_RUN);
        let source = if run.study.is_some() && minimal.exists() {
            &minimal
        } else {
            explained
        };
        let original = Original::read(source, |plan| {
            let cell = self.cells.iter().find(|cell| cell.summary.name == run.cell);
            plan.system.secrets = cell
                .map(|cell| cell.plan.system.secrets.clone())
                .unwrap_or_default();
            Ok(())
        });
        // Another problem would end the experiments, or pass for this one.
        let original = original.map(|mut original| {
            for (other, detour, _) in Detour::due(&self.summary, &run.cell) {
                let hides_goal = matches!(&detour, Detour::Check(entry) if goal.0.iter().any(|own| own.covers(&entry.fingerprint())));
                if !other.runs.contains(&due.run) && !hides_goal {
                    detour.relax(&mut original.plan);
                }
            }
            original
        });
        let earlier = run.study.clone().unwrap_or_default();
        let found = original
            .as_ref()
            .ok()
            .and_then(|original| explain(original, &goal, &mut bench, TIMES, &mut |_, _| {}));
        let better = found.filter(|found| {
            Some(found.merit()) > earlier.explanation.as_ref().map(Explanation::merit)
        });
        if better.is_some() {
            bench.keep_example(explained);
        }
        let study = Study {
            explanation: better.or(earlier.explanation),
            rate: Rate {
                failed: earlier.rate.failed + bench.all.failed,
                runs: earlier.rate.runs + bench.all.runs,
            },
            others: bench.others.keys().cloned().chain(earlier.others).collect(),
            error: original
                .err()
                .or(bench.error.take())
                .map(|error| error.to_string()),
            was_resumed: run.study.is_some(),
            elapsed_ms: earlier.elapsed_ms + bench.elapsed_ms(),
        };
        // A resumed campaign tries again.
        self.summary.runs[due.run].study =
            (!interrupt.asked() || study.was_resumed).then_some(study);
        self.note_study(on_progress);
    }

    pub(super) fn note_study(&mut self, on_progress: &mut dyn FnMut(Progress<'_>)) {
        self.summary.elapsed_ms = self.elapsed_ms();
        self.summary.conclude();
        on_progress(Progress::Replayed(&self.summary));
    }
}
