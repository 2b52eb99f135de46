//! The counterexample as a picture: a lane for each of its operations.

use std::ops::Range;

use checkers::results::Counterexample;
use checkers::{CoreOperation, abridged, brief};
use histories::Outcome;
use maud::{Markup, html};

use super::facts::{Facts, describe};
use super::frame::{RIGHT, Strips, WIDTH, axis_height, swatch, time_axis};
use super::scale::{CHARACTER_PX, Px, TimeAxis};
use crate::judge::words::{describe_in, describe_operation};
use crate::report::clock::Clock;
use crate::report::proof::{charge, is_suspect};

/// The maximum number of operations drawn. The table lists all of them.
const CORE_LANES_MAX: usize = 40;
/// Guide lines are drawn only for up to this many operations.
const GUIDED_MAX: usize = 14;
/// The limit for a label on the left, and the width of a digit in it, which is bold.
const LABEL_CHARACTERS_MAX: usize = 75;
const DIGIT_PX: f64 = 9.1;
const CORE_LANE: f64 = 44.0;

/// The picture of a counterexample, without its explanation.
pub(super) fn counterexample(facts: &Facts, found: &Counterexample) -> Markup {
    let (core, skipped) = shown(found);
    if core.is_empty() {
        return html! { p.muted { "The counterexample has no operations to show." } };
    }
    let labels = Vec::from_iter(core.iter().map(|CoreOperation { operation, .. }| {
        let words = match found.key {
            Some(_) => describe_in(found, operation, describe_operation),
            None => describe_in(found, operation, |it| describe(it, brief)),
        };
        let who = format!(
            "operation {}, {}",
            operation.invoked.index,
            facts.who(operation)
        );
        [words, who].map(|it| abridged(&it, LABEL_CHARACTERS_MAX))
    }));
    let left = room(labels.iter().flatten(), DIGIT_PX);
    let axis = core_axis(core, left..WIDTH - RIGHT, facts.clock);
    let strips = Strips::per_fault(facts, &axis);
    let top = 6.0 + strips.height();
    let plot = top..top + core.len() as f64 * CORE_LANE;
    let height = plot.end + axis_height(&axis);
    let y = |i: usize| plot.start + i as f64 * CORE_LANE;
    html! {
        (core_legend(found))
        svg.picture viewBox={ "0 0 " (WIDTH) " " (Px(height)) } role="img"
            aria-label="the operations that contradict each other, over time" {
            @for i in (0..core.len()).filter(|i| is_suspect(found, skipped + i)) {
                rect.culprit-lane x="0" y=(Px(y(i))) width=(WIDTH)
                    height=(Px(CORE_LANE)) {}
            }
            (strips.shade(&plot))
            (time_axis(&axis, &plot))
            (strips.leader_lines(&plot))
            @if core.len() <= GUIDED_MAX { (guides(core, &axis, &plot)) }
            (strips.draw(4.0))
            @for (i, operation) in core.iter().enumerate() {
                g.lane {
                    title { (facts.details(&operation.operation)) }
                    text.strong x="6" y=(Px(y(i) + 18.0)) { (labels[i][0]) }
                    text.small.muted x="6" y=(Px(y(i) + 34.0)) { (labels[i][1]) }
                    (core_lane(found, operation, is_suspect(found, skipped + i), &axis, y(i)))
                }
            }
        }
        (core_caption(&strips, &axis))
        @if core.len() < found.core.len() {
            p.muted {
                (core.len()) " of the " (found.core.len()) " operations are drawn: those before "
                "the one that cannot be placed. The table has all of them."
            }
        }
    }
}

/// Returns the width of a column of labels.
pub(super) fn room<'a>(labels: impl Iterator<Item = &'a String>, digit_px: f64) -> f64 {
    labels.map(|it| it.chars().count()).fold(20, usize::max) as f64 * digit_px + 16.0
}

/// Returns the operations to draw and how many precede them. If there are too many, keeps
/// those leading up to the culprit.
fn shown(found: &Counterexample) -> (&[CoreOperation], usize) {
    let end = if found.core.len() <= CORE_LANES_MAX {
        found.core.len()
    } else {
        found
            .culprit
            .saturating_add(1)
            .clamp(CORE_LANES_MAX, found.core.len())
    };
    let begin = end.saturating_sub(CORE_LANES_MAX);
    (&found.core[begin..end], begin)
}

