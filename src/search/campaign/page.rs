//! A campaign or a merge as one HTML page, which needs neither a network nor a script.

mod answers;
mod coverage;

use std::path::Path;

use checkers::Verdict;
use maud::{Markup, html};

use super::mistakes::Mistakes;
use super::report::{accepted_runs, counts, example_report, experiments};
use super::reservations::Reservation;
use super::{PLANS_FOLDER, Problem, SUMMARY_FILE, Status, Summary, standing};
use crate::report::diagnosis;
use crate::report::html::{badge, document, fact, href};
use crate::search::campaign::cluster_states::{ClusterStates, Growth};
use crate::search::trials::MINIMAL_RUN;
use crate::terminal::shortened;
use crate::units::amount;

/// The area of the curves. Their labels lie around it.
const WIDTH: usize = 480;

const HEIGHT: usize = 140;

const VIEW_BOX: &str = "-60 -16 580 184";

/// How many moments a curve is drawn through.
const SAMPLES: usize = 120;

/// The most rows of a table.
const ROWS_MAX: usize = 300;
const REASON_COLUMNS_MAX: usize = 400;
const REPORT_CHARS_MAX: usize = 20_000;

/// Returns the target of a link to a run folder, if the reader can get there.
pub(crate) type Link<'a> = &'a dyn Fn(&Path) -> Option<String>;

/// Renders the page that is stored in `folder`. It links only to the runs beside it, so the folder
/// can be moved.
pub(super) fn stored(summary: &Summary, folder: &Path) -> String {
    render(summary, &|run| {
        let name = Path::new(run.file_name()?);
        let mut targets = [name.join("report.html"), name.to_owned()].into_iter();
        targets
            .find(|it| folder.join(it).exists())
            .map(|it| href(&it))
    })
}

/// Renders the page.
pub(crate) fn render(summary: &Summary, link: Link<'_>) -> String {
    let mut tested = summary.versions();
    if tested.is_empty() {
        tested = "Campaign".to_owned();
    }
    let body = html! {
        header {
            h1 { (tested) " " (badge(summary.status())) }
            (answers::section(summary, link))
            @for caveat in caveats(summary) { p.warning.caveat { (caveat) } }
            (facts(summary))
        }
        main {
            (problems(summary, link))
            (standing(summary))
            (reservations(summary))
            (coverage::section(summary))
            (shards(summary))
            (runs(summary, link))
        }
        footer { "Whitewater " (summary.whitewater) ". " (SUMMARY_FILE) " has every run." }
    };
    let title = format!(
        "{} – {tested}, {}",
        summary.status(),
        minute(&summary.began)
    );
    document(&title, &html! {}, &body)
}

/// Shortens a stored time to `2026-12-24 02:00`.
pub(crate) fn minute(time: &str) -> String {
    time.get(..16).unwrap_or(time).replace('T', " ")
}

/// Counts the problems of each status, and gives the reason for a verdict other than invalid.
pub(crate) fn outcome(summary: &Summary) -> String {
    let alike = summary
        .groups
        .chunk_by(|one, other| one.status == other.status);
    let counts = alike.map(|alike| format!("{} {}", alike.len(), in_words(alike[0].status)));
    let counts = Vec::from_iter(counts);
    let counts = (!counts.is_empty()).then(|| format!("Distinct failures: {}.", counts.join(", ")));
    let reason = match (summary.verdict, &summary.reason) {
        (Verdict::Invalid, _) => None,
        (Verdict::Valid, Some(caveat)) => Some(format!("No run found a violation, {caveat}.")),
        // The reason would repeat the other two answers.
        (_, Some(reason)) if !summary.unfinished && summary.low_coverage().contains(reason) => {
            Some("Too many types of fault never took effect.".to_owned())
        }
        (_, Some(reason)) => Some(format!(
            "The reason: {}",
            shortened(reason, REASON_COLUMNS_MAX)
        )),
        (_, None) => Some("No run found a violation.".to_owned()),
    };
    Vec::from_iter(counts.into_iter().chain(reason)).join(" ")
}

fn in_words(status: Status) -> &'static str {
    match status {
        Status::New => "new",
        Status::Regressed => "back after a fix",
        Status::Known => "seen before",
        Status::Accepted => "expected",
        Status::Fixed => "fixed",
        Status::Quiet => "not reproduced",
        Status::NotRun => "not tried",
    }
}

/// Returns what limits the verdict, besides its reason.
fn caveats(summary: &Summary) -> impl Iterator<Item = String> {
    let all = summary.problems.iter().cloned().chain(summary.caveats());
    all.filter(|caveat| summary.reason.as_ref() != Some(caveat))
}

