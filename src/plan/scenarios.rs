//! The scenarios of a plan and the system timing they assume.

use std::collections::BTreeSet;
use std::sync::Arc;

use faults::kinds::{CrashKind, Family, Kind, Point};
use faults::scenario::{Load, Offer, Scenario, ScenarioFile, Scene, Staging, Traits};
use faults::schedule::{Draw, DrawError, Event, Schedule};
use faults::target::{Census, Purpose};
use faults::{Profile, Timing};
use serde::{Deserialize, Serialize};
use systems::definition::Definition;
use workloads::Workload;
use workloads::kinds::{Data, Draws, KV};

use super::PlanError;
use super::format::Plan;
use super::images::ImagePlan;
use super::{origin, scenario_files};
use crate::plan::options::PlanArgs;

/// The longest election timeout or start-up time.
pub(super) const TIME_MS_MAX: u64 = 600_000;
const ELECTION_MS_MIN: u64 = 10;
/// What stands in for the election timeout of a system that has none, or whose timeout is not known.
pub(crate) const NOMINAL_ELECTION_MS: u64 = 400;
/// What stands in for it in the runs that measure it. No measurement is rounded to either of these.
pub(crate) const MEASURING_ELECTION_MS: u64 = 200;
/// With fewer nodes, hardly any script fits.
const NODES_MIN: usize = 3;

/// The scenarios of a run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ScenarioPlan {
    /// The scenarios to choose from.
    pub among: BTreeSet<Scenario>,
    /// Those to begin with, in this order. A campaign puts the least played first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) order: Vec<Scenario>,
    /// Whether the user named them. A run that lacks the faults for one is then refused.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) required: bool,
    /// The assumed timing of the system.
    pub timing: Timing,
    /// The events that the system logs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<Event>,
    /// The points to crash at, the most wanted first. A campaign learns them from its runs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub points: Vec<Point>,
    /// How often the nodes made each kind of file operation in a campaign's earlier runs.
    #[serde(default, skip_serializing_if = "Census::is_empty")]
    pub(crate) file_operations: Census,
    /// The failpoints to arm, the most wanted first. A campaign learns them too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failpoints: Vec<String>,
    /// The system's commands.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub commands: Vec<Offer>,
    /// The user's scenarios.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) files: Vec<ScenarioFile>,
    /// What the clients do, if a campaign has chosen that for a walk.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) load: Option<Load>,
    /// The kinds that walks add to their own. A campaign names those that it lacks.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) extra_kinds: Vec<Kind>,
    /// The processor time of one node's start. A campaign measures it, and plans fewer restarts if it is high.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) start_cost_ms: Option<u64>,
    /// The chosen scenarios, in order.
    #[serde(default)]
    pub scenes: Vec<Scene>,
}

impl ScenarioPlan {
    pub(crate) fn new(among: BTreeSet<Scenario>, timing: Timing) -> Self {
        ScenarioPlan {
            among,
            order: Vec::new(),
            required: false,
            timing,
            events: Vec::new(),
            points: Vec::new(),
            file_operations: Census::new(),
            failpoints: Vec::new(),
            commands: Vec::new(),
            files: Vec::new(),
            load: None,
            extra_kinds: Vec::new(),
            start_cost_ms: None,
            scenes: Vec::new(),
        }
    }

    /// Creates scenarios that use all that a definition offers.
    pub(crate) fn of(
        plan: &Plan,
        definition: &Definition,
        among: BTreeSet<Scenario>,
        timing: Timing,
    ) -> Self {
        ScenarioPlan {
            events: Event::ALL
                .iter()
                .copied()
                .filter(|event| definition.shows(*event))
                .collect(),
            commands: plan.drawn_commands(),
            ..ScenarioPlan::new(among, timing)
        }
    }

