//! What the experiments on a failure have shown.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use faults::kinds::{Action, CrashKind, Family, Kind};
use serde::{Deserialize, Serialize};

use crate::judge::diagnosis::Diagnosis;
use crate::plan::format::Plan;
use crate::plan::images::ImageCrash;
use crate::search::goal::Shown;
use crate::search::rate::Rate;
use crate::search::stage::Stage;
use crate::search::trials::{Tally, Trials, Until};
use crate::symptom::Fingerprint;
use crate::units::{amount, listed};

/// A control differs from its plan if chance alone would make it so at most this often.
const CHANCE_MAX: f64 = 0.02;
/// The fewest runs that a claim rests on, however often the plan fails.
const RUNS_MIN: u64 = 3;
/// How many faults, and how many open experiments, the sentence names.
const NAMED_MAX: usize = 6;
const OPEN_NAMED_MAX: usize = 3;

/// A minimal plan, and its comparison with controls.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Explanation {
    pub sentence: String,
    /// The plan's faults, in words.
    pub faults: Vec<String>,
    /// How often the plan failed, in runs that had no part in choosing it.
    pub rate: Rate,
    pub experiments: Vec<Experiment>,
    /// The classes of the plan's faults, and those that the failure was shown to need.
    pub has: BTreeSet<Need>,
    pub needs: BTreeSet<Need>,
    /// The violations that the plan showed.
    pub showed: BTreeSet<Fingerprint>,
    /// What a failed run of the plan shows, and the hardest conditions that it had.
    pub diagnosis: Option<Diagnosis>,
    pub stage: Option<Stage>,
    /// Whether the time sufficed for every step and comparison.
    pub complete: bool,
    /// The plan, as TOML.
    pub plan: String,
}

/// What makes one explanation better than another, the weightiest first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Merit {
    has_failed_again: bool,
    is_complete: bool,
    first_failures: u64,
    faults: Reverse<usize>,
    failed: u64,
}

/// The runs of one control.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Experiment {
    #[serde(flatten)]
    pub change: Change,
    pub rate: Rate,
    /// Further runs, which were undecided or failed in another way.
    pub inconclusive: u64,
    pub effect: Effect,
    /// The control as TOML, if the failure was gone in it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan: Option<String>,
}

impl Experiment {
    /// Runs a control again, until it passes. Returns its runs if it now fails more often than chance explains.
    pub(crate) fn refutation(&self, plan: &Plan, trials: &mut impl Trials) -> Option<Rate> {
        let mut rate = Rate::default();
        while rate.runs < RUNS_MIN || rate.chance_of(self.rate) > CHANCE_MAX {
            let (_, Shown::Failure(_)) = trials.next(&[plan], Until::End)? else {
                return None;
            };
            rate.add(true);
        }
        Some(rate)
    }
}

/// How a control differs from the plan. A fault is named by its place in the plan, from 0.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "change", rename_all = "kebab-case")]
pub(crate) enum Change {
    NoFaults,
    Without { fault: usize },
    WithoutOperation { operation: String },
    WithoutLargeValues,
    WithoutPreload,
    Weaker { fault: usize, instead: String },
    Default { option: String, value: String },
}

impl Change {
    /// Returns whether it leaves the faults as they are.
    fn is_of_settings(&self) -> bool {
        use Change::{Default, WithoutLargeValues, WithoutOperation, WithoutPreload};
        matches!(
            self,
            Default { .. } | WithoutOperation { .. } | WithoutLargeValues | WithoutPreload
        )
    }
}

/// What a change does to the failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Effect {
    Gone,
    Rarer,
    Remains,
    /// It did not show, but that may be chance.
    Open,
}

