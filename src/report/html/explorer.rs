//! The interactive part of the page: its markup, its data as JSON, and the script that joins them.
//!
//! The script is the only one that the page's policy allows, and it treats all data as text.

mod cluster;
mod logs;
mod operations;

use std::sync::LazyLock;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use checkers::Verdict;
use histories::{Operation, Outcome};
use maud::{Markup, PreEscaped, html};
use serde_json::{Value as Json, json};
use sha2::{Digest, Sha256};

use super::facts::{Facts, plain};
use super::{Page, order};
use crate::judge::diagnosis::Scene;
use crate::judge::violations::Violation;
use crate::report::proof::charge;
use crate::terminal::{harmless, shortened};

const SCRIPT: &str = concat!(
    "'use strict';\n",
    include_str!("explorer/state.js"),
    include_str!("explorer/plots.js"),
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
pub(super) fn markup(page: &Page<'_>) -> Markup {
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
                        (text(&violation.text, 600)) ". "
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
                "n and p go to the next and previous violation, j and k to the next and previous operation."
            }
            p #capture hidden {}
            section #logs hidden {
                h2 { "Logs" }
                div.controls {
                    label { "search " input #log-search type="search"; }
                    label { "file " select #log-file {} }
                    button #log-earlier { "Earlier" } button #log-later { "Later" }
                    output #log-count {}
                }
                (table("log lines", &["time (ms)", "file and line", "text"]))
            }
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
                div.controls {
                    @for name in ["key", "process", "node", "outcome"] { label { (name) " " select id={ "filter-" (name) } {} } }
                    label { input #filter-writes type="checkbox"; " only writes" }
                    button #earlier { "Earlier" } button #later { "Later" }
                    output #count {}
                }
                (table("operations", &["index", "from (ms)", "to (ms)", "process", "node", "key", "operation", "outcome", "in the longest order", "note"]))
            }
        }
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
    let violations = &page.violations.found;
    let notes: Vec<_> = violations.iter().map(notes).collect();
    let marked = notes.iter().flatten().map(|(index, _)| *index).collect();
    let violation = |(place, (it, notes)): (usize, (&Violation, &Vec<_>))| {
        let order = it
            .order
            .iter()
            .filter(|_| place < ORDERS_MAX)
            .flat_map(|order| {
                let steps = (order.earlier + 1..).zip(&order.steps);
                steps.map(|(number, it)| {
                    json!([
                        it.operation.invoked.index,
                        format!("{number}. {}", text(&it.state, 80))
                    ])
                })
            });
        json!({
            "key": it.key.as_ref().map(|key| text(&plain(key), 80)),
            "operations": it.operations.iter().map(|it| it.invoked.index).collect::<Json>(),
            "suspects": Vec::from_iter(it.culprit.iter().chain(&it.other_suspects)),
            "story": story_ns(&scene, &it.operations).map(|it| it.map(us)),
            "notes": notes,
            "order": order.collect::<Json>(),
        })
    };
    let data = json!({
        "end": us(facts.end_ns),
        "focus": focus_ns.map(us),
        "onset": scene.span_ns().map(us),
        "clients": facts.clients,
        "violations": violations.iter().zip(&notes).enumerate().map(violation).collect::<Json>(),
        "overview": operations::overview(facts),
        "gap": operations::longest_gap(facts),
        "ending": operations::ending(facts),
        "nodes": cluster::nodes(&scene, facts),
        "faults": cluster::faults(facts),
        "logs": page.folder.map(|folder| logs::near(folder, page.is_in_folder, focus_ns.unwrap_or(facts.end_ns))),
        "capture": page.folder.and_then(|folder| cluster::capture(folder, page.history)),
    });
    let key = violations.first().and_then(|it| it.key.as_ref());
    let columns = operations::Columns::new(facts, focus_ns.unwrap_or(0), key, &marked);
    // Without `<`, no text can end the element.
    let escaped = |json: String| PreEscaped(json.replace('<', "\\u003c"));
    html! {
        script #data type="application/json" { (escaped(data.to_string())) }
        script #columns type="application/json" { (escaped(serde_json::to_string(&columns).unwrap_or_default())) }
        script { (PreEscaped(SCRIPT)) }
    }
}

/// Returns a note for each operation that has a part in a violation. A later one replaces an earlier.
fn notes(violation: &Violation) -> Vec<(u64, &'static str)> {
    let part = violation
        .culprit
        .map_or("shows the anomaly", |_| "in the counterexample");
    let mut notes = Vec::from_iter(violation.operations.iter().map(|it| (it, part)));
    if let Some(order) = &violation.order {
        if let Some(allowed) = &order.allowed {
            notes.extend(
                allowed
                    .after
                    .iter()
                    .map(|it| (it, "makes the result possible")),
            );
            notes.push((&allowed.until, "makes the result impossible"));
        }
        notes.push((&order.stuck, "no order gets past it"));
    }
    let suspects = violation.culprit.iter().chain(&violation.other_suspects);
    let suspects = suspects.filter_map(|place| violation.operations.get(*place));
    notes.extend(suspects.map(|suspect| (suspect, charge(&violation.other_suspects))));
    Vec::from_iter(notes.into_iter().map(|(it, note)| (it.invoked.index, note)))
}

/// Returns the time of these operations, with the election and the fault that led up to them.
fn story_ns(scene: &Scene<'_>, operations: &[Operation]) -> Option<[u64; 2]> {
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
    let from_ns = first_ns.min(election_ns.unwrap_or(first_ns));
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
fn text(raw: &str, columns: usize) -> String {
    match raw.len() <= columns {
        true => harmless(raw).into_owned(),
        false => harmless(&shortened(raw, columns)).into_owned(),
    }
}

/// The script's unit of time is the microsecond.
fn us(time_ns: u64) -> f64 {
    time_ns as f64 / 1e3
}
