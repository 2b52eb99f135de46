//! The note on what the nodes used: memory, descriptors, threads, data, and the numbers that they report.

use serde::{Deserialize, Serialize};

use super::Note;

/// The samples of each node, taken while faults came and went. A long run joins neighbouring samples,
/// so there are at most 256 points.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Usage {
    /// Whether the run was of the scenario `growth`.
    pub is_quiet: bool,
    /// The time of each point.
    pub times_ms: Vec<u64>,
    /// How many operations had succeeded by then.
    pub operations: Vec<u64>,
    /// How many TCP connections the nodes had opened or accepted by then, or 0 if that was not counted.
    pub connections: Vec<u64>,
    /// One for each node and measure.
    pub series: Vec<Series>,
    /// The processor time that sampling took, in microseconds.
    pub cost_us: u64,
}

/// One measure of one node.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Series {
    /// The node.
    pub node: String,
    /// `memory`, `descriptors`, `threads`, `data`, or a name from the definition. In a system with
    /// groups, the group and a slash come first.
    pub measure: String,
    /// The most that the definition allows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bound: Option<u64>,
    /// The lowest and the highest value of each point, or `null` if there was none.
    #[serde(default)]
    pub points: Vec<Point>,
    /// Why a sample failed, if none succeeded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
    /// Whether no run of this kind could sample it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_out_of_reach: bool,
}

pub(crate) type Point = Option<[i64; 2]>;

/// So many points fill a plot, and leave ten for each round of the scenario `growth`.
const POINTS_MAX: usize = 256;

impl Note for Usage {
    const NAME: &str = "usage";
}

/// One look at all nodes.
pub(crate) struct Sample {
    pub time_ms: u64,
    pub operations: u64,
    pub connections: u64,
    /// In the order of the series.
    pub values: Vec<Option<i64>>,
}

impl Usage {
    /// Adds a sample, after `earlier` others.
    pub(crate) fn add(&mut self, earlier: usize, sample: Sample) {
        let per_point = (earlier + 1).div_ceil(POINTS_MAX).next_power_of_two();
        let at = earlier / per_point;
        let counters = [
            (&mut self.times_ms, sample.time_ms),
            (&mut self.operations, sample.operations),
            (&mut self.connections, sample.connections),
        ];
        for (counts, count) in counters {
            put(counts, at, count, |_, later| later);
        }
        for (series, value) in self.series.iter_mut().zip(sample.values) {
            put(&mut series.points, at, value.map(|it| [it, it]), joined);
        }
    }
}

/// Joins an item into the point `at`. If that lies before the last one, the points have become twice as wide.
fn put<T: Copy>(points: &mut Vec<T>, at: usize, item: T, join: fn(T, T) -> T) {
    if at + 1 < points.len() {
        let pairs = points.as_chunks().0.iter();
        *points = pairs.map(|&[one, next]| join(one, next)).collect();
    }
    match points.get_mut(at) {
        Some(point) => *point = join(*point, item),
        None => points.push(item),
    }
}

fn joined(one: Point, other: Point) -> Point {
    let both = one.into_iter().chain(other);
    both.reduce(|one, other| [one[0].min(other[0]), one[1].max(other[1])])
}

impl Series {
    /// Returns the highest value.
    pub(crate) fn peak(&self) -> Option<i64> {
        self.points.iter().flatten().map(|it| it[1]).max()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_number_of_samples_fits_and_each_point_has_the_extremes_of_its_own() {
        let mut usage = Usage::default();
        usage.series.push(Series::default());
        let value = |at: u64| (!at.is_multiple_of(7)).then_some((at * 7_919 % 1_009) as i64);
        for at in 0..5_000 {
            let sample = Sample {
                time_ms: at,
                operations: 0,
                connections: 0,
                values: vec![value(at)],
            };
            usage.add(at as usize, sample);
            let count = usage.times_ms.len();
            assert!(count <= POINTS_MAX && count > (at as usize).min(POINTS_MAX / 2));
        }
        let mut from = 0;
        for (to, point) in usage.times_ms.iter().zip(&usage.series[0].points) {
            let own = || (from..=*to).filter_map(value);
            assert_eq!(*point, own().min().zip(own().max()).map(Into::into));
            from = to + 1;
        }
        assert_eq!(from, 5_000);
    }
}
