//! The strategies of a campaign. Each has a share of the processor time, and a way to draw a run.

use faults::Profile;
use faults::kinds::Kind;
use faults::scenario::Load::{Any, Idle, Log, Reads, Writes};
use faults::scenario::{Load, Scenario, State};
use faults::schedule::Schedule;

use super::{Drawn, PlanGenerator};
use crate::plan::PlanError;
use crate::plan::format::Plan;

/// The loads of walks.
const WALK_LOADS: [Load; 10] = [
    Writes, Writes, Writes, Writes, Writes, Writes, Any, Log, Reads, Idle,
];

pub(super) struct Strategy {
    /// Its share on this cluster, with this time left. It is 0 while the strategy has nothing to try.
    pub share: fn(&PlanGenerator, &Plan, u64) -> f64,
    pub draw: fn(&mut PlanGenerator, &mut Drawn) -> Result<(), PlanError>,
}

pub(super) const STRATEGIES: [Strategy; 8] = [
    Strategy {
        share: |search, plan, _| search.share_of(plan, |it| it == Scenario::Walk, 65.0),
        draw: PlanGenerator::draw_walk,
    },
    // A script adds the most when it is first played.
    Strategy {
        share: |search, plan, _| {
            search.share_of(
                plan,
                is_script,
                if search.has_new_script(plan) {
                    55.0
                } else {
                    20.0
                },
            )
        },
        draw: |search, drawn| search.draw_scripts(drawn, is_script),
    },
    Strategy {
        share: |search, plan, _| search.share_of(plan, |it| it == Scenario::Rounds, 6.0),
        draw: |search, drawn| search.draw_scripts(drawn, |it| it == Scenario::Rounds),
    },
    // The user's scenarios.
    Strategy {
        share: |search, _, _| search.files.len() as f64 * search.unless_named(5.0),
        draw: |search, drawn| search.stage(drawn, vec![Scenario::Custom], None),
    },
    // Single faults at fixed times, where there are no scenarios.
    Strategy {
        share: |search, plan, _| match search.playable(plan).is_empty()
            && search.files.is_empty()
            && !search.names_images()
        {
            true => 3.0,
            false => 0.0,
        },
        draw: |search, drawn| search.stage(drawn, Vec::new(), None),
    },
    // A run that is recorded, and the boots of its crash images.
    Strategy {
        share: |search, plan, left_ms| {
            f64::from(search.are_images_due(plan, left_ms)) * search.unless_named(10.0)
        },
        draw: PlanGenerator::draw_images,
    },
    // A system's authors put failpoints and assertions where they suspect bugs.
    Strategy {
        share: |search, plan, _| {
            let may_arm =
                search.named().is_empty() || search.playable(plan).into_iter().any(arms_failpoints);
            let is_due = plan.faults.kinds.contains_key(&Kind::Failpoint)
                && !search.coverage.inside.has_tried_failpoints();
            f64::from(may_arm && is_due) * search.share_of_scenarios(plan)
        },
        draw: PlanGenerator::draw_failpoints,
    },
    Strategy {
        share: |search, plan, left_ms| {
            f64::from(search.coverage.rare.has_due(left_ms)) * search.share_of_scenarios(plan) / 2.0
        },
        draw: PlanGenerator::draw_like_rare,
    },
];

fn is_script(scenario: Scenario) -> bool {
    !matches!(scenario, Scenario::Walk | Scenario::Rounds)
}

fn arms_failpoints(scenario: Scenario) -> bool {
    scenario.aim() == State::FailpointFired
}

impl PlanGenerator {
    /// Returns the wanted scenarios that fit this cluster.
    pub(super) fn playable(&self, plan: &Plan) -> Vec<Scenario> {
        Vec::from_iter(&plan.fitting_scenarios() & &self.wanted)
    }

    /// What the user has named gets equal shares.
    fn unless_named(&self, share: f64) -> f64 {
        if self.named().is_empty() { share } else { 1.0 }
    }

    fn share_of(&self, plan: &Plan, is_own: fn(Scenario) -> bool, usual: f64) -> f64 {
        let count = self
            .playable(plan)
            .into_iter()
            .filter(|it| is_own(*it))
            .count();
        if self.named().is_empty() && count > 0 {
            usual
        } else {
            count as f64
        }
    }

