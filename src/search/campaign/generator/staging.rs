//! Sets a plan up for its scenarios: its nodes, options, load and length, and what earlier runs have shown.

use std::collections::BTreeSet;

use faults::kinds::Kind;
use faults::scenario::{Load, Scenario, State};

use super::{Drawn, NOMINAL_ELECTION_MS, PlanGenerator, SHORT_MS, settings};
use crate::plan::PlanError;
use crate::plan::format::Plan;
use crate::plan::scenarios::ScenarioPlan;

/// About how many scripts a run has time for.
const SCRIPTS_PER_RUN: usize = 5;
/// The length of a short run in election timeouts, within `SHORT_MS`.
const SHORT_ELECTIONS: u64 = 30;
/// By what factor a run is longer than a short one.
const LENGTHS: [u64; 16] = [4, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1];
/// The time left must hold this many long runs. Their scenes can take twice as long as planned.
const LONG_RUNS_LEFT_MIN: u64 = 10;
/// The length of a run of walks in election timeouts, and in starts of a node if that is more, and its bounds.
/// The cluster's own start and end then cost little.
const WALK_ELECTIONS: u64 = 75;
const WALK_STARTS: u64 = 50;
const WALK_MS: (u64, u64) = (SHORT_MS.0, 60_000);

impl PlanGenerator {
    pub(super) fn vary_size(&mut self, plan: &mut Plan) {
        if let Some(nodes) = self.bags.deal("nodes", &self.sizes) {
            plan.system.set_nodes(Some(nodes as u64));
        }
        // A single node is tested by what it recovers. Only walks give it other faults.
        if plan.system.nodes.len() == 1 && self.sizes.iter().any(|nodes| *nodes > 1) {
            (plan.faults.kinds).retain(|kind, _| crashes_a_node(*kind) || kind.needs_versions());
        }
    }

    /// Takes the smallest of the campaign's sizes that survives the loss of a node, if there is one.
    pub(super) fn use_smallest_cluster(&self, plan: &mut Plan) {
        if let Some(nodes) = self.sizes.iter().filter(|nodes| **nodes >= 3).min() {
            plan.system.set_nodes(Some(*nodes as u64));
        }
    }

    /// Prepares a run that begins with the `due` scenarios. Without any, its faults come at fixed times.
    pub(super) fn stage(
        &mut self,
        drawn: &mut Drawn,
        due: Vec<Scenario>,
        load: Option<Load>,
    ) -> Result<(), PlanError> {
        let (plan, left_ms) = (&mut drawn.plan, drawn.left_ms);
        let definition = self.leaks.narrow(plan.system.definition()?);
        // Some races need two threads.
        if plan.deterministic.is_some() && self.bags.deal("Go threads", &[1, 1, 1, 2]) == Some(1) {
            plan.use_one_go_thread();
        }
        let file = (due == [Scenario::Custom])
            .then(|| self.bags.deal("files", &self.files))
            .flatten();
        let load = load.or(file.as_ref().and_then(|file| file.load));
        let load = load
            .or(due.first().map(|first| first.load()))
            .unwrap_or(Load::Any);
        let is_walk = matches!(due.first(), Some(Scenario::Walk | Scenario::Generated));
        let met = |option: &str, value: &str| {
            let likely = due.iter().take(SCRIPTS_PER_RUN);
            likely
                .filter(|it| {
                    self.coverage
                        .met
                        .contains(&(**it, option.into(), value.into()))
                })
                .count()
        };
        settings::vary_options(plan, &definition, &mut self.bags, met);
        settings::fit_intervals(
            plan,
            (load, is_walk),
            &definition,
            &self.base.system.options,
        );
        let timing = self.timing(plan)?;
        let election_ms = timing.map_or(NOMINAL_ELECTION_MS, |timing| timing.election_ms);
        let trailing = plan
            .trailing_writes()
            .filter(|_| !plan.can_drop_trailing_writes());
        let needs = settings::Needs {
            load,
            election_ms,
            has_client_programs: plan
                .system
                .client()
                .is_ok_and(|client| client.command().is_some()),
            takes_large_values: plan.takes_large_values(),
            is_deterministic: plan.deterministic.is_some(),
            is_walk,
            snapshot_writes: timing.and_then(|it| it.snapshot_writes),
            lag_writes: timing.and_then(|it| {
                it.lag_writes(
                    trailing,
                    self.coverage.budgets.patience(State::SnapshotInstalled),
                )
            }),
        };
        settings::vary_load(&mut plan.workload, needs, &self.typed, &mut self.bags);
        // They are dealt in any case, so that no other draw depends on when the trial of text has ended.
        if !self.stores_text {
            plan.workload.large_value_bytes = self.base.workload.large_value_bytes;
        }
        let short_ms = election_ms
            .saturating_mul(SHORT_ELECTIONS)
            .min(left_ms)
            .clamp(SHORT_MS.0, SHORT_MS.1);
        let long_ms = short_ms * self.bags.deal("length", &LENGTHS).unwrap_or(1);
        let start_cost_ms =
            (self.start_cost_ms).or(timing.map(|timing| (timing.start_ms / 2).min(election_ms)));
        let usual_ms = match start_cost_ms.filter(|_| is_walk) {
            Some(cost_ms) => (WALK_ELECTIONS * election_ms)
                .max(WALK_STARTS * cost_ms)
                .min(left_ms / 2)
                .clamp(WALK_MS.0, WALK_MS.1),
            None if left_ms > LONG_RUNS_LEFT_MIN * long_ms && load != Load::Dense => long_ms,
            None => short_ms,
        };
        plan.duration_ms = self.run_time_ms.unwrap_or(usual_ms);
        let Some(timing) = timing.filter(|_| !due.is_empty()) else {
            self.choose_timed_kinds(plan);
            if !self.typed.has_rhythm() {
                plan.follow_election(election_ms);
                plan.duration_ms = self.run_time_ms.unwrap_or(plan.duration_ms);
            }
            return Ok(());
        };
        let among = BTreeSet::from_iter(due.iter().copied());
        self.leave_out_kinds(plan, &among);
        let mut scenarios = ScenarioPlan::of(plan, &definition, among, timing);
        let aims_at = |state| is_walk || due.iter().any(|scenario| scenario.aim() == state);
        if aims_at(State::CrashedAtOperation) {
            scenarios.points = self.coverage.crash_points.due(plan.crashes(), plan.seed);
        }
        if aims_at(State::FailpointFired) {
            scenarios.failpoints = self.coverage.inside.due_failpoints(plan.seed);
        }
        if is_walk {
            (scenarios.load, scenarios.extra_kinds) = (Some(load), self.coverage.due_kinds(plan));
            scenarios
                .file_operations
                .clone_from(&self.coverage.crash_points.census);
        }
        let patience = due.iter().map(|it| {
            (
                it.first_state(),
                self.coverage.budgets.patience(it.first_state()),
            )
        });
        scenarios.patience = patience.filter(|(_, factor)| *factor > 1).collect();
        (scenarios.order, scenarios.start_cost_ms) = (due, self.start_cost_ms);
        scenarios.files.extend(file);
        plan.faults.scenarios = Some(scenarios);
        Ok(())
    }
}

pub(super) fn crashes_a_node(kind: Kind) -> bool {
    matches!(
        kind,
        Kind::Kill | Kind::PowerLoss | Kind::CrashPoint | Kind::TornWrite | Kind::Failpoint
    )
}
