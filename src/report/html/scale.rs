//! Maps times to picture coordinates and generates axis labels.

use std::fmt;
use std::ops::Range;

use crate::report::clock::Clock;

/// How wide a compressed stretch of time is drawn, in pixels.
const BREAK_PX: f64 = 66.0;
/// The maximum number of compressed intervals per axis.
const BREAKS_MAX: usize = 8;
/// The minimum distance between two timestamps if space allows, in pixels.
const DISTANCE_PX_MIN: f64 = 8.0;
/// The usual distance between two labels of a time axis, in pixels.
const TICK_PX: f64 = 100.0;
/// A conservative estimate of a label character's width, in pixels.
pub(super) const CHARACTER_PX: f64 = 6.8;

/// A coordinate of a picture, printed to a tenth of a pixel.
#[derive(Debug, Clone, Copy, PartialEq, PartialOrd)]
pub(super) struct Px(pub f64);

impl fmt::Display for Px {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Adding zero turns a negative zero into a plain one.
        write!(f, "{}", (self.0 * 10.0).round() / 10.0 + 0.0)
    }
}

/// Returns how many decimals of a millisecond show every multiple of the step.
fn decimals(step_ns: u64) -> u32 {
    6_u32.saturating_sub(step_ns.max(1).ilog10())
}

/// Formats a duration: `850 µs`, `12.5 ms`, `3.20 s`, `4.5 min`, `2.0 h`.
pub(super) fn duration(ns: u64) -> String {
    let n = ns as f64;
    match ns {
        0..1_000 => format!("{ns} ns"),
        1_000..1_000_000 => format!("{:.0} µs", n / 1e3),
        1_000_000..100_000_000 => format!("{:.1} ms", n / 1e6),
        100_000_000..1_000_000_000 => format!("{:.0} ms", n / 1e6),
        1_000_000_000..120_000_000_000 => format!("{:.2} s", n / 1e9),
        120_000_000_000..7_200_000_000_000 => format!("{:.1} min", n / 6e10),
        _ => format!("{:.1} h", n / 3.6e12),
    }
}

/// An axis label and its position.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Tick {
    pub at: f64,
    pub label: String,
}

/// A compressed stretch of a time axis.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Break {
    pub x: Range<f64>,
    pub skipped_ns: u64,
}

/// A monotonic time axis, either linear or with its empty intervals compressed.
#[derive(Debug, Clone)]
pub(super) struct TimeAxis {
    /// The whole width; moments beyond the axis are at its edges.
    pub plot: Range<f64>,
    pub clock: Clock,
    /// Timestamps and their x coordinates, both ascending. Never empty.
    knots: Vec<(u64, f64)>,
    /// Which knots begin a compressed stretch.
    broken: Vec<usize>,
}

impl TimeAxis {
    /// Creates a linear axis.
    pub(super) fn linear(time_ns: Range<u64>, plot: Range<f64>) -> Self {
        let end_ns = time_ns.end.max(time_ns.start.saturating_add(1));
        let knots = vec![(time_ns.start, plot.start), (end_ns, plot.end)];
        TimeAxis {
            plot,
            clock: Clock::Microseconds,
            knots,
            broken: Vec::new(),
        }
    }

