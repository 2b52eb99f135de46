//! A campaign's summary as text, as Markdown for job pages, and as GitHub annotations.

mod text;

use std::collections::BTreeSet;
use std::path::Path;

use basics::Error;
use checkers::Verdict;

use super::crash_points::CrashPoints;
use super::mistakes::Mistakes;
use super::reservations::Reservation;
use super::{Omission, standing};
use crate::plan::images::Booted;
use crate::report::diagnosis;
use crate::report::markdown::{escaped, fenced};
use crate::report::text::not_tried;
use crate::search::campaign::{Problem, RUNS_UNLIMITED, Reach, SUMMARY_FILE, Status, Summary};
use crate::search::run_summary::{RunSummary, Study};
use crate::store;
use crate::terminal::{inert, one_line, shortened};
use crate::units::amount;
pub(crate) use text::{ending, render, run_table};

/// The most runs that are listed. `campaign.json` has all.
const LISTED_MAX: usize = 40;
/// With this, the listed reports fit GitHub's limit of 1 MiB for a job summary.
const REPORT_CHARS_MAX: usize = 8_000;

fn more(count: usize) -> Option<String> {
    (count > LISTED_MAX).then(|| format!("and {} more in {SUMMARY_FILE}", count - LISTED_MAX))
}

pub(super) fn counts<'a>(runs: impl Iterator<Item = &'a RunSummary> + Clone) -> [usize; 3] {
    [Verdict::Valid, Verdict::Unknown, Verdict::Invalid]
        .map(|verdict| runs.clone().filter(|run| run.verdict == verdict).count())
}

/// Qualifies a count of valid runs.
pub(super) fn accepted_runs(summary: &Summary) -> String {
    let count = |is_excused: fn(&&RunSummary) -> bool| {
        summary
            .runs
            .iter()
            .filter(|run| run.is_valid())
            .filter(is_excused)
            .count()
    };
    let counts = [
        (count(|run| !run.accepted.is_empty()), "accepted"),
        (count(|run| run.showed_set_aside), "listed already"),
    ];
    let counts = counts.into_iter().filter(|(count, _)| *count > 0);
    counts
        .map(|(count, why)| format!("; {count} valid only because their problems are {why}"))
        .collect()
}

fn headlines(summary: &Summary) -> [String; 2] {
    let [valid, unknown, invalid] = counts(summary.runs.iter());
    let made = match (
        summary.runs.len(),
        summary.shard,
        summary.runs_asked.max(summary.runs.len() as u64),
    ) {
        (made, Some(shard), _) => format!("shard {shard}: {made}"),
        (made, None, RUNS_UNLIMITED..) => made.to_string(),
        (made, None, asked) => format!("{made} of {asked}"),
    };
    let seconds = summary.elapsed_ms as f64 / 1e3;
    let mut tested = vec![
        amount(summary.by_cell().len() as u64, "cell"),
        summary.versions(),
    ];
    tested.retain(|it| !it.is_empty());
    let before = summary
        .against
        .as_ref()
        .map(|it| format!(" (before: {it})"))
        .unwrap_or_default();
    [
        format!(
            "{made} runs made in {seconds:.0} s: {valid} valid, {unknown} unknown, {invalid} invalid; {} operations{}",
            summary.operations,
            accepted_runs(summary)
        ),
        tested.join(", ") + &before,
    ]
}

/// Returns a line for each set of faults that the machine did not allow.
fn unavailable_faults(summary: &Summary) -> BTreeSet<String> {
    summary
        .runs
        .iter()
        .filter_map(|run| not_tried(&run.unavailable))
        .collect()
}

