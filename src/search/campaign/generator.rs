//! Generates a different plan for each run of a campaign from the campaign's seed.

mod coverage;
mod images;
mod kinds;
mod large_values;
mod leaks;
mod simple;
mod staging;
mod strategies;
mod stride;
mod walks;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use faults::kinds::Kind;
use faults::scenario::{PATIENCE_MAX, Scenario, ScenarioFile, Scene, State};
use faults::schedule::Schedule;
use faults::{Profile, Timing};

use super::bags::ShuffleBags;
use super::untried::THIN_PERCENT;
use super::{Doubt, Omission, Untried, measure, settings};
use crate::plan::format::Plan;
use crate::plan::options::PlanArgs;
use crate::plan::scenarios::{NOMINAL_ELECTION_MS, NoScenarios};
use crate::plan::{self, PlanError, scenario_files, scenarios};
use crate::search::load::Demand;
use crate::search::run_summary::RunSummary;
use crate::search::signature::Signature;
use coverage::Coverage;
use faults::target::DiskModel;
use staging::crashes_a_node;
use strategies::STRATEGIES;
use stride::Stride;
pub(super) use walks::Unasked;

/// The bounds of the length of a short run.
const SHORT_MS: (u64, u64) = (6_000, 30_000);
/// The estimated processor time of a usual run.
const USUAL_RUN_S: f64 = 1.0;

/// Varies the plan between runs, using earlier observations of the system and the machine.
#[derive(Debug)]
pub(crate) struct PlanGenerator {
    base: Plan,
    typed: PlanArgs,
    run_time_ms: Option<u64>,
    sizes: Vec<usize>,
    bags: ShuffleBags,
    /// The processor time of each of [`STRATEGIES`], and the scenes of each script.
    strategies: Stride<usize>,
    scripts: Stride<Scenario>,
    /// The strategy of each run under way and its share, by the run's seed.
    under_way: BTreeMap<u64, (usize, f64)>,
    /// Empty if the campaign has no scenarios.
    wanted: BTreeSet<Scenario>,
    files: Vec<ScenarioFile>,
    pub(super) coverage: Coverage,
    images: images::Images,
    leaks: leaks::Leaks,
    walks: walks::Walks,
    /// The election timeout and the start-up time, in milliseconds. If nothing could be measured, the
    /// timeout is only the unit of walks.
    measured: Option<(u64, Option<u64>)>,
    /// The least processor time that a node's start has taken.
    start_cost_ms: Option<u64>,
    /// Whether the system is known to store text, as large values are.
    stores_text: bool,
    /// Whether any run has read a large value back. `None` until one has had some.
    has_read_large: Option<bool>,
    /// Whether a run was drawn with disks that make names durable by themselves.
    has_ordered_disks: bool,
    remarks: Vec<String>,
    /// The only kind of fault of each simple run that is still to come.
    simple_kinds: VecDeque<Option<Kind>>,
    /// The ways around the cell's frequent problems, each with the percentage of runs that take it.
    pub(super) omissions: Vec<(Omission, u64)>,
}

/// A run's plan, and how it differs from the usual search.
#[derive(Debug, Default)]
pub(crate) struct Drawn {
    pub plan: Plan,
    pub omissions: BTreeSet<Omission>,
    pub purpose: Purpose,
    /// The time that the campaign has left for it.
    pub left_ms: u64,
}

/// Why a campaign makes a run.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) enum Purpose {
    #[default]
    Search,
    /// It has at most one kind of fault.
    Simple,
    /// It measures the election timeout.
    Measuring,
    /// It only shows whether the system stores text.
    TextTrial,
    /// It is a walk with a setting that the user has not asked for.
    Trying(Unasked),
    /// It repeats on ext4 the run with this seed, which has failed on strict disks.
    DiskControl { seed: u64, is_retry: bool },
    /// It repeats the first run with this failure.
    Replay(Signature),
}

impl PlanGenerator {
    /// Returns the base plan, and a generator that preserves the user's options. Returns no
    /// generator if `is_fixed` is set or the plan or schedule comes from a file.
    ///
    /// # Errors
    /// Fails if the options are invalid or name a scenario that no run could play.
    pub(crate) fn or_fixed(
        typed: &PlanArgs,
        run_time_ms: Option<u64>,
        fresh_seed: u64,
        is_fixed: bool,
    ) -> Result<(Plan, Option<Self>), PlanError> {
        if is_fixed || typed.plan.is_some() || typed.schedule.is_some() {
            return Ok((Plan::make(typed, run_time_ms, fresh_seed)?, None));
        }
        let generator = PlanGenerator::new(typed, run_time_ms, fresh_seed)?;
        Ok((generator.base.clone(), Some(generator)))
    }

