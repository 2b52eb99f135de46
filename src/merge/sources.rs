//! Finds campaigns in folders, in archives and under URLs.

use std::path::{Path, PathBuf};

use tempfile::TempDir;

use super::{archives, objects};
use crate::campaign::{SUMMARY_FILE, Summary};

/// CI systems wrap an uploaded archive in another.
const NESTING_MAX: u32 = 2;

/// The campaigns found so far. Their run folders exist as long as this value does.
#[derive(Debug, Default)]
pub(crate) struct Sources {
    pub campaigns: Vec<Summary>,
    /// What could not be read. One damaged shard must not hide the findings of the others.
    pub problems: Vec<String>,
    scratch: Vec<TempDir>,
}

impl Sources {
    /// Adds all campaigns below a path or URL.
    pub fn add(&mut self, source: &str) -> Result<(), String> {
        let failed = |why: &dyn std::fmt::Display| format!("failed to read {source}: {why}");
        let path = match objects::is_url(source) {
            true => {
                let folder = self.new_scratch().map_err(|why| failed(&why))?;
                objects::download(source, &folder).map_err(|why| failed(&why))?;
                folder
            }
            false => PathBuf::from(source),
        };
        path.metadata().map_err(|why| failed(&why))?;
        self.search(
            path.parent()
                .filter(|_| path.ends_with(SUMMARY_FILE))
                .unwrap_or(&path),
            0,
        );
        Ok(())
    }

    pub fn is_temporary(&self, path: &Path) -> bool {
        self.scratch.iter().any(|it| path.starts_with(it.path()))
    }

    fn new_scratch(&mut self) -> std::io::Result<PathBuf> {
        let folder = tempfile::tempdir()?;
        let path = folder.path().to_owned();
        self.scratch.push(folder);
        Ok(path)
    }

    fn search(&mut self, path: &Path, nesting: u32) {
        if path.join(SUMMARY_FILE).is_file() {
            match Summary::read(path) {
                Ok(summary) => self.campaigns.push(summary),
                Err(problem) => self.problems.push(problem),
            }
        } else if let Err(error) = self.descend(path, nesting) {
            self.problems
                .push(format!("failed to read {}: {error}", path.display()));
        }
    }

    fn descend(&mut self, path: &Path, nesting: u32) -> std::io::Result<()> {
        if path.is_file()
            && nesting < NESTING_MAX
            && let Some(kind) = archives::Kind::of(path)
        {
            let folder = self.new_scratch()?;
            let unpacked = kind.unpack(path, &folder);
            self.search(&folder, nesting + 1);
            return unpacked;
        }
        // A run folder holds no campaign, but its nodes may have written archives.
        if path.is_dir() && !(path.join("plan.toml").exists() && path.join("nodes").exists()) {
            for entry in std::fs::read_dir(path)? {
                let path = entry?.path();
                if !path.is_symlink() {
                    self.search(&path, nesting);
                }
            }
        }
        Ok(())
    }
}
