//! The retests and studies that go on beside a campaign's search, each on a thread of its own.
//!
//! They often need one run's result to choose the next, and would leave the machine idle on their own.
//! They and the search together make only as many runs at a time as the machine or `--jobs` allows.
//! A study is charged only for its part: a minute in which it has three of four runs counts as 45 s.
//! The study of a problem that looks like an earlier one waits for the first runs of that one's plan.

use std::panic::resume_unwind;
use std::thread::{self, JoinHandle};

use super::retests::{DueRetest, Retested};
use super::studies::DueStudy;
use super::turns::Turn;
use super::{Campaign, Job, Progress};
use crate::search::run_summary::Study;
use crate::search::runner::Runner;

/// The share of the time that the plans of known problems may take, and the minor turns among them.
const RETEST_PERCENT: u64 = 50;
const MINOR_PERCENT: u64 = 10;

#[derive(Default)]
pub(super) struct Background {
    queue: Vec<DueRetest>,
    retests: Vec<(DueRetest, JoinHandle<Retested>)>,
    /// The time that the ended retests took, and the minor ones among them.
    retested_ms: u64,
    minor_ms: u64,
    studies: Vec<(DueStudy, JoinHandle<Study>)>,
}

impl Background {
    pub(crate) fn new(retests: Vec<DueRetest>) -> Self {
        Background {
            queue: retests,
            ..Background::default()
        }
    }

    pub(crate) fn is_retesting(&self) -> bool {
        self.turns().next().is_some()
    }

    /// Returns whether a plan is still to have its first runs.
    fn is_looking(&self) -> bool {
        self.turns().any(|turn| matches!(turn, Turn::FirstLook(_)))
    }

    /// Returns the turns that are due or under way.
    fn turns(&self) -> impl Iterator<Item = Turn> {
        let under_way = self.retests.iter().map(|(due, _)| due);
        self.queue.iter().chain(under_way).map(|due| due.turn)
    }

    pub(crate) fn is_idle(&self) -> bool {
        !self.is_retesting() && self.studies.is_empty()
    }

    /// Counts the work that has ended, and begins the next if the work under way leaves room for it.
    pub(crate) fn tend(
        &mut self,
        campaign: &mut Campaign,
        runner: &Runner<Job>,
        on_progress: &mut dyn FnMut(Progress<'_>),
    ) {
        for (mut due, retested) in ended(&mut self.retests) {
            self.retested_ms += retested.elapsed_ms;
            self.minor_ms += u64::from(due.turn.is_minor()) * retested.elapsed_ms;
            let next = due.turn.next(
                &retested.inherited,
                retested.elapsed_ms,
                campaign.rules.time_ms,
            );
            campaign.summary.inherited[due.problem] = retested.inherited;
            if let Some(turn) = next {
                due.turn = turn;
                self.queue.push(due);
            }
            for run in retested.counted_runs {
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
        if !runner.has_room() {
            return;
        }
        let is_looking = self.is_looking();
        let order = order_of_work(
            is_looking,
            !self.studies.is_empty(),
            runner.has_waiting_sibling(),
        );
        for work in order {
            match work {
                Work::Retest if let Some((due, time_ms)) = self.next_retest(campaign) => {
                    let work = campaign.retest(&due, time_ms, runner, on_progress);
                    return self.retests.push((due, thread::spawn(work)));
                }
                Work::Study if let Some(due) = campaign.due_study(is_looking) => {
                    let work = campaign.study(due, runner, on_progress);
                    return self.studies.push((due, thread::spawn(work)));
                }
                _ => {}
            }
        }
    }

    /// Returns the retest that may begin now, and its time.
    fn next_retest(&mut self, campaign: &Campaign) -> Option<(DueRetest, u64)> {
        let (place, next) = (self.queue.iter().enumerate()).min_by_key(|(_, due)| due.turn)?;
        // A plan may pass over only those problems that the retests before it have found again.
        let needs_results = campaign.rules.fail_fast || !next.plan.check.set_aside.is_empty();
        if needs_results && !self.retests.is_empty() {
            return None;
        }
        let left_ms = |percent: u64, spent_ms: u64| {
            (campaign.rules.time_ms / 100 * percent).saturating_sub(spent_ms)
        };
        let all_ms = left_ms(RETEST_PERCENT, self.retested_ms);
        let time_ms = match next.turn.is_minor() {
            true => left_ms(MINOR_PERCENT, self.minor_ms).min(all_ms),
            false => all_ms / self.turns().filter(|turn| !turn.is_minor()).count() as u64,
        };
        Some((self.queue.remove(place), time_ms))
    }
}

#[derive(Debug, PartialEq)]
enum Work {
    Retest,
    Study,
}

/// Returns the kinds of work that may begin, the most urgent first. `is_full` says that other work
/// already waits for room.
fn order_of_work(is_looking: bool, is_studying: bool, is_full: bool) -> &'static [Work] {
    // A plan can be measured only while its bug is there. Passes can wait for a later campaign.
    match (is_looking || is_studying, is_full) {
        (false, false) => &[Work::Study, Work::Retest],
        (false, true) => &[Work::Study],
        (true, false) => &[Work::Retest, Work::Study],
        (true, true) => &[],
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

#[cfg(test)]
mod tests {
    use super::Work::{Retest, Study};
    use super::*;

    #[test]
    fn first_looks_come_before_one_study_and_that_before_proofs() {
        let first = |is_looking, is_studying| order_of_work(is_looking, is_studying, false).first();
        assert_eq!(first(true, false), Some(&Retest));
        assert_eq!(first(false, false), Some(&Study));
        assert_eq!(first(false, true), Some(&Retest));
    }

    #[test]
    fn on_a_full_machine_only_a_first_study_begins() {
        assert_eq!(order_of_work(false, false, true), [Study]);
        assert_eq!(order_of_work(false, true, true), []);
        assert_eq!(order_of_work(true, false, true), []);
    }
}