    pub(super) fn draw(&mut self, draw: &Draw<'_>, plan: &Plan) -> Result<Schedule, DrawError> {
        let mut staging = Staging::new(&self.among, self.timing, plan.faults.required);
        staging.judges_liveness = plan.judges_liveness();
        staging.judges_partial_partitions = plan.survives_partial_partitions();
        staging.judges_hung_disks = plan.survives_hung_disk();
        staging.steers_clients = plan.steers_clients();
        staging.trailing_writes = plan.trailing_writes();
        staging.restart_drops_trailing = plan.can_drop_trailing_writes();
        staging.order = &self.order;
        staging.events = &self.events;
        staging.points = &self.points;
        staging.census = &self.file_operations;
        staging.failpoints = &self.failpoints;
        staging.commands = &self.commands;
        staging.traits = plan.traits();
        staging.files = &self.files;
        staging.extra_kinds = &self.extra_kinds;
        staging.load = self.load;
        staging.lease_ms = plan.usual_lease_ms();
        staging.start_cost_ms = self.start_cost_ms.map(|cost_ms| cost_ms.min(TIME_MS_MAX));
        let (schedule, scenes) = Schedule::draw_scenarios(draw, &staging)?;
        self.scenes = scenes;
        Ok(schedule)
    }
}

impl Plan {
    /// The scenarios in its schedule, in order.
    pub fn scenes(&self) -> &[Scene] {
        self.faults
            .scenarios
            .as_ref()
            .map_or(&[], |plan| &plan.scenes)
    }

    pub(crate) fn has_scene(&self, scenario: Scenario) -> bool {
        (self.scenes().iter()).any(|scene| scene.scenario == scenario)
    }

    /// Returns the name of a scene's scenario, which may be the user's.
    pub(crate) fn name_of(&self, scene: &Scene) -> &str {
        let file = || self.faults.scenarios.as_ref()?.files.get(scene.file?);
        file().map_or(scene.scenario.name(), |file| &file.name)
    }

    /// Returns the timing of its scenarios. `election_ms` overrides the definition.
    pub(crate) fn timing(&self, election_ms: Option<u64>) -> Result<Option<Timing>, PlanError> {
        let definition = self.system.definition()?;
        let never_elects = !definition.has_elections() && !definition.infers_leader();
        let timing = |election_ms| definition.timing_with(&self.system.options, election_ms);
        Ok(match timing(election_ms)? {
            None if never_elects && self.may_guess_timeout() => timing(Some(NOMINAL_ELECTION_MS))?,
            known => known,
        })
    }

    /// A guessed election timeout must not set the limit of liveness.
    fn may_guess_timeout(&self) -> bool {
        let definition = self.system.definition();
        definition.is_ok_and(|definition| self.default_liveness_limit_ms(&definition).is_none())
    }

    /// Returns whether it can have walks although it has no scripts.
    pub(crate) fn can_walk(&self, timing: Option<Timing>) -> bool {
        self.maelstrom.is_none()
            && self.tests.is_none()
            && self.can_play(Scenario::Walk, self.system.main_count())
            && (timing.is_some() || self.may_guess_timeout())
    }

    pub(crate) fn has_snapshots(&self) -> bool {
        (self.system.definition()).is_ok_and(|definition| definition.tells_of_snapshots())
    }

    fn traits(&self) -> Traits {
        Traits {
            has_snapshots: self.has_snapshots(),
            may_idle: self.has_independent_operations(),
            may_disturb_start: self.why_first_start_is_spared().is_none()
                && self.workload.preload_seed.is_none(),
            rejoins_empty: self.rejoins_empty(),
        }
    }

    /// Returns the definition of nodes that run on this machine.
    pub(super) fn local_definition(&self) -> Option<Arc<Definition>> {
        let is_local = self.maelstrom.is_none() && self.system.is_here();
        self.system.definition().ok().filter(|_| is_local)
    }

    pub(super) fn captures_at_start(&self) -> bool {
        self.system.definition().is_ok_and(|definition| {
            let start = &definition.start;
            (start.each.iter().chain(&start.bootstrap)).any(|step| !step.capture.is_empty())
        })
    }

