//! The interactive part of the page: its markup, its data as JSON, and the script that joins them.
//!
//! The script is the only one that the page's policy allows, and it treats all data as text.

mod cluster;
mod logs;
mod operations;
mod usage;

use std::sync::LazyLock;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use checkers::{Verdict, abridged};
use histories::{Operation, Outcome};
use maud::{Markup, PreEscaped, html};
use serde_json::{Value as Json, json};
use sha2::{Digest, Sha256};

use super::facts::Facts;
use super::tables::ROWS_MAX;
use super::{Page, order};
use crate::judge::diagnosis::Scene;
use crate::judge::values::is_read;
use crate::judge::violations::Violation;
use crate::report::clock::Clock;
use crate::report::proof::charge;
use crate::terminal::harmless;

const SCRIPT: &str = concat!(
    "'use strict';\n",
    include_str!("explorer/state.js"),
    include_str!("explorer/plots.js"),
    include_str!("explorer/usage.js"),
    include_str!("explorer/tables.js"),
    include_str!("explorer/controls.js"),
);

/// How many violations bring the states of their longest order.
const ORDERS_MAX: usize = 10;
/// A fault or an election is taken to explain what comes up to this long after it.
const AFTERMATH_NS: u64 = 1_000_000_000;
/// The first view goes no further back than this for one of them.
const PRELUDE_NS_MAX: u64 = 20_000_000_000;

/// The content security policy: nothing is loaded, and only our script runs.
pub(crate) static POLICY: LazyLock<String> = LazyLock::new(|| {
    let hash = BASE64_STANDARD.encode(Sha256::digest(SCRIPT));
    format!("default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-{hash}'")
});

/// The controls, plots and tables that the script fills.
pub(super) fn markup(page: &Page<'_>, clock: Clock) -> Markup {
    let [from, to] = ["from", "to"].map(|end| format!("{end} ({})", clock.unit()));
    let is_invalid = page.report.verdict == Verdict::Invalid;
    html! {
        noscript { p.warning { "Plots, logs and filters need JavaScript. The verdict and its proof are below." } }
        div #explorer hidden {
            h2 { (if is_invalid { "The cluster around the violation" } else { "The cluster" }) }
            @if let Some(summary) = page.violations.summary() { p { (summary) } }
            nav #violations aria-label="violations" {}
            div #violation aria-live="polite" {
                @for violation in &page.violations.found {
                    p hidden {
                        (violation.text) ". "
                        @if let Some(order) = &violation.order { (order::story(order)) }
                    }
                }
            }
            div.controls {
                button #zoom-in { "Zoom in" } button #zoom-out { "Zoom out" } button #zoom-all { "Whole run" }
                @if is_invalid { button #jump { "Violation" } }
                @if !page.violations.found.is_empty() { button #closer { "Only its operations" } }
                output #view {}
            }
            canvas #cluster tabindex="0" role="img" aria-describedby="keys"
                aria-label="Operations, node roles and faults over time. The tables below have the same facts." {}
            p #keys .muted {
                "Drag to zoom, or click a plot and use the wheel. Keys: + and - zoom, ← and → move, 0 shows the whole run, "
                "n and p go to the next and previous violation, j and k to the next and previous operation. "
                "The tables follow the visible range, and the page's address holds the view."
            }
            p #capture hidden {}
            @if page.folder.is_some() { section #logs hidden {
                h2 { "Logs" }
                form.controls autocomplete="off" {
                    label { "search " input #log-search name="search" type="search"; }
                    label { "file " select #log-file name="file" {} }
                    (paging("log-"))
                }
                (table("log lines", &["time (ms)", "file and line", "text"]))
            } }
            h2 { "Clients" }
            p #gap {}
            p #final .muted hidden {
                "The final reads are Whitewater's own. It asks every node, and those that do not lead may refuse."
            }
            canvas #clients tabindex="0" role="img" aria-describedby="keys"
                aria-label="Operations per second, latency, and each client's operations. The table below lists them." {}
            p #selected aria-live="polite" {}
            section #operations {
                h2 { "Operations" }
                form.controls autocomplete="off" {
                    @for name in ["key", "process"] {
                        label { (name) " " input id={ "filter-" (name) } name=(name) type="search" list=(name); }
                        datalist id=(name) {}
                    }
                    label { "operation " input #filter-operation name="operation" type="search"; }
                    @for name in ["node", "outcome"] { label { (name) " " select id={ "filter-" (name) } name=(name) {} } }
                    label { input #filter-writes name="writes" type="checkbox"; " only writes" }
                    (paging(""))
                }
                (table("operations", &["index", &from, &to, "process", "node", "key", "operation", "outcome", "in the longest order", "note"]))
            }
        }
    }
}

