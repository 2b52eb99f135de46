//! Decides whether times have changed between two campaigns.
//!
//! The waits of one run share its load and its moment on the machine, so they are no independent samples.
//! Each run counts once, with the logarithm of its median, in a t-test whose blocks are the runs' settings.
//! A few runs say little about how runs scatter, so the test is moderated (Smyth, 2004): it starts from the
//! belief that they scatter as much as the waits within one.

use serde::Serialize;

use crate::judge::timings::WaitFor;

/// The standard score that chance exceeds once in 1,000 comparisons.
const SIGNIFICANT: f64 = 3.09;
/// That belief is worth so many runs. It is at least this standard deviation of the logarithms.
const BELIEF: (f64, f64) = (8.0, 0.3);
/// One run may have been unlucky in any way.
const RUNS_MIN: usize = 2;
/// The samples are too few if a change by this factor would not be significant.
const OBVIOUS_FACTOR: f64 = 3.0;
/// A large change has at least this factor, and these milliseconds.
const LARGE_WAIT: (f64, f64) = (1.5, 50.0);
/// Latencies follow the speed of the machine more closely.
const LARGE_LATENCY: (f64, f64) = (2.0, 5.0);

/// The result of a comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Trend {
    Slower,
    Faster,
    /// No change is both significant and large.
    Alike,
    /// Even a threefold change would not have been significant.
    TooFew,
}

/// How one kind of wait has changed.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct Shift {
    pub trend: Trend,
    /// How many runs of the earlier campaign and of this one had settings that the other had too.
    pub runs: [usize; 2],
    /// The typical median of a run in each, with equal weights of those settings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub medians_ms: Option<[f64; 2]>,
    /// The drawn options in which those runs may differ, since too few would be left otherwise.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unmatched: Vec<String>,
}

/// The earlier and the present runs with one setting, each with its microseconds.
pub(super) type Stratum<'a> = [Vec<&'a [u64]>; 2];

/// Returns how much a stratum tells: the inverse of the variance of its difference.
pub(super) fn weight([before, now]: &Stratum<'_>) -> f64 {
    (before.len() * now.len()) as f64 / (before.len() + now.len()).max(1) as f64
}

impl Shift {
    pub(super) fn of(wait: WaitFor, strata: Vec<Stratum<'_>>, unmatched: Vec<String>) -> Self {
        let (mut among_runs, mut within_runs) = (Scatter::default(), Scatter::default());
        let (mut runs, mut blocks) = ([0; 2], Vec::new());
        for nights in strata {
            let means = nights.each_ref().map(|night| {
                let medians = night.iter().map(|times_us| {
                    let mut all = Vec::from_iter(times_us.iter().map(|it| logarithm(*it)));
                    all.sort_by(f64::total_cmp);
                    within_runs.add(all.iter().map(|it| (1.0, *it)));
                    (
                        1.0,
                        f64::midpoint(all[(all.len() - 1) / 2], all[all.len() / 2]),
                    )
                });
                among_runs.add(Vec::from_iter(medians).into_iter())
            });
            if let [Some(before), Some(now)] = means {
                blocks.push((weight(&nights), [before, now]));
                runs = [0, 1].map(|night| runs[night] + nights[night].len());
            }
        }
        let change = among_runs.add(blocks.iter().map(|(weight, it)| (*weight, it[1] - it[0])));
        let medians_ms = change
            .map(|_| [0, 1].map(|night| mean(blocks.iter().map(|it| (it.0, it.1[night]))).exp()));
        let believed = (within_runs.squares / within_runs.freedom.max(1.0)).max(BELIEF.1.powi(2));
        let freedom = among_runs.freedom + BELIEF.0;
        let variance = (among_runs.squares + BELIEF.0 * believed) / freedom;
        let weight: f64 = blocks.iter().map(|it| it.0).sum();
        let needed = significant_t(freedom) * (variance / weight).sqrt();
        let (factor, least_ms) = if wait.is_latency() {
            LARGE_LATENCY
        } else {
            LARGE_WAIT
        };
        let is_large = |less: f64, more: f64| more >= factor * less && more - less >= least_ms;
        let trend = match change.zip(medians_ms) {
            _ if runs[0].min(runs[1]) < RUNS_MIN => Trend::TooFew,
            Some((it, [before, now])) if it > needed && is_large(before, now) => Trend::Slower,
            Some((it, [before, now])) if -it > needed && is_large(now, before) => Trend::Faster,
            _ if needed < OBVIOUS_FACTOR.ln() => Trend::Alike,
            _ => Trend::TooFew,
        };
        Shift {
            trend,
            runs,
            medians_ms,
            unmatched,
        }
    }
}

fn logarithm(time_us: u64) -> f64 {
    (time_us.max(1) as f64 / 1e3).ln()
}

/// Returns the value of Student's t that matches [`SIGNIFICANT`], by the Cornish-Fisher expansion.
fn significant_t(freedom: f64) -> f64 {
    let z = SIGNIFICANT;
    let first = (z.powi(3) + z) / 4.0;
    let second = (5.0 * z.powi(5) + 16.0 * z.powi(3) + 3.0 * z) / 96.0;
    z + first / freedom + second / freedom.powi(2)
}

/// Takes values, each after its weight.
fn mean(values: impl Iterator<Item = (f64, f64)> + Clone) -> f64 {
    let weights: f64 = values.clone().map(|it| it.0).sum();
    values.map(|(weight, value)| weight * value).sum::<f64>() / weights
}

/// How far the values of several groups lie from the mean of their own group.
#[derive(Default)]
struct Scatter {
    squares: f64,
    /// The degrees of freedom.
    freedom: f64,
}

impl Scatter {
    /// Adds a group, and returns its mean unless it is empty.
    fn add(&mut self, values: impl Iterator<Item = (f64, f64)> + Clone) -> Option<f64> {
        self.freedom += values.clone().count().checked_sub(1)? as f64;
        let mean = mean(values.clone());
        self.squares += (values.map(|(weight, it)| weight * (it - mean).powi(2))).sum::<f64>();
        Some(mean)
    }
}
