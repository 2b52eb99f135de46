//! Draws cycles of transactions: a row of steps for each, and an arrow for each dependency.

use checkers::abridged;
use checkers::results::{Anomaly, EdgeKind, Step};
use histories::{Operation, Outcome, Value};
use maud::{Markup, html};

use super::facts::{Facts, plain};
use super::scale::Px;
use crate::report::transactions::Violation;

/// The width of the transactions' names.
const NAMES: f64 = 170.0;
const TOP: f64 = 34.0;
const CELL_HEIGHT: f64 = 30.0;
/// The distance from one transaction to the next.
const ROW: f64 = 88.0;
/// The room for the arrow that closes the cycle.
const LOOP: f64 = 110.0;
const CHARACTER_PX: f64 = 7.6;
/// The limit for a key or value in a step at which an arrow begins or ends, and for a value in another.
const LINKED_CHARACTERS_MAX: usize = 56;
const OTHER_CHARACTERS_MAX: usize = 12;
/// Of a longer transaction, only steps at which an arrow begins or ends are drawn.
const CELLS_MAX: usize = 5;

/// A violation with the statements of its transactions.
pub(super) fn transactions(facts: &Facts, violation: &Violation<'_>) -> Markup {
    html! {
        section #transactions .wide {
            h2 { (violation.title()) }
            @match figure(facts, violation.anomaly) {
                Some(figure) => { (figure) }
                None => { ul.explanation { @for reason in violation.anomaly.reasons() { li { (reason) } } } }
            }
            p { (violation.models().join(" ")) }
            @for transaction in &violation.transactions {
                h3 { (transaction.title) }
                pre.command { (transaction.statements.join("\n")) }
            }
        }
    }
}

/// Draws an anomaly with the reason for each arrow, if it is a whole cycle.
pub(super) fn figure(facts: &Facts, anomaly: &Anomaly) -> Option<Markup> {
    let edges = anomaly.whole_cycle()?;
    let arriving = edges.iter().cycle().skip(edges.len() - 1);
    let row = |(leaves, arrives): (&Step, &Step)| {
        Some(Row::new(facts.operation(leaves.from)?, arrives, leaves))
    };
    let rows: Vec<Row<'_>> = edges.iter().zip(arriving).map(row).collect::<Option<_>>()?;
    let right = rows.iter().map(|it| it.right).fold(NAMES, f64::max) + 30.0;
    let top = |row: usize| TOP + row as f64 * ROW;
    let (width, height) = (right + LOOP, top(rows.len() - 1) + CELL_HEIGHT + TOP);
    let arrow = |(place, edge): (usize, &Step)| {
        let (from, bottom) = (rows[place].leaves_x, top(place) + CELL_HEIGHT);
        let (path, x, y) = match rows.get(place + 1) {
            Some(next) => {
                let (to, middle) = (next.arrives_x, bottom + (ROW - CELL_HEIGHT) / 2.0);
                let curve = format!(
                    "C{from:.1} {middle} {to:.1} {} {to:.1} {}",
                    middle - 8.0,
                    top(place + 1)
                );
                (curve, (from + to) / 2.0, middle)
            }
            None => {
                let (below, above, to) = (bottom + 20.0, TOP - 22.0, rows[0].arrives_x);
                (
                    format!("V{below}H{right:.1}V{above}H{to:.1}V{TOP}"),
                    right,
                    height / 2.0,
                )
            }
        };
        let is_of_time = matches!(edge.kind, EdgeKind::Process | EdgeKind::Realtime);
        html! {
            path.arrow.of-time[is_of_time] d={ "M" (Px(from)) " " (bottom) (path) } marker-end="url(#arrow)" {}
            text.bad.halo x=(Px(x + 8.0)) y=(Px(y)) { (place + 1) ". " (words(edge).0) }
        }
    };
    Some(html! {
        figure.cycle {
            div tabindex="0" {
                svg viewBox={ "0 0 " (Px(width)) " " (Px(height)) } width=(Px(width)) role="img" aria-label=(anomaly.text) {
                    @for (place, row) in rows.iter().enumerate() { (row.draw(facts, top(place))) }
                    @for edge in edges.iter().enumerate() { (arrow(edge)) }
                }
            }
            figcaption {
                strong { (anomaly.kind) ": each transaction must come before the next" }
                ol {
                    @for edge in edges {
                        @let (name, meaning) = words(edge);
                        li { strong.bad { (name) } " (" (meaning) "): " (edge.text) }
                    }
                }
            }
        }
    })
}

