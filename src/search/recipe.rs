//! Searches whose result is known in advance: a recipe runs seed after seed until it shows its
//! violation, or for as long as it shows none.

pub(crate) mod rows;

use std::ops::Range;
use std::path::Path;
use std::time::Instant;

use basics::Result;
use checkers::Verdict;
use serde::Serialize;

use super::run_summary::RunSummary;
use super::runner::{Finished, Runner};
use crate::exit::Exit;
use crate::interrupt::Interrupt;
use crate::judge::outcome::Outcome;
use crate::plan;
use crate::plan::format::Plan;
use crate::store::StoreError;
use crate::units::ms;

/// About what a run needs beyond its duration. Another run starts only if both fit the time left.
const OVERHEAD_MS: u64 = 5_000;

/// How the runs compare with what is known.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Status {
    /// The runs gave the expected result.
    AsKnown,
    /// A control was invalid, or no run showed the anomaly.
    NotAsKnown,
    /// The verdict was unknown.
    Undecided,
    /// This machine cannot run it.
    Unavailable,
    /// A run failed to start or finish.
    Failed,
    /// The user interrupted the search.
    Stopped,
}

impl Status {
    /// Returns the display name.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Status::AsKnown => "as known",
            Status::NotAsKnown => "NOT AS KNOWN",
            Status::Undecided => "undecided",
            Status::Unavailable => "unavailable",
            Status::Failed => "FAILED",
            Status::Stopped => "stopped",
        }
    }
}

/// Returns the exit code. Success needs the known result from all searches that were asked for.
fn exit(statuses: &[Status], asked: usize) -> Exit {
    let exits = statuses.iter().map(|status| match status {
        Status::AsKnown => Exit::Valid,
        Status::NotAsKnown => Exit::Violation,
        Status::Failed => Exit::NotRun,
        Status::Undecided | Status::Unavailable | Status::Stopped => Exit::Undecided,
    });
    let worst = exits.reduce(Exit::worse).unwrap_or(Exit::NotRun);
    match statuses.len() < asked {
        true => worst.worse(Exit::Undecided),
        false => worst,
    }
}

/// A status with its reason.
#[derive(Debug)]
pub(crate) struct Finding {
    pub status: Status,
    pub reason: Option<String>,
}

impl Finding {
    pub(crate) fn new(status: Status, reason: impl ToString) -> Self {
        Finding {
            status,
            reason: Some(reason.to_string()),
        }
    }

    /// Returns the finding of a run that failed without a violation.
    fn of_failure(outcome: &Outcome) -> Option<Self> {
        let failure = outcome.failure.as_ref()?;
        let status = match failure.is_unavailable {
            true => Status::Unavailable,
            false => Status::Failed,
        };
        (outcome.verdict() != Verdict::Invalid).then(|| Finding::new(status, &failure.text))
    }
}

/// The result of one search.
#[derive(Debug)]
pub(crate) struct Searched {
    pub finding: Finding,
    pub runs: u64,
    pub elapsed_ms: u64,
    /// The last run. It has a folder and a text only if it is the evidence.
    pub last: Option<RunSummary>,
}

impl From<Finding> for Searched {
    fn from(finding: Finding) -> Self {
        Searched {
            finding,
            runs: 0,
            elapsed_ms: 0,
            last: None,
        }
    }
}

/// A search that makes one run at a time.
pub(crate) trait Search {
    /// Returns the plan of the next run, or `None` if the search is over.
    fn next_plan(&mut self) -> Option<Plan>;

    /// Takes the run of that plan.
    fn record(&mut self, run: Finished) -> Result<(), StoreError>;

    /// Returns the result. `is_stopped` says whether the user has asked to stop.
    fn finish(self: Box<Self>, is_stopped: bool) -> Searched;
}

/// A search, or why it cannot begin.
pub(crate) type Begun<'a> = Result<Box<dyn Search + 'a>, Finding>;