    /// Returns why no fault can hit the first start: the run could not start such nodes again by itself.
    pub(crate) fn why_first_start_is_spared(&self) -> Option<&'static str> {
        let Some(definition) = self.local_definition() else {
            return Some("its nodes are not those of a definition on this machine");
        };
        let start = &definition.start;
        let obstacles = [
            (!definition.groups.is_empty(), "the system has groups"),
            (start.one_by_one, "the nodes start one by one"),
            (
                !definition.node.args_of_new_cluster.is_empty(),
                "one start alone creates the cluster",
            ),
            (
                self.captures_at_start(),
                "the clients need what the steps of [start] capture",
            ),
        ];
        obstacles
            .into_iter()
            .find_map(|(is_there, why)| is_there.then_some(why))
    }

    /// Returns whether its clients can send long texts for its values. The system need not store them.
    pub(crate) fn takes_large_values(&self) -> bool {
        let has_mix = workloads::kinds::find(&self.workload.name).is_some_and(Workload::has_mix);
        has_mix && self.maelstrom.is_none() && !self.has_only_tests()
    }

    /// Returns whether its system has the workload `kv`, and so is known to store text.
    pub(crate) fn has_kv(&self) -> bool {
        let has_kv =
            |definition: Arc<Definition>| definition.workloads.iter().any(|name| name == KV.name);
        self.system.definition().is_ok_and(has_kv)
    }

    /// Returns a named scenario that cannot do without this kind of fault, as the schedule has it.
    pub(crate) fn scenario_that_needs(&self, kind: Kind, available: &[Kind]) -> Option<Scenario> {
        let named = self
            .faults
            .scenarios
            .as_ref()
            .filter(|plan| plan.required)?;
        let scheduled = |scenario| {
            let faults = self.schedule.faults.iter().filter(move |fault| {
                let scene = named
                    .scenes
                    .iter()
                    .rfind(|scene| scene.first_fault <= fault.id);
                scene.is_some_and(|scene| scene.scenario == scenario)
            });
            BTreeSet::from_iter(faults.map(|fault| fault.action.kind()))
        };
        named.among.iter().copied().find(|scenario| {
            let mut left = self.faults.kinds.clone();
            left.retain(|kind, _| available.contains(kind));
            // It may have a choice of kinds, and have drawn only those that are unavailable.
            let drawn = scheduled(*scenario);
            let is_void = drawn.contains(&kind)
                && !drawn
                    .iter()
                    .any(|kind| left.contains_key(kind) && scenario.uses(*kind));
            scenario.uses(kind) && (is_void || !scenario.fits(&left, self.system.main_count()))
        })
    }

    pub(crate) fn trailing_writes(&self) -> Option<u64> {
        self.system
            .definition()
            .ok()?
            .trailing_writes(&self.system.options)
            .ok()?
    }

    /// Returns whether scenarios can restart nodes instead of waiting for the trailing writes.
    pub(crate) fn can_drop_trailing_writes(&self) -> bool {
        self.faults.kinds.contains_key(&Kind::Kill)
            && self
                .system
                .definition()
                .is_ok_and(|definition| definition.snapshots.restart_drops_trailing)
    }

    /// Returns whether each operation stands alone. One of a lock or a watch continues an earlier one.
    pub(crate) fn has_independent_operations(&self) -> bool {
        let workload = self.workload_kind();
        let is_independent =
            workload.is_some_and(|workload| !matches!(workload.draws, Draws::Generator { .. }));
        is_independent && self.maelstrom.is_none() && !self.has_only_tests()
    }

    /// Returns whether the run can choose the node of each operation, as `targets_get` needs.
    pub(crate) fn steers_clients(&self) -> bool {
        self.has_independent_operations()
            && self
                .system
                .client()
                .is_ok_and(|client| client.asks_any_node())
            && self
                .system
                .definition()
                .is_ok_and(|definition| definition.groups.is_empty())
    }

    /// Returns whether drawn faults leave out compactions. These remove the events that the last
    /// watches must read, so the run could never be valid.
    pub(super) fn spares_history(&self) -> bool {
        workloads::kinds::find(&self.workload.name)
            .is_some_and(|workload| workload.data == Some(Data::Watch))
            && !self.faults.required
    }

    /// Returns the commands that drawn faults may run.
    pub(super) fn drawn_commands(&self) -> Vec<Offer> {
        let definition = self.system.definition();
        let mut offers = definition
            .map(|definition| definition.offered_commands())
            .unwrap_or_default();
        offers.retain(|offer| offer.does != Some(Purpose::Compact) || !self.spares_history());
        offers
    }

    /// Returns how drawn crash points may crash a node.
    pub(crate) fn crashes(&self) -> &'static [CrashKind] {
        match self.why_excluded_anywhere(Kind::PowerLoss).is_some() {
            true => &[CrashKind::Kill],
            false => CrashKind::ALL,
        }
    }

    /// Returns the scenarios that the plan's fault kinds and cluster size allow.
    pub(crate) fn fitting_scenarios(&self) -> BTreeSet<Scenario> {
        let fits = |it: &Scenario| self.can_play(*it, self.system.main_count());
        built_in().filter(fits).collect()
    }

    /// Returns whether the plan's fault kinds and commands allow a scenario on so many nodes.
    pub(crate) fn can_play(&self, scenario: Scenario, nodes: usize) -> bool {
        scenario.fits(&self.faults.kinds, nodes)
            && scenario.finds_command(&self.drawn_commands())
            && !self.lacks_learners_for(scenario)
    }

    /// Returns whether a removed node of the system can return only without its data.
    pub(crate) fn rejoins_empty(&self) -> bool {
        let definition = self.system.definition();
        definition.is_ok_and(|definition| definition.members.is_some() && !definition.readmits())
    }

    /// A removal can stand in for a demotion, but an empty node cannot join while it is cut off.
    fn lacks_learners_for(&self, scenario: Scenario) -> bool {
        scenario == Scenario::UnheardPromotion
            && self.rejoins_empty()
            && !(self.system.definition()).is_ok_and(|definition| definition.has_learners())
    }

    /// Returns why the plan cannot have scenarios at any of these sizes, regardless of timing.
    pub(crate) fn why_no_scenarios(&self, sizes: &[usize]) -> Option<NoScenarios> {
        let fits = |nodes: &usize| built_in().any(|it| self.can_play(it, *nodes));
        if !self
            .system
            .definition()
            .is_ok_and(|definition| definition.has_elections() || definition.infers_leader())
        {
            Some(NoScenarios::NoElections)
        } else if self.faults.kinds.keys().any(|kind| kind.needs_versions()) {
            Some(NoScenarios::Upgrades)
        } else if sizes.iter().any(|nodes| *nodes >= NODES_MIN && fits(nodes)) {
            None
        } else if fits(&NODES_MIN) {
            Some(NoScenarios::FewNodes)
        } else {
            Some(NoScenarios::NoFaults)
        }
    }

    /// Returns whether crash images must come from a run with faults at fixed times.
    pub(crate) fn lacks_tour(&self, sizes: &[usize]) -> bool {
        let fits = |nodes: &usize| self.can_play(Scenario::CrashImages, *nodes);
        self.why_no_scenarios(sizes).is_some() || !sizes.iter().any(fits)
    }

    /// Returns the options with which the plan would have scenarios all the same.
    pub(crate) fn way_to_scenarios(&self, why: NoScenarios) -> Option<String> {
        use NoScenarios::{FewNodes, NoElections};
        let main = self.system.definition().ok()?;
        let is_fit = |it: &Definition| {
            it.group != main.group && it.has_elections() && it.nodes >= NODES_MIN as u64
        };
        let group = main.each_group().into_iter().find(is_fit);
        let group = group.filter(|_| matches!(why, NoElections | FewNodes));
        let ways = [
            (why == FewNodes).then(|| format!("--nodes {NODES_MIN} runs them")),
            (group.and_then(|it| it.group))
                .map(|it| format!("--group {it} runs them on that group")),
        ];
        Some(Vec::from_iter(ways.into_iter().flatten()).join("; ")).filter(|it| !it.is_empty())
    }
}

