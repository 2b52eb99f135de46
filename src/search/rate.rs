//! Statistics for failures that show with a probability.

use std::fmt;

use serde::{Deserialize, Serialize};

/// How often a plan failed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Rate {
    /// The runs that failed.
    pub failed: u64,
    /// All runs.
    pub runs: u64,
}

/// The sequential test tells a wanted rate from one that is this many times lower.
const CONTRAST: f64 = 4.0;
/// Its chance to accept the lower rate.
const ALPHA: f64 = 0.1;
/// Its chance to reject the wanted rate.
const BETA: f64 = 0.2;

impl Rate {
    /// Counts one run.
    pub(crate) fn add(&mut self, has_failed: bool) {
        self.failed += u64::from(has_failed);
        self.runs += 1;
    }

    /// Returns Wilson's 95 % score interval.
    pub(crate) fn interval(self) -> (f64, f64) {
        const Z: f64 = 1.959_964;
        let (failed, runs) = (self.failed as f64, self.runs as f64);
        let middle = (failed + Z * Z / 2.0) / (runs + Z * Z);
        let half =
            Z * (failed * (runs - failed) / runs.max(1.0) + Z * Z / 4.0).sqrt() / (runs + Z * Z);
        ((middle - half).max(0.0), (middle + half).min(1.0))
    }

    /// Decides by Wald's sequential probability ratio test whether the true rate reaches `wanted`.
    /// Returns `None` if that takes more runs.
    pub(crate) fn reaches(self, wanted: f64) -> Option<bool> {
        let per_pass = ((1.0 - wanted) / (1.0 - wanted / CONTRAST)).ln();
        let evidence =
            self.failed as f64 * CONTRAST.ln() + (self.runs - self.failed) as f64 * per_pass;
        if evidence >= ((1.0 - BETA) / ALPHA).ln() {
            Some(true)
        } else {
            (evidence <= (BETA / (1.0 - ALPHA)).ln()).then_some(false)
        }
    }

    /// Returns how many passing runs in a row have a chance below 1 % at the low end of the interval.
    pub(crate) fn runs_to_rule_out(self) -> u64 {
        (0.01_f64.ln() / (1.0 - self.interval().0.max(1e-4)).ln()).ceil() as u64
    }

    /// Returns the chance that so many runs would show a failure at the low end of the interval.
    pub(crate) fn confidence_after(self, passes: u64) -> f64 {
        1.0 - (1.0 - self.interval().0).powf(passes as f64)
    }

    /// Returns the chance that a plan which fails as often would have `other`'s failures or fewer.
    /// This is Fisher's exact test, one-sided.
    pub(crate) fn chance_of(self, other: Rate) -> f64 {
        let ln_ways = |all: u64, chosen: u64| -> f64 {
            (0..chosen)
                .map(|taken| (all.saturating_sub(taken) as f64 / (taken + 1) as f64).ln())
                .sum()
        };
        let failed = self.failed + other.failed;
        let chance = |own| {
            (ln_ways(other.runs, own) + ln_ways(self.runs, failed - own)
                - ln_ways(self.runs + other.runs, failed))
            .exp()
        };
        (0..=other.failed).map(chance).sum()
    }

    /// Formats as `13 of 20 (65 %, 95 % interval 43 to 82 %)`.
    pub(crate) fn with_interval(self) -> String {
        let (low, high) = self.interval();
        let percent = 100.0 * self.failed as f64 / self.runs.max(1) as f64;
        format!(
            "{self} ({percent:.0} %, 95 % interval {:.0} to {:.0} %)",
            100.0 * low,
            100.0 * high
        )
    }
}

impl fmt::Display for Rate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of {}", self.failed, self.runs)
    }
}

#[cfg(test)]
mod tests {
    use seeds::{Purpose, Stream};

    use super::*;

    #[test]
    fn intervals_are_wilsons() {
        for (failed, runs, end) in [
            (13, 20, "43 to 82 %)"),
            (0, 20, "0 to 16 %)"),
            (20, 20, "84 to 100 %)"),
            (0, 0, "0 to 100 %)"),
        ] {
            let text = Rate { failed, runs }.with_interval();
            assert!(text.ends_with(end), "{text}");
        }
    }

    #[test]
    fn the_exact_test_counts_the_ways_to_deal_out_the_failures() {
        for (one, other, ways, of) in [
            ((3, 3), (0, 3), 1, 20),
            ((3, 4), (1, 4), 17, 70),
            ((0, 2), (2, 2), 1, 1),
            ((5, 5), (0, 0), 1, 1),
        ] {
            let [one, other] = [one, other].map(|(failed, runs)| Rate { failed, runs });
            assert!(
                (one.chance_of(other) - f64::from(ways) / f64::from(of)).abs() < 1e-9,
                "{one}, {other}"
            );
        }
    }

    #[test]
    fn the_sequential_test_keeps_its_error_rates() {
        let mut stream = Stream::new(1, Purpose::Campaign, 0);
        for permille in [700, 300, 100] {
            let mut accepted = |true_permille| {
                let mut decide = || {
                    let mut rate = Rate::default();
                    loop {
                        rate.add(stream.below(1_000) < true_permille);
                        if let Some(answer) = rate.reaches(permille as f64 / 1e3) {
                            return answer;
                        }
                    }
                };
                (0..10_000).filter(|_| decide()).count() as f64 / 1e4
            };
            assert!(
                accepted(permille) > 1.0 - BETA - 0.01 && accepted(permille / 4) < ALPHA + 0.01,
                "{permille}"
            );
        }
    }
}
