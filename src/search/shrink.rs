//! Makes a failing plan smaller while it still fails.
//!
//! A plan fails with a probability, so each step is decided by a sequential test over repeated
//! runs. The search starts from guesses that the failing run suggests, and then takes single steps.

mod bench;
mod goal;
mod lucky;
mod original;
mod steps;
#[cfg(test)]
mod tests;

use std::path::Path;

use basics::{Error, Result};
use checkers::Verdict;

use crate::judge::parts::Early;
use crate::plan::format::Plan;
use crate::search::rate::Rate;
use crate::search::signature::{Signature, misses_update};
use crate::store::{self, RunFolder};
pub(crate) use bench::Bench;
pub(crate) use goal::Goal;
pub(crate) use original::Original;

/// The failure rates to aim for. The first guess to reach one sets it for all steps.
const TARGETS: [f64; 3] = [0.7, 0.3, 0.1];

/// About what a run takes besides its workload.
const OVERHEAD_MS: u64 = 3_000;
/// A guess with this many faults counts as twice as expensive.
const DOUBLING_FAULTS: u64 = 10;
/// About how many election timeouts each fault of a scenario takes.
const ELECTIONS_PER_FAULT: u64 = 3;

/// Reads the folder of an invalid run. With `accepts_any`, every violation counts as its failure.
/// `relocate` finds the plan's programs, one of which may be its model.
pub(crate) fn read(
    run: &Path,
    accepts_any: bool,
    relocate: impl FnOnce(&mut Plan) -> Result<()>,
) -> Result<(Original, Goal)> {
    let mut plan = RunFolder::open(run)
        .and_then(|it| it.read_plan())
        .map_err(Error::usage)?;
    relocate(&mut plan)?;
    let (history, judged) =
        crate::judge::judgement::judge_file(&store::history_in(run), &plan, Early::default())?;
    let report = &judged.report;
    if report.verdict != Verdict::Invalid {
        return Err(Error::usage(format!(
            "{} is {}: this needs an invalid run",
            run.display(),
            report.verdict
        )));
    }
    let signature = Signature::new(&plan, &history, report);
    let goal = Goal::new(signature, misses_update(report), accepts_any);
    Ok((Original::new(plan, &history, report), goal))
}

/// Estimates how long the workload runs. Scenarios are played to their end, whatever the duration.
fn length_ms(plan: &Plan) -> u64 {
    let election_ms = plan
        .faults
        .scenarios
        .as_ref()
        .map_or(0, |it| it.timing.election_ms);
    plan.duration_ms
        .max(plan.schedule.faults.len() as u64 * ELECTIONS_PER_FAULT * election_ms)
}

/// Runs a plan once or more and says which runs failed. `None` ends the search.
type Trial<'a> = dyn FnMut(&Plan) -> Option<Vec<bool>> + 'a;

/// The smallest failing plan that was found.
#[derive(Debug)]
struct Shrunk {
    pub plan: Plan,
    /// Whether every further step was tried.
    pub is_complete: bool,
    /// The plans accepted before it, and the rate that all were to reach.
    earlier: Vec<Plan>,
    target: f64,
}

impl Shrunk {
    /// Measures the plan with new runs, since those that chose it overstate its rate. Undoes steps
    /// that prove to have been accepted by luck.
    pub fn confirm(
        &mut self,
        times: u64,
        trial: &mut dyn FnMut(&Plan, u64) -> Option<Vec<bool>>,
    ) -> Rate {
        let mut rate = Rate::default();
        while rate.runs < times
            && let Some(runs) = trial(&self.plan, times - rate.runs)
        {
            runs.into_iter().for_each(|has_failed| rate.add(has_failed));
            let never_failed = rate.failed == 0 && rate.runs >= times;
            if (never_failed || rate.reaches(self.target / 2.0) == Some(false))
                && let Some(plan) = self.earlier.pop()
            {
                (self.plan, rate) = (plan, Rate::default());
            }
        }
        rate
    }
}

