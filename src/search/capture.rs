//! Turns the failure of an ordinary run into a deterministic run, which every replay repeats.

use std::path::{Path, PathBuf};

use basics::{Error, Result};

use super::goal::{Goal, Shown};
use super::run_summary::RunSummary;
use super::runner::Runner;
use super::shrink::guesses::{self, Guess};
use super::shrink::{OVERHEAD_MS, Original};
use super::trials::{Bench, Trials, Until, length_ms};
use crate::interrupt::Interrupt;
use crate::plan::deterministic::frugal_rate;
use crate::plan::elections::USUAL_MS;
use crate::store::RunFolder;

pub(crate) struct Capture<'a> {
    pub goal: &'a Goal,
    pub store: &'a Path,
    pub jobs: Option<u64>,
    pub time_ms: u64,
    pub interrupt: &'a Interrupt,
}

#[derive(Default)]
pub(crate) struct Captured {
    /// The run that shows the failure. Its folder is kept.
    pub run: Option<RunSummary>,
    pub runs: u64,
    /// The first run that showed something else, or could not be decided.
    pub other: Option<String>,
}

impl Captured {
    pub(crate) fn folder(&self) -> Option<&PathBuf> {
        self.run.as_ref()?.folder.as_ref()
    }

    pub(crate) fn why_not_found(&self) -> String {
        let other = String::from_iter(
            self.other
                .iter()
                .map(|other| format!("; one ended with: {other}")),
        );
        format!(
            "none of {} showed the failure{other}",
            crate::units::amount(self.runs, "deterministic run")
        )
    }
}

impl Capture<'_> {
    /// Tries excerpts of the failing plan with one seed after the other.
    pub(crate) fn search(&self, mut original: Original) -> Result<Captured> {
        original.plan.make_deterministic();
        original.plan.validate().map_err(Error::usage)?;
        let runner = Runner::of_plan(&original.plan, self.store, self.jobs, self.interrupt)?;
        let mut bench = Bench::new(runner, self.goal.clone(), self.time_ms);
        bench.evidence = Some(Vec::new());
        try_until_one_fails(&original, &mut bench);
        let mut captured = Captured {
            runs: bench.all.runs,
            ..Captured::default()
        };
        for run in bench.evidence.take().into_iter().flatten() {
            if captured.run.is_none() && matches!(self.goal.shown_by(&run), Shown::Failure(_)) {
                captured.run = Some(run);
            } else if let Some(folder) = &run.folder {
                captured.other.get_or_insert_with(|| run.message());
                RunFolder::open(folder)?.remove()?;
            }
        }
        match bench.error.take() {
            Some(error) if captured.run.is_none() => Err(error),
            _ => Ok(captured),
        }
    }
}

struct Candidate {
    guess: Guess,
    /// Its length, and more if it is costly or unlikely to fail.
    cost: u64,
    runs: u64,
}

/// Unlike a search for the smallest plan, this one prefers the faults that have failed before, however many they are.
fn candidates(original: &Original) -> Vec<Candidate> {
    let mut candidates = Vec::new();
    for Guess { plan, doubt } in guesses::all(original) {
        let is_original = |id| {
            original
                .plan
                .schedule
                .faults
                .iter()
                .any(|fault| fault.id == id)
        };
        let is_excerpt = plan
            .schedule
            .faults
            .iter()
            .all(|fault| is_original(fault.id));
        let cost = (length_ms(&plan) + OVERHEAD_MS) * if is_excerpt { 1 } else { 2 };
        let mut add = |plan, cost| {
            candidates.push(Candidate {
                guess: Guess { plan, doubt },
                cost,
                runs: 0,
            })
        };
        // Less work makes more tries, but some failures need the full load, the full speed or true concurrency.
        let mut frugal = plan.clone();
        frugal.use_one_go_thread();
        if frugal.workload.rate_thousandths == 0 {
            frugal.workload.rate_per_s = frugal_rate(plan.workload.rate_per_s);
        }
        if let Some(deterministic) = &mut frugal.deterministic {
            deterministic.stall_max_ms = Some(stall_max_ms(original));
        }
        add(frugal, cost);
        add(plan, cost * if is_excerpt { 2 } else { 4 });
    }
    candidates
}

/// Returns stalls that make operations about as slow as in the failing run. Virtual time is otherwise that of an
/// idle machine, on which a race has a much shorter window.
fn stall_max_ms(original: &Original) -> u64 {
    // Longer ones would keep a correct cluster from electing a leader.
    let limit_ms = original.plan.election_ms().unwrap_or(USUAL_MS) / 2;
    (4 * original.latency_ms).min(limit_ms)
}

fn try_until_one_fails(original: &Original, trials: &mut impl Trials) {
    let mut candidates = candidates(original);
    loop {
        candidates
            .sort_by_key(|candidate| candidate.cost * (candidate.guess.doubt)(candidate.runs));
        let wanted = Vec::from_iter(candidates.iter().map(|candidate| &candidate.guess.plan));
        let tried = match trials.next(&wanted, Until::End) {
            None | Some((_, Shown::Failure(_))) => return,
            Some((plan, _)) => plan,
        };
        for candidate in &mut candidates {
            candidate.runs += u64::from(candidate.guess.plan == tried);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::format::Plan;
    use crate::search::shrink::tests::original;

    #[test]
    fn exactly_the_candidates_with_a_disk_fault_have_disks() {
        let original = original(&["--deterministic", "--faults", "power-loss"], 1);
        for Candidate { guess, .. } in candidates(&original) {
            let needs_disks = guess
                .plan
                .schedule
                .faults
                .iter()
                .any(|fault| fault.action.kind().needs_disk());
            assert_eq!(
                guess.plan.disk_faults, needs_disks,
                "{:?}",
                guess.plan.schedule
            );
        }
    }

    #[test]
    fn a_failure_that_needs_the_full_rate_is_found_within_one_round() {
        let original = original(&["--deterministic", "--rate", "2000"], 1);
        let last = original.plan.schedule.faults.last().unwrap().id;
        let (mut runs, one_round) = (0, candidates(&original).len());
        try_until_one_fails(&original, &mut |plan: &Plan| {
            runs += 1;
            assert!(runs <= one_round);
            Some(
                plan.workload.rate_per_s == 2_000
                    && plan.schedule.faults.iter().any(|fault| fault.id == last),
            )
        });
        assert!(runs > 1);
    }
}
