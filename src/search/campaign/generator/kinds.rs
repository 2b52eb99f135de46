//! Chooses the kinds of faults of a run.

use std::collections::BTreeSet;

use faults::kinds::Kind;
use faults::scenario::Scenario;

use super::{Omission, PlanGenerator};
use crate::plan::format::Plan;

/// The maximum number of optional fault kinds in a run with timed faults.
const TIMED_KINDS_MAX: usize = 4;

impl PlanGenerator {
    /// Every kind that `--faults` names must occur in a run, which costs scenes of its own. So each that
    /// the scenarios are not played with is dropped with probability 1/4. Other kinds all stay: a
    /// scenario that finds no delay or no power loss goes on without it, and misses its bugs.
    pub(super) fn leave_out_kinds(&mut self, plan: &mut Plan, among: &BTreeSet<Scenario>) {
        if !plan.faults.required {
            return;
        }
        for kind in self.optional_kinds(plan) {
            if !among.iter().any(|it| it.uses(kind)) && self.bags.stream.chance(1, 4) {
                plan.faults.kinds.remove(&kind);
            }
        }
    }

    /// Removes the kinds that omissions go without, as long as some remain. Named scenarios need theirs.
    pub(super) fn avoid_kinds(&self, plan: &mut Plan, omissions: &BTreeSet<Omission>) {
        for omission in omissions
            .iter()
            .filter(|_| self.named().is_empty() && self.files.is_empty())
        {
            if let Omission::Faults(stage) = omission {
                let (optional, mut rest) = (self.optional_kinds(plan), plan.faults.kinds.clone());
                rest.retain(|kind, _| !(stage.comes_with(*kind) && optional.contains(kind)));
                // Lasting damage is fair only within a scenario, which needs other faults.
                if rest.keys().any(|kind| !kind.damage_lasts()) {
                    plan.faults.kinds = rest;
                }
            }
        }
    }

    /// Keeps a few kinds, so that each comes often enough to take effect.
    pub(super) fn choose_timed_kinds(&mut self, plan: &mut Plan) {
        let all = self.optional_kinds(plan);
        let mut cards = all.clone();
        // Unconstrained bit flips corrupt a majority, which no system survives.
        if self.wanted.iter().copied().any(Scenario::is_last) && cards.len() > 1 {
            cards.retain(|kind| !kind.damage_lasts());
        }
        let most = cards.len().min(TIMED_KINDS_MAX);
        let count = self
            .bags
            .deal("how many kinds", &[most, most.saturating_sub(1).max(1)]);
        // No scenario has some kinds, and timed runs are few. The last card is dealt from all kinds,
        // since some never take effect.
        let count = count.unwrap_or(most);
        let mut unexercised = cards.clone();
        unexercised.retain(|kind| !self.coverage.exercised.contains(kind));
        self.bags.stream.shuffle(&mut unexercised);
        let mut dealt = BTreeSet::from_iter(unexercised.into_iter().take(count.saturating_sub(1)));
        dealt.extend((dealt.len()..count).filter_map(|_| self.bags.deal("kinds", &cards)));
        plan.faults
            .kinds
            .retain(|kind, _| dealt.contains(kind) || !all.contains(kind));
    }

    /// Returns the fault kinds that a run may omit. A kind requested by name is kept until it has
    /// taken effect.
    fn optional_kinds(&self, plan: &Plan) -> Vec<Kind> {
        let faults = &plan.faults;
        let must_keep = |kind: &Kind| {
            kind.needs_versions()
                || faults.must_have.contains(kind)
                || faults.required && !self.coverage.exercised.contains(kind)
        };
        faults
            .kinds
            .keys()
            .copied()
            .filter(|kind| !must_keep(kind))
            .collect()
    }
}
