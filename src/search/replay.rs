//! Runs a stored plan again and again, to see how often it fails.

use std::path::Path;

use basics::{Error, Result};
use checkers::Verdict;
use exact::Record;

use super::rate::Rate;
use super::run_summary::RunSummary;
use super::runner::Runner;
use crate::exit::Exit;
use crate::plan::format::Plan;
use crate::store::RunFolder;

/// Reads a plan file, or the plan of a run folder.
pub(crate) fn stored_plan(path: &Path) -> Result<Plan> {
    match path.is_file() {
        true => Plan::read(path).map_err(Error::usage),
        false => RunFolder::open(path)
            .and_then(|it| it.read_plan())
            .map_err(Error::usage),
    }
}

/// Makes the plan of a deterministic run check its steps against those that the run has recorded.
/// Returns whether there are any.
pub(crate) fn expect_steps(plan: &mut Plan, run: &Path) -> Result<bool> {
    let Some(deterministic) = plan.deterministic.as_mut().filter(|_| run.is_dir()) else {
        return Ok(false);
    };
    let folder = RunFolder::open(run)?.path().to_owned();
    deterministic.replay.original = Record::read(run)?.map(|_| folder);
    Ok(deterministic.replay.original.is_some())
}

/// Returns an error for a command that needs a run with recorded steps.
pub(crate) fn no_steps(command: &str, run: &Path) -> Error {
    let run = run.display();
    Error::usage(format!(
        "{command} needs the directory of a deterministic run that has ended, and {run} is not one"
    ))
    .with_hint("`replay --deterministic` makes one of an invalid run, and `run --deterministic` of any plan")
}

/// The runs of one plan.
#[derive(Debug, Default)]
pub(crate) struct Replays {
    pub runs: Vec<RunSummary>,
}

impl Replays {
    /// Adds runs until there are `times`. `on_run` gets each with its number.
    pub(crate) fn make(
        &mut self,
        runner: &mut Runner,
        plan: &Plan,
        times: u64,
        on_run: &mut dyn FnMut(usize, &RunSummary),
    ) -> Result<()> {
        while let left @ 1.. = times.saturating_sub(self.runs.len() as u64) {
            if runner.is_stopped() {
                return Err(Error::failed("stopped before all runs were made"));
            }
            runner.each_summary((0..left).map(|_| plan.clone()), |run| {
                on_run(self.runs.len() + 1, &run);
                self.runs.push(run);
            })?;
        }
        Ok(())
    }

    /// Returns how many runs were invalid. One that could not be made does not count.
    pub(crate) fn rate(&self) -> Rate {
        let mut rate = Rate::default();
        for run in self.runs.iter().filter(|run| run.exit() != Exit::NotRun) {
            rate.add(run.verdict == Verdict::Invalid);
        }
        rate
    }

    /// Returns the exit code of the worst run.
    pub(crate) fn exit(&self) -> Exit {
        let exits = self.runs.iter().map(RunSummary::exit);
        exits.reduce(Exit::worse).unwrap_or(Exit::Undecided)
    }
}
