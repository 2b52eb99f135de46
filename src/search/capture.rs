//! Turns the failure of an ordinary run into a deterministic run, which every replay repeats.

use std::path::{Path, PathBuf};
use std::time::Instant;

use basics::{Error, Result};

use super::goal::{Goal, Shown};
use super::run_summary::RunSummary;
use super::runner::Runner;
use super::shrink::{Original, Search};
use super::trials::Bench;
use crate::interrupt::Interrupt;
use crate::plan::deterministic::frugal_rate;
use crate::store::RunFolder;
use crate::units::ms;

/// No round uses so many seeds of one plan.
const SEEDS_PER_ROUND: u64 = 1_000;

pub(crate) struct Capture<'a> {
    pub goal: &'a Goal,
    pub store: &'a Path,
    pub jobs: Option<u64>,
    pub time_ms: u64,
    pub interrupt: &'a Interrupt,
}

#[derive(Default)]
pub(crate) struct Captured {
    /// The run that shows the failure. Its folder is kept.
    pub run: Option<RunSummary>,
    pub runs: u64,
    /// The first run that showed something else, or could not be decided.
    pub other: Option<String>,
}

impl Captured {
    pub fn folder(&self) -> Option<&PathBuf> {
        self.run.as_ref()?.folder.as_ref()
    }

    pub fn why_not_found(&self) -> String {
        let other = String::from_iter(
            self.other
                .iter()
                .map(|other| format!("; one ended so: {other}")),
        );
        format!(
            "none of {} showed the failure{other}",
            crate::units::amount(self.runs, "deterministic run")
        )
    }
}

impl Capture<'_> {
    /// Tries excerpts of the failing plan with one seed after the other.
    pub fn search(&self, mut original: Original) -> Result<Captured> {
        original.plan.make_deterministic();
        original.plan.validate().map_err(Error::usage)?;
        let (begun, mut captured) = (Instant::now(), Captured::default());
        // Fewer operations make more tries, but some failures need the full load.
        let load = &original.plan.workload;
        let usual = load.rate_per_s;
        let frugal = if load.rate_thousandths == 0 {
            frugal_rate(usual)
        } else {
            usual
        };
        for rate in [frugal, usual].into_iter().cycle() {
            let left_ms = self.time_ms.saturating_sub(ms(begun.elapsed()));
            original.plan.workload.rate_per_s = rate;
            let runner = Runner::of_plan(&original.plan, self.store, self.jobs, self.interrupt)?;
            let mut bench = Bench::new(runner, self.goal.clone(), left_ms);
            bench.evidence = Some(Vec::new());
            Search::reproduce(&original, &mut bench, &mut |_, _| {});
            captured.runs += bench.all.runs;
            for run in bench.evidence.take().into_iter().flatten() {
                if captured.run.is_none() && matches!(self.goal.shown_by(&run), Shown::Failure(_)) {
                    captured.run = Some(run);
                } else if let Some(folder) = &run.folder {
                    captured.other.get_or_insert_with(|| run.message());
                    RunFolder::open(folder)?.remove()?;
                }
            }
            bench
                .error
                .take()
                .filter(|_| captured.run.is_none())
                .map_or(Ok(()), Err)?;
            if captured.run.is_some() || bench.all.runs == 0 {
                break;
            }
            original.plan.seed = original.plan.seed.wrapping_add(SEEDS_PER_ROUND);
        }
        Ok(captured)
    }
}
