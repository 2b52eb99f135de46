//! Makes a failing plan smaller while it still fails.
//!
//! A plan fails with a probability, so each step is decided by a sequential test over repeated
//! runs. The search starts from guesses that the failing run suggests, and then takes single steps.

pub(super) mod guesses;
pub(crate) mod original;
mod removals;
pub(crate) mod steps;
#[cfg(test)]
pub(crate) mod tests;

use std::cmp::Reverse;

use super::rate::Rate;
use super::trials::{Tally, Trials, Until, length_ms};
use crate::plan::format::{Plan, Reproduces};
use crate::symptom::Fingerprint;
use crate::terminal::one_line;
use guesses::Guess;
pub(crate) use original::Original;
use removals::Passed;

/// The failure rates to aim for. The first guess to reach one sets it for all steps.
const TARGETS: [f64; 3] = [0.7, 0.3, 0.1];
/// A deterministic plan needs only one failing seed. So many are tried before it counts as passing.
const SEEDS_MAX: u64 = 8;
/// The share of the time after which only the result is measured.
const SEARCH_PERCENT: u64 = 75;

/// About what a run takes besides its workload.
pub(super) const OVERHEAD_MS: u64 = 3_000;
/// A guess with this many faults counts as twice as expensive.
const DOUBLING_FAULTS: u64 = 10;
/// How many runs of one guess may be under way.
const RUNS_AT_ONCE_MAX: u64 = 2;

/// The smallest failing plan so far, and all that was tried on the way.
pub(crate) struct Search<'a, T> {
    pub trials: &'a mut T,
    pub original: &'a Original,
    pub plan: Plan,
    /// Whether every step so far was decided before its time was over.
    pub is_complete: bool,
    /// Is told each better plan.
    on_step: &'a mut dyn FnMut(&Plan, Rate),
    /// Runs are expensive, so each counts whenever its plan comes up again.
    tried: Vec<(Plan, Tally)>,
    /// While faults are removed, the plans that were proposed. They differ only in their faults.
    removals: Vec<Plan>,
    /// The plans accepted before it, and the rate that all were to reach.
    earlier: Vec<Plan>,
    target: f64,
}

impl<'a, T: Trials> Search<'a, T> {
    /// Races the guesses: the next run goes to the one that promises the most failures per second.
    /// If none reaches a target in time, the one that failed most often wins. Returns `None` if none failed.
    pub(crate) fn reproduce(
        original: &'a Original,
        trials: &'a mut T,
        on_step: &'a mut dyn FnMut(&Plan, Rate),
    ) -> Option<Self> {
        let plan = original.plan.clone();
        let mut search = Search {
            trials,
            original,
            plan,
            is_complete: true,
            on_step,
            tried: Vec::new(),
            removals: Vec::new(),
            earlier: Vec::new(),
            target: TARGETS[0],
        };
        let mut guesses = guesses::all(original);
        loop {
            // Each guess is held to the highest target that it has not missed.
            let target = |plan: &Plan| {
                TARGETS
                    .into_iter()
                    .find(|target| search.reaches(plan, *target) != Some(false))
            };
            let mut held = guesses
                .iter()
                .filter_map(|guess| Some((&guess.plan, target(&guess.plan)?)));
            if let Some((plan, target)) =
                held.find(|(plan, target)| search.reaches(plan, *target) == Some(true))
            {
                search.target = target;
                search.accept(plan.clone());
                search.earlier.clear();
                return Some(search);
            }
            guesses.retain(|guess| target(&guess.plan).is_some());
            if search
                .run(&search.ranked(&guesses), SEARCH_PERCENT)
                .is_none()
            {
                let best = (guesses.iter().map(|guess| &guess.plan))
                    .max_by_key(|plan| (search.tally(plan).rate.failed, Reverse(cost(plan))))?;
                let has_failed = search.tally(best).rate.failed > 0;
                (search.plan, search.target) = (best.clone(), TARGETS[2]);
                return has_failed.then_some(search);
            }
        }
    }

