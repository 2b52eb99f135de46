//! The shares of a campaign's topics, and what a run for each contains.

use faults::Profile;
use faults::kinds::Kind;
use faults::scenario::{Combination, Load, Scenario, ScenarioFile, State};

use super::{Experiments, SHORT_ELECTIONS, Topic};
use crate::plan::PlanError;
use crate::plan::format::Plan;

/// About how many scenarios a run has time for.
pub(super) const SCENARIOS_PER_RUN: usize = 5;
/// The share of crash images, where a scenario has 1.
const IMAGES_SHARE: f64 = 12.0;

/// The scenarios of a run. It has none if its faults come at fixed times.
pub(super) struct Content {
    pub due: Vec<Scenario>,
    pub load: Load,
    pub combinations: Vec<Combination>,
    pub files: Vec<ScenarioFile>,
    pub extra_kinds: Vec<Kind>,
}

impl Experiments {
    /// Returns the topics that this cluster allows, at least one, and the most due first.
    pub(super) fn rank(&mut self, plan: &Plan, left_ms: u64) -> Result<Vec<Topic>, PlanError> {
        let (are_named, hopeless) = (!self.named().is_empty(), self.hopeless_states());
        let (usual, nodes) = (Kind::of_profile(Profile::Default), plan.system.main_count());
        let share = |scenario: Scenario| match scenario.weight() {
            // A long campaign can still correct that guess.
            _ if hopeless.contains(&scenario.first_state()) => 0.125,
            _ if are_named => 1.0,
            1 if plan.faults.are_asked_for() && !scenario.fits(&usual, nodes) => 3.0,
            weight => weight as f64,
        };
        let fitting = &plan.fitting_scenarios() & &self.wanted;
        let mut shares = Vec::from_iter(
            fitting
                .iter()
                .map(|scenario| (Topic::Scenario(*scenario), share(*scenario))),
        );
        shares.extend(
            (0..self.files.len()).map(|index| (Topic::File(index), share(Scenario::Custom))),
        );
        let images_share = if are_named { 1.0 } else { IMAGES_SHARE };
        shares.extend((self.are_images_due(plan)).then_some((Topic::Images, images_share)));
        // Unlike scenarios, timed faults cannot do with a few election timeouts.
        let has_time = (self.timing(plan)?)
            .is_none_or(|timing| left_ms >= timing.election_ms * SHORT_ELECTIONS);
        let is_free = self.typed.scenarios.scenarios.is_none();
        let lacks_runs = shares
            .iter()
            .all(|(topic, _)| *topic == Topic::Images && !are_named);
        if lacks_runs || is_free && has_time && nodes > 1 {
            shares.push((Topic::Timed, 3.0));
        }
        // A system's authors put failpoints and assertions where they suspect bugs.
        let others: f64 = shares.iter().map(|(_, share)| share).sum();
        let may_arm = !are_named
            || fitting
                .iter()
                .any(|scenario| scenario.aim() == State::FailpointFired);
        if may_arm
            && plan.faults.kinds.contains_key(&Kind::Failpoint)
            && !self.inside.has_tried_failpoints()
        {
            shares.push((Topic::Failpoints, others));
        }
        shares.extend(
            self.rare
                .rarest(left_ms)
                .map(|_| (Topic::Rare, others / 2.0)),
        );
        Ok(self.accounts.rank(&shares, &mut self.decks.stream))
    }

    /// Fills a run with the first topic. A short scenario is joined by the next ones with its load.
    pub(super) fn content(&mut self, plan: &Plan, ranked: &[Topic]) -> Content {
        let scenarios = ranked.iter().filter_map(|topic| match topic {
            Topic::Scenario(scenario) => Some(*scenario),
            _ => None,
        });
        let (last, mut due): (Vec<_>, Vec<_>) = scenarios.partition(|scenario| scenario.is_last());
        let (mut files, hopeless) = (Vec::new(), self.hopeless_states());
        match ranked[0] {
            Topic::Scenario(_) => {}
            Topic::Failpoints => due.retain(|scenario| scenario.aim() == State::FailpointFired),
            Topic::File(index) => {
                (due, files) = (vec![Scenario::Custom], vec![self.files[index].clone()])
            }
            Topic::Timed | Topic::Rare | Topic::Images => due.clear(),
        }
        let sort = |scenario: &Scenario| {
            (
                scenario.load(),
                scenario.weight(),
                hopeless.contains(&scenario.first_state()),
            )
        };
        let first = due.first().map(sort);
        due.retain(|scenario| Some(sort(scenario)) == first);
        let mut combinations = Vec::new();
        if due == [Scenario::Generated] {
            self.add_combinations(plan, &mut combinations);
        }
        // A run has room for damage only once, at its end, so every run of scenarios gets it.
        if !due.is_empty() || matches!(ranked[0], Topic::Scenario(_)) {
            due.extend(last);
        }
        let own_load = files
            .first()
            .and_then(|file| file.load)
            .or(combinations.last().map(|last| last.load()));
        let load = own_load
            .or(due.first().map(|first| first.load()))
            .unwrap_or(Load::Any);
        // Few faults take effect in an idle cluster.
        let extra_kinds = match ranked[0] {
            Topic::Scenario(_) if load != Load::Idle => self.missing_kinds(plan),
            _ => Vec::new(),
        };
        Content {
            due,
            load,
            combinations,
            files,
            extra_kinds,
        }
    }

    /// Adds enough generated scenarios for a short run. All have one load, and pairs that the campaign has not had.
    pub(super) fn add_combinations(&mut self, plan: &Plan, combinations: &mut Vec<Combination>) {
        let mut product = plan.product();
        // Once each pair has had its turn, those without an effect get another.
        if self.drawn_pairs.count() >= product.pairs() {
            self.drawn_pairs = self.covered_pairs.clone();
        }
        let mut known = self.drawn_pairs.clone();
        for earlier in combinations.iter() {
            known.add(*earlier);
            product.narrow(*earlier);
        }
        let drawn = std::iter::from_fn(|| {
            let next = product.draw(&mut known, &mut self.decks.stream)?;
            product.narrow(next);
            Some(next)
        });
        combinations.extend(drawn.take(2 * SCENARIOS_PER_RUN));
    }
}
