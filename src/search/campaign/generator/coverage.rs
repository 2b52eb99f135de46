//! What the runs of a cell have tried and reached. Later runs go for the rest.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use checkers::Verdict;
use faults::Profile;
use faults::kinds::Kind;
use faults::scenario::{Scenario, State};

use crate::plan::format::Plan;
use crate::search::attempts::{Attempts, tries_of};
use crate::search::campaign::crash_points::CrashPoints;
use crate::search::campaign::rare::Rare;
use crate::search::campaign::state_budgets::StateBudgets;
use crate::search::instrumentation::Instrumentation;
use crate::search::run_summary::RunSummary;

/// After so many runs, a kind of fault that has had no effect is left to chance.
const KIND_TRIES_MAX: u64 = 4;

#[derive(Debug, Default)]
pub(in crate::search::campaign) struct Coverage {
    /// The names of the scenarios that have begun.
    pub(super) played: BTreeSet<String>,
    /// Each scenario that was drawn, with each of the system's options and its value in that run.
    pub(super) met: BTreeSet<(Scenario, String, String)>,
    /// The kinds of faults that have taken effect.
    pub(super) exercised: BTreeSet<Kind>,
    /// The runs that were drawn with each kind.
    kinds: Attempts<Kind>,
    /// The states that walks have reached. A script adds more if it is after another.
    pub(super) walked: BTreeSet<State>,
    pub(super) budgets: StateBudgets,
    pub(super) crash_points: CrashPoints,
    /// The assertions and failpoints of all runs so far.
    pub inside: Instrumentation,
    pub(super) rare: Rare,
    /// Whether a run has been invalid.
    pub(super) has_failed: bool,
}

impl Coverage {
    /// Counts a plan before its run, since others are drawn before that ends.
    pub(super) fn note_drawn(&mut self, plan: &Plan) {
        let kinds = plan.schedule.faults.iter().map(|fault| fault.action.kind());
        let kinds = BTreeSet::from_iter(kinds);
        for kind in &kinds {
            self.kinds.entry(*kind).or_default().count(false);
        }
        for scene in plan.scenes() {
            let options = plan.system.options.clone().into_iter();
            (self.met).extend(options.map(|(option, value)| (scene.scenario, option, value)));
        }
    }

    pub(super) fn learn(&mut self, run: &RunSummary) {
        self.exercised.extend(run.exercised_kinds());
        self.played.extend(run.scenario_names().map(String::from));
        self.walked.extend(
            run.states
                .keys()
                .filter(|_| run.scenarios.first() == Some(&Scenario::Walk)),
        );
        self.has_failed |= run.verdict == Verdict::Invalid;
        self.crash_points.learn(run);
        self.inside.add(&run.inside);
    }

    /// Records which scenes of a run reached their state, where the definition can show that.
    pub(super) fn learn_states(&mut self, run: &RunSummary, plan: &Plan) {
        let patience = |state| {
            let drawn = plan.faults.scenarios.as_ref();
            drawn
                .and_then(|drawn| drawn.patience.get(&state).copied())
                .unwrap_or(1)
        };
        for state in run.states.keys() {
            self.budgets.reach(*state, patience(*state));
        }
        for first in run
            .played
            .iter()
            .map(|played| played.scene.scenario.first_state())
        {
            if run.is_valid() && !run.unshown.contains_key(&first) {
                self.budgets.miss(first, patience(first));
            }
        }
    }

    /// Returns the kinds that a walk should add to its own: those that have had no effect yet, the least
    /// tried first.
    pub(super) fn due_kinds(&self, plan: &Plan) -> Vec<Kind> {
        let mut kinds = BTreeSet::from_iter(plan.faults.kinds.keys().copied());
        kinds.retain(|kind| !kind.damage_lasts());
        let turns = |kind: &Kind| tries_of(&self.kinds, kind).turns();
        let mut lacking = Vec::from_iter(kinds.iter().copied());
        lacking.retain(|kind| !self.exercised.contains(kind) && turns(kind) < KIND_TRIES_MAX);
        // Those of the profile count for the campaign's coverage.
        let explored = Kind::of_profile(Profile::Explore);
        lacking.sort_by_key(|kind| {
            (
                turns(kind),
                !explored.contains_key(kind),
                Reverse(kind.weight_in_walks()),
            )
        });
        lacking
    }
}
