//! Repeated runs of one plan, for `replay --times`, `shrink` and `bisect`.

use std::path::{Path, PathBuf};
use std::thread;

use checkers::Verdict;

use crate::interrupt::Interrupt;
use crate::plan::Plan;
use crate::search::campaign::RunSummary;
use crate::store::StoreError;

/// Where and how plans are tried.
pub(crate) struct Trials<'a> {
    pub store: &'a Path,
    /// The number of runs side by side.
    pub jobs: u64,
    pub interrupt: &'a Interrupt,
    /// Whether to keep the folders of runs that were not valid.
    pub keeps_evidence: bool,
}

impl Trials<'_> {
    /// Makes up to `wanted` runs side by side. Runs cut short by an interrupt are left out.
    pub fn batch(&self, plan: &Plan, wanted: u64) -> Result<Vec<RunSummary>, StoreError> {
        thread::scope(|scope| {
            let threads: Vec<_> = (0..wanted.min(self.jobs))
                .map(|_| scope.spawn(|| self.one(plan)))
                .collect();
            let ended = threads.into_iter().map(|it| {
                it.join()
                    .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
            });
            ended.filter_map(Result::transpose).collect()
        })
    }

    fn one(&self, plan: &Plan) -> Result<Option<RunSummary>, StoreError> {
        let begun = std::time::Instant::now();
        let outcome = crate::run::run(plan, self.store, self.interrupt, &mut |_| {})?;
        let mut run = RunSummary::new(&outcome, crate::units::ms(begun.elapsed()));
        match self.keeps_evidence && run.verdict != Verdict::Valid {
            true => run.folder = Some(PathBuf::from(outcome.shown_path())),
            false => outcome.folder.remove()?,
        }
        Ok((!run.interrupted).then_some(run))
    }
}