    fn new(typed: &PlanArgs, run_time_ms: Option<u64>, fresh_seed: u64) -> Result<Self, PlanError> {
        let mut args = typed.clone();
        let is_free = args.faults.is_none() && args.profile.is_none();
        if args.faults.is_none() && !args.has_rhythm() {
            args.profile
                .get_or_insert_with(|| Profile::Explore.to_string());
        }
        let asked = args.scenarios.scenarios.replace("none".to_owned());
        let mut base = Plan::make(&args, run_time_ms, fresh_seed)?;
        base.schedule = Schedule::default();
        let mut sizes = settings::sizes(&base, &*base.system.definition()?, typed);
        // Faults that were asked for may need several nodes.
        let mut kinds = base.faults.kinds.keys().copied();
        let suits_one = match base.faults.required {
            true => kinds.all(crashes_a_node),
            false => {
                kinds.any(crashes_a_node)
                    && base.faults.must_have.iter().copied().all(crashes_a_node)
            }
        };
        if !suits_one && sizes.iter().any(|nodes| *nodes > 1) {
            sizes.retain(|nodes| *nodes > 1);
        }
        let named = asked.as_deref().map_or(Ok(None), scenarios::named)?;
        let mut wanted = named.clone().unwrap_or_else(|| {
            scenarios::built_in()
                .filter(|scenario| !scenario.is_part_of_walk())
                .collect()
        });
        if wanted.contains(&Scenario::CrashImages) {
            base.prepare_tour(typed, wanted.len() == 1)?;
            if wanted.len() == 1 && base.lacks_tour(&sizes) {
                wanted.clear();
            }
        }
        let sources = scenario_files::read_all(asked.as_deref().unwrap_or_default())?;
        for source in &sources {
            let check = |nodes: &usize| {
                let mut sized = base.clone();
                sized.system.set_nodes(Some(*nodes as u64));
                source.check(&sized)
            };
            sizes.iter().max().map_or(Ok(()), check)?;
            sizes.retain(|nodes| check(nodes).is_ok());
        }
        let timing = base.timing(typed.scenarios.election_timeout)?;
        scenarios::validate(timing)?;
        let (mut remarks, mut measured) = (Vec::new(), None);
        if asked.is_some() && !wanted.is_empty() {
            scenarios::refuse_unplayable(&base, typed, named.as_ref(), &sizes)?;
            sizes.retain(|nodes| wanted.iter().any(|it| base.can_play(*it, *nodes)));
        } else if asked.is_some() || typed.has_rhythm() || base.faults.profile == Profile::Gentle {
            wanted.clear();
        } else if let Some(why) = base.why_no_scenarios(&sizes) {
            let hint = base.way_to_scenarios(why);
            let hint = hint.map_or_else(String::new, |it| format!(" (hint: {it})"));
            let walks = matches!(why, NoScenarios::NoElections | NoScenarios::FewNodes)
                && is_free
                && base.can_walk(timing);
            // Too few nodes have no failover to measure.
            measured = (walks && timing.is_none()).then_some((NOMINAL_ELECTION_MS, None));
            remarks.push(format!("{}: {why}{hint}", lost(walks)));
            wanted.retain(|scenario| walks && *scenario == Scenario::Walk);
        }
        if !wanted.is_empty() && measured.is_none() && base.system.definition()?.infers_leader() {
            remarks.push(
                "the definition has no [roles], so faults aim at an inferred leader".to_owned(),
            );
        }
        if is_free && wanted.contains(&Scenario::Walk) {
            base.add_kinds_of_walks();
        }
        Ok(PlanGenerator {
            walks: match wanted.contains(&Scenario::Walk) {
                true => walks::Walks::new(&base, &args, &sizes)?,
                false => walks::Walks::default(),
            },
            bags: ShuffleBags::new(base.seed),
            stores_text: base.has_kv() && !Doubt::settled(&base, typed).contains(&Doubt::Text),
            has_read_large: None,
            has_ordered_disks: false,
            base,
            typed: typed.clone(),
            run_time_ms,
            sizes,
            strategies: Stride::default(),
            scripts: Stride::default(),
            under_way: BTreeMap::new(),
            files: sources.into_iter().map(|source| source.file).collect(),
            coverage: Coverage::default(),
            images: images::Images::default(),
            leaks: leaks::Leaks::default(),
            wanted,
            measured,
            start_cost_ms: None,
            remarks,
            simple_kinds: VecDeque::new(),
            omissions: Vec::new(),
        })
    }

