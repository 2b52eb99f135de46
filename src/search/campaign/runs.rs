//! A campaign under way: which run comes next, and what its result adds to the summary.

mod background;
mod counting;
mod retests;
mod studies;
mod turns;
mod unasked;

use std::collections::{BTreeSet, VecDeque};
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant};

use checkers::Verdict;

use super::budget::{Budget, Overheads, one_run_needs, still_fits};
use super::planner::{Lessons, Purpose};
use super::pool::Pool;
use super::sequence::Sequence;
use super::shortfall::THIN_PERCENT;
use super::{CampaignError, Cell, Doubt, Omission, Summary};
use crate::interrupt::Interrupt;
use crate::notice::Notice;
use crate::plan::format::{Counters, Plan};
use crate::plan::images::Booted;
use crate::run::code_coverage;
use crate::search::rate::Rate;
use crate::search::run_summary::RunSummary;
use crate::search::runner::{Finished, Runner};
use crate::search::shrink::plan_file;
use crate::store::code_coverage::Gap;
use crate::store::{LEAK, StoreError};
use crate::units::ms;
use background::Background;
use counting::Uncounted;
pub(crate) use counting::is_suspect;

/// Replays may take one part in this many of the time.
const REPLAY_SHARE: u64 = 4;
/// After this many first runs without a single operation, no other seed is expected to do better.
const FAILED_STARTS_MAX: usize = 4;
/// How often the clock and the machine's room are looked at.
const TICK: Duration = Duration::from_millis(100);

/// When a campaign stops, and what it keeps.
#[derive(Debug, Default)]
pub(crate) struct Rules {
    pub time_ms: u64,
    pub fail_fast: bool,
    pub keep_all: bool,
    /// How often the first run of a new failure is replayed.
    pub replays: u64,
    /// Whether the machine's load says how many runs go side by side, and not the summary.
    pub is_paced: bool,
}