/// Returns what limits the verdict.
fn notes(summary: &Summary) -> Vec<String> {
    let untried = summary
        .untried
        .iter()
        .flat_map(|(cell, it)| it.lines().map(|line| summary.about(cell, &line)));
    let states = summary.states.iter().flat_map(|(cell, states)| {
        let lines = Reach::lines(states).into_iter();
        lines.map(|line| summary.about(cell, &line))
    });
    let mut notes: Vec<String> = unavailable_faults(summary)
        .into_iter()
        .chain(
            Reservation::all(summary)
                .into_iter()
                .map(|reservation| reservation.text),
        )
        .chain(experiments(summary))
        .chain(summary.remarks.clone())
        .chain(states)
        .chain(untried)
        .chain(summary.problems.clone())
        .collect();
    for (cell, runs) in summary.by_cell() {
        let elections = runs
            .iter()
            .filter_map(|run| run.elections)
            .fold(0, u64::saturating_add);
        notes.extend(
            (elections > 0).then(|| summary.about(cell, &format!("elections: {elections}"))),
        );
        let images = Booted::of_all(runs.iter().flat_map(|run| &run.images));
        notes.extend(images.lines().iter().map(|line| summary.about(cell, line)));
        let mut points = CrashPoints::default();
        runs.into_iter().for_each(|run| points.learn(run));
        notes.extend(points.lines().iter().map(|it| summary.about(cell, it)));
    }
    for (cell, states) in &summary.cluster_states {
        notes.extend(states.line().map(|line| summary.about(cell, &line)));
    }
    for (cell, inside) in &summary.inside {
        notes.extend(inside.lines().iter().map(|it| summary.about(cell, it)));
    }
    let untested = summary
        .by_cell()
        .into_iter()
        .filter(|(_, runs)| runs.iter().all(|run| run.verdict == Verdict::Unknown));
    if summary.shard.is_none() && summary.cells.len() > 1 {
        notes.extend(untested.map(|(cell, _)| format!("{cell} had no decided run")));
    }
    if let [_, unknown @ (1..), _] = counts(summary.runs.iter()) {
        let percent = 100.0 * unknown as f64 / summary.runs.len() as f64;
        notes.push(format!(
            "{percent:.1} % of the runs are undecided; --undecided allows {} %",
            summary.undecided_percent
        ));
    }
    notes
}

/// Renders the summary as Markdown.
pub(crate) fn markdown(summary: &Summary) -> String {
    let mut lines = vec![format!("## Whitewater: {}\n", summary.status())];
    lines.extend(
        (summary.caveats().iter())
            .chain(&headlines(summary))
            .chain(&notes(summary))
            .map(|it| format!("- {}", escaped(it))),
    );
    if !summary.groups.is_empty() {
        lines.push("\n| status | problem | runs | example |\n|---|---|---|---|".to_owned());
    }
    for problem in &summary.groups {
        let folder =
            String::from_iter(problem.folder.iter().map(|folder| folder.to_string_lossy()));
        let cells = [problem.title.clone(), problem.describe(), folder].map(|cell| escaped(&cell));
        lines.push(format!(
            "| **{}** | {} |",
            problem.status,
            cells.join(" | ")
        ));
    }
    let rows = standing::Row::all(summary);
    lines.extend(
        rows.first()
            .map(|_| format!("\n| {} |\n|---|--:|---|", standing::HEADER.join(" | "))),
    );
    lines.extend(
        rows.iter()
            .map(|row| format!("| {} |", row.cells().map(|cell| escaped(&cell)).join(" | "))),
    );
    lines.push("\n| cell | valid | undecided | invalid |\n|---|--:|--:|--:|".to_owned());
    for (cell, runs) in summary.by_cell() {
        let [valid, unknown, invalid] = counts(runs.into_iter());
        lines.push(format!(
            "| {} | {valid} | {unknown} | {invalid} |",
            escaped(cell)
        ));
    }
    for problem in summary
        .groups
        .iter()
        .filter(|problem| problem.status != Status::Fixed)
        .take(LISTED_MAX)
    {
        lines.push(format!(
            "\n### {}\n",
            escaped(&format!("{}: {}", problem.system, problem.title))
        ));
        lines.extend(
            problem
                .details()
                .iter()
                .chain(&Mistakes::behind(problem).map(Mistakes::line))
                .map(|detail| format!("- {}", escaped(detail))),
        );
        let report = example_report(summary, problem).filter(|_| problem.minimal_story().is_none());
        let example = report
            .map(String::from)
            .or(problem.story().map(diagnosis::text));
        for (title, text) in [
            ("Example", example),
            ("To accept it", problem.entry_to_accept()),
        ] {
            let Some(text) = &text else { continue };
            let text: String = inert(text).chars().take(REPORT_CHARS_MAX).collect();
            lines.push(format!(
                "\n<details><summary>{title}</summary>\n\n{}\n\n</details>",
                fenced("text", &text)
            ));
        }
    }
    let undecided: Vec<_> = summary
        .runs
        .iter()
        .filter(|run| run.verdict == Verdict::Unknown)
        .collect();
    lines.extend((!undecided.is_empty()).then(|| "\n### Undecided runs\n".to_owned()));
    let listed = undecided.iter().take(LISTED_MAX).map(|run| {
        format!(
            "{}, seed {}: {}",
            run.cell,
            run.seed,
            shortened(run.why(), 400)
        )
    });
    lines.extend(
        listed
            .chain(more(undecided.len()))
            .map(|it| format!("- {}", escaped(&it))),
    );
    lines.join("\n") + "\n"
}