    /// Creates an axis that covers `moments`, with a margin of `margin_px` on both sides.
    ///
    /// The largest gaps are compressed as long as that makes `spans` more legible. Each span scores
    /// its width up to a cap, and each break has a cost. Gaps too short to see are widened, so the
    /// order of the moments is always visible.
    pub(super) fn broken(
        mut moments: Vec<u64>,
        spans: &[Range<u64>],
        plot: Range<f64>,
        margin_px: f64,
    ) -> Self {
        moments.sort_unstable();
        moments.dedup();
        if moments.is_empty() {
            moments.push(0);
        }
        let inner = plot.start + margin_px..plot.end - margin_px;
        let distances: Vec<u64> = moments.windows(2).map(|pair| pair[1] - pair[0]).collect();
        let mut largest: Vec<usize> = (0..distances.len()).collect();
        largest.sort_by_key(|&i| std::cmp::Reverse(distances[i]));
        let most = BREAKS_MAX.min(distances.len().saturating_sub(1));
        let mut best: Option<(f64, TimeAxis)> = None;
        for breaks in 0..=most {
            let mut broken = largest[..breaks].to_vec();
            broken.sort_unstable();
            let knots = place(&moments, &distances, &broken, &inner);
            let axis = TimeAxis {
                plot: plot.clone(),
                clock: Clock::Microseconds,
                knots,
                broken,
            };
            let score = axis.legibility(spans);
            let next = largest
                .get(breaks)
                .map_or(0.0, |&i| axis.knots[i + 1].1 - axis.knots[i].1);
            if best.as_ref().is_none_or(|(least, _)| score > *least) {
                best = Some((score, axis));
            }
            if next < 2.0 * BREAK_PX {
                break;
            }
        }
        // The loop runs at least once; the fallback is the axis of a single moment.
        best.map_or_else(
            || TimeAxis::linear(moments[0]..moments[0], plot),
            |(_, axis)| axis,
        )
    }

    /// Scores the visibility of `spans`, minus a penalty per break.
    fn legibility(&self, spans: &[Range<u64>]) -> f64 {
        const COMFORTABLE_PX: f64 = 60.0;
        const BREAK_COST_PX: f64 = 25.0;
        let seen: f64 = spans
            .iter()
            .map(|span| (self.x(span.end) - self.x(span.start)).min(COMFORTABLE_PX))
            .sum();
        let spacing: f64 = self
            .knots
            .windows(2)
            .map(|knots| (knots[1].1 - knots[0].1).min(12.0))
            .sum();
        seen + spacing - BREAK_COST_PX * self.broken.len() as f64
    }

    pub(super) fn begin_ns(&self) -> u64 {
        self.knots.first().map_or(0, |knot| knot.0)
    }

    pub(super) fn end_ns(&self) -> u64 {
        self.knots.last().map_or(0, |knot| knot.0)
    }

    /// Returns the x coordinate of a time, clamped to the axis.
    pub(super) fn x(&self, time_ns: u64) -> f64 {
        let after = self.knots.partition_point(|knot| knot.0 <= time_ns);
        if after == 0 {
            return self.knots.first().map_or(self.plot.start, |knot| knot.1);
        }
        let (begin_ns, begin) = self.knots[after - 1];
        match self.knots.get(after) {
            None => begin,
            Some(&(end_ns, end)) => {
                let part = (time_ns - begin_ns) as f64 / (end_ns - begin_ns) as f64;
                begin + (end - begin) * part
            }
        }
    }

    /// Returns the x range of an interval, or `None` if it is outside the axis. An interval that is
    /// open-ended or exceeds the axis extends to the plot's edge.
    pub(super) fn span(&self, from_ns: u64, to_ns: Option<u64>) -> Option<Range<f64>> {
        if from_ns > self.end_ns() || to_ns.is_some_and(|to_ns| to_ns < self.begin_ns()) {
            return None;
        }
        let start = if from_ns < self.begin_ns() {
            self.plot.start
        } else {
            self.x(from_ns)
        };
        let end = match to_ns {
            Some(to_ns) if to_ns <= self.end_ns() => self.x(to_ns),
            _ => self.plot.end,
        };
        Some(start..end)
    }

    /// Returns the x coordinate of a time, if it is on the axis.
    pub(super) fn point(&self, time_ns: u64) -> Option<f64> {
        (self.begin_ns()..=self.end_ns())
            .contains(&time_ns)
            .then(|| self.x(time_ns))
    }

