//! What only a deterministic run can show: a stack, the curve of `rewind`, and the messages between nodes.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use exact::Record;
use exact::record::Message;
use maud::{Markup, html};

use super::facts::Facts;
use super::frame::{RIGHT, Strips, WIDTH, axis_height, time_axis};
use super::scale::{Px, TimeAxis};
use crate::report::clock::in_ms;
use crate::store::Stack;
use crate::store::rewind::Rewind;
use crate::units::{NS_PER_MS, amount};

/// The width of the names on the left.
const NAMES: f64 = 130.0;
const CURVE_HEIGHT: f64 = 130.0;
const LANE_HEIGHT: f64 = 54.0;

/// Messages are shown from this long before the violation's operations to this long after them.
const MARGIN_NS: u64 = 200 * NS_PER_MS;
/// Of more messages than this, the latest are shown.
const MESSAGES_MAX: usize = 1_500;

/// The stack that `explain` has taken, if it has.
pub(super) fn stack(folder: &Path) -> Option<Markup> {
    let stack = Stack::read(folder)?;
    Some(html! {
        section #stack .wide {
            h2 { "Where the failure showed in the code" }
            p { "The stack " (stack.moment) "." }
            pre.text { (stack.frames.join("\n")) }
        }
    })
}

/// How often the failure follows from each moment, if `rewind` has run.
pub(super) fn rewind(facts: &Facts, folder: &Path) -> Option<Markup> {
    let found = Rewind::read(folder)?;
    let end_ns = found.moments.keys().max()?.saturating_mul(NS_PER_MS);
    let axis = TimeAxis::linear(0..end_ns.saturating_add(end_ns / 20), NAMES..WIDTH - RIGHT);
    let strips = Strips::per_kind(facts, &axis);
    let plot = 14.0..14.0 + CURVE_HEIGHT;
    let x = |at_ms: u64| axis.x(at_ms.saturating_mul(NS_PER_MS));
    let y = |share: f64| plot.end - share * CURVE_HEIGHT;
    let points = found.moments.iter().map(|(at_ms, it)| {
        (
            x(*at_ms),
            y(it.failed as f64 / it.runs.max(1) as f64),
            at_ms,
            it,
        )
    });
    let line = Vec::from_iter(
        points
            .clone()
            .map(|(x, y, ..)| format!("{},{}", Px(x), Px(y))),
    );
    let whole = plot.start..plot.end + 12.0 + strips.height();
    Some(html! {
        section #rewind .wide {
            h2 { "When the failure became certain" }
            p { (found.describe()) " Each point goes on from its moment with other seeds." }
            svg.picture viewBox={ "0 0 " (WIDTH) " " (Px(whole.end + axis_height(&axis))) } role="img"
                aria-label="the share of runs that fail, over time" {
                @if let Some((Some(from_ms), to_ms)) = found.turning() {
                    rect.culprit-lane x=(Px(x(from_ms))) y=(Px(whole.start))
                        width=(Px((x(to_ms) - x(from_ms)).max(3.0))) height=(Px(whole.end - whole.start)) {}
                }
                (time_axis(&axis, &whole))
                @for (share, name) in [(0.0, "none fails"), (0.5, "half"), (1.0, "all fail")] {
                    line.grid x1=(NAMES) x2=(WIDTH - RIGHT) y1=(Px(y(share))) y2=(Px(y(share))) {}
                    text.end.small x=(NAMES - 8.0) y=(Px(y(share) + 4.0)) { (name) }
                }
                polyline.arrow points=(line.join(" ")) {}
                @for (x, y, at_ms, it) in points {
                    circle.point cx=(Px(x)) cy=(Px(y)) r="4" {
                        title { "from " (at_ms) " ms: " (it.failed) " of " (it.runs) }
                    }
                }
                (strips.draw(plot.end + 12.0))
            }
        }
    })
}

