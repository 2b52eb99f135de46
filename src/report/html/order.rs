//! The longest order that works: its last steps, where each takes effect, and the model's states.

use checkers::CoreOperation;
use checkers::certificates::{LongestOrder, Placed};
use histories::{Operation, Outcome};
use maud::{Markup, html};

use super::facts::{Facts, details, shorten, who};
use super::frame::{RIGHT, Strips, WIDTH, axis_height, time_axis};
use super::lanes::core_axis;
use super::scale::{CHARACTER_PX, Px, TimeAxis};
use crate::judge::words::describe_operation;

/// How many of the last steps are drawn.
const STEPS_MAX: usize = 12;
const ROW: f64 = 26.0;
/// The widths of the operations' names on the left, and of the states on the right.
const NAMES: f64 = 270.0;
const STATES: f64 = 250.0;

/// The picture of the order's end, and what it shows.
pub(super) fn section(facts: &Facts, order: &LongestOrder) -> Markup {
    let (hidden, steps) = order
        .steps
        .split_at(order.steps.len().saturating_sub(STEPS_MAX));
    let count = order.earlier + order.steps.len();
    let rows = steps.iter().map(|it| &it.operation).chain([&order.stuck]);
    let rows = Vec::from_iter(rows.map(|it| CoreOperation {
        operation: it.clone(),
        weakened: it.ended > order.stuck.ended,
    }));
    let axis = core_axis(&rows, NAMES..WIDTH - STATES - RIGHT);
    let strips = Strips::per_fault(facts, &axis);
    let top = 6.0 + strips.height();
    let plot = top..top + rows.len() as f64 * ROW;
    let y = |row: usize| top + (row as f64 + 0.5) * ROW;
    let points = points(hidden, steps, &order.stuck, &axis);
    let line = points
        .iter()
        .enumerate()
        .map(|(row, x)| format!("{},{}", Px(*x), Px(y(row))));
    html! {
        section #order .wide {
            h2 { "The longest order that works" }
            p { (story(order)) }
            svg.picture viewBox={ "0 0 " (WIDTH) " " (Px(plot.end + axis_height(&axis))) } role="img"
                aria-label="the last steps of the order, over time" {
                rect.culprit-lane x="0" y=(Px(plot.end - ROW)) width=(WIDTH) height=(ROW) {}
                (strips.shade(&plot))
                (time_axis(&axis, &plot))
                (strips.draw(4.0))
                @for (row, one) in rows.iter().enumerate() { (step(one, steps.get(row), &axis, y(row))) }
                polyline.order points=(Vec::from_iter(line).join(" ")) {}
                @for (row, x) in points.iter().enumerate() { circle.point cx=(Px(*x)) cy=(Px(y(row))) r="4" {} }
            }
            p.muted {
                @if steps.len() < count { "These are the last " (steps.len()) " of " (count) " steps. " }
                "Each takes effect at its dot, and leaves the state on the right. Other orders may get as far, and none further."
            }
        }
    }
}

/// Says where the order ends, and when it last allowed the result that it cannot explain.
pub(super) fn story(order: &LongestOrder) -> Markup {
    let link = |operation: &Operation| {
        let index = operation.invoked.index;
        html! { a href={ "#op-" (index) } { "operation " (index) } " (" (shorten(&describe_operation(operation), 60)) ")" }
    };
    html! {
        "No order gets past " (link(&order.stuck)) ". "
        @match &order.allowed {
            None => { "In the longest one that was found, no state allows its result." }
            Some(allowed) => {
                "In the longest one that was found, its result was last possible from "
                @match &allowed.after { Some(after) => { (link(after)) } None => { "the start" } }
                " until " (link(&allowed.until)) "."
            }
        }
    }
}

/// Returns where each step takes effect: within its operation, and never before an earlier step.
fn points(hidden: &[Placed], steps: &[Placed], stuck: &Operation, axis: &TimeAxis) -> Vec<f64> {
    let end = |it: &Operation| {
        let ended = it.ended.filter(|_| it.outcome == Outcome::Ok);
        ended.map_or(axis.plot.end, |it| axis.x(it.time_ns))
    };
    let begin = |step: &Placed| axis.x(step.operation.invoked.time_ns);
    let mut earliest = hidden.iter().map(begin).fold(axis.plot.start, f64::max);
    let point = |(place, step): (usize, &Placed)| {
        earliest = earliest.max(begin(step));
        let latest = steps[place..]
            .iter()
            .map(|it| end(&it.operation))
            .fold(end(stuck), f64::min);
        // A share that grows keeps steps with the same bounds apart.
        earliest + (latest - earliest) * (0.3 + 0.4 * place as f64 / steps.len() as f64)
    };
    steps.iter().enumerate().map(point).collect()
}

/// Draws an operation, with its state if it is placed.
fn step(one: &CoreOperation, placed: Option<&Placed>, axis: &TimeAxis, y: f64) -> Markup {
    let operation = &one.operation;
    let begin = axis.x(operation.invoked.time_ns);
    let ended = operation.ended.filter(|_| one.is_bounded());
    let end = ended.map_or(axis.plot.end, |it| axis.x(it.time_ns).max(begin + 3.0));
    let class = match (placed, one.is_bounded(), operation.outcome) {
        (None, ..) => "bar culprit",
        (_, true, _) => "bar ok",
        (_, false, Outcome::Ok) => "bar fading-ok",
        (_, false, _) => "bar fading-info",
    };
    let fitted = |text: &str, width: f64| shorten(text, (width / CHARACTER_PX) as usize);
    let state = placed.map_or("✗ does not fit here", |it| &it.state);
    html! {
        g.step {
            title { (details(operation)) "\n" (state) }
            a href={ "#op-" (operation.invoked.index) } {
                text x="6" y=(Px(y + 4.0)) {
                    (fitted(&format!("{}: {}, {}", operation.invoked.index, describe_operation(operation), who(operation)), NAMES))
                }
            }
            rect class=(class) x=(Px(begin)) y=(Px(y - 6.0)) width=(Px(end - begin)) height="12" {}
            text.bad[placed.is_none()] x=(Px(WIDTH - STATES)) y=(Px(y + 4.0)) { (fitted(state, STATES)) }
        }
    }
}
