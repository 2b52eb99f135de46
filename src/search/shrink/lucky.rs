//! The seeds with which deterministic plans fail. One seed is enough, since it fails every time.

use crate::plan::format::Plan;

/// So many seeds are tried on a plan before it counts as passing.
const TRIED_MAX: u64 = 8;

/// Each plan that was tried, and its seed if one failed.
#[derive(Default)]
pub(super) struct Seeds(Vec<(Plan, Option<u64>)>);

impl Seeds {
    /// Returns whether a plan fails with any seed, or `None` if the search is over. `run` makes some
    /// of the next plans, and returns the seeds that failed.
    pub fn fails(
        &mut self,
        plan: &Plan,
        run: &mut impl FnMut(&mut dyn Iterator<Item = Plan>) -> Option<Vec<u64>>,
    ) -> Option<bool> {
        if let Some((_, seed)) = self.0.iter().find(|(tried, _)| tried == plan) {
            return Some(seed.is_some());
        }
        // A small step often leaves the run as it was, up to its failure.
        let first = self
            .0
            .iter()
            .rev()
            .find_map(|(_, seed)| *seed)
            .unwrap_or(plan.seed);
        let others = (0..TRIED_MAX)
            .map(|it| plan.seed.wrapping_add(it))
            .filter(|it| *it != first);
        let with = |seed| Plan {
            seed,
            ..plan.clone()
        };
        let (mut plans, mut found) = ([first].into_iter().chain(others).map(with).peekable(), None);
        while found.is_none() && plans.peek().is_some() {
            found = run(&mut plans)?.into_iter().min();
        }
        self.0.push((plan.clone(), found));
        Some(found.is_some())
    }

    /// Returns the plan with the seed that makes it fail.
    pub fn failing(&self, plan: &Plan) -> Plan {
        let seed = self
            .0
            .iter()
            .find(|(tried, _)| tried == plan)
            .and_then(|(_, seed)| *seed);
        Plan {
            seed: seed.unwrap_or(plan.seed),
            ..plan.clone()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plan_keeps_its_failing_seed_and_the_next_plan_tries_that_first() {
        let (mut seeds, mut tried) = (Seeds::default(), Vec::new());
        let plan = |duration_ms| Plan {
            duration_ms,
            ..Plan::default()
        };
        let mut run = |plans: &mut dyn Iterator<Item = Plan>| {
            let plan = plans.next()?;
            tried.push(plan.seed);
            Some(Vec::from_iter(
                (plan.seed == 2 && plan.duration_ms > 1).then_some(2),
            ))
        };
        let found = [3, 3, 2, 1].map(|it| seeds.fails(&plan(it), &mut run));
        assert_eq!(found, [true, true, true, false].map(Some));
        assert_eq!(tried, [0, 1, 2, 2, 2, 0, 1, 3, 4, 5, 6, 7]);
        assert_eq!(seeds.failing(&plan(2)).seed, 2);
    }
}
