//! Why a campaign without a violation may still not be valid.

use checkers::Verdict;

use super::Summary;
use crate::exit::Exit;
use crate::notice::UnavailableFault;
use crate::plan::images::Booted;
use crate::search::run_summary::RunSummary;

const UNFINISHED: &str = "the campaign has not ended: the same command with --resume continues it";

impl Summary {
    /// Says that the campaign has not ended, or else what its cells could not test.
    pub(crate) fn caveats(&self) -> Vec<String> {
        if self.unfinished {
            return vec![UNFINISHED.to_owned()];
        }
        let cells = self.by_cell();
        let gaps = cells.iter().filter_map(|(it, runs)| self.gap(it, runs));
        gaps.chain(self.low_coverage()).collect()
    }

    /// Describes what could not be tested in a cell, and what the user has not agreed to do without. No
    /// share of undecided runs covers that.
    fn gap(&self, cell: &str, runs: &[&RunSummary]) -> Option<String> {
        let exercised = self.exercised(cell);
        let unavailable = runs.iter().flat_map(|run| &run.unavailable);
        let lacking = unavailable.filter(|fault| !exercised.contains(&fault.kind));
        let (why, hint) = UnavailableFault::objection(lacking)
            .or_else(|| (runs.iter().flat_map(|run| &run.images)).find_map(Booted::objection))?;
        Some(self.about(cell, &format!("{why} (hint: {hint})")))
    }

    /// Says which cells exercised few of their faults.
    pub(super) fn low_coverage(&self) -> Vec<String> {
        let cells = self.by_cell();
        let thin = cells.iter().filter_map(|(it, runs)| self.thin(it, runs));
        thin.map(|(_, text)| text).collect()
    }

    /// Describes a cell that passed with few of its faults, and returns whether that is too few.
    fn thin(&self, cell: &str, runs: &[&RunSummary]) -> Option<(bool, String)> {
        // One shard need not reach every fault.
        let has_failed = (runs.iter()).any(|run| run.fails_campaign());
        if self.shard.is_some()
            || !runs.iter().any(|run| run.verdict == Verdict::Valid)
            || has_failed
        {
            return None;
        }
        let untried = self.untried.get(cell)?;
        let exercised = self.exercised(cell).len();
        let (is_too_thin, text) = untried.judge(runs.len(), exercised, self.elapsed_ms)?;
        Some((is_too_thin, self.about(cell, &text)))
    }

    /// Returns why a cell with these runs has shown too little, and the exit code for that.
    pub(crate) fn shortfall(&self, cell: &str, runs: &[&RunSummary]) -> Option<(Exit, String)> {
        if self.unfinished {
            return Some((Exit::NotRun, UNFINISHED.to_owned()));
        }
        let undecided = self.undecided(cell, runs);
        if undecided
            .as_ref()
            .is_some_and(|(exit, _)| *exit == Exit::NotRun)
        {
            return undecided;
        }
        let gap = self.gap(cell, runs).map(|why| (Exit::Undecided, why));
        gap.or(undecided).or_else(|| {
            let (is_too_thin, why) = self.thin(cell, runs)?;
            is_too_thin.then_some((Exit::Undecided, why))
        })
    }

    fn undecided(&self, cell: &str, runs: &[&RunSummary]) -> Option<(Exit, String)> {
        let is_undecided = |run: &RunSummary| run.verdict == Verdict::Unknown;
        let undecided = self.runs.iter().filter(|run| is_undecided(run)).count();
        let are_too_many = 100.0 * undecided as f64
            > self.undecided_percent * self.runs.len() as f64
            || undecided == self.runs.len();
        // One shard need not reach every cell.
        let is_untested = self.shard.is_none() && runs.iter().all(|run| is_undecided(run));
        match runs
            .iter()
            .rev()
            .filter(|run| is_undecided(run))
            .max_by_key(|run| run.failure.is_some())
        {
            Some(run) => (are_too_many || is_untested).then(|| (run.exit(), run.why().to_owned())),
            None => is_untested.then(|| {
                (
                    Exit::Undecided,
                    format!("{cell} had no run (hint: --time, --runs)"),
                )
            }),
        }
    }
}
