//! Chooses which faults to leave out next, by probabilistic delta debugging.
//!
//! Each fault has a probability of being needed, which rises whenever a run passes without it. A run
//! takes seconds, so none should be spent on what earlier ones have shown.

use std::collections::BTreeSet;

use super::Original;
use super::steps::{keep, without};
use crate::plan::format::Plan;

/// How many faults a failure is expected to need, before any experiment.
const USUALLY_NEEDED: f64 = 2.0;
/// How many times likelier a fault of the story is to be needed than another.
const STORY_WEIGHT: f64 = 3.0;
const PRIOR_MAX: f64 = 0.6;

/// A plan with fewer faults that has never failed.
pub(super) struct Passed {
    pub kept: BTreeSet<u64>,
    pub runs: u64,
}

pub(super) fn ids(plan: &Plan) -> BTreeSet<u64> {
    plan.schedule.faults.iter().map(|fault| fault.id).collect()
}

/// Returns plans with fewer faults. Each is the most promising one if those before it pass, and the
/// last ones lack one fault each. `rate` is how often a plan fails if it has all that is needed.
pub(super) fn proposed(
    plan: &Plan,
    original: &Original,
    passed: &[Passed],
    rate: f64,
) -> Vec<Plan> {
    let all = ids(plan);
    let mut suspects = Suspects::new(&all, original);
    for Passed { kept, runs } in passed {
        (0..*runs).for_each(|_| suspects.note_pass(&(&all - kept), rate));
    }
    let mut parts = Vec::new();
    while let Some(part) = suspects.best_to_remove().filter(|part| part.len() > 1) {
        suspects.note_pass(&part, rate);
        if !parts.contains(&part) {
            parts.push(part);
        }
    }
    parts.extend(suspects.0.iter().map(|(id, _)| [*id].into()));
    parts
        .iter()
        .map(|gone| lacking(plan, original, gone))
        .collect()
}

/// Within one scenario, the other faults must keep their timing. Elsewhere the time is saved.
fn lacking(plan: &Plan, original: &Original, gone: &BTreeSet<u64>) -> Plan {
    match gone.len() == 1 || plan.scenes().len() == 1 {
        true => gone
            .iter()
            .fold(plan.clone(), |rest, id| without(&rest, original, *id)),
        false => keep(plan, original, |id| !gone.contains(&id)),
    }
}

/// The id of each fault with its probability of being needed, the least likely first.
struct Suspects(Vec<(u64, f64)>);

impl Suspects {
    fn new(ids: &BTreeSet<u64>, original: &Original) -> Self {
        let weight = |id: &u64| match original.played.get(id) {
            Some(played) if played.is_in_story => STORY_WEIGHT,
            _ => 1.0,
        };
        let total: f64 = ids.iter().map(weight).sum();
        let prior = |id| (USUALLY_NEEDED * weight(id) / total).min(PRIOR_MAX);
        let mut suspects = Suspects(ids.iter().map(|id| (*id, prior(id))).collect());
        suspects.sort();
        suspects
    }

    fn sort(&mut self) {
        self.0.sort_by(|(_, one), (_, other)| one.total_cmp(other));
    }

    /// Applies Bayes' rule to a run that passed without these faults.
    fn note_pass(&mut self, gone: &BTreeSet<u64>, rate: f64) {
        let lacked = Vec::from_iter(self.0.iter_mut().filter(|(id, _)| gone.contains(id)));
        let none_needed: f64 = lacked.iter().map(|(_, needed)| 1.0 - needed).product();
        for (_, needed) in lacked {
            *needed /= 1.0 - rate * none_needed;
        }
        self.sort();
    }

    /// Returns the faults whose removal is expected to gain the most.
    fn best_to_remove(&self) -> Option<BTreeSet<u64>> {
        let mut none_needed = 1.0;
        let gains = (1..).zip(&self.0).map(|(count, (_, needed))| {
            none_needed *= 1.0 - needed;
            (count, count as f64 * none_needed)
        });
        let (count, _) = gains.max_by(|(_, one), (_, other)| one.total_cmp(other))?;
        Some(self.0[..count].iter().map(|(id, _)| *id).collect())
    }
}
