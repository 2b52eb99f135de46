//! Has the languages' own tools read the counters that nodes have written.
//!
//! ```text
//! RUN/counters/GROUP/
//!   subject.json    what the counters are about, written before the nodes start
//!   nodes/n1/…      what the node has written, out of the reach of disk faults
//! ```
//!
//! Reading takes up to seconds. So a campaign pools the folders of its runs, and reads many at once.

mod command;
mod go;
mod jacoco;
mod llvm;
mod names;
mod python;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use serde::{Deserialize, Serialize};
use systems::definition::CoverageTool;
use walkdir::WalkDir;

use crate::store::code_coverage::{CodeCoverage, Gap, SourceFile};
use command::{Failure, Workshop};
pub(in crate::run) use llvm::Compiler;
use names::Names;

pub(in crate::run) const FOLDER: &str = "counters";
pub(in crate::run) const SUBJECT_FILE: &str = "subject.json";
pub(in crate::run) const NODES: &str = "nodes";
/// Records in the nodes, as their module `sitecustomize`, and reports as a program.
pub(in crate::run) const PYTHON_SCRIPT: &str = include_str!("code_coverage/sitecustomize.py");
/// Marks the counters that a pool has too.
const POOLED_FILE: &str = "pooled";
/// Where an adapter says why it writes no counters.
const COMPLAINT_FILE: &str = "complaint.txt";
const COMPLAINT_BYTES_MAX: u64 = 400;

const FILE_BYTES_MAX: u64 = 1 << 30;
/// Of one group in one run.
const FILES_MAX: usize = 20_000;
/// How many readings may fail in the search for damaged files. One among 2,000 takes 12.
const FAILURES_MAX: u32 = 30;

/// What the counters of a group of nodes are about. Those of equal subjects are read together.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(in crate::run) struct Subject {
    /// Of the group, or else of the system.
    pub name: String,
    pub tool: CoverageTool,
    /// What the nodes run.
    pub program: PathBuf,
    pub compiler: Option<Compiler>,
    /// The definition's folder.
    pub here: PathBuf,
    pub code: Vec<String>,
    /// When each file of `code` was written.
    pub built: BTreeMap<String, SystemTime>,
    pub tools: Option<PathBuf>,
    pub include: Vec<String>,
    pub exclude: Vec<String>,
    /// Why the nodes were not asked for counters.
    pub obstacle: Option<Gap>,
}

/// Source files, by the paths that a tool gives them.
type Files = BTreeMap<String, SourceFile>;

/// Replaces a run's counters by its code coverage. Returns whether it has any.
pub(crate) fn read_run(run: &Path) -> bool {
    let counters = run.join(FOLDER);
    if !counters.exists() {
        return false;
    }
    match read(&[counters]).0.save_for_run(run) {
        Ok(()) => discard(run),
        Err(error) => tracing::warn!(%error, "the run's code coverage was not stored"),
    }
    true
}

pub(crate) fn discard(run: &Path) {
    // Most runs have none.
    let _ = fs::remove_dir_all(run.join(FOLDER));
}

/// Gives a pool the counters of a run, if it has any. They appear there at once, under a name
/// without a leading dot.
pub(in crate::run) fn pool(run: &Path, pool: &Path) -> io::Result<()> {
    let counters = run.join(FOLDER);
    if !counters.exists() {
        return Ok(());
    }
    fs::create_dir_all(pool)?;
    let draft = tempfile::Builder::new().prefix(".").tempdir_in(pool)?;
    let groups = groups_in(&counters);
    let files = groups.flat_map(|it| files_of(&it).chain([it.join(SUBJECT_FILE)]));
    for file in files {
        let copy = (draft.path()).join(file.strip_prefix(&counters).map_err(io::Error::other)?);
        copy.parent().map_or(Ok(()), fs::create_dir_all)?;
        fs::hard_link(&file, &copy).or_else(|_| fs::copy(&file, &copy).map(drop))?;
    }
    fs::rename(&draft, pool.join(format!("run{}", name_of(draft.path()))))?;
    fs::write(counters.join(POOLED_FILE), "")
}