    fn has_new_script(&self, plan: &Plan) -> bool {
        let mut scripts = self.playable(plan).into_iter().filter(|it| is_script(*it));
        let hopeless = self.hopeless_states();
        scripts.any(|it| !self.scripts.has_had_turn(it) && !hopeless.contains(&it.first_state()))
    }

    /// Returns the shares of the strategies that every campaign has, together.
    fn share_of_scenarios(&self, plan: &Plan) -> f64 {
        STRATEGIES[..5]
            .iter()
            .map(|strategy| (strategy.share)(self, plan, u64::MAX))
            .sum()
    }

    /// Returns a script's share among the scripts.
    pub(super) fn share_of_script(&self, scenario: Scenario) -> (Scenario, f64) {
        let usual = Kind::of_profile(Profile::Default);
        let share = match self.hopeless_states().contains(&scenario.first_state()) {
            // A long campaign can still correct that guess.
            true => 0.125,
            false if !self.named().is_empty() => 1.0,
            // It is about a kind that the user has asked for.
            false
                if self.base.faults.are_asked_for()
                    && !scenario.fits(&usual, self.base.system.main_count()) =>
            {
                3.0
            }
            false if self.coverage.walked.contains(&scenario.aim()) => 1.0,
            false => 2.0,
        };
        (scenario, share)
    }

    pub(super) fn draw_walk(&mut self, drawn: &mut Drawn) -> Result<(), PlanError> {
        self.vary_walk(drawn);
        let load = match self.has_unasked_strict_disks(&drawn.plan) {
            // A missing sync of a folder shows around snapshots.
            true => Some(Writes),
            false => self.bags.deal("load", &WALK_LOADS),
        };
        self.stage(drawn, vec![Scenario::Walk], load)?;
        if load == Some(Writes) {
            self.vary_preload(&mut drawn.plan);
        }
        Ok(())
    }

    /// Fills a run with the script that is most due, and the next ones with its load.
    fn draw_scripts(
        &mut self,
        drawn: &mut Drawn,
        is_own: fn(Scenario) -> bool,
    ) -> Result<(), PlanError> {
        let (last, mut scripts): (Vec<_>, Vec<_>) = self
            .playable(&drawn.plan)
            .into_iter()
            .partition(|it| it.is_last());
        scripts.retain(|scenario| is_own(*scenario));
        self.bags.stream.shuffle(&mut scripts);
        let mut shares = Vec::from_iter(
            scripts
                .into_iter()
                .map(|scenario| self.share_of_script(scenario)),
        );
        self.scripts.rank(&mut shares, 1.0);
        let sort = |(scenario, share): &(Scenario, f64)| (scenario.load(), *share < 1.0);
        let alike = shares
            .iter()
            .filter(|other| shares.first().map(sort) == Some(sort(other)));
        // A run has room for damage only once, at its end, so every run of scripts gets it.
        let due = Vec::from_iter(alike.map(|(scenario, _)| *scenario).chain(last));
        self.stage(drawn, due, None)
    }

    fn draw_failpoints(&mut self, drawn: &mut Drawn) -> Result<(), PlanError> {
        if self.playable(&drawn.plan).into_iter().any(arms_failpoints) {
            return self.draw_scripts(drawn, arms_failpoints);
        }
        let faults = &mut drawn.plan.faults;
        (faults.kinds).retain(|kind, _| {
            kind.needs_failpoints() || faults.must_have.contains(kind) || kind.needs_versions()
        });
        self.stage(drawn, Vec::new(), None)
    }

    /// Takes the settings, kinds and scenarios of a plan that has reached a rare assertion.
    fn draw_like_rare(&mut self, drawn: &mut Drawn) -> Result<(), PlanError> {
        if let Some(rare) = self.coverage.rare.due(drawn.left_ms) {
            let plan = &mut drawn.plan;
            *plan = Plan {
                seed: plan.seed,
                schedule: Schedule::default(),
                images: None,
                ..rare.clone()
            };
            (plan.workload.left_out, plan.check.set_aside) = Default::default();
            if let Some(scenarios) = &mut plan.faults.scenarios {
                scenarios.among = scenarios.scenes.iter().map(|it| it.scenario).collect();
            }
        }
        Ok(())
    }
}
