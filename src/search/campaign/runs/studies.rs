//! Explains a campaign's new problems by experiment.

use std::path::Path;

use basics::Result;

use super::{Campaign, Job, Progress};
use crate::search::campaign::{Omission, Problem};
use crate::search::explain::{Explanation, TIMES, explain};
use crate::search::goal::Goal;
use crate::search::rate::Rate;
use crate::search::run_summary::{RunSummary, Study};
use crate::search::runner::Runner;
use crate::search::shrink::original::Original;
use crate::search::trials::{Bench, MINIMAL_RUN};

/// The least time that is worth an attempt to explain, and the most that one gets.
const STUDY_MS: std::ops::RangeInclusive<u64> = 15_000..=600_000;
/// An attempt needs about as long as this many runs like the failed one, and at least this time.
const STUDY_RUNS: u64 = 5;
const STUDY_MS_USUAL: u64 = 45_000;
/// With little time, a plan and its controls get fewer runs, so that the next problem gets a plan too.
const MS_PER_TIME: u64 = 15_000;
const TIMES_MIN: u64 = 6;
/// If one run of a problem does not reproduce, another may.
const ATTEMPTS_MAX: usize = 3;

/// A run to explain, by its place in the summary.
#[derive(Clone, Copy)]
pub(super) struct DueStudy {
    pub run: usize,
    time_ms: u64,
    /// Further time, only to measure the plan. Without that, no later campaign could show its fix.
    overtime_ms: u64,
}

impl Campaign {
    /// Returns the run to explain next, if a problem lacks an explanation and there is time for one.
    pub(super) fn due_study(&self, is_looking: bool) -> Option<DueStudy> {
        let runs = &self.summary.runs;
        let spent_ms = runs
            .iter()
            .flat_map(|run| &run.study)
            .map(|study| study.elapsed_ms)
            .chain(runs.iter().filter_map(|run| run.reserved_ms))
            .sum();
        let budget_ms =
            (self.rules.time_ms / 100 * self.summary.explain_percent).saturating_sub(spent_ms);
        // The search keeps a part of the machine, so experiments take longer than they are charged.
        let is_last_chance = self.left_ms() <= budget_ms + budget_ms / 4;
        let open = self.summary.groups.iter().filter(|problem| {
            // Until its plan has run, an earlier problem can look like a new one.
            let may_have_plan = problem.resembles.is_some() || problem.explanation.is_some();
            problem.is_open()
                && !(is_looking && may_have_plan)
                && (problem.runs_in(&self.summary)).all(|run| run.reserved_ms.is_none())
        });
        let mut examples =
            Vec::from_iter(open.filter_map(|problem| example(problem, runs, is_last_chance)));
        // A part is left for the problems that lie behind these.
        let (left_ms, parts) = (
            budget_ms.min(self.left_ms()),
            examples.len() as u64 + u64::from(!is_last_chance),
        );
        // A long run would use up the time, while the search may yet find a short one.
        examples.retain(|(_, run)| {
            is_last_chance
                || self.has_searched
                || needed_ms(&runs[*run]) <= STUDY_MS_USUAL.max(left_ms / parts)
        });
        let (_, run) = examples.into_iter().min_by_key(|(attempts, _)| *attempts)?;
        // Several attempts that all run out of time are worth less than one that does not. One that
        // is under way may yet give time back.
        let is_any_under_way = runs.iter().any(|run| run.reserved_ms.is_some());
        if is_any_under_way && !is_last_chance && left_ms < needed_ms(&runs[run]) {
            return None;
        }
        let time_ms = (left_ms / parts)
            .clamp(needed_ms(&runs[run]), *STUDY_MS.end())
            .min(left_ms);
        (STUDY_MS.contains(&time_ms) && self.error.is_none()).then_some(DueStudy {
            run,
            time_ms,
            overtime_ms: STUDY_MS_USUAL.min(left_ms - time_ms),
        })
    }