/// Returns `None` if the failure did not reproduce. `accepted` is told each better plan.
fn shrink(
    original: &Original,
    trial: &mut Trial<'_>,
    accepted: &mut dyn FnMut(&Plan, Rate),
) -> Option<Shrunk> {
    let mut search = Search {
        trial,
        tried: Vec::new(),
        is_over: false,
    };
    let (mut plan, rate, mut target) = search.start(steps::guesses(original))?;
    accepted(&plan, rate);
    let mut earlier = Vec::new();
    // Returns the number of faults that are left.
    let mut repeat = |step: steps::Step, target| {
        while let Some((smaller, rate)) = search.first(step(&plan, original), target) {
            earlier.push(std::mem::replace(&mut plan, smaller));
            accepted(&plan, rate);
        }
        plan.schedule.faults.len()
    };
    // A long schedule may fail more often only because it repeats itself.
    let left = repeat(steps::fewer_faults, target);
    if left > steps::WINDOW && target > TARGETS[1] && repeat(steps::fewer_faults, TARGETS[1]) < left
    {
        target = TARGETS[1];
    }
    for step in steps::ALL {
        repeat(step, target);
    }
    Some(Shrunk {
        plan,
        earlier,
        target,
        is_complete: !search.is_over,
    })
}

struct Search<'a, 'b> {
    trial: &'a mut Trial<'b>,
    /// Runs are expensive, so each counts whenever its plan comes up again.
    tried: Vec<(Plan, Rate)>,
    is_over: bool,
}

impl Search<'_, '_> {
    /// Races the guesses: the next run goes to the one that promises the most failures per second.
    /// Returns the first to reach a target, with that target.
    fn start(&mut self, mut guesses: Vec<Plan>) -> Option<(Plan, Rate, f64)> {
        guesses.retain(|plan| plan.validate().is_ok());
        // Each guess is held to the highest target that it has not missed.
        let target = |rate: Rate| {
            TARGETS
                .into_iter()
                .find(|it| rate.reaches(*it) != Some(false))
        };
        loop {
            let cost = |plan: &&Plan| {
                let rate = self.rate(plan);
                // Every fault takes further runs to remove.
                let faults = plan.schedule.faults.len() as u64;
                (length_ms(plan) + OVERHEAD_MS) * (faults + DOUBLING_FAULTS) * (rate.runs + 1)
                    / (4 * rate.failed + 1)
            };
            let plan = guesses
                .iter()
                .filter(|plan| target(self.rate(plan)).is_some())
                .min_by_key(cost)?;
            let rate = self.run(plan)?;
            if let Some(target) = target(rate).filter(|it| rate.reaches(*it) == Some(true)) {
                return Some((plan.clone(), rate, target));
            }
        }
    }

    /// Returns the first plan that fails at the target rate.
    fn first(&mut self, plans: Vec<Plan>, target: f64) -> Option<(Plan, Rate)> {
        plans
            .into_iter()
            .filter(|plan| plan.validate().is_ok())
            .find_map(|plan| {
                let mut rate = self.rate(&plan);
                while rate.reaches(target).is_none() {
                    rate = self.run(&plan)?;
                }
                rate.reaches(target)?.then_some((plan, rate))
            })
    }

    fn rate(&self, plan: &Plan) -> Rate {
        self.tried
            .iter()
            .find(|(it, _)| it == plan)
            .map_or_else(Rate::default, |(_, rate)| *rate)
    }

    /// Runs a plan and returns its rate so far, or `None` once the search is over.
    fn run(&mut self, plan: &Plan) -> Option<Rate> {
        let runs = if self.is_over {
            None
        } else {
            (self.trial)(plan)
        };
        self.is_over = runs.is_none();
        let mut rate = self.rate(plan);
        runs?
            .into_iter()
            .for_each(|has_failed| rate.add(has_failed));
        self.tried.retain(|(it, _)| it != plan);
        self.tried.push((plan.clone(), rate));
        Some(rate)
    }
}
