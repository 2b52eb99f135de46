//! Plots the number of distinct cluster states over a campaign's time.

use maud::{Markup, html};

use super::took;
use crate::search::campaign::cluster_states::{ClusterStates, Growth};

/// The area of the curves. Their labels lie around it.
const WIDTH: usize = 480;
const HEIGHT: usize = 140;
const VIEW_BOX: &str = "-60 -16 580 184";
/// How many moments a curve is drawn through.
const SAMPLES: usize = 120;

pub(super) fn figure(states: &ClusterStates) -> Option<Markup> {
    let (line, all, new) = (states.line()?, states.all(), states.unprecedented());
    let total = all.at(u64::MAX);
    let time_ms =
        |part: usize, whole: usize| states.until_ms().saturating_mul(part as u64) / whole as u64;
    let y = |count: usize| HEIGHT - HEIGHT * count / total;
    let points = |growth: &Growth| {
        let point = |sample| {
            format!(
                "{},{} ",
                WIDTH * sample / SAMPLES,
                y(growth.at(time_ms(sample, SAMPLES)))
            )
        };
        String::from_iter((0..=SAMPLES).map(point))
    };
    Some(html! {
        figure.growth {
            svg viewBox=(VIEW_BOX) role="img" aria-label="Distinct cluster states over time" {
                @for count in [0, total / 2, total] {
                    line.grid x1="0" x2=(WIDTH) y1=(y(count)) y2=(y(count)) {}
                    text.time.end x="-8" y=(y(count) + 4) { (count) }
                }
                @for quarter in 0..=4 {
                    @let x = WIDTH * quarter / 4;
                    line.grid x1=(x) x2=(x) y1="0" y2=(HEIGHT) {}
                    text.time.middle x=(x) y=(HEIGHT + 18) { (took(time_ms(quarter, 4))) }
                }
                polyline points=(points(&all)) {}
                @if let Some(new) = &new { polyline.unprecedented points=(points(new)) {} }
            }
            figcaption.muted {
                (line) @if new.is_some() { " (dashed)" }
                ". While the curve rises, more time tests more."
            }
        }
    })
}