    /// Returns campaign-wide remarks for the summary.
    pub(super) fn remarks(&self) -> Vec<String> {
        let hopeless = self
            .hopeless_states()
            .into_iter()
            .filter_map(|state| self.remark_on(state));
        let remarks = self.remarks.iter().cloned().chain(hopeless);
        remarks
            .chain(self.remark_on_images())
            .chain(self.remark_on_large_values())
            .chain(self.remark_on_disks())
            .chain(self.remark_on_walks())
            .collect()
    }

    /// Says what the power losses could not show, unless the user has chosen that.
    fn remark_on_disks(&self) -> Option<String> {
        let has_lost_power =
            self.coverage.exercised.contains(&Kind::PowerLoss) || self.images.has_lost_power;
        let is_unseen = self.has_ordered_disks && !self.walks.has_lost_strict_power;
        let is_chosen = self.typed.disk.or(self.base.declared_disk()).is_some();
        (has_lost_power && is_unseen && !is_chosen).then(|| {
            "a missing fsync of a directory may go unseen: as on ext4, the fsync of a file could make names durable (hint: --disk strict)"
                .to_owned()
        })
    }

    /// Names the scenarios that need a hopeless state, if there are any.
    fn remark_on(&self, state: State) -> Option<String> {
        let needs_state =
            |scenario: &Scenario| scenario.first_state() == state && self.can_play(*scenario);
        let names = Vec::from_iter(
            self.wanted
                .iter()
                .copied()
                .filter(needs_state)
                .map(Scenario::name),
        )
        .join(", ");
        (!names.is_empty()).then(|| match self.coverage.budgets.has_given_up(state) {
            true => format!(
                "given up: {names}; no run reached {state}, even with waits {PATIENCE_MAX} times as long"
            ),
            false => format!(
                "rarely run: {names}; the definition does not describe snapshots \
                 (hint: events.snapshot_installed, timing.snapshot_writes)"
            ),
        })
    }

    /// Returns the states that the system probably cannot reach.
    fn hopeless_states(&self) -> BTreeSet<State> {
        let given_up = State::ALL
            .iter()
            .copied()
            .filter(|state| self.coverage.budgets.has_given_up(*state));
        let is_wanted = self.base.has_snapshots() || !self.named().is_empty();
        given_up
            .chain((!is_wanted).then_some(State::SnapshotInstalled))
            .collect()
    }

    /// Returns the length of the shortest run.
    pub(super) fn shortest_ms(&self) -> u64 {
        self.run_time_ms.unwrap_or(SHORT_MS.0)
    }

    /// Returns what no run reached. A count of runs or a choice of scenarios asks for no more, so a
    /// limit applies only if the time ran out, and to freely drawn faults.
    pub(super) fn untried(&self, is_out_of_time: bool) -> Untried {
        let are_picked = !self.named().is_empty();
        let is_playable =
            |scenario: &Scenario| self.wanted.contains(scenario) && self.can_play(*scenario);
        let built_in = scenarios::built_in().filter(is_playable).map(String::from);
        let names = built_in.chain(self.files.iter().map(|file| file.name.clone()));
        let idle = self.base.faults.kinds.keys().filter(|kind| {
            !self.coverage.exercised.contains(kind) && !self.walks.own_kinds.contains(kind)
        });
        Untried {
            scenarios: (names.filter(|name| !self.coverage.played.contains(name)))
                .chain(self.lacks_images().then(|| Scenario::CrashImages.into()))
                .collect(),
            faults: idle.map(|kind| kind.name().to_owned()).collect(),
            allowed_percent: (is_out_of_time && !are_picked).then_some(THIN_PERCENT),
        }
    }

