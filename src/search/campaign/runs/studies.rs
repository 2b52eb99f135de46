//! A campaign's experiments: it runs the plans of known problems, and explains new ones.

use std::path::Path;

use basics::{Error, Result};
use checkers::Verdict;

use super::{Campaign, Progress};
use crate::interrupt::Interrupt;
use crate::plan::format::Plan;
use crate::search::campaign::{Cell, Problem, Status};
use crate::search::explain::{TIMES, explain};
use crate::search::goal::{Goal, Shown};
use crate::search::run_summary::Study;
use crate::search::shrink::original::{Original, allows};
use crate::search::trials::Bench;

/// The share of the time that the plans of known problems may take.
const RETEST_PERCENT: u64 = 50;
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
    /// Runs the minimal plans of the inherited problems on today's system.
    pub(super) fn retest(
        &mut self,
        folder: &Path,
        interrupt: &Interrupt,
        on_progress: &mut dyn FnMut(Progress<'_>),
    ) {
        let mut due = Vec::new();
        for (place, inherited) in self
            .summary
            .inherited
            .iter_mut()
            .enumerate()
            .filter(|(_, inherited)| !inherited.retest.has_runs())
        {
            match todays_plan(&inherited.problem, &self.cells) {
                Ok(found) => due.extend(found.map(|(cell, plan)| (place, cell, plan))),
                Err(why) => inherited.obstacle = Some(format!("its plan was not run: {why}")),
            }
        }
        for (done, (place, cell, plan)) in due.iter().enumerate() {
            if self.has_failed_fast() || interrupt.asked() {
                break;
            }
            let problem = self.summary.inherited[*place].problem.clone();
            on_progress(Progress::Studying(&format!(
                "running the plan of the known problem: {}",
                problem.title
            )));
            let left_ms =
                (self.rules.time_ms / 100 * RETEST_PERCENT).saturating_sub(self.elapsed_ms());
            let goal = Goal(plan.reproduces.clone().map(|known| known.failure));
            let mut bench = Bench::new(
                self.runner(folder, interrupt),
                goal.clone(),
                left_ms / (due.len() - done) as u64,
            );
            bench.evidence = Some(Vec::new());
            let inherited = &mut self.summary.inherited[*place];
            let familiar = problem.explanation.unwrap_or_default().showed;
            inherited.retest = problem.retest.run(plan, &familiar, &mut bench);
            let has_changed = inherited.retest.changed;
            let why = bench
                .error
                .take()
                .map_or("the time did not suffice".to_owned(), |error| {
                    error.to_string()
                });
            inherited.obstacle =
                (!inherited.retest.has_runs()).then(|| format!("its plan was not run: {why}"));
            for mut run in bench
                .evidence
                .take()
                .into_iter()
                .flatten()
                .filter(|run| run.verdict == Verdict::Invalid)
            {
                run.cell.clone_from(cell);
                if let Shown::Failure(_) = goal.shown_by(&run)
                    && !has_changed
                {
                    // It may have ended just after the time.
                    let retest = &mut self.summary.inherited[*place].retest;
                    (run.reproduces, retest.failed) =
                        (Some(problem.id.clone()), retest.failed.max(1));
                }
                self.summary.add(run);
                on_progress(Progress::Ran(&mut self.summary));
            }
            self.note_study(on_progress);
        }
    }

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

    fn note_study(&mut self, on_progress: &mut dyn FnMut(Progress<'_>)) {
        self.summary.elapsed_ms = self.elapsed_ms();
        self.summary.conclude();
        on_progress(Progress::Replayed(&self.summary));
    }
}

/// Returns the name of a problem's cell, and its plan for that cell's system.
///
/// The old plan gives only faults, load and varied settings. Programs, definition and checks are
/// today's, so an earlier night's file never decides what is executed.
fn todays_plan(problem: &Problem, cells: &[Cell]) -> Result<Option<(String, Plan)>> {
    let Some(explanation) = &problem.explanation else {
        return Ok(None);
    };
    let old = Plan::parse(&explanation.plan).map_err(Error::usage)?;
    let alike = Vec::from_iter(cells.iter().filter(|cell| {
        cell.summary.system == problem.system && cell.plan.workload.name == old.workload.name
    }));
    // Of several cells, another may never have had the bug, and would pass for a fix.
    let cell = alike
        .iter()
        .find(|cell| cell.summary.name == problem.explained_in || alike.len() == 1);
    let cell = cell.ok_or_else(|| {
        Error::usage(format!(
            "this campaign has no cell like {}",
            problem.explained_in
        ))
    })?;
    let (mut plan, kinds) = (
        cell.plan.clone(),
        old.schedule.faults.iter().map(|fault| fault.action.kind()),
    );
    if let Some(kind) = kinds.clone().find(|kind| !allows(&cell.plan, *kind)) {
        return Err(Error::usage(format!("this campaign has no fault {kind}")));
    }
    plan.faults = old.faults;
    (plan.faults.kinds, plan.faults.required) = (kinds.map(|kind| (kind, 1)).collect(), true);
    (plan.seed, plan.duration_ms, plan.disk_faults, plan.disk) =
        (old.seed, old.duration_ms, old.disk_faults, old.disk);
    (
        plan.system.nodes,
        plan.workload,
        plan.schedule,
        plan.reproduces,
    ) = (old.system.nodes, old.workload, old.schedule, old.reproduces);
    let varied = plan
        .system
        .definition()
        .map_err(Error::usage)?
        .vary
        .options
        .clone();
    for (name, value) in old.system.options {
        if varied
            .get(&name)
            .is_some_and(|values| values.contains(&value))
        {
            plan.system.options.entry(name).or_insert(value);
        }
    }
    // Its rate was measured in that mode.
    match old.deterministic {
        Some(_) => plan.make_deterministic(),
        None => plan.deterministic = None,
    }
    plan.validate().map_err(Error::usage)?;
    Ok(Some((cell.summary.name.clone(), plan)))
}
