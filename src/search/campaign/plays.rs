//! Chooses the scenarios of each run by how they have fared so far.

use std::collections::{BTreeMap, BTreeSet};

use faults::Profile;
use faults::kinds::Kind;
use faults::scenario::{Load, Scenario, State};
use seeds::Stream;

use crate::plan::format::Plan;

/// How many scenarios a run draws from.
const SCENARIOS_PER_RUN: usize = 5;
/// A scenario that is unlikely to get anywhere is played this many times less often. A long campaign
/// thus still corrects that guess.
const HOPELESS_FACTOR: u64 = 8;

/// The record of each scenario that a campaign may play.
#[derive(Debug, Default)]
pub(super) struct Plays(BTreeMap<Scenario, Record>);

#[derive(Debug, Default)]
struct Record {
    /// How often it was drawn, in any shard.
    drawn: u64,
    /// The system's options and their values in those runs.
    options: BTreeSet<(String, String)>,
    /// How many of this shard's plays reached its state, and how many did not.
    reached: u64,
    missed: u64,
    /// The last run in which it reached its state.
    success: Option<Plan>,
}

impl Plays {
    pub fn of(scenarios: BTreeSet<Scenario>) -> Self {
        Plays(
            scenarios
                .into_iter()
                .map(|it| (it, Record::default()))
                .collect(),
        )
    }

    pub fn scenarios(&self) -> impl Iterator<Item = Scenario> {
        self.0.keys().copied()
    }

    /// Counts the scenes of a plan.
    pub fn draw(&mut self, plan: &Plan) {
        for scene in plan.scenes() {
            self.0.entry(scene.scenario).and_modify(|record| {
                record.drawn += 1;
                record.options.extend(plan.system.options.clone());
            });
        }
    }

    /// Returns how many of these scenarios were drawn with this value of a system's option.
    pub fn have_met(&self, scenarios: &[Scenario], option: &str, value: &str) -> usize {
        let pair = (option.to_owned(), value.to_owned());
        let records = scenarios.iter().filter_map(|it| self.0.get(it));
        records.filter(|it| it.options.contains(&pair)).count()
    }

    /// Counts a scene that was played under this plan.
    pub fn learn(&mut self, scenario: Scenario, has_reached: bool, plan: &Plan) {
        self.0
            .entry(scenario)
            .and_modify(|record| match has_reached {
                true => (record.reached, record.success) = (record.reached + 1, Some(plan.clone())),
                false => record.missed += 1,
            });
    }

    /// Returns the scenario that is most behind its share, then the next ones with the same load.
    /// If any is after the state `urgent`, the others wait.
    pub fn due(
        &self,
        plan: &Plan,
        urgent: Option<State>,
        is_hopeless: impl Fn(Scenario) -> bool,
        stream: &mut Stream,
    ) -> Vec<Scenario> {
        let mut turns = Vec::new();
        for scenario in plan.fitting_scenarios() {
            if let Some(record) = self.0.get(&scenario) {
                // A miss counts half, so a state that is hard to reach gets up to twice its share.
                let plays = match is_hopeless(scenario) {
                    true => (record.drawn * 1_000 + 200) * HOPELESS_FACTOR,
                    false => record.drawn * 1_000 - record.missed.min(record.drawn) * 500,
                };
                let turn = plays + 100 + stream.below(200);
                turns.push((turn / weight(scenario, plan), scenario));
            }
        }
        turns.sort_unstable();
        let is_damage = |it: &Scenario| it.is_last();
        let (last, mut due): (Vec<_>, Vec<_>) =
            turns.into_iter().map(|it| it.1).partition(is_damage);
        if due.iter().any(|it| Some(it.aim()) == urgent) {
            due.retain(|it| Some(it.aim()) == urgent);
        }
        let load = load_of(&due);
        let is_their_turn = due.first().is_some_and(|first| is_hopeless(*first));
        due.retain(|scenario| {
            scenario.load() == load && (is_their_turn || !is_hopeless(*scenario))
        });
        due.truncate(SCENARIOS_PER_RUN);
        // A run has room for damage only once, at its end, so every run gets it.
        [due, last].concat()
    }

    /// Returns a run to vary, for a scenario that mostly misses its state but reached it there.
    pub fn near(&self, scenario: Scenario) -> Option<&Plan> {
        let record = self.0.get(&scenario).filter(|it| it.missed > it.reached)?;
        record.success.as_ref()
    }
}

/// Returns the load of a run that plays these scenarios.
pub(super) fn load_of(due: &[Scenario]) -> Load {
    due.first().map_or(Load::Any, |it| it.load())
}

/// How often a scenario is played, relative to the others.
fn weight(scenario: Scenario, plan: &Plan) -> u64 {
    let is_common = scenario.fits(
        &Kind::of_profile(Profile::Default),
        plan.system.main_count(),
    );
    // Favour disk, clock and membership faults that the user requested.
    let is_asked_for = plan.faults.are_asked_for() && !is_common;
    // If only two of three nodes are voters, no partition leaves a majority that could disagree.
    let has_room = scenario.aim() == State::MembersChanged && plan.system.main_count() > 3;
    match is_asked_for || has_room {
        true => 3 * scenario.weight(),
        false => scenario.weight(),
    }
}
