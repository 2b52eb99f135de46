//! Gathers the counters of a campaign's runs, and has them read at a small share of its time.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::thread::{self, JoinHandle};
use std::time::Instant;

use super::folders;
use crate::run::code_coverage;
use crate::store::code_coverage::{CodeCoverage, Gap};

/// The pool's name in a campaign's folder.
pub(super) const FOLDER: &str = "counters";
/// After a reading, the next waits for so many times its length.
const REST_FACTOR: u32 = 100;
/// A pool of this size is read at once.
const BYTES_MAX: u64 = 256 << 20;
const RUNS_MAX: usize = 500;

/// The counters that no tool has read yet. Those of a killed campaign wait there for its resumption.
pub(super) struct Pool {
    pub folder: PathBuf,
    /// The size of each run's counters that wait.
    bytes: BTreeMap<PathBuf, u64>,
    reading: Option<Reading>,
    rested: Instant,
    /// The programs that have written counters.
    counted: BTreeSet<String>,
}

/// It has a thread, so that runs go on starting and ending.
struct Reading {
    runs: BTreeSet<PathBuf>,
    begun: Instant,
    thread: JoinHandle<(CodeCoverage, BTreeSet<String>)>,
}

impl Pool {
    /// Only a run with counters creates its folder.
    pub(super) fn of_campaign(folder: &Path) -> Self {
        let folder = folder.join(FOLDER);
        Pool {
            folder: std::path::absolute(&folder).unwrap_or(folder),
            bytes: BTreeMap::new(),
            reading: None,
            rested: Instant::now(),
            counted: BTreeSet::new(),
        }
    }

    /// Ends and begins readings as they are due. Returns whether one has ended.
    pub(super) fn tend(&mut self, coverage: &mut CodeCoverage) -> bool {
        self.look();
        // No further run starts while a full pool waits.
        let must_end = |it: &Reading| it.thread.is_finished() || self.is_full();
        let has_ended = self.reading.as_ref().is_some_and(must_end);
        if has_ended {
            self.end_reading(coverage);
        }
        if self.reading.is_none() && self.is_due(Instant::now()) {
            self.begin_reading();
        }
        has_ended
    }

    /// Reads what is left after the last run.
    pub(super) fn finish(mut self, coverage: &mut CodeCoverage) {
        self.end_reading(coverage);
        self.look();
        if !self.bytes.is_empty() {
            self.begin_reading();
            self.end_reading(coverage);
        }
        let _ = fs::remove_dir_all(&self.folder);
    }

    fn look(&mut self) {
        for entry in fs::read_dir(&self.folder).into_iter().flatten().flatten() {
            let is_draft = entry.file_name().to_string_lossy().starts_with('.');
            let run = entry.path();
            if !is_draft && !self.reading.iter().any(|it| it.runs.contains(&run)) {
                (self.bytes.entry(run)).or_insert_with_key(|it| folders::size(it));
            }
        }
    }

    fn is_full(&self) -> bool {
        self.bytes.len() >= RUNS_MAX || self.bytes.values().sum::<u64>() >= BYTES_MAX
    }

    fn is_due(&self, now: Instant) -> bool {
        self.is_full() || !self.bytes.is_empty() && now >= self.rested
    }

    fn begin_reading(&mut self) {
        let runs = Vec::from_iter(std::mem::take(&mut self.bytes).into_keys());
        self.reading = Some(Reading {
            runs: runs.iter().cloned().collect(),
            begun: Instant::now(),
            thread: thread::spawn(move || code_coverage::read(&runs)),
        });
    }

    fn end_reading(&mut self, coverage: &mut CodeCoverage) {
        let Some(Reading {
            runs,
            begun,
            thread,
        }) = self.reading.take()
        else {
            return;
        };
        let (read, counted) = (thread.join()).unwrap_or_else(|_| (Gap::Lost.into(), [].into()));
        let took = begun.elapsed();
        tracing::info!(runs = runs.len(), ?took, "read counters");
        self.rested = Instant::now() + took * REST_FACTOR;
        coverage.add(read);
        self.counted.extend(counted);
        // The boot of a crash image may end before its first counters are due.
        coverage.gaps.retain(|gap| match gap {
            Gap::NoCounters { program, .. } => !self.counted.contains(program),
            _ => true,
        });
        for run in runs {
            if let Err(error) = fs::remove_dir_all(&run) {
                tracing::warn!(?run, %error, "failed to remove counters that were read");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_pool_is_read_after_its_rest_or_when_it_is_full() {
        let campaign = tempfile::tempdir().unwrap();
        let mut pool = Pool::of_campaign(campaign.path());
        let (resting, rested) = (pool.rested, pool.rested + Duration::from_secs(1));
        pool.rested = rested;
        let mut add = |name: &str, bytes: u64| {
            fs::create_dir_all(pool.folder.join(name)).unwrap();
            let file = fs::File::create(pool.folder.join(name).join("file")).unwrap();
            file.set_len(bytes).unwrap();
            pool.look();
            [resting, rested].map(|now| pool.is_due(now))
        };
        assert_eq!(add(".unfinished", BYTES_MAX), [false, false]);
        assert_eq!(add("first", BYTES_MAX / 2), [false, true]);
        assert_eq!(add("second", BYTES_MAX / 2), [true, true]);
        let mut coverage = CodeCoverage::default();
        assert!(!pool.tend(&mut coverage) && pool.reading.is_some());
        pool.look();
        assert!(pool.bytes.is_empty());
        pool.finish(&mut coverage);
        assert_eq!(fs::read_dir(campaign.path()).unwrap().count(), 0);
    }
}
