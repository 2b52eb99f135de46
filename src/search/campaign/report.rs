//! A campaign's summary as text, as Markdown for job pages, and as GitHub annotations.

use std::collections::BTreeSet;
use std::path::Path;

use basics::{Context, Error};
use checkers::Verdict;

use super::crash_points::CrashPoints;
use super::reservations::Reservation;
use crate::report::markdown::{escaped, fenced};
use crate::report::replay_command;
use crate::report::text::not_tried;
use crate::search::campaign::{RUNS_UNLIMITED, Reach, SUMMARY_FILE, Summary};
use crate::search::run_summary::RunSummary;
use crate::store;
use crate::terminal::{harmless, one_line, shortened, width};
use crate::units::amount;

/// The most runs that are listed. `campaign.json` has all.
const LISTED_MAX: usize = 40;
/// With this, the listed reports fit GitHub's limit of 1 MiB for a job summary.
const REPORT_CHARS_MAX: usize = 8_000;

/// Renders the summary as text.
pub(crate) fn render(summary: &Summary) -> String {
    let mut lines = summary.caveats();
    let is_short = summary.merged == 0 && summary.runs.len() <= LISTED_MAX;
    let listed: Vec<_> = summary
        .runs
        .iter()
        .filter(|run| is_short || run.verdict == Verdict::Unknown)
        .collect();
    if !listed.is_empty() {
        lines.push("seed        verdict   operations  seconds  what".to_owned());
        lines.extend(
            listed
                .iter()
                .take(LISTED_MAX)
                .flat_map(|run| run_lines(run, summary)),
        );
        lines.extend(more(listed.len()));
        lines.push(String::new());
    }
    lines.extend(headlines(summary));
    let columns = summary
        .failures
        .iter()
        .map(|it| width(&it.signature.to_string()))
        .max()
        .unwrap_or(0)
        .min(80);
    for failure in &summary.failures {
        lines.push(format!(
            "{:<6} {:<columns$}  {}",
            failure.status(),
            failure.signature.to_string(),
            failure.describe()
        ));
        lines.extend(
            failure
                .folder
                .iter()
                .map(|it| format!("       {}", it.display())),
        );
    }
    lines.extend(notes(summary));
    lines.iter().map(|line| one_line(line) + "\n").collect()
}

fn run_lines(run: &RunSummary, summary: &Summary) -> Vec<String> {
    let seconds = run.elapsed_ms as f64 / 1e3;
    let mut lines = vec![format!(
        "{:<11} {:<9} {:>10}  {seconds:>7.1}  {}",
        run.seed,
        run.verdict.as_str(),
        run.operations,
        run.why()
    )];
    if run.verdict != Verdict::Valid {
        let scenarios: Vec<&str> = run.scenarios.iter().map(|it| it.name()).collect();
        let details = [
            (
                "cell:",
                if summary.cells.len() > 1 {
                    run.cell.clone()
                } else {
                    String::new()
                },
            ),
            ("with:", run.settings.clone()),
            ("after:", scenarios.join(", ")),
            (
                "again:",
                (run.folder.as_ref())
                    .map(|it| replay_command(&it.to_string_lossy()))
                    .unwrap_or_default(),
            ),
        ];
        lines.extend(
            details
                .iter()
                .filter(|(_, text)| !text.is_empty())
                .map(|(name, text)| format!("{:<43}{name:<7}{text}", "")),
        );
    }
    lines
}

fn more(count: usize) -> Option<String> {
    (count > LISTED_MAX).then(|| format!("and {} more in {SUMMARY_FILE}", count - LISTED_MAX))
}

pub(super) fn counts<'a>(runs: impl Iterator<Item = &'a RunSummary> + Clone) -> [usize; 3] {
    [Verdict::Valid, Verdict::Unknown, Verdict::Invalid]
        .map(|verdict| runs.clone().filter(|run| run.verdict == verdict).count())
}

fn headlines(summary: &Summary) -> [String; 2] {
    let [valid, unknown, invalid] = counts(summary.runs.iter());
    let made = match (summary.runs.len(), summary.shard, summary.runs_asked) {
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
            "{made} runs made in {seconds:.0} s: {valid} valid, {unknown} unknown, {invalid} invalid; {} operations",
            summary.operations
        ),
        tested.join(", ") + &before,
    ]
}