    /// Returns the next run's plan. Its workload is shortened to `left_ms` if it can be.
    pub(super) fn next(&mut self, seed: u64, left_ms: u64) -> Result<Drawn, PlanError> {
        if self.is_untimed() {
            match measure::plan(self.usual_plan(seed)?, self.typed.rate.is_some())? {
                Some(mut plan) => {
                    self.drop_unused_disks(&mut plan);
                    return Ok(Drawn {
                        plan,
                        purpose: Purpose::Measuring,
                        ..Drawn::default()
                    });
                }
                None => self.set_timing(None),
            }
        }
        let dealt = self
            .omissions
            .iter()
            .filter(|(_, percent)| self.bags.stream.chance(*percent, 100));
        let mut drawn = Drawn {
            omissions: dealt.map(|(omission, _)| omission.clone()).collect(),
            left_ms,
            ..Drawn::default()
        };
        match self.next_simple_plan(seed, left_ms)? {
            Some(plan) => (drawn.plan, drawn.purpose) = (plan, Purpose::Simple),
            None => self.search(seed, &mut drawn)?,
        }
        drawn.omissions.retain(|omission| {
            let mut kinds = drawn.plan.faults.kinds.keys();
            !matches!(omission, Omission::Faults(stage) if kinds.any(|kind| stage.comes_with(*kind)))
        });
        drawn
            .omissions
            .iter()
            .for_each(|omission| omission.relax(&mut drawn.plan));
        Ok(drawn)
    }

    /// Draws a plan by the strategy that is most due.
    fn search(&mut self, seed: u64, drawn: &mut Drawn) -> Result<(), PlanError> {
        drawn.plan = Plan {
            seed,
            ..self.base.clone()
        };
        self.vary_size(&mut drawn.plan);
        self.avoid_kinds(&mut drawn.plan, &drawn.omissions);
        let shares = STRATEGIES
            .iter()
            .map(|strategy| (strategy.share)(self, &drawn.plan, drawn.left_ms));
        let mut shares = Vec::from_iter(shares.enumerate());
        self.strategies.rank(&mut shares, USUAL_RUN_S);
        let due = shares[0];
        (STRATEGIES[due.0].draw)(self, drawn)?;
        let plan = &mut drawn.plan;
        plan.validate()?;
        plan::draw(plan)?;
        // The crash points of a scenario file stay as the user wrote them.
        if (plan.faults.scenarios.as_ref()).is_none_or(|drawn| drawn.files.is_empty()) {
            plan.draw_reorderings();
        }
        // The run may be another shard's, and others are drawn before it ends.
        self.strategies
            .charge(due, processor_s(plan, planned_ms(plan)));
        self.under_way.insert(seed, due);
        self.charge_scenes(plan.scenes(), 1.0);
        self.coverage.note_drawn(plan);
        // A scenario file may have brought the first fault of disks.
        plan.disk_faults |= plan.faults.kinds.keys().any(|kind| kind.needs_disk());
        self.drop_unused_disks(plan);
        self.has_ordered_disks |= plan.disk_faults && plan.disk != DiskModel::Strict;
        plan.validate()
    }

    fn charge_scenes(&mut self, scenes: &[Scene], turns: f64) {
        for scene in scenes {
            self.scripts
                .charge(self.share_of_script(scene.scenario), turns);
        }
    }

    /// Returns the scenarios that the user named.
    fn named(&self) -> BTreeSet<Scenario> {
        let asked = self.typed.scenarios.scenarios.as_deref();
        asked
            .and_then(|text| scenarios::named(text).ok()?)
            .unwrap_or_default()
    }

    fn can_play(&self, scenario: Scenario) -> bool {
        (self.sizes.iter()).any(|nodes| self.base.can_play(scenario, *nodes))
    }

    /// Says why a named scenario is impossible, once `run` has shown what the machine refuses.
    pub(super) fn refusal(&self, run: &RunSummary) -> Option<String> {
        if let Some(why) = self.refusal_of_images(run) {
            return Some(why);
        }
        let scenario = self
            .named()
            .into_iter()
            .find(|scenario| !self.can_play(*scenario))?;
        let mut unavailable = run.unavailable.iter();
        let fault =
            unavailable.find(|fault| fault.kind.parse().is_ok_and(|kind| scenario.uses(kind)))?;
        Some(format!(
            "the scenario {scenario} needs the fault {}, which is unavailable: {} (hint: {})",
            fault.kind, fault.cause, fault.remedy
        ))
    }