/// Why a plan cannot have scenarios.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::Display)]
pub(crate) enum NoScenarios {
    #[strum(to_string = "the system's definition says that it never elects a leader")]
    NoElections,
    #[strum(to_string = "upgrades are scheduled at fixed times")]
    Upgrades,
    #[strum(to_string = "they need at least 3 nodes")]
    FewNodes,
    #[strum(to_string = "none is made of the run's faults")]
    NoFaults,
    #[strum(
        to_string = "--fault-interval, --fault-duration and --fault-overlap are for faults at fixed times"
    )]
    Rhythm,
}

/// Returns the scenarios that can be drawn freely. The tour of crash images and `growth` need a run of their own.
pub(crate) fn built_in() -> impl Iterator<Item = Scenario> {
    (Scenario::ALL.iter().copied()).filter(|scenario| {
        !matches!(
            scenario,
            Scenario::Custom | Scenario::CrashImages | Scenario::Growth
        )
    })
}

/// The scenarios that `--scenarios` names; `None` if it has `all`. `Custom` stands for its files.
pub(crate) fn named(text: &str) -> Result<Option<BTreeSet<Scenario>>, PlanError> {
    if text.trim() == "none" {
        return Ok(Some(BTreeSet::new()));
    }
    let read = |word: &str| match word.parse() {
        _ if word == "all" => Ok(None),
        _ if scenario_files::is_path(word) => Ok(Some(Scenario::Custom)),
        Ok(Scenario::Custom) => Err(PlanError::new("a custom scenario is named by its file")
            .with_hint("--scenarios ./mine.toml")),
        parsed => parsed
            .map(Some)
            .map_err(|error: faults::UnknownName| PlanError::new(error.to_string())),
    };
    let words: Result<Vec<_>, _> = text.split(',').map(str::trim).map(read).collect();
    Ok(words?.into_iter().collect())
}

