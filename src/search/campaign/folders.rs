//! The campaign folders of a store: which one to resume, and which to delete.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use basics::Error;

use super::night::{Attempt, NIGHT, nights};
use super::{PLANS_FOLDER, SUMMARY_FILE, Summary};
use crate::store::code_coverage::LCOV_FILE;
use crate::store::{self, StoreError};

/// NFS shares the lock of a file between hosts, but not that of a folder.
const LOCK_FILE: &str = ".lock";
/// What a campaign writes besides its runs, its summary and its lock.
const OTHER_FILES: [&str; 4] = ["summary.txt", "report.html", "junit.xml", LCOV_FILE];

/// A campaign's folder, locked against other processes.
#[derive(Debug)]
pub(crate) struct Folder {
    pub path: PathBuf,
    locks: Option<[File; 2]>,
}

impl Folder {
    pub(crate) fn create(store: &Path, seed: u64) -> Result<Self, StoreError> {
        let path = store::create_unique(store, &format!("campaign-{seed}"))?;
        // Where locks do not work, no other process gets one either.
        let unlocked = || Folder {
            path: path.clone(),
            locks: None,
        };
        Ok(Folder::lock(&path).unwrap_or_else(unlocked))
    }

    /// Finds an unfinished campaign of the same cells, versions and shard. An older one belongs to
    /// another night, and would leave this one too little time.
    pub(crate) fn resume(store: &Path, wanted: &Summary) -> Option<(Self, Summary)> {
        let read = |path: &Path| {
            Summary::read(path).ok().filter(|found| {
                found.unfinished
                    && (&found.cells, found.shard, &found.whitewater)
                        == (&wanted.cells, wanted.shard, &wanted.whitewater)
            })
        };
        campaigns(store)
            .into_iter()
            .filter(|(age, path)| *age < NIGHT && read(path).is_some())
            .find_map(|(_, path)| {
                // Its owner may have written once more before it let go.
                let (folder, mut found) = (Folder::lock(&path)?, read(&path)?);
                found.runs.retain(|run| !run.interrupted);
                (found.remarks, found.problems, found.jobs) = (Vec::new(), Vec::new(), wanted.jobs);
                Some((folder, found))
            })
    }

    /// Earlier releases lock only the folder, so it is locked too.
    fn lock(path: &Path) -> Option<Self> {
        let folder = File::open(path).ok()?;
        if let Err(fs::TryLockError::WouldBlock) = folder.try_lock() {
            return None;
        }
        // NFS locks only a file that is open for writing.
        let mut options = File::options();
        let file = options.append(true).create(true).open(path.join(LOCK_FILE));
        Some(Folder {
            path: path.to_owned(),
            locks: Some([folder, file.ok().filter(|it| it.try_lock().is_ok())?]),
        })
    }

    /// Removes the lock of a campaign that will not be resumed.
    pub(crate) fn release(self) {
        // On NFS, a file that is removed while open stays under another name.
        drop(self.locks);
        if let Err(error) = fs::remove_file(self.path.join(LOCK_FILE)) {
            tracing::debug!(path = ?self.path, %error, "failed to remove a campaign's lock");
        }
    }

    /// Deletes what the campaign wrote. The folder stays if it holds anything else.
    fn delete(self) -> io::Result<()> {
        let path = self.path.clone();
        for own in own_entries(&path) {
            match own.is_dir() {
                true => fs::remove_dir_all(own)?,
                false => fs::remove_file(own)?,
            }
        }
        // It stays if the user has put anything into it.
        let _ = fs::remove_dir(path.join(PLANS_FOLDER));
        self.release();
        match fs::remove_dir(path) {
            Err(error) if error.kind() == io::ErrorKind::DirectoryNotEmpty => Ok(()),
            removed => removed,
        }
    }
}

/// Returns the files and run folders that a campaign wrote. The summary comes last, so that a
/// deletion that fails halfway is tried again.
fn own_entries(folder: &Path) -> Vec<PathBuf> {
    let is_own = |entry: &fs::DirEntry| {
        let name = entry.file_name().to_string_lossy().into_owned();
        entry.file_type().is_ok_and(|kind| match kind.is_dir() {
            true if name == super::pool::FOLDER => true,
            true => {
                name.split('-').take(2).all(is_number) && entry.path().join("plan.toml").is_file()
            }
            false => {
                let mut originals = OTHER_FILES.iter().chain([&SUMMARY_FILE]);
                let is_draft = originals.any(|original| store::is_draft_of(original, &name));
                kind.is_file() && (is_draft || OTHER_FILES.contains(&&*name))
            }
        })
    };
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let own = entries.filter(is_own).map(|it| it.path());
    let plans = Summary::read(folder).map(|summary| plan_files(&summary, folder));
    own.chain(plans.unwrap_or_default())
        .chain([folder.join(SUMMARY_FILE)])
        .collect()
}

/// Returns the files in a campaign's folder that hold the minimal plans of this summary.
fn plan_files(summary: &Summary, folder: &Path) -> BTreeSet<PathBuf> {
    let plans = folder.join(PLANS_FOLDER);
    let named = summary.groups.iter();
    named
        .map(|problem| plans.join(problem.plan_name()))
        .filter(|plan| plan.is_file() && !plans.is_symlink())
        .collect()
}