impl Effect {
    pub(super) fn of(plan: Rate, control: &Tally) -> Self {
        let rate = control.conclusive();
        match (rate.failed, plan.chance_of(rate) <= CHANCE_MAX) {
            // Most of its runs may have failed from the same bug, under another name.
            (0, true) if rate.runs >= RUNS_MIN.max(control.inconclusive) => Effect::Gone,
            (0, _) => Effect::Open,
            (_, true) => Effect::Rarer,
            (_, false) => Effect::Remains,
        }
    }
}

/// A class of faults that no other can stand in for. Pauses and partitions have none of their
/// own, since a bug that one of them triggers is often triggered by the other, or by a kill.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Need {
    AnyFault,
    Restart,
    PowerLoss,
    DiskError,
    Damage,
    Clock,
    Membership,
    Upgrade,
}

impl Need {
    pub(crate) fn of_plan(plan: &Plan) -> BTreeSet<Need> {
        plan.schedule
            .faults
            .iter()
            .flat_map(|fault| Need::of(&fault.action))
            .chain(Need::of_images(plan))
            .collect()
    }

    /// Returns those of the crashes that a plan's images stand for.
    pub(crate) fn of_images(plan: &Plan) -> impl Iterator<Item = Need> {
        let windows = plan.images.iter().flat_map(|images| &images.windows);
        windows.flat_map(|window| {
            let own = (window.crash != ImageCrash::Kill).then_some(Need::PowerLoss);
            own.into_iter().chain([Need::Restart, Need::AnyFault])
        })
    }

    pub(crate) fn of(action: &Action) -> impl Iterator<Item = Need> {
        let own = match action.kind() {
            _ if matches!(action, Action::CrashPoint(point) if point.crash == CrashKind::Kill) => {
                None
            }
            Kind::IoError | Kind::DiskFull => Some(Need::DiskError),
            kind if kind.cuts_power() => Some(Need::PowerLoss),
            kind if kind.loses_synced_data() => Some(Need::Damage),
            kind if kind.family() == Family::Clock => Some(Need::Clock),
            kind if kind.needs_membership() => Some(Need::Membership),
            kind => kind.needs_versions().then_some(Need::Upgrade),
        };
        let restart = action.kind().ends_nodes().then_some(Need::Restart);
        own.into_iter().chain(restart).chain([Need::AnyFault])
    }
}

impl Explanation {
    /// Returns whether one failure has shown without something that the other needs.
    pub(crate) fn contradicts(&self, other: &Explanation) -> bool {
        !self.needs.is_subset(&other.has) || !other.needs.is_subset(&self.has)
    }

    /// Orders two explanations of one failure. A plan that has hardly been measured cannot show a fix.
    pub(crate) fn merit(&self) -> Merit {
        self.merit_with(self.rate.failed)
    }

    /// Like `merit`, for a plan that has by now failed so many of the runs that measure it.
    pub(crate) fn merit_with(&self, failed: u64) -> Merit {
        Merit {
            has_failed_again: failed > 1,
            is_complete: self.complete,
            first_failures: failed.min(RUNS_MIN),
            faults: Reverse(self.faults.len()),
            failed,
        }
    }

