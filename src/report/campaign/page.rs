//! A campaign as one HTML page, which needs neither a network nor a script.

use std::path::Path;

use maud::{Markup, PreEscaped, html};

use super::cells::CellView;
use super::headline::{Headline, Progress, minute, took};
use super::problems::ProblemView;
use super::{View, beginning, name_of, standing};
use crate::report::diagnosis;
use crate::report::html::{badge, document, fact, href};
use crate::search::campaign::cluster_states::{ClusterStates, Growth};
use crate::search::campaign::{SUMMARY_FILE, Summary};
use crate::terminal::shortened;
use crate::units::{amount, span};

/// The rules for this page and for those of `serve`.
pub(crate) const STYLE: PreEscaped<&str> = PreEscaped(include_str!("style.css"));

/// The area of the curves. Their labels lie around it.
const WIDTH: usize = 480;
const HEIGHT: usize = 140;
const VIEW_BOX: &str = "-60 -16 580 184";
/// How many moments a curve is drawn through.
const SAMPLES: usize = 120;

/// The most entries of a list.
pub(crate) const ROWS_MAX: usize = 300;
pub(crate) const REASON_COLUMNS_MAX: usize = 600;
const REPORT_CHARS_MAX: usize = 20_000;
/// With more cells, each is folded away.
const OPEN_CELLS_MAX: usize = 4;

/// Returns the target of a link to a run folder.
type Link<'a> = &'a dyn Fn(&Path) -> String;

/// Renders the page for the campaign's folder, or for a server that has the folder at this address.
pub(crate) fn render(view: &View<'_>, address: Option<&str>) -> String {
    let View {
        summary, headline, ..
    } = view;
    let link: Link<'_> = &|run| {
        let target = href(&view.target(run));
        address.map_or(target.clone(), |folder| {
            format!("{}/{target}", folder.trim_end_matches('/'))
        })
    };
    let tested = Some(summary.versions()).filter(|it| !it.is_empty());
    let tested = tested.as_deref().unwrap_or("Campaign");
    let (open, closed) = view.problems.split_at(view.open());
    let body = html! {
        header {
            @if let Some(folder) = address { nav { a href="/" { "all nights" } a href=(folder) { "this night's directory" } } }
            h1 { (tested) " " (badges(headline)) }
            p #outcome .reason.lines { strong { (with_code(&shortened(&headline.reason, REASON_COLUMNS_MAX))) } }
            @for gap in view.gaps.iter().take(ROWS_MAX) { p.warning.caveat { (gap) } }
            p #totals .muted { (view.totals[0]) br; (view.totals[1]) }
        }
        main {
            (problems("open", open, link))
            dl #answers {
                dt { "How hard did it look?" } dd #effort { (view.effort) }
                dt { "What would make it look harder?" } dd #step { (with_code(&view.advice)) }
            }
            @for warning in view.warnings.iter().take(ROWS_MAX) { p.warning { (with_code(warning)) } }
            @if !closed.is_empty() { h2 { "Problems that are not open" } (problems("closed", closed, link)) }
            @if !view.problems.is_empty() { p.muted { (legend(summary)) } }
            (standing(&view.standing))
            @for it in &view.measured { (it.markup()) }
            section #coverage {
                h2 { "Coverage" }
                @for it in view.cells.iter().take(ROWS_MAX) { (cell(view, it)) }
                (left_out(view.cells.len()))
                @for note in view.notes.iter().take(ROWS_MAX) { p.muted { (with_code(note)) } }
                (left_out(view.notes.len()))
            }
            (shards(summary))
            (runs(view, link))
        }
        footer {
            dl.facts { (fact("began (UTC)", &minute(&summary.began))) (fact("seed", &summary.seed.to_string())) }
            "Whitewater " (summary.whitewater) ". " (SUMMARY_FILE) " has every run."
        }
    };
    let title = format!("{} – {tested}, {}", headline.status, minute(&summary.began));
    document(&title, &html! { style { (STYLE) } }, &body)
}

/// Renders a campaign's verdict, and its progress unless it has finished.
pub(crate) fn badges(headline: &Headline) -> Markup {
    html! {
        (badge(headline.status))
        @if headline.progress != Progress::Finished { " " (badge(&headline.progress.to_string())) }
    }
}

fn legend(summary: &Summary) -> &'static str {
    match summary.against {
        None => "No earlier campaign was compared (--against), so no problem is KNOWN.",
        Some(_) => {
            "KNOWN: an earlier campaign had it too. FIXED: its minimal plan passes now. REGRESSED: it fails \
             again. QUIET: no run is certain to have shown it, and it is not proven fixed. NOTRUN: this \
             campaign did not try its faults."
        }
    }
}

/// Sets what stands between backticks as code.
fn with_code(text: &str) -> Markup {
    html! {
        @for (place, piece) in text.split('`').enumerate() {
            @if place % 2 == 1 { code { (piece) } } @else { (piece) }
        }
    }
}