/// Builds the time axis from the invocations and the completions that constrain the order.
pub(super) fn core_axis(core: &[CoreOperation], plot: Range<f64>, clock: Clock) -> TimeAxis {
    let end_ns = |one: &CoreOperation| {
        one.operation
            .ended
            .filter(|_| one.is_bounded())
            .map(|ended| ended.time_ns)
    };
    let begins = core.iter().map(|one| one.operation.invoked.time_ns);
    let moments: Vec<u64> = begins.chain(core.iter().filter_map(end_ns)).collect();
    let bounded = core
        .iter()
        .filter_map(|one| Some(one.operation.invoked.time_ns..end_ns(one)?));
    let spans: Vec<Range<u64>> = bounded.collect();
    // Admission for the longest time printed beside a bar.
    let longest = moments
        .iter()
        .map(|ns| clock.at(*ns).len())
        .max()
        .unwrap_or(0);
    let margin = longest as f64 * CHARACTER_PX + 14.0;
    let mut axis = TimeAxis::broken(moments, &spans, plot, margin);
    axis.clock = clock;
    axis
}

/// Draws a guide line at each completion, for comparing lanes.
fn guides(core: &[CoreOperation], axis: &TimeAxis, y: &Range<f64>) -> Markup {
    let bounded = core.iter().filter(|one| one.is_bounded());
    let ends = bounded
        .filter_map(|one| one.operation.ended)
        .map(|ended| ended.time_ns);
    html! {
        @for x in ends.map(|ns| axis.x(ns)) {
            line.guide x1=(Px(x)) x2=(Px(x)) y1=(Px(y.start)) y2=(Px(y.end)) {}
        }
    }
}

fn core_lane(
    found: &Counterexample,
    one: &CoreOperation,
    culprit: bool,
    axis: &TimeAxis,
    top: f64,
) -> Markup {
    let operation = &one.operation;
    let ended = operation.ended.filter(|_| one.is_bounded());
    let begin = axis.x(operation.invoked.time_ns);
    let end = ended.map_or(axis.plot.end, |ended| {
        axis.x(ended.time_ns).max(begin + 3.0)
    });
    let note = match culprit {
        true => Some(format!("✗ {}", charge(&found.other_suspects))),
        false => note(one, axis.clock),
    };
    // The note goes where there is more room.
    let leftwards = begin > (axis.plot.start + axis.plot.end) / 2.0;
    let (note_x, anchor) = if leftwards { (end, "end") } else { (begin, "") };
    html! {
        line.separator x1="0" x2=(WIDTH) y1=(Px(top + CORE_LANE)) y2=(Px(top + CORE_LANE)) {}
        rect class=(core_class(one, culprit)) x=(Px(begin)) y=(Px(top + 8.0))
            width=(Px(end - begin)) height="14" {}
        @if ended.is_none() {
            path.open d={ "M" (Px(begin)) " " (Px(top + 8.0)) "H" (Px(end))
                "M" (Px(begin)) " " (Px(top + 22.0)) "H" (Px(end)) } {}
        }
        text.end.time x=(Px(begin - 5.0)) y=(Px(top + 19.0)) { (axis.clock.at(operation.invoked.time_ns)) }
        @if let Some(ended) = ended {
            text.time x=(Px(end + 5.0)) y=(Px(top + 19.0)) { (axis.clock.at(ended.time_ns)) }
        }
        @if let Some(note) = note {
            text.small.halo.(anchor).bad[culprit].muted[!culprit] x=(Px(note_x)) y=(Px(top + 36.0)) { (note) }
        }
    }
}

pub(super) fn core_class(one: &CoreOperation, culprit: bool) -> &'static str {
    match (one.is_bounded(), one.operation.outcome) {
        (true, _) if culprit => "bar culprit",
        (true, _) => "bar ok",
        (false, Outcome::Ok) => "bar fading-ok",
        (false, _) => "bar fading-info",
    }
}

/// Returns the annotation for an unbounded operation.
fn note(one: &CoreOperation, clock: Clock) -> Option<String> {
    let operation = &one.operation;
    if one.is_bounded() {
        return None;
    }
    Some(match (operation.outcome, operation.ended) {
        (Outcome::Ok, Some(ended)) => {
            let at = clock.moment(ended.time_ns);
            format!("completed at {at}: does not matter to the contradiction")
        }
        (Outcome::Fail, _) => "failed: must never take effect".to_owned(),
        _ => "outcome unknown: takes effect at any later time, or never".to_owned(),
    })
}

fn core_legend(found: &Counterexample) -> Markup {
    html! {
        p.legend {
            span.key { (swatch("bar ok")) "ok: took effect within the bar" }
            span.key { (swatch("bar fading-info")) "unknown: at any later time, or never" }
            span.key { (swatch("bar fading-ok")) "ok, but its end does not matter" }
            span.key { (swatch("bar culprit")) (charge(&found.other_suspects)) }
            span.key { (swatch("band")) "fault" }
        }
    }
}

fn core_caption(strips: &Strips<'_>, axis: &TimeAxis) -> Markup {
    html! {
        p.muted {
            (strips.caption()) " "
            @if strips.changes_leader() { "Dashed lines are changes of leader. " }
            "The order of all ends is exact; stretches too short to see are widened"
            @if axis.breaks().next().is_some() {
                ", and the grey ones, marked with a zigzag, are compressed"
            }
            "."
        }
    }
}