/// Writes the minimal plans of a summary that is about to be stored. Returns what went wrong.
pub(crate) fn save_plans(summary: &Summary, folder: &Path) -> Vec<Error> {
    let plans = folder.join(PLANS_FOLDER);
    // Until its campaign ends, a problem can get another id, and its plan another name.
    if plans.is_dir()
        && let Ok(earlier) = Summary::read(folder)
        && earlier.unfinished
    {
        for renamed in &plan_files(&earlier, folder) - &plan_files(summary, folder) {
            if let Err(error) = fs::remove_file(&renamed) {
                tracing::debug!(?renamed, %error, "failed to remove an outdated plan");
            }
        }
    }
    let written = summary.groups.iter().filter_map(|problem| {
        let plan = problem.explanation.as_ref()?.plan.as_bytes();
        let created = store::create_dir_all(&plans);
        Some(created.and_then(|()| store::replace(&plans, &problem.plan_name(), plan)))
    });
    written.filter_map(Result::err).map(Error::from).collect()
}

fn is_number(text: &str) -> bool {
    text.parse::<u64>().is_ok()
}

/// Returns the folders that are named as campaigns, with the time since they were last written,
/// newest first.
fn campaigns(store: &Path) -> Vec<(Duration, PathBuf)> {
    let entries = fs::read_dir(store).into_iter().flatten().flatten();
    let named = entries.filter(|it| {
        let name = it.file_name().to_string_lossy().into_owned();
        let numbers = name.strip_prefix("campaign-");
        numbers.is_some_and(|it| it.splitn(2, '-').all(is_number)) && !it.path().is_symlink()
    });
    let age = |path: &Path| {
        let written = path.join(SUMMARY_FILE).metadata().ok()?.modified().ok()?;
        Some(written.elapsed().unwrap_or_default())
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
    /// Deletes the campaigns of earlier nights, oldest first, and then runs of the current one.
    /// Campaigns under way and the example of each current failure stay. Returns a line for each
    /// deletion.
    pub(crate) fn apply(self, store: &Path, current: &mut Summary) -> Vec<String> {
        if self.age.is_none() && self.bytes.is_none() {
            return Vec::new();
        }
        let stored = Vec::from_iter(campaigns(store).into_iter().rev().filter_map(Stored::read));
        let mut bytes: u64 = stored.iter().map(|it| it.bytes).sum();
        let is_full = |bytes| self.bytes.is_some_and(|limit| bytes > limit);
        let mut lines = Vec::new();
        let mut note = |path: &Path, deleted: io::Result<()>| {
            lines.push(match deleted {
                Ok(()) => format!("deleted {} (--keep, --keep-size)", path.display()),
                Err(error) => format!("failed to delete {}: {error}", path.display()),
            });
        };
        for it in of_earlier_nights(&stored, &Attempt::of(current)) {
            if (is_full(bytes) || self.age.is_some_and(|limit| it.age > limit))
                && let Some(folder) = Folder::lock(&it.path)
            {
                bytes -= it.bytes;
                note(&it.path, folder.delete());
            }
        }
        let examples: BTreeSet<&PathBuf> = current
            .failures
            .iter()
            .filter_map(|it| it.folder.as_ref())
            .chain(current.groups.iter().flat_map(|problem| &problem.folder))
            .collect();
        let mut runs = Vec::from_iter(&mut current.runs);
        // A run that is being explained may become an example.
        runs.retain(|run| run.reserved_ms.is_none());
        runs.sort_by_key(|run| run.verdict);
        for run in runs {
            if let Some(path) = run
                .folder
                .take_if(|it| is_full(bytes) && !examples.contains(&*it))
            {
                bytes = bytes.saturating_sub(size(&path));
                note(&path, fs::remove_dir_all(&path));
            }
        }
        lines
    }
}

/// A folder that a campaign has provably written.
struct Stored {
    path: PathBuf,
    /// The time since it was last written.
    age: Duration,
    bytes: u64,
    attempt: Attempt,
}

impl Stored {
    fn read((age, path): (Duration, PathBuf)) -> Option<Self> {
        let summary = Summary::read(&path).ok().filter(|it| it.merged == 0)?;
        Some(Stored {
            bytes: own_entries(&path).iter().map(|it| size(it)).sum(),
            attempt: Attempt::of(&summary),
            path,
            age,
        })
    }
}

/// Returns the campaigns that wait neither to be resumed nor to be merged with the current one.
fn of_earlier_nights<'a>(stored: &'a [Stored], now: &Attempt) -> Vec<&'a Stored> {
    let mut tonight = nights(stored.iter().map(|it| &it.attempt).chain([now]));
    tonight.retain(|night| night.contains(&now));
    let is_needed = |Stored { attempt, age, .. }: &Stored| {
        let is_sibling =
            attempt.index != now.index && tonight.iter().any(|it| it.contains(&attempt));
        // The campaigns of a matrix share their seed, or test other cells.
        let may_be_tonights = !attempt.is_finished
            || attempt.seed == now.seed
            || attempt.began >= now.began
            || !attempt.has_cells_of(now)
            || attempt.is_joined_by(now);
        is_sibling || may_be_tonights && *age < NIGHT
    };
    stored.iter().filter(|it| !is_needed(it)).collect()
}

pub(super) fn size(path: &Path) -> u64 {
    walkdir::WalkDir::new(path)
        .into_iter()
        .filter_map(|it| it.ok()?.metadata().ok())
        .map(|it| it.len())
        .sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_drafts_that_a_kill_has_left_are_the_campaigns_own() {
        let folder = tempfile::tempdir().unwrap();
        for (name, is_own) in [
            (".campaign.json.new", true),
            (".report.html.a1B2c3.new", true),
            (".notes.txt.a1B2c3.new", false),
            ("report.html.new", false),
            (".report.html.swp", false),
        ] {
            let file = folder.path().join(name);
            fs::write(&file, "").unwrap();
            assert_eq!(own_entries(folder.path()).contains(&file), is_own, "{name}");
        }
    }
}
