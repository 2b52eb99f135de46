//! The page's tables: checks, the counterexample's operations, faults, leaders.

use checkers::results::{Anomaly, Check, Counterexample, Report};
use histories::{EventType, FaultSpan, History, Point, Value};
use maud::{Markup, html};

use super::facts::{Facts, describe, readable};
use super::{badge, cut_if_huge, cycle};
use crate::judge::coverage::KindCoverage;
use crate::judge::words::describe_in;
use crate::notes::versions::VersionSpan;
use crate::notice::UnavailableFault;
use crate::report::clock::{Clock, in_ms};
use crate::report::proof::{charge, is_suspect, where_whole};
use crate::terminal::shortened;

/// Longer values are folded away.
const SHOWN_CHARACTERS_MAX: usize = 160;
/// The maximum number of rows per table.
pub(super) const ROWS_MAX: usize = 500;

/// How many cycles are drawn for a check.
const CYCLES_MAX: usize = 5;

/// Renders the result of each check. The page has drawn the anomaly `shown` already.
pub(super) fn checks(facts: &Facts, report: &Report, shown: Option<&Anomaly>) -> Markup {
    html! {
        section.wide {
            h2 { "Checks" }
            (table("checks", &html! { th { "check" } th { "verdict" } th { "reason" } }, &report.checks, check_row))
            @if report.checks.is_empty() { p.muted { "Nothing was checked." } }
            @for check in &report.checks {
                @if let Some(found) = check.findings.as_ref().filter(|one| !one.anomalies.is_empty()) {
                    (anomalies(check.name, &found.anomalies, facts.clock))
                    @let others = found.anomalies.iter().filter(|it| it.is_violation && Some(*it) != shown);
                    @for figure in others.filter_map(|it| cycle::figure(facts, it)).take(CYCLES_MAX) { (figure) }
                }
            }
        }
    }
}

/// Renders a check's anomalies with links to their operations.
fn anomalies(check: &str, found: &[Anomaly], clock: Clock) -> Markup {
    let heads = html! { th { "kind" } th { "what" } th { "operations" } th.number { "at (" (clock.unit()) ")" } };
    html! {
        h3 { "What the check " (check) " found" }
        (table("", &heads, found, |anomaly| html! {
            tr.bad-row[anomaly.is_violation] {
                td { (anomaly.kind) }
                td { (anomaly.text) }
                td { @for one in &anomaly.operations { div { (link(one.index, one.end_index)) } } }
                td.number { @for one in &anomaly.operations { div { (clock.at(one.invoked_ns)) } } }
            }
        }))
    }
}

/// Renders a table with a row for each of the first items, and says if there are more.
fn table<T>(class: &str, heads: &Markup, items: &[T], row: impl Fn(&T) -> Markup) -> Markup {
    html! {
        table class=(class) {
            thead { tr { (heads) } }
            tbody { @for item in items.iter().take(ROWS_MAX) { (row(item)) } }
        }
        (left_out(items.len()))
    }
}

fn link(index: u64, end_index: Option<u64>) -> Markup {
    html! { a href={ "#op-" (index) } { (index) } @if let Some(end) = end_index { "–" (end) } }
}

pub(super) fn check_row(check: &Check) -> Markup {
    html! {
        tr {
            td { (check.name) }
            td { (badge(check.verdict.as_str())) }
            td {
                @if let Some(reason) = &check.reason { (reason) }
                @if let Some(hint) = &check.hint {
                    @let (hint, line) = hint.split_once('\n').unwrap_or((hint, ""));
                    div.muted { "hint: " (hint) }
                    @if !line.is_empty() { div { code { (line) } } }
                }
                @if !check.details.is_empty() {
                    ul { @for line in check.details.iter().take(ROWS_MAX) { li.lines { (line) } } }
                    (left_out(check.details.len()))
                }
            }
        }
    }
}

/// The operations of the counterexample with full precision.
pub(super) fn core(history: &History, found: &Counterexample, clock: Clock) -> Markup {
    let at =
        |point: Option<Point>| point.map_or("–".to_owned(), |it| clock.rounded(it.time_ns, 6));
    html! {
        table {
            thead {
                tr {
                    th { "index" } th { "operation" } th { "process" } th { "node" }
                    th.number { "invoked at (" (clock.unit()) ")" } th.number { "completed at (" (clock.unit()) ")" }
                    th { "outcome" }
                }
            }
            tbody {
                @for (i, one) in found.core.iter().enumerate() {
                    @let operation = &one.operation;
                    tr.bad-row[is_suspect(found, i)] {
                        td { (link(operation.invoked.index, operation.ended.map(|it| it.index))) }
                        td.words { code { (describe_in(found, operation, |it| describe(it, cut_if_huge))) }
                            @if let Some(note) = where_whole(history, operation, cut_if_huge) { div.muted { (note) } } }
                        td { (history.events.client(operation.process)) }
                        td { (operation.node.as_deref().unwrap_or("–"))
                            @if !operation.path.is_empty() {
                                div.muted { "tried " (operation.path.join(", ")) } } }
                        td.number { (at(Some(operation.invoked))) }
                        td.number { (at(operation.ended)) }
                        td { (EventType::from(operation.outcome).name())
                            @if one.weakened { ", its end does not matter" }
                            @if is_suspect(found, i) { ", " (charge(&found.other_suspects)) }
                            @if let Some(error) = &operation.error { div.muted { (error) } } }
                    }
                }
            }
        }
    }
}