/// Rejects requested scenarios that cannot run at any of these cluster sizes.
pub(crate) fn refuse_unplayable(
    plan: &Plan,
    args: &PlanArgs,
    named: Option<&BTreeSet<Scenario>>,
    sizes: &[usize],
) -> Result<(), PlanError> {
    let rhythm = args.has_rhythm().then_some(NoScenarios::Rhythm);
    let fits = |it: &Scenario| sizes.iter().any(|nodes| plan.can_play(*it, *nodes));
    let all_named_fit = named.is_some_and(|named| named.iter().all(fits));
    let obstacle = plan.why_no_scenarios(sizes).filter(|why| match why {
        NoScenarios::FewNodes => !all_named_fit,
        NoScenarios::NoElections => named != Some(&BTreeSet::from([Scenario::Walk])),
        _ => true,
    });
    if let Some(why) = obstacle.or(rhythm) {
        let error = PlanError::new(format!("no scenarios can be generated: {why}"));
        let hint = plan.way_to_scenarios(why);
        return Err(error.with_hint(
            hint.as_deref()
                .unwrap_or("--scenarios none generates single faults"),
        ));
    }
    match named.into_iter().flatten().find(|it| !fits(it)) {
        None => Ok(()),
        Some(unfit) if plan.lacks_learners_for(*unfit) => Err(PlanError::new(format!(
            "the scenario {unfit} needs learners, or nodes that can rejoin with their data"
        ))
        .with_hint("if the system has learners, add `learner` to [members.requests]")),
        Some(unfit) => {
            let error = PlanError::new(format!("the scenario {unfit} needs {}", unfit.needs()));
            Err(error.with_hint(
                "--faults or --profile say which faults a run has, --nodes how many nodes",
            ))
        }
    }
}