/// The messages between nodes around this span.
pub(super) fn messages(facts: &Facts, folder: &Path, [from_ns, to_ns]: [u64; 2]) -> Option<Markup> {
    let hosts = Record::read(folder).ok()??.hosts;
    let around = from_ns.saturating_sub(MARGIN_NS)..to_ns.saturating_add(MARGIN_NS);
    let mut all = Message::read_all(folder).ok()?;
    let mut lanes = BTreeMap::from_iter(all.iter().flat_map(|it| [(it.from, 0), (it.to, 0)]));
    lanes
        .values_mut()
        .zip(0..)
        .for_each(|(lane, at)| *lane = at);
    all.retain(|it| around.contains(&it.sent_ns));
    // What follows the violation is given up first.
    let after = all.iter().filter(|it| it.sent_ns > to_ns).count();
    let end = all.len()
        - after
            .saturating_sub(MESSAGES_MAX / 10)
            .min(all.len().saturating_sub(MESSAGES_MAX));
    let shown = &all[end.saturating_sub(MESSAGES_MAX)..end];
    let span = shown.first()?.sent_ns..to_ns.max(shown.last()?.sent_ns).saturating_add(NS_PER_MS);
    let name = |port: u8| hosts.get(&port).map_or("?", String::as_str);
    Some(html! {
        section #messages .wide {
            h2 { "Messages between nodes" }
            p {
                (amount(shown.len() as u64, "message")) " from " (in_ms(span.start, 1)) " to " (in_ms(span.end, 1))
                " ms, around the violation. A message is one write or one datagram. A dashed one had not arrived by the end of the picture."
                @if shown.len() < all.len() {
                    " The other " (all.len() - shown.len()) " of that span are in " code { "deterministic/messages.bin" } "."
                }
            }
            (picture(facts, shown, span, &lanes, &name))
            div.scroll tabindex="0" {
                table {
                    tr { th.number { "sent, ms" } th { "from" } th { "to" } th.number { "bytes" } th.number { "arrived, ms" } }
                    @for it in shown {
                        tr {
                            td.number { (in_ms(it.sent_ns, 3)) } td { (name(it.from)) } td { (name(it.to)) }
                            td.number { (it.bytes) }
                            td.number { (it.arrived_ns.map_or("never".to_owned(), |it| in_ms(it, 3))) }
                        }
                    }
                }
            }
        }
    })
}

/// Draws a lane for each node, and a line for each message.
fn picture<'a>(
    facts: &Facts,
    messages: &[Message],
    span: Range<u64>,
    lanes: &BTreeMap<u8, u32>,
    name: &dyn Fn(u8) -> &'a str,
) -> Markup {
    let axis = TimeAxis::linear(span, NAMES..WIDTH - RIGHT);
    let strips = Strips::per_kind(facts, &axis);
    let top = 6.0 + strips.height();
    let plot = top..top + lanes.len() as f64 * LANE_HEIGHT;
    let y = |port: u8| top + (f64::from(lanes[&port]) + 0.5) * LANE_HEIGHT;
    html! {
        svg.picture viewBox={ "0 0 " (WIDTH) " " (Px(plot.end + axis_height(&axis))) } role="img"
            aria-label="the messages between the nodes, over time" {
            (time_axis(&axis, &plot))
            (strips.draw(6.0))
            @for port in lanes.keys().copied() {
                line.axis x1=(NAMES) x2=(WIDTH - RIGHT) y1=(Px(y(port))) y2=(Px(y(port))) {}
                text.end x=(NAMES - 8.0) y=(Px(y(port) + 4.0)) { (name(port)) }
            }
            @for it in messages {
                @let (x, from, to) = (axis.x(it.sent_ns), y(it.from), y(it.to));
                @let arrival = it.arrived_ns.and_then(|it| axis.point(it));
                @let [x2, y2] = arrival.map_or([x + 3.0, from + (to - from).signum() * LANE_HEIGHT * 0.4], |x| [x, to]);
                line.message.held[arrival.is_none()] x1=(Px(x)) y1=(Px(from)) x2=(Px(x2)) y2=(Px(y2)) {}
            }
        }
    }
}
