//! The order in which the plans of a campaign's inherited problems are run.
//!
//! Each plan first gets about three runs, in which a bug that is still there usually shows. The
//! plans that have passed then run on to show their fix, the quickest first. Plans that are fixed
//! already, or whose proof would take too long, share a small part of the time.

use crate::search::campaign::Status;
use crate::search::campaign::problem::Inherited;
use crate::search::retest::Extent;
use crate::search::stage::Stage;

/// A proof that would take more of a campaign's time is spread over several. It would starve the
/// search, and the campaign would pass with bugs that it could have found.
const PROOF_PERCENT_MAX: u64 = 40;

/// The next runs of a plan. Turns are ordered by their urgency.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Turn {
    /// A simple problem comes first, since the plans of others may have to get past it.
    FirstLook(Option<Stage>),
    /// The fix that is quickest to show comes first.
    Proof {
        cost_ms: u64,
    },
    SpotCheck,
    /// The plan cannot show a fix in this campaign. Its passes add up, and it may yet fail.
    Slow,
}

impl Turn {
    /// Returns what is still to be learnt from a problem's plan in a campaign of `time_ms`, in which
    /// its runs have taken `spent_ms`.
    pub(crate) fn due(inherited: &Inherited, spent_ms: u64, time_ms: u64) -> Option<Turn> {
        let all = inherited.all_retests();
        let cost_ms = all.passes_left() * spent_ms / inherited.retest.passed.max(1);
        let is_fixed = inherited.problem.status == Status::Fixed;
        match (inherited.retest.has_runs(), is_fixed) {
            (false, true) => Some(Turn::SpotCheck),
            (false, false) => Some(Turn::FirstLook(inherited.problem.stage)),
            _ if is_fixed || !inherited.retest.is_undisturbed() || all.has_passed() => None,
            // Its rate was never measured, so further passes would show nothing.
            _ if inherited.problem.unshrunk_plan.is_some() && !all.can_show_fix() => None,
            _ if all.can_show_fix() && cost_ms <= time_ms / 100 * PROOF_PERCENT_MAX => {
                Some(Turn::Proof { cost_ms })
            }
            _ => Some(Turn::Slow),
        }
    }

    /// Returns the turn after this one. Only a first look has one: any other is decided, or has run
    /// out of time.
    pub(crate) fn next(self, inherited: &Inherited, spent_ms: u64, time_ms: u64) -> Option<Turn> {
        let has_looked = matches!(self, Turn::FirstLook(_)) && inherited.retest.has_runs();
        Turn::due(inherited, spent_ms, time_ms).filter(|_| has_looked)
    }

    /// Returns whether it is unlikely to change a status, and so gets little time.
    pub(crate) fn is_minor(self) -> bool {
        self >= Turn::SpotCheck
    }

    pub(crate) fn extent(self) -> Extent {
        match self {
            Turn::FirstLook(_) => Extent::FirstLook,
            Turn::Proof { .. } | Turn::Slow => Extent::Proof,
            Turn::SpotCheck => Extent::SpotCheck,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::search::campaign::Problem;
    use crate::search::rate::Rate;
    use crate::search::retest::Retest;

    fn inherited(status: Status, (failed, runs): (u64, u64), retest: Retest) -> Inherited {
        Inherited {
            problem: Problem {
                status,
                retest: Retest::of_rate(Rate { failed, runs }),
                ..Problem::default()
            },
            retest,
            obstacle: None,
        }
    }

    fn after(passed: u64, failed: u64, inconclusive: u64) -> Retest {
        Retest {
            passed,
            exercised: passed,
            failed,
            inconclusive,
            ..Retest::default()
        }
    }

    #[test]
    fn every_plan_gets_a_look_before_the_quickest_proof_begins() {
        let turn =
            |status, rate, retest| Turn::due(&inherited(status, rate, retest), 9_000, 300_000);
        let by_urgency = [
            turn(Status::Known, (1, 3), after(0, 0, 0)),
            turn(Status::Known, (6, 6), after(3, 0, 0)),
            turn(Status::New, (4, 6), after(3, 0, 1)),
            turn(Status::Fixed, (6, 6), after(0, 0, 0)),
            turn(Status::Quiet, (1, 3), after(3, 0, 0)),
        ]
        .map(Option::unwrap);
        assert!(by_urgency.is_sorted_by(|one, next| one < next));
        assert_eq!(
            by_urgency.map(Turn::is_minor),
            [false, false, false, true, true]
        );
        for (status, decided) in [
            (Status::Known, after(6, 0, 0)),
            (Status::Known, after(1, 2, 0)),
            (Status::Known, after(0, 0, 3)),
            (Status::Fixed, after(1, 0, 0)),
        ] {
            assert_eq!(turn(status, (6, 6), decided), None, "{decided}");
        }
        let too_long = turn(Status::Known, (4, 13), after(3, 0, 0));
        assert_eq!(too_long, Some(Turn::Slow));
    }

    #[test]
    fn a_turn_that_has_run_out_of_time_is_not_repeated() {
        let proof = Turn::Proof { cost_ms: 9_000 };
        for (ended, passed, expected) in [
            (Turn::FirstLook(None), 3, Some(proof)),
            (Turn::FirstLook(None), 0, None),
            (proof, 3, None),
            (Turn::Slow, 3, None),
        ] {
            let problem = inherited(Status::Known, (6, 6), after(passed, 0, 0));
            assert_eq!(ended.next(&problem, 9_000, 300_000), expected, "{ended:?}");
        }
    }
}
