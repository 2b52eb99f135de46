//! Runs the minimal plan of a known failure, to see whether it is still there.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::goal::Shown;
use super::rate::Rate;
use super::trials::{Tally, Trials, Until};
use crate::plan::format::Plan;
use crate::symptom::{Fingerprint, Likeness};

/// A failure counts as fixed once its plan would have shown it with this probability.
const FIXED_CONFIDENCE: f64 = 0.99;
/// From this probability on, the same symptom in another run is taken for another problem.
const GONE_CONFIDENCE: f64 = 0.9;
/// Another machine or load changes the rate, so even a plan that always failed needs this many passes.
const PASSES_MIN: u64 = 6;
const PASSES_MAX: u64 = 200;
/// The passes that are asked of a plan whose rate was not measured.
const UNMEASURED_PASSES: u64 = 20;
/// A retest gives up after this many more inconclusive runs than passes.
const INCONCLUSIVE_MAX: u64 = 3;

/// A plan has changed after this many unfamiliar failures, if at least this many others are on record
/// or the program has changed.
const UNFAMILIAR_MAX: u64 = 3;
const FAMILIAR_MIN: u64 = 4;
/// A changed program must fail so often, and about as often as before.
const CONFIRMATIONS: u64 = 2;
/// The chances of so few failures at the old rate: from the first on the rate counts as the same, and up
/// to the second as lower. Between them the plan runs on, and the third decides in the end.
const SAME_CHANCE_MIN: f64 = 0.35;
const RARER_CHANCE_MAX: f64 = 0.01;
const FINAL_CHANCE_MAX: f64 = 0.1;
/// A retest ends with this many failures in any case.
const FAILURES_MAX: u64 = 6;
/// The passes of a first look, and the most for a problem that is fixed already.
const FEW_PASSES: u64 = 3;

/// After how many passes a retest ends.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Extent {
    /// A few, since a failure that is still there usually shows in them.
    FirstLook,
    /// As many as show a fix.
    Proof,
    /// As many as would have had one failure before the fix.
    SpotCheck,
}

/// What is known of a failure before its plan is run again.
#[derive(Debug, Default)]
pub(crate) struct Past {
    /// The failure that the plan was made for, and the ways in which it has failed.
    pub showed: BTreeSet<Fingerprint>,
    /// Whether the program has changed since. A failure may then be that of another bug.
    pub has_changed: bool,
    /// How often the plan has passed on today's program.
    pub passed_today: u64,
}

/// The runs of a minimal plan on today's system.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Retest {
    /// How often the plan failed when it was made.
    pub measured: Rate,
    pub failed: u64,
    pub passed: u64,
    /// The passes in which every kind of fault took effect.
    pub exercised: u64,
    /// The runs that were undecided, or failed in another way.
    pub inconclusive: u64,
    /// Whether the plan still fails, but in new ways, or along with a control. That suggests another bug.
    pub changed: bool,
}

/// Returns whether so many runs have failed in other ways that more are not worth their time.
fn is_hidden(inconclusive: u64, conclusive: u64) -> bool {
    inconclusive >= INCONCLUSIVE_MAX.saturating_add(conclusive)
}

impl Retest {
    pub(crate) fn of_rate(measured: Rate) -> Self {
        Retest {
            measured,
            ..Retest::default()
        }
    }

