//! Runs the plans of a campaign's inherited problems on today's system.

use basics::{Error, Result};

use super::turns::Turn;
use super::{Campaign, Job, Progress};
use crate::plan::format::Plan;
use crate::search::campaign::problem::Inherited;
use crate::search::campaign::{Cell, CellSummary, Omission, Problem};
use crate::search::explain::Explanation;
use crate::search::goal::{Goal, Shown};
use crate::search::retest::{Extent, Past};
use crate::search::run_summary::RunSummary;
use crate::search::runner::Runner;
use crate::search::shrink::original::allows;
use crate::search::trials::Bench;

/// An inherited problem and its cell, each by its place, and its plan for that cell.
pub(super) struct DueRetest {
    pub problem: usize,
    cell: usize,
    pub plan: Plan,
    pub turn: Turn,
}

pub(super) struct Retested {
    pub inherited: Inherited,
    pub counted_runs: Vec<RunSummary>,
    pub elapsed_ms: u64,
}

impl Campaign {
    /// Returns the retests, and notes why any other plan cannot be run.
    pub(super) fn due_retests(&mut self) -> Vec<DueRetest> {
        let mut due = Vec::new();
        for (problem, inherited) in self.summary.inherited.iter_mut().enumerate() {
            match todays_plan(&inherited.problem, &self.cells) {
                Ok(found) => due.extend(found.and_then(|(cell, plan)| {
                    Some(DueRetest {
                        problem,
                        cell,
                        turn: Turn::due(inherited, 0, self.rules.time_ms)?,
                        plan,
                    })
                })),
                Err(why) => inherited.obstacle = Some(format!("its plan was not run: {why}")),
            }
        }
        due
    }