/// Returns the text report of a problem's example, if the summary has it.
pub(super) fn example_report<'a>(summary: &'a Summary, problem: &'a Problem) -> Option<&'a str> {
    let example = problem
        .reported_run(summary)
        .filter(|run| run.folder == problem.folder);
    example?.text.as_deref()
}

/// Says where the time for experiments went, and what else they met.
pub(super) fn experiments(summary: &Summary) -> Vec<String> {
    let studies = Vec::from_iter(summary.runs.iter().flat_map(|run| &run.study));
    let sum = |part: fn(&&Study) -> u64| studies.iter().map(part).fold(0, u64::saturating_add);
    let mut lines = Vec::from_iter((!studies.is_empty()).then(|| {
        format!(
            "explaining took {} s and {}; --explain allows {} % of the time",
            sum(|study| study.elapsed_ms) / 1_000,
            amount(sum(|study| study.rate.runs), "further run"),
            summary.explain_percent
        )
    }));
    lines.extend(Omission::line(summary));
    let listed = summary
        .groups
        .iter()
        .filter(|problem| problem.is_seen())
        .flat_map(|problem| &problem.fingerprints);
    let others = studies
        .iter()
        .flat_map(|study| &study.others)
        .filter(|other| !listed.clone().any(|own| own.covers(other)));
    lines.extend(BTreeSet::from_iter(others.map(|other| {
        format!("an experiment failed in another way: {other}")
    })));
    let replayed = summary
        .failures
        .iter()
        .filter(|failure| failure.replays.runs > 0);
    lines.extend(replayed.map(|failure| {
        format!(
            "{}: invalid in {} replays",
            failure.signature, failure.replays
        )
    }));
    lines
}

/// Returns the workflow commands that show the problems on a GitHub job's page.
pub(crate) fn annotations(summary: &Summary) -> Vec<String> {
    let data = |text: &str| one_line(text).replace('%', "%25");
    let command = |level, title: &str, text: &str| {
        format!(
            "::{level} title={}::{}",
            data(title).replace(':', "%3A").replace(',', "%2C"),
            data(text)
        )
    };
    let problems = summary.groups.iter().filter_map(|problem| {
        let level = match problem.status {
            Status::New | Status::Regressed => "error",
            Status::Known => "warning",
            Status::Accepted | Status::Fixed => "notice",
            Status::Quiet | Status::NotRun => return None,
        };
        let text = [vec![problem.describe()], problem.details()]
            .concat()
            .join("; ");
        Some(command(
            level,
            &format!("{} {}", problem.status, problem.title),
            &text,
        ))
    });
    let reason = summary
        .reason
        .iter()
        .filter(|_| summary.verdict == Verdict::Unknown);
    let warnings = Reservation::all(summary)
        .into_iter()
        .filter(|reservation| reservation.is_warning);
    problems
        .chain(warnings.map(|warning| command("warning", "Whitewater", &warning.text)))
        .chain(reason.map(|why| command("error", "Undecided", why)))
        .collect()
}

/// Writes `campaign.json`, `summary.txt`, `report.html` and the minimal plans. Returns what went
/// wrong.
pub(crate) fn save(summary: &Summary, folder: &Path) -> Vec<Error> {
    // The plans come first, so that a kill leaves no summary that names a missing file.
    let mut complaints = super::folders::save_plans(summary, folder);
    let files = [
        (SUMMARY_FILE, crate::report::json::to_text(summary)),
        ("summary.txt", render(summary)),
        ("report.html", super::page::stored(summary, folder)),
    ];
    let written = files
        .iter()
        .map(|(name, text)| store::replace(folder, name, text.as_bytes()));
    complaints.extend(written.filter_map(Result::err).map(Error::from));
    complaints
}