    /// Records what a run exercised, and what the machine refused.
    pub(super) fn learn(&mut self, run: &RunSummary) {
        let lacks = |kind: &Kind| run.unavailable.iter().any(|it| it.kind == kind.name());
        // Neither one failed start under the relay nor one option must cost the campaign a kind.
        let may_work = |kind: &Kind| {
            self.coverage.exercised.contains(kind)
                || kind.needs_only_connections() && self.leaks.are_avoidable()
        };
        (self.base.faults.kinds).retain(|kind, _| !lacks(kind) || may_work(kind));
        self.coverage.learn(run);
        // A run is valid only if all its nodes are back.
        let rejoined = run
            .exercised_kinds()
            .filter(|kind| kind.needs_membership() && run.is_valid());
        self.base.faults.rejoined.extend(rejoined);
        self.images.learn(run);
        let costs_ms = self.start_cost_ms.into_iter().chain(run.start_processor_ms);
        self.start_cost_ms = costs_ms.min();
    }

    /// Records which scenes of a run reached their state, where the definition can show that.
    pub(super) fn learn_aims(&mut self, run: &RunSummary, plan: &Arc<Plan>) {
        // A variation of it would have no controls.
        if !self.has_unasked_strict_disks(plan) {
            self.coverage.rare.learn(&run.inside, plan);
        }
        self.coverage.learn_states(run, plan);
        // The first scene always counts, so that a failure does not earn a scenario more turns.
        self.charge_scenes(
            plan.scenes()
                .get(run.played.len().max(1)..)
                .unwrap_or_default(),
            -1.0,
        );
        if let Some(strategy) = self
            .under_way
            .remove(&plan.seed)
            .filter(|_| run.elapsed_ms > 0)
        {
            (self.strategies).charge(
                strategy,
                processor_s(plan, run.elapsed_ms) - processor_s(plan, planned_ms(plan)),
            );
        }
    }

    /// Returns whether scenarios are wanted, and the election timeout is still to be measured.
    pub(super) fn is_untimed(&self) -> bool {
        !self.wanted.is_empty() && matches!(self.timing(&self.base), Ok(None))
    }

    /// Takes the measured election timeout and start-up time. Without them there are no scripts.
    pub(super) fn set_timing(&mut self, measured: Option<(u64, u64)>) {
        if let Some((election_ms, start_ms)) = measured {
            self.measured = Some((election_ms, Some(start_ms)));
            self.base.faults.election_ms = Some(election_ms);
            return self.remarks.push(format!(
                "measured: an election timeout of about {election_ms} ms, a start within {start_ms} ms"
            ));
        }
        let is_free = self.typed.faults.is_none() && self.typed.profile.is_none();
        let walks = is_free && self.wanted.contains(&Scenario::Walk) && self.base.can_walk(None);
        (self.wanted).retain(|scenario| walks && *scenario == Scenario::Walk);
        match walks {
            true => self.measured = Some((NOMINAL_ELECTION_MS, None)),
            false => {
                (self.base.faults.kinds).retain(|kind, _| !self.walks.own_kinds.contains(kind))
            }
        }
        self.walks.keep_size();
        self.remarks.push(format!(
            "{}: no failover was seen, so the election timeout is not known (hint: --election-timeout, or `timing.election_ms = 0` for a system without elections)",
            lost(walks)
        ));
    }

    fn timing(&self, plan: &Plan) -> Result<Option<Timing>, PlanError> {
        let (election_ms, start_ms) = self.measured.unzip();
        let timing = plan.timing(self.typed.scenarios.election_timeout.or(election_ms))?;
        let is_unstated = plan.system.definition()?.timing.start_ms.is_none();
        let start_ms = start_ms.flatten().filter(|_| is_unstated);
        Ok(timing.map(|timing| Timing {
            start_ms: start_ms.unwrap_or(timing.start_ms),
            ..timing
        }))
    }

    /// Disables fault-injecting disks unless the schedule or the user needs them.
    fn drop_unused_disks(&self, plan: &mut Plan) {
        if !self.typed.disk_faults {
            plan.drop_unused_disks();
        }
    }
}

/// Estimates the processor time of a run of this length. That limits how many runs go side by side.
fn processor_s(plan: &Plan, elapsed_ms: u64) -> f64 {
    Demand::of(plan).processors() * elapsed_ms as f64 / 1e3
}

fn planned_ms(plan: &Plan) -> u64 {
    plan.duration_ms + plan.images.as_ref().map_or(0, |images| images.time_ms)
}

/// Says what a campaign goes without, given whether it still has walks.
fn lost(walks: bool) -> &'static str {
    match walks {
        true => "only walks, and no scripts",
        false => "no scenarios",
    }
}

#[cfg(test)]
mod tests;