    pub(super) fn breaks(&self) -> impl Iterator<Item = Break> + '_ {
        self.broken.iter().map(|&i| {
            let ((begin_ns, begin), (end_ns, end)) = (self.knots[i], self.knots[i + 1]);
            Break {
                x: begin..end,
                skipped_ns: end_ns - begin_ns,
            }
        })
    }

    /// Returns non-overlapping labels at round times. A segment too short to have one is labelled
    /// at its start.
    pub(super) fn ticks(&self) -> Vec<Tick> {
        let mut ticks: Vec<Tick> = Vec::new();
        let mut free = f64::NEG_INFINITY;
        let mut push = |at: f64, label: String| {
            let half = label.chars().count() as f64 * CHARACTER_PX / 2.0;
            let fits = at - half >= free;
            if fits {
                free = at + half + 8.0;
                ticks.push(Tick { at, label });
            }
            fits
        };
        let mut begin = 0;
        let ends = self.broken.iter().copied().chain([self.knots.len() - 1]);
        for end in ends {
            let part = &self.knots[begin..=end];
            let decimals = decimals(step(part));
            let mut any = false;
            for time_ns in round_moments(part) {
                any |= push(self.x(time_ns), self.clock.rounded(time_ns, decimals));
            }
            if !any {
                push(part[0].1, self.clock.at(part[0].0));
            }
            begin = end + 1;
        }
        ticks
    }
}

/// Assigns an x coordinate to each timestamp.
fn place(
    moments: &[u64],
    distances: &[u64],
    broken: &[usize],
    inner: &Range<f64>,
) -> Vec<(u64, f64)> {
    let width = (inner.end - inner.start).max(1.0);
    let (count, breaks) = (distances.len(), broken.len());
    let least = DISTANCE_PX_MIN.min(0.3 * width / count.max(1) as f64);
    let to_scale = (width - breaks as f64 * BREAK_PX - (count - breaks) as f64 * least).max(0.0);
    let shown: u64 = (0..count)
        .filter(|i| broken.binary_search(i).is_err())
        .map(|i| distances[i])
        .sum();
    let mut x = if count == 0 {
        (inner.start + inner.end) / 2.0
    } else {
        inner.start
    };
    let mut knots = vec![(moments[0], x)];
    for (i, distance) in distances.iter().enumerate() {
        x += match broken.binary_search(&i) {
            Ok(_) => BREAK_PX,
            Err(_) => least + to_scale * (*distance as f64 / shown.max(1) as f64),
        };
        knots.push((moments[i + 1], x));
    }
    knots
}

/// Returns a round tick interval that leaves room for each label in a segment.
fn step(part: &[(u64, f64)]) -> u64 {
    let (Some(first), Some(last)) = (part.first(), part.last()) else {
        return 1;
    };
    let labels = ((last.1 - first.1) / TICK_PX).max(1.0);
    round_up((last.0 - first.0) as f64 / labels).max(1.0) as u64
}

/// Returns the round times in a segment, or none if the segment is a single point.
fn round_moments(part: &[(u64, f64)]) -> Vec<u64> {
    const TICKS_MAX: usize = 100;
    let [first, .., last] = part else {
        return Vec::new();
    };
    let step = step(part);
    let begin = first.0.div_ceil(step).checked_mul(step);
    std::iter::successors(begin, |time_ns| time_ns.checked_add(step))
        .take_while(|time_ns| *time_ns <= last.0)
        .take(TICKS_MAX)
        .collect()
}

/// The smallest of 1, 2 and 5 times a power of ten that is not less than `x`.
pub(super) fn round_up(x: f64) -> f64 {
    if !x.is_finite() || x <= 0.0 {
        return 1.0;
    }
    let power = 10_f64.powf(x.log10().floor());
    [1.0, 2.0, 5.0, 10.0]
        .into_iter()
        .map(|digit| digit * power)
        .find(|round| *round >= x * (1.0 - 1e-9))
        .unwrap_or(10.0 * power)
}

#[cfg(test)]
mod tests;
