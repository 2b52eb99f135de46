//! Finds campaigns in folders, in archives and under URLs.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use basics::{Context, Error, Result};
use tempfile::TempDir;

use super::archives::{self, Allowance, Kind};
use super::objects;
use crate::search::campaign::{SUMMARY_FILE, Summary};
use crate::terminal::one_line;

/// CI systems wrap an uploaded archive in another.
const NESTING_MAX: u32 = 2;
/// How much of a file is read to recognise it.
const START_BYTES: u64 = 64 << 10;

/// The campaigns found so far. Their run folders exist as long as this value does.
#[derive(Debug, Default)]
pub(crate) struct Sources {
    pub campaigns: Vec<Summary>,
    /// What could not be read. One damaged shard must not hide the findings of the others.
    pub problems: Vec<String>,
    scratch: Vec<TempDir>,
    allowance: Allowance,
}

impl Sources {
    /// Adds all campaigns below a path or URL.
    pub(crate) fn add(&mut self, source: &str) -> Result<()> {
        let what = format!("failed to read {source}");
        let path = match objects::is_url(source) {
            true => {
                let folder = self.new_scratch().or_usage(&what)?;
                objects::download(source, &folder, &mut self.problems)
                    .map_err(|why| Error::usage(why).within(&what))?
            }
            false => PathBuf::from(source),
        };
        path.metadata().or_usage(&what)?;
        match path.parent().filter(|_| path.ends_with(SUMMARY_FILE)) {
            Some(folder) => self.search(folder, 0),
            None if path.is_file() && Kind::of(&path).is_none() => {
                if let Err(why) = self.recognise(&path) {
                    self.problems.push(format!("{what}: {why}"));
                }
            }
            None => self.search(&path, 0),
        }
        Ok(())
    }

    /// Reads a summary or an archive that has been renamed. Other files hold no campaign.
    fn recognise(&mut self, path: &Path) -> io::Result<()> {
        let mut start = Vec::new();
        File::open(path)?
            .take(START_BYTES)
            .read_to_end(&mut start)?;
        if let Some(kind) = Kind::of_content(&start) {
            return self.unpack(kind, path, 0);
        }
        // Summaries of every version have this field, and no other document has.
        if start.starts_with(b"{") && String::from_utf8_lossy(&start).contains("\"runs_asked\"") {
            let folder = self.new_scratch()?;
            let mut copy = archives::create(&folder.join(SUMMARY_FILE))?;
            io::copy(&mut File::open(path)?, &mut copy)?;
            copy.set_modified(path.metadata()?.modified()?)?;
            self.search(&folder, 0);
        }
        Ok(())
    }

    pub(crate) fn is_temporary(&self, path: &Path) -> bool {
        self.scratch.iter().any(|it| path.starts_with(it.path()))
    }

    fn new_scratch(&mut self) -> io::Result<PathBuf> {
        let folder = tempfile::tempdir()?;
        let path = folder.path().to_owned();
        self.scratch.push(folder);
        Ok(path)
    }

    fn search(&mut self, path: &Path, nesting: u32) {
        if path.join(SUMMARY_FILE).is_file() {
            match Summary::read(path) {
                Ok(summary) => self.campaigns.push(summary),
                Err(error) => self.problems.push(one_line(&error.to_string())),
            }
        } else if let Err(error) = self.descend(path, nesting) {
            let problem = format!("failed to read {}: {error}", path.display());
            self.problems.push(one_line(&problem));
        }
    }

    fn unpack(&mut self, kind: Kind, archive: &Path, nesting: u32) -> io::Result<()> {
        if nesting == 0 {
            self.allowance.add(archive.metadata()?.len());
        }
        let folder = self.new_scratch()?;
        let unpacked = kind.unpack(archive, &folder, &mut self.allowance);
        self.search(&folder, nesting + 1);
        unpacked
    }

    fn descend(&mut self, path: &Path, nesting: u32) -> io::Result<()> {
        if path.is_file()
            && nesting < NESTING_MAX
            && let Some(kind) = Kind::of(path)
        {
            return self.unpack(kind, path, nesting);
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
