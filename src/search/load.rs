//! The machine's load. A run under load is another experiment: its timeouts fire earlier.

use basics::{Error, Result};

use crate::plan::format::Plan;

/// A cluster and its clients at full speed keep about this many processors busy.
const PROCESSORS_PER_RUN: u64 = 4;

/// Returns how many runs of these plans go side by side.
pub(crate) fn jobs<'a>(
    asked: Option<u64>,
    plans: impl IntoIterator<Item = &'a Plan>,
) -> Result<u64> {
    let are_here = plans.into_iter().all(|plan| plan.system.is_here());
    match (asked, are_here) {
        (Some(2..), false) => Err(Error::usage(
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
    #[cfg(target_os = "linux")]
    pub fn now() -> Option<Self> {
        use procfs::CurrentSI;
        let time = procfs::KernelStats::current().ok()?.total;
        let idle = time.idle + time.iowait.unwrap_or(0);
        let others: u64 = [time.irq, time.softirq, time.steal].iter().flatten().sum();
        Some(Ticks {
            idle,
            all: idle + time.user + time.nice + time.system + others,
        })
    }

    #[cfg(not(target_os = "linux"))]
    pub fn now() -> Option<Self> {
        None
    }

    /// Returns how busy the processors have been since.
    pub fn busy_percent(self) -> Option<u64> {
        let now = Ticks::now()?;
        let idle = (100 * now.idle.saturating_sub(self.idle))
            .checked_div(now.all.saturating_sub(self.all))?;
        Some(100_u64.saturating_sub(idle))
    }
}
