//! Remembers the plans that reached the system's assertions, to vary those that reached rare ones.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::plan::format::Plan;
use crate::search::instrumentation::Instrumentation;

/// An assertion is rare while it has had at most one run in this many.
const RARE_ONE_IN: u64 = 4;
const ASSERTIONS_MAX: usize = 10_000;

#[derive(Debug, Default)]
pub(super) struct Rare {
    runs: u64,
    /// For each assertion, the runs that reached it or were made for it, and the last that reached it.
    turns: BTreeMap<String, (u64, Arc<Plan>)>,
}

impl Rare {
    pub(crate) fn learn(&mut self, inside: &Instrumentation, plan: &Arc<Plan>) {
        self.runs += 1;
        for (message, _) in inside.assertions.iter().filter(|it| *it.1 > 0) {
            let turns = self.turns.get(message).map_or(0, |it| it.0);
            if turns > 0 || self.turns.len() < ASSERTIONS_MAX {
                self.turns
                    .insert(message.clone(), (turns + 1, plan.clone()));
            }
        }
    }

    /// Returns a plan that reached the rarest assertion and fits into `left_ms`. A plan that keeps
    /// missing it so makes way for others.
    pub(crate) fn due(&mut self, left_ms: u64) -> Option<&Plan> {
        let runs = self.runs;
        let rare = self
            .turns
            .values_mut()
            .filter(|it| is_due(it, runs, left_ms));
        let (turns, plan) = rare.min_by_key(|it| it.0)?;
        *turns += 1;
        Some(plan)
    }

    pub(crate) fn has_due(&self, left_ms: u64) -> bool {
        self.turns.values().any(|it| is_due(it, self.runs, left_ms))
    }
}

fn is_due((turns, plan): &(u64, Arc<Plan>), runs: u64, left_ms: u64) -> bool {
    turns * RARE_ONE_IN <= runs && plan.duration_ms <= left_ms
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_plan_of_a_rare_assertion_is_due_until_it_has_had_its_share() {
        let mut rare = Rare::default();
        for seed in 0..12 {
            let reached = [("usual", true), ("rare", seed == 5), ("never", false)];
            let mut inside = Instrumentation::default();
            inside
                .assertions
                .extend(reached.map(|(name, is)| (name.to_owned(), u64::from(is))));
            rare.learn(
                &inside,
                &Arc::new(Plan {
                    seed,
                    ..Plan::default()
                }),
            );
        }
        assert!(rare.due(1).is_none());
        let due = std::iter::from_fn(|| Some(rare.due(u64::MAX)?.seed));
        assert_eq!(Vec::from_iter(due), [5, 5, 5]);
    }
}
