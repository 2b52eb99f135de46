//! Plans the runs of a cell. [`Space`] is what the options leave open, and [`Lessons`] is what earlier runs have shown.
//! From those, the most due of the [`STRATEGIES`] draws the next run.

mod bags;
mod growth;
mod images;
mod leaks;
mod lessons;
mod preload;
mod rare;
mod settings;
mod space;
mod staging;
mod strategies;
mod stride;
#[cfg(test)]
mod tests;
mod unasked;

use std::collections::BTreeSet;
use std::sync::Arc;

use faults::kinds::Kind;
use faults::scenario::{Scenario, Scene};

use super::{Omission, measure};
use crate::plan::PlanError;
use crate::plan::format::Plan;
use crate::plan::options::PlanArgs;
use crate::search::load::Demand;
use crate::search::run_summary::RunSummary;
use crate::search::signature::Signature;
use bags::ShuffleBags;
pub(super) use lessons::Lessons;
use space::Space;
use strategies::STRATEGIES;
use stride::Stride;
pub(super) use unasked::Unasked;

/// The estimated processor time of a usual run.
const USUAL_RUN_S: f64 = 1.0;
/// The processors that the boots of crash images take from the other runs.
const BOOTING_PROCESSORS: f64 = 0.5;

/// The source of a cell's plans, unless only their seed varies.
#[derive(Debug)]
pub(crate) struct Planner {
    pub(super) space: Space,
    pub(super) lessons: Lessons,
    bags: ShuffleBags,
    /// The processor time that each strategy has had, and the scenes of each script.
    strategies: Stride<usize>,
    scripts: Stride<Scenario>,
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

impl Planner {
    /// Returns the base plan, and a planner that keeps to the user's options. Returns no
    /// planner if `is_fixed` is set or the plan or schedule comes from a file.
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
        let space = Space::new(typed, run_time_ms, fresh_seed)?;
        let planner = Planner {
            lessons: Lessons::default(),
            bags: ShuffleBags::new(space.base.seed),
            strategies: Stride::default(),
            scripts: Stride::default(),
            omissions: Vec::new(),
            space,
        };
        Ok((planner.space.base.clone(), Some(planner)))
    }

    /// Returns the next run's plan. Its workload is shortened to `left_ms` if it can be.
    pub(super) fn next(&mut self, seed: u64, left_ms: u64) -> Result<Drawn, PlanError> {
        if self.space.is_untimed() && measure::ways(&self.space.base).is_empty() {
            self.space.set_timing(None);
        }
        let omissions = self.omissions.iter();
        let dealt = omissions.filter(|(_, percent)| self.bags.stream.chance(*percent, 100));
        let mut drawn = Drawn {
            omissions: dealt.map(|(omission, _)| omission.clone()).collect(),
            plan: self.space.plan(seed),
            purpose: Purpose::Search,
            left_ms,
        };
        self.vary_size(&mut drawn.plan);
        self.avoid_kinds(&mut drawn);
        let shares = STRATEGIES.iter().map(|it| (it.share)(self, &drawn));
        let mut shares = Vec::from_iter(shares.enumerate());
        self.strategies.rank(&mut shares, USUAL_RUN_S);
        (STRATEGIES[shares[0].0].draw)(self, &mut drawn)?;

        let plan = &mut drawn.plan;
        // A scenario file may have brought the first fault of disks.
        plan.disk_faults |= plan.faults.kinds.keys().any(|kind| kind.needs_disk());
        self.space.drop_unused_disks(plan);
        plan.validate()?;
        drawn.omissions.retain(|omission| {
            let mut kinds = plan.faults.kinds.keys();
            !matches!(omission, Omission::Faults(stage) if kinds.any(|kind| stage.comes_with(*kind)))
        });
        drawn.omissions.iter().for_each(|it| it.relax(plan));
        // The run may be another shard's, and others are drawn before it ends.
        let booting_ms = plan.images.as_ref().map_or(0, |images| images.time_ms);
        let running_ms = Demand::of(plan).processors() * plan.duration_ms as f64;
        let processor_s = (running_ms + BOOTING_PROCESSORS * booting_ms as f64) / 1e3;
        self.strategies.charge(shares[0], processor_s);
        if drawn.purpose != Purpose::Measuring {
            self.charge_scenes(plan.scenes(), 1.0);
            self.lessons.note_drawn(plan);
        }
        Ok(drawn)
    }

    /// Takes in a run that counts. A resumed campaign no longer has its plan.
    pub(super) fn learn(&mut self, run: &RunSummary, plan: Option<&Arc<Plan>>) {
        let lessons = &mut self.lessons;
        let lacks = |kind: &Kind| run.unavailable.iter().any(|it| it.kind == kind.name());
        // Neither one failed start under the relay nor one option must cost the campaign a kind.
        let may_work = |kind: &Kind| {
            lessons.exercised.contains(kind)
                || kind.needs_only_connections() && lessons.leaks.are_avoidable()
        };
        let faults = &mut self.space.base.faults;
        faults
            .kinds
            .retain(|kind, _| !lacks(kind) || may_work(kind));
        // A run is valid only if all its nodes are back.
        let changes = run.exercised_kinds().filter(|kind| kind.needs_membership());
        faults.rejoined.extend(changes.filter(|_| run.is_valid()));
        lessons.learn(run);
        if let Some(plan) = plan {
            // A variation of a run on strict disks would have no controls.
            if (!plan.disk_faults || plan.disk == self.space.base.disk) && !plan.seeks_growth {
                lessons.rare.learn(&run.inside, plan);
            }
            // The first scene always counts, so that a failure does not earn a script more turns.
            let unplayed = plan.scenes().get(run.played.len().max(1)..);
            self.charge_scenes(unplayed.unwrap_or_default(), -1.0);
        }
    }

    fn charge_scenes(&mut self, scenes: &[Scene], turns: f64) {
        for scene in scenes {
            let share = self.share_of_script(scene.scenario);
            self.scripts.charge(share, turns);
        }
    }
}
