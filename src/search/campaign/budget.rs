//! A campaign's time, and what its runs need of it besides their workload.

use std::collections::VecDeque;

use systems::definition::Ready;

use serde::{Deserialize, Serialize};

use super::{RUNS_UNLIMITED, Summary};
use crate::plan::format::Plan;

/// The time allowed for a cluster's start, until runs have shown it.
const START_MS: u64 = 5_000;
/// The least time allowed for healing, recovery, final reads and the check. A run that is stopped
/// amid its faults takes longer to end than the others did.
const END_MS: u64 = 5_000;
pub(super) const OVERHEAD_MS: u64 = START_MS + END_MS;
/// How many runs are remembered.
const RECENT: usize = 16;

/// How long the recent runs took to start and to end.
#[derive(Debug, Default)]
pub(super) struct Overheads(VecDeque<[u64; 2]>);

impl Overheads {
    pub(crate) fn learn(&mut self, start_ms: u64, end_ms: u64) {
        self.0.push_front([start_ms, end_ms]);
        self.0.truncate(RECENT);
    }

    /// Returns the least limit for further starts, if a recent one has outlasted the default. A limit
    /// grows only while a node computes, and a slow start may also wait for a while.
    pub(crate) fn grown_start_limit_ms(&self) -> Option<u64> {
        let longest_ms = self.0.iter().map(|[start_ms, _]| *start_ms).max()?;
        (longest_ms > Ready::LIMIT_MS).then_some(2 * longest_ms)
    }

    /// Returns the longest workload of a run that must be over in `left_ms`.
    pub(crate) fn playable_ms(&self, left_ms: u64) -> u64 {
        left_ms.saturating_sub(self.whole_ms(0))
    }

    /// Returns the time of a whole run with a workload of this length.
    pub(crate) fn whole_ms(&self, workload_ms: u64) -> u64 {
        self.usual_ms(0).unwrap_or(START_MS) + workload_ms + self.end_ms()
    }

    /// Returns the time that a run needs after its workload.
    pub(crate) fn end_ms(&self) -> u64 {
        self.usual_ms(1).unwrap_or(0).max(END_MS)
    }

    /// Returns the upper quartile, so that one slow run does not end the campaign early.
    fn usual_ms(&self, part: usize) -> Option<u64> {
        let mut times = Vec::from_iter(self.0.iter().map(|it| it[part]));
        times.sort_unstable();
        times.iter().rev().nth(times.len() / 4).copied()
    }
}

/// Returns whether a run that had to wait for room may still start. Scenarios can be stopped early.
pub(super) fn still_fits(plan: &Plan, playable_ms: u64) -> bool {
    plan.duration_ms <= playable_ms * if plan.scenes().is_empty() { 1 } else { 2 }
}

/// The time of a campaign.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Budget {
    /// Its `--time`.
    pub time_ms: u64,
    /// Whether the time ended before its `--runs` were made.
    pub is_out_of_time: bool,
}

impl Budget {
    /// Adds another shard's.
    pub(crate) fn join(self, other: Budget) -> Budget {
        Budget {
            time_ms: self.time_ms.max(other.time_ms),
            is_out_of_time: self.is_out_of_time || other.is_out_of_time,
        }
    }
}

impl Summary {
    /// Returns the options for a campaign that is at least twice as long, and at this pace tests `all`
    /// where this one tested `done`. It names only the limits that would be in the way.
    pub(crate) fn options_for(&self, (done, all): (usize, usize)) -> String {
        let (times, made) = (
            all.div_ceil(done.max(1)).max(2) as u64,
            self.runs.len() as u64,
        );
        let asked = self.all_parts().iter().filter_map(|it| it.runs_asked).max();
        let asked = asked.unwrap_or(self.runs_asked);
        let budget = self.budget.unwrap_or(Budget {
            time_ms: self.elapsed_ms,
            is_out_of_time: made < asked,
        });
        let [time_ms, runs] = match budget.is_out_of_time {
            true => [budget.time_ms, made * self.shard.map_or(1, |it| it.count)],
            // The first and the last seconds of a campaign hold no run.
            false => [self.elapsed_ms.saturating_add(OVERHEAD_MS), asked],
        }
        .map(|used| used.max(1).saturating_mul(times));
        let options = [
            (runs > asked && asked < RUNS_UNLIMITED).then(|| format!("--runs {runs}")),
            (time_ms > budget.time_ms).then(|| as_option(time_ms)),
        ];
        Vec::from_iter(options.into_iter().flatten()).join(" ")
    }
}

/// Writes a time as a value of `--time`, rounded up.
fn as_option(time_ms: u64) -> String {
    match time_ms {
        ..120_000 => format!("--time {}s", time_ms.div_ceil(10_000) * 10),
        _ => format!("--time {}m", time_ms.div_ceil(60_000)),
    }
}

pub(super) fn one_run_needs(time_ms: u64) -> String {
    format!(
        "a single one needs about {} (hint: or a shorter --run-time)",
        as_option(time_ms)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overheads_follow_the_runs_but_not_one_outlier() {
        let mut overheads = Overheads::default();
        let mut learn = |start_ms, end_ms| {
            overheads.learn(start_ms, end_ms);
            overheads.playable_ms(60_000)
        };
        assert_eq!(learn(300, 900), 54_700);
        assert_eq!(learn(300, 40_000), 19_700);
        learn(300, 900);
        assert_eq!(learn(300, 900), 54_700);
        assert_eq!([learn(9_000, 8_000), learn(9_000, 900)], [51_700, 43_000]);
        assert_eq!(Overheads::default().playable_ms(60_000), 50_000);
    }

    #[test]
    fn a_start_that_outlasted_the_default_limit_is_remembered() {
        let mut overheads = Overheads::default();
        for (start_ms, expected) in [(9_000, None), (40_000, Some(80_000)), (300, Some(80_000))] {
            overheads.learn(start_ms, 0);
            assert_eq!(overheads.grown_start_limit_ms(), expected);
        }
    }
}
