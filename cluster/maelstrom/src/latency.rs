//! Message latency between servers.

use seeds::Stream;
use serde::{Deserialize, Serialize};

/// The latency between servers. Each message is delayed independently of earlier ones.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Latency {
    /// The mean latency in milliseconds.
    pub mean_ms: u64,
    /// The distribution around the mean.
    pub dist: LatencyDist,
}

/// A latency distribution.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum LatencyDist {
    /// Every latency equals the mean.
    #[default]
    Constant,
    /// Uniform between 0 and twice the mean.
    Uniform,
    /// Exponential: most latencies are short, and a few are long.
    Exponential,
}

impl Latency {
    /// Samples a latency in nanoseconds.
    pub(crate) fn draw_ns(self, stream: &mut Stream) -> u64 {
        let mean_ns = self.mean_ms.saturating_mul(1_000_000);
        match self.dist {
            LatencyDist::Constant => mean_ns,
            LatencyDist::Uniform => stream.below(mean_ns.saturating_mul(2).saturating_add(1)),
            LatencyDist::Exponential => stream.exponential(mean_ns),
        }
    }
}

#[cfg(test)]
mod tests {
    use seeds::Purpose;

    use super::*;

    #[test]
    fn latencies_have_the_expected_mean_and_range() {
        for (dist, least, most) in [
            (LatencyDist::Constant, 10_000_000, 10_000_000),
            (LatencyDist::Uniform, 0, 20_000_000),
            (LatencyDist::Exponential, 0, 640_000_000),
        ] {
            let latency = Latency { mean_ms: 10, dist };
            let mut stream = Stream::new(1, Purpose::Messages, 0);
            let drawn: Vec<u64> = (0..4_000).map(|_| latency.draw_ns(&mut stream)).collect();
            let mean = drawn.iter().sum::<u64>() / drawn.len() as u64;
            assert!((9_500_000..10_500_000).contains(&mean), "{dist:?}: {mean}");
            assert!(
                drawn.iter().all(|ns| (least..=most).contains(ns)),
                "{dist:?}"
            );
        }
        let none = Latency::default();
        assert_eq!(none.draw_ns(&mut Stream::new(1, Purpose::Messages, 0)), 0);
    }
}
