//! Makes a failing plan smaller while it still fails.
//!
//! A plan fails with a probability, so each step is decided by a sequential test over repeated
//! runs. The search starts from guesses that the failing run suggests, and then takes single steps.

mod original;
mod steps;
#[cfg(test)]
mod tests;

use crate::plan::Plan;
use crate::rate::Rate;
pub(crate) use original::Original;

/// The failure rates to aim for. A lower one is tried if no guess reaches the higher.
const TARGETS: [f64; 3] = [0.7, 0.3, 0.1];

/// Runs a plan once or more and says which runs failed. `None` ends the search.
pub(crate) type Trial<'a> = dyn FnMut(&Plan) -> Option<Vec<bool>> + 'a;

/// The smallest failing plan that was found.
#[derive(Debug)]
pub(crate) struct Shrunk {
    pub plan: Plan,
    /// Whether every further step was tried.
    pub is_complete: bool,
    /// The plans accepted before it, and the rate that all were to reach.
    earlier: Vec<Plan>,
    target: f64,
}

impl Shrunk {
    /// Measures the plan with new runs, since those that chose it overstate its rate. Undoes steps
    /// that prove to have been accepted by luck.
    pub fn confirm(
        &mut self,
        times: u64,
        trial: &mut dyn FnMut(&Plan, u64) -> Option<Vec<bool>>,
    ) -> Rate {
        let mut rate = Rate::default();
        while rate.runs < times
            && let Some(runs) = trial(&self.plan, times - rate.runs)
        {
            runs.into_iter().for_each(|has_failed| rate.add(has_failed));
            if rate.reaches(self.target / 2.0) == Some(false)
                && let Some(plan) = self.earlier.pop()
            {
                (self.plan, rate) = (plan, Rate::default());
            }
        }
        rate
    }
}

/// Returns `None` if the failure did not reproduce. `accepted` is told each better plan.
pub(crate) fn shrink(
    original: &Original,
    trial: &mut Trial<'_>,
    accepted: &mut dyn FnMut(&Plan, Rate),
) -> Option<Shrunk> {
    let mut search = Search {
        trial,
        tried: Vec::new(),
        is_over: false,
    };
    let guesses = steps::guesses(original);
    let (target, (mut plan, rate)) = TARGETS
        .into_iter()
        .find_map(|target| Some((target, search.first(guesses.clone(), target)?)))?;
    accepted(&plan, rate);
    let mut earlier = Vec::new();
    for step in steps::ALL {
        while let Some((smaller, rate)) = search.first(step(&plan, original), target) {
            earlier.push(std::mem::replace(&mut plan, smaller));
            accepted(&plan, rate);
        }
    }
    Some(Shrunk {
        plan,
        earlier,
        target,
        is_complete: !search.is_over,
    })
}

struct Search<'a, 'b> {
    trial: &'a mut Trial<'b>,
    /// Runs are expensive, so each counts whenever its plan comes up again.
    tried: Vec<(Plan, Rate)>,
    is_over: bool,
}

impl Search<'_, '_> {
    /// Returns the first plan that fails at the target rate.
    fn first(&mut self, plans: Vec<Plan>, target: f64) -> Option<(Plan, Rate)> {
        plans
            .into_iter()
            .filter(|plan| plan.validate().is_ok())
            .find_map(|plan| {
                let mut rate = self
                    .tried
                    .iter()
                    .rfind(|(it, _)| *it == plan)
                    .map_or_else(Rate::default, |(_, rate)| *rate);
                while rate.reaches(target).is_none() && !self.is_over {
                    let runs = (self.trial)(&plan);
                    self.is_over = runs.is_none();
                    runs.into_iter()
                        .flatten()
                        .for_each(|has_failed| rate.add(has_failed));
                }
                self.tried.push((plan.clone(), rate));
                rate.reaches(target)?.then_some((plan, rate))
            })
    }
}
