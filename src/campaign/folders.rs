//! The campaign folders of a store: which one to resume, and which to delete.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::{SUMMARY_FILE, Summary};
use crate::store::{self, StoreError};

/// An older campaign belongs to another night, and would leave this one too little time.
const RESUMABLE_FOR: Duration = Duration::from_secs(12 * 3_600);

/// A campaign's folder, locked against other processes.
#[derive(Debug)]
pub(crate) struct Folder {
    pub path: PathBuf,
    _lock: Option<File>,
}

impl Folder {
    pub fn create(store: &Path, seed: u64) -> Result<Self, StoreError> {
        let path = store::create_unique(store, &format!("campaign-{seed}"))?;
        Ok(Folder {
            _lock: crate::catalog::claim(&path),
            path,
        })
    }

    /// Finds an unfinished campaign of the same cells, versions and shard.
    pub fn resume(store: &Path, wanted: &Summary) -> Option<(Self, Summary)> {
        campaigns(store)
            .into_iter()
            .filter(|(age, _)| *age < RESUMABLE_FOR)
            .find_map(|(_, path)| {
                let mut found = Summary::read(&path).ok()?;
                if !found.unfinished
                    || (&found.cells, found.shard, &found.whitewater)
                        != (&wanted.cells, wanted.shard, &wanted.whitewater)
                {
                    return None;
                }
                found.runs.retain(|run| !run.interrupted);
                (found.remarks, found.problems, found.jobs) = (Vec::new(), Vec::new(), wanted.jobs);
                Some((Folder::lock(path)?, found))
            })
    }

    fn lock(path: PathBuf) -> Option<Self> {
        let lock = File::open(&path).ok().filter(|it| it.try_lock().is_ok())?;
        Some(Folder {
            path,
            _lock: Some(lock),
        })
    }
}

/// Returns the store's campaigns with the time since they were last written, newest first.
fn campaigns(store: &Path) -> Vec<(Duration, PathBuf)> {
    let entries = fs::read_dir(store).into_iter().flatten().flatten();
    let named = entries.filter(|it| {
        it.file_name().to_string_lossy().starts_with("campaign-") && !it.path().is_symlink()
    });
    let age = |path: &Path| {
        Some(
            path.join(SUMMARY_FILE)
                .metadata()
                .ok()?
                .modified()
                .ok()?
                .elapsed()
                .unwrap_or_default(),
        )
    };
    let mut found: Vec<_> = named
        .filter_map(|it| Some((age(&it.path())?, it.path())))
        .collect();
    found.sort();
    found
}

/// Limits on what the campaigns of a store keep.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Retention {
    pub age: Option<Duration>,
    pub bytes: Option<u64>,
}

impl Retention {
    /// Deletes earlier campaigns, oldest first, and then runs of the current one. Campaigns under
    /// way and the example of each current failure stay. Returns a line for each deletion.
    pub fn apply(self, store: &Path, current: &mut Summary) -> Vec<String> {
        let all = campaigns(store);
        let mut excess = self.bytes.map_or(0, |limit| {
            all.iter()
                .map(|(_, path)| size(path))
                .sum::<u64>()
                .saturating_sub(limit)
        });
        let mut lines = Vec::new();
        let mut delete = |path: &Path, excess: &mut u64| {
            *excess = excess.saturating_sub(size(path));
            lines.push(match fs::remove_dir_all(path) {
                Ok(()) => format!("deleted {} (--keep, --keep-size)", path.display()),
                Err(error) => format!("failed to delete {}: {error}", path.display()),
            });
        };
        for (age, path) in all.into_iter().rev() {
            if (excess > 0 || self.age.is_some_and(|limit| age > limit))
                && let Some(folder) = Folder::lock(path)
            {
                delete(&folder.path, &mut excess);
            }
        }
        let examples: BTreeSet<&PathBuf> = current
            .failures
            .iter()
            .filter_map(|it| it.folder.as_ref())
            .collect();
        let mut runs = Vec::from_iter(&mut current.runs);
        runs.sort_by_key(|run| run.verdict);
        for run in runs {
            if let Some(path) = run
                .folder
                .take_if(|it| excess > 0 && !examples.contains(&*it))
            {
                delete(&path, &mut excess);
            }
        }
        lines
    }
}

fn size(folder: &Path) -> u64 {
    walkdir::WalkDir::new(folder)
        .into_iter()
        .filter_map(|it| it.ok()?.metadata().ok())
        .map(|it| it.len())
        .sum()
}
