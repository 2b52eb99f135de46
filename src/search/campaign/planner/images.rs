//! When a campaign boots crash images, and which runs it records for them.

use faults::Profile;
use faults::kinds::Kind;
use faults::scenario::{Load, Scenario};

use super::{Drawn, Planner};
use crate::plan::PlanError;
use crate::plan::format::Plan;
use crate::plan::images::{ImagePlan, TOUR_KINDS};
use crate::search::run_summary::RunSummary;

/// Unless they are asked for, images wait until the runs have taken this long. A tour and its boots
/// would be most of a shorter campaign.
const DUE_AFTER_MS: u64 = 120_000;
/// With less time left, the campaign would end before the boots.
const LEFT_MS_MIN: u64 = 60_000;
/// Each image costs a start of the cluster. So they also wait for the processor time of this many starts,
/// and then have the time for this many.
const DUE_AFTER_STARTS: u64 = 300;
const BOOTING_STARTS: u64 = 40;
/// A cluster is heavy if its start takes this much processor time, as that of three JVMs does.
const HEAVY_START_MS: u64 = 3_000;
/// The time for the boots of one run, in election timeouts, since each boot waits for an election. A
/// campaign that does nothing else takes the longest time.
const BOOTING_ELECTIONS: u64 = 60;
const BOOTING_MS_MAX: u64 = 240_000;
/// The least time grows up to this, as one part in so many of the runs' time. Otherwise the first boots
/// would take twice their share of a short campaign.
const BOOTING_MS_MIN: u64 = 60_000;
const SEARCHED_PER_BOOTING: u64 = 4;

/// What a campaign's choice of runs needs to know about images.
#[derive(Debug, Default)]
pub(super) struct Images {
    pub has_lost_power: bool,
    /// Whether a run has found that no image can be judged.
    has_obstacle: bool,
    /// How many runs were drawn for images.
    pub runs: u64,
    searched_ms: u64,
}

impl Images {
    pub(crate) fn learn(&mut self, run: &RunSummary) {
        self.searched_ms = self.searched_ms.saturating_add(run.elapsed_ms);
        if let Some(booted) = &run.images {
            self.has_lost_power |= booted.has_lost_power;
            self.has_obstacle |= booted.obstacle.is_some();
        }
    }
}

impl Planner {
    /// Returns the processor time of this many starts of the cluster.
    fn starts_ms(&self, count: u64) -> u64 {
        self.lessons.start_cost_ms.unwrap_or(0) * self.space.base.system.nodes.len() as u64 * count
    }

    fn have_images_waited(&self) -> bool {
        self.lessons.images.searched_ms >= DUE_AFTER_MS.max(self.starts_ms(DUE_AFTER_STARTS))
    }

    /// Returns whether the options leave images to the campaign. They count as crash points.
    fn may_draw_images(&self) -> bool {
        let (faults, asked) = (
            &self.space.base.faults,
            self.space.typed.scenarios.scenarios.as_deref(),
        );
        asked.is_none_or(|text| text == "all")
            && faults.profile == Profile::Explore
            && !faults.required
            && faults.kinds.contains_key(&Kind::CrashPoint)
    }

    pub(super) fn are_images_due(&self, run: &Drawn) -> bool {
        self.may_draw_images()
            && self.have_images_waited()
            && run.left_ms >= LEFT_MS_MIN
            && !self.lessons.images.has_obstacle
            // An omission may have removed it.
            && run.plan.faults.kinds.contains_key(&Kind::CrashPoint)
            && run.plan.why_no_images().is_none()
    }

    /// Says why a campaign that is long enough for images has none.
    pub(super) fn remark_on_images(&self) -> Option<String> {
        let is_due = self.may_draw_images() && self.lessons.images.searched_ms >= DUE_AFTER_MS;
        let is_costly = self.starts_ms(1) >= HEAVY_START_MS && !self.have_images_waited();
        let costly = "each needs a start of the cluster, which takes much processor time \
                      (hint: --scenarios crash-images)";
        let why = (self
            .space
            .base
            .why_no_images()
            .or(is_costly.then_some(costly)))
        .filter(|_| is_due && self.lessons.images.runs == 0)?;
        Some(format!("no crash images: {why}"))
    }

    pub(super) fn can_boot_images(&self) -> bool {
        (self.space.names_images() || self.may_draw_images())
            && self.space.base.why_no_images().is_none()
    }

    /// Draws a run to record: the tour, and in turn with it a walk, or else faults at fixed times.
    pub(super) fn draw_images(&mut self, drawn: &mut Drawn) -> Result<(), PlanError> {
        let (plan, space) = (&mut drawn.plan, &self.space);
        let walk = space
            .playable(plan)
            .into_iter()
            .find(|it| *it == Scenario::Walk);
        let has_tour = space.wanted.iter().any(|other| *other != Scenario::Walk)
            && space.timing(plan)?.is_some()
            && plan.can_play(Scenario::CrashImages, plan.system.main_count());
        let is_tour = has_tour && (walk.is_none() || self.lessons.images.runs.is_multiple_of(2));
        if is_tour {
            // More nodes write the same files, and make each boot dearer.
            self.space.use_smallest_cluster(plan);
            let faults = &mut plan.faults;
            (faults.kinds).retain(|kind, _| {
                faults.required || TOUR_KINDS.contains(kind) || faults.must_have.contains(kind)
            });
            self.stage(drawn, vec![Scenario::CrashImages], None)?;
        } else {
            self.stage(drawn, Vec::from_iter(walk), walk.and(Some(Load::Writes)))?;
        }
        self.add_images(&mut drawn.plan, drawn.left_ms);
        Ok(())
    }

    fn add_images(&self, plan: &mut Plan, left_ms: u64) {
        let searched_ms = self.lessons.images.searched_ms.max(DUE_AFTER_MS);
        let least_ms = BOOTING_MS_MIN.min(searched_ms / SEARCHED_PER_BOOTING);
        let most_ms = match self.space.named.len() {
            1 => BOOTING_MS_MAX,
            // The boots leave little room for other runs.
            _ => (plan
                .election_ms()
                .unwrap_or(0)
                .saturating_mul(BOOTING_ELECTIONS))
            .max(self.starts_ms(BOOTING_STARTS))
            .clamp(least_ms, BOOTING_MS_MAX)
            .min(left_ms / 3),
        };
        // Scenarios can take twice as long as planned.
        let fitting_ms = left_ms.saturating_sub(2 * plan.duration_ms).min(most_ms);
        let images = ImagePlan {
            time_ms: self.space.run_time_ms.unwrap_or(fitting_ms),
            required: self.space.names_images(),
            // If they are asked for, no other runs compete with them.
            is_heavy: !self.space.names_images() && self.starts_ms(1) >= HEAVY_START_MS,
            ..ImagePlan::default()
        };
        plan.boot_images(images, &self.space.typed);
    }
}