fn facts(summary: &Summary) -> Markup {
    let [valid, unknown, invalid] = counts(summary.runs.iter());
    let runs = format!(
        "{}: {valid} valid, {unknown} unknown, {invalid} invalid{}",
        summary.runs.len(),
        accepted_runs(summary)
    );
    html! {
        dl.facts {
            (fact("began (UTC)", &minute(&summary.began)))
            (fact(if summary.merged > 1 { "longest shard" } else { "took" }, &took(summary.elapsed_ms)))
            (fact("runs", &runs))
            (fact("operations", &summary.operations.to_string()))
            @if let Some(shard) = summary.shard { (fact("shard", &shard.to_string())) }
            @if summary.merged > 0 { (fact("campaigns merged", &summary.merged.to_string())) }
            (fact("seed", &summary.seed.to_string()))
            @if let Some(before) = &summary.against { (fact("compared with", before)) }
        }
    }
}

fn took(time_ms: u64) -> String {
    humantime::format_duration(std::time::Duration::from_secs(time_ms / 1_000)).to_string()
}

fn standing(summary: &Summary) -> Markup {
    let rows = standing::Row::all(summary);
    html! {
        @if !rows.is_empty() {
            section #standing .wide {
                h2 { "What works" }
                table.narrow {
                    thead { tr { @for name in standing::HEADER { th { (name) } } } }
                    @for row in rows {
                        @let [stage, passed, outcome] = row.cells();
                        tr {
                            td.nowrap { (stage) }
                            td.nowrap { (passed) }
                            td { @if row.problems.is_empty() { span.muted { (outcome) } } @else { strong.bad { (outcome) } } }
                        }
                    }
                }
            }
        }
    }
}

fn candidates(mistakes: Mistakes) -> Markup {
    let mut rows = mistakes.table();
    html! {
        details {
            summary { "candidate causes: mistakes that commonly look like this in Raft" }
            table {
                thead { tr { @for name in rows.next().unwrap_or_default() { th { (name) } } } }
                @for row in rows { tr { @for cell in row { td { (answers::with_code(cell)) } } } }
            }
        }
    }
}

fn problems(summary: &Summary, link: Link<'_>) -> Markup {
    html! {
        @if !summary.groups.is_empty() {
            section #failures .wide {
                h2 { "Failures" }
                table {
                    thead { tr { @for name in ["status", "failure", "rate", "first seen", "example"] { th { (name) } } } }
                    @for problem in summary.groups.iter().take(ROWS_MAX) { (problem_rows(summary, problem, link)) }
                }
                (left_out(summary.groups.len()))
                @for line in experiments(summary) { p.muted { (line) } }
                p.muted {
                    @if summary.against.is_some() {
                        "KNOWN: an earlier campaign had it too. FIXED: its minimal plan passes \
                         now. REGRESSED: it fails again. "
                        "QUIET: it did not occur, but is not proven fixed. NOTRUN: this campaign \
                         did not try its faults."
                    } @else { "No earlier campaign was compared (--against), so no failure is KNOWN." }
                }
            }
        }
    }
}

fn reservations(summary: &Summary) -> Markup {
    let all = Reservation::all(summary);
    let (warnings, others): (Vec<_>, Vec<_>) =
        all.iter().take(ROWS_MAX).partition(|it| it.is_warning);
    html! {
        @if !all.is_empty() {
            section #reservations .wide {
                h2 { "What the counts leave out" }
                @for warning in warnings { p.warning { (answers::with_code(&warning.text)) } }
                @if !others.is_empty() { details {
                    summary { (amount(others.len() as u64, "note")) " on checks that were off or partial, and on nodes that exited" }
                    @for other in others { p { (answers::with_code(&other.text)) } }
                } }
                (left_out(all.len()))
            }
        }
    }
}

fn problem_rows(summary: &Summary, problem: &Problem, link: Link<'_>) -> Markup {
    let plan = problem.explanation.as_ref().map(|explanation| {
        (
            format!("minimal plan: {PLANS_FOLDER}/{}", problem.plan_name()),
            &*explanation.plan,
        )
    });
    let report =
        example_report(summary, problem).map(|text| ("the example's verdict".to_owned(), text));
    let entry = problem.entry_to_accept();
    let entry = entry
        .as_deref()
        .map(|text| ("to list it as expected".to_owned(), text));
    html! {
        tbody {
            tr {
                td { (badge(problem.status.into())) }
                td {
                    strong { (problem.title) }
                    @for cell in &problem.cells { div.muted { (cell) } }
                    @if problem.status == Status::Fixed { " " span.muted { (problem.describe()) } }
                    @else if !problem.is_seen() { div.muted { (problem.system) } }
                }
                td.nowrap { @if problem.is_seen() { (problem.rate) " runs" } @else { "last seen " (problem.last_seen) } }
                td.nowrap { (problem.since) }
                td.nowrap {
                    @match problem.seed {
                        Some(number) => { (seed(number, problem.folder.as_deref().and_then(link))) }
                        None => { "–" }
                    }
                }
            }
            @if problem.status != Status::Fixed { tr.continued {
                td {}
                td colspan="4" {
                    @for detail in problem.details() { div { (detail) } }
                    @if let Some(story) = problem.story() {
                        @if problem.minimal_story().is_some() { div.muted { "A run of the minimal plan, kept as " (MINIMAL_RUN) " in the example's directory:" } }
                        div.warning.caveat { (diagnosis::markup(story)) }
                    }
                    @if let Some(mistakes) = Mistakes::behind(problem) { (candidates(mistakes)) }
                    @for (title, text) in plan.into_iter().chain(report).chain(entry) {
                        details { summary { (title) } pre.text { (String::from_iter(text.chars().take(REPORT_CHARS_MAX))) } }
                    }
                }
            } }
        }
    }
}

