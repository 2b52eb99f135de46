//! Draws the nodes' logs as the Raft paper does, for each of the last events before a broken rule.
//!
//! The events are radio buttons, so stepping through them needs no script.

use std::collections::{BTreeMap, BTreeSet};

use checkers::raft::{Cited, Frame, NodeState, Role, Violation};
use checkers::results::Check;
use maud::{Markup, html};

use super::{Recipe, badge, document, explorer, issue, tables};
use crate::judge::checks::raft::{Rulings, located};
use crate::terminal::shortened;
use crate::units::precise_seconds;

const COLUMNS_MAX: usize = 20;
const CELL_WIDTH: usize = 42;
const ROW_HEIGHT: usize = 40;
const ARROW_WIDTH: usize = 44;
const LOG_LEFT: usize = 300;
const HEADER_HEIGHT: usize = 22;

/// Returns the page of a trace that was checked without a run.
pub(crate) fn page(title: &str, check: &Check, rulings: &Rulings, recipe: &Recipe) -> String {
    let body = html! {
        main.exact {
            h1 { (title) " " (badge(check.verdict.as_str())) }
            @if let Some(first) = rulings.blamed.first() {
                div #cause .warning.reason {
                    strong { (first.text) }
                    ol.story { @for cited in &first.evidence { li { span.muted { (moment(cited)) } " " span { (quote(cited)) } } } }
                    p { (rulings.gravity(first)) }
                }
                (issue::markup(&[evidence(first) + &rulings.gravity(first), issue::of_check(check)], recipe))
                (section(first))
            }
            h2 { "Checks" }
            table.checks { tbody { (tables::check_row(check)) } }
        }
        (explorer::code())
    };
    document(&format!("{} – {title}", check.verdict), &html! {}, &body)
}

/// Returns a broken rule as text, with the events that prove it and those that led up to it.
pub(super) fn evidence(violation: &Violation) -> String {
    let line = |cited: &Cited| {
        format!(
            "  {}\n",
            format!("{}  {}", moment(cited), quote(cited)).trim_start()
        )
    };
    let proof = String::from_iter(violation.evidence.iter().map(line));
    let last = String::from_iter(violation.frames.iter().map(|it| line(&it.event)));
    format!(
        "{}:\n{proof}The last events until then:\n{last}",
        violation.text
    )
}

fn quote(cited: &Cited) -> String {
    format!("{} ({}:{})", located(cited), cited.file, cited.line)
}

fn moment(cited: &Cited) -> String {
    cited.time_ns.map(precise_seconds).unwrap_or_default()
}

pub(super) fn section(violation: &Violation) -> Markup {
    let mut nodes = BTreeMap::from_iter(violation.before.iter().map(|state| (&*state.node, state)));
    let (columns, height) = (columns(violation), HEADER_HEIGHT + ROW_HEIGHT * nodes.len());
    let steps = violation.frames.iter().enumerate().map(|(number, frame)| {
        nodes.insert(&frame.state.node, &frame.state);
        let cited = violation.evidence.iter().find(|cited| (&cited.file, cited.line) == (&frame.event.file, frame.event.line));
        html! {
            label.cited[cited.is_some()] {
                input type="radio" name="raft-step" checked[number + 1 == violation.frames.len()];
                span.muted { (moment(&frame.event)) } " " span { (quote(cited.unwrap_or(&frame.event))) }
            }
            svg height=(height) width=(left(columns.len()) + 8) role="img" aria-label="the logs after this event" { (figure(&nodes, &columns, frame)) }
        }
    });
    html! {
        @if !violation.frames.is_empty() {
            h2 { "The logs when the rule broke" }
            p.muted {
                "Each box is an entry, with its term. A bar below it means committed, a dashed border not synced, and a pale box "
                "covered by a snapshot. A dotted line stands for indexes that are left out. Choose an event, and step with the arrow keys. "
                "The rule rests on the bold ones."
            }
            div #raft-logs style={ "padding-top:" (height + 8) "px" } { div.steps { div { @for step in steps { (step) } } } }
        }
    }
}