    /// Prepares a study for another thread.
    pub(super) fn study(
        &mut self,
        due: DueStudy,
        runner: &Runner<Job>,
        on_progress: &mut dyn FnMut(Progress<'_>),
    ) -> impl FnOnce() -> Study + use<> {
        self.summary.runs[due.run].reserved_ms = Some(due.time_ms + due.overtime_ms);
        let run = &self.summary.runs[due.run];
        let goal = Goal(run.fingerprint());
        on_progress(Progress::Studying(&format!(
            "explaining seed {} for up to {} s: {goal}",
            run.seed,
            due.time_ms / 1_000
        )));
        let mut bench = self.bench(runner, goal.clone(), due.time_ms);
        bench.overtime_ms = due.overtime_ms;
        let others = self
            .summary
            .groups
            .iter()
            .filter(|problem| problem.is_open() && !problem.runs.contains(&due.run));
        bench.rivals = others
            .filter_map(|problem| problem.fingerprints.first().cloned())
            .collect();
        let explained = run.folder.clone().unwrap_or_default();
        let minimal = explained.join(MINIMAL_RUN);
        let source = if run.study.is_some() && minimal.exists() {
            &minimal
        } else {
            &explained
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
            for (other, omission, _) in Omission::due(&self.summary, &run.cell) {
                let hides_goal = matches!(&omission, Omission::Check(entry) if goal.0.iter().any(|own| own.covers(&entry.fingerprint())));
                if !other.runs.contains(&due.run) && !hides_goal {
                    omission.relax(&mut original.plan);
                }
            }
            original
        });
        let earlier = run.study.clone();
        let times = (due.time_ms / MS_PER_TIME).clamp(TIMES_MIN, TIMES);
        move || study(original, &goal, bench, times, &explained, earlier)
    }

    /// Returns a bench that shares the machine with the search, and ends with the campaign.
    pub(super) fn bench(&self, runner: &Runner<Job>, goal: Goal, time_ms: u64) -> Bench {
        let mut bench = Bench::new(runner.sibling(), goal, time_ms);
        bench.deadline_ms = self.left_ms();
        bench
    }

    pub(super) fn note_study(&mut self, on_progress: &mut dyn FnMut(Progress<'_>)) {
        self.summary.elapsed_ms = self.elapsed_ms();
        self.summary.conclude();
        on_progress(Progress::Changed(&self.summary));
    }
}

fn needed_ms(run: &RunSummary) -> u64 {
    (run.elapsed_ms.saturating_mul(STUDY_RUNS)).clamp(STUDY_MS_USUAL, *STUDY_MS.end())
}

/// Returns how many attempts a problem has had, and the place of the run for the next one.
fn example(problem: &Problem, runs: &[RunSummary], is_last_chance: bool) -> Option<(usize, usize)> {
    let (tried, untried): (Vec<usize>, _) = problem
        .runs
        .iter()
        .partition(|place| runs[**place].study.is_some());
    let untried = untried
        .into_iter()
        .filter(|place| runs[*place].folder.is_some() && tried.len() < ATTEMPTS_MAX)
        // The failures of its experiments would count, although the campaign may be to blame.
        .filter(|place| runs[*place].passes_on_ext4.is_none() && runs[*place].doubt.is_none());
    // A run that failed early, and under simple conditions, has few faults to rule out.
    let best = untried.min_by_key(|place| {
        let run = &runs[*place];
        let is_vague = run.fingerprint().is_some_and(|found| found.is_vague());
        let is_lesser = run
            .fingerprint()
            .zip(problem.fingerprints.first())
            .is_some_and(|(found, first)| !first.covers(&found));
        // The run of an image has no number and no time of its own, but each experiment must record anew.
        let cost = (
            run.number == 0,
            needed_ms(run),
            run.stages.last(),
            run.elapsed_ms,
        );
        (run.reproduces.is_none(), is_lesser, is_vague, cost)
    });
    // An explanation that ran out of time goes on once, from a failed run of its plan. It waits for
    // the end of the search, so that new problems come first.
    let next = match (&problem.explanation, problem.explained_run) {
        (None, _) => best,
        (Some(known), _) if known.complete || !is_last_chance => None,
        (Some(known), Some(place)) => {
            let was_resumed = runs[place].study.as_ref()?.was_resumed;
            let fails_rarely = 2 * known.rate.failed < known.rate.runs;
            best.filter(|_| fails_rarely)
                .or((!was_resumed).then_some(place))
        }
        (_, None) => best.filter(|_| tried.is_empty() && problem.retest.failed > 0),
    };
    Some((tried.len(), next?))
}

/// Explains the run in the folder `explained`, and keeps the better of that and its earlier study.
fn study(
    original: Result<Original>,
    goal: &Goal,
    mut bench: Bench,
    times: u64,
    explained: &Path,
    earlier: Option<Study>,
) -> Study {
    let (was_resumed, earlier) = (earlier.is_some(), earlier.unwrap_or_default());
    let found = original
        .as_ref()
        .ok()
        .and_then(|original| explain(original, goal, &mut bench, times, &mut |_, _| {}));
    let better = found
        .filter(|found| Some(found.merit()) > earlier.explanation.as_ref().map(Explanation::merit));
    if better.is_some() {
        bench.keep_example(explained);
    }
    Study {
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
        was_resumed,
        elapsed_ms: earlier.elapsed_ms + bench.elapsed_ms(),
    }
}
