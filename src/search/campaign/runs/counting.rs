//! Which runs count.
//!
//! A run in which something went wrong always does. Any other is left out only if the campaign's own
//! choices explain why it says nothing about the system.

use checkers::Verdict;
use faults::scenario::Scenario;

use super::{Campaign, Job};
use crate::exit::Exit;
use crate::judge::checks::{assumptions, drivers, failover};
use crate::judge::obligations;
use crate::judge::outcome::Outcome;
use crate::notes::drivers::{Obstacle, TestsOver};
use crate::notes::{Note, Noted};
use crate::notice::UnavailableFault;
use crate::search::campaign::planner::Purpose;
use crate::search::images;
use crate::search::run_summary::RunSummary;
use crate::symptom::Likeness;

/// Why a run does not count.
pub(super) enum Uncounted {
    /// It has answered the one question that it was made for.
    Answered,
    /// The campaign's end stopped it before it had shown enough.
    Abandoned,
    /// The campaign chose conditions under which it could not show enough. Says what run it was.
    Spare(String),
}

impl Campaign {
    /// Returns why a run does not count, if so. `has_avoidable_leak` says that its nodes passed the
    /// relay by, which they may not with other drawn options.
    pub(super) fn why_uncounted(
        &self,
        job: &Job,
        run: &RunSummary,
        has_avoidable_leak: bool,
    ) -> Option<Uncounted> {
        if job.is_replay() {
            return (!self.is_new_failure(run)).then_some(Uncounted::Answered);
        }
        if run.is_alarming() || !has_avoidable_leak && self.has_news_of_machine(run) {
            return None;
        }
        let spare = |what: &str| Some(Uncounted::Spare(what.to_owned()));
        let showed_too_little = run.exit() == Exit::Undecided && !run.interrupted;
        // Its faults may leave the cluster no time to serve. It has served after them.
        let is_walk = job.plan.has_scene(Scenario::Walk) || job.plan.has_scene(Scenario::Rounds);
        let is_spare_walk =
            is_walk && !job.plan.faults.required && self.summary.has_valid_run(&run.cell);
        match &job.purpose {
            Purpose::TextTrial | Purpose::DiskControl { .. } => Some(Uncounted::Answered),
            _ if run.is_valid() => None,
            _ if run.interrupted && self.is_ending => Some(Uncounted::Abandoned),
            _ if has_avoidable_leak && run.is_refused => spare("a run with drawn options"),
            // The definition does not claim that the system starts with this setting.
            Purpose::Trying(unasked) if run.doubt.is_some() && run.has_failed_to_start() => {
                spare(&format!("a walk with {unasked}"))
            }
            Purpose::Simple if showed_too_little => spare("a simple run"),
            _ if is_spare_walk && showed_too_little => spare("a walk"),
            _ => None,
        }
    }

    /// Returns whether a run is invalid, and unlike every problem that the campaign has seen.
    fn is_new_failure(&self, run: &RunSummary) -> bool {
        let seen = self.summary.groups.iter().filter(|it| it.is_seen());
        let mut known = seen.flat_map(|problem| &problem.fingerprints);
        (run.fingerprint())
            .is_some_and(|found| known.all(|own| own.likeness(&found) == Likeness::Different))
    }

    /// Returns whether only this run has shown that its cell must do without an essential fault.
    fn has_news_of_machine(&self, run: &RunSummary) -> bool {
        let earlier = (self.summary.runs.iter()).filter(|other| other.cell == run.cell);
        let is_news = |fault: &UnavailableFault| {
            earlier.clone().all(|other| {
                !other.exercised.contains(&fault.kind)
                    && other.unavailable.iter().all(|it| it.kind != fault.kind)
            })
        };
        (run.unavailable.iter()).any(|fault| fault.is_essential() && is_news(fault))
    }
}

/// Returns whether a run is undecided, and neither too few faults nor an early stop explain that. A
/// node that exited, say, is no less suspicious in a run that was stopped.
pub(crate) fn is_suspect(outcome: &Outcome) -> bool {
    let (Verdict::Unknown, Some((history, judged))) = (outcome.verdict(), &outcome.judged) else {
        return false;
    };
    let tests = TestsOver::last(history.events.nemesis()).and_then(Noted::ok);
    let has_cut_tests = tests.is_some_and(|tests| tests.obstacle == Some(Obstacle::AskedToStop));
    let is_outage = !outcome.stopped && judged.report.operations > 0 && !has_served(outcome);
    is_outage
        || judged.report.checks.iter().any(|check| match check.name {
            assumptions::NAME | failover::NAME | images::CHECK => false,
            drivers::NAME if has_cut_tests => false,
            _ => check.verdict != Verdict::Valid && !obligations::is_unreached(check),
        })
}

/// Returns whether an update was acknowledged.
pub(super) fn has_served(outcome: &Outcome) -> bool {
    (outcome.judged.iter())
        .any(|(history, _)| checkers::analyses::has_update(&history.operations()))
}