    /// Runs the plan until it fails, or has passed often enough with the passes of `self`. Returns
    /// only the new runs.
    pub(crate) fn run(
        self,
        plan: &Plan,
        past: &Past,
        extent: Extent,
        trials: &mut impl Trials,
    ) -> Retest {
        let (mut tally, mut familiar, mut has_same_site) = (Tally::default(), 0, false);
        let is_any_familiar =
            past.showed.is_empty() || self.measured.failed < FAMILIAR_MIN && !past.has_changed;
        loop {
            let Rate { failed, runs } = tally.conclusive();
            let passed = runs - failed;
            let needed = match extent {
                // After an unfamiliar failure, no number of passes would show a fix.
                Extent::FirstLook if familiar == 0 => self.passes_left().min(FEW_PASSES),
                Extent::SpotCheck if failed == 0 => self
                    .measured
                    .runs
                    .div_ceil(self.measured.failed.max(1))
                    .clamp(1, FEW_PASSES),
                _ => self.passes_left(),
            };
            let is_doubted = past.has_changed && !has_same_site;
            let today = Rate {
                failed,
                runs: runs + past.passed_today,
            };
            let chance = match is_doubted && failed > 0 {
                true => self.measured.chance_of(today),
                false => 1.0,
            };
            let is_confirmed =
                familiar >= if is_doubted { CONFIRMATIONS } else { 1 } && chance >= SAME_CHANCE_MIN;
            let changed = chance <= RARER_CHANCE_MAX
                || familiar == 0 && (failed >= UNFAMILIAR_MAX || failed > 0 && passed >= needed);
            let is_over = is_confirmed
                || changed
                || failed >= FAILURES_MAX
                || is_hidden(tally.inconclusive, runs);
            // If the failure is still there, the first runs usually show it.
            let wanted = if is_over {
                0
            } else {
                needed.saturating_sub(passed).min(2 * runs + 1)
            };
            let Some((_, shown)) = trials.next(&vec![plan; wanted as usize], Until::End) else {
                let retest = Retest {
                    failed,
                    passed,
                    exercised: tally.valid,
                    inconclusive: tally.inconclusive,
                    changed: false,
                    ..self
                };
                // The time may have ended before the next run could decide.
                let is_unlike = chance <= FINAL_CHANCE_MAX || familiar == 0;
                return if changed || is_doubted && failed > 0 && is_unlike {
                    retest.of_another_bug()
                } else {
                    retest
                };
            };
            if let Shown::Failure(found) = &shown {
                let likeness = past.showed.iter().map(|old| old.likeness(found)).max();
                familiar += u64::from(is_any_familiar || likeness >= Some(Likeness::SameSymptom));
                has_same_site |= likeness == Some(Likeness::SameSite);
            }
            tally.add(shown);
        }
    }

    /// Takes the failures for those of another bug, so that they neither confirm nor clear this one.
    pub(crate) fn of_another_bug(self) -> Retest {
        Retest {
            failed: 0,
            inconclusive: self.inconclusive + self.failed,
            changed: true,
            ..self
        }
    }

    pub(crate) fn plus(self, other: Retest) -> Retest {
        Retest {
            measured: self.measured,
            changed: self.changed || other.changed,
            failed: self.failed.saturating_add(other.failed),
            passed: self.passed.saturating_add(other.passed),
            exercised: self.exercised.saturating_add(other.exercised),
            inconclusive: self.inconclusive.saturating_add(other.inconclusive),
        }
    }

    /// Returns the measured runs that had no part in choosing the plan, if any of them failed. A plan
    /// is kept only if one run fails, so that one says nothing about its rate.
    fn unbiased(self) -> Option<Rate> {
        let Rate { failed, runs } = self.measured;
        (2..=runs).contains(&failed).then(|| Rate {
            failed: failed - 1,
            runs: runs - 1,
        })
    }

    /// Returns the measured rate with these runs, if they have shown that the failure is still there.
    pub(crate) fn pooled(self) -> Rate {
        match self.failed {
            0 => self.measured,
            failed => Rate {
                failed: self.measured.failed.saturating_add(failed),
                runs: self
                    .measured
                    .runs
                    .saturating_add(failed)
                    .saturating_add(self.passed),
            },
        }
    }

    /// Returns whether any number of passes could show a fix.
    pub(crate) fn can_show_fix(self) -> bool {
        self.unbiased()
            .is_some_and(|rate| rate.runs_to_rule_out() <= PASSES_MAX)
    }

    /// Returns whether its runs so far leave the plan neither failing nor hidden by another problem.
    pub(crate) fn is_undisturbed(self) -> bool {
        self.failed == 0 && !self.changed && !is_hidden(self.inconclusive, self.passed)
    }

    pub(crate) fn passes_left(self) -> u64 {
        self.passes_needed().saturating_sub(self.passed).max(1)
    }

    fn passes_needed(self) -> u64 {
        self.unbiased().map_or(UNMEASURED_PASSES, |rate| {
            rate.runs_to_rule_out().clamp(PASSES_MIN, PASSES_MAX)
        })
    }

    /// Returns the probability with which the passes would have shown the failure, were it still there.
    pub(crate) fn confidence(self) -> f64 {
        let is_evidence = !self.changed && self.failed == 0 && self.exercised > 0;
        self.unbiased()
            .filter(|_| is_evidence)
            .map_or(0.0, |rate| rate.confidence_after(self.passed))
    }

    pub(crate) fn has_passed(self) -> bool {
        self.failed == 0 && self.exercised > 0 && self.passed >= self.passes_needed()
    }

    pub(crate) fn is_fixed(self) -> bool {
        self.has_passed() && self.confidence() >= FIXED_CONFIDENCE
    }