fn paging(prefix: &str) -> Markup {
    html! {
        button id={ (prefix) "earlier" } type="button" { "Earlier" }
        button id={ (prefix) "later" } type="button" { "Later" }
        output id={ (prefix) "count" } {}
    }
}

fn table(name: &str, columns: &[&str]) -> Markup {
    html! {
        div.scroll tabindex="0" role="region" aria-label=(name) {
            table { thead { tr { @for column in columns { th scope="col" { (column) } } } } tbody {} }
        }
    }
}

/// The data and the script. They come last, so that the verdict shows before they are parsed.
pub(super) fn script(page: &Page<'_>, facts: &Facts) -> Markup {
    let scene = Scene::new(page.history, page.report);
    let focus_ns = (page.report.verdict == Verdict::Invalid).then(|| scene.time_ns());
    let (violations, marks) = (&page.violations.found, marks(page, facts));
    let violation = |it: &Violation| {
        json!({
            "key": it.key.as_ref().map(operations::key_name),
            "operations": it.operations.iter().map(|it| it.invoked.index).collect::<Json>(),
            "culprit": it.culprit.and_then(|at| it.operations.get(at)).map(|it| it.invoked.index),
            "story": story_ns(&scene, it).map(|it| it.map(us)),
        })
    };
    let orders = violations.iter().take(ORDERS_MAX).flat_map(|it| &it.order);
    let steps = orders.flat_map(|order| (order.earlier + 1..).zip(&order.steps));
    let states = steps.map(|(number, it)| {
        json!([
            it.operation.invoked.index,
            format!("{number}. {}", text(&it.state, 300))
        ])
    });
    let gap_ns = operations::longest_gap(facts).filter(|_| facts.clock != Clock::Events);
    let centre_ns = focus_ns.or(gap_ns.map(|it| it[0])).unwrap_or(0);
    let data = json!({
        "start": us(facts.start_ns),
        "end": us(facts.end_ns),
        "focus": focus_ns.map(us),
        "onset": scene.span_ns().map(us),
        "clock": facts.clock,
        "violations": violations.iter().map(violation).collect::<Json>(),
        "marks": marks,
        "states": states.collect::<Json>(),
        "overview": operations::overview(facts),
        "gap": gap_ns.map(|it| it.map(us)),
        "ending": operations::ending(facts),
        "nodes": cluster::nodes(&scene, facts),
        "faults": cluster::faults(facts),
        "usage": usage::samples(page.history),
        "logs": page.folder.map(|folder| logs::near(folder, page.is_in_folder, centre_ns)),
        "capture": page.folder.and_then(|folder| cluster::capture(folder, page.history)),
    });
    let marked = marks.iter().map(|it| it.0).collect();
    let rows = operations::rows(
        page,
        facts,
        [centre_ns, gap_ns.map_or(centre_ns, |it| it[0])],
        &marked,
    );
    // Without `<`, no text can end the element.
    let escaped = |json: Json| PreEscaped(json.to_string().replace('<', "\\u003c"));
    html! {
        script #data type="application/json" { (escaped(data)) }
        script #rows type="application/json" { (escaped(rows)) }
        (code())
    }
}

/// The script. On a page without data, it only copies the issue.
pub(super) fn code() -> Markup {
    html! { script { (PreEscaped(SCRIPT)) } }
}