/// Returns whether a run has counters that no pool has.
pub(crate) fn is_unpooled(run: &Path) -> bool {
    let counters = run.join(FOLDER);
    counters.exists() && !counters.join(POOLED_FILE).exists()
}

/// Reads the counters of runs. Also returns the names of the subjects that had any.
pub(crate) fn read(folders: &[PathBuf]) -> (CodeCoverage, BTreeSet<String>) {
    let (mut coverage, mut counted) = (CodeCoverage::default(), BTreeSet::new());
    let mut subjects = BTreeMap::<Subject, Vec<PathBuf>>::new();
    for group in folders.iter().flat_map(|it| groups_in(it)) {
        let stored = fs::read(group.join(SUBJECT_FILE));
        let Some(subject) = stored.ok().and_then(|it| serde_json::from_slice(&it).ok()) else {
            coverage.note(Gap::Lost);
            continue;
        };
        let files = Vec::from_iter(files_of(&group));
        if files.len() == FILES_MAX {
            let why = format!("a run has reached the limit of {FILES_MAX} files");
            coverage.note(Subject::unreadable(&subject, why));
        }
        subjects.entry(subject).or_default().extend(files);
    }
    for (subject, files) in subjects {
        let read = subject.read(&files).unwrap_or_else(Into::into);
        counted.extend(read.share().map(|_| subject.name));
        coverage.add(read);
    }
    (coverage, counted)
}

impl Subject {
    fn read(&self, written: &[PathBuf]) -> Result<CodeCoverage, Gap> {
        self.obstacle.clone().map_or(Ok(()), Err)?;
        if let Some((file, _)) = (self.built.iter()).find(|it| built(it.0) != Some(*it.1)) {
            return Err(Gap::Rebuilt { file: file.clone() });
        }
        let mut coverage = CodeCoverage::default();
        let counters = self.counters_among(written, &mut coverage)?;
        let (names, program) = (Names::of(self), self.name.clone());
        let mut workshop = Workshop::new().map_err(|why| self.failed(why.to_string()))?;
        let read = |some: &[PathBuf]| match self.tool {
            CoverageTool::Go => go::read(self, some, written, &mut workshop),
            CoverageTool::Llvm => llvm::read(self, some, &mut workshop),
            CoverageTool::Jacoco => jacoco::read(self, some, &mut workshop),
            CoverageTool::Python => python::read(self, some, &mut workshop),
        };
        let (readings, failures) = read_around_damage(&counters, read).map_err(|name| {
            let tool = self.tool;
            Gap::MissingTool { tool, name }
        })?;
        if let ([], [why, ..]) = (&readings[..], &failures[..]) {
            return Err(self.failed(why.clone()));
        }
        let files = readings.into_iter().flatten();
        coverage.add_files(files.filter_map(|(path, file)| Some((names.shown(&path)?, file))));
        if coverage.share().is_none_or(|it| it.ran == 0) {
            return Err(Gap::NothingRan { program });
        }
        for why in failures {
            coverage.note(self.unreadable(why));
        }
        for text in workshop.warnings {
            let program = program.clone();
            coverage.note(Gap::Warning { program, text });
        }
        Ok(coverage)
    }

