//! How `runs` and `serve` tell that a run or a campaign is under way.

use std::fs::{File, TryLockError};
use std::path::Path;

/// The file that holds an active run's progress line.
pub(crate) const PROGRESS_FILE: &str = "progress.txt";

/// Marks a run as under way, until the result is dropped or the process dies.
pub(crate) fn claim(run: &Path) -> Option<File> {
    File::open(run).ok().filter(|folder| folder.lock().is_ok())
}

pub(crate) fn is_claimed(run: &Path) -> bool {
    File::open(run)
        .is_ok_and(|folder| matches!(folder.try_lock_shared(), Err(TryLockError::WouldBlock)))
}