/// Chooses the indexes to draw: where the logs end, are committed and change their term, and then their neighbours.
fn columns(violation: &Violation) -> Vec<u64> {
    let newest_first = || {
        violation
            .frames
            .iter()
            .rev()
            .map(|frame| &frame.state)
            .chain(&violation.before)
    };
    let mut seen = BTreeSet::new();
    let last_states = Vec::from_iter(newest_first().filter(|state| seen.insert(&state.node)));
    let ends = |state: &NodeState| {
        state
            .log
            .last()
            .map_or([0; 2], |span| [span.last, state.commit])
    };
    let term_changes = last_states
        .iter()
        .flat_map(|state| state.log.iter().skip(1).rev().take(2))
        .flat_map(|span| [span.first, span.first.saturating_sub(1)]);
    let marks = Vec::from_iter(
        last_states
            .iter()
            .copied()
            .flat_map(ends)
            .chain(term_changes)
            .chain(newest_first().flat_map(ends)),
    );
    let near = (0..COLUMNS_MAX as u64).flat_map(|distance| {
        marks
            .iter()
            .map(move |index| index.saturating_sub(distance))
    });
    let mut chosen = BTreeSet::new();
    for index in near.filter(|index| *index > 0) {
        if chosen.len() < COLUMNS_MAX {
            chosen.insert(index);
        }
    }
    Vec::from_iter(chosen)
}

fn left(column: usize) -> usize {
    LOG_LEFT + column * CELL_WIDTH
}

fn top(row: usize) -> usize {
    HEADER_HEIGHT + row * ROW_HEIGHT
}

fn figure(nodes: &BTreeMap<&str, &NodeState>, columns: &[u64], frame: &Frame) -> Markup {
    let middle = |node: &str| Some(top(nodes.keys().position(|name| *name == node)?) + 14);
    let arrow = frame
        .message
        .as_ref()
        .and_then(|(from, to)| middle(from).zip(middle(to)));
    html! {
        @for (row, state) in nodes.values().enumerate() {
            g transform={ "translate(0 " (top(row)) ")" } {
                @if state.node == frame.state.node { rect.acting y="-4" width="100%" height=(ROW_HEIGHT) {} }
                (log(state, columns))
            }
        }
        @for (column, index) in columns.iter().enumerate() {
            text.index x=(left(column) + CELL_WIDTH / 2 - 2) y="12" { (index) }
            @if column > 0 && columns[column - 1] + 1 < *index { path.skip d={ "M" (left(column) - 2) " 0V" (top(nodes.len())) } {} }
        }
        @if let Some((from, to)) = arrow {
            path.message d={ "M38 " (from) "C0 " (from) " 0 " (to) " 38 " (to) "m-7 -5l7 5l-7 5" } {}
        }
    }
}

fn log(state: &NodeState, columns: &[u64]) -> Markup {
    let numbers = [
        ("last", state.log.last().map_or(0, |span| span.last)),
        ("commit", state.commit),
        ("applied", state.applied),
    ];
    let known = numbers.iter().filter(|(_, index)| *index > 0);
    let numbers = Vec::from_iter(known.map(|(name, index)| format!("{name} {index}")));
    html! {
        text.node.leads[state.role == Role::Leader] x=(ARROW_WIDTH) y="13" { (shortened(&state.node, 14)) ": " (state.role) ", term " (state.term) }
        text.numbers x=(ARROW_WIDTH) y="28" { (numbers.join(", ")) }
        @for (column, &index) in columns.iter().enumerate() {
            @if let Some(span) = state.log.iter().find(|span| (span.first..=span.last).contains(&index)) {
                // The golden angle keeps neighbouring terms far apart.
                rect.entry.unsynced[state.synced.is_some_and(|synced| index > synced)].covered[index <= state.snapshot]
                    x=(left(column)) width=(CELL_WIDTH - 4) height="26" fill={ "hsl(" (span.term % 360 * 137 % 360) " 65% 78%)" } {}
                text.term x=(left(column) + CELL_WIDTH / 2 - 2) y="18" { (span.term) }
            }
        }
        rect.committed x=(LOG_LEFT) y="29" height="4" width=((columns.partition_point(|index| *index <= state.commit) * CELL_WIDTH).saturating_sub(4)) {}
    }
}
