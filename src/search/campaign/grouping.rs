//! Groups a campaign's invalid runs into problems, and gives each its status.
//!
//! The groups are a function of the runs and of the inherited problems, so a merge has only to join
//! those.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::problem::{Inherited, Problem, Status};
use super::{Failure, Summary};
use crate::search::explain::{Explanation, Need};
use crate::search::rate::Rate;
use crate::search::run_summary::RunSummary;
use crate::symptom::Fingerprint;

/// Returns the problems, the most urgent first.
pub(super) fn problems(summary: &Summary) -> Vec<Problem> {
    let mut problems = Vec::from_iter(summary.inherited.iter().map(retested));
    let invalid = summary
        .runs
        .iter()
        .enumerate()
        .filter_map(|(place, run)| Some((place, run, run.fingerprint()?)));
    let mut invalid = Vec::from_iter(invalid);
    // The runs that say the most found the problems, and the vaguer ones join them.
    invalid.sort_by_cached_key(|(_, run, found)| {
        (
            run.reproduces.is_none(),
            found.symptom.kind,
            found.symptom.at.is_none(),
            found.symptom.at,
            run.explanation().is_none(),
            found.root().is_none(),
        )
    });
    for (place, run, found) in invalid {
        let admitting = problems
            .iter_mut()
            .filter(|problem| admits(problem, run, &found));
        match admitting.min_by_key(|problem| (problem.retest.failed == 0, problem.runs.is_empty()))
        {
            Some(problem) => join(problem, place, summary),
            None => {
                let mut problem = founded(
                    &found,
                    &run.system,
                    &format!("{} {:?}", run.seed, run.began),
                );
                join(&mut problem, place, summary);
                problems.push(problem);
            }
        }
    }
    let accepted = BTreeSet::from_iter(
        summary
            .runs
            .iter()
            .flat_map(|run| run.accepted.iter().map(|entry| (&run.system, entry))),
    );
    problems.retain(|problem| {
        let is_named = |found: &Fingerprint| {
            accepted
                .iter()
                .any(|(system, entry)| **system == problem.system && entry.may_name(&found.symptom))
        };
        !problem.runs.is_empty() || !problem.fingerprints.first().is_some_and(is_named)
    });
    problems.extend(accepted.into_iter().map(|(system, entry)| {
        Problem {
            status: Status::Accepted,
            reason: Some(format!("accepted: {}", entry.reason)),
            runs: (0..summary.runs.len())
                .filter(|place| {
                    summary.runs[*place].system == *system
                        && summary.runs[*place].accepted.contains(entry)
                })
                .collect(),
            ..founded(&entry.fingerprint(), system, &entry.reason)
        }
    }));
    problems
        .iter_mut()
        .for_each(|problem| conclude(problem, summary));
    problems.sort_by_key(|problem| (problem.status, Reverse(problem.rate.failed)));
    problems
}

/// Returns the problems that a campaign of an earlier release had inherited as failures.
pub(super) fn migrated(failures: &[Failure]) -> Vec<Inherited> {
    let mut problems: BTreeMap<_, Problem> = BTreeMap::new();
    for failure in failures.iter().filter(|failure| failure.known) {
        let (system, found) = (&failure.signature.system, failure.signature.fingerprint());
        let problem = problems
            .entry((system, found.clone()))
            .or_insert_with(|| Problem {
                status: Status::Known,
                ..founded(&found, system, "")
            });
        problem.signatures.insert(failure.signature.clone());
        seen_on(problem, &failure.since);
        seen_on(problem, &failure.last_seen);
    }
    problems
        .into_values()
        .map(|problem| Inherited {
            problem,
            ..Inherited::default()
        })
        .collect()
}

/// Gives an inherited problem the status that its plan has shown. A run may yet make it known.
fn retested(inherited: &Inherited) -> Problem {
    let retest = inherited.problem.retest.plus(inherited.retest);
    let status = match (inherited.problem.status, retest.failed) {
        (Status::Fixed, 0) => Status::Fixed,
        (Status::Fixed, _) => Status::Regressed,
        _ if retest.is_fixed() => Status::Fixed,
        _ => Status::Quiet,
    };
    Problem {
        status,
        retest,
        reason: inherited.obstacle.clone(),
        ..inherited.problem.clone()
    }
}

fn founded(found: &Fingerprint, system: &str, occasion: &str) -> Problem {
    let checksum = crc32fast::hash(format!("{system} {found} {occasion}").as_bytes());
    Problem {
        id: format!("{}-{:06x}", found.symptom.kind, checksum >> 8),
        title: found.to_string(),
        system: system.to_owned(),
        fingerprints: vec![found.clone()],
        ..Problem::default()
    }
}

