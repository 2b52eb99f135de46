//! Draws dependency cycles between transactions, with the reason for each edge.

use std::f64::consts::TAU;

use checkers::results::Anomaly;
use maud::{Markup, html};

use super::scale::Px;
use crate::report::transactions::Violation;

/// The maximum number of cycles drawn per check.
const CYCLES_MAX: usize = 5;
const WIDTH: f64 = 420.0;
const HEIGHT: f64 = 300.0;
/// The radius of the circle of operations.
const RADIUS: f64 = 100.0;
/// How far an arrow bends outwards.
const BEND: f64 = 34.0;
/// The gap between an arrow and its operation, as a fraction of the circle.
const GAP: f64 = 0.16;

/// A violation with the statements of its transactions.
pub(super) fn transactions(violation: &Violation<'_>) -> Markup {
    html! {
        h2 { (violation.title()) }
        (pictures(std::slice::from_ref(violation.anomaly)))
        @for transaction in &violation.transactions {
            h3 { (transaction.title()) }
            pre.command { (transaction.statements.join("\n")) }
        }
    }
}

/// Draws the first few forbidden cycles with their explanations.
pub(super) fn pictures(found: &[Anomaly]) -> Markup {
    let violations = found.iter().filter(|anomaly| anomaly.is_violation);
    let cycles = violations.filter_map(|anomaly| Some((anomaly, anomaly.whole_cycle()?)));
    html! {
        @for (anomaly, steps) in cycles.take(CYCLES_MAX) {
            figure.cycle {
                (picture(anomaly))
                figcaption {
                    strong { (anomaly.kind) ": each is before the next" }
                    ol { @for step in steps { li { (step.text) } } }
                }
            }
        }
    }
}

/// Returns the point at fraction `turn` of the circle, moved outwards by `outside`.
fn point(turn: f64, outside: f64) -> (f64, f64) {
    let angle = TAU * (turn - 0.25);
    let radius = RADIUS + outside;
    (
        WIDTH / 2.0 + 1.25 * radius * angle.cos(),
        HEIGHT / 2.0 + radius * angle.sin(),
    )
}

fn picture(anomaly: &Anomaly) -> Markup {
    let count = anomaly.operations.len() as f64;
    let gap = GAP / count.max(3.0) * 2.0;
    html! {
        svg viewBox={ "0 0 " (WIDTH) " " (HEIGHT) } width=(WIDTH) height=(HEIGHT) role="img"
            aria-label=(anomaly.text) {
            @for (place, operation) in anomaly.operations.iter().enumerate() {
                @let turn = place as f64 / count;
                @let next = (place + 1) as f64 / count;
                @let (from, to) = (point(turn + gap, 6.0), point(next - gap, 6.0));
                @let bend = point((turn + next) / 2.0, BEND);
                @let number = point((turn + next) / 2.0, BEND / 2.0 + 10.0);
                path.arrow d=(format!(
                    "M {:.1} {:.1} Q {:.1} {:.1} {:.1} {:.1}", from.0, from.1, bend.0, bend.1, to.0, to.1
                )) {}
                (head(bend, to))
                text.bad.middle x=(Px(number.0)) y=(Px(number.1)) { (place + 1) }
                @let at = point(turn, 0.0);
                text.strong.middle x=(Px(at.0)) y=(Px(at.1)) { "operation " (operation.index) }
                text.muted.middle x=(Px(at.0)) y=(Px(at.1 + 15.0)) { "process " (operation.process) }
            }
        }
    }
}

/// Draws the head of an arrow that runs from `from` to `to`.
fn head(from: (f64, f64), to: (f64, f64)) -> Markup {
    let (x, y) = (to.0 - from.0, to.1 - from.1);
    let length = x.hypot(y).max(1.0);
    let (x, y) = (8.0 * x / length, 8.0 * y / length);
    let corner = |side: f64| (to.0 - x - side * y / 2.0, to.1 - y + side * x / 2.0);
    let (one, other) = (corner(1.0), corner(-1.0));
    let points = [to, one, other].map(|(x, y)| format!("{x:.1},{y:.1}"));
    html! { polygon.arrow-head points=(points.join(" ")) {} }
}
