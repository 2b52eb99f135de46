//! How a campaign searches behind a frequent problem: some runs go without what that problem needs.

use std::fmt;

use serde::{Deserialize, Serialize};
use strum::VariantArray;

use super::{Problem, Summary};
use crate::plan::accepted::Accepted;
use crate::plan::format::Plan;
use crate::search::run_summary::RunSummary;
use crate::search::stage::Stage;
use crate::symptom::SymptomKind;
use crate::units::amount;

/// A problem is frequent if it has ended this many runs and this share of them, or needs no fault.
const FREQUENT_RUNS: usize = 2;
const FREQUENT_PERCENT: usize = 15;
/// Other bugs may need what a detour leaves out, so some runs always have it.
const AVOIDING_PERCENT_MAX: usize = 90;
/// A detour is given up once the problem has ended this many of its runs, unless it halves the rate.
const FUTILE_RUNS: usize = 3;

/// What a run goes without.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Detour {
    Operation(String),
    Faults(Stage),
    Check(Accepted),
}

impl Detour {
    /// Returns one for each frequent problem of a cell, with the percentage of runs that should take it.
    pub fn due<'a>(
        summary: &'a Summary,
        cell: &'a str,
    ) -> impl Iterator<Item = (&'a Problem, Detour, u64)> {
        let problems = summary
            .groups
            .iter()
            .filter(move |problem| problem.is_open() && problem.cells.contains(cell));
        problems.filter_map(move |problem| {
            // The runs of minimal plans and of images have no number. They say nothing about the search.
            let tally = |detour: &Detour, is_taken: bool| {
                let counts = |run: &&RunSummary| {
                    run.cell == cell && run.number > 0 && run.detours.contains(detour) == is_taken
                };
                (
                    problem.runs_in(summary).filter(counts).count(),
                    summary.runs.iter().filter(counts).count(),
                )
            };
            let detour = Detour::around(problem, summary)
                .into_iter()
                .find(|detour| {
                    let (failed, runs) = tally(detour, true);
                    let (usually_failed, usual_runs) = tally(detour, false);
                    failed < FUTILE_RUNS || 2 * failed * usual_runs <= usually_failed * runs
                })?;
            let (failed, runs) = tally(&detour, false);
            let percent = match problem.stage {
                Some(Stage::NoFaults) => 100 * (failed + 1) / (runs + 1),
                _ if failed < FREQUENT_RUNS => 0,
                _ => 100 * failed / runs,
            };
            (percent >= FREQUENT_PERCENT).then(|| {
                (
                    problem,
                    detour,
                    (2 * percent).min(AVOIDING_PERCENT_MAX) as u64,
                )
            })
        })
    }

    /// Returns the ways that may lead around a problem. Those that hide the least come first.
    pub fn around(problem: &Problem, summary: &Summary) -> Vec<Detour> {
        let Some(found) = problem.fingerprints.first() else {
            return Vec::new();
        };
        let (kind, runs) = (found.symptom.kind, problem.runs_in(summary));
        let check = Accepted::set_aside(found).map(Detour::Check);
        let needed = problem
            .explanation
            .iter()
            .flat_map(|explanation| explanation.needed_operations());
        let mut detours = Vec::from_iter(needed.cloned().map(Detour::Operation));
        detours.extend(check.clone().filter(|_| kind.leaves_data_intact()));
        match problem.stage {
            // Without the invariant's check, the damage would pass for another problem.
            Some(Stage::NoFaults)
                if kind < SymptomKind::BrokenInvariant && found.root().is_some() => {}
            Some(Stage::NoFaults) if kind < SymptomKind::BrokenInvariant => {
                let suspects = runs.take(1).flat_map(|run| run.optional_operations.clone());
                detours.extend(suspects.map(Detour::Operation));
                // Replicas can differ in what no client sees, and the clients then still find other bugs.
                let leaves_checks =
                    found.symptom.site.is_some() || kind == SymptomKind::ReplicasDiffer;
                detours.extend(check.filter(|_| leaves_checks));
            }
            Some(Stage::NoFaults) => detours.extend(check.filter(|_| kind < SymptomKind::NodeDown)),
            simplest => {
                let is_suspect = |stage: &Stage| {
                    let with_it = runs.clone().filter(|run| run.stages.contains(stage));
                    // Nearly any fault leads to elections and snapshots, so no run can be kept from those.
                    !matches!(stage, Stage::Elections | Stage::Snapshots)
                        && Some(*stage) <= simplest
                        && 2 * with_it.count() > problem.runs.len()
                };
                let hardest_first = Stage::VARIANTS.iter().rev().copied();
                detours.extend(hardest_first.filter(is_suspect).map(Detour::Faults));
            }
        }
        detours
    }

    /// Takes its operation or check out of a plan. Faults must go before the schedule is drawn.
    pub fn relax(&self, plan: &mut Plan) {
        match self {
            Detour::Operation(name) => drop(plan.workload.left_out.insert(name.clone())),
            Detour::Check(entry) => drop(plan.check.set_aside.insert(entry.clone())),
            Detour::Faults(_) => {}
        }
    }

    /// Says what the runs of a campaign went without.
    pub fn line(summary: &Summary) -> Option<String> {
        let mut taken = Vec::from_iter(summary.runs.iter().flat_map(|run| &run.detours));
        taken.sort();
        let counts = taken
            .chunk_by(PartialEq::eq)
            .map(|same| format!("{} without {}", amount(same.len() as u64, "run"), same[0]));
        (!taken.is_empty()).then(|| {
            format!(
                "searched behind frequent problems: {}",
                Vec::from_iter(counts).join(", ")
            )
        })
    }
}

impl fmt::Display for Detour {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Detour::Operation(name) => f.write_str(name),
            Detour::Faults(stage) => stage.fmt(f),
            Detour::Check(entry) => write!(f, "the check for \"{}\"", entry.fingerprint()),
        }
    }
}