    /// Says what its plan is. Only one whose steps were all decided is known to be minimal.
    pub(crate) fn plan_title(&self) -> &'static str {
        match self.complete {
            true => "minimal plan",
            false => "smallest plan so far",
        }
    }

    /// Returns the operations without which the failure was gone.
    pub(crate) fn needed_operations(&self) -> impl Iterator<Item = &String> {
        self.experiments
            .iter()
            .filter_map(|tried| match &tried.change {
                Change::WithoutOperation { operation } if tried.effect == Effect::Gone => {
                    Some(operation)
                }
                _ => None,
            })
    }

    /// Returns whether the experiments have shown that the failure needs this operation, or that it does not.
    pub(crate) fn has_decided(&self, name: &str) -> bool {
        self.experiments.iter().any(|tried| {
            matches!(tried.effect, Effect::Gone | Effect::Remains)
                && matches!(&tried.change, Change::WithoutOperation { operation } if operation == name)
        })
    }

    /// Says "needs" only if the failure was gone without each of the faults.
    pub(super) fn describe(&self) -> String {
        let is_gone = |change: Change| {
            self.experiments
                .iter()
                .any(|tried| tried.change == change && tried.effect == Effect::Gone)
        };
        let fails_with_less = (self.experiments.iter())
            .any(|tried| tried.rate.failed > 0 && !tried.change.is_of_settings());
        let is_weaker_open = self.experiments.iter().any(|tried| {
            tried.effect == Effect::Open && matches!(tried.change, Change::Weaker { .. })
        });
        let (faults, are_needed) = match &self.faults[..] {
            [] => ("no fault".to_owned(), true),
            [only] => (only.clone(), is_gone(Change::NoFaults)),
            several => {
                let numbered = Vec::from_iter(
                    (1..)
                        .zip(several)
                        .map(|(number, fault)| format!("({number}) {fault}")),
                );
                (
                    listed(&numbered, NAMED_MAX),
                    (0..several.len()).all(|fault| is_gone(Change::Without { fault })),
                )
            }
        };
        let verb = if are_needed && !fails_with_less && !is_weaker_open {
            "needs"
        } else {
            "fails with"
        };
        let mut clauses = vec![match self.rate {
            Rate { runs: 0, .. } => format!("{verb} {faults} (rate not measured)"),
            Rate { failed: 0, runs } if !self.complete => format!(
                "not confirmed: it failed with {faults}, but not in {} of that plan",
                amount(runs, "later run")
            ),
            _ => format!("{verb} {faults} ({} runs)", self.rate),
        }];
        // The removal of each fault says more than that of all.
        let told = self.experiments.iter().filter(|tried| {
            !(are_needed
                && self.faults.len() > 1
                && tried.change == Change::NoFaults
                && tried.rate.failed == 0)
        });
        clauses.extend(told.clone().filter_map(|tried| self.clause(tried)));
        let open = Vec::from_iter(
            told.filter(|tried| tried.effect == Effect::Open)
                .map(|tried| match tried.rate.runs {
                    0 => self.how(&tried.change),
                    _ => format!("{} ({})", self.how(&tried.change), tried.rate),
                }),
        );
        clauses.extend((!open.is_empty()).then(|| {
            format!(
                "too few runs to tell whether it fails {}",
                listed(&open, OPEN_NAMED_MAX)
            )
        }));
        clauses.extend(
            (!self.complete).then(|| "the time did not suffice to try everything".to_owned()),
        );
        clauses.join("; ")
    }

    fn clause(&self, tried: &Experiment) -> Option<String> {
        let how = self.how(&tried.change);
        let claim = match (tried.effect, &tried.change) {
            (Effect::Open, _) => return None,
            (Effect::Remains, change) if change.is_of_settings() => return None,
            (Effect::Gone, Change::Weaker { instead, .. }) if self.faults.len() == 1 => {
                format!("{instead} is not enough")
            }
            (Effect::Gone, _) => format!("not {how}"),
            (Effect::Rarer, _) => format!("less often {how}"),
            (Effect::Remains, _) => format!("also {how}"),
        };
        Some(format!("{claim} ({})", tried.rate))
    }

    /// Describes a control, as in `without (2)`.
    pub(crate) fn how(&self, change: &Change) -> String {
        match change {
            Change::NoFaults => "without faults".to_owned(),
            Change::WithoutOperation { operation } => format!("without the operation {operation}"),
            Change::WithoutLargeValues => "without large values".to_owned(),
            Change::WithoutPreload => "without the preload".to_owned(),
            Change::Without { fault } => format!("without ({})", fault + 1),
            Change::Weaker { instead, .. } if self.faults.len() == 1 => format!("with {instead}"),
            Change::Weaker { fault, instead } => format!("with {instead} as ({})", fault + 1),
            Change::Default { option, value } => {
                format!("with the default in place of {option}={value}")
            }
        }
    }
}
