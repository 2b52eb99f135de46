//! Sets a run up for its scenarios: its nodes, kinds of faults, options, load and length.

use faults::kinds::Kind;
use faults::scenario::{Load, Scenario, State};

use super::{Drawn, Planner, Purpose, settings};
use crate::plan::format::Plan;
use crate::plan::scenarios::{NOMINAL_ELECTION_MS, ScenarioPlan};
use crate::plan::{self, PlanError};
use crate::search::campaign::{Doubt, Omission};

/// The length of a run of scripts in election timeouts, and its bounds.
const SHORT_ELECTIONS: u64 = 30;
pub(super) const SHORT_MS: (u64, u64) = (6_000, 30_000);
/// The length of a run of walks in election timeouts, and in starts of a node if that is more, and its bounds.
/// The cluster's own start and end then cost little.
const WALK_ELECTIONS: u64 = 75;
const WALK_STARTS: u64 = 50;
const WALK_MS: (u64, u64) = (SHORT_MS.0, 60_000);
/// With more kinds of faults at fixed times, each would come too seldom to take effect.
const TIMED_KINDS_MAX: usize = 4;

impl Planner {
    pub(super) fn vary_size(&mut self, plan: &mut Plan) {
        let sizes = &self.space.sizes;
        if let Some(nodes) = self.bags.deal("nodes", sizes) {
            plan.system.set_nodes(Some(nodes as u64));
        }
        // A single node is tested by what it recovers. Only walks give it other faults.
        if plan.system.nodes.len() == 1 && sizes.iter().any(|nodes| *nodes > 1) {
            (plan.faults.kinds).retain(|kind, _| crashes_a_node(*kind) || kind.needs_versions());
        }
    }

    /// Removes the kinds that a run's omissions go without, as long as some remain. Named scenarios need theirs.
    pub(super) fn avoid_kinds(&self, run: &mut Drawn) {
        let is_free = self.space.named.is_empty() && self.space.files.is_empty();
        for omission in run.omissions.iter().filter(|_| is_free) {
            if let Omission::Faults(stage) = omission {
                let mut rest = run.plan.faults.kinds.clone();
                rest.retain(|kind, _| !stage.comes_with(*kind) || self.must_keep(*kind));
                // Lasting damage is fair only within a scenario, which needs other faults.
                if rest.keys().any(|kind| !kind.damage_lasts()) {
                    run.plan.faults.kinds = rest;
                }
            }
        }
    }

    /// A kind that was asked for by name is in every run until it has taken effect.
    fn must_keep(&self, kind: Kind) -> bool {
        let faults = &self.space.base.faults;
        kind.needs_versions()
            || faults.must_have.contains(&kind)
            || faults.required && !self.lessons.exercised.contains(&kind)
    }

    /// Keeps a few kinds: first some that have had no effect yet, and then the others in turn.
    fn choose_timed_kinds(&mut self, plan: &mut Plan) {
        let mut cards = Vec::from_iter(plan.faults.kinds.keys().copied());
        cards.retain(|kind| !self.must_keep(*kind));
        // Outside their scenarios, bit flips corrupt a majority, which no system survives.
        if self.space.wanted.iter().any(|it| it.is_last()) && cards.len() > 1 {
            cards.retain(|kind| !kind.damage_lasts());
        }
        let mut dealt = self.lessons.due_kinds(plan);
        dealt.truncate(TIMED_KINDS_MAX - 1);
        dealt
            .extend((dealt.len()..TIMED_KINDS_MAX).filter_map(|_| self.bags.deal("kinds", &cards)));
        (plan.faults.kinds).retain(|kind, _| dealt.contains(kind) || self.must_keep(*kind));
    }

