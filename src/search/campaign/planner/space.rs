//! What the options of a cell leave to its campaign: cluster sizes, kinds of faults and scenarios.

use std::collections::{BTreeSet, VecDeque};

use faults::kinds::Kind;
use faults::scenario::{Scenario, ScenarioFile};
use faults::schedule::Schedule;
use faults::{Profile, Timing};

use super::staging::{SHORT_MS, crashes_a_node};
use super::unasked::UnaskedSettings;
use crate::plan::format::Plan;
use crate::plan::options::PlanArgs;
use crate::plan::scenarios::{NOMINAL_ELECTION_MS, NoScenarios};
use crate::plan::{PlanError, scenario_files, scenarios};
use crate::search::run_summary::RunSummary;

/// It narrows as runs show what the machine and the system allow.
#[derive(Debug)]
pub(in crate::search::campaign) struct Space {
    /// The plan in which nothing is varied, without a schedule.
    pub(super) base: Plan,
    pub(super) typed: PlanArgs,
    pub(super) run_time_ms: Option<u64>,
    pub(super) sizes: Vec<usize>,
    /// The scenarios that the user has named, and those that may be played. Without any, faults come at fixed times.
    pub(super) named: BTreeSet<Scenario>,
    pub(super) wanted: BTreeSet<Scenario>,
    pub(super) files: Vec<ScenarioFile>,
    /// The kinds of faults that only walks draw.
    pub(super) walks_kinds: BTreeSet<Kind>,
    pub unasked: UnaskedSettings,
    /// The only kind of fault of each simple run that is still to come.
    pub(super) simple: VecDeque<Option<Kind>>,
    /// The election timeout and the start-up time. If nothing could be measured, the timeout is only the unit of walks.
    measured_ms: Option<(u64, Option<u64>)>,
    /// What the campaign goes without, and why.
    pub(super) remarks: Vec<String>,
}

impl Space {
    pub(super) fn new(
        typed: &PlanArgs,
        run_time_ms: Option<u64>,
        fresh_seed: u64,
    ) -> Result<Self, PlanError> {
        let mut args = typed.clone();
        if args.faults.is_none() && !args.has_rhythm() {
            args.profile.get_or_insert(Profile::Explore.to_string());
        }
        let asked = args.scenarios.scenarios.replace("none".to_owned());
        let mut base = Plan::make(&args, run_time_ms, fresh_seed)?;
        base.schedule = Schedule::default();
        let mut sizes = sizes(&base, typed)?;
        let named = asked.as_deref().map_or(Ok(None), scenarios::named)?;
        let usual = scenarios::built_in().filter(|scenario| !scenario.is_part_of_walk());
        let mut wanted = named.clone().unwrap_or_else(|| usual.collect());
        if wanted.contains(&Scenario::CrashImages) {
            base.prepare_tour(typed, wanted.len() == 1)?;
            if wanted.len() == 1 && base.lacks_tour(&sizes) {
                wanted.clear();
            }
        }
        if wanted.contains(&Scenario::Growth) {
            base.clone().seek_growth(typed)?;
            if wanted.len() == 1 {
                base.keep_quiet_faults();
            }
        }
        let sources = scenario_files::read_all(asked.as_deref().unwrap_or_default())?;
        for source in &sources {
            let check = |nodes: &usize| source.check(&sized(&base, *nodes));
            sizes.iter().max().map_or(Ok(()), check)?;
            sizes.retain(|nodes| check(nodes).is_ok());
        }
        scenarios::validate(base.timing(typed.scenarios.election_timeout)?)?;
        let mut obstacle = None;
        if asked.is_some() && !wanted.is_empty() {
            scenarios::refuse_unplayable(&base, typed, named.as_ref(), &sizes)?;
            sizes.retain(|nodes| wanted.iter().any(|it| base.can_play(*it, *nodes)));
        } else if asked.is_some() || typed.has_rhythm() || base.faults.profile == Profile::Gentle {
            wanted.clear();
        } else {
            obstacle = base.why_no_scenarios(&sizes);
        }
        let mut space = Space {
            typed: typed.clone(),
            named: named.unwrap_or_default(),
            files: sources.into_iter().map(|source| source.file).collect(),
            walks_kinds: BTreeSet::new(),
            unasked: UnaskedSettings::default(),
            simple: VecDeque::new(),
            measured_ms: None,
            remarks: Vec::new(),
            base,
            run_time_ms,
            sizes,
            wanted,
        };
        if let Some(why) = obstacle {
            let hint = space.base.way_to_scenarios(why);
            let hint = hint.map_or_else(String::new, |it| format!(" (hint: {it})"));
            let may_walk = matches!(why, NoScenarios::NoElections | NoScenarios::FewNodes);
            space.drop_scripts(may_walk, &format!("{why}{hint}"));
        } else if !space.wanted.is_empty() && space.base.system.definition()?.infers_leader() {
            let remark = "the definition has no [roles], so faults aim at an inferred leader";
            space.remarks.push(remark.to_owned());
        }
        if space.wanted.contains(&Scenario::Walk) {
            if space.has_free_kinds() {
                let usual = space.base.faults.kinds.clone();
                space.base.add_kinds_of_walks();
                let all = space.base.faults.kinds.keys();
                (space.walks_kinds).extend(all.filter(|kind| !usual.contains_key(kind)));
            }
            space.unasked = UnaskedSettings::new(&space.base, &args, &space.sizes)?;
        }
        Ok(space)
    }