    pub(crate) fn is_likely_gone(self) -> bool {
        self.changed && self.failed == 0
            || self.confidence() >= GONE_CONFIDENCE && self.passed >= PASSES_MIN / 2
    }

    pub(crate) fn has_runs(self) -> bool {
        [self.failed, self.passed, self.inconclusive] != [0; 3]
    }
}

impl fmt::Display for Retest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.changed && self.failed == 0 {
            return f.write_str("its plan still fails, but not as it did");
        }
        if self.failed == 0 && self.passed == 0 {
            return f.write_str("each run of its plan failed in another way or was undecided");
        }
        write!(
            f,
            "its plan failed {} of {} runs",
            self.failed,
            self.failed.saturating_add(self.passed)
        )?;
        if self.confidence() > 0.0 {
            let percent = (self.confidence() * 1e3).floor().min(999.0) / 10.0;
            write!(f, ", and {} before (confidence {percent} %)", self.measured)?;
        } else if self.failed == 0 && self.passed > 0 && self.exercised == 0 {
            f.write_str(", but one of its faults had no effect")?;
        } else if self.failed == 0 && self.measured.failed == 1 {
            f.write_str(", but it had failed only once before, which gives no confidence")?;
        }
        match self.inconclusive {
            0 => Ok(()),
            count => write!(f, "; {count} more failed in another way or were undecided"),
        }
    }
}

#[cfg(test)]
mod tests {
    use seeds::{Purpose, Stream};

    use super::*;

    fn showing(symptom: &str) -> Past {
        Past {
            showed: [crate::symptom::tests::fingerprint(symptom)].into(),
            ..Past::default()
        }
    }

    /// Retests a plan that had always failed, and now fails in the runs with these numbers.
    fn retest(measured: u64, past: &Past, extent: Extent, failing: &[u64]) -> Retest {
        let before = Retest {
            measured: Rate {
                failed: measured,
                runs: measured,
            },
            ..Retest::default()
        };
        let mut numbers = 1..;
        before.run(&Plan::default(), past, extent, &mut |_: &Plan| {
            Some(failing.contains(&numbers.next()?))
        })
    }

    #[test]
    fn the_failure_that_chose_a_plan_gives_no_confidence() {
        let passed = retest(1, &Past::default(), Extent::Proof, &[]);
        assert!(passed.has_passed() && !passed.is_fixed() && passed.confidence() == 0.0);
        assert_eq!(
            retest(1, &Past::default(), Extent::Proof, &[12]).pooled(),
            Rate {
                failed: 2,
                runs: 13
            }
        );
    }

    #[test]
    fn a_changed_program_must_fail_about_as_often_as_before() {
        for (has_changed, failing, is_confirmed) in [
            (false, &[1][..], true),
            (true, &[1], false),
            (true, &[1, 2], true),
            (true, &[1, 3], false),
            (true, &[1, 3, 4, 5, 6], true),
        ] {
            let now = retest(
                10,
                &Past {
                    has_changed,
                    ..showing("lost-write")
                },
                Extent::Proof,
                failing,
            );
            assert_eq!(
                (now.failed > 0, now.is_fixed()),
                (is_confirmed, false),
                "{now}"
            );
        }
    }

    #[test]
    fn after_a_change_only_a_familiar_failure_confirms_even_a_plan_that_was_never_measured() {
        let other = "replicas-differ invariant=monotonic-terms";
        for (known, has_changed, runs_in_time, is_confirmed) in [
            (other, false, 9, true),
            (other, true, 9, false),
            (other, true, 1, false),
            ("lost-write", true, 1, true),
        ] {
            let past = Past {
                has_changed,
                ..showing(known)
            };
            let mut runs = 0..runs_in_time;
            let mut fails = |_: &Plan| runs.next().map(|_| true);
            let now = Retest::default().run(&Plan::default(), &past, Extent::Proof, &mut fails);
            assert_eq!((now.failed > 0, now.changed), (is_confirmed, !is_confirmed));
        }
    }

    #[test]
    fn a_short_retest_ends_after_a_few_passes_but_follows_a_failure_up() {
        let changed = Past {
            has_changed: true,
            ..showing("lost-write")
        };
        for (extent, failing, expected) in [
            (Extent::SpotCheck, &[][..], (0, 1)),
            (Extent::SpotCheck, &[1, 2], (2, 0)),
            (Extent::FirstLook, &[], (0, 3)),
            (Extent::FirstLook, &[2, 3], (2, 1)),
            (Extent::FirstLook, &[1], (0, 8)),
        ] {
            let now = retest(4, &changed, extent, failing);
            assert_eq!((now.failed, now.passed), expected, "{extent:?}");
        }
    }

