//! Groups a campaign's invalid runs into problems, and gives each its status.
//!
//! The groups are a function of the runs and of the inherited problems, so a merge has only to join
//! those.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::census::Census;
use super::problem::{Inherited, Problem, Status, shared_faults};
use super::{Doubt, Omission, Summary};
use crate::search::explain::{Explanation, Need};
use crate::search::rate::Rate;
use crate::search::retest::Retest;
use crate::search::run_summary::RunSummary;
use crate::symptom::{Clue, Fingerprint, Likeness, SymptomKind};

/// Returns the problems, the most urgent first.
pub(super) fn problems(summary: &Summary) -> Vec<Problem> {
    let census = &Census::of(summary);
    let mut problems = Vec::from_iter(summary.inherited.iter().map(retested));
    let invalid = summary
        .runs
        .iter()
        .enumerate()
        .filter_map(|(place, run)| Some((place, run, best_fingerprint(run)?)));
    let mut invalid = Vec::from_iter(invalid);
    // The runs that say the most found the problems, and the vaguer ones join them.
    invalid.sort_by_cached_key(|(_, run, found)| {
        (
            run.reproduces.is_none(),
            run.explanation().is_none() || found.is_vague(),
            found.symptom.kind,
            found.symptom.at.is_none(),
            found.symptom.at,
            run.explanation().is_none(),
            found.root().is_none(),
            // The order in which runs end differs between a campaign and its shards.
            (run.number, run.seed),
        )
    });
    let mut by_clue = ByClue::default();
    (0..problems.len()).for_each(|number| by_clue.add(number, &problems));
    for (place, run, found) in invalid {
        let admitting = match run.reproduces {
            Some(_) => (0..problems.len()).collect(),
            None => by_clue.like(&found),
        };
        let admitting = (admitting.into_iter())
            .map(|number| (number, &problems[number]))
            .filter(|(_, problem)| admits(problem, run, &found, summary));
        let (proven, unproven): (Vec<_>, Vec<_>) =
            admitting.partition(|(_, problem)| has_evidence(problem, run, &found, summary));
        // Of several, one that this run has given all that it needs is likelier than one that needs less.
        let best = proven.into_iter().min_by_key(|(_, problem)| {
            let needs = problem
                .explanation
                .as_ref()
                .map_or(0, |explanation| explanation.needs.len());
            (
                problem.retest.failed == 0,
                problem.runs.is_empty(),
                Reverse(likeness(problem, &found)),
                Reverse(needs),
            )
        });
        let number = match best {
            Some((number, _)) => number,
            None => {
                let mut problem = Problem::founded(
                    &found,
                    &run.system,
                    &format!("{} {:?}", run.seed, run.began),
                );
                problem.resembles = unproven.first().map(|(_, earlier)| earlier.id.clone());
                problems.push(problem);
                problems.len() - 1
            }
        };
        join(&mut problems[number], place, summary);
        by_clue.add(number, &problems);
    }
    supersede(&mut problems);
    let accepted = BTreeSet::from_iter(
        summary
            .runs
            .iter()
            .flat_map(|run| run.accepted.iter().map(|entry| (&run.system, entry))),
    );
    problems.retain(|problem| {
        let cells = (summary.cells.iter()).filter(|cell| cell.system == problem.system);
        let shown = accepted
            .iter()
            .filter(|(system, _)| **system == problem.system);
        let mut entries =
            (shown.map(|(_, entry)| *entry)).chain(cells.clone().flat_map(|cell| &cell.accepted));
        let is_accepted = (problem.fingerprints.first())
            .is_some_and(|found| entries.any(|entry| entry.may_name(&found.symptom)));
        let is_settled = problem.doubt.is_some_and(|doubt| {
            cells.clone().next().is_some() && cells.clone().all(|it| it.settled.contains(&doubt))
        });
        !problem.runs.is_empty() || !is_accepted && !is_settled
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
            ..Problem::founded(&entry.fingerprint(), system, &entry.reason)
        }
    }));
    problems
        .iter_mut()
        .for_each(|problem| conclude(problem, summary, census));
    // It is best to begin with one whose fix the next campaign can confirm.
    problems.sort_by_key(|problem| {
        (
            problem.status,
            !problem.can_show_fix(),
            problem.stage,
            Reverse(problem.rate.failed),
        )
    });
    problems
}

