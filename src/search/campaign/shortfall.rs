//! Why a campaign without a violation may still not be valid.

use checkers::Verdict;

use super::Summary;
use super::coverage::Coverage;
use crate::exit::Exit;
use crate::notice::UnavailableFault;
use crate::plan::images::Booted;
use crate::search::run_summary::RunSummary;
use crate::units::{amount, listed};

/// A cell has shown little if a larger share of its kinds of faults never took effect.
pub(super) const THIN_PERCENT: u64 = 50;
const NAMED_MAX: usize = 3;

impl Summary {
    /// Says what a cell of a finished campaign could not test.
    pub(crate) fn caveats(&self, cell: &str, runs: &[&RunSummary]) -> Vec<String> {
        let thin = self.thin(cell, runs).map(|(_, text)| text);
        let all = self.gap(cell, runs).into_iter().chain(thin);
        all.filter(|_| !self.unfinished).collect()
    }

    /// Describes what could not be tested in a cell, and what the user has not agreed to do without. No
    /// share of undecided runs covers that.
    fn gap(&self, cell: &str, runs: &[&RunSummary]) -> Option<String> {
        let refused = Coverage::of(self, cell, runs).refused;
        let (why, hint) = UnavailableFault::objection(refused.iter())
            .or_else(|| (runs.iter().flat_map(|run| &run.images)).find_map(Booted::objection))?;
        Some(self.about(cell, &format!("{why} (hint: {hint})")))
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
        let faults = Coverage::of(self, cell, runs).faults;
        let (mut idle, (done, all)) = (faults.missed(), faults.share());
        let exceeds = |percent: &u64| 100 * idle.len() as u64 > percent.saturating_mul(all as u64);
        let exceeded = self.untried.get(cell)?.allowed_percent.filter(exceeds);
        let policy = match exceeded {
            Some(percent) => format!(
                "; --untried allows {percent} % to have none (hint: at this pace, all need about {})",
                self.options_for((done, all))
            ),
            None if exceeds(&THIN_PERCENT) => String::new(),
            None => return None,
        };
        idle.sort_by_key(|name| name.parse::<faults::kinds::Kind>().ok());
        let text = format!(
            "low coverage: in {}, only {done} of {all} fault types took effect (not {}){policy}",
            amount(runs.len() as u64, "run"),
            listed(&idle, NAMED_MAX)
        );
        Some((exceeded.is_some(), self.about(cell, &text)))
    }

    /// Returns why a cell with these runs has shown too little, and the exit code for that.
    pub(crate) fn shortfall(&self, cell: &str, runs: &[&RunSummary]) -> Option<(Exit, String)> {
        if self.unfinished {
            return Some((Exit::NotRun, "the campaign has not ended".to_owned()));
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

    /// Returns why a cell's undecided runs are more than the campaign tolerates.
    pub(crate) fn undecided(&self, cell: &str, runs: &[&RunSummary]) -> Option<(Exit, String)> {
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
