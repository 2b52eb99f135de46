//! The shares of a campaign's strategies, and what a run for each contains.

use faults::Profile;
use faults::kinds::Kind;
use faults::scenario::Load::{Any, Idle, Log, Reads, Snapshots, Writes};
use faults::scenario::{Load, Scenario, ScenarioFile, State};

use super::{PlanGenerator, Strategy};
use crate::plan::format::Plan;

/// About how many scenarios a run has time for.
pub(super) const SCENARIOS_PER_RUN: usize = 5;
/// The share of crash images, where a scenario has 1.
const IMAGES_SHARE: f64 = 12.0;
/// Walks get a third of the time. With half, the scripts were played too rarely to find their bugs.
const OTHERS_PER_WALK: f64 = 2.0;

/// The loads of walks, and of the scenarios that are parts of them.
const WALK_LOADS: [Load; 9] = [Any, Any, Any, Writes, Writes, Snapshots, Log, Reads, Idle];

/// The scenarios of a run. It has none if its faults come at fixed times.
pub(super) struct Content {
    pub due: Vec<Scenario>,
    pub load: Load,
    pub files: Vec<ScenarioFile>,
}

impl PlanGenerator {
    /// Returns the strategies that this cluster allows, at least one, and the most due first.
    pub(super) fn rank(&mut self, plan: &Plan, left_ms: u64) -> Vec<Strategy> {
        let (are_named, hopeless) = (!self.named().is_empty(), self.hopeless_states());
        let (usual, nodes) = (Kind::of_profile(Profile::Default), plan.system.main_count());
        let playable = self
            .wanted
            .iter()
            .filter(|scenario| self.can_play(**scenario));
        let scripted = playable.filter(|scenario| **scenario != Scenario::Walk);
        let others = scripted.map(|scenario| scenario.weight()).sum::<u64>() as f64 + IMAGES_SHARE;
        let walk_share = (others / OTHERS_PER_WALK).max(IMAGES_SHARE);
        let share = |scenario: Scenario| match scenario.weight() {
            // A long campaign can still correct that guess.
            _ if hopeless.contains(&scenario.first_state()) => 0.125,
            _ if are_named => 1.0,
            _ if scenario == Scenario::Walk => walk_share,
            1 if plan.faults.are_asked_for() && !scenario.fits(&usual, nodes) => 3.0,
            weight => weight as f64,
        };
        let fitting = &plan.fitting_scenarios() & &self.wanted;
        let mut shares = Vec::from_iter(
            fitting
                .iter()
                .map(|scenario| (Strategy::Scenario(*scenario), share(*scenario))),
        );
        shares.extend(
            (0..self.files.len()).map(|index| (Strategy::File(index), share(Scenario::Custom))),
        );
        let images_share = if are_named { 1.0 } else { IMAGES_SHARE };
        shares.extend((self.are_images_due(plan)).then_some((Strategy::Images, images_share)));
        if (shares.iter()).all(|(strategy, _)| *strategy == Strategy::Images && !are_named) {
            shares.push((Strategy::Timed, 3.0));
        }
        // A system's authors put failpoints and assertions where they suspect bugs.
        let others: f64 = shares.iter().map(|(_, share)| share).sum();
        let may_arm = !are_named
            || fitting
                .iter()
                .any(|scenario| scenario.aim() == State::FailpointFired);
        if may_arm
            && plan.faults.kinds.contains_key(&Kind::Failpoint)
            && !self.coverage.inside.has_tried_failpoints()
        {
            shares.push((Strategy::Failpoints, others));
        }
        shares.extend(
            self.coverage
                .rare
                .rarest(left_ms)
                .map(|_| (Strategy::Rare, others / 2.0)),
        );
        self.scheduler.rank(&shares, &mut self.bags.stream)
    }

    /// Fills a run with the first strategy. A short scenario is joined by the next ones with its load.
    pub(super) fn content(&mut self, plan: &Plan, ranked: &[Strategy]) -> Content {
        let scenarios = ranked.iter().filter_map(|strategy| match strategy {
            Strategy::Scenario(scenario) => Some(*scenario),
            _ => None,
        });
        let (last, mut due): (Vec<_>, Vec<_>) = scenarios.partition(|scenario| scenario.is_last());
        let (mut files, hopeless) = (Vec::new(), self.hopeless_states());
        match ranked[0] {
            Strategy::Scenario(_) => {}
            Strategy::Failpoints => due.retain(|scenario| scenario.aim() == State::FailpointFired),
            Strategy::File(index) => {
                (due, files) = (vec![Scenario::Custom], vec![self.files[index].clone()])
            }
            Strategy::Timed | Strategy::Rare | Strategy::Images => due.clear(),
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
        // A run has room for damage only once, at its end, so every run of scenarios gets it.
        if !due.is_empty() || matches!(ranked[0], Strategy::Scenario(_)) {
            due.extend(last);
        }
        let load = match due.first() {
            // A missing sync of a folder shows around snapshots.
            Some(Scenario::Walk) if self.has_unasked_strict_disks(plan) => Some(Writes),
            Some(Scenario::Walk | Scenario::Generated) => {
                let load = self.bags.deal("load", &WALK_LOADS);
                load.filter(|load| {
                    *load != Snapshots || !hopeless.contains(&State::SnapshotInstalled)
                })
            }
            first => (files.first().and_then(|file| file.load)).or(first.map(|first| first.load())),
        };
        let load = load.unwrap_or(Any);
        Content { due, load, files }
    }
}
