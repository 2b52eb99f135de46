//! The strategies of a campaign. Each has a share of the processor time, and a way to draw a run.

use faults::Profile;
use faults::kinds::Kind;
use faults::scenario::Load::{Any, Idle, Log, Reads, Writes};
use faults::scenario::{Load, Scenario, State};
use faults::schedule::Schedule;

use super::staging::SHORT_MS;
use super::{Drawn, Planner, Purpose, Unasked, settings};
use crate::plan::format::Plan;
use crate::plan::scenarios::NOMINAL_ELECTION_MS;
use crate::plan::{self, PlanError};
use crate::search::campaign::{Doubt, measure};

/// The share of a strategy that goes before all others.
const FIRST: f64 = f64::INFINITY;
const WALK_LOADS: [Load; 14] = [
    Writes, Writes, Writes, Writes, Writes, Writes, Writes, Writes, Writes, Writes, Any, Log,
    Reads, Idle,
];

/// The only kind of fault in each simple run.
pub(super) const SIMPLE_KINDS: [Option<Kind>; 4] = [
    None,
    Some(Kind::Pause),
    Some(Kind::Partition),
    Some(Kind::Kill),
];
/// The campaign must have room for this many simple runs. Otherwise they would crowd out the search.
pub(super) const SIMPLE_RUNS_MIN: u64 = 20;
const CALM_MS: u64 = 3_000;
/// Without faults, only a brisk load makes operations overlap.
const SIMPLE_RATE_PER_S: u64 = 200;
/// The longest padding in the trial of text. No limit on sizes refuses it.
pub(super) const PADDING_BYTES: u64 = 64;

pub(super) struct Strategy {
    /// Its share of a run with these nodes and kinds of faults. It is 0 while the strategy has nothing to try.
    pub share: fn(&Planner, &Drawn) -> f64,
    pub draw: fn(&mut Planner, &mut Drawn) -> Result<(), PlanError>,
}