    /// Returns the files with counters. The adapters write under other names until a file is whole.
    fn counters_among(
        &self,
        written: &[PathBuf],
        coverage: &mut CodeCoverage,
    ) -> Result<Vec<PathBuf>, Gap> {
        let is_counters = |file: &&PathBuf| match self.tool {
            CoverageTool::Go => go::is_periodic(file),
            CoverageTool::Llvm => name_of(file).ends_with(".profraw"),
            CoverageTool::Jacoco => name_of(file).ends_with(".exec"),
            CoverageTool::Python => name_of(file).ends_with(".json"),
        };
        let mut counters = Vec::new();
        for file in written.iter().filter(is_counters) {
            match file.metadata().map_or(0, |it| it.len()) {
                0 => {}
                1..=FILE_BYTES_MAX => counters.push(file.clone()),
                _ => coverage.note(self.unreadable("a file has over 1 GiB".to_owned())),
            }
        }
        if !counters.is_empty() {
            return Ok(counters);
        }
        if let Some(gap) = coverage.gaps.pop_first() {
            return Err(gap);
        }
        let complaint = written.iter().find(|it| it.ends_with(COMPLAINT_FILE));
        let why = complaint.and_then(|path| {
            let (file, mut said) = (File::open(path).ok()?, Vec::new());
            file.take(COMPLAINT_BYTES_MAX).read_to_end(&mut said).ok()?;
            Some(String::from_utf8_lossy(&said).trim().to_owned())
        });
        let (program, tool) = (self.name.clone(), self.tool);
        Err(Gap::NoCounters { program, tool, why })
    }

    fn failed(&self, why: String) -> Gap {
        let program = self.name.clone();
        Gap::Failed { program, why }
    }

    fn unreadable(&self, why: String) -> Gap {
        let program = self.name.clone();
        Gap::Unreadable { program, why }
    }

    /// Finds a program in the definition's `tools`, or else as the first of the `usual` ones.
    fn find(&self, name: &str, usual: &[PathBuf]) -> Result<PathBuf, Failure> {
        let find = |path: &Path| cluster::programs::find(&path.to_string_lossy());
        let (found, name) = match self.tools.as_ref().map(|tools| tools.join(name)) {
            Some(path) => (find(&path), path.display().to_string()),
            None => {
                let mut candidates = usual.iter().map(PathBuf::as_path).chain([name.as_ref()]);
                (candidates.find_map(find), name.to_owned())
            }
        };
        found.ok_or(Failure::Missing(name))
    }
}

/// Returns when a file was written.
pub(in crate::run) fn built(file: &str) -> Option<SystemTime> {
    let file = fs::metadata(file).ok().filter(fs::Metadata::is_file);
    file?.modified().ok()
}

/// Reads all files at once. Where that fails, it reads each half by itself. Returns the readings,
/// and why files were left out. Fails with the name of a missing tool.
fn read_around_damage<F, T>(
    files: &[F],
    mut read: impl FnMut(&[F]) -> Result<T, Failure>,
) -> Result<(Vec<T>, Vec<String>), String> {
    let (mut readings, mut left_out) = (Vec::new(), Vec::new());
    let (mut open, mut failures) = (vec![files], 0);
    while let Some(some) = open.pop() {
        match read(some) {
            Ok(reading) => readings.push(reading),
            Err(Failure::Missing(name)) => return Err(name),
            Err(Failure::Refused(_)) if some.len() > 1 && failures < FAILURES_MAX => {
                failures += 1;
                open.extend(<[_; 2]>::from(some.split_at(some.len() / 2)));
            }
            Err(Failure::Refused(why) | Failure::Other(why)) => left_out.push(why),
        }
    }
    Ok((readings, left_out))
}

fn groups_in(counters: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = fs::read_dir(counters).into_iter().flatten().flatten();
    entries.map(|it| it.path()).filter(|it| it.is_dir())
}

/// Returns the regular files of a group's nodes. A link could lead anywhere, and a pipe would block
/// its reader.
fn files_of(group: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = WalkDir::new(group.join(NODES)).follow_root_links(false);
    let files = (entries.into_iter().flatten()).filter(|it| it.file_type().is_file());
    files.map(walkdir::DirEntry::into_path).take(FILES_MAX)
}

fn name_of(file: &Path) -> std::borrow::Cow<'_, str> {
    file.file_name().unwrap_or_default().to_string_lossy()
}