/// Returns what limits the verdict.
fn notes(summary: &Summary) -> Vec<String> {
    let lost: BTreeSet<String> = summary
        .runs
        .iter()
        .filter_map(|run| not_tried(&run.unavailable))
        .collect();
    let untried = summary
        .untried
        .iter()
        .flat_map(|(cell, it)| it.lines().map(|line| summary.about(cell, &line)));
    let states = summary.states.iter().flat_map(|(cell, states)| {
        let lines = Reach::lines(states).into_iter();
        lines.map(|line| summary.about(cell, &line))
    });
    let mut notes: Vec<String> = lost
        .into_iter()
        .chain(
            Reservation::all(summary)
                .into_iter()
                .map(|reservation| reservation.text),
        )
        .chain(summary.remarks.clone())
        .chain(states)
        .chain(untried)
        .chain(summary.problems.clone())
        .collect();
    for (cell, runs) in summary.by_cell() {
        let mut points = CrashPoints::default();
        runs.into_iter().for_each(|run| points.learn(run));
        notes.extend(points.lines().iter().map(|it| summary.about(cell, it)));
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
    let mut lines = vec![format!("## Whitewater: {}\n", summary.verdict)];
    lines.extend(
        (summary.caveats().iter())
            .chain(&headlines(summary))
            .chain(&notes(summary))
            .map(|it| format!("- {}", escaped(it))),
    );
    if !summary.failures.is_empty() {
        lines.push("\n| status | failure | runs | example |\n|---|---|---|---|".to_owned());
    }
    for failure in &summary.failures {
        let folder = failure
            .folder
            .as_ref()
            .map(|it| it.display().to_string())
            .unwrap_or_default();
        let cells =
            [failure.signature.to_string(), failure.describe(), folder].map(|it| escaped(&it));
        lines.push(format!(
            "| **{}** | {} |",
            failure.status(),
            cells.join(" | ")
        ));
    }
    lines.push("\n| cell | valid | undecided | invalid |\n|---|--:|--:|--:|".to_owned());
    for (cell, runs) in summary.by_cell() {
        let [valid, unknown, invalid] = counts(runs.into_iter());
        lines.push(format!(
            "| {} | {valid} | {unknown} | {invalid} |",
            escaped(cell)
        ));
    }
    for (failure, text) in summary
        .failures
        .iter()
        .filter_map(|it| Some((it, it.text.as_ref()?)))
        .take(LISTED_MAX)
    {
        let text: String = harmless(text).chars().take(REPORT_CHARS_MAX).collect();
        let title = format!(
            "{}/{}: {}",
            failure.signature.system, failure.signature.workload, failure.signature
        );
        lines.push(format!(
            "\n### {}\n\n<details><summary>Example</summary>\n\n{}\n\n</details>",
            escaped(&title),
            fenced("text", &text)
        ));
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

/// Returns the workflow commands that show the failures on a GitHub job's page.
pub(crate) fn annotations(summary: &Summary) -> Vec<String> {
    let data = |text: &str| one_line(text).replace('%', "%25");
    let command = |level, title: &str, text: &str| {
        format!(
            "::{level} title={}::{}",
            data(title).replace(':', "%3A").replace(',', "%2C"),
            data(text)
        )
    };
    let seen = summary.failures.iter().filter(|it| it.is_seen());
    let failures = seen.map(|it| {
        command(
            if it.known { "warning" } else { "error" },
            &format!("{} {}", it.status(), it.signature),
            &it.describe(),
        )
    });
    let reason = summary
        .reason
        .iter()
        .filter(|_| summary.verdict == Verdict::Unknown);
    let warnings = Reservation::all(summary)
        .into_iter()
        .filter(|reservation| reservation.is_warning);
    failures
        .chain(warnings.map(|warning| command("warning", "Whitewater", &warning.text)))
        .chain(reason.map(|why| command("error", "Undecided", why)))
        .collect()
}

/// Writes `campaign.json`, `summary.txt`, `report.html` and the JUnit XML. Returns what went wrong.
pub(crate) fn write(summary: &Summary, folder: &Path, junit: &Path) -> Vec<Error> {
    let mut complaints = save(summary, folder);
    let xml = super::junit::render(summary).map_err(std::io::Error::other);
    let written = xml.and_then(|xml| std::fs::write(junit, xml));
    complaints.extend(
        written
            .or_failed(format!("failed to write {}", junit.display()))
            .err(),
    );
    complaints
}

/// Like `write`, without the JUnit XML.
pub(crate) fn save(summary: &Summary, folder: &Path) -> Vec<Error> {
    let files = [
        (SUMMARY_FILE, crate::report::json::to_text(summary)),
        ("summary.txt", render(summary)),
        ("report.html", super::page::stored(summary, folder)),
    ];
    files
        .iter()
        .filter_map(|(name, text)| store::replace(folder, name, text.as_bytes()).err())
        .map(Error::from)
        .collect()
}

/// Writes the reports of a campaign that has not ended, unless they go to a stream, which takes
/// one document. The last write reports errors.
pub(crate) fn preview(summary: &Summary, junit: Option<&Path>, page: Option<&Path>) {
    let is_stream = |path: &Path| {
        // /dev/stdout is a link to a file if the output is redirected.
        let is_handle =
            path.is_symlink() && (path.starts_with("/dev") || path.starts_with("/proc"));
        is_handle || path.metadata().is_ok_and(|it| !it.is_file())
    };
    let write = |path: &Path, text: String| {
        if let Err(error) = std::fs::write(path, text) {
            tracing::debug!(?path, %error, "failed to write the preview of a report");
        }
    };
    if let Some(path) = junit.filter(|it| !is_stream(it))
        && let Ok(xml) = super::junit::render(summary)
    {
        write(path, xml);
    }
    if let Some(path) = page.filter(|it| !is_stream(it)) {
        write(path, markdown(summary));
    }
}

/// Replaces the reports of an earlier command by failing ones. They would pass for this command's
/// if it ended before it wrote its own.
pub(crate) fn withdraw(junit: Option<&Path>, page: Option<&Path>) {
    let mut summary = Summary::new(0, RUNS_UNLIMITED, Vec::new());
    summary.unfinished = false;
    summary.problems = vec![format!(
        "the command that began at {} has given no result",
        summary.began
    )];
    let [junit, page] = [junit, page].map(|path| path.filter(|it| it.exists()));
    preview(&summary, junit, page);
}
