//! The machine's load. A run under load is another experiment: its timeouts fire earlier.

use crate::plan::{Plan, PlanError};

/// A cluster and its clients at full speed keep about this many processors busy.
const PROCESSORS_PER_RUN: u64 = 4;

/// Returns how many runs of these plans go side by side.
pub(crate) fn jobs<'a>(
    asked: Option<u64>,
    plans: impl IntoIterator<Item = &'a Plan>,
) -> Result<u64, PlanError> {
    let are_here = plans.into_iter().all(|plan| plan.system.is_here());
    match (asked, are_here) {
        (Some(2..), false) => Err(PlanError::new(
            "--jobs: hosts and containers take one run at a time",
        )),
        (_, false) => Ok(1),
        (Some(jobs), true) => Ok(jobs),
        (None, true) => Ok(
            (std::thread::available_parallelism().map_or(1, |it| it.get() as u64)
                / PROCESSORS_PER_RUN)
                .max(1),
        ),
    }
}

/// The time that all processors have spent since boot.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Ticks {
    idle: u64,
    all: u64,
}

impl Ticks {
    pub fn now() -> Option<Self> {
        let stat = std::fs::read_to_string("/proc/stat").ok()?;
        // user, nice, system, idle, iowait, irq, softirq, steal: see proc_stat(5).
        let ticks: Vec<u64> = stat
            .split_whitespace()
            .skip(1)
            .take(8)
            .map_while(|it| it.parse().ok())
            .collect();
        Some(Ticks {
            idle: ticks.get(3..5)?.iter().sum(),
            all: ticks.iter().sum(),
        })
    }

    /// Returns how busy the processors have been since.
    pub fn busy_percent(self) -> Option<u64> {
        let now = Ticks::now()?;
        let idle = (100 * now.idle.saturating_sub(self.idle))
            .checked_div(now.all.saturating_sub(self.all))?;
        Some(100_u64.saturating_sub(idle))
    }
}
