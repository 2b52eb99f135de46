//! How much a campaign has tested, and the one step that would make it test more.

use std::collections::{BTreeMap, BTreeSet};

use checkers::Verdict;

use super::cells::CellView;
use super::headline::Progress;
use crate::judge::obligations::Status;
use crate::search::campaign::Summary;
use crate::search::campaign::coverage::{Tested, Topic};
use crate::search::run_summary::RunSummary;
use crate::terminal::shortened;
use crate::units::{amount, listed};

const NAMES_MAX: usize = 4;
const REMEDY_COLUMNS_MAX: usize = 400;
/// The checks that the least work turns on, the most revealing first, each with what it does.
const WANTED_CHECKS: [(&str, &str); 4] = [
    ("failover", "follow the true leader"),
    ("logs", "search the nodes' logs for failures"),
    ("final digests", "compare the nodes' data"),
    ("liveness", "require a healthy majority to serve"),
];

/// Returns the cell that has missed the most of what it could have tested.
fn thinnest<'a>(cells: &'a [CellView<'a>]) -> Option<&'a CellView<'a>> {
    cells.iter().rev().max_by_key(|CellView { coverage, .. }| {
        [&coverage.faults, &coverage.scenarios].map(|topic| topic.missed().len())
    })
}

pub(super) fn effort(cells: &[CellView<'_>]) -> String {
    let Some(cell @ CellView { name, coverage, .. }) = thinnest(cells) else {
        return "It made no run.".to_owned();
    };
    let mut text =
        String::from_iter((cells.len() > 1).then(|| format!("In {name}, which missed the most, ")));
    text += &format!("{} fault types took effect", cell.share(&coverage.faults));
    let scenarios = Some(&coverage.scenarios).filter(|it| it.share().1 > 0);
    text.extend(scenarios.map(|it| format!(", and {} scenarios ran", cell.share(it))));
    let mut count = |what: &str, is_counted: fn(&Tested) -> bool| {
        let faults = [&coverage.faults, &coverage.faults_of_walks].map(|it| it.those(is_counted));
        let counts = [
            (faults.concat(), "more fault type"),
            (coverage.scenarios.those(is_counted), "more scenario"),
        ];
        let counts = counts.iter().filter(|(names, _)| !names.is_empty());
        let counts = Vec::from_iter(counts.map(|(names, sort)| amount(names.len() as u64, sort)));
        text.extend(
            counts
                .first()
                .map(|_| format!(". {what} {}", counts.join(" and "))),
        );
    };
    count("The machine or the program rules out", |it| {
        matches!(it, Tested::Unavailable(_))
    });
    count("The options leave out", |it| *it == Tested::LeftOut);
    let runs = cells.iter().flat_map(|cell| &cell.runs);
    if let off @ 1.. =
        BTreeSet::from_iter(runs.flat_map(|run| &run.checks_off).map(|it| &it.name)).len()
    {
        text += &format!(
            ". The system's definition leaves {} off",
            amount(off as u64, "check")
        );
    }
    text + "."
}

/// Returns the step that helps most. What keeps runs from counting comes before more runs.
pub(super) fn next_step(summary: &Summary, progress: Progress, cells: &[CellView<'_>]) -> String {
    let lacking = Vec::from_iter(summary.lacking_shards.iter().map(ToString::to_string));
    let mut refused = cells.iter().flat_map(|cell| &cell.coverage.refused);
    if progress == Progress::Running {
        "Let it finish. If its process has gone since this was written, it was cut short, and the same \
         command with `--resume` continues it."
            .to_owned()
    } else if summary.unfinished {
        "Repeat the command with `--resume`, which continues it.".to_owned()
    } else if let [first, ..] = &lacking[..] {
        let shards = listed(&lacking, NAMES_MAX);
        format!(
            "Run shard {shards} to the end, as with `--shard {first} --resume`, and merge again."
        )
    } else if summary.groups.iter().any(|problem| problem.is_open()) {
        "Fix the first problem, or list it in the file of `--accepted`. A run ends at its first \
         violation, which may hide others."
            .to_owned()
    } else if let Some(problem) = summary.problems.first() {
        format!("Mend what left it incomplete: {problem}.")
    } else if let Some(step) = against_undecided_runs(summary, cells) {
        step
    } else if let Some(fault) = refused
        .clone()
        .find(|it| it.is_essential())
        .or(refused.next())
    {
        format!("The fault {} is unavailable: {}.", fault.kind, fault.remedy)
    } else {
        thinnest(cells).map_or_else(String::new, |cell| for_coverage(summary, cell))
    }
}

fn for_coverage(summary: &Summary, cell: &CellView<'_>) -> String {
    let (faults, scenarios) = (&cell.coverage.faults, &cell.coverage.scenarios);
    let left_out = |topic: &Topic| topic.those(|it| *it == Tested::LeftOut).len();
    let options = summary
        .scope
        .get(cell.name)
        .into_iter()
        .flat_map(|it| &it.options);
    let options = Vec::from_iter(options.map(|it| format!("`{it}`"))).join(" and ");
    // No length of time brings in what the options leave out.
    let lifted = |topic: &Topic| {
        (!options.is_empty() && left_out(topic) > topic.missed().len())
            .then(|| format!("Run it without {options}, which no length of time makes up for."))
    };
    let longer = |topic: &Topic, what: &str| {
        let (missed, options) = (topic.missed(), summary.options_for(topic.share()));
        let names = listed(&missed, NAMES_MAX);
        (!missed.is_empty()).then(|| format!("Run it with `{options}`, which at this pace is enough for the other {what}: {names}."))
    };
    let wanted = |(name, purpose)| {
        let is_editable = |run: &&RunSummary| {
            !summary
                .scope
                .get(&run.cell)
                .is_some_and(|it| it.is_built_in)
        };
        let mut off = summary
            .runs
            .iter()
            .filter(is_editable)
            .flat_map(|run| &run.checks_off);
        let needs = &off.find(|it| it.name == name)?.needs;
        Some(format!(
            "Let it {purpose}. In the system's definition, that needs {needs}."
        ))
    };
    // Only more runs bring the verdict that too few faults have cost.
    (lifted(faults).filter(|_| cell.shortfall.is_none()))
        .or_else(|| longer(faults, "faults"))
        .or_else(|| WANTED_CHECKS.into_iter().find_map(wanted))
        .or_else(|| lifted(scenarios))
        .or_else(|| longer(scenarios, "scenarios"))
        .unwrap_or_else(|| {
            let options = summary.options_for((1, 1));
            format!("Run it with `{options}` and another seed. Rare bugs take many runs.")
        })
}

/// Returns the most common remedy, if runs without a verdict are why the campaign has none.
fn against_undecided_runs(summary: &Summary, cells: &[CellView<'_>]) -> Option<String> {
    let failing = cells
        .iter()
        .filter(|it| summary.undecided(it.name, &it.runs).is_some());
    let mut remedies: BTreeMap<&str, u64> = BTreeMap::new();
    for run in failing
        .flat_map(|it| &it.runs)
        .filter(|run| run.verdict == Verdict::Unknown)
    {
        *remedies.entry(remedy(run)).or_default() += 1;
    }
    let (remedy, count) = remedies.into_iter().max_by_key(|(_, count)| *count)?;
    let (remedy, runs) = (shortened(remedy, REMEDY_COLUMNS_MAX), amount(count, "run"));
    Some(format!(
        "Get a verdict from every run. For {runs}: {remedy}."
    ))
}

fn remedy(run: &RunSummary) -> &str {
    let mut open = run
        .obligations
        .iter()
        .filter(|it| it.status == Status::Open);
    let hint = open.find_map(|it| it.remedy.as_deref());
    hint.filter(|_| run.failure.is_none()).unwrap_or(run.why())
}
