//! The machine's load. A run under load is another experiment: its timeouts fire earlier.

mod admission;
#[cfg_attr(not(target_os = "linux"), path = "load/elsewhere.rs")]
mod gauge;
mod slots;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::mpsc::Receiver;

use basics::{Error, Result};

use crate::plan::SandboxMode;
use crate::plan::format::Plan;
pub(crate) use admission::Demand;
use admission::{Admission, Reading, Usage};
pub(crate) use slots::Slots;

/// A cluster and its clients at full speed keep about this many processors busy.
const PROCESSORS_PER_RUN: u64 = 4;

/// Returns how many runs of these plans go side by side.
pub(crate) fn jobs<'a>(
    asked: Option<u64>,
    plans: impl IntoIterator<Item = &'a Plan>,
) -> Result<u64> {
    let plans = Vec::from_iter(plans);
    let are_here = plans.iter().all(|plan| plan.system.is_here());
    let are_deterministic = plans.iter().all(|plan| plan.deterministic.is_some());
    match (asked, are_here) {
        (Some(2..), false) => Err(Error::usage(
            "--jobs: hosts and containers take one run at a time",
        )),
        (_, false) => Ok(1),
        (Some(jobs), true) => Ok(jobs),
        (None, true) if plans.iter().any(|plan| shares_files(plan)) => Ok(1),
        // Each takes one processor, and no load changes it.
        (None, true) if are_deterministic => Ok(processors()),
        (None, true) => Ok((processors() / PROCESSORS_PER_RUN).max(1)),
    }
}

/// Returns whether the definition gives its nodes a fixed path, such as `/tmp/db-{node.id}.log`, at which
/// runs side by side would meet. A file that exists already is taken for an input.
fn shares_files(plan: &Plan) -> bool {
    let system = (&plan.system.definition, &plan.system.options);
    let text = serde_json::to_string(&system).unwrap_or_default();
    let words = text.split(|it: char| it.is_whitespace() || "\"'\\=,:;>".contains(it));
    let shared = ["/tmp/", "/var/tmp/", "/dev/shm/"];
    let mut paths = words.filter(|word| shared.iter().any(|it| word.starts_with(it)));
    // A deterministic run has a `/tmp` of its own.
    plan.deterministic.is_none() && paths.any(|path| !Path::new(path).exists())
}

/// Counts only the processors that this process may use, by its affinity and its cgroup's quota.
pub(super) fn processors() -> u64 {
    std::thread::available_parallelism().map_or(1, |it| it.get() as u64)
}

/// Returns whether runs of these plans can go side by side by their load. Each needs a sandbox, in
/// which it meets no other and can be measured.
pub(crate) fn can_pace<'a>(plans: impl IntoIterator<Item = &'a Plan>) -> bool {
    let is_sandboxed = |plan: &Plan| {
        plan.system.is_here()
            && plan.sandbox == SandboxMode::Auto
            && plan.maelstrom.is_none()
            && plan.deterministic.is_none()
            && !shares_files(plan)
    };
    plans.into_iter().all(is_sandboxed) && gauge::is_possible()
}

/// A reading of the machine, and the usage of each run by its folder.
type Measured = (Reading, BTreeMap<PathBuf, Usage>);

/// The machine's room for runs, and the readings that keep it up to date.
pub(crate) struct Pace {
    pub room: Admission,
    readings: Receiver<Measured>,
}

impl Pace {
    /// Begins to measure the machine, and the disk of `store`.
    pub(crate) fn new(store: &Path) -> Self {
        Pace {
            room: Admission::new(processors()),
            readings: gauge::start(store),
        }
    }

    /// Takes in the new readings. `folder_of` knows each run by its number in the room.
    pub(crate) fn update(&mut self, folder_of: impl Fn(u64) -> Option<PathBuf>) {
        for (reading, runs) in self.readings.try_iter() {
            tracing::debug!(?reading, ?runs, "measured the machine");
            let usage_of = |number| runs.get(&folder_of(number)?).copied();
            (self.room).observe(reading, |number| usage_of(number).unwrap_or_default());
        }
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
    pub(crate) fn now() -> Option<Self> {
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
    fn now() -> Option<Self> {
        None
    }

    /// Returns how busy the processors have been since.
    pub(crate) fn busy_percent(self) -> Option<u64> {
        let now = Ticks::now()?;
        let idle = (100 * now.idle.saturating_sub(self.idle))
            .checked_div(now.all.saturating_sub(self.all))?;
        Some(100_u64.saturating_sub(idle))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn runs_that_would_share_a_file_take_turns() {
        for (option, expected) in [
            ("--log=/tmp/db-{node.id}.log", true),
            ("{data}/tmp/db.log", false),
            ("/tmp/", false),
        ] {
            let mut plan = Plan::default();
            plan.system.options.insert("a".into(), option.into());
            assert_eq!(shares_files(&plan), expected, "{option}");
            assert!(!expected || !can_pace([&plan]) && jobs(None, [&plan]).unwrap() == 1);
        }
    }
}
