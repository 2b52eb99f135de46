//! Makes the runs that shrinking asks for, while the time lasts.

use std::path::{Path, PathBuf};
use std::time::Instant;

use basics::{Context, Error, Result};

use super::{Goal, Original, length_ms, shrink};
use crate::exit::Exit;
use crate::plan::format::Plan;
use crate::search::rate::Rate;
use crate::search::runner::{Keep, Runner};
use crate::terminal::one_line;
use crate::units::ms;

/// Tries plans, and writes the best so far to a file.
pub(crate) struct Bench {
    runner: Runner,
    pub goal: Goal,
    start: Instant,
    out: PathBuf,
    /// The most that a run took beyond its plan's estimated length.
    overhead_ms: u64,
    /// What ended the search early. The plan found until then is still good.
    pub error: Option<Error>,
}

/// The smallest plan that was found, and how often it failed afterwards.
pub(crate) struct Measured {
    pub plan: Plan,
    pub rate: Rate,
    /// Whether every further step was tried.
    pub is_complete: bool,
}

impl Bench {
    /// The time counts from `start`. The plans go to `out`.
    pub fn new(runner: Runner, goal: Goal, start: Instant, out: &Path) -> Self {
        Bench {
            runner,
            goal,
            start,
            out: out.to_owned(),
            overhead_ms: 0,
            error: None,
        }
    }

    /// Shrinks for three quarters of the time, and measures the result in up to `times` runs.
    /// Returns `None` if the failure did not reproduce. `accepted` is told each better plan,
    /// and whether it was saved.
    pub fn shrink(
        &mut self,
        original: &Original,
        time_ms: u64,
        times: u64,
        accepted: &mut dyn FnMut(&Plan, Rate, Result<()>),
    ) -> Result<Option<Measured>> {
        let (out, title) = (self.out.clone(), one_line(&self.goal.signature.to_string()));
        let save = |plan: &Plan, note: String| {
            let text = format!("# {title}\n# {note}\n{}", plan.to_short_toml());
            std::fs::write(&out, text).or_failed(format!("failed to write {}", out.display()))
        };
        let trial = &mut |plan: &Plan| self.run(plan, u64::MAX, time_ms / 4 * 3);
        let shrunk = shrink(original, trial, &mut |plan, rate| {
            // Saved at once, so that a kill loses one step.
            let note = format!("Shrinking did not end. This step failed {rate} runs.");
            accepted(plan, rate, save(plan, note));
        });
        let Some(mut shrunk) = shrunk else {
            return self.error.take().map_or(Ok(None), Err);
        };
        let rate = shrunk.confirm(times, &mut |plan, wanted| self.run(plan, wanted, time_ms));
        save(&shrunk.plan, format!("Fails {}.", rate.with_interval()))?;
        Ok(Some(Measured {
            plan: shrunk.plan,
            rate,
            is_complete: shrunk.is_complete,
        }))
    }

    /// Returns whether each run showed the failure, or `None` if the search is over.
    fn run(&mut self, plan: &Plan, wanted: u64, until_ms: u64) -> Option<Vec<bool>> {
        let end_ms = ms(self.start.elapsed()) + length_ms(plan) + self.overhead_ms;
        if end_ms > until_ms || self.runner.is_stopped() || self.error.is_some() {
            return None;
        }
        let runs = self.runner.repeat(plan, wanted, Keep::Nothing);
        let runs = runs.map_err(|error| self.error = Some(error.into())).ok()?;
        // Later, a cluster that does not start only rules out its step.
        if self.goal.all.runs == 0
            && let Some(run) = runs
                .iter()
                .find(|run| run.exit() == Exit::NotRun && run.operations == 0)
        {
            self.error = Some(Error::failed(run.why()).within("the run could not be made"));
            return None;
        }
        let failed = runs.iter().map(|run| {
            let overhead_ms = run.elapsed_ms.saturating_sub(length_ms(plan));
            self.overhead_ms = self.overhead_ms.max(overhead_ms);
            self.goal.count(run)
        });
        Some(failed.collect())
    }
}