/// The numbers of the problems, by the clues of their fingerprints.
#[derive(Default)]
struct ByClue(BTreeMap<Clue, BTreeSet<usize>>);

impl ByClue {
    fn add(&mut self, number: usize, problems: &[Problem]) {
        for clue in (problems[number].fingerprints.iter()).flat_map(Fingerprint::clues) {
            self.0.entry(clue).or_default().insert(number);
        }
    }

    /// Returns at least those that have some likeness to `found`, in order.
    fn like(&self, found: &Fingerprint) -> Vec<usize> {
        let numbers = found.clues().filter_map(|clue| self.0.get(&clue)).flatten();
        Vec::from_iter(BTreeSet::from_iter(numbers.copied()))
    }
}

/// Gives an inherited problem the status that its plan has shown. A run may yet make it known.
fn retested(inherited: &Inherited) -> Problem {
    let retest = inherited.all_retests();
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

/// Returns a run's fingerprint. If that is vague, the run of its minimal plan may say more.
fn best_fingerprint(run: &RunSummary) -> Option<Fingerprint> {
    let own = run.fingerprint()?;
    let minimal = run
        .explanation()
        .and_then(|explanation| Some(explanation.diagnosis.as_ref()?.fingerprint()));
    Some(
        minimal
            .filter(|minimal| own.is_vague() && own.covers(minimal))
            .unwrap_or(own),
    )
}

fn likeness(problem: &Problem, found: &Fingerprint) -> Likeness {
    let all = &problem.fingerprints;
    // Through a vague symptom, it would take in every other.
    let precise = all
        .iter()
        .filter(|own| !all.iter().any(|other| own.is_vaguer_than(other)));
    precise
        .map(|own| own.likeness(found))
        .max()
        .unwrap_or(Likeness::Different)
}

/// Returns whether a run can be one of this problem: it looks alike, and no experiment says otherwise.
fn admits(problem: &Problem, run: &RunSummary, found: &Fingerprint, summary: &Summary) -> bool {
    if let Some(id) = &run.reproduces {
        return *id == problem.id;
    }
    // An earlier night's problem that its plan has not confirmed gets no benefit of the doubt.
    let is_doubted = problem.status != Status::New && problem.retest.failed == 0;
    let fits_experiments = match (&problem.explanation, run.explanation()) {
        (Some(own), Some(other)) => {
            !own.contradicts(other) && own.needed_operations().eq(other.needed_operations())
        }
        (Some(own), None) => could_show(run, own, is_doubted),
        (None, Some(other)) => problem
            .runs_in(summary)
            .all(|own| could_show(own, other, false)),
        (None, None) => true,
    };
    let founder = (problem.runs_in(summary).next()).filter(|_| problem.status == Status::New);
    let was_unchecked = found.was_found_apart_from(
        &problem.fingerprints,
        |known| lacks_check(run, known),
        founder.is_some_and(|founder| lacks_check(founder, found)),
    );
    // A doubt may be unfounded, but only a shared place in the code shows that.
    let has_same_doubt = |own: &RunSummary| own.doubt() == run.doubt();
    let least_likeness =
        match problem.runs.is_empty() || problem.runs_in(summary).any(has_same_doubt) {
            true => Likeness::Related,
            false => Likeness::SameSite,
        };
    problem.system == run.system
        && breaks_the_same(problem, run, found)
        && problem.status != Status::Fixed
        && !problem.retest.is_likely_gone()
        && fits_experiments
        && !was_unchecked
        && likeness(problem, found) >= least_likeness
}

fn lacks_check(run: &RunSummary, failure: &Fingerprint) -> bool {
    let mut omissions = run.omissions.iter();
    omissions.any(
        |omission| matches!(omission, Omission::Check(entry) if entry.may_name(&failure.symptom)),
    )
}

/// A broken invariant comes with all sorts of symptoms. If runs with and without it could share a
/// problem, it would tie every bug of a young server to every other.
fn breaks_the_same(problem: &Problem, run: &RunSummary, found: &Fingerprint) -> bool {
    let roots = BTreeSet::from_iter(problem.fingerprints.iter().filter_map(Fingerprint::root));
    let mut also = run.also.iter().filter_map(Fingerprint::root);
    match found.root() {
        Some(root) => roots.contains(root),
        None => {
            let is_about_data = found.symptom.kind < SymptomKind::MissedWrite;
            roots.is_empty() || !is_about_data || also.any(|root| roots.contains(root))
        }
    }
}

/// Returns whether a run had what a failure needs, or with `is_doubted` all that its plan has.
fn could_show(run: &RunSummary, explanation: &Explanation, is_doubted: bool) -> bool {
    // A loaded machine can cause an election too, so a run without faults proves little.
    let unproven = explanation
        .has
        .iter()
        .filter(|need| is_doubted && **need != Need::Restart);
    let mut needs = explanation.needs.iter().chain(unproven);
    run.diagnosis.is_none()
        || needs.all(|need| *need == Need::AnyFault || run.had.contains(need))
            && explanation
                .needed_operations()
                .all(|name| run.optional_operations.contains(name))
}

/// After a fix, the next bug often has the same symptom. So a changed program has an earlier problem
/// only if that problem's plan fails again, or the failure names the same place in the code.
fn has_evidence(
    problem: &Problem,
    run: &RunSummary,
    found: &Fingerprint,
    summary: &Summary,
) -> bool {
    // Without a checksum, nothing shows that the program has changed.
    let mut cells = summary
        .cells
        .iter()
        .filter(|cell| cell.name == run.cell && cell.checksum.is_some());
    problem.retest.failed > 0
        || !problem.runs.is_empty()
        || likeness(problem, found) == Likeness::SameSite
        || !cells.any(|cell| problem.is_of_other_builds(cell))
}

/// Lets a new problem take the place of one that it resembles, if no plan could ever tell them apart.
/// Each nightly build would otherwise leave one more entry behind.
fn supersede(problems: &mut Vec<Problem>) {
    let resembled = BTreeSet::from_iter(
        problems
            .iter()
            .filter_map(|problem| problem.resembles.clone()),
    );
    let is_superseded = |old: &mut Problem| {
        resembled.contains(&old.id) && old.explanation.is_none() && old.runs.is_empty()
    };
    for old in Vec::from_iter(problems.extract_if(.., is_superseded)) {
        let is_heir = |new: &&mut Problem| new.resembles.as_ref() == Some(&old.id);
        if let Some(new) = problems.iter_mut().find(is_heir) {
            (new.id, new.since) = (old.id, old.since);
            new.signatures.extend(old.signatures);
        }
    }
}

fn join(problem: &mut Problem, place: usize, summary: &Summary) {
    let run = &summary.runs[place];
    problem.runs.push(place);
    problem.signatures.extend(run.signature.clone());
    let own_merit = (problem.explanation.as_ref())
        .map(|explanation| explanation.merit_with(problem.plan_rate().failed));
    // The passes of a whole plan say nothing about a minimal one.
    if run.explanation().is_some()
        && problem.unshrunk_plan.take().is_some()
        && problem.retest.failed == 0
    {
        problem.retest = Retest::default();
    }
    // A plan with passes keeps its place, since they count towards its fix.
    if run.explanation().map(Explanation::merit) > own_merit
        && (problem.retest.failed > 0 || !problem.retest.has_runs())
    {
        (problem.explanation, problem.explained_in) =
            (run.explanation().cloned(), run.cell.clone());
        problem.explained_run = Some(place);
    } else if problem.explanation.is_none() && problem.unshrunk_plan.is_none() && run.plan.is_some()
    {
        (problem.unshrunk_plan, problem.explained_in) = (run.plan.clone(), run.cell.clone());
    }
    // A lesser symptom that came with it is taken for another sign of it. A graver one must never
    // hide behind it.
    let showed = run
        .explanation()
        .into_iter()
        .flat_map(|explanation| explanation.showed.clone());
    let own = best_fingerprint(run);
    let lesser = run.also.iter().cloned().chain(showed).filter(|other| {
        own.iter().any(|own| {
            let kind = other.symptom.kind;
            own.covers(other) && !own.is_vague() || own.symptom.kind < kind && !kind.stands_alone()
        })
    });
    for found in own.clone().into_iter().chain(lesser) {
        if found.is_further_sign_of(&problem.fingerprints) {
            problem.fingerprints.push(found);
        }
    }
}

/// Counts a problem's runs, and picks its example.
fn conclude(problem: &mut Problem, summary: &Summary, census: &Census<'_>) {
    let runs = Vec::from_iter(problem.runs.iter().map(|place| &summary.runs[*place]));
    for run in &runs {
        problem.cells.insert(run.cell.clone());
        problem.see_on(run.began.as_deref().unwrap_or(&summary.began));
    }
    problem.rate = Rate {
        failed: runs.len() as u64,
        runs: census.runs_of(&problem.cells),
    };
    let examples = problem
        .explained_run
        .map(|place| &summary.runs[place])
        .into_iter()
        .chain(runs.clone());
    let Some(example) = examples.min_by_key(|run| {
        (
            run.doubt().is_some(),
            run.folder.is_none(),
            problem.explanation.is_none().then(|| {
                (
                    run.fingerprint().is_none_or(|found| found.is_vague()),
                    // Its story is told under the problem's title.
                    run.fingerprint().as_ref() != problem.fingerprints.first(),
                    run.stages.last(),
                )
            }),
        )
    }) else {
        let untried = census.untried_faults(problem);
        if problem.status == Status::Quiet && !problem.retest.has_runs() && !untried.is_empty() {
            problem.status = Status::NotRun;
            problem.reason = Some(format!(
                "its faults were not tried: {}",
                Vec::from_iter(untried.iter().cloned()).join(", ")
            ));
            // Faults that the user has left out are not among the unavailable ones.
            let runs = summary
                .runs
                .iter()
                .filter(|run| run.system == problem.system);
            let cells = (summary.cells.iter()).filter(|cell| cell.system == problem.system);
            let scopes = cells.filter_map(|cell| summary.scope.get(&cell.name));
            let mut unavailable = (runs.flat_map(|run| &run.unavailable))
                .chain(scopes.flat_map(|scope| &scope.unavailable));
            problem.is_undecided = unavailable.any(|fault| untried.contains(&fault.kind));
        }
        // No later run can say whether the system must survive such disks.
        let is_tested = summary
            .cells
            .iter()
            .any(|cell| cell.system == problem.system);
        if problem.doubt == Some(Doubt::StrictDisks) && is_tested {
            problem.is_undecided = true;
            problem.reason = Some(Doubt::StrictDisks.advice().to_owned());
        }
        return;
    };
    (problem.seed, problem.folder) = (Some(example.seed), example.folder.clone());
    if problem.status == Status::Accepted {
        return;
    }
    problem.diagnosis.clone_from(&example.diagnosis);
    problem.faults = shared_faults(&runs).unwrap_or_default();
    let cells = summary
        .cells
        .iter()
        .filter(|cell| problem.cells.contains(&cell.name));
    problem.builds = cells.map(|cell| cell.build()).collect();
    // A run with a vague symptom may be another problem's.
    let stage = problem
        .explanation
        .as_ref()
        .and_then(|explanation| explanation.stage);
    let precise = runs
        .iter()
        .filter(|run| run.fingerprint().is_some_and(|found| !found.is_vague()));
    let hardest = precise
        .chain([&example])
        .filter_map(|run| run.stages.last().copied());
    problem.stage = hardest.chain(stage).min();
    if problem.status == Status::Quiet {
        problem.status = Status::Known;
    }
    let is_certain = runs.iter().any(|run| run.fails_campaign());
    problem.doubt = example.doubt().filter(|_| !is_certain);
    if let Some(doubt) = problem.doubt {
        (problem.is_undecided, problem.reason) = (true, Some(doubt.advice().to_owned()));
    } else if problem.explanation.is_none() {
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
        // Its runs on ext4 have failed in other ways, or have not ended.
        let disks = match runs.iter().all(|run| run.passes_on_ext4.is_some()) {
            true => "seen only with --disk strict, but not ruled out on ext4; ",
            false => "",
        };
        problem.reason = Some(format!("{disks}not explained: {why}"));
    }
}