    pub(super) fn has_free_kinds(&self) -> bool {
        self.typed.faults.is_none() && self.typed.profile.is_none()
    }

    /// Goes without scripts. Walks need no election timeout, so they stay if they may.
    fn drop_scripts(&mut self, may_walk: bool, why: &str) {
        let timing = self.timing(&self.base).ok().flatten();
        let walks = may_walk && self.has_free_kinds() && self.base.can_walk(timing);
        self.wanted.retain(|it| walks && *it == Scenario::Walk);
        let lost = if self.wanted.is_empty() {
            (self.base.faults.kinds).retain(|kind, _| !self.walks_kinds.contains(kind));
            "no scenarios"
        } else {
            self.measured_ms = timing.is_none().then_some((NOMINAL_ELECTION_MS, None));
            "only walks, and no scripts"
        };
        self.unasked.keep_size();
        self.remarks.push(format!("{lost}: {why}"));
    }

    /// Returns whether scenarios are wanted, and the election timeout is still to be measured.
    pub(crate) fn is_untimed(&self) -> bool {
        !self.wanted.is_empty() && matches!(self.timing(&self.base), Ok(None))
    }

    /// Takes the measured election timeout and start-up time.
    pub(crate) fn set_timing(&mut self, measured_ms: Option<(u64, u64)>) {
        let Some((election_ms, start_ms)) = measured_ms else {
            let why = "no failover was seen, so the election timeout is not known (hint: --election-timeout, or \
                       `timing.election_ms = 0` for a system without elections)";
            return self.drop_scripts(true, why);
        };
        self.measured_ms = Some((election_ms, Some(start_ms)));
        self.base.faults.election_ms = Some(election_ms);
        self.remarks.push(format!(
            "measured: an election timeout of about {election_ms} ms, a start within {start_ms} ms"
        ));
    }

    pub(super) fn timing(&self, plan: &Plan) -> Result<Option<Timing>, PlanError> {
        let (election_ms, start_ms) = self.measured_ms.unzip();
        let timing = plan.timing(self.typed.scenarios.election_timeout.or(election_ms))?;
        let is_unstated = plan.system.definition()?.timing.start_ms.is_none();
        let start_ms = start_ms.flatten().filter(|_| is_unstated);
        Ok(timing.map(|timing| Timing {
            start_ms: start_ms.unwrap_or(timing.start_ms),
            ..timing
        }))
    }