pub(super) const STRATEGIES: [Strategy; 13] = [
    // Walks are the search.
    Strategy {
        share: |it, run| it.share_of(run, |scenario| scenario == Scenario::Walk, 65.0),
        draw: Planner::draw_walk,
    },
    // A script adds the most when it is first played.
    Strategy {
        share: |it, run| {
            let share = if it.has_new_script(run) { 50.0 } else { 25.0 };
            it.share_of(run, is_script, share)
        },
        draw: |it, run| it.draw_scripts(run, is_script),
    },
    Strategy {
        share: |it, run| it.share_of(run, |scenario| scenario == Scenario::Rounds, 6.0),
        draw: |it, run| it.draw_scripts(run, |scenario| scenario == Scenario::Rounds),
    },
    // The user's scenarios.
    Strategy {
        share: |it, _| {
            it.space.files.len() as f64 * if it.space.named.is_empty() { 5.0 } else { 1.0 }
        },
        draw: |it, run| it.stage(run, vec![Scenario::Custom], None),
    },
    // Single faults at fixed times, where there are no scenarios.
    Strategy {
        share: |it @ Planner { space, .. }, run| {
            let has_growth = space.names_growth() && it.share_of_growth(run) > 0.0;
            let has_none = space.playable(&run.plan).is_empty() && space.files.is_empty();
            3.0 * f64::from(has_none && !space.names_images() && !has_growth)
        },
        draw: |it, run| it.stage(run, Vec::new(), None),
    },
    // Few leases last through the other faults of a walk.
    Strategy {
        share: |it, run| {
            let is_due = it.space.named.is_empty() && run.plan.usual_lease_ms().is_some();
            f64::from(is_due) * it.share_of(run, outlasts_leases, 30.0)
        },
        draw: |it, run| {
            let due = it.with_damage(run, [Scenario::HungLeaderDisk]);
            it.stage(run, due, Some(Reads))
        },
    },
    // A run that is recorded, and the boots of its crash images.
    Strategy {
        share: |it, run| match it.space.names_images() {
            true => 1.0,
            false => 10.0 * f64::from(it.are_images_due(run)),
        },
        draw: Planner::draw_images,
    },
    // A long, quiet run shows what keeps growing.
    Strategy {
        share: Planner::share_of_growth,
        draw: Planner::draw_growth,
    },
    // A system's authors put failpoints and assertions where they suspect bugs.
    Strategy {
        share: |it, run| f64::from(it.are_failpoints_due(run)) * it.share_of_scenarios(run),
        draw: Planner::draw_failpoints,
    },
    Strategy {
        share: |it, run| {
            f64::from(it.lessons.rare.has_due(run.left_ms)) * it.share_of_scenarios(run) / 2.0
        },
        draw: Planner::draw_like_rare,
    },
    // Scenarios need the election timeout.
    Strategy {
        share: |it, _| if it.space.is_untimed() { FIRST } else { 0.0 },
        draw: |it, run| {
            let plan = measure::plan(it.usual_plan(run.plan.seed)?, it.space.typed.rate.is_some())?;
            (run.plan, run.purpose) = (plan, Purpose::Measuring);
            Ok(())
        },
    },
    // A bug that shows under one kind of fault, or none, is the easiest to read.
    Strategy {
        share: |it, run| {
            if it.is_simple_run_due(run) {
                FIRST
            } else {
                0.0
            }
        },
        draw: |it, run| {
            let only = it.space.simple.pop_front().flatten();
            (run.plan, run.purpose) = (it.simple_plan(run.plan.seed, only)?, Purpose::Simple);
            Ok(())
        },
    },
    // Many bugs of scans and conditional writes need no fault, but more load than a walk has.
    Strategy {
        share: |it, run| {
            let is_due = !it.space.unasked.untried.is_empty()
                && !it.lessons.exercised.is_empty()
                && it.has_room_for_simple(None, run.left_ms);
            if is_due { FIRST } else { 0.0 }
        },
        draw: |it, run| {
            let name = it.space.unasked.untried.remove(0);
            run.plan = it.simple_plan(run.plan.seed, None)?;
            it.space.unasked.set_workload(&mut run.plan, &name);
            run.purpose = Purpose::Trying(Unasked::Workload(name));
            Ok(())
        },
    },
];

fn is_script(scenario: Scenario) -> bool {
    !matches!(scenario, Scenario::Walk | Scenario::Rounds)
}

fn outlasts_leases(scenario: Scenario) -> bool {
    scenario == Scenario::HungLeaderDisk
}

fn arms_failpoints(scenario: Scenario) -> bool {
    scenario.aim() == State::FailpointFired
}

impl Planner {
    /// What the user has named gets equal shares.
    fn share_of(&self, run: &Drawn, is_own: fn(Scenario) -> bool, usual: f64) -> f64 {
        let playable = self.space.playable(&run.plan).into_iter();
        match playable.filter(|it| is_own(*it)).count() {
            1.. if self.space.named.is_empty() => usual,
            count => count as f64,
        }
    }

    /// Returns the shares of the strategies that every campaign has, together.
    fn share_of_scenarios(&self, run: &Drawn) -> f64 {
        STRATEGIES[..5].iter().map(|it| (it.share)(self, run)).sum()
    }

    fn has_new_script(&self, run: &Drawn) -> bool {
        let mut playable = self.space.playable(&run.plan).into_iter();
        playable.any(|it| is_script(it) && !self.scripts.has_had_turn(it) && !self.is_hopeless(it))
    }

    /// Returns a script's share among the scripts.
    pub(super) fn share_of_script(&self, scenario: Scenario) -> (Scenario, f64) {
        let (base, usual) = (&self.space.base, Kind::of_profile(Profile::Default));
        let share = match self.is_hopeless(scenario) {
            // A long campaign can still correct that guess.
            true => 0.125,
            _ if !self.space.named.is_empty() => 1.0,
            // It is about a kind that the user has asked for.
            _ if base.faults.are_asked_for()
                && !scenario.fits(&usual, base.system.main_count()) =>
            {
                3.0
            }
            _ if self.lessons.walked.contains(&scenario.aim()) => 1.0,
            _ => 2.0,
        };
        (scenario, share)
    }

