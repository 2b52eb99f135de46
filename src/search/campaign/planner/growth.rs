//! Plans the runs of the scenario `growth`. Such a run plays no other scenario.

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
        if !(run.plan).can_play(Scenario::Growth, run.plan.system.main_count()) {
            return 0.0;
        } else if space.names_growth() {
            return f64::from(space.wanted.contains(&Scenario::Growth));
        }
        let is_free = space.named.is_empty()
            && space.wanted.len() > 1
            && space.has_free_kinds()
            && space.run_time_ms.is_none()
            && run.plan.why_not_quiet(&space.typed).is_none();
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

#[cfg(test)]
mod tests {
    use super::*;

    /// Counts the runs of the scenario among the first of a campaign with so much time left.
    fn quiet_runs(options: &[&str], left_ms: u64, runs: u64) -> usize {
        let args = plan::parse_options(options).unwrap().plan;
        let mut planner = Planner::or_fixed(&args, None, 1, false).unwrap().1.unwrap();
        let plans = (0..runs).map(|seed| planner.next(seed, left_ms).unwrap().plan);
        let quiet = Vec::from_iter(plans.filter(|plan| plan.seeks_growth));
        for plan in &quiet {
            assert!(
                plan.scenes()
                    .iter()
                    .all(|it| it.scenario == Scenario::Growth)
            );
            assert!(!plan.faults.kinds.keys().any(|kind| kind.ends_nodes()));
            assert_eq!(plan.system.options["sessions-max"], "100");
        }
        quiet.len()
    }

    #[test]
    fn a_campaign_plays_it_if_it_is_named_or_there_is_much_time() {
        assert_eq!(quiet_runs(&["--scenarios", "growth"], 1_000, 3), 3);
        assert!((1..6).contains(&quiet_runs(&["--scenarios", "growth,failover"], 1_000, 6)));
        assert_eq!(quiet_runs(&[], 3_600_000, 40), 1);
        assert_eq!(quiet_runs(&[], 600_000, 40), 0);
    }
}
