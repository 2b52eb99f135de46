//! The runs of the scenario `growth`, each of which has that scenario alone.

use faults::scenario::Scenario;

use super::{Drawn, Planner};
use crate::plan::scenarios::ScenarioPlan;
use crate::plan::{self, PlanError};

/// Unasked, a run may take this small a part of a campaign's time.
const TIME_PARTS_MIN: u64 = 15;
/// A campaign with more time left has no limit.
const LIMITED_MS_MAX: u64 = u32::MAX as u64;

impl Planner {
    pub(super) fn share_of_growth(&self, run: &Drawn) -> f64 {
        let space = &self.space;
        let Ok(Some(timing)) = space.timing(&run.plan) else {
            return 0.0;
        };
        if space.names_growth() {
            return f64::from(space.wanted.contains(&Scenario::Growth));
        }
        let is_free = space.named.is_empty()
            && space.wanted.len() > 1
            && space.has_free_kinds()
            && space.run_time_ms.is_none()
            && run.plan.why_not_quiet(&space.typed).is_none()
            && run
                .plan
                .can_play(Scenario::Growth, run.plan.system.main_count());
        let needed_ms = plan::growth::duration_ms(timing).saturating_mul(TIME_PARTS_MIN);
        2.0 * f64::from(is_free && (needed_ms..LIMITED_MS_MAX).contains(&run.left_ms))
    }

    /// Nothing but the size of the cluster varies, so that the runs of two nights can be compared.
    pub(super) fn draw_growth(&mut self, run: &mut Drawn) -> Result<(), PlanError> {
        let mut plan = self.usual_plan(run.plan.seed)?;
        let nodes = run.plan.system.main_count() as u64;
        if nodes != plan.system.main_count() as u64 {
            plan.system.set_nodes(Some(nodes));
        }
        plan.seek_growth(&self.space.typed)?;
        let timing = (self.space.timing(&plan)?)
            .ok_or_else(|| PlanError::new("the scenario growth needs the election timeout"))?;
        plan.duration_ms = (self.space.run_time_ms).unwrap_or(plan::growth::duration_ms(timing));
        let (definition, among) = (plan.system.definition()?, [Scenario::Growth].into());
        plan.faults.scenarios = Some(ScenarioPlan::of(&plan, &definition, among, timing));
        run.plan = plan;
        super::staging::draw_faults(&mut run.plan)
    }
}