/// Applies `--scenarios` and `--election-timeout`. The profile `explore` means all scenarios.
pub(super) fn overlay(
    plan: &mut Plan,
    args: &PlanArgs,
    time_ms: Option<u64>,
) -> Result<(), PlanError> {
    let typed = &args.scenarios;
    let explores = args.profile.as_deref() == Some(Profile::Explore.name());
    let Some(text) = typed.scenarios.as_deref().or(explores.then_some("all")) else {
        match (&mut plan.faults.scenarios, typed.election_timeout) {
            (Some(scenarios), Some(time_ms)) => scenarios.timing.election_ms = time_ms,
            (None, Some(_)) if args.plan.is_some() && args.profile.is_none() => {
                let error = PlanError::new("--election-timeout: the plan has its own times");
                return Err(
                    error.with_hint("add --profile or --scenarios to regenerate its faults")
                );
            }
            _ => {}
        }
        return Ok(());
    };
    let named = named(text)?;
    plan.seeks_growth = false;
    if named.as_ref().is_some_and(BTreeSet::is_empty) {
        plan.faults.scenarios = None;
        return Ok(());
    }
    let definition = plan.system.definition()?;
    if args.faults.is_none() && args.profile.is_none() && args.plan.is_none() {
        if named
            .iter()
            .flatten()
            .any(|scenario| *scenario == Scenario::Walk)
        {
            plan.faults.profile = Profile::Explore;
            let mut explored = Kind::of_profile(Profile::Explore);
            explored.retain(|kind, _| plan.why_excluded(*kind).is_none());
            plan.faults.kinds.extend(explored);
            plan.add_kinds_of_walks();
        }
        // Any system that takes partitions must take these too.
        for kind in named
            .iter()
            .flatten()
            .flat_map(|scenario| scenario.needed_kinds())
        {
            if kind.family() == Family::Network && plan.why_excluded(*kind).is_none() {
                plan.faults.kinds.entry(*kind).or_insert(1);
            }
        }
    }
    if let Some(named) = named
        .as_ref()
        .filter(|named| named.contains(&Scenario::CrashImages))
    {
        plan.prepare_tour(args, named.len() == 1)?;
        let images = ImagePlan {
            time_ms: plan.duration_ms,
            required: true,
            ..ImagePlan::default()
        };
        plan.boot_images(images, args);
        if named.len() == 1 && plan.lacks_tour(&[plan.system.main_count()]) {
            plan.faults.scenarios = None;
            return Ok(());
        }
    }
    if let Some(named) = named.as_ref().filter(|it| it.contains(&Scenario::Growth)) {
        if named.len() > 1 {
            return Err(PlanError::new("the scenario growth needs a run of its own")
                .with_hint("name it alone, or use `whitewater campaign`"));
        }
        plan.seek_growth(args)?;
    }
    let sources = scenario_files::read_all(text)?;
    sources.iter().try_for_each(|source| source.check(plan))?;
    refuse_unplayable(plan, args, named.as_ref(), &[plan.system.main_count()])?;
    let timing = plan.timing(typed.election_timeout)?.ok_or_else(|| {
        PlanError::new(format!("scenarios need the election timeout of {}", definition.name))
            .with_hint("--election-timeout 1s, or [timing] in its definition; `whitewater campaign` measures it")
    })?;
    if plan.seeks_growth {
        plan.duration_ms = time_ms.unwrap_or(super::growth::duration_ms(timing));
    }
    let required = named.is_some();
    let mut among = named.unwrap_or_else(|| plan.fitting_scenarios());
    among.extend(sources.first().map(|_| Scenario::Custom));
    plan.faults.scenarios = Some(ScenarioPlan {
        required,
        files: sources.into_iter().map(|source| source.file).collect(),
        ..ScenarioPlan::of(plan, &definition, among, timing)
    });
    Ok(())
}

/// Rejects timings outside the range that schedule generation supports.
pub(crate) fn validate(timing: Option<Timing>) -> Result<(), PlanError> {
    validate_time(
        "election timeout",
        timing.map(|it| it.election_ms),
        ELECTION_MS_MIN,
    )?;
    validate_time("start-up time", timing.map(|it| it.start_ms), 0)
}

pub(super) fn validate_typed_election(election_ms: u64) -> Result<(), PlanError> {
    origin::bound(
        "--election-timeout",
        election_ms,
        ELECTION_MS_MIN..=TIME_MS_MAX,
        origin::time,
    )
}

fn validate_time(what: &str, time_ms: Option<u64>, least: u64) -> Result<(), PlanError> {
    match time_ms.filter(|it| !(least..=TIME_MS_MAX).contains(it)) {
        None => Ok(()),
        Some(time_ms) => Err(PlanError::new(format!(
            "the {what} is {time_ms} ms, expected {least} to {TIME_MS_MAX}"
        ))),
    }
}
