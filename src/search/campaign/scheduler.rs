//! The rule that chooses each run: it goes to the strategy that has had the fewest seconds for its share.
//! This is stride scheduling.
//!
//! They are seconds of processor time, since that limits how many runs go side by side. It is estimated from
//! the plan and not measured, because every shard must draw the same sequence.

use std::collections::BTreeMap;

use faults::scenario::{Scenario, Scene};
use seeds::Stream;

use crate::plan::format::Plan;
use crate::search::load::Demand;

/// What a run can be for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Strategy {
    Scenario(Scenario),
    /// The user's scenario with this index.
    File(usize),
    /// Single faults at fixed times.
    Timed,
    /// The failpoints that have not been tried.
    Failpoints,
    /// A variation of a plan that reached a rare assertion.
    Rare,
    /// A run that is recorded, and the boots of its crash images.
    Images,
}

#[derive(Debug, Default)]
pub(super) struct StrideScheduler {
    accounts: BTreeMap<Strategy, Account>,
    /// The strategy of each run under way, by its seed.
    open: BTreeMap<u64, Strategy>,
    /// The seconds of the shortest scene or run so far.
    unit_s: Option<f64>,
}

#[derive(Debug)]
struct Account {
    share: f64,
    /// Its seconds, each divided by the share that it then had.
    spent: f64,
    /// A random part of the unit, which orders the first turns. Large shares are favoured beyond their
    /// size, since a slow system has time for only a few runs.
    offset: f64,
}

impl StrideScheduler {
    /// Returns these strategies, the one that is most due first.
    pub(crate) fn rank(
        &mut self,
        shares: &[(Strategy, f64)],
        stream: &mut Stream,
    ) -> Vec<Strategy> {
        let unit_s = self.unit_s.unwrap_or(1.0);
        let mut ranked = Vec::from_iter(shares.iter().map(|&(strategy, share)| {
            let offset = stream.below(1_000) as f64 / 1e3 / (share * share.max(1.0));
            let account = self.accounts.entry(strategy).or_insert(Account {
                share,
                spent: 0.0,
                offset,
            });
            account.share = share;
            (account.spent + account.offset * unit_s, strategy)
        }));
        ranked.sort_by(|(one, _), (other, _)| one.total_cmp(other));
        ranked.into_iter().map(|(_, strategy)| strategy).collect()
    }

    /// Charges a run's planned time, since it may be another shard's, and others begin before it ends.
    pub(crate) fn book(&mut self, strategy: Strategy, plan: &Plan) {
        self.open.insert(plan.seed, strategy);
        self.unit_s = Some(planned_s(plan).min(self.unit_s.unwrap_or(f64::MAX)));
        for at in 0..plan.scenes().len().max(1) {
            self.charge(strategy, plan.scenes().get(at), planned_s(plan));
        }
        let booting_ms = plan.images.as_ref().map_or(0, |images| images.time_ms);
        self.charge(strategy, None, processor_s(plan, booting_ms));
    }

    /// Corrects that by the milliseconds that its scenes took, and for boots that never began.
    pub(crate) fn settle(
        &mut self,
        plan: &Plan,
        scenes: impl Iterator<Item = (Scene, u64)>,
        has_booted: bool,
    ) {
        if let Some(strategy) = self.open.remove(&plan.seed) {
            if let Some(images) = plan.images.as_ref().filter(|_| !has_booted) {
                self.charge(strategy, None, -processor_s(plan, images.time_ms));
            }
            for (scene, took_ms) in scenes {
                self.charge(
                    strategy,
                    Some(&scene),
                    processor_s(plan, took_ms) - planned_s(plan),
                );
            }
        }
    }

    fn charge(&mut self, of_run: Strategy, scene: Option<&Scene>, seconds: f64) {
        let strategy = match (of_run, scene) {
            (Strategy::Scenario(_), Some(scene)) => Strategy::Scenario(scene.scenario),
            _ => of_run,
        };
        if let Some(account) = self.accounts.get_mut(&strategy) {
            account.spent += seconds / account.share;
        }
    }
}

fn processor_s(plan: &Plan, elapsed_ms: u64) -> f64 {
    Demand::of(plan).processors() * elapsed_ms as f64 / 1e3
}

fn planned_s(plan: &Plan) -> f64 {
    processor_s(plan, plan.duration_ms) / plan.scenes().len().max(1) as f64
}