/// Makes `count` searches, `jobs` at a time, and returns their rows in order. `begin` and `ended` get each search's index.
pub(crate) fn side_by_side<'a, T>(
    count: usize,
    jobs: u64,
    store: &Path,
    interrupt: &Interrupt,
    begin: &dyn Fn(usize) -> Begun<'a>,
    ended: &mut dyn FnMut(usize, Searched) -> T,
) -> Result<Vec<T>, StoreError> {
    let mut rows = std::collections::BTreeMap::new();
    let mut ended = |at, searched| drop(rows.insert(at, ended(at, searched)));
    let mut runner: Runner<(usize, Box<dyn Search + 'a>)> = Runner::new(store, jobs, interrupt);
    let mut waiting = 0..count;
    loop {
        let (at, mut search) = if runner.has_room()
            && let Some(at) = waiting.next()
        {
            match begin(at) {
                Ok(search) => (at, search),
                Err(finding) => {
                    ended(at, finding.into());
                    continue;
                }
            }
        } else if let Some(((at, mut search), run)) = runner.wait(&mut |_, _| {}) {
            search.record(run?)?;
            (at, search)
        } else {
            return Ok(rows.into_values().collect());
        };
        match runner.has_room().then(|| search.next_plan()).flatten() {
            Some(plan) => runner.start((at, search), plan.into()),
            None => ended(at, search.finish(runner.is_stopped())),
        }
    }
}

/// Runs that differ only in their seed, and what they must show.
pub(crate) struct Recipe<'a> {
    /// The options of `run`.
    pub options: Vec<String>,
    /// `[[schedule]]` tables. If there are none, the faults are drawn.
    pub schedule: &'a str,
    /// Replaces the duration that the options give.
    pub run_time_ms: Option<u64>,
    pub first_seed: u64,
    pub runs_max: u64,
    /// The time for all runs. The first is made even if it takes longer.
    pub time_ms: u64,
    /// Whether every run must be as known. Otherwise one must, by showing the violation.
    pub is_control: bool,
    /// Whether a run that could not be made is evidence. If not, only its reason is reported.
    pub keeps_failed_runs: bool,
    /// Compares a run that was made with what is known.
    pub judge: Box<dyn Fn(&Outcome) -> Finding + 'a>,
}

impl<'a> Recipe<'a> {
    /// Begins the search. Its status is `status` until a run has ended.
    pub(crate) fn begin(self, status: Status) -> Box<dyn Search + 'a> {
        Box::new(Seeds {
            left: 0..self.runs_max,
            recipe: self,
            start: Instant::now(),
            searched: Finding {
                status,
                reason: None,
            }
            .into(),
            is_settled: false,
        })
    }

    pub(crate) fn plan(&self, seed: u64) -> Result<Plan> {
        let options: Vec<&str> = self.options.iter().map(String::as_str).collect();
        plan::of_options(&options, self.schedule, self.run_time_ms, seed)
            .map_err(basics::Error::usage)
    }
}

/// A recipe under way.
struct Seeds<'a> {
    recipe: Recipe<'a>,
    /// What the remaining runs add to the first seed.
    left: Range<u64>,
    start: Instant,
    searched: Searched,
    /// Whether the status holds even if the user has asked to stop.
    is_settled: bool,
}

impl Search for Seeds<'_> {
    fn next_plan(&mut self) -> Option<Plan> {
        let seed = self.recipe.first_seed.wrapping_add(self.left.next()?);
        match self.recipe.plan(seed) {
            Ok(plan) => {
                let end_ms = ms(self.start.elapsed()) + plan.duration_ms + OVERHEAD_MS;
                (self.searched.runs == 0 || end_ms <= self.recipe.time_ms).then_some(plan)
            }
            Err(error) => {
                self.searched.finding = Finding::new(Status::Failed, error);
                None
            }
        }
    }

    fn record(&mut self, mut run: Finished) -> Result<(), StoreError> {
        let recipe = &self.recipe;
        let finding =
            Finding::of_failure(&run.outcome).unwrap_or_else(|| (recipe.judge)(&run.outcome));
        let (is_over, is_evidence, is_settled) = match (finding.status, recipe.is_control) {
            (Status::AsKnown, true) | (Status::NotAsKnown | Status::Undecided, false) => {
                (false, false, false)
            }
            // A violation counts even in a run that was cut short.
            (Status::AsKnown, false) | (Status::NotAsKnown, true) => (true, true, true),
            (Status::Failed | Status::Unavailable, _) if !recipe.keeps_failed_runs => {
                (true, false, true)
            }
            _ => (true, true, false),
        };
        if is_over {
            self.left = 0..0;
        }
        self.is_settled = is_settled;
        run.summary.text = is_evidence.then(|| run.outcome.text()).flatten();
        self.searched.finding = finding;
        self.searched.runs += 1;
        self.searched.last = Some(run.close(is_evidence)?);
        Ok(())
    }

    fn finish(mut self: Box<Self>, is_stopped: bool) -> Searched {
        if is_stopped && !self.is_settled {
            self.searched.finding.status = Status::Stopped;
        }
        self.searched.elapsed_ms = ms(self.start.elapsed());
        self.searched
    }
}

#[cfg(test)]
mod tests;
