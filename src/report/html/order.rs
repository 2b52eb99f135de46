//! The longest order that works: its last steps, where each takes effect, and the model's states.

use checkers::certificates::{LongestOrder, Placed};
use checkers::{CoreOperation, abridged};
use histories::{Operation, Outcome};
use maud::{Markup, html};

use super::facts::Facts;
use super::frame::{RIGHT, Strips, WIDTH, axis_height, time_axis};
use super::lanes::{core_axis, core_class, room};
use super::scale::{Px, TimeAxis};
use crate::judge::words::describe_operation;

/// How many of the last steps are drawn.
const STEPS_MAX: usize = 12;
const ROW: f64 = 26.0;
/// The limits for the operations' names on the left and the states on the right, and the width of a digit.
const NAME_CHARACTERS_MAX: usize = 54;
const STATE_CHARACTERS_MAX: usize = 44;
const DIGIT_PX: f64 = 8.0;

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
    let names = Vec::from_iter(rows.iter().map(|it| name(facts, &it.operation)));
    let states = steps
        .iter()
        .map(|it| abridged(&it.state, STATE_CHARACTERS_MAX));
    let states = Vec::from_iter(states.chain(["✗ does not fit here".to_owned()]));
    let right = WIDTH - room(states.iter(), DIGIT_PX);
    let axis = core_axis(
        &rows,
        room(names.iter(), DIGIT_PX)..right - RIGHT,
        facts.clock,
    );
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
                @for (row, one) in rows.iter().enumerate() {
                    @let (placed, baseline) = (steps.get(row), Px(y(row) + 4.0));
                    g.step {
                        title { (facts.details(&one.operation)) @if let Some(placed) = placed { "\n" (placed.state) } }
                        a href={ "#op-" (one.operation.invoked.index) } { text x="6" y=(baseline) { (names[row]) } }
                        (bar(one, placed.is_some(), &axis, y(row)))
                        text.bad[placed.is_none()] x=(Px(right)) y=(baseline) { (states[row]) }
                    }
                }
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
        html! { a href={ "#op-" (index) } { "operation " (index) } " (" (describe_operation(operation)) ")" }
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

/// Names an operation, with its process if there is room.
fn name(facts: &Facts, operation: &Operation) -> String {
    let what = format!(
        "{}: {}",
        operation.invoked.index,
        describe_operation(operation)
    );
    match format!("{what}, {}", facts.who(operation)) {
        whole if whole.chars().count() <= NAME_CHARACTERS_MAX => whole,
        _ => abridged(&what, NAME_CHARACTERS_MAX),
    }
}

fn bar(one: &CoreOperation, is_placed: bool, axis: &TimeAxis, y: f64) -> Markup {
    let begin = axis.x(one.operation.invoked.time_ns);
    let ended = one.operation.ended.filter(|_| one.is_bounded());
    let end = ended.map_or(axis.plot.end, |it| axis.x(it.time_ns).max(begin + 3.0));
    let class = if is_placed {
        core_class(one, false)
    } else {
        "bar culprit"
    };
    html! { rect class=(class) x=(Px(begin)) y=(Px(y - 6.0)) width=(Px(end - begin)) height="12" {} }
}
