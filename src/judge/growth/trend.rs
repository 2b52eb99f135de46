//! Decides whether a series keeps growing, and which activity it follows.
//!
//! It goes by the series' floor, which is its lowest value in each eighth of the time. Spikes and the
//! teeth of a sawtooth leave the floor alone, and a cache that is full stops raising it.

use crate::notes::usage::Point;

/// The first of them is the warm-up.
const WINDOWS: usize = 8;
/// With fewer points in a window, the floor is a matter of chance.
pub(super) const POINTS_MIN: usize = 4 * WINDOWS;
/// An effect may show one point after its cause, so changes are compared over two.
const LAG: usize = 2;

/// How far a floor has risen, from the second window to the last.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Rise {
    pub from: i64,
    pub to: i64,
}

impl Rise {
    pub(super) fn size(self) -> i64 {
        self.to.saturating_sub(self.from)
    }
}

/// A series in which each gap has the value before it.
pub(super) struct Trend(Vec<[i64; 2]>);

impl Trend {
    /// Returns `None` if a window has no value of its own.
    pub(super) fn of(points: &[Point]) -> Option<Self> {
        let is_seen = |window: &[Point]| window.iter().any(Option::is_some);
        if !windows(points).into_iter().all(is_seen) {
            return None;
        }
        let mut last = *points.iter().flatten().next()?;
        let filled = points.iter().map(|point| {
            last = point.unwrap_or(last);
            last
        });
        Some(Trend(filled.collect()))
    }

    /// Adds up series of the same length. What only a leader leaks is steady in the sum.
    pub(super) fn sum<'a>(all: impl Iterator<Item = &'a Trend>) -> Option<Trend> {
        let add = |(one, other): (&[i64; 2], [i64; 2])| {
            [0, 1].map(|at| one[at].saturating_add(other[at]))
        };
        let sum = all.map(|it| it.0.clone());
        let sum = sum.reduce(|sum, one| sum.iter().zip(one).map(add).collect());
        sum.map(Trend)
    }

    fn floors(&self) -> [i64; WINDOWS] {
        windows(&self.0).map(|window| window.iter().map(|it| it[0]).min().unwrap_or(0))
    }

    pub(super) fn rise(&self) -> Rise {
        let [_, from, .., to] = self.floors();
        Rise { from, to }
    }

    /// Returns whether the floor rises by at least `least`, all along and to the end.
    pub(super) fn keeps_growing(&self, least: i64) -> bool {
        let [_, first, _, second, _, third, _, last] = self.floors();
        let rise = self.rise().size();
        let has_share =
            |from: i64, to: i64, share: i64| to.saturating_sub(from) >= (rise / share).max(1);
        let [.., end] = windows(&self.0);
        // An even rise has a third of it in each part.
        rise >= least.max(self.tooth() / 2)
            && self.setback() <= rise / 5
            && has_share(first, second, 12)
            && has_share(second, third, 6)
            && has_share(third, last, 6)
            && end.iter().any(|it| it[1] > last)
    }

    /// Returns how far the floor has ever sunk again. Long teeth of uneven size do that.
    fn setback(&self) -> i64 {
        let [_, floors @ ..] = self.floors();
        let below = |highest: &mut i64, floor: i64| {
            *highest = floor.max(*highest);
            Some(highest.saturating_sub(floor))
        };
        floors.into_iter().scan(i64::MIN, below).max().unwrap_or(0)
    }

    /// Returns the largest fall in a typical window. Samples can miss a tooth's foot by some of that.
    fn tooth(&self) -> i64 {
        let mut falls = windows(&self.0).map(|window| {
            let falls = window
                .array_windows()
                .map(|[one, next]| one[1].saturating_sub(next[0]));
            falls.max().unwrap_or(0)
        });
        falls.sort_unstable();
        falls[WINDOWS / 2]
    }

    /// Returns the share of the lasting increases, from 0 to 1, that a rising count does not explain.
    pub(super) fn misfit(&self, counts: &[u64]) -> f64 {
        // An increase has lasted if no later value lies below it.
        let mut lasting = Vec::from_iter(self.0.iter().map(|it| it[0] as f64));
        for at in (1..lasting.len()).rev() {
            lasting[at - 1] = lasting[at - 1].min(lasting[at]);
        }
        let [mut both, mut own, mut counted] = [0.0; 3];
        let steps = lasting.windows(LAG + 1).zip(counts.windows(LAG + 1));
        // Nothing shows whether the last increases last.
        let judged = lasting.len() / WINDOWS..lasting.len() - lasting.len() / WINDOWS;
        for (values, counts) in steps.take(judged.end).skip(judged.start) {
            let (value, count) = (
                values[LAG] - values[0],
                counts[LAG].saturating_sub(counts[0]) as f64,
            );
            both += value * count;
            own += value * value;
            counted += count * count;
        }
        1.0 - both * both / (own * counted).max(f64::MIN_POSITIVE)
    }
}

fn windows<T>(points: &[T]) -> [&[T]; WINDOWS] {
    let edge = |at: usize| points.len() * at / WINDOWS;
    std::array::from_fn(|at| &points[edge(at)..edge(at + 1)])
}
