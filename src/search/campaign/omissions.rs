//! How a campaign searches behind a frequent problem: some runs go without what that problem needs.
//!
//! They leave out optional operations, a class of faults or a check. If the problem keeps showing,
//! the campaign tries the next of these. A check is left out by the mechanism of accepted problems.

use std::cmp::Reverse;
use std::fmt;

use serde::{Deserialize, Serialize};
use strum::VariantArray;

use super::{Problem, Summary};
use crate::plan::accepted::Accepted;
use crate::plan::format::Plan;
use crate::search::rate::Rate;
use crate::search::run_summary::RunSummary;
use crate::search::stage::Stage;
use crate::symptom::{Fingerprint, SymptomKind};
use crate::units::amount;

/// A problem is frequent if it has ended this many runs and this share of them, or needs no fault.
const FREQUENT_RUNS: u64 = 2;
const FREQUENT_PERCENT: u64 = 15;
/// Few runs follow that could correct a high share, so the first failures are weighed against these.
const ASSUMED_PASSES: u64 = 4;
/// Other bugs may need what an omission leaves out, so some runs always have it.
const AVOIDING_PERCENT_MAX: u64 = 90;
/// An omission is given up once the problem has ended this many of its runs, unless it halves the rate.
const FUTILE_RUNS: u64 = 3;

/// What a run goes without.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Omission {
    Operation(String),
    Faults(Stage),
    Check(Accepted),
}

