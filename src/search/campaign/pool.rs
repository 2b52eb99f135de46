//! Gathers the counters of a campaign's runs, and has them read at a small share of its time.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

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
    /// The size of each run's counters.
    bytes: BTreeMap<PathBuf, u64>,
    rested: Instant,
    /// The programs that have written counters.
    counted: BTreeSet<String>,
}

impl Pool {
    /// Only a run with counters creates its folder.
    pub(super) fn of_campaign(folder: &Path) -> Self {
        let folder = folder.join(FOLDER);
        Pool {
            folder: std::path::absolute(&folder).unwrap_or(folder),
            bytes: BTreeMap::new(),
            rested: Instant::now(),
            counted: BTreeSet::new(),
        }
    }

    /// Reads the counters if that is due. Returns whether it was.
    pub(super) fn tend(&mut self, coverage: &mut CodeCoverage) -> bool {
        self.look();
        let is_due = self.is_due(Instant::now());
        if is_due {
            self.read(coverage);
        }
        is_due
    }

    /// Reads what is left after the last run.
    pub(super) fn finish(mut self, coverage: &mut CodeCoverage) {
        self.look();
        self.read(coverage);
        let _ = fs::remove_dir_all(&self.folder);
    }

    fn look(&mut self) {
        let entries = fs::read_dir(&self.folder).into_iter().flatten().flatten();
        for whole in entries.filter(|it| !it.file_name().to_string_lossy().starts_with('.')) {
            (self.bytes.entry(whole.path())).or_insert_with_key(|it| folders::size(it));
        }
    }

    fn is_due(&self, now: Instant) -> bool {
        let is_full = self.bytes.len() >= RUNS_MAX || self.bytes.values().sum::<u64>() >= BYTES_MAX;
        is_full || !self.bytes.is_empty() && now >= self.rested
    }

    fn read(&mut self, coverage: &mut CodeCoverage) {
        let (begun, runs) = (Instant::now(), std::mem::take(&mut self.bytes));
        let runs = Vec::from_iter(runs.into_keys());
        let (read, counted) = code_coverage::read(&runs);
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
        let took = begun.elapsed().max(Duration::from_millis(10));
        self.rested = Instant::now() + took * REST_FACTOR;
        tracing::info!(
            took_ms = took.as_millis(),
            "read the counters of code coverage"
        );
    }
}

#[cfg(test)]
mod tests {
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
        pool.finish(&mut CodeCoverage::default());
        assert_eq!(fs::read_dir(campaign.path()).unwrap().count(), 0);
    }
}
