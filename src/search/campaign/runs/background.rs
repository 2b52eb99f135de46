//! The retests and studies that go on beside a campaign's search, each on a thread of its own.
//!
//! They often need one run's result to choose the next, and would leave the machine idle on their own.

use std::collections::VecDeque;
use std::panic::resume_unwind;
use std::thread::{self, JoinHandle};

use super::retests::{DueRetest, Retested};
use super::studies::DueStudy;
use super::{Campaign, Job, Progress};
use crate::search::run_summary::Study;
use crate::search::runner::Runner;

/// The share of the time that the plans of known problems may take, and those of the fixed ones among them.
const RETEST_PERCENT: u64 = 50;
const FIXED_PERCENT: u64 = 10;

#[derive(Default)]
pub(super) struct Background {
    queue: VecDeque<DueRetest>,
    retests: Vec<(DueRetest, JoinHandle<Retested>)>,
    /// The time that the ended retests took, and those of fixed problems among them.
    retested_ms: u64,
    fixed_ms: u64,
    studies: Vec<(DueStudy, JoinHandle<Study>)>,
}

impl Background {
    pub fn new(retests: Vec<DueRetest>) -> Self {
        Background {
            queue: retests.into(),
            ..Background::default()
        }
    }

    pub fn is_retesting(&self) -> bool {
        !self.queue.is_empty() || !self.retests.is_empty()
    }

    pub fn is_idle(&self) -> bool {
        !self.is_retesting() && self.studies.is_empty()
    }

    /// Counts the work that has ended, and begins the next if the work under way leaves room for it.
    pub fn tend(
        &mut self,
        campaign: &mut Campaign,
        runner: &Runner<Job>,
        on_progress: &mut dyn FnMut(Progress<'_>),
    ) {
        for (due, retested) in ended(&mut self.retests) {
            self.retested_ms += retested.elapsed_ms;
            self.fixed_ms += if due.is_fixed { retested.elapsed_ms } else { 0 };
            campaign.summary.inherited[due.problem] = retested.inherited;
            for run in retested.invalid_runs {
                campaign.summary.add(run);
                on_progress(Progress::Ran(&mut campaign.summary));
            }
            campaign.note_study(on_progress);
        }
        for (due, study) in ended(&mut self.studies) {
            let run = &mut campaign.summary.runs[due.run];
            run.reserved_ms = None;
            // A resumed campaign tries again.
            run.study = (!runner.is_stopped() || study.was_resumed).then_some(study);
            campaign.note_study(on_progress);
        }
        if runner.is_stopped() || campaign.has_failed_fast() {
            self.queue.clear();
        }
        if !runner.has_room() || runner.has_waiting_sibling() {
            return;
        }
        if let Some((due, time_ms)) = self.next_retest(campaign) {
            let work = campaign.retest(&due, time_ms, runner, on_progress);
            self.retests.push((due, thread::spawn(work)));
        } else if let Some(due) = campaign.due_study(self.is_retesting()) {
            let work = campaign.study(due, runner, on_progress);
            self.studies.push((due, thread::spawn(work)));
        }
    }

    /// Returns the retest that may begin now, and its time.
    fn next_retest(&mut self, campaign: &Campaign) -> Option<(DueRetest, u64)> {
        let next = self.queue.front()?;
        // A plan may pass over only those problems that the retests before it have found again.
        let needs_results = campaign.rules.fail_fast || !next.plan.check.set_aside.is_empty();
        if needs_results && !self.retests.is_empty() {
            return None;
        }
        let left_ms = |percent: u64, spent_ms: u64| {
            (campaign.rules.time_ms / 100 * percent).saturating_sub(spent_ms)
        };
        let all_ms = left_ms(RETEST_PERCENT, self.retested_ms);
        let unfinished = self
            .queue
            .iter()
            .chain(self.retests.iter().map(|(due, _)| due));
        let time_ms = match next.is_fixed {
            true => left_ms(FIXED_PERCENT, self.fixed_ms).min(all_ms),
            false => all_ms / unfinished.filter(|due| !due.is_fixed).count() as u64,
        };
        Some((self.queue.pop_front()?, time_ms))
    }
}

fn ended<D, R>(under_way: &mut Vec<(D, JoinHandle<R>)>) -> impl Iterator<Item = (D, R)> {
    under_way
        .extract_if(.., |(_, thread)| thread.is_finished())
        .map(|(due, thread)| {
            (
                due,
                thread.join().unwrap_or_else(|panic| resume_unwind(panic)),
            )
        })
}
