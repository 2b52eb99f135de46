//! A campaign's runs under the simplest conditions. A bug that shows there is the easiest to read.
//!
//! The one without faults comes first. The others wait for a violation: while harsher runs pass, they
//! would show nothing, and a slow system has time for only a few runs.

use faults::kinds::Kind;

use super::{NOMINAL_ELECTION_MS, PlanGenerator, SHORT_MS, settings};
use crate::plan::format::Plan;
use crate::plan::{self, PlanError};

/// The only kind of fault in each.
const KINDS: [Option<Kind>; 4] = [
    None,
    Some(Kind::Pause),
    Some(Kind::Partition),
    Some(Kind::Kill),
];
/// The campaign must have room for this many such runs. Otherwise they would crowd out the search.
pub(super) const RUNS_MIN: u64 = 20;
const CALM_MS: u64 = 3_000;
/// Without faults, only a brisk load makes operations overlap.
const RATE_PER_S: u64 = 200;

impl PlanGenerator {
    /// Plans the simple runs, unless the user has said what the runs must contain.
    pub(crate) fn plan_simple_runs(&mut self, runs_max: u64) {
        let faults = &self.base.faults;
        let is_free = self.typed.scenarios.scenarios.is_none()
            && !faults.required
            && faults.must_have.is_empty()
            && !faults.kinds.keys().any(|kind| kind.needs_versions())
            && self.base.tests.is_none();
        if is_free && runs_max >= RUNS_MIN {
            self.simple_kinds = KINDS.into();
        }
    }

    pub(super) fn next_simple_plan(
        &mut self,
        seed: u64,
        left_ms: u64,
    ) -> Result<Option<Plan>, PlanError> {
        while let Some(only) =
            (self.simple_kinds).pop_front_if(|only| only.is_none() || self.coverage.has_failed)
        {
            if let Some(plan) = self.simple_plan(seed, only, left_ms)? {
                return Ok(Some(plan));
            }
        }
        Ok(None)
    }

    /// Returns a short plan with one kind of fault or none, unless the kind or the time is lacking.
    pub(super) fn simple_plan(
        &mut self,
        seed: u64,
        only: Option<Kind>,
        left_ms: u64,
    ) -> Result<Option<Plan>, PlanError> {
        let mut plan = self.usual_plan(seed)?;
        plan.faults.kinds.retain(|kind, _| Some(*kind) == only);
        plan.faults.must_have.clear();
        self.use_smallest_cluster(&mut plan);
        plan.duration_ms = only.map_or(CALM_MS, |_| SHORT_MS.0);
        if !self.typed.has_rhythm() {
            let timing = self.timing(&plan)?;
            plan.follow_election(timing.map_or(NOMINAL_ELECTION_MS, |timing| timing.election_ms));
        }
        plan.duration_ms = self.run_time_ms.unwrap_or(plan.duration_ms);
        if self.typed.rate.is_none() && plan.workload.rate_per_s == 0 {
            plan.workload.rate_per_s = RATE_PER_S;
        }
        let has_its_kind = only.is_none_or(|kind| plan.faults.kinds.contains_key(&kind));
        if !has_its_kind || plan.duration_ms.saturating_mul(RUNS_MIN) > left_ms {
            return Ok(None);
        }
        plan::draw(&mut plan)?;
        self.drop_unused_disks(&mut plan);
        Ok(Some(plan))
    }

    /// Returns a plan in which nothing is varied. An option with one listed value has that in every
    /// run, and may set the election timeout.
    pub(super) fn usual_plan(&mut self, seed: u64) -> Result<Plan, PlanError> {
        let mut plan = Plan {
            seed,
            ..self.base.clone()
        };
        let mut definition = std::sync::Arc::unwrap_or_clone(plan.system.definition()?);
        definition
            .vary
            .options
            .retain(|_, values| values.len() == 1);
        settings::vary_options(&mut plan, &definition, &mut self.bags, |_, _| 0);
        Ok(plan)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use checkers::Verdict;

    use super::*;
    use crate::search::campaign::Omission;
    use crate::search::campaign::generator::Purpose;
    use crate::search::campaign::generator::tests::{generator, kinds};
    use crate::search::run_summary::RunSummary;
    use crate::search::stage::Stage;

    /// Returns the kinds of faults in the simple ones among the next six runs.
    fn next_simple_runs(generator: &mut PlanGenerator, left_ms: u64) -> Vec<BTreeSet<Kind>> {
        let drawn = (0..6).map(|seed| generator.next(seed, left_ms).unwrap());
        let simple = drawn.filter(|drawn| drawn.purpose == Purpose::Simple);
        simple.map(|drawn| kinds(&drawn.plan)).collect()
    }

    fn learn(generator: &mut PlanGenerator, verdict: Verdict) {
        generator.learn(&RunSummary {
            verdict,
            ..RunSummary::default()
        });
    }

    #[test]
    fn only_a_free_campaign_with_room_has_simple_runs() {
        for (options, runs, left_ms, expected) in [
            ("", 20, 300_000, 4),
            ("", 20, 60_000, 1),
            ("", 5, 300_000, 0),
            ("--faults kill", 20, 300_000, 0),
            ("--scenarios rounds", 20, 300_000, 0),
        ] {
            let mut generator = generator(options).unwrap();
            generator.plan_simple_runs(runs);
            learn(&mut generator, Verdict::Invalid);
            assert_eq!(
                next_simple_runs(&mut generator, left_ms),
                KINDS.map(BTreeSet::from_iter)[..expected],
                "{options}"
            );
        }
    }

    #[test]
    fn the_simple_runs_with_faults_wait_for_the_first_violation() {
        let mut generator = generator("").unwrap();
        generator.plan_simple_runs(RUNS_MIN);
        let all = KINDS.map(BTreeSet::from_iter);
        for (verdict, expected) in [
            (Verdict::Valid, &all[..1]),
            (Verdict::Unknown, &[]),
            (Verdict::Invalid, &all[1..]),
            (Verdict::Invalid, &[]),
        ] {
            learn(&mut generator, verdict);
            assert_eq!(next_simple_runs(&mut generator, 300_000), expected);
        }
    }

    #[test]
    fn a_run_lacks_what_its_omissions_go_without() {
        for stage in [Stage::Partitions, Stage::Restarts, Stage::PowerLoss] {
            let mut generator = generator("").unwrap();
            generator.omissions = vec![
                (Omission::Faults(stage), 100),
                (Omission::Operation("cas".into()), 100),
            ];
            for seed in 0..20 {
                let drawn = generator.next(seed, u64::MAX).unwrap();
                assert!(
                    !kinds(&drawn.plan)
                        .iter()
                        .any(|kind| stage.comes_with(*kind)),
                    "{stage}"
                );
                assert!(drawn.omissions.len() == 2 && drawn.plan.workload.left_out.contains("cas"));
            }
        }
    }
}
