//! Makes the runs of a campaign, side by side where that is allowed.

use std::collections::{BTreeSet, VecDeque};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::Path;
use std::sync::mpsc::{self, Sender};
use std::thread;
use std::time::Instant;

use checkers::Verdict;

use super::sequence::{Sequence, needed_ms};
use super::{CampaignError, Cell, RunSummary, Summary, Untried};
use crate::interrupt::Interrupt;
use crate::judge::outcome::Outcome;
use crate::notice::Notice;
use crate::plan::Plan;
use crate::search::load::Ticks;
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

/// What a runner reports as it goes.
pub(crate) enum Progress<'a> {
    Notice(&'a Plan, &'a Notice),
    /// A run was added to the summary.
    Ran(&'a mut Summary),
    /// A replay was counted in the summary.
    Replayed(&'a Summary),
}

/// A campaign under way.
pub(crate) struct Runner<'a> {
    cells: Vec<Cell>,
    rules: Rules,
    folder: &'a Path,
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

#[derive(Clone)]
struct Job {
    number: u64,
    cell: usize,
    plan: std::sync::Arc<Plan>,
    replay_of: Option<Signature>,
}

/// A finished run.
struct FinishedRun {
    outcome: Outcome,
    run: RunSummary,
    /// The cluster's start-up time.
    start_ms: u64,
}

enum Message {
    Notice(Job, Notice),
    Ended(Job, Box<thread::Result<Result<FinishedRun, StoreError>>>),
}

impl<'a> Runner<'a> {
    /// Prepares to make the runs that `summary` lacks.
    pub fn new(mut cells: Vec<Cell>, rules: Rules, folder: &'a Path, summary: Summary) -> Self {
        for cell in &mut cells {
            for run in summary
                .runs
                .iter()
                .filter(|run| run.cell == cell.summary.name)
            {
                cell.experiments.iter_mut().for_each(|it| it.learn(run));
            }
        }
        Runner {
            sequence: Sequence::new(summary.seed, summary.runs_asked),
            finished: summary.runs.iter().map(|run| run.number).collect(),
            earlier_ms: summary.elapsed_ms,
            start: Instant::now(),
            replays: VecDeque::new(),
            replayed_ms: 0,
            error: None,
            cells,
            rules,
            folder,
            summary,
        }
    }

    /// Runs to the end. A run that cannot begin ends the campaign, and its error is returned too.
    pub fn run(
        mut self,
        interrupt: &Interrupt,
        on_progress: &mut dyn FnMut(Progress<'_>),
    ) -> (Summary, Option<CampaignError>) {
        let (sender, messages) = mpsc::channel();
        let (folder, mut active) = (self.folder, 0);
        thread::scope(|scope| {
            loop {
                while active < self.summary.jobs
                    && !interrupt.asked()
                    && let Some(job) = self.next_job()
                {
                    let sender = &sender;
                    scope.spawn(move || {
                        let finished = catch_unwind(AssertUnwindSafe(|| {
                            execute(&job, folder, interrupt, sender)
                        }));
                        let _ = sender.send(Message::Ended(job, Box::new(finished)));
                    });
                    active += 1;
                }
                match (active > 0).then(|| messages.recv().ok()).flatten() {
                    None => return,
                    Some(Message::Notice(job, notice)) => {
                        on_progress(Progress::Notice(&job.plan, &notice))
                    }
                    Some(Message::Ended(job, finished)) => {
                        active -= 1;
                        self.summary.elapsed_ms = self.elapsed_ms();
                        let finished = finished.unwrap_or_else(|panic| resume_unwind(panic));
                        if let Err(error) =
                            finished.and_then(|finished| self.record(&job, finished, on_progress))
                        {
                            self.abort(job.cell, job.plan.seed, error.into());
                        }
                    }
                }
            }
        });
        self.finish(interrupt)
    }

    fn elapsed_ms(&self) -> u64 {
        self.earlier_ms + ms(self.start.elapsed())
    }

    fn next_job(&mut self) -> Option<Job> {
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

    fn record(
        &mut self,
        job: &Job,
        finished: FinishedRun,
        on_progress: &mut dyn FnMut(Progress<'_>),
    ) -> Result<(), StoreError> {
        let FinishedRun {
            outcome,
            mut run,
            start_ms,
        } = finished;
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
            return outcome.folder.remove();
        }
        let cell = &mut self.cells[job.cell];
        (run.number, run.cell) = (job.number, cell.summary.name.clone());
        run.excuse(&self.summary.exercised(&run.cell));
        if let Some(experiments) = &mut cell.experiments {
            experiments.learn(&run);
            experiments.measure(&outcome, start_ms);
            run.excuse_optional(&outcome.plan);
        }
        match self.rules.keep_all || run.verdict != Verdict::Valid {
            true => run.folder = Some(outcome.folder.path().to_owned()),
            false => outcome.folder.remove()?,
        }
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

    fn finish(mut self, interrupt: &Interrupt) -> (Summary, Option<CampaignError>) {
        let summary = &mut self.summary;
        summary.unfinished = interrupt.asked();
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

fn execute(
    job: &Job,
    folder: &Path,
    interrupt: &Interrupt,
    sender: &Sender<Message>,
) -> Result<FinishedRun, StoreError> {
    let (begun, ticks, mut start_ms) = (Instant::now(), Ticks::now(), 0);
    let outcome = crate::run::run(&job.plan, folder, interrupt, &mut |notice| {
        if let Notice::Ready { after_ms } = notice {
            start_ms = *after_ms;
        }
        let _ = sender.send(Message::Notice(job.clone(), notice.clone()));
    })?;
    let mut run = RunSummary::new(&outcome, ms(begun.elapsed()));
    run.load_percent = ticks.and_then(Ticks::busy_percent);
    Ok(FinishedRun {
        outcome,
        run,
        start_ms,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::search::campaign::{render, write};

    #[test]
    fn an_unwritable_store_still_gives_a_summary_and_junit() {
        let [file, junit] = [(); 2].map(|()| tempfile::NamedTempFile::new().unwrap());
        let rules = Rules {
            time_ms: 600_000,
            ..Rules::default()
        };
        let runner = Runner::new(
            vec![Cell::new(Plan::default(), None)],
            rules,
            file.path(),
            Summary::new(1, 5, Vec::new()),
        );
        let (summary, error) = runner.run(&Interrupt::default(), &mut |_| {});
        assert!(error.is_some() && render(&summary).contains("1 of 5 runs"));
        assert_eq!(write(&summary, file.path(), junit.path()).len(), 2);
        assert!(
            std::fs::read_to_string(junit)
                .unwrap()
                .contains("failed to create")
        );
    }
}