/// Renders the fault coverage and the unavailable fault kinds. `load` names what ran meanwhile.
pub(super) fn coverage(
    kinds: &[KindCoverage],
    unavailable: &[UnavailableFault],
    load: &str,
) -> Markup {
    html! {
        @if !kinds.is_empty() || !unavailable.is_empty() {
            table.narrow {
                thead {
                    tr {
                        th { "kind" } th.number { "injected" } th.number { "effective" }
                        th.number { (load) " meanwhile" } th.number { "leader changes" }
                    }
                }
                tbody {
                    @for kind in kinds {
                        tr {
                            td { (kind.kind) }
                            td.number { (kind.injected) }
                            td.number { (kind.effective) }
                            td.number { (kind.overlapped) }
                            td.number { (kind.leader_changes) }
                        }
                    }
                    @for fault in unavailable {
                        tr {
                            td { (fault.kind) }
                            td colspan="4" { "unavailable: " (fault.cause) }
                        }
                    }
                }
            }
        }
    }
}

/// Renders the faults and their evidence.
pub(super) fn faults(facts: &Facts) -> Markup {
    if facts.faults.is_empty() {
        return html! { p.muted { "No faults were injected." } };
    }
    let heads = html! {
        th { "id" } th { "kind" } th { "targets" } th { "parameters" }
        th.number { "from (ms)" } th.number { "to (ms)" } th { "evidence" } th { "took effect" }
    };
    table("", &heads, &facts.faults, fault_row)
}

fn fault_row(fault: &FaultSpan) -> Markup {
    html! {
        tr.bad-row[fault.error.is_some()] {
            td { (fault.id) }
            td { (fault.kind) }
            td { (fault.targets.join(" ")) }
            td { (value(&fault.parameters)) }
            td.number { (at(fault.inject)) }
            td.number {
                @if fault.inject.is_some() && fault.heal.is_none() { "not healed" }
                @else { (at(fault.heal)) }
            }
            td {
                @if !fault.inject_evidence.is_nil() {
                    div { "injected: " (value(&fault.inject_evidence)) }
                }
                @if !fault.heal_evidence.is_nil() {
                    div { "healed: " (value(&fault.heal_evidence)) }
                }
                @if let Some((point, why)) = &fault.error {
                    div.bad { "error at " (at(Some(*point))) " ms: " (value(why)) }
                }
            }
            td {
                @match fault.effective {
                    Some(true) => { "yes" }
                    Some(false) => { strong.bad { "no" } }
                    None if fault.inject.is_none() => { "never in force" }
                    None => { "not known" }
                }
            }
        }
    }
}

/// Which version each node ran when.
pub(super) fn versions(spans: &[VersionSpan]) -> Markup {
    let heads =
        html! { th { "node" } th { "ran" } th.number { "from (ms)" } th.number { "to (ms)" } };
    table("narrow", &heads, spans, |span| {
        html! {
            tr {
                td { (span.node) } td { (span.version) } td.number { (span.from_ms) }
                td.number { @match span.to_ms { Some(to) => (to), None => "the end" } }
            }
        }
    })
}

/// Renders the leader changes and node exits.
pub(super) fn leaders(facts: &Facts) -> Markup {
    html! {
        @if facts.leaders.is_empty() {
            p.muted { "No leader was recorded." }
        } @else {
            @let heads = html! { th.number { "from (ms)" } th { (facts.leader_title) } th.number { "term" } };
            (table("narrow", &heads, &facts.leaders, |leader| html! {
                tr {
                    td.number { (in_ms(leader.at_ns, 3)) }
                    td { (leader.node.as_deref().unwrap_or("none known")) }
                    td.number { @if let Some(term) = leader.term { (term) } }
                }
            }))
        }
        @if !facts.exits.is_empty() {
            h3 { "Node exits" }
            @let heads = html! { th.number { "at (ms)" } th { "node" } th { "details" } };
            (table("narrow", &heads, &facts.exits, |exit| html! {
                tr { td.number { (in_ms(exit.at_ns, 3)) } td { (exit.node) } td.lines { (exit.details) } }
            }))
        }
    }
}

fn left_out(rows: usize) -> Markup {
    html! {
        @if rows > ROWS_MAX {
            p.muted { "The first " (ROWS_MAX) " of " (rows) " are listed." }
        }
    }
}

/// A time with full precision, or a dash.
fn at(point: Option<Point>) -> String {
    point.map_or_else(|| "–".to_owned(), |point| in_ms(point.time_ns, 6))
}

/// A value, folded away when it is long.
fn value(value: &Value) -> Markup {
    let text = readable(value);
    html! {
        @if value.is_nil() {
            "–"
        } @else if text.chars().count() <= SHOWN_CHARACTERS_MAX {
            code { (text) }
        } @else {
            details {
                summary { code { (shortened(&text, SHOWN_CHARACTERS_MAX)) } }
                code { (text) }
            }
        }
    }
}