    #[test]
    fn a_first_look_does_not_follow_up_a_failure_of_a_new_kind() {
        let now = retest(4, &showing("replicas-differ"), Extent::FirstLook, &[1]);
        assert_eq!((now.failed, now.passed, now.changed), (0, 3, true));
    }

    #[test]
    fn the_passes_of_a_first_look_count_against_a_later_failure() {
        for (passed_today, is_confirmed) in [(0, true), (3, false)] {
            let past = Past {
                has_changed: true,
                passed_today,
                ..showing("lost-write")
            };
            let now = retest(12, &past, Extent::Proof, &[1, 2]);
            assert_eq!(now.failed > 0, is_confirmed);
        }
    }

    #[test]
    fn a_failure_that_remains_is_rarely_called_fixed_and_one_that_is_gone_always() {
        let (mut stream, plan) = (Stream::new(1, Purpose::Campaign, 0), Plan::default());
        for percent in [30, 60, 90] {
            let mut wrong = 0;
            for _ in 0..1_000 {
                let failed = (0..10).filter(|_| stream.chance(percent, 100)).count() as u64;
                let before = Retest {
                    measured: Rate { failed, runs: 10 },
                    ..Retest::default()
                };
                wrong += u64::from(
                    before
                        .run(&plan, &Past::default(), Extent::Proof, &mut |_: &Plan| {
                            Some(stream.chance(percent, 100))
                        })
                        .is_fixed(),
                );
                assert_eq!(
                    before
                        .run(
                            &plan,
                            &Past::default(),
                            Extent::Proof,
                            &mut |_: &Plan| Some(false)
                        )
                        .is_fixed(),
                    failed > 2
                );
            }
            assert!(wrong <= 10, "{wrong} at {percent} %");
        }
    }

    #[test]
    fn a_bug_that_remains_is_confirmed_and_a_much_rarer_one_is_seldom_taken_for_it() {
        let mut stream = Stream::new(1, Purpose::Campaign, 0);
        let past = Past {
            has_changed: true,
            ..showing("lost-write")
        };
        for (percents, expected) in [
            ([90, 90], 970..=1_000),
            ([60, 60], 950..=1_000),
            ([90, 25], 0..=250),
        ] {
            let confirmed = (0..1_000).filter(|_| {
                let failed = (0..8).filter(|_| stream.chance(percents[0], 100)).count() as u64;
                let mut fails = |_: &Plan| Some(stream.chance(percents[1], 100));
                let before = Retest::of_rate(Rate { failed, runs: 8 });
                before
                    .run(&Plan::default(), &past, Extent::Proof, &mut fails)
                    .failed
                    > 0
            });
            let count = confirmed.count();
            assert!(expected.contains(&count), "{count} at {percents:?}");
        }
    }

    #[test]
    fn a_plan_that_fails_only_in_a_new_way_is_neither_confirmed_nor_fixed() {
        let before = Retest {
            measured: Rate {
                failed: 9,
                runs: 10,
            },
            ..Retest::default()
        };
        for (familiar, expected) in [("lost-write", (1, false)), ("replicas-differ", (0, true))] {
            let familiar = showing(familiar);
            let now = before.run(
                &Plan::default(),
                &familiar,
                Extent::Proof,
                &mut |_: &Plan| Some(true),
            );
            assert_eq!((now.failed, now.is_likely_gone()), expected);
            assert!(!now.is_fixed());
        }
    }

    #[test]
    fn one_failure_of_a_new_kind_among_many_passes_confirms_nothing() {
        let before = Retest {
            measured: Rate {
                failed: 10,
                runs: 10,
            },
            ..Retest::default()
        };
        let (familiar, mut is_first) = (showing("replicas-differ"), true);
        let now = before.run(
            &Plan::default(),
            &familiar,
            Extent::Proof,
            &mut |_: &Plan| Some(std::mem::take(&mut is_first)),
        );
        assert_eq!(
            (now.failed, now.is_likely_gone(), now.is_fixed()),
            (0, true, false)
        );
    }

    #[test]
    fn passes_whose_faults_had_no_effect_show_nothing() {
        let retest = Retest {
            measured: Rate {
                failed: 9,
                runs: 10,
            },
            passed: 50,
            ..Retest::default()
        };
        assert!(!retest.has_passed() && !retest.is_likely_gone());
        assert!(
            Retest {
                exercised: 1,
                ..retest
            }
            .is_fixed()
        );
    }
}
