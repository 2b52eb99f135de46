//! What the runs of each cell covered, and what they did not.

use std::collections::BTreeMap;

use maud::{Markup, html};

use super::{ROWS_MAX, left_out};
use crate::plan::images::Booted;
use crate::report::html::badge;
use crate::search::campaign::Summary;
use crate::search::campaign::crash_points::CrashPoints;
use crate::search::campaign::report::counts;
use crate::search::run_summary::RunSummary;
use crate::units::amount;

/// With more cells, each is folded away.
const OPEN_CELLS_MAX: usize = 4;

/// Things of one sort, each with a count or a reason.
struct Topic {
    name: &'static str,
    covered: Vec<(String, String)>,
    missed: Vec<(String, String)>,
}

pub(super) fn section(summary: &Summary) -> Markup {
    let cells = summary.by_cell();
    html! {
        section #coverage .wide {
            h2 { "Coverage" }
            @if summary.unfinished { p.muted { "The faults and scenarios that were not covered are listed at the campaign's end." } }
            @for (cell, runs) in cells.iter().take(ROWS_MAX) { (of_cell(summary, cell, runs, cells.len() <= OPEN_CELLS_MAX)) }
            (left_out(cells.len()))
            @for remark in &summary.remarks { p.muted { (remark) } }
        }
    }
}

fn of_cell(summary: &Summary, cell: &str, runs: &[&RunSummary], is_open: bool) -> Markup {
    let [valid, unknown, invalid] = counts(runs.iter().copied());
    let shortfall = summary
        .shortfall(cell, runs)
        .filter(|_| !summary.unfinished);
    let status = match (invalid, valid, &shortfall) {
        (1.., ..) => "invalid",
        (0, 1.., None) if !summary.unfinished => "valid",
        _ => "unknown",
    };
    let mut topics = topics(summary, cell, runs);
    topics.retain(|it| it.covered.len() + it.missed.len() > 0);
    let mut points = CrashPoints::default();
    runs.iter().for_each(|run| points.learn(run));
    let images = Booted::of_all(runs.iter().flat_map(|run| &run.images));
    html! {
        details.cell open[is_open] {
            summary {
                (badge(status)) " " strong { (cell) } " " (amount(runs.len() as u64, "run"))
                ": " (valid) " valid, " (unknown) " unknown, " (invalid) " invalid"
                span.muted {
                    @for Topic { name, covered, missed } in &topics {
                        "; " (name) " " (covered.len()) " of " (covered.len() + missed.len())
                    }
                }
            }
            @if let Some((_, why)) = &shortfall { p.warning.caveat { (why) } }
            @if let Some(figure) = summary.cluster_states.get(cell).and_then(super::figure) { (figure) }
            @if topics.is_empty() { p.muted { "No fault took effect." } } @else {
                table.coverage {
                    thead { tr { th {} th { "covered" } th { "not covered" } } }
                    @for topic in &topics {
                        tr { th { (topic.name) } td { (chips(&topic.covered)) } td.missed { (chips(&topic.missed)) } }
                    }
                }
            }
            @for line in [images.lines(), points.lines()].concat() { p.muted { (line) } }
        }
    }
}

fn chips(things: &[(String, String)]) -> Markup {
    html! {
        @for (name, detail) in things.iter().take(ROWS_MAX) {
            span.chip { (name) @if !detail.is_empty() { " " small { (detail) } } } " "
        }
        (left_out(things.len()))
    }
}

fn topics(summary: &Summary, cell: &str, runs: &[&RunSummary]) -> Vec<Topic> {
    let untried = summary.untried.get(cell).cloned().unwrap_or_default();
    let inside = summary.inside.get(cell).cloned().unwrap_or_default();
    let never = |name: String| (name, 0, String::new());

    let exercised = tally(
        runs.iter()
            .flat_map(|run| &run.exercised)
            .map(String::as_str),
    );
    let refused = runs.iter().flat_map(|run| &run.unavailable);
    let refused = refused.map(|it| (it.kind.clone(), 0, format!("unavailable: {}", it.cause)));
    let faults = untried
        .faults
        .into_iter()
        .map(never)
        .chain(refused)
        .chain(exercised);

    let played = tally(runs.iter().flat_map(|run| run.scenario_names()));
    let scenarios = untried.scenarios.into_iter().map(never).chain(played);

    let states = summary
        .states
        .get(cell)
        .into_iter()
        .flatten()
        .map(|(state, reach)| {
            let needs = reach.needs.as_ref().map(|field| format!("needs {field}"));
            (
                state.to_string(),
                reach.reached,
                needs.unwrap_or_else(|| amount(reach.aimed, "attempt")),
            )
        });
    let caveat = inside
        .catalog_caveat()
        .map(|caveat| ("(unknown)".to_owned(), 0, caveat));
    let assertions = inside
        .assertions
        .into_iter()
        .map(|(message, runs)| (message, runs, String::new()));
    let failpoints = inside
        .failpoints
        .into_iter()
        .map(|(name, it)| (name, it.fired, amount(it.missed, "attempt")));
    vec![
        Topic::new("faults", faults),
        Topic::new("scenarios", scenarios),
        Topic::new("states", states),
        Topic::new("assertions", assertions.chain(caveat)),
        Topic::new("failpoints", failpoints),
    ]
}

fn tally<'a>(names: impl Iterator<Item = &'a str>) -> impl Iterator<Item = (String, u64, String)> {
    let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
    names.for_each(|name| *counts.entry(name).or_default() += 1);
    counts
        .into_iter()
        .map(|(name, count)| (name.to_owned(), count, String::new()))
}

impl Topic {
    /// Takes each thing with how often it was covered, and what to say if never. Of two with one
    /// name, the later counts.
    fn new(name: &'static str, things: impl Iterator<Item = (String, u64, String)>) -> Self {
        let things = BTreeMap::from_iter(things.map(|(name, count, why)| (name, (count, why))));
        let (mut covered, mut missed) = (Vec::new(), Vec::new());
        for (name, (count, why)) in things {
            match count {
                0 => missed.push((name, why)),
                _ => covered.push((name, format!("×{count}"))),
            }
        }
        Topic {
            name,
            covered,
            missed,
        }
    }
}