    /// A walk has all kinds of faults, and perhaps a setting that the user has not asked for.
    fn draw_walk(&mut self, run: &mut Drawn) -> Result<(), PlanError> {
        if !self.space.base.faults.are_asked_for() {
            run.plan.faults.kinds = self.space.base.faults.kinds.clone();
            self.avoid_kinds(run);
        }
        // Until a fault has worked, a failure may be due to the setup.
        let has_worked = !self.lessons.exercised.is_empty();
        let unasked = has_worked.then(|| self.space.unasked.draw(run, &mut self.bags));
        run.purpose = unasked.flatten().map_or(Purpose::Search, Purpose::Trying);
        let load = match run.purpose {
            // A missing sync of a folder shows around snapshots.
            Purpose::Trying(Unasked::StrictDisks) => Some(Writes),
            _ => self.bags.deal("load", &WALK_LOADS),
        };
        let due = self.with_damage(run, [Scenario::Walk]);
        self.stage(run, due, load)
    }

    /// Fills a run with the script that is most due, and the next ones with its load.
    fn draw_scripts(
        &mut self,
        run: &mut Drawn,
        is_own: fn(Scenario) -> bool,
    ) -> Result<(), PlanError> {
        let mut scripts = self.space.playable(&run.plan);
        scripts.retain(|scenario| is_own(*scenario) && !scenario.is_last());
        self.bags.stream.shuffle(&mut scripts);
        let mut shares = Vec::from_iter(scripts.into_iter().map(|it| self.share_of_script(it)));
        self.scripts.rank(&mut shares, 1.0);
        let sort = |(scenario, share): &(Scenario, f64)| (scenario.load(), *share < 1.0);
        let first = shares.first().map(sort);
        let alike = shares.iter().filter(|other| first == Some(sort(other)));
        let due = self.with_damage(run, alike.map(|it| it.0));
        self.stage(run, due, None)
    }

    /// A run has room for lasting damage only once, at its end, so every run that may have it gets it.
    fn with_damage(&self, run: &Drawn, due: impl IntoIterator<Item = Scenario>) -> Vec<Scenario> {
        let playable = self.space.playable(&run.plan).into_iter();
        Vec::from_iter(due.into_iter().chain(playable.filter(|it| it.is_last())))
    }

    fn can_arm_failpoints(&self, run: &Drawn) -> bool {
        (self.space.playable(&run.plan).into_iter()).any(arms_failpoints)
    }

    fn are_failpoints_due(&self, run: &Drawn) -> bool {
        run.plan.faults.kinds.contains_key(&Kind::Failpoint)
            && !self.lessons.inside.has_tried_failpoints()
            && (self.space.named.is_empty() || self.can_arm_failpoints(run))
    }

    fn draw_failpoints(&mut self, run: &mut Drawn) -> Result<(), PlanError> {
        if self.can_arm_failpoints(run) {
            return self.draw_scripts(run, arms_failpoints);
        }
        let faults = &mut run.plan.faults;
        (faults.kinds).retain(|kind, _| {
            kind.needs_failpoints() || faults.must_have.contains(kind) || kind.needs_versions()
        });
        self.stage(run, Vec::new(), None)
    }

    /// Takes the settings, kinds and scenarios of a plan that has reached a rare assertion.
    fn draw_like_rare(&mut self, run: &mut Drawn) -> Result<(), PlanError> {
        let plan = &mut run.plan;
        if let Some(rare) = self.lessons.rare.due(run.left_ms) {
            *plan = Plan {
                seed: plan.seed,
                schedule: Schedule::default(),
                images: None,
                ..rare.clone()
            };
            (plan.workload.left_out, plan.check.set_aside) = Default::default();
        }
        if let Some(scenarios) = &mut plan.faults.scenarios {
            scenarios.among = scenarios.scenes.iter().map(|it| it.scenario).collect();
        }
        super::staging::draw_faults(plan)
    }