/// Returns the part that operations have in violations: their index, the violation's place among
/// those that the page steps through, a note, and whether they are wrong. A later one replaces an earlier.
fn marks(page: &Page<'_>, facts: &Facts) -> Vec<(u64, Option<usize>, &'static str, bool)> {
    let mut marks = Vec::new();
    let findings = page.report.checks.iter().flat_map(|it| &it.findings);
    for anomaly in findings.flat_map(|it| it.anomalies.iter().take(ROWS_MAX)) {
        let all = (anomaly.operations.iter()).filter_map(|it| facts.operation(it.index));
        for it in all.clone() {
            let is_wrong = anomaly.is_violation && shows_anomaly(it, all.clone());
            marks.push((it.invoked.index, None, anomaly.kind, is_wrong));
        }
    }
    for (place, violation) in page.violations.found.iter().enumerate().rev() {
        let Violation {
            operations,
            culprit,
            other_suspects,
            ..
        } = violation;
        for (it, note) in notes(violation) {
            let is_wrong = culprit.is_none() && shows_anomaly(it, operations.iter());
            marks.push((it.invoked.index, Some(place), note, is_wrong));
        }
        for it in (culprit.iter().chain(other_suspects)).filter_map(|at| operations.get(*at)) {
            marks.push((it.invoked.index, Some(place), charge(other_suspects), true));
        }
    }
    marks
}

/// An anomaly blames none of its operations. It shows in its transactions and reads, or else in all.
fn shows_anomaly<'a>(operation: &Operation, mut all: impl Iterator<Item = &'a Operation>) -> bool {
    &*operation.f == "txn" || is_read(operation) || !all.any(is_read)
}

/// Returns a note for each operation that has a part in a violation. A later one replaces an earlier.
fn notes(violation: &Violation) -> Vec<(&Operation, &'static str)> {
    let part = violation
        .culprit
        .map_or("shows the anomaly", |_| "in the counterexample");
    let mut notes = Vec::from_iter(violation.operations.iter().map(|it| (it, part)));
    if let Some(order) = &violation.order {
        if let Some(allowed) = &order.allowed {
            notes.extend((allowed.after.iter()).map(|it| (it, "makes the result possible")));
            notes.push((&allowed.until, "makes the result impossible"));
        }
        notes.push((&order.stuck, "no order gets past it"));
    }
    notes
}

/// Returns the time of a violation's operations, with the election and the fault that led up to them.
fn story_ns(scene: &Scene<'_>, violation: &Violation) -> Option<[u64; 2]> {
    let operations = &violation.operations;
    let end_ns = |it: &Operation| {
        it.ended
            .filter(|_| it.outcome == Outcome::Ok)
            .unwrap_or(it.invoked)
            .time_ns
    };
    let to_ns = operations.iter().map(end_ns).max()?;
    let first_ns = operations.iter().map(|it| it.invoked.time_ns).min()?;
    let is_recent = |at_ns: &u64| first_ns.saturating_sub(*at_ns) <= PRELUDE_NS_MAX;
    let has_rivals = operations.iter().any(|it| it.node != operations[0].node);
    let election_ns = scene
        .roles
        .changes_ns()
        .into_iter()
        .rfind(|at_ns| *at_ns <= to_ns);
    let election_ns = election_ns.filter(|at_ns| {
        is_recent(at_ns) && (has_rivals || first_ns.saturating_sub(*at_ns) <= AFTERMATH_NS)
    });
    let noted = notes(violation)
        .into_iter()
        .map(|(it, _)| it.invoked.time_ns);
    let noted = noted.filter(|at_ns| first_ns.saturating_sub(*at_ns) <= AFTERMATH_NS);
    let from_ns = noted.chain(election_ns).fold(first_ns, u64::min);
    let faults = scene.faults.iter().filter(|fault| {
        (fault.heal).is_none_or(|it| from_ns.saturating_sub(it.time_ns) <= AFTERMATH_NS)
    });
    let begins = faults.filter_map(|fault| Some(fault.inject?.time_ns));
    let fault_ns = begins
        .filter(|at_ns| *at_ns <= election_ns.unwrap_or(to_ns))
        .max();
    Some([
        from_ns.min(fault_ns.filter(is_recent).unwrap_or(from_ns)),
        to_ns,
    ])
}

/// Shortens untrusted text and escapes its control characters.
fn text(raw: &str, characters: usize) -> String {
    harmless(&abridged(raw, characters)).into_owned()
}

/// The script's unit of time is the microsecond. Without times, an event counts as a nanosecond.
fn us(time_ns: u64) -> f64 {
    time_ns as f64 / 1e3
}
