//! Makes the runs that shrinking asks for, while the time lasts.

use std::cell::RefCell;
use std::path::{Path, PathBuf};
use std::time::Instant;

use basics::{Context, Error, Result};

use super::lucky::Seeds;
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
        let (seeds, search_ms) = (RefCell::new(Seeds::default()), time_ms / 4 * 3);
        let trial = &mut |plan: &Plan| {
            if plan.deterministic.is_none() {
                return self.repeat(plan, u64::MAX, search_ms);
            }
            let fails = seeds.borrow_mut().fails(plan, &mut |plans| {
                let runs = self.run(plans, length_ms(plan), search_ms)?.into_iter();
                Some(runs.filter(|it| it.1).map(|it| it.0).collect())
            });
            Some(vec![fails?])
        };
        let shrunk = shrink(original, trial, &mut |plan, mut rate| {
            if plan.deterministic.is_some() {
                // The search has asked more than once for its one run.
                rate = Rate { failed: 1, runs: 1 };
            }
            // Saved at once, so that a kill loses one step.
            let note = format!("Shrinking did not end. This step failed {rate} runs.");
            accepted(plan, rate, save(&seeds.borrow().failing(plan), note));
        });
        let Some(mut shrunk) = shrunk else {
            return self.error.take().map_or(Ok(None), Err);
        };
        let failing = |plan: &Plan| seeds.borrow().failing(plan);
        let rate = shrunk.confirm(times, &mut |plan, wanted| {
            self.repeat(&failing(plan), wanted, time_ms)
        });
        let plan = failing(&shrunk.plan);
        save(&plan, format!("Fails {}.", rate.with_interval()))?;
        Ok(Some(Measured {
            plan,
            rate,
            is_complete: shrunk.is_complete,
        }))
    }

    /// Returns whether each run showed the failure, or `None` if the search is over.
    fn repeat(&mut self, plan: &Plan, wanted: u64, until_ms: u64) -> Option<Vec<bool>> {
        let runs = self.run(
            &mut (0..wanted).map(|_| plan.clone()),
            length_ms(plan),
            until_ms,
        )?;
        Some(runs.into_iter().map(|(_, has_failed)| has_failed).collect())
    }

    /// Does that for some of the next plans, which have this length. Also returns their seeds.
    fn run(
        &mut self,
        plans: &mut dyn Iterator<Item = Plan>,
        length_ms: u64,
        until_ms: u64,
    ) -> Option<Vec<(u64, bool)>> {
        let end_ms = ms(self.start.elapsed()) + length_ms + self.overhead_ms;
        if end_ms > until_ms || self.runner.is_stopped() || self.error.is_some() {
            return None;
        }
        let runs = self.runner.make(plans, Keep::Nothing);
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
            let overhead_ms = run.elapsed_ms.saturating_sub(length_ms);
            self.overhead_ms = self.overhead_ms.max(overhead_ms);
            (run.seed, self.goal.count(run))
        });
        Some(failed.collect())
    }
}