/// Returns whether a run is one of this problem: it looks alike, and no experiment says otherwise.
fn admits(problem: &Problem, run: &RunSummary, found: &Fingerprint) -> bool {
    if let Some(id) = &run.reproduces {
        return *id == problem.id;
    }
    let fits_experiments = problem
        .explanation
        .as_ref()
        .is_none_or(|own| match run.explanation() {
            Some(other) => !own.contradicts(other),
            None => {
                // An earlier night's problem that its plan has not confirmed gets no benefit of the doubt.
                let is_doubted = problem.status != Status::New && problem.retest.failed == 0;
                let needs = if is_doubted { &own.has } else { &own.needs };
                // A loaded machine can cause an election too, so a run without faults proves little.
                run.diagnosis.is_none()
                    || needs
                        .iter()
                        .all(|need| *need == Need::AnyFault || run.had.contains(need))
            }
        });
    // Through a vague symptom, it would take in every other.
    let mut own = problem.fingerprints.iter().filter(|own| {
        let mut others = problem.fingerprints.iter();
        !others.any(|other| is_vaguer(own, other))
    });
    // Without its plan's word for it, a problem does not answer for an invariant that it never broke.
    let is_unconfirmed = problem.retest.has_runs() && problem.retest.failed == 0;
    let is_new_breach = found.root().is_some()
        && problem
            .fingerprints
            .iter()
            .all(|own| own.root() != found.root());
    problem.system == run.system
        && !(is_unconfirmed && is_new_breach)
        && problem.status != Status::Fixed
        && !problem.retest.is_likely_gone()
        && fits_experiments
        && own.any(|own| own.covers(found))
}

fn is_vaguer(own: &Fingerprint, other: &Fingerprint) -> bool {
    let is_vague = |found: &Fingerprint| found.symptom.kind.is_vague() && found.root().is_none();
    match is_vague(own) {
        true => !is_vague(other),
        false => own.root().is_none() && own.symptom.is_refined_by(&other.symptom),
    }
}

fn join(problem: &mut Problem, place: usize, summary: &Summary) {
    let run = &summary.runs[place];
    problem.runs.push(place);
    problem.signatures.extend(run.signature.clone());
    let quality = |explanation: &Explanation| {
        (
            explanation.complete,
            Reverse(explanation.faults.len()),
            explanation.rate.failed,
        )
    };
    // A plan with passes keeps its place, since they count towards its fix.
    if run.explanation().map(quality) > problem.explanation.as_ref().map(quality)
        && (problem.retest.failed > 0 || !problem.retest.has_runs())
    {
        (problem.explanation, problem.explained_in) =
            (run.explanation().cloned(), run.cell.clone());
    }
    // A lesser symptom that came with it is taken for another sign of it. A graver one, or a crash,
    // must never hide behind it.
    let showed = run
        .explanation()
        .into_iter()
        .flat_map(|explanation| explanation.showed.clone());
    let own = run.fingerprint();
    let lesser = run.also.iter().cloned().chain(showed).filter(|other| {
        own.iter().any(|own| {
            own.covers(other)
                || own.symptom.kind < other.symptom.kind && !other.symptom.kind.is_known_by_site()
        })
    });
    for found in own.clone().into_iter().chain(lesser) {
        if !problem.fingerprints.contains(&found) {
            problem.fingerprints.push(found);
        }
    }
}

fn seen_on(problem: &mut Problem, time: &str) {
    let day = time.get(..10).unwrap_or(time).to_owned();
    if problem.since.is_empty() || day < problem.since {
        problem.since.clone_from(&day);
    }
    problem.last_seen = day.max(problem.last_seen.clone());
}

/// Counts a problem's runs, and picks its example.
fn conclude(problem: &mut Problem, summary: &Summary) {
    let runs = Vec::from_iter(problem.runs.iter().map(|place| &summary.runs[*place]));
    for run in &runs {
        problem.cells.insert(run.cell.clone());
        seen_on(problem, run.began.as_deref().unwrap_or(&summary.began));
    }
    let of_cells = summary
        .runs
        .iter()
        .filter(|run| problem.cells.contains(&run.cell));
    problem.rate = Rate {
        failed: runs.len() as u64,
        runs: of_cells.count() as u64,
    };
    let Some(example) = runs.iter().min_by_key(|run| run.folder.is_none()) else {
        let failures = summary
            .failures
            .iter()
            .filter(|failure| problem.signatures.contains(&failure.signature));
        let untried = failures
            .map(|failure| failure.untried.clone())
            .reduce(|shared, next| &shared & &next)
            .unwrap_or_default();
        if problem.status == Status::Quiet && !problem.retest.has_runs() && !untried.is_empty() {
            problem.status = Status::NotRun;
            problem.reason = Some(format!(
                "its faults were not tried: {}",
                Vec::from_iter(untried).join(", ")
            ));
        }
        return;
    };
    (problem.seed, problem.folder) = (Some(example.seed), example.folder.clone());
    if problem.status == Status::Accepted {
        return;
    }
    problem.diagnosis.clone_from(&example.diagnosis);
    if problem.status == Status::Quiet {
        problem.status = Status::Known;
    }
    if problem.explanation.is_none() {
        let why = match runs.iter().find_map(|run| run.study.as_ref()) {
            Some(study) => study.error.clone().unwrap_or_else(|| {
                format!(
                    "it showed in {} experiments, and the time did not suffice for more",
                    study.rate
                )
            }),
            None if summary.explain_percent == 0 => "the campaign made no experiments".to_owned(),
            None if summary.unfinished => "the campaign has not ended".to_owned(),
            None => "the time did not suffice".to_owned(),
        };
        problem.reason = Some(format!(
            "not explained: {why} (hint: whitewater explain RUN-DIR)"
        ));
    }
}
