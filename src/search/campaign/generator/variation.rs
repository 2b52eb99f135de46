//! Varies a plan for the strategies that are due: its nodes, options, load, length and scenarios.

use std::collections::BTreeSet;

use faults::kinds::Kind;
use faults::scenario::{Load, Scenario, State};
use faults::schedule::Schedule;

use super::{
    NOMINAL_ELECTION_MS, PlanGenerator, SHORT_ELECTIONS, SHORT_MS, Strategy, settings, strategies,
};
use crate::plan::PlanError;
use crate::plan::format::Plan;
use crate::plan::scenarios::ScenarioPlan;

/// By what factor a run is longer than a short one.
const LENGTHS: [u64; 16] = [4, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1];
/// The time left must hold this many long runs. Their scenes can take twice as long as planned.
const LONG_RUNS_LEFT_MIN: u64 = 10;
/// The length of a run of walks in election timeouts, and in starts of a node if that is more, and its bounds.
/// The cluster's own start and end then cost little.
const WALK_ELECTIONS: u64 = 40;
const WALK_STARTS: u64 = 50;
const WALK_MS: (u64, u64) = (SHORT_MS.0, 90_000);

impl PlanGenerator {
    pub(super) fn vary_size(&mut self, plan: &mut Plan) {
        if let Some(nodes) = self.bags.deal("nodes", &self.sizes) {
            plan.system.set_nodes(Some(nodes as u64));
        }
        // A single node is tested by what it recovers. Only walks give it other faults.
        if plan.system.nodes.len() == 1 && self.sizes.iter().any(|nodes| *nodes > 1) {
            plan.faults
                .kinds
                .retain(|kind, _| crashes_a_node(*kind) || kind.needs_versions());
        }
    }

    /// Takes the smallest of the campaign's sizes that survives the loss of a node, if there is one.
    pub(super) fn use_smallest_cluster(&self, plan: &mut Plan) {
        if let Some(nodes) = self.sizes.iter().filter(|nodes| **nodes >= 3).min() {
            plan.system.set_nodes(Some(*nodes as u64));
        }
    }

    pub(super) fn vary(
        &mut self,
        plan: &mut Plan,
        ranked: &[Strategy],
        left_ms: u64,
    ) -> Result<(), PlanError> {
        let definition = self.leaks.narrow(plan.system.definition()?);
        // Some races need two threads.
        if plan.deterministic.is_some() && self.bags.deal("Go threads", &[1, 1, 1, 2]) == Some(1) {
            plan.use_one_go_thread();
        }
        let strategies::Content { due, load, files } = self.content(plan, ranked);
        let is_walk = matches!(due.first(), Some(Scenario::Walk | Scenario::Generated));
        let met = |option: &str, value: &str| {
            let has_met = |scenario: &&Scenario| {
                self.coverage
                    .met
                    .contains(&(**scenario, option.into(), value.into()))
            };
            let likely = due.iter().take(strategies::SCENARIOS_PER_RUN);
            likely.filter(has_met).count()
        };
        settings::vary_options(plan, &definition, &mut self.bags, met);
        settings::space_snapshots(plan, load, &definition, &self.base.system.options);
        let timing = self.timing(plan)?;
        let election_ms = timing.map_or(NOMINAL_ELECTION_MS, |timing| timing.election_ms);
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
            lag_writes: timing.and_then(|timing| {
                timing.lag_writes(
                    plan.trailing_writes()
                        .filter(|_| !plan.can_drop_trailing_writes()),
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
        let is_long = left_ms > LONG_RUNS_LEFT_MIN * long_ms && load != Load::Dense;
        let start_cost_ms =
            (self.start_cost_ms).or(timing.map(|timing| (timing.start_ms / 2).min(election_ms)));
        let usual_ms = match start_cost_ms.filter(|_| is_walk) {
            Some(start_cost_ms) => (WALK_ELECTIONS * election_ms)
                .max(WALK_STARTS * start_cost_ms)
                .min(left_ms / 2)
                .clamp(WALK_MS.0, WALK_MS.1),
            None if is_long => long_ms,
            None => short_ms,
        };
        plan.duration_ms = self.run_time_ms.unwrap_or(usual_ms);
        let among = BTreeSet::from_iter(due.iter().copied());
        match timing.filter(|_| !among.is_empty()) {
            Some(timing) => {
                self.leave_out_kinds(plan, &among);
                let mut scenarios = ScenarioPlan::of(plan, &definition, among, timing);
                (scenarios.order, scenarios.start_cost_ms) = (due, self.start_cost_ms);
                let aims = BTreeSet::from_iter(scenarios.among.iter().map(|it| it.aim()));
                if is_walk || aims.contains(&State::CrashedAtOperation) {
                    scenarios.points = self.coverage.crash_points.due(plan.crashes(), plan.seed);
                }
                if is_walk || aims.contains(&State::FailpointFired) {
                    scenarios.failpoints = self.coverage.inside.due_failpoints(plan.seed);
                }
                let firsts = (scenarios
                    .among
                    .iter()
                    .map(|scenario| scenario.first_state()))
                .chain((load == Load::Snapshots).then_some(State::SnapshotInstalled));
                scenarios.patience = firsts
                    .map(|state| (state, self.coverage.budgets.patience(state)))
                    .filter(|(_, factor)| *factor > 1)
                    .collect();
                (scenarios.load, scenarios.files) = (is_walk.then_some(load), files);
                // Few faults take effect in an idle cluster.
                if is_walk && load != Load::Idle {
                    scenarios.extra_kinds = self.coverage.due_kinds(plan, &mut self.bags.stream);
                }
                plan.faults.scenarios = Some(scenarios);
            }
            None => {
                self.choose_timed_kinds(plan, ranked[0]);
                if !self.typed.has_rhythm() {
                    plan.follow_election(election_ms);
                    plan.duration_ms = self.run_time_ms.unwrap_or(plan.duration_ms);
                }
            }
        }
        Ok(())
    }
}

pub(super) fn crashes_a_node(kind: Kind) -> bool {
    [
        Kind::Kill,
        Kind::PowerLoss,
        Kind::CrashPoint,
        Kind::TornWrite,
        Kind::Failpoint,
    ]
    .contains(&kind)
}

/// Returns a plan with the settings, kinds and scenarios of another, and without a schedule.
pub(super) fn redrawn(other: &Plan, seed: u64) -> Plan {
    let mut plan = other.clone();
    (plan.seed, plan.schedule, plan.images) = (seed, Schedule::default(), None);
    (plan.workload.left_out, plan.check.set_aside) = Default::default();
    if let Some(scenarios) = &mut plan.faults.scenarios {
        scenarios.among = scenarios.scenes.iter().map(|it| it.scenario).collect();
    }
    plan
}