/// Names a run by its seed, as a link if its folder is at hand.
fn seed(number: u64, target: Option<String>) -> Markup {
    html! {
        @match target {
            Some(target) => { a href=(target) { "seed " (number) } }
            None => { "seed " (number) }
        }
    }
}

fn shards(summary: &Summary) -> Markup {
    html! {
        @if !summary.parts.is_empty() {
            section #shards .wide {
                h2 { "Shards" }
                table.narrow {
                    thead { tr {
                        th { "shard" } th { "began (UTC)" } th { "took" }
                        @for name in ["seed", "runs", "invalid"] { th.number { (name) } }
                    } }
                    @for part in summary.parts.iter().take(ROWS_MAX) {
                        tr {
                            td { @match part.shard { Some(shard) => { (shard) } None => { "whole" } } }
                            td { (minute(&part.began)) }
                            td { (took(part.elapsed_ms)) @if part.unfinished { strong.bad { ", did not finish" } } }
                            @for number in [part.seed, part.runs, part.invalid] { td.number { (number) } }
                        }
                    }
                }
                (left_out(summary.parts.len()))
            }
        }
    }
}

/// Lists the runs that are not valid.
fn runs(summary: &Summary, link: Link<'_>) -> Markup {
    let listed = Vec::from_iter(summary.runs.iter().filter(|run| !run.is_valid()));
    html! {
        @if !listed.is_empty() {
            section #runs .wide {
                h2 { "Runs that were not valid" }
                table {
                    thead { tr { @for name in ["verdict", "run", "configuration", "why"] { th { (name) } } } }
                    @for run in listed.iter().take(ROWS_MAX) {
                        tr {
                            td { (badge(run.verdict.as_str())) }
                            td.nowrap { (seed(run.seed, run.folder.as_deref().and_then(link))) }
                            td { (run.cell) }
                            td.lines { (shortened(run.why(), REASON_COLUMNS_MAX)) }
                        }
                    }
                }
                (left_out(listed.len()))
            }
        }
    }
}

fn left_out(rows: usize) -> Markup {
    html! { @if rows > ROWS_MAX { p.muted { "The first " (ROWS_MAX) " of " (rows) " are listed." } } }
}

/// Plots the number of distinct cluster states over a campaign's time.
fn figure(states: &ClusterStates) -> Option<Markup> {
    let (line, all, new) = (states.line()?, states.all(), states.unprecedented());
    let total = all.at(u64::MAX);
    let time_ms =
        |part: usize, whole: usize| states.until_ms().saturating_mul(part as u64) / whole as u64;
    let y = |count: usize| HEIGHT - HEIGHT * count / total;
    let points = |growth: &Growth| {
        let point = |sample| {
            format!(
                "{},{} ",
                WIDTH * sample / SAMPLES,
                y(growth.at(time_ms(sample, SAMPLES)))
            )
        };
        String::from_iter((0..=SAMPLES).map(point))
    };
    Some(html! {
        figure.growth {
            svg viewBox=(VIEW_BOX) role="img" aria-label="Distinct cluster states over time" {
                @for count in [0, total / 2, total] {
                    line.grid x1="0" x2=(WIDTH) y1=(y(count)) y2=(y(count)) {}
                    text.time.end x="-8" y=(y(count) + 4) { (count) }
                }
                @for quarter in 0..=4 {
                    @let x = WIDTH * quarter / 4;
                    line.grid x1=(x) x2=(x) y1="0" y2=(HEIGHT) {}
                    text.time.middle x=(x) y=(HEIGHT + 18) { (took(time_ms(quarter, 4))) }
                }
                polyline points=(points(&all)) {}
                @if let Some(new) = &new { polyline.unprecedented points=(points(new)) {} }
            }
            figcaption.muted {
                (line) @if new.is_some() { " (dashed)" }
                ". While the curve rises, more time tests more."
            }
        }
    })
}