    /// Draws a run that begins with the `due` scenarios. Without any, its faults come at fixed times.
    pub(super) fn stage(
        &mut self,
        run: &mut Drawn,
        due: Vec<Scenario>,
        load: Option<Load>,
    ) -> Result<(), PlanError> {
        let Planner {
            space,
            lessons,
            bags,
            ..
        } = self;
        let (plan, left_ms) = (&mut run.plan, run.left_ms);
        let definition = lessons.leaks.narrow(plan.system.definition()?);
        // Some races need two threads.
        if plan.deterministic.is_some() && bags.deal("Go threads", &[1, 1, 1, 2]) == Some(1) {
            plan.use_one_go_thread();
        }
        let is_custom = due == [Scenario::Custom];
        let file = is_custom
            .then(|| bags.deal("files", &space.files))
            .flatten();
        let load = (load.or(file.as_ref().and_then(|file| file.load)))
            .unwrap_or(due.first().map_or(Load::Any, |first| first.load()));
        let is_walk = matches!(due.first(), Some(Scenario::Walk | Scenario::Generated));
        settings::vary_options(plan, &definition, bags);
        settings::fit_intervals(
            plan,
            (load, is_walk),
            &definition,
            &space.base.system.options,
        );
        let stores_text = lessons.has_read_text == Some(true)
            || plan.has_kv() && !Doubt::settled(plan, &space.typed).contains(&Doubt::Text);
        let needs = settings::Needs::of(plan, (load, is_walk), space.timing(plan)?, stores_text);
        settings::vary_load(plan, needs, &space.typed, bags);
        // A walk for another purpose needs its own settings.
        if needs.may_preload && run.purpose == Purpose::Search {
            lessons.preload.share(plan);
        }

        let timing = space.timing(plan)?;
        let election_ms = timing.map_or(NOMINAL_ELECTION_MS, |timing| timing.election_ms);
        let guessed_ms = timing.map(|timing| (timing.start_ms / 2).min(election_ms));
        let usual_ms = match lessons.start_cost_ms.or(guessed_ms).filter(|_| is_walk) {
            Some(start_ms) => ((WALK_ELECTIONS * election_ms).max(WALK_STARTS * start_ms))
                .min(left_ms / 2)
                .clamp(WALK_MS.0, WALK_MS.1),
            None => (SHORT_ELECTIONS * election_ms)
                .min(left_ms)
                .clamp(SHORT_MS.0, SHORT_MS.1),
        };
        plan.duration_ms = space.run_time_ms.unwrap_or(usual_ms);
        let Some(timing) = timing.filter(|_| !due.is_empty()) else {
            self.choose_timed_kinds(plan);
            if !self.space.typed.has_rhythm() {
                plan.follow_election(election_ms);
                plan.duration_ms = self.space.run_time_ms.unwrap_or(plan.duration_ms);
            }
            return draw_faults(plan);
        };
        let among = due.iter().copied().collect();
        let mut scenarios = ScenarioPlan::of(plan, &definition, among, timing);
        let aims_at = |state| is_walk || due.iter().any(|scenario| scenario.aim() == state);
        if aims_at(State::CrashedAtOperation) {
            scenarios.points = lessons.crash_points.due(plan.crashes(), plan.seed);
        }
        if aims_at(State::FailpointFired) {
            scenarios.failpoints = lessons.inside.due_failpoints(plan.seed);
        }
        if is_walk {
            (scenarios.load, scenarios.extra_kinds) = (Some(load), lessons.due_kinds(plan));
            scenarios.file_operations = lessons.crash_points.census.clone();
        }
        (scenarios.order, scenarios.start_cost_ms) = (due, lessons.start_cost_ms);
        scenarios.files.extend(file);
        plan.faults.scenarios = Some(scenarios);
        draw_faults(plan)
    }
}

pub(super) fn draw_faults(plan: &mut Plan) -> Result<(), PlanError> {
    plan.validate()?;
    plan::draw(plan)?;
    // The crash points of a scenario file stay as the user wrote them.
    if (plan.faults.scenarios.as_ref()).is_none_or(|drawn| drawn.files.is_empty()) {
        plan.draw_reorderings();
    }
    Ok(())
}

pub(super) fn crashes_a_node(kind: Kind) -> bool {
    use Kind::{CrashPoint, Failpoint, Kill, PowerLoss, TornWrite};
    matches!(kind, Kill | PowerLoss | CrashPoint | TornWrite | Failpoint)
}
