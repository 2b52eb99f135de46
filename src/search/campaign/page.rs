//! A campaign or a merge as one HTML page, which needs neither a network nor a script.

mod coverage;

use std::path::Path;

use checkers::Verdict;
use maud::{Markup, html};

use super::report::counts;
use super::reservations::Reservation;
use super::{Failure, SUMMARY_FILE, Summary};
use crate::judge::diagnosis::UNKNOWN;
use crate::report::html::{badge, document, fact, href};
use crate::search::run_summary::RunSummary;
use crate::terminal::shortened;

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
            h1 { (tested) " " (badge(summary.verdict.as_str())) }
            p #outcome .reason { (outcome(summary)) }
            @for caveat in summary.problems.iter().chain(&summary.caveats()) { p.warning.caveat { (caveat) } }
            (facts(summary))
        }
        main {
            (failures(summary, link))
            (reservations(summary))
            (coverage::section(summary))
            (shards(summary))
            (runs(summary, link))
        }
        footer { "Whitewater " (summary.whitewater) ". " (SUMMARY_FILE) " has every run." }
    };
    let title = format!("{} – {tested}, {}", summary.verdict, minute(&summary.began));
    document(&title, &html! {}, &body)
}

/// Shortens a stored time to `2026-12-24 02:00`.
pub(crate) fn minute(time: &str) -> String {
    time.get(..16).unwrap_or(time).replace('T', " ")
}

/// Counts the failures of each status, or else gives the reason for the verdict.
pub(crate) fn outcome(summary: &Summary) -> String {
    let count = |status| {
        summary
            .failures
            .iter()
            .filter(|it| it.status() == status)
            .count()
    };
    match (summary.verdict, &summary.reason) {
        (Verdict::Invalid, _) => format!(
            "Failures: {} new, {} known, {} quiet{}.",
            count("NEW"),
            count("KNOWN"),
            count("QUIET"),
            match count("NOTRUN") {
                0 => String::new(),
                count => format!(", {count} not run"),
            }
        ),
        (_, Some(reason)) => shortened(reason, REASON_COLUMNS_MAX).into_owned(),
        (_, None) => "No run found a violation.".to_owned(),
    }
}

fn facts(summary: &Summary) -> Markup {
    let [valid, unknown, invalid] = counts(summary.runs.iter());
    let runs = format!(
        "{}: {valid} valid, {unknown} unknown, {invalid} invalid",
        summary.runs.len()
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

fn failures(summary: &Summary, link: Link<'_>) -> Markup {
    html! {
        @if !summary.failures.is_empty() {
            section #failures .wide {
                h2 { "Failures" }
                table {
                    thead { tr {
                        @for name in ["status", "what was seen", "cause", "rate", "first night", "example"] { th { (name) } }
                    } }
                    @for failure in summary.failures.iter().take(ROWS_MAX) { (failure_rows(summary, failure, link)) }
                }
                (left_out(summary.failures.len()))
                p.muted {
                    @if summary.against.is_some() { "KNOWN: an earlier night had it too. QUIET: an earlier night had it, and this one did not. NOTRUN: this night did not try its faults." }
                    @else { "No earlier night was compared (--against), so every failure is NEW." }
                }
            }
        }
    }
}

fn reservations(summary: &Summary) -> Markup {
    let all = Reservation::all(summary);
    html! {
        @if !all.is_empty() {
            section #reservations .wide {
                h2 { "Obligations and crashes" }
                @for reservation in all.iter().take(ROWS_MAX) {
                    p.warning[reservation.is_warning] { (reservation.text) }
                }
                (left_out(all.len()))
            }
        }
    }
}

fn failure_rows(summary: &Summary, failure: &Failure, link: Link<'_>) -> Markup {
    let signature = &failure.signature;
    let own = summary
        .runs
        .iter()
        .filter(|run| run.signature.as_ref() == Some(signature));
    let example = own.max_by_key(|run| run.folder == failure.folder);
    html! {
        tbody {
            tr {
                td { (badge(failure.status())) }
                td {
                    strong { (signature.pattern) }
                    @for cell in &failure.cells { div.muted { (cell) } }
                    @if !failure.is_seen() { div.muted { (signature.system) "/" (signature.workload) } }
                }
                td.nowrap { @if signature.cause == UNKNOWN { span.muted { "none fits" } } @else { (signature.cause) } }
                td.nowrap {
                    @if failure.is_seen() { (failure.rate) " runs" } @else { "last seen " (failure.last_seen) }
                    @if failure.replays.runs > 0 { div.muted { (failure.replays) " replays" } }
                }
                td.nowrap { (failure.since) }
                td.nowrap {
                    @match example {
                        Some(run) => { (seed(run, failure.folder.as_deref().and_then(link))) }
                        None => { "–" }
                    }
                }
            }
            @if let Some(text) = &failure.text {
                tr.continued {
                    td {}
                    td colspan="5" {
                        details {
                            summary { (shortened(example.map_or("", RunSummary::why), REASON_COLUMNS_MAX)) }
                            pre.text { (String::from_iter(text.chars().take(REPORT_CHARS_MAX))) }
                        }
                    }
                }
            }
        }
    }
}

/// Names a run by its seed, as a link if its folder is at hand.
fn seed(run: &RunSummary, target: Option<String>) -> Markup {
    html! {
        @match target {
            Some(target) => { a href=(target) { "seed " (run.seed) } }
            None => { "seed " (run.seed) }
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
                    thead { tr { @for name in ["verdict", "run", "cell", "why"] { th { (name) } } } }
                    @for run in listed.iter().take(ROWS_MAX) {
                        tr {
                            td { (badge(run.verdict.as_str())) }
                            td.nowrap { (seed(run, run.folder.as_deref().and_then(link))) }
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