    pub(super) fn plan(&self, seed: u64) -> Plan {
        Plan {
            seed,
            ..self.base.clone()
        }
    }

    /// Disables fault-injecting disks unless the schedule or the user needs them.
    pub(super) fn drop_unused_disks(&self, plan: &mut Plan) {
        if !self.typed.disk_faults {
            plan.drop_unused_disks();
        }
    }

    /// Returns the length of the shortest run.
    pub(crate) fn shortest_ms(&self) -> u64 {
        self.run_time_ms.unwrap_or(SHORT_MS.0)
    }

    /// Takes the smallest of the sizes that survives the loss of a node, if there is one.
    pub(super) fn use_smallest_cluster(&self, plan: &mut Plan) {
        if let Some(nodes) = self.sizes.iter().filter(|nodes| **nodes >= 3).min() {
            plan.system.set_nodes(Some(*nodes as u64));
        }
    }

    /// Returns whether a scenario fits any of the sizes.
    pub(super) fn can_play(&self, scenario: Scenario) -> bool {
        (self.sizes.iter()).any(|nodes| self.base.can_play(scenario, *nodes))
    }

    /// Returns the wanted scenarios that fit this plan.
    pub(super) fn playable(&self, plan: &Plan) -> Vec<Scenario> {
        Vec::from_iter(&plan.fitting_scenarios() & &self.wanted)
    }

    /// Says why a named scenario is impossible, once `run` has shown what the machine refuses.
    pub(crate) fn refusal(&self, run: &RunSummary) -> Option<String> {
        let obstacle = run.images.as_ref().and_then(|it| it.obstacle.as_ref());
        if let Some(why) = obstacle.filter(|_| self.names_images()) {
            return Some(format!("no crash image could be judged: {why}"));
        }
        let scenario = self.named.iter().find(|it| !self.can_play(**it))?;
        let mut unavailable = run.unavailable.iter();
        let fault = unavailable.find(|it| it.kind.parse().is_ok_and(|kind| scenario.uses(kind)))?;
        Some(format!(
            "the scenario {scenario} needs the fault {}, which is unavailable: {} (hint: {})",
            fault.kind, fault.cause, fault.remedy
        ))
    }

    pub(crate) fn has_named_scenarios(&self) -> bool {
        !self.named.is_empty()
    }

    pub(super) fn names_growth(&self) -> bool {
        self.named.contains(&Scenario::Growth)
    }

    pub(super) fn names_images(&self) -> bool {
        self.named.contains(&Scenario::CrashImages)
    }
}

pub(super) fn sized(plan: &Plan, nodes: usize) -> Plan {
    let mut plan = plan.clone();
    plan.system.set_nodes(Some(nodes as u64));
    plan
}

/// Returns the cluster sizes to choose from.
fn sizes(base: &Plan, typed: &PlanArgs) -> Result<Vec<usize>, PlanError> {
    let definition = base.system.definition()?;
    let mut sizes = Vec::from_iter(definition.vary.nodes.iter().map(|nodes| *nodes as usize));
    let is_fixed = typed.nodes.is_some()
        || !base.system.hosts.is_empty()
        || definition.group.as_deref() != definition.main_group();
    if is_fixed || sizes.is_empty() {
        return Ok(vec![base.system.main_count()]);
    }
    // Faults that were asked for may need several nodes.
    let (mut kinds, faults) = (base.faults.kinds.keys().copied(), &base.faults);
    let suits_one = match faults.required {
        true => kinds.all(crashes_a_node),
        false => kinds.any(crashes_a_node) && faults.must_have.iter().copied().all(crashes_a_node),
    };
    if !suits_one && sizes.iter().any(|nodes| *nodes > 1) {
        sizes.retain(|nodes| *nodes > 1);
    }
    Ok(sizes)
}
