//! The interactive part of the page: its markup, its data as JSON, and the script that joins them.
//!
//! The script is the only one that the page's policy allows, and it treats all data as text.

mod cluster;
mod operations;

use std::sync::LazyLock;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use checkers::Verdict;
use checkers::results::Pattern;
use histories::{Operation, Outcome, Value};
use maud::{Markup, PreEscaped, html};
use serde_json::{Value as Json, json};
use sha2::{Digest, Sha256};

use super::Page;
use super::facts::{Facts, plain};
use crate::judge::diagnosis::{Scene, predecessor};
use crate::judge::violations::Violation;
use crate::terminal::{harmless, shortened};

const SCRIPT: &str = concat!(
    "'use strict';\n",
    include_str!("explorer/state.js"),
    include_str!("explorer/plots.js"),
    include_str!("explorer/tables.js"),
    include_str!("explorer/controls.js"),
);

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
            p #violation aria-live="polite" {}
            div.controls {
                button #zoom-in { "Zoom in" } button #zoom-out { "Zoom out" } button #zoom-all { "Whole run" }
                @if is_invalid { button #jump { "Violation" } }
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
                h2 { "Logs around it" }
                p.muted { "Lines within 500 ms of these operations, and in grey the last ones before." }
                (table("log lines", &["time (ms)", "file and line", "text"]))
            }
            h2 { "Clients" }
            p #gap {}
            canvas #clients tabindex="0" role="img" aria-describedby="keys"
                aria-label="Operations per second, latency, and each client's operations. The table below lists them." {}
            p #selected aria-live="polite" {}
            section #operations {
                h2 { "Operations" }
                div.controls {
                    @for name in ["key", "client", "node", "outcome"] { label { (name) " " select id={ "filter-" (name) } {} } }
                    label { input #filter-writes type="checkbox"; " only writes" }
                    button #earlier { "Earlier" } button #later { "Later" }
                    output #count {}
                }
                (table("operations", &["index", "from (ms)", "to (ms)", "client", "node", "key", "operation", "outcome", "value after", "note"]))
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
    let notes: Vec<_> = violations.iter().map(|it| notes(it, facts)).collect();
    let marked = notes
        .iter()
        .flatten()
        .map(|(operation, _)| operation.invoked.index)
        .collect();
    let moments = violations
        .iter()
        .flat_map(|it| &it.operations)
        .map(|it| it.ended.unwrap_or(it.invoked).time_ns);
    let violation = |(it, notes): (&Violation, &Vec<(&Operation, &str)>)| {
        json!({
            "key": it.key.as_ref().map(|key| text(&plain(key), 80)),
            "text": text(&it.text, 600),
            "operations": it.operations.iter().map(|it| it.invoked.index).collect::<Json>(),
            "culprit": it.culprit,
            "notes": notes.iter().map(|(operation, note)| json!([operation.invoked.index, note])).collect::<Json>(),
        })
    };
    let data = json!({
        "end": us(facts.end_ns),
        "focus": focus_ns.map(us),
        "clients": facts.clients,
        "violations": violations.iter().zip(&notes).map(violation).collect::<Json>(),
        "overview": operations::overview(facts),
        "gap": operations::longest_gap(facts),
        "nodes": cluster::nodes(&scene, facts),
        "faults": cluster::faults(facts),
        "logs": page.folder.map(|folder| cluster::logs(folder, focus_ns.into_iter().chain(moments).collect())),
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

/// Marks a violation's operations, the write of a stale value, and the write that replaced it.
fn notes<'a>(violation: &'a Violation, facts: &'a Facts) -> Vec<(&'a Operation, &'static str)> {
    let mut notes: Vec<_> = violation
        .operations
        .iter()
        .map(|it| (it, "in the counterexample"))
        .collect();
    let Some(culprit) = violation.operations.get(violation.culprit) else {
        return notes;
    };
    let writer = |reader: &Operation, value: &Value| {
        let earlier = &facts.operations[..facts
            .operations
            .partition_point(|it| Some(it.invoked) < reader.ended)];
        earlier
            .iter()
            .rfind(|it| it.key == reader.key && written(it) == Some(value))
    };
    if let Some(missed) = predecessor(&violation.operations, culprit)
        .filter(|_| violation.pattern == Some(Pattern::StaleRead))
    {
        let seen = if &*culprit.f == "cas" {
            culprit.input.as_list().and_then(<[Value]>::first)
        } else {
            Some(&culprit.output)
        };
        let origin = seen.and_then(|value| writer(culprit, value));
        let newer = writer(missed, written(missed).unwrap_or(&missed.output))
            .filter(|it| Some(*it) != origin);
        notes.extend(origin.map(|it| (it, "wrote the stale value")));
        notes.extend(newer.map(|it| (it, "overwrote it")));
    }
    notes.push((culprit, "cannot be placed"));
    notes
}

/// Returns the value that an operation stores, if it may have stored a whole one.
fn written(operation: &Operation) -> Option<&Value> {
    match &*operation.f {
        _ if operation.outcome == Outcome::Fail || operation.output == Value::Bool(false) => None,
        "write" | "put" => Some(&operation.input),
        "cas" => operation.input.as_list()?.get(1),
        _ => None,
    }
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