    /// Prepares a retest for another thread.
    pub(super) fn retest(
        &self,
        due: &DueRetest,
        time_ms: u64,
        runner: &Runner<Job>,
        on_progress: &mut dyn FnMut(Progress<'_>),
    ) -> impl FnOnce() -> Retested + use<> {
        let (mut inherited, mut plan) = (
            self.summary.inherited[due.problem].clone(),
            due.plan.clone(),
        );
        let (again, extent) = (
            if inherited.retest.has_runs() {
                " again"
            } else {
                ""
            },
            due.turn.extent(),
        );
        on_progress(Progress::Studying(&format!(
            "running the plan of the earlier problem{again}: {}",
            inherited.problem.title
        )));
        // Only a problem that fails this campaign anyway may be passed over.
        let found = self
            .summary
            .groups
            .iter()
            .filter(|problem| problem.fails_campaign());
        let omissions =
            Vec::from_iter(found.flat_map(|problem| Omission::around(problem, &self.summary)));
        plan.check
            .set_aside
            .retain(|entry| omissions.contains(&Omission::Check(entry.clone())));
        let mut bench = self.bench(runner, goal(&plan), time_ms);
        let cell = &self.cells[due.cell];
        let (cell, base) = (cell.summary.clone(), cell.plan.clone());
        move || Retested {
            counted_runs: retest(&mut inherited, &plan, extent, &cell, &base, &mut bench),
            elapsed_ms: bench.elapsed_ms(),
            inherited,
        }
    }
}

fn goal(plan: &Plan) -> Goal {
    Goal(plan.reproduces.clone().map(|known| known.failure))
}

/// Notes what a problem's plan shows today, and returns the runs that count. `base` is the cell's plan.
fn retest(
    inherited: &mut Inherited,
    plan: &Plan,
    extent: Extent,
    cell: &CellSummary,
    base: &Plan,
    bench: &mut Bench,
) -> Vec<RunSummary> {
    let so_far = inherited.all_retests();
    let Inherited {
        problem,
        retest,
        obstacle,
    } = inherited;
    let explanation = problem.explanation.clone().unwrap_or_default();
    bench.evidence = Some(Vec::new());
    let past = Past {
        showed: (explanation.showed.iter().cloned().chain(goal(plan).0)).collect(),
        has_changed: problem.is_of_other_builds(cell),
        passed_today: retest.passed,
    };
    *retest = so_far.run(plan, &past, extent, bench).plus(*retest);
    let why = bench
        .error
        .take()
        .map_or("the time did not suffice".to_owned(), |error| {
            error.to_string()
        });
    *obstacle = (!retest.has_runs()).then(|| format!("its plan was not run: {why}"));
    if retest.failed > 0
        && let Some(difference) = refutation(&explanation, plan, base, bench)
    {
        (*retest, *obstacle) = (retest.of_another_bug(), Some(difference));
    }
    let mut runs = bench.evidence.take().unwrap_or_default();
    runs.retain(RunSummary::is_alarming);
    // In a changed program, a run that was not compared with the earlier ones shows nothing.
    let is_alike = !retest.changed && (retest.failed > 0 || !past.has_changed);
    for run in &mut runs {
        (run.cell, run.rerun_of) = (cell.name.clone(), Some(problem.id.clone()));
        // Its plan has the settings of an earlier night.
        run.timings = None;
        if is_alike && matches!(goal(plan).shown_by(run), Shown::Failure(_)) {
            // It may have ended just after the time.
            (run.reproduces, retest.failed) = (Some(problem.id.clone()), retest.failed.max(1));
        }
    }
    runs
}

/// Another bug with the same symptom may fail the plan too. It gives itself away if it also fails a
/// control, in which the known one was gone.
fn refutation(
    explanation: &Explanation,
    failed: &Plan,
    base: &Plan,
    bench: &mut Bench,
) -> Option<String> {
    explanation.experiments.iter().find_map(|control| {
        let mut plan = control_for_cell(Plan::parse(control.plan.as_ref()?).ok()?, base)?;
        plan.check.set_aside.clone_from(&failed.check.set_aside);
        let rate = control.refutation(&plan, bench)?;
        Some(format!(
            "another problem may hide it: its symptom now shows {} too ({rate} runs, and {} before)",
            explanation.how(&control.change),
            control.rate
        ))
    })
}

/// Returns `None` if today's options override one of the control's varied settings. It might then
/// be the failing plan again.
fn control_for_cell(old: Plan, base: &Plan) -> Option<Plan> {
    let settings = old.system.options.clone();
    let plan = for_cell(old, base).ok()?;
    let definition = plan.system.definition().ok()?;
    let mut varied = definition.vary.options.keys();
    let is_unchanged = varied.all(|name| plan.system.options.get(name) == settings.get(name));
    is_unchanged.then_some(plan)
}

/// Returns the place of a problem's cell, and its plan for that cell.
fn todays_plan(problem: &Problem, cells: &[Cell]) -> Result<Option<(usize, Plan)>> {
    let minimal = (problem.explanation.as_ref()).map(|explanation| &explanation.plan);
    let Some(text) = minimal.or(problem.unshrunk_plan.as_ref()) else {
        return Ok(None);
    };
    let old = Plan::parse(text).map_err(Error::usage)?;
    let mut alike = Vec::from_iter(
        (0..cells.len()).filter(|place| cells[*place].summary.system == problem.system),
    );
    if alike.len() > 1 {
        alike.retain(|place| cells[*place].plan.workload.name == old.workload.name);
    }
    // Of several cells, another may never have had the bug, and would pass for a fix.
    let own = alike
        .iter()
        .find(|place| cells[**place].summary.name == problem.explained_in || alike.len() == 1);
    let place = *own.ok_or_else(|| {
        Error::usage(format!(
            "this campaign has no cell like {}",
            problem.explained_in
        ))
    })?;
    Ok(Some((place, for_cell(old, &cells[place].plan)?)))
}

/// The old plan gives only faults, load and varied settings. Programs, definition and checks are
/// today's, so an earlier night's file never decides what is executed.
fn for_cell(old: Plan, base: &Plan) -> Result<Plan> {
    let (mut plan, kinds) = (
        base.clone(),
        old.schedule.faults.iter().map(|fault| fault.action.kind()),
    );
    if let Some(kind) = kinds.clone().find(|kind| !allows(base, *kind)) {
        return Err(Error::usage(format!("this campaign has no fault {kind}")));
    }
    if plan.workload.name != old.workload.name {
        // A user's own model, tests or Maelstrom node fit only their workload.
        let is_custom = |plan: &Plan| {
            plan.check.program.is_some() || plan.tests.is_some() || plan.maelstrom.is_some()
        };
        if is_custom(&plan) || is_custom(&old) {
            return Err(Error::usage(format!(
                "this campaign has no workload {}",
                old.workload.name
            )));
        }
        (plan.check.model, plan.check.consistency) =
            (old.check.model.clone(), old.check.consistency.clone());
    }
    (plan.faults, plan.images, plan.check.set_aside) =
        (old.faults, old.images, old.check.set_aside);
    (plan.faults.kinds, plan.faults.required) = (kinds.map(|kind| (kind, 1)).collect(), true);
    (plan.seed, plan.duration_ms) = (old.seed, old.duration_ms);
    (plan.disk_faults, plan.disk) = (old.disk_faults, old.disk);
    if base.declared_disk().is_some() {
        plan.disk = base.disk;
    }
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
    Ok(plan)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::parse_options;

    fn plan(options: &str) -> Plan {
        let words = format!("--faults kill {options}");
        let args = parse_options(&Vec::from_iter(words.split_whitespace())).unwrap();
        Plan::make(&args.plan, Some(6_000), 1).unwrap()
    }

    #[test]
    fn a_control_is_not_run_with_the_setting_that_it_lacks() {
        let lease = "--system-option reads=lease";
        for (control, today, is_run) in [("", lease, false), (lease, lease, true), ("", "", true)] {
            let found = control_for_cell(plan(control), &plan(today));
            assert_eq!(found.is_some(), is_run, "{control:?} under {today:?}");
        }
    }

    #[test]
    fn an_old_plan_keeps_its_workload_and_model() {
        let old = plan("--workload kv");
        let today = for_cell(old.clone(), &plan("")).unwrap();
        assert_eq!(
            (today.workload, today.check.model),
            (old.workload, old.check.model)
        );
    }
}
