//! How long a start is waited for.

use std::ops::RangeInclusive;
use std::time::{Duration, Instant};

use procfs::{Current, LoadAverage};

/// Nodes that have not computed for this long wait for something, and more time would not help them.
const IDLE_LIMIT: Duration = Duration::from_secs(2);

/// A limit that grows while the nodes are at work, as JVMs are that share a processor.
pub(super) struct Patience {
    begun: Instant,
    /// When the wait ends, unless a node is seen at work before.
    pub deadline: Instant,
    latest: Instant,
}

impl Patience {
    pub(crate) fn new(begun: Instant, limits_ms: &RangeInclusive<u64>) -> Self {
        Patience {
            begun,
            deadline: begun + Duration::from_millis(*limits_ms.start()),
            latest: begun + Duration::from_millis(*limits_ms.end()),
        }
    }

    /// Returns whether the wait is over. `is_busy` is asked only when the deadline is near.
    pub(crate) fn is_over(&mut self, now: Instant, is_busy: impl FnOnce() -> bool) -> bool {
        let extended = self.latest.min(now + IDLE_LIMIT);
        if extended > self.deadline && is_busy() {
            self.deadline = extended;
        }
        now >= self.deadline
    }

    /// Returns the limit as it has grown so far.
    pub(crate) fn limit_ms(&self) -> u64 {
        u64::try_from((self.deadline - self.begun).as_millis()).unwrap_or(u64::MAX)
    }
}

/// Says what to look at after a start that took too long.
pub(super) fn hint() -> String {
    let processors = std::thread::available_parallelism().map_or(1, usize::from);
    let load = LoadAverage::current().map(|load| {
        format!(
            "; the load average is {:.1}, and the run has {processors} of the CPUs",
            load.one
        )
    });
    format!(
        " (hint: `ready.limit_ms` sets the limit{})",
        load.unwrap_or_default()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_grows_only_while_a_node_works_and_only_to_its_maximum() {
        for (limits_ms, busy_until_ms, expected_ms) in [
            (15_000..=120_000, 1_000, 15_000),
            (15_000..=120_000, 40_000, 42_000),
            (15_000..=120_000, u64::MAX, 120_000),
            (15_000..=15_000, u64::MAX, 15_000),
        ] {
            let begun = Instant::now();
            let mut patience = Patience::new(begun, &limits_ms);
            let over_ms = (0..).step_by(100).find(|&at_ms| {
                patience.is_over(begun + Duration::from_millis(at_ms), || {
                    at_ms <= busy_until_ms
                })
            });
            assert_eq!(
                (over_ms, patience.limit_ms()),
                (Some(expected_ms), expected_ms)
            );
        }
    }
}