/// Returns the name of an edge's kind, and what it means.
fn words(edge: &Step) -> (&'static str, &'static str) {
    match edge.kind {
        EdgeKind::Ww => ("ww", "write, then write"),
        EdgeKind::Wr => ("wr", "write, then read"),
        EdgeKind::Rw => ("rw", "read, then write"),
        EdgeKind::Process => ("process", "order in one process"),
        EdgeKind::Realtime => ("real time", "order in time"),
        EdgeKind::Found => ("found", "order of versions"),
        _ => ("", ""),
    }
}

/// A transaction as a row of cells.
struct Row<'a> {
    operation: &'a Operation,
    cells: Vec<Cell>,
    /// Where one arrow arrives, and where the next leaves.
    arrives_x: f64,
    leaves_x: f64,
    right: f64,
}

struct Cell {
    text: String,
    left: f64,
    width: f64,
    is_linked: bool,
}

impl<'a> Row<'a> {
    fn new(operation: &'a Operation, arrives: &Step, leaves: &Step) -> Self {
        let steps = match operation.outcome {
            Outcome::Ok => &operation.output,
            _ => &operation.input,
        };
        let steps = steps.as_list().unwrap_or_default();
        // Others see a transaction's last write of a key, and it sees them in its first access.
        let linked = |edge: &Step, reads: EdgeKind| {
            let is_linked = move |place: &usize| match steps[*place].as_list() {
                Some([f, key, _]) => {
                    edge.key.as_ref() == Some(key)
                        && (f.as_text() == Some("r")) == (edge.kind == reads)
                }
                _ => false,
            };
            let has_steps = matches!(edge.kind, EdgeKind::Ww | EdgeKind::Wr | EdgeKind::Rw);
            Vec::from_iter((0..steps.len()).filter(is_linked).filter(|_| has_steps))
        };
        let (arrivals, departures) = (linked(arrives, EdgeKind::Wr), linked(leaves, EdgeKind::Rw));
        let departure = match leaves.kind {
            EdgeKind::Rw => departures.first(),
            _ => departures.last(),
        };
        let ends = [arrivals.first(), departure];
        let (mut cells, mut right, mut middles) = (Vec::<Cell>::new(), NAMES, [None; 2]);
        for (place, step) in steps.iter().enumerate() {
            let is_linked = ends.contains(&Some(&place));
            let text = match is_linked || steps.len() <= CELLS_MAX {
                true => step_text(step, is_linked),
                false if cells.last().is_some_and(|it| !it.is_linked) => continue,
                false => "…".to_owned(),
            };
            let width = text.chars().count() as f64 * CHARACTER_PX + 20.0;
            for (middle, _) in middles
                .iter_mut()
                .zip(ends)
                .filter(|it| it.1 == Some(&place))
            {
                *middle = Some(right + width / 2.0);
            }
            cells.push(Cell {
                text,
                left: right,
                width,
                is_linked,
            });
            right += width;
        }
        // An arrow that is about no step touches the row's start.
        let [arrives_x, leaves_x] = middles.map(|it| it.unwrap_or(NAMES + 10.0));
        Row {
            operation,
            cells,
            arrives_x,
            leaves_x,
            right,
        }
    }

    fn draw(&self, facts: &Facts, top: f64) -> Markup {
        let index = self.operation.invoked.index;
        html! {
            a href={ "#op-" (index) } { text.strong x="10" y=(Px(top + 12.0)) { "operation " (index) } }
            text.small.muted x="10" y=(Px(top + 28.0)) { (abridged(&facts.who(self.operation), 25)) }
            @for Cell { text, left, width, is_linked } in &self.cells {
                rect.cell.linked[*is_linked] x=(Px(*left)) y=(Px(top)) width=(Px(*width)) height=(CELL_HEIGHT) {}
                text.code.middle x=(Px(left + width / 2.0)) y=(Px(top + 19.0)) { (text) }
            }
        }
    }
}

/// Formats a step such as `r x [1 2]`.
fn step_text(step: &Value, is_linked: bool) -> String {
    let part = |text: String| abridged(&text, LINKED_CHARACTERS_MAX);
    let Some([f, key, value]) = step.as_list() else {
        return part(step.to_string());
    };
    let value = Some(value.to_string()).filter(|it| is_linked || it.len() <= OTHER_CHARACTERS_MAX);
    let parts = [
        plain(f),
        plain(key),
        value.unwrap_or_else(|| "…".to_owned()),
    ];
    parts.map(part).join(" ")
}
