//! A campaign under way: which run comes next, and what its result adds to the summary.

use std::collections::{BTreeSet, VecDeque};
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use checkers::Verdict;

use super::sequence::{Sequence, needed_ms};
use super::{CampaignError, Cell, Summary, Untried};
use crate::interrupt::Interrupt;
use crate::notice::Notice;
use crate::plan::format::Plan;
use crate::search::run_summary::RunSummary;
use crate::search::runner::{Finished, Runner};
use crate::search::signature::Signature;
use crate::store::StoreError;
use crate::units::ms;

/// Replays may take one part in this many of the time.
const REPLAY_SHARE: u64 = 4;

/// When a campaign stops, and what it keeps.
#[derive(Debug, Default)]
pub(crate) struct Rules {
    pub time_ms: u64,
    pub fail_fast: bool,
    pub keep_all: bool,
    /// How often the first run of a new failure is replayed.
    pub replays: u64,
}

/// What a campaign reports as it goes.
pub(crate) enum Progress<'a> {
    Notice(&'a Plan, &'a Notice),
    /// A run was added to the summary.
    Ran(&'a mut Summary),
    /// A replay was counted in the summary.
    Replayed(&'a Summary),
}

/// A campaign under way.
pub(crate) struct Campaign {
    cells: Vec<Cell>,
    rules: Rules,
    summary: Summary,
    sequence: Sequence,
    /// The runs made before the campaign was resumed, and their time.
    finished: BTreeSet<u64>,
    earlier_ms: u64,
    start: Instant,
    replays: VecDeque<Job>,
    replayed_ms: u64,
    error: Option<CampaignError>,
}

/// A run or a replay that is due.
#[derive(Clone)]
pub(crate) struct Job {
    pub plan: Arc<Plan>,
    number: u64,
    cell: usize,
    replay_of: Option<Signature>,
}

impl Campaign {
    /// Prepares a new campaign of one cell, with the seed of its plan.
    pub fn of_cell(cell: Cell, runs_max: u64, rules: Rules) -> Self {
        let summary = Summary::new(cell.plan.seed, runs_max, vec![cell.summary.clone()]);
        Campaign::new(vec![cell], rules, summary)
    }

    /// Prepares to make the runs that `summary` lacks.
    pub fn new(mut cells: Vec<Cell>, rules: Rules, summary: Summary) -> Self {
        for cell in &mut cells {
            for run in summary
                .runs
                .iter()
                .filter(|run| run.cell == cell.summary.name)
            {
                cell.experiments.iter_mut().for_each(|it| it.learn(run));
            }
        }
        Campaign {
            sequence: Sequence::new(summary.seed, summary.runs_asked),
            finished: summary.runs.iter().map(|run| run.number).collect(),
            earlier_ms: summary.elapsed_ms,
            start: Instant::now(),
            replays: VecDeque::new(),
            replayed_ms: 0,
            error: None,
            cells,
            rules,
            summary,
        }
    }

    /// Runs to the end. A run that cannot begin ends the campaign, and its error is returned too.
    pub fn run(
        mut self,
        folder: &Path,
        interrupt: &Interrupt,
        on_progress: &mut dyn FnMut(Progress<'_>),
    ) -> (Summary, Option<CampaignError>) {
        let mut runner = Runner::new(folder, self.summary.jobs, interrupt);
        loop {
            while runner.has_room()
                && let Some(job) = self.next_job()
            {
                let plan = job.plan.clone();
                runner.start(job, plan);
            }
            let ended =
                runner.wait(&mut |plan, notice| on_progress(Progress::Notice(plan, notice)));
            let Some((job, run)) = ended else {
                return self.finish(interrupt.asked());
            };
            if let Err(error) = run.and_then(|run| self.record(&job, run, on_progress)) {
                self.summary.elapsed_ms = self.elapsed_ms();
                self.abort(job.cell, job.plan.seed, error.into());
            }
        }
    }

    fn elapsed_ms(&self) -> u64 {
        self.earlier_ms + ms(self.start.elapsed())
    }

    /// Returns the next run or replay, or `None` if none is due now.
    pub fn next_job(&mut self) -> Option<Job> {
        let is_last = |run: &RunSummary| run.verdict == Verdict::Invalid || run.is_refused;
        if self.error.is_some() || self.rules.fail_fast && self.summary.runs.iter().any(is_last) {
            return None;
        }
        let left_ms = self.rules.time_ms.saturating_sub(self.elapsed_ms());
        let may_replay = self.replayed_ms < self.rules.time_ms * self.summary.jobs / REPLAY_SHARE;
        self.replays
            .retain(|job| may_replay && needed_ms(&job.plan) <= left_ms);
        self.replays.pop_front().or_else(|| self.next_run(left_ms))
    }

    fn next_run(&mut self, left_ms: u64) -> Option<Job> {
        loop {
            let turn = self.sequence.next(&mut self.cells, left_ms)?;
            if self.summary.shard.is_none_or(|it| it.owns(turn.number))
                && !self.finished.contains(&turn.number)
            {
                let plan = turn
                    .plan
                    .map_err(|error| self.abort(turn.cell, turn.seed, error.into()))
                    .ok()?;
                return Some(Job {
                    number: turn.number,
                    cell: turn.cell,
                    plan: plan.into(),
                    replay_of: None,
                });
            }
        }
    }

    /// Adds a run to the summary, and learns from it.
    pub fn record(
        &mut self,
        job: &Job,
        mut finished: Finished,
        on_progress: &mut dyn FnMut(Progress<'_>),
    ) -> Result<(), StoreError> {
        self.summary.elapsed_ms = self.elapsed_ms();
        let run = &mut finished.summary;
        if let Some(signature) = &job.replay_of {
            self.replayed_ms += run.elapsed_ms;
            if let Some(failure) = self
                .summary
                .failure_mut(signature)
                .filter(|_| !run.interrupted)
            {
                failure.replays.add(run.verdict == Verdict::Invalid);
            }
            on_progress(Progress::Replayed(&self.summary));
            return finished.close(false).map(drop);
        }
        let cell = &mut self.cells[job.cell];
        (run.number, run.cell) = (job.number, cell.summary.name.clone());
        run.load_percent = finished.load_percent;
        run.excuse(&self.summary.exercised(&run.cell));
        if let Some(experiments) = &mut cell.experiments {
            experiments.learn(run);
            experiments.measure(&finished.outcome, finished.start_ms);
            run.excuse_optional(&finished.outcome.plan);
        }
        let is_evidence = self.rules.keep_all || !run.is_valid();
        let run = finished.close(is_evidence)?;
        if run
            .signature
            .as_ref()
            .is_some_and(|it| self.summary.failure_mut(it).is_none())
        {
            let replay = Job {
                replay_of: run.signature.clone(),
                ..job.clone()
            };
            self.replays
                .extend(vec![replay; self.rules.replays as usize]);
        }
        self.summary.add(run);
        on_progress(Progress::Ran(&mut self.summary));
        Ok(())
    }

    fn abort(&mut self, cell: usize, seed: u64, error: CampaignError) {
        let cell = &self.cells[cell];
        self.summary
            .problems
            .push(format!("the campaign stopped early: {error}"));
        let run = RunSummary {
            seed,
            cell: cell.summary.name.clone(),
            failure: Some(error.to_string()),
            ..RunSummary::of_plan(&cell.plan)
        };
        self.summary.add(run);
        self.error.get_or_insert(error);
    }

    /// Completes the summary. A campaign that was stopped can be resumed.
    pub fn finish(mut self, is_stopped: bool) -> (Summary, Option<CampaignError>) {
        let summary = &mut self.summary;
        summary.unfinished = is_stopped;
        for (at, cell) in self.cells.iter().enumerate() {
            let (name, is_out_of_time) = (&cell.summary.name, self.sequence.is_closed(at));
            let untried = match &cell.experiments {
                Some(experiments) => {
                    for remark in experiments.remarks() {
                        summary.remarks.push(summary.about(name, remark));
                    }
                    experiments.untried(is_out_of_time)
                }
                None => {
                    let runs = summary.runs.iter().filter(|run| run.cell == *name);
                    Untried::of_fixed(&cell.plan, runs, is_out_of_time)
                }
            };
            summary.untried.insert(name.clone(), untried);
        }
        if summary.runs.is_empty() && !summary.unfinished {
            let time_ms = self.rules.time_ms;
            summary.problems.push(format!(
                "no run was made: none fits into {time_ms} ms (hint: --run-time, --time)"
            ));
        }
        summary.conclude();
        (self.summary, self.error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::search::campaign::report::{render, write};

    #[test]
    fn an_unwritable_store_still_gives_a_summary_and_junit() {
        let [file, junit] = [(); 2].map(|()| tempfile::NamedTempFile::new().unwrap());
        let rules = Rules {
            time_ms: 600_000,
            ..Rules::default()
        };
        let campaign = Campaign::of_cell(Cell::new(Plan::default(), None), 5, rules);
        let (summary, error) = campaign.run(file.path(), &Interrupt::default(), &mut |_| {});
        assert!(error.is_some() && render(&summary).contains("1 of 5 runs"));
        assert_eq!(write(&summary, file.path(), junit.path()).len(), 2);
        assert!(
            std::fs::read_to_string(junit)
                .unwrap()
                .contains("failed to create")
        );
    }
}
