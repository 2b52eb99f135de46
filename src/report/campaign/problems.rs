//! What is said of each problem: its evidence, its story, and the command that shows it again.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use super::Place;
use super::acceptance::Acceptance;
use super::headline::fixed_earlier;
use super::mistakes::Mistakes;
use crate::judge::diagnosis::Diagnosis;
use crate::report::command_on;
use crate::search::campaign::{PLANS_FOLDER, Problem, Status, Summary};
use crate::search::merge::readdressed;
use crate::search::trials::MINIMAL_RUN;
use crate::units::amount;

/// An acceptance is compared with all other problems, so only the first ones get one.
const ACCEPTANCES_MAX: usize = 300;

pub(crate) struct ProblemView<'a> {
    pub problem: &'a Problem,
    /// Its title, with its id if another problem of its system has that title too.
    pub name: String,
    /// How often, where and since when it shows.
    pub extent: String,
    /// Its cause and the evidence for its status, a line each.
    pub details: Vec<String>,
    pub story: Option<&'a Diagnosis>,
    /// The folder of the run that the story is about, and which run that is.
    pub example: Option<(PathBuf, String)>,
    /// The text report of one of its runs.
    pub report: Option<String>,
    pub command: Option<String>,
    pub(super) acceptance: Option<Acceptance>,
    pub(super) mistakes: Option<Mistakes>,
}

impl<'a> ProblemView<'a> {
    pub(super) fn all(summary: &'a Summary, place: Place<'_>) -> Vec<Self> {
        let mut namesakes = BTreeMap::<_, Vec<&Problem>>::new();
        for problem in &summary.groups {
            let key = (&problem.system, &problem.title);
            namesakes.entry(key).or_default().push(problem);
        }
        let (fixed, relatives) = (
            fixed_earlier(summary),
            relatives(summary, namesakes.values()),
        );
        let view = |(rank, problem): (usize, &'a Problem)| {
            let mut view = ProblemView::of(problem, summary, place);
            if namesakes[&(&problem.system, &problem.title)].len() > 1 {
                view.name += &format!(" ({})", problem.id);
            }
            if problem.status == Status::Fixed && fixed.contains(&problem.id) {
                view.extent = format!(
                    "last seen {}; fixed in an earlier campaign, and passed {} in this one",
                    problem.last_seen,
                    amount(problem.retest.passed, "run")
                );
            }
            view.details
                .extend(relatives.get(&problem.id).into_iter().flatten().cloned());
            view.acceptance = (rank < ACCEPTANCES_MAX)
                .then(|| Acceptance::of(problem, summary))
                .flatten();
            view
        };
        summary.groups.iter().enumerate().map(view).collect()
    }

    fn of(problem: &'a Problem, summary: &Summary, place: Place<'_>) -> Self {
        let folder = problem.folder.as_ref().and_then(|it| place.path_to(it));
        let minimal_folder = folder.as_ref().map(|it| it.join(MINIMAL_RUN));
        let minimal_story = (problem.explained_run)
            .and_then(|_| problem.explanation.as_ref()?.diagnosis.as_ref())
            .filter(|_| minimal_folder.iter().all(|it| place.has(it)));
        let example = match minimal_story {
            Some(_) => minimal_folder.zip(
                (problem.explanation.as_ref())
                    .map(|it| format!("a run of its {}", it.plan_title())),
            ),
            None => folder
                .clone()
                .zip(problem.seed.map(|seed| format!("seed {seed}"))),
        };
        let plan = place.folder.join(PLANS_FOLDER).join(problem.plan_name());
        let plan = place.path_to(&plan).filter(|it| place.has(it));
        let on = |command, path: &PathBuf| command_on(command, &path.to_string_lossy());
        let command = (plan.map(|plan| on("regress", &plan)))
            .or_else(|| folder.as_ref().map(|it| on("replay", it)));
        let is_unexplained =
            problem.is_open() && problem.explanation.is_none() && problem.doubt.is_none();
        let hint = folder
            .filter(|_| is_unexplained)
            .map(|it| format!(" (hint: {})", on("explain", &it)));
        let reported = problem.runs_in(summary).filter(|run| run.text.is_some());
        let reported = reported.min_by_key(|run| run.folder != problem.folder);
        let is_fixed = problem.status == Status::Fixed;
        ProblemView {
            name: problem.title.clone(),
            extent: extent(problem),
            details: if is_fixed {
                Vec::new()
            } else {
                details(problem, hint)
            },
            story: (minimal_story.or(problem.diagnosis.as_ref())).filter(|_| problem.is_seen()),
            example,
            report: reported.and_then(|run| Some(readdressed(run.text.as_ref()?, None))),
            command: command.filter(|_| !is_fixed),
            acceptance: None,
            mistakes: Mistakes::behind(problem),
            problem,
        }
    }
}