/// What a campaign reports as it goes.
pub(crate) enum Progress<'a> {
    Notice(&'a Plan, &'a Notice),
    /// A run was added to the summary.
    Ran(&'a mut Summary),
    /// Experiments on a problem begin.
    Studying(&'a str),
    /// The summary has changed otherwise: the campaign begins, or a replay or an experiment was counted.
    Changed(&'a Summary),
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
    overheads: Overheads,
    /// The runs that come before all others, and have no number.
    urgent: Vec<Job>,
    replays: VecDeque<Job>,
    /// The time of the replays, with the planned length of those under way.
    replayed_ms: u64,
    /// How many runs there were when the omissions were last chosen.
    reviewed_runs: usize,
    /// Whether a run that was due was left out or stopped for lack of time.
    is_late: bool,
    /// Whether the search has made all its runs.
    has_searched: bool,
    /// Whether the campaign has stopped its runs, and not the user.
    is_ending: bool,
    /// The runs that were stopped before they had a verdict.
    abandoned: Vec<RunSummary>,
    error: Option<CampaignError>,
}

/// A run or a replay that is due.
#[derive(Clone, Default)]
pub(crate) struct Job {
    pub plan: Arc<Plan>,
    number: u64,
    cell: usize,
    purpose: Purpose,
    omissions: BTreeSet<Omission>,
}

impl Job {
    fn is_replay(&self) -> bool {
        matches!(self.purpose, Purpose::Replay(_))
    }

    /// Returns whether a verdict waits for it, so that it is made even after the campaign's time.
    fn is_control(&self) -> bool {
        matches!(self.purpose, Purpose::DiskControl { .. })
    }
}

impl Campaign {
    /// Prepares a new campaign of one cell, with the seed of its plan.
    pub(crate) fn of_cell(cell: Cell, runs_max: u64, rules: Rules) -> Self {
        let summary = Summary::new(cell.plan.seed, runs_max, vec![cell.summary.clone()]);
        Campaign::new(vec![cell], rules, summary)
    }

    /// Prepares to make the runs that `summary` lacks.
    pub(crate) fn new(mut cells: Vec<Cell>, rules: Rules, mut summary: Summary) -> Self {
        let runs_per_cell = summary.runs_asked / cells.len().max(1) as u64;
        let (left_ms, mut urgent) = (rules.time_ms.saturating_sub(summary.elapsed_ms), Vec::new());
        for (place, cell) in cells.iter_mut().enumerate() {
            let name = &cell.summary.name;
            let earlier = summary.runs.iter().filter(|run| run.cell == *name);
            if let Some(planner) = &mut cell.planner {
                // It has no number, since every shard must make its own.
                urgent.extend(planner.open(runs_per_cell, left_ms).map(|plan| Job {
                    plan: plan.into(),
                    cell: place,
                    purpose: Purpose::TextTrial,
                    ..Job::default()
                }));
                earlier.clone().for_each(|run| planner.learn(run, None));
                let inside = summary.inside.get(name).into_iter();
                inside.for_each(|inside| planner.lessons.inside.add(inside));
            }
            urgent.extend(earlier.flat_map(|run| unasked::missing_controls(run, place)));
            cell.describe(&mut summary);
        }
        summary.budget = Some(Budget {
            time_ms: rules.time_ms,
            is_out_of_time: false,
        });
        summary.conclude();
        Campaign {
            sequence: Sequence::new(summary.seed, summary.runs_asked),
            finished: summary.runs.iter().map(|run| run.number).collect(),
            earlier_ms: summary.elapsed_ms,
            start: Instant::now(),
            urgent,
            replays: VecDeque::new(),
            overheads: Overheads::default(),
            replayed_ms: 0,
            reviewed_runs: 0,
            is_late: false,
            has_searched: false,
            is_ending: false,
            abandoned: Vec::new(),
            error: None,
            cells,
            rules,
            summary,
        }
    }

    /// Runs to the end. A run that cannot begin ends the campaign, and its error is returned too.
    pub(crate) fn run(
        mut self,
        folder: &Path,
        interrupt: &Interrupt,
        on_progress: &mut dyn FnMut(Progress<'_>),
    ) -> (Summary, Option<CampaignError>) {
        on_progress(Progress::Changed(&self.summary));
        for cell in &mut self.cells {
            cell.scope.survey(&cell.plan, interrupt);
            cell.describe(&mut self.summary);
        }
        self.summary.conclude();
        on_progress(Progress::Changed(&self.summary));
        let mut runner = match self.rules.is_paced {
            true => Runner::paced(folder, interrupt),
            false => Runner::new(folder, self.summary.jobs, interrupt),
        };
        let mut pool = Pool::of_campaign(folder);
        runner.counters = Counters::Pooled(pool.folder.clone());
        let (mut background, mut waiting) = (Background::new(self.due_retests()), None);
        loop {
            background.tend(&mut self, &runner, on_progress);
            // An earlier problem that is still there would make the search needless.
            if !(self.rules.fail_fast && background.is_retesting()) {
                waiting = self.fill(&mut runner, waiting);
                // A study may have waited for this, so it gets one more turn.
                if runner.is_idle() && !std::mem::replace(&mut self.has_searched, true) {
                    continue;
                }
            }
            if runner.is_idle() && background.is_idle() {
                pool.finish(&mut self.summary.code_coverage);
                return self.finish(interrupt.asked());
            }
            if pool.tend(&mut self.summary.code_coverage) {
                on_progress(Progress::Changed(&self.summary));
            }
            // The length of scenarios depends on the cluster, so they may outlast the time.
            self.is_ending |= !interrupt.asked() && (self.has_failed_fast() || self.is_due());
            if self.is_ending {
                self.is_late |= !self.has_failed_fast() && self.sequence.has_more();
                // Only the whole of such a scenario keeps the damage within what Raft survives.
                let damages = |plan: &Plan| plan.scenes().iter().any(|it| it.scenario.is_last());
                runner.stop(|job @ Job { plan, .. }| {
                    !damages(plan)
                        && (!job.is_control() || self.has_failed_fast())
                        && (self.has_failed_fast()
                            || !plan.scenes().is_empty()
                            || plan.images.is_some())
                });
            }
            let watch = &mut |plan: &Plan, notice: &Notice| {
                on_progress(Progress::Notice(plan, notice));
            };
            let Some((job, run)) = runner.wait_for(TICK, watch) else {
                continue;
            };
            if let Err(error) = run.and_then(|run| self.record(&job, run, on_progress)) {
                self.summary.elapsed_ms = self.elapsed_ms();
                self.abort(job.cell, job.plan.seed, error.into());
            }
        }
    }

    /// Starts runs in their order while there is room. Returns the one that must wait for more.
    fn fill(&mut self, runner: &mut Runner<Job>, mut waiting: Option<Job>) -> Option<Job> {
        while runner.has_room()
            && self.error.is_none()
            && !self.has_failed_fast()
            && (!self.is_ending || self.urgent.iter().chain(&waiting).any(Job::is_control))
        {
            let job = match waiting.take() {
                Some(job)
                    if job.is_control()
                        || still_fits(&job.plan, self.playable_ms()) && !self.is_ending =>
                {
                    job
                }
                late => {
                    self.is_late |= late.is_some_and(|job| !job.is_replay());
                    self.next_job()?
                }
            };
            if !runner.try_start(&job.plan, || (job.clone(), self.with_lessons(&job))) {
                return Some(job);
            }
            self.summary.jobs = self.summary.jobs.max(runner.under_way());
        }
        None
    }

    /// Tells a run how long starts take, and what has been booted by now. It may have waited for
    /// another run's images.
    fn with_lessons(&self, job: &Job) -> Arc<Plan> {
        let (mut plan, cell) = (job.plan.clone(), &self.cells[job.cell].summary.name);
        if let Some(limit_ms) = self.overheads.grown_start_limit_ms() {
            Arc::make_mut(&mut plan).system.grown_start_limit_ms = Some(limit_ms);
        }
        if plan.images.is_some()
            && !job.is_replay()
            && let Plan {
                images: Some(images),
                check,
                ..
            } = Arc::make_mut(&mut plan)
        {
            let runs = self.summary.runs.iter().filter(|run| run.cell == *cell);
            images.earlier = Booted::of_all(runs.flat_map(|run| &run.images));
            images.keeps_going = !self.rules.fail_fast;
            // A stale read must not cut the tour short.
            check.keep_going |= images.keeps_going;
        }
        plan
    }

    fn elapsed_ms(&self) -> u64 {
        self.earlier_ms + ms(self.start.elapsed())
    }

    fn left_ms(&self) -> u64 {
        self.rules.time_ms.saturating_sub(self.elapsed_ms())
    }

    fn playable_ms(&self) -> u64 {
        self.overheads.playable_ms(self.left_ms())
    }

    /// Returns whether the runs under way must begin to end.
    fn is_due(&self) -> bool {
        self.left_ms() <= self.overheads.end_ms()
    }

    fn has_failed_fast(&self) -> bool {
        // A failure on strict disks waits for its controls.
        let is_last = |run: &RunSummary| {
            run.fails_campaign() && run.passes_on_ext4.is_none() || run.is_refused
        };
        self.rules.fail_fast && self.summary.runs.iter().any(is_last)
    }

    /// Returns the next run or replay, or `None` if none is due now.
    pub(crate) fn next_job(&mut self) -> Option<Job> {
        if self.error.is_some() || self.has_failed_fast() {
            return None;
        }
        if let Some(trial) = self.urgent.pop() {
            return Some(trial);
        }
        let playable_ms = self.playable_ms();
        let may_replay = self.replayed_ms < self.rules.time_ms * self.summary.jobs / REPLAY_SHARE;
        self.replays
            .retain(|job| may_replay && job.plan.duration_ms <= playable_ms);
        // Replays keep to their share at every moment, unless the search has no run to make.
        let searched_ms: u64 = self.summary.runs.iter().map(|run| run.elapsed_ms).sum();
        let is_turn = (REPLAY_SHARE - 1) * self.replayed_ms <= searched_ms;
        if (!is_turn || self.replays.is_empty())
            && let Some(run) = self.next_run(playable_ms)
        {
            return Some(run);
        }
        let replay = self.replays.pop_front()?;
        self.replayed_ms += replay.plan.duration_ms;
        Some(replay)
    }

    fn next_run(&mut self, left_ms: u64) -> Option<Job> {
        self.review_omissions();
        loop {
            let turn = self.sequence.next(&mut self.cells, left_ms)?;
            if self.summary.shard.is_none_or(|it| it.owns(turn.number))
                && !self.finished.contains(&turn.number)
            {
                let drawn = turn
                    .drawn
                    .map_err(|error| self.abort(turn.cell, turn.seed, error.into()))
                    .ok()?;
                if drawn.purpose == Purpose::Measuring {
                    self.cells[turn.cell].expect_measurement();
                }
                return Some(Job {
                    number: turn.number,
                    cell: turn.cell,
                    plan: drawn.plan.into(),
                    purpose: drawn.purpose,
                    omissions: drawn.omissions,
                });
            }
        }
    }

    /// Finds the ways around frequent problems. That reads all runs, so a long campaign does it only
    /// when they have grown by a hundredth.
    fn review_omissions(&mut self) {
        let runs = self.summary.runs.len();
        if runs < self.reviewed_runs + self.reviewed_runs / 100 {
            return;
        }
        self.reviewed_runs = runs;
        for cell in &mut self.cells {
            if let Some(planner) = &mut cell.planner {
                let due = Omission::due(&self.summary, &cell.summary.name);
                planner.omissions = due
                    .map(|(_, omission, percent)| (omission, percent))
                    .collect();
            }
        }
    }

    /// Adds a run to the summary, and learns from it.
    pub(crate) fn record(
        &mut self,
        job: &Job,
        mut finished: Finished,
        on_progress: &mut dyn FnMut(Progress<'_>),
    ) -> Result<(), StoreError> {
        self.summary.elapsed_ms = self.elapsed_ms();
        if finished.outcome.failure.is_none() && finished.summary.verdict != Verdict::Invalid {
            self.overheads.learn(finished.start_ms, finished.end_ms);
        }
        if let Purpose::Replay(signature) = &job.purpose {
            let run = &finished.summary;
            self.replayed_ms = self.replayed_ms + run.elapsed_ms - job.plan.duration_ms;
            let example = self.summary.runs.iter_mut().find(|it| it.has(signature));
            if let Some(example) = example.filter(|_| !run.interrupted) {
                example.replays.add(run.verdict == Verdict::Invalid);
                self.summary.conclude();
            }
            on_progress(Progress::Changed(&self.summary));
        } else if let Some(recorded) = finished.others.pop() {
            self.record(job, recorded, on_progress)?;
            let others = std::mem::take(&mut finished.others);
            return [finished]
                .into_iter()
                .chain(others)
                .try_for_each(|mut image| {
                    // The recorded run has the number and the time.
                    image.summary.elapsed_ms = 0;
                    let plan = image.outcome.plan.clone().into();
                    self.record(
                        &Job {
                            plan,
                            number: 0,
                            ..job.clone()
                        },
                        image,
                        on_progress,
                    )
                });
        }
        if code_coverage::is_unpooled(finished.outcome.folder.path()) {
            self.summary.code_coverage.note(Gap::Lost);
        }
        let cell = &mut self.cells[job.cell];
        if job.purpose == Purpose::Measuring {
            cell.measure(&finished);
        }
        if let Some((planner, why)) = cell.planner.as_mut().zip(finished.why_own_preload.take()) {
            planner.lessons.preload.obstacle = Some(why);
        }
        let run = &mut finished.summary;
        (run.number, run.cell) = (job.number, cell.summary.name.clone());
        (run.load_percent, run.omissions) = (finished.load_percent, job.omissions.clone());
        if self.summary.has_valid_run(&run.cell) {
            run.excuse_overlap();
        }
        run.excuse(&self.summary.exercised(&run.cell));
        if cell.planner.is_some() {
            run.excuse_optional(&finished.outcome.plan);
        }
        self.learn_unasked(job, run, &finished.outcome);
        let has_leaked = finished.outcome.folder.path().join(LEAK).exists();
        let has_avoidable_leak = (self.cells[job.cell].planner.as_mut())
            .is_some_and(|planner| planner.learn_leak(run, &job.plan, has_leaked));
        let uncounted = self.why_uncounted(job, run, has_avoidable_leak);
        // A resumed campaign repeats only the runs that the user stopped.
        run.interrupted &= !self.is_ending;
        if let Some(why) = uncounted {
            return self.leave_out(job, finished, why);
        }
        let cell = &mut self.cells[job.cell];
        let earlier = self
            .summary
            .runs
            .iter()
            .filter(|other| other.cell == run.cell);
        run.is_refused |= earlier.clone().count() + 1 >= FAILED_STARTS_MAX
            && earlier.chain([&*run]).all(RunSummary::has_failed_to_start);
        if let Some(planner) = &mut cell.planner {
            planner.learn(
                run,
                (job.purpose != Purpose::Measuring).then_some(&job.plan),
            );
            let history = finished.outcome.judged.as_ref().map(|(history, _)| history);
            let has_read_large = &mut planner.lessons.has_read_large;
            *has_read_large = Lessons::has_read_back(history).max(*has_read_large);
            if let Some(why) = planner.space.refusal(run) {
                (run.failure, run.is_refused) = (Some(why), true);
                run.verdict = run.verdict.max(Verdict::Unknown);
            }
        }
        let is_evidence =
            self.rules.keep_all || !run.is_valid() || run.has_new_report(&self.summary.runs);
        if is_evidence && code_coverage::read_run(finished.outcome.folder.path()) {
            let unwritten = crate::report::write(&finished.outcome);
            finished.outcome.complaints.extend(unwritten);
        }
        let mut run = finished.close(is_evidence)?;
        if let Some(signature) = &run.signature
            && !self.summary.failures.iter().any(|it| it.signature == *signature)
            && run.passes_on_ext4.is_none()
            // Only here would a later run of its plan say more.
            && run.doubt.is_none_or(|doubt| doubt == Doubt::Unconfirmed)
        {
            let replay = Job {
                purpose: Purpose::Replay(signature.clone()),
                number: 0,
                ..job.clone()
            };
            self.replays
                .extend(vec![replay; self.rules.replays as usize]);
            // The time may not suffice for a minimal plan.
            run.plan = (self.summary.explain_percent > 0).then(|| {
                let once = Rate { failed: 1, runs: 1 };
                plan_file(&job.plan, run.fingerprint().as_ref(), once, "not shrunk")
            });
        }
        // Its other runs would be refused too, or would pass without what was asked for.
        if run.is_refused && self.sequence.refuse(job.cell) {
            let problem = self.summary.about(&run.cell, run.why());
            if !self.summary.problems.contains(&problem) {
                self.summary.problems.push(problem);
            }
        }
        self.cells[job.cell].describe(&mut self.summary);
        self.summary.add(run);
        on_progress(Progress::Ran(&mut self.summary));
        Ok(())
    }

    /// Closes a run that does not count.
    fn leave_out(
        &mut self,
        job: &Job,
        mut finished: Finished,
        why: Uncounted,
    ) -> Result<(), StoreError> {
        let run = &mut finished.summary;
        match why {
            Uncounted::Answered => finished.close(false).map(drop),
            Uncounted::Abandoned => {
                let needed_ms = self.overheads.whole_ms(job.plan.duration_ms);
                run.reason = Some(format!(
                    "the campaign's time ended before any run had a verdict; {}",
                    one_run_needs(needed_ms)
                ));
                self.is_late |= !self.has_failed_fast();
                // It may turn out to be the only one.
                let is_evidence = self.rules.keep_all || self.summary.runs.is_empty();
                self.abandoned.push(finished.close(is_evidence)?);
                Ok(())
            }
            Uncounted::Spare(what) => {
                let remark = format!("not counted: {what}, since {}", run.why());
                let remark = self.summary.about(&run.cell, &remark);
                if !self.summary.remarks.contains(&remark) {
                    self.summary.remarks.push(remark);
                }
                let is_evidence = self.rules.keep_all || run.doubt.is_some();
                finished.close(is_evidence).map(drop)
            }
        }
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
    pub(crate) fn finish(mut self, is_stopped: bool) -> (Summary, Option<CampaignError>) {
        let summary = &mut self.summary;
        summary.unfinished = is_stopped;
        if summary.runs.is_empty() && !self.abandoned.is_empty() {
            summary.add(self.abandoned.remove(0));
        }
        summary.abandoned += self.abandoned.len() as u64;
        for (at, cell) in self.cells.iter_mut().enumerate() {
            cell.describe(summary);
            let is_out_of_time = self.is_late || self.sequence.is_closed(at);
            if let Some(budget) = &mut summary.budget {
                budget.is_out_of_time |= is_out_of_time;
            }
            // A count of runs or a choice of scenarios asks for no more faults than they have.
            let is_free = !(cell.planner.iter()).any(|it| it.space.has_named_scenarios());
            let untried = summary
                .untried
                .entry(cell.summary.name.clone())
                .or_default();
            untried.allowed_percent = (is_out_of_time && is_free).then_some(THIN_PERCENT);
        }
        if summary.runs.is_empty() && !summary.unfinished {
            let time_ms = self.rules.time_ms;
            let lengths_ms = self.cells.iter().map(|cell| cell.plan.duration_ms);
            let needed_ms = self
                .overheads
                .whole_ms(lengths_ms.min().unwrap_or_default());
            summary.problems.push(format!(
                "no run was made: none fits into {time_ms} ms; {}",
                one_run_needs(needed_ms)
            ));
        }
        summary.conclude();
        (self.summary, self.error)
    }
}

#[cfg(test)]
mod tests;