    /// Prepares for a campaign of so many runs. Returns the plan of a run that shows whether the system stores text,
    /// if that is open: a definition without the workload `kv` promises only to store numbers.
    pub(in crate::search::campaign) fn open(
        &mut self,
        runs_max: u64,
        left_ms: u64,
    ) -> Option<Plan> {
        let (base, typed) = (&self.space.base, &self.space.typed);
        if runs_max < SIMPLE_RUNS_MIN || base.tests.is_some() {
            return None;
        }
        let faults = &base.faults;
        if typed.scenarios.scenarios.is_none()
            && !faults.required
            && faults.must_have.is_empty()
            && !faults.kinds.keys().any(|kind| kind.needs_versions())
        {
            let is_there =
                |only: &Option<Kind>| only.is_none_or(|it| faults.kinds.contains_key(&it));
            self.space.simple = SIMPLE_KINDS.into_iter().filter(is_there).collect();
            self.space.unasked.open();
        }
        let is_settled = base.has_kv() || Doubt::settled(base, typed).contains(&Doubt::Text);
        if is_settled || !base.takes_large_values() || !self.has_room_for_simple(None, left_ms) {
            return None;
        }
        let made = self.simple_plan(base.seed, None);
        let remark = |error| self.space.remarks.push(format!("no large values: {error}"));
        let mut plan = made.map_err(remark).ok()?;
        (plan.workload.large_value_bytes, plan.check.keep_going) = (PADDING_BYTES, true);
        self.space.drop_unused_disks(&mut plan);
        Some(plan)
    }

    /// Those with a fault wait for a violation: while harsher runs pass, they would show nothing.
    fn is_simple_run_due(&self, run: &Drawn) -> bool {
        let is_due = |only: &Option<Kind>| {
            (only.is_none() || self.lessons.has_failed)
                && self.has_room_for_simple(*only, run.left_ms)
        };
        !self.space.is_untimed() && self.space.simple.front().is_some_and(is_due)
    }

    fn has_room_for_simple(&self, only: Option<Kind>, left_ms: u64) -> bool {
        let usual_ms = only.map_or(CALM_MS, |_| SHORT_MS.0);
        self.space.run_time_ms.unwrap_or(usual_ms) <= left_ms / SIMPLE_RUNS_MIN
    }

    /// Returns a short plan with one kind of fault, or none.
    fn simple_plan(&mut self, seed: u64, only: Option<Kind>) -> Result<Plan, PlanError> {
        let (mut plan, space) = (self.usual_plan(seed)?, &self.space);
        plan.faults.kinds.retain(|kind, _| Some(*kind) == only);
        plan.faults.must_have.clear();
        space.use_smallest_cluster(&mut plan);
        plan.duration_ms = only.map_or(CALM_MS, |_| SHORT_MS.0);
        if !space.typed.has_rhythm() {
            let timing = space.timing(&plan)?;
            plan.follow_election(timing.map_or(NOMINAL_ELECTION_MS, |it| it.election_ms));
        }
        plan.duration_ms = space.run_time_ms.unwrap_or(plan.duration_ms);
        if space.typed.rate.is_none() && plan.workload.rate_per_s == 0 {
            plan.workload.rate_per_s = SIMPLE_RATE_PER_S;
        }
        plan::draw(&mut plan).map(|()| plan)
    }

    /// Returns a plan in which nothing is varied. An option with one listed value has that in every
    /// run, and may set the election timeout.
    pub(super) fn usual_plan(&mut self, seed: u64) -> Result<Plan, PlanError> {
        let mut plan = self.space.plan(seed);
        let mut definition = std::sync::Arc::unwrap_or_clone(plan.system.definition()?);
        (definition.vary.options).retain(|_, values| values.len() == 1);
        settings::vary_options(&mut plan, &definition, &mut self.bags);
        Ok(plan)
    }
}