/// Finds the problems that showed beside an earlier one that did not, and may be the same bug. Returns,
/// by id, the lines in which they name each other.
fn relatives<'a>(
    summary: &'a Summary,
    namesakes: impl Iterator<Item = &'a Vec<&'a Problem>>,
) -> BTreeMap<&'a String, BTreeSet<String>> {
    let is_absent = |problem: &&Problem| matches!(problem.status, Status::Quiet | Status::NotRun);
    let absent = BTreeMap::from_iter(
        summary
            .groups
            .iter()
            .filter(is_absent)
            .map(|it| (&it.id, it)),
    );
    let mut lines = BTreeMap::<_, BTreeSet<_>>::new();
    for alike in namesakes {
        let namesake = alike.iter().copied().find(is_absent);
        for open in alike.iter().copied().filter(|it| it.is_open()) {
            let reruns = open.runs_in(summary).flat_map(|run| &run.rerun_of);
            let earlier = reruns
                .chain(&open.resembles)
                .filter_map(|id| absent.get(id));
            let pairs = earlier
                .copied()
                .chain(namesake)
                .flat_map(|it| [(open, it), (it, open)]);
            for (
                one,
                Problem {
                    status, title, id, ..
                },
            ) in pairs
            {
                let line = format!("it may be the same bug as {status} {title} ({id})");
                lines.entry(&one.id).or_default().insert(line);
            }
        }
    }
    lines
}

fn extent(problem: &Problem) -> String {
    let cells = Vec::from_iter(problem.cells.iter().cloned()).join(", ");
    match problem.status {
        Status::Fixed => problem.retest.to_string(),
        _ if !problem.is_seen() => format!("last seen {} in {}", problem.last_seen, problem.system),
        Status::Known | Status::Regressed => {
            format!("{} runs of {cells}; since {}", problem.rate, problem.since)
        }
        _ => format!("{} runs of {cells}", problem.rate),
    }
}

/// The `hint` follows the reason why it is not explained.
fn details(problem: &Problem, hint: Option<String>) -> Vec<String> {
    let is_unproven = problem.status == Status::Known && problem.retest.failed == 0;
    let is_too_rare = problem.is_open() && problem.explanation.is_some() && !problem.can_show_fix();
    let first = problem.fingerprints.first().filter(|_| problem.is_seen());
    let others = (problem.fingerprints.iter().skip(1))
        .filter(|other| first.is_some_and(|it| !other.symptom.kind.may_be(it.symptom.kind)));
    let others = BTreeSet::from_iter(
        others
            .map(ToString::to_string)
            .filter(|it| *it != problem.title),
    );
    let documented = first.and_then(|_| problem.diagnosis.as_ref()?.documented.as_ref());
    let lines = [
        problem.resembles.as_ref().map(|_| {
            "it looks like an earlier problem, but may be another bug: the program has changed, \
             and no earlier plan has reproduced it"
                .to_owned()
        }),
        problem.explanation.as_ref().map(|it| it.sentence.clone()),
        problem.retest.has_runs().then(|| problem.retest.to_string()),
        is_unproven.then(|| {
            "known by its symptom only: no plan of an earlier campaign has reproduced it".to_owned()
        }),
        is_too_rare.then(|| {
            "its plan has failed too rarely to confirm a fix (hint: before you fix it, run a longer \
             campaign with --against)"
                .to_owned()
        }),
        problem.reason.clone().map(|it| it + &hint.unwrap_or_default()),
        (!others.is_empty()).then(|| format!("also seen as: {}", Vec::from_iter(others).join("; "))),
        documented.map(|text| format!("documented: {text}")),
    ];
    lines.into_iter().flatten().collect()
}