    /// Returns the next few runs of each guess, the most promising first.
    fn ranked<'g>(&self, guesses: &'g [Guess]) -> Vec<&'g Plan> {
        let is_invented = |plan: &Plan| {
            let mut faults = plan.schedule.faults.iter();
            !faults.any(|fault| self.original.played.contains_key(&fault.id))
        };
        // If a few plain faults do not show the failure, it probably needs more than any of them. A short
        // search must then get to the faults that have shown it.
        let invented = self.tried.iter().filter(|(plan, _)| is_invented(plan));
        let misses = match self.tried.iter().any(|(_, tally)| tally.rate.failed > 0) {
            true => 0,
            false => invented.count() as u64,
        };
        let mut turns = Vec::new();
        for Guess { plan, doubt } in guesses {
            let Rate { failed, runs } = self.tally(plan).rate;
            let cost = cost(plan) * if is_invented(plan) { misses.max(1) } else { 1 };
            turns.extend((runs..runs + RUNS_AT_ONCE_MAX).map(|runs| match failed {
                0 => (cost * doubt(runs), plan),
                _ => (cost * (runs + 1) / (4 * failed + 1), plan),
            }));
        }
        turns.sort_by_key(|(cost, _)| *cost);
        turns.into_iter().map(|(_, plan)| plan).collect()
    }

    /// Takes all steps of `whitewater shrink`.
    pub(crate) fn shrink(&mut self) {
        self.remove_faults(SEARCH_PERCENT, SEARCH_PERCENT);
        for step in steps::ALL {
            self.repeat(step, SEARCH_PERCENT);
        }
    }

    /// Removes faults until `percent` of the time, or `long_percent` while more than a few are left.
    pub(crate) fn remove_faults(&mut self, percent: u64, long_percent: u64) {
        let is_long = |plan: &Plan| plan.schedule.faults.len() > steps::WINDOW;
        let mut reached = self.target;
        loop {
            let percent = if is_long(&self.plan) {
                long_percent
            } else {
                percent
            };
            let plans = self.propose_removals();
            match self.first(plans, percent) {
                Some(smaller) => {
                    reached = self.target;
                    self.accept(smaller);
                }
                // A long schedule may fail more often only because it repeats itself.
                None if is_long(&self.plan) && self.target > TARGETS[1] => self.target = TARGETS[1],
                None => break,
            }
        }
        self.target = reached;
        self.removals.clear();
    }

    /// Returns the next plans with fewer faults, and the earlier ones that have failed.
    fn propose_removals(&mut self) -> Vec<Plan> {
        let count = |plan: &Plan| plan.schedule.faults.len();
        let mut plans = self.removals.clone();
        plans.retain(|plan| count(plan) < count(&self.plan) && self.tally(plan).rate.failed > 0);
        for plan in removals::proposed(&self.plan, self.original, &self.passed(), self.target) {
            if !self.removals.contains(&plan) {
                self.removals.push(plan.clone());
            }
            if !plans.contains(&plan) {
                plans.push(plan);
            }
        }
        plans
    }

    /// Returns the removals that never failed. One with all the faults of the failing plan was only lucky.
    fn passed(&self) -> Vec<Passed> {
        let failing = removals::ids(&self.plan);
        let tried = self
            .tried
            .iter()
            .filter(|(plan, tally)| tally.rate.failed == 0 && self.removals.contains(plan));
        tried
            .map(|(plan, tally)| Passed {
                kept: removals::ids(plan),
                runs: tally.rate.runs,
            })
            .filter(|passed| !failing.is_subset(&passed.kept))
            .collect()
    }

    /// Returns a plan's runs. Until it fails, the passes of removals with more faults count for it too.
    fn evidence(&self, plan: &Plan, passed: &[Passed]) -> Rate {
        let (mut rate, kept) = (self.tally(plan).rate, removals::ids(plan));
        if rate.failed == 0 {
            let with_more = passed.iter().filter(|other| kept.is_subset(&other.kept));
            rate.runs = rate.runs.max(with_more.map(|other| other.runs).sum());
        }
        rate
    }

    /// Takes a step as often as it leads to a plan that fails at the target rate.
    pub(crate) fn repeat(&mut self, step: steps::Step, percent: u64) {
        while let Some(smaller) = self.first(step(&self.plan, self.original), percent) {
            self.accept(smaller);
        }
    }

    fn first(&mut self, mut plans: Vec<Plan>, percent: u64) -> Option<Plan> {
        plans.retain(|plan| plan.validate().is_ok());
        loop {
            let passed = self.passed();
            let decision = |plan: &Plan| reaches(plan, self.evidence(plan, &passed), self.target);
            plans.retain(|plan| decision(plan) != Some(false));
            let found = plans.iter().find(|plan| decision(plan).is_some());
            if found.is_some() || plans.is_empty() {
                return found.cloned();
            }
            // Most plans pass, so each gets one run before any gets a second, unless it has failed.
            let mut wanted = Vec::from_iter(&plans);
            wanted.sort_by_cached_key(|plan| {
                let rate = self.evidence(plan, &passed);
                (rate.failed == 0, rate.runs - rate.failed)
            });
            self.run(&wanted.repeat(2), percent)?;
        }
    }

    fn accept(&mut self, plan: Plan) {
        let rate = self.tally(&plan).rate;
        (self.on_step)(&self.trials.failing(&plan), rate);
        self.earlier.push(std::mem::replace(&mut self.plan, plan));
    }

    /// Measures the plan with new runs, since those that chose it overstate its rate. Undoes steps
    /// that prove to have been accepted by luck. `runs_for` says how many runs a rate calls for.
    pub(crate) fn measure(&mut self, runs_for: impl Fn(Rate) -> u64) -> Rate {
        // Runs that are still under way have other seeds than the failing one.
        if self.plan.deterministic.is_some() {
            self.trials.next(&[], Until::End);
        }
        loop {
            let plan = self.plan.clone();
            self.trials.seek_example(&plan);
            self.tried.retain(|(tried, _)| *tried != plan);
            loop {
                let rate = self.tally(&plan).rate;
                let times = runs_for(rate);
                let was_luck = rate.failed == 0 && rate.runs >= times
                    || rate.reaches(self.target / 2.0) == Some(false);
                if let Some(earlier) = self.earlier.pop_if(|_| was_luck) {
                    self.plan = earlier;
                    break;
                }
                let wanted = vec![&plan; times.saturating_sub(rate.runs).min(256) as usize];
                match self.trials.next(&wanted, Until::EndOfOvertime) {
                    Some((plan, shown)) => self.tally_mut(plan).add(shown),
                    None => return rate,
                }
            }
        }
    }

    pub(crate) fn tally(&self, plan: &Plan) -> Tally {
        let known = self.tried.iter().find(|(tried, _)| tried == plan);
        known.map(|(_, tally)| tally.clone()).unwrap_or_default()
    }

    fn tally_mut(&mut self, plan: Plan) -> &mut Tally {
        let place = self
            .tried
            .iter()
            .position(|(tried, _)| *tried == plan)
            .unwrap_or_else(|| {
                self.tried.push((plan, Tally::default()));
                self.tried.len() - 1
            });
        &mut self.tried[place].1
    }

    fn reaches(&self, plan: &Plan, target: f64) -> Option<bool> {
        reaches(plan, self.tally(plan).rate, target)
    }

    /// Counts one more run, or returns `None` if the time is over.
    pub(crate) fn run(&mut self, wanted: &[&Plan], percent: u64) -> Option<()> {
        let next = self.trials.next(wanted, Until::Percent(percent));
        self.is_complete &= next.is_some();
        next.map(|(plan, shown)| self.tally_mut(plan).add(shown))
    }
}

/// Every fault of a guess takes further runs to remove.
fn cost(plan: &Plan) -> u64 {
    (length_ms(plan) + OVERHEAD_MS) * (plan.schedule.faults.len() as u64 + DOUBLING_FAULTS)
}

/// Decides whether a plan with these runs fails at the target rate. Returns `None` if that takes more.
fn reaches(plan: &Plan, rate: Rate, target: f64) -> Option<bool> {
    match plan.deterministic {
        Some(_) => (rate.failed > 0 || rate.runs >= SEEDS_MAX).then_some(rate.failed > 0),
        None => rate.reaches(target),
    }
}

/// Returns the file of a plan that reproduces a failure at a measured rate, or any violation.
pub(crate) fn plan_file(
    plan: &Plan,
    failure: Option<&Fingerprint>,
    Rate { failed, runs }: Rate,
    note: &str,
) -> String {
    let title = failure.map_or("any violation".to_owned(), ToString::to_string);
    let reproduces = failure.cloned().map(|failure| Reproduces {
        failure,
        failed,
        runs,
    });
    let plan = Plan {
        reproduces,
        ..plan.clone()
    };
    format!(
        "# {}\n# {}\n{}",
        one_line(&title),
        one_line(note),
        plan.to_short_toml()
    )
}