impl Omission {
    /// Returns those around the frequent problems of a cell, each with the percentage of runs that should take it.
    pub(crate) fn due<'a>(
        summary: &'a Summary,
        cell: &'a str,
    ) -> impl Iterator<Item = (&'a Problem, Omission, u64)> {
        let problems = summary
            .groups
            .iter()
            .filter(move |problem| problem.fails_campaign() && problem.cells.contains(cell));
        problems.flat_map(move |problem| {
            let omissions = Omission::promising(problem, summary).into_iter();
            omissions.filter_map(move |omission| {
                let Rate { failed, runs } = rate(problem, summary, |run| {
                    run.cell == cell && !run.omissions.contains(&omission)
                });
                let percent = match problem.stage {
                    Some(Stage::NoFaults) => 100 * (failed + 1) / (runs + 1),
                    _ if failed < FREQUENT_RUNS => 0,
                    _ => 100 * failed / (runs + ASSUMED_PASSES),
                };
                let avoiding_percent = (2 * percent).min(AVOIDING_PERCENT_MAX);
                (percent >= FREQUENT_PERCENT).then_some((problem, omission, avoiding_percent))
            })
        })
    }

    /// Returns the first way around a problem that has not proved futile in its cells. Suspected
    /// operations go together, so that a few runs can clear them all.
    fn promising(problem: &Problem, summary: &Summary) -> Vec<Omission> {
        let mut omissions = Omission::around(problem, summary);
        omissions.retain(|omission| {
            let [around, usual] = [true, false].map(|is_taken| {
                rate(problem, summary, |run| {
                    problem.cells.contains(&run.cell)
                        && run.omissions.contains(omission) == is_taken
                })
            });
            around.failed < FUTILE_RUNS
                || 2 * around.failed * usual.runs <= usual.failed * around.runs
        });
        let operations =
            (omissions.iter()).take_while(|omission| matches!(omission, Omission::Operation(_)));
        omissions.truncate(operations.count().max(1));
        omissions
    }

    /// Returns the ways that may lead around a problem. Those that hide the least come first.
    pub(crate) fn around(problem: &Problem, summary: &Summary) -> Vec<Omission> {
        let Some(found) = usual_sign(problem, summary) else {
            return Vec::new();
        };
        let (kind, runs) = (found.symptom.kind, problem.runs_in(summary));
        let check = Accepted::set_aside(found).map(Omission::Check);
        let needed = problem
            .explanation
            .iter()
            .flat_map(|explanation| explanation.needed_operations());
        let mut omissions = Vec::from_iter(needed.cloned().map(Omission::Operation));
        omissions.extend(check.clone().filter(|_| kind.leaves_data_intact()));
        match problem.stage {
            // Without the invariant's check, the damage would pass for another problem.
            Some(Stage::NoFaults)
                if kind < SymptomKind::BrokenInvariant && found.root().is_some() => {}
            Some(Stage::NoFaults) if kind < SymptomKind::BrokenInvariant => {
                let operations = runs
                    .clone()
                    .take(1)
                    .flat_map(|run| &run.optional_operations);
                let suspects = operations.filter(|name| {
                    let mut explanations = problem.explanation.iter();
                    !explanations.any(|explanation| explanation.has_decided(name))
                });
                omissions.extend(suspects.cloned().map(Omission::Operation));
                let mut behind = runs.flat_map(|run| &run.also);
                // Replicas can differ in what no client sees, and the clients then still find other bugs.
                let leaves_checks = found.symptom.site.is_some()
                    || kind == SymptomKind::ReplicasDiffer
                    || behind.any(|other| other.symptom.kind.stands_alone());
                omissions.extend(check.filter(|_| leaves_checks));
            }
            Some(Stage::NoFaults) => {
                omissions.extend(check.filter(|_| kind < SymptomKind::NodeDown))
            }
            simplest => {
                let is_suspect = |stage: &Stage| {
                    let with_it = runs.clone().filter(|run| run.stages.contains(stage));
                    // Once runs go without it, their rate decides, and not one failure among them.
                    let omission = Omission::Faults(*stage);
                    let is_tried = summary
                        .runs
                        .iter()
                        .any(|run| run.omissions.contains(&omission));
                    // Nearly any fault leads to elections and snapshots, so no run can be kept from those.
                    !matches!(stage, Stage::Elections | Stage::Snapshots)
                        && (is_tried || Some(*stage) <= simplest)
                        && 2 * with_it.count() > problem.runs.len()
                };
                let hardest_first = Stage::VARIANTS.iter().rev().copied();
                omissions.extend(hardest_first.filter(is_suspect).map(Omission::Faults));
            }
        }
        omissions
    }

    /// Takes its operation or check out of a plan. Faults must go before the schedule is drawn.
    pub(crate) fn relax(&self, plan: &mut Plan) {
        match self {
            Omission::Operation(name) => drop(plan.workload.left_out.insert(name.clone())),
            Omission::Check(entry) => drop(plan.check.set_aside.insert(entry.clone())),
            Omission::Faults(_) => {}
        }
    }

    /// Says what the runs of a campaign went without.
    pub(crate) fn line(summary: &Summary) -> Option<String> {
        let mut taken = Vec::from_iter(summary.runs.iter().flat_map(|run| &run.omissions));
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

/// Returns how many of some runs of the search a problem has ended.
fn rate(problem: &Problem, summary: &Summary, is_counted: impl Fn(&RunSummary) -> bool) -> Rate {
    // The runs of minimal plans and of images have no number.
    let counts = |run: &&RunSummary| run.number > 0 && is_counted(run);
    Rate {
        failed: problem.runs_in(summary).filter(counts).count() as u64,
        runs: summary.runs.iter().filter(counts).count() as u64,
    }
}

/// Returns the sign of a problem that ends most runs. Its title is the gravest one, which may be rare.
fn usual_sign<'a>(problem: &'a Problem, summary: &Summary) -> Option<&'a Fingerprint> {
    // An omission must not change the sign that it was chosen for.
    let usual_runs = problem
        .runs_in(summary)
        .filter(|run| run.omissions.is_empty());
    let signs = Vec::from_iter(usual_runs.filter_map(RunSummary::fingerprint));
    problem.fingerprints.iter().min_by_key(|own| {
        let count = signs
            .iter()
            .filter(|sign| sign.symptom == own.symptom)
            .count();
        (own.is_vague(), Reverse(count))
    })
}

impl fmt::Display for Omission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Omission::Operation(name) => f.write_str(name),
            Omission::Faults(stage) => stage.fmt(f),
            Omission::Check(entry) => write!(f, "the check for \"{}\"", entry.fingerprint()),
        }
    }
}