fn problems(id: &str, all: &[ProblemView<'_>], link: Link<'_>) -> Markup {
    html! { section #(id) { @for it in all.iter().take(ROWS_MAX) { (problem(it, link)) } (left_out(all.len())) } }
}

fn problem(view: &ProblemView<'_>, link: Link<'_>) -> Markup {
    let plan = view
        .problem
        .explanation
        .as_ref()
        .map(|it| (it.plan_title(), &it.plan));
    let report = view
        .report
        .as_ref()
        .map(|text| ("the verdict of one run", text));
    html! {
        article.problem {
            h3 { (badge(view.problem.status.into())) " " (view.name) " " small.muted { (view.extent) } }
            @if let Some(story) = view.story { div.warning.caveat { (diagnosis::markup(story)) } }
            @if let Some((folder, name)) = &view.example { p { a href=(link(folder)) { "The report of " (name) } } }
            @if let Some(command) = &view.command {
                p.muted { "To see it again, in this campaign's directory:" }
                pre.command title="click to select" { (command) }
            }
            @for detail in &view.details { p.detail { (detail) } }
            div.folds {
                @if let Some(mut rows) = view.mistakes.map(|it| it.table()) { details {
                    summary { "candidate causes" }
                    div.scroll { table {
                        thead { tr { @for name in rows.next().unwrap_or_default() { th { (name) } } } }
                        @for row in rows { tr { @for cell in row { td { (with_code(cell)) } } } }
                    } }
                } }
                @for (title, text) in plan.into_iter().chain(report) {
                    details { summary { (title) } pre.text { (beginning(text, REPORT_CHARS_MAX)) } }
                }
                @if let Some(it) = &view.acceptance {
                    details.acceptance { summary { "to accept it" } pre.text { (it.entries) } p { (it.hides) } }
                }
            }
        }
    }
}

fn standing(rows: &[standing::Row]) -> Markup {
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

fn cell(view: &View<'_>, cell: &CellView<'_>) -> Markup {
    html! {
        details.cell open[view.cells.len() <= OPEN_CELLS_MAX] {
            summary { (badge(cell.status)) " " strong { (cell.name) } " " (cell.counts) }
            @if let Some(why) = &cell.shortfall { p.warning.caveat { (why) } }
            dl.coverage { @for list in &cell.lists {
                dt.covered[list.is_covered] { (list.label) }
                dd.missed[!list.is_covered] {
                    @for item in list.items.iter().take(ROWS_MAX) { span.chip { (item) } " " }
                    (left_out(list.items.len()))
                }
            } }
            @for note in &cell.notes { p.muted { (note) } }
            @if let Some(figure) = view.summary.cluster_states.get(cell.name).and_then(figure) { (figure) }
        }
    }
}

fn shards(summary: &Summary) -> Markup {
    let is_there = |shard| {
        summary
            .parts
            .iter()
            .any(|part| part.unfinished && part.shard.is_none_or(|it| it == shard))
    };
    html! {
        @if !summary.parts.is_empty() {
            section #shards {
                h2 { "Shards" }
                ul.rows {
                    @for shard in summary.lacking_shards.iter().filter(|it| !is_there(**it)).take(ROWS_MAX) {
                        li { (shard) " " strong.bad { "is missing" } }
                    }
                    @for part in summary.parts.iter().take(ROWS_MAX) { li {
                        @match part.shard { Some(shard) => { (shard) } None => { "whole" } } " "
                        @if part.unfinished { strong.bad { "did not finish" } " " }
                        (amount(part.runs, "run")) " in " (took(part.elapsed_ms)) ", " (part.invalid) " invalid "
                        span.muted { "began " (minute(&part.began)) " UTC, seed " (part.seed) }
                    } }
                }
                (left_out(summary.parts.len()))
            }
        }
    }
}

/// Lists the runs that are not valid.
fn runs(view: &View<'_>, link: Link<'_>) -> Markup {
    let listed = Vec::from_iter(view.summary.runs.iter().filter(|run| !run.is_valid()));
    html! {
        @if !listed.is_empty() {
            section #runs {
                h2 { "Runs that were not valid" }
                ul.rows { @for run in listed.iter().take(ROWS_MAX) { li {
                    (badge(run.verdict.as_str())) " "
                    @match view.folder_of(run) {
                        Some(folder) => { a href=(link(&folder)) { (name_of(run)) } }
                        None => { (name_of(run)) }
                    }
                    " " span.muted { (run.cell) }
                    div.lines { (shortened(&view.why(run), REASON_COLUMNS_MAX)) }
                } } }
                (left_out(listed.len()))
            }
        }
    }
}

pub(crate) fn left_out(rows: usize) -> Markup {
    html! { @if rows > ROWS_MAX { p.muted { "The first " (ROWS_MAX) " of " (rows) " are listed." } } }
}

/// Plots the number of distinct cluster states over a campaign's time.
fn figure(states: &ClusterStates) -> Option<Markup> {
    let (all, new) = (states.all(), states.unprecedented());
    let total = Some(all.at(u64::MAX)).filter(|count| *count > 0)?;
    let time_ms =
        |part: usize, whole: usize| states.until_ms().saturating_mul(part as u64) / whole as u64;
    let label = |time_ms: u64| match states.until_ms() {
        ..20_000 => span(time_ms * 1_000_000),
        _ => took(time_ms),
    };
    let y = |count: usize| HEIGHT - HEIGHT * count / total;
    let points = |growth: &Growth| {
        let point = |at| {
            format!(
                "{},{} ",
                WIDTH * at / SAMPLES,
                y(growth.at(time_ms(at, SAMPLES)))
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
                    @if quarter > 0 { text.time.middle x=(x) y=(HEIGHT + 18) { (label(time_ms(quarter, 4))) } }
                }
                polyline points=(points(&all)) {}
                @if let Some(new) = &new { polyline.unprecedented points=(points(new)) {} }
            }
            figcaption.muted {
                "Distinct cluster states" @if new.is_some() { ", and dashed those that no earlier campaign had" }
                ". While the curve rises, more time tests more."
            }
        }
    })
}
