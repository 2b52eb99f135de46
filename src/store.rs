//! The run folder: everything that happened in one run, written as it happens.
//!
//! ```text
//! runs/20261123-034100-register-42/
//!   plan.toml       the run as data, the fault schedule included; written before anything starts
//!   history.jsonl   what every client saw, and every fault, in one order; or history.bin
//!   ledger.jsonl    the undo of every fault, noted before it is injected
//!   nodes/n1/…      each node's stdout.log, stderr.log and data
//!   verdict.json    what the checkers say
//!   report.html     the same for people, with the pictures
//! ```

pub(crate) mod boot;
pub(crate) mod catalog;
pub(crate) mod code_coverage;
#[cfg(target_os = "linux")]
pub(crate) mod examination;
pub(crate) mod log_times;
pub(crate) mod long_logs;
#[cfg(target_os = "linux")]
mod masks;
pub(crate) mod output;
pub(crate) mod records;
pub(crate) mod rewind;
use std::collections::{BTreeSet, HashMap};
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use histories::Encoding;
use serde::{Deserialize, Serialize};
use tempfile::NamedTempFile;

use crate::plan::PlanError;
use crate::plan::format::Plan;
use crate::terminal::inert;

/// The file of a run folder that lists them.
const LIST: &str = "withheld.txt";

/// Stands in the list until the secrets are masked, so that it stays there if the run is killed. As a
/// pattern, it serves `tar --exclude-from` too.
const UNMASKED: &str = "*/*";

/// Its name in the run folder.
pub(crate) const FILE: &str = "stack.json";

/// The part of a run folder that has the logs of the user's own tests.
pub(crate) const TESTS: &str = "tests";

/// The part that has the logs of client programs.
pub(crate) const CLIENTS: &str = "clients";

/// The file that lists the programs of a run.
pub(crate) const PROGRAMS: &str = "programs.json";

/// A mistake in the definition that only the running nodes could show. The run then exits with 2.
pub(crate) const MISTAKE: &str = "mistake.txt";
/// The file that says how traffic has passed the relay of plain mode by.
pub(crate) const LEAK: &str = "leak.txt";
/// Tells the controller to start no node, and only to say which faults are unavailable.
pub(crate) const SURVEY: &str = "survey";

const DRAFT_SUFFIX: &str = ".new";

/// The folder of one run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RunFolder {
    path: PathBuf,
}

/// Why a run folder cannot be made, read or written.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// An I/O operation failed.
    #[error("failed to {action} {}: {source}{}", path.display(), hint(source))]
    Io {
        /// The attempted action.
        action: &'static str,
        /// The affected path.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The path is not a run folder.
    #[error(
        "{} is not a run directory: it has no plan.toml (hint: `whitewater runs` lists the stored \
         runs)",
        .0.display()
    )]
    NotARun(PathBuf),
    /// The plan is unreadable or invalid.
    #[error(transparent)]
    Plan(#[from] PlanError),
}

impl From<StoreError> for basics::Error {
    fn from(error: StoreError) -> Self {
        match error {
            StoreError::Io { .. } => basics::Error::failed(error),
            StoreError::NotARun(_) | StoreError::Plan(_) => basics::Error::usage(error),
        }
    }
}

/// Returns a hint for common errors.
fn hint(error: &io::Error) -> &'static str {
    match error.kind() {
        io::ErrorKind::PermissionDenied | io::ErrorKind::ReadOnlyFilesystem => {
            " (hint: choose another place with --store DIR)"
        }
        io::ErrorKind::StorageFull => {
            " (hint: free some space, or choose another place with --store DIR)"
        }
        _ => "",
    }
}

impl RunFolder {
    /// Makes a new folder in `store` and writes the plan into it.
    pub(crate) fn for_plan(store: &Path, plan: &Plan) -> Result<Self, StoreError> {
        let name = format!("{}-{}-{}", timestamp(), plan.workload.name, plan.seed);
        let path = create_unique(store, &name)?;
        let folder = RunFolder {
            path: absolute(&path)?,
        };
        folder.write("plan.toml", plan.to_toml().as_bytes())?;
        Ok(folder)
    }

    /// Makes a folder for a second cluster of this run.
    #[cfg(target_os = "linux")]
    pub(crate) fn nested(&self, name: &str) -> Result<Self, StoreError> {
        let path = self.path.join(name);
        create_dir_all(&path).map(|()| RunFolder { path })
    }

    /// Opens an existing run folder.
    pub fn open(path: &Path) -> Result<Self, StoreError> {
        let folder = RunFolder {
            path: absolute(path)?,
        };
        if folder.plan_path().is_file() {
            Ok(folder)
        } else {
            Err(StoreError::NotARun(path.to_owned()))
        }
    }

    /// Every run in `store`, oldest first. A store that does not exist has none.
    pub fn list(store: &Path) -> Result<Vec<Self>, StoreError> {
        let entries = match fs::read_dir(store) {
            Ok(entries) => entries,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            Err(source) => {
                return Err(StoreError::Io {
                    action: "list",
                    path: store.into(),
                    source,
                });
            }
        };
        let mut runs: Vec<Self> = entries
            .flatten()
            .filter_map(|entry| RunFolder::open(&entry.path()).ok())
            .collect();
        runs.sort_by(|a, b| a.path.cmp(&b.path));
        Ok(runs)
    }

    /// Returns the path of the folder.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Returns the path of the plan.
    pub fn plan_path(&self) -> PathBuf {
        self.path.join("plan.toml")
    }

    /// Returns the path of the history in this encoding.
    pub fn history_path(&self, encoding: Encoding) -> PathBuf {
        self.path.join(encoding.file_name())
    }

    /// Returns the path of the packet capture, which may not exist.
    pub fn capture_path(&self) -> PathBuf {
        self.path.join("packets.pcapng")
    }

    /// Returns the path of a Maelstrom run's message log.
    pub fn messages_path(&self) -> PathBuf {
        self.path.join("messages.jsonl")
    }

    /// Returns the path of the ledger, which records how to undo each fault.
    pub fn ledger_path(&self) -> PathBuf {
        self.path.join("ledger.jsonl")
    }

    /// Returns the path of the verdict.
    pub fn verdict_path(&self) -> PathBuf {
        self.path.join("verdict.json")
    }

    /// Returns the path of the HTML report.
    pub fn report_path(&self) -> PathBuf {
        self.path.join("report.html")
    }

    /// The folder of a node's logs and data.
    pub fn node_path(&self, node: &str) -> PathBuf {
        node_in(&self.path, node)
    }

    /// Reads the plan.
    pub fn read_plan(&self) -> Result<Plan, StoreError> {
        Ok(Plan::read(&self.plan_path())?)
    }

    /// Writes a file through a temporary file and a rename, so a crash leaves either the old or the
    /// new contents.
    pub fn write(&self, name: &str, contents: &[u8]) -> Result<(), StoreError> {
        replace(&self.path, name, contents)
    }

    /// Removes the whole folder.
    pub fn remove(self) -> Result<(), StoreError> {
        fs::remove_dir_all(&self.path).map_err(|source| StoreError::Io {
            action: "remove",
            path: self.path,
            source,
        })
    }
}

/// Returns the history file of a run folder. Prefers JSON lines if both formats exist.
pub fn history_in(folder: &Path) -> PathBuf {
    let files = Encoding::ALL.map(|encoding| folder.join(encoding.file_name()));
    let [jsonl, binary] = files;
    if binary.exists() && !jsonl.exists() {
        binary
    } else {
        jsonl
    }
}

/// Returns the file of a run folder in which a node's disk is recorded, until its images are booted.
pub(crate) fn recording_in(folder: &Path, node: &str) -> PathBuf {
    folder.join(format!("{node}.changes"))
}

fn node_in(folder: &Path, node: &str) -> PathBuf {
    folder.join("nodes").join(node)
}

/// Returns the versions that the programs of a run's nodes reported.
pub(crate) fn node_versions(folder: &Path) -> Vec<String> {
    #[derive(serde::Deserialize)]
    struct Program {
        version: Option<String>,
        used_by: Vec<String>,
    }
    let stored = fs::read(folder.join(PROGRAMS)).unwrap_or_default();
    let mut programs: Vec<Program> = serde_json::from_slice(&stored).unwrap_or_default();
    programs.retain(|it| it.used_by.iter().any(|table| table == "node"));
    let mut versions = Vec::from_iter(programs.into_iter().filter_map(|it| it.version));
    versions.dedup();
    versions
}

/// Returns when a run began, from the name of its folder. Unlike a file's time, that survives a copy.
pub(crate) fn began(folder: &Path) -> Option<SystemTime> {
    let name = folder.file_name()?.to_str()?;
    let [year, month, day, hour, minute, second] = [0..4, 4..6, 6..8, 9..11, 11..13, 13..15]
        .map(|digits| name.get(digits).unwrap_or_default());
    humantime::parse_rfc3339(&format!("{year}-{month}-{day}T{hour}:{minute}:{second}Z")).ok()
}

/// Creates a private folder in `store`, appending a number if the name is taken.
pub(crate) fn create_unique(store: &Path, name: &str) -> Result<PathBuf, StoreError> {
    create_store(store)?;
    (1..=1_000)
        .map(|n| {
            store.join(if n == 1 {
                name.to_owned()
            } else {
                format!("{name}-{n}")
            })
        })
        .find_map(|path| match private().create(&path) {
            Ok(()) => Some(Ok(path)),
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => None,
            Err(source) => Some(Err(StoreError::Io {
                action: "create",
                path,
                source,
            })),
        })
        .unwrap_or_else(|| {
            let source = io::Error::from(io::ErrorKind::AlreadyExists);
            Err(StoreError::Io {
                action: "create",
                path: store.join(name),
                source,
            })
        })
}

/// Creates an empty file beside `path`, in which its next content is written before a rename. Its
/// name was free, so no other file is touched, and it is removed when dropped.
pub(crate) fn draft_of(path: &Path) -> io::Result<NamedTempFile> {
    let name = path.file_name().unwrap_or_default().display();
    // The crate's own files are private, and a result must have the usual permissions.
    tempfile::Builder::new()
        .prefix(&format!(".{name}."))
        .suffix(DRAFT_SUFFIX)
        .make_in(path.parent().unwrap_or(path), |draft| {
            fs::File::create_new(draft)
        })
}

/// Returns whether `name` is that of a draft of the file `original`, as a kill may leave it.
pub(crate) fn is_draft_of(original: &str, name: &str) -> bool {
    name.starts_with(&format!(".{original}.")) && name.ends_with(DRAFT_SUFFIX)
}

/// Replaces a file of the store through a draft and a rename. Plain text is escaped as on the
/// terminal, since a CI job may print it.
pub(crate) fn replace(folder: &Path, name: &str, contents: &[u8]) -> Result<(), StoreError> {
    let escaped = (name.ends_with(".txt")).then(|| inert(&String::from_utf8_lossy(contents)));
    let contents = escaped.as_ref().map_or(contents, String::as_bytes);
    let path = folder.join(name);
    let written = draft_of(&path).and_then(|mut draft| {
        draft.as_file_mut().write_all(contents)?;
        Ok(draft.into_temp_path().persist(&path)?)
    });
    written.map_err(|source| StoreError::Io {
        action: "write",
        path,
        source,
    })
}

/// Creates a folder that only its user can enter, unless it exists. Its parents are ordinary.
pub(crate) fn create_store(path: &Path) -> Result<(), StoreError> {
    let parents = path.parent().map_or(Ok(()), fs::create_dir_all);
    let created = parents.and_then(|()| private().recursive(true).create(path));
    created.map_err(|source| StoreError::Io {
        action: "create",
        path: path.to_owned(),
        source,
    })
}

/// Returns what creates folders that only their user can enter.
pub(crate) fn private() -> fs::DirBuilder {
    #[cfg_attr(not(unix), expect(unused_mut))]
    let mut builder = fs::DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder
}

/// Creates a folder and its parents.
pub(crate) fn create_dir_all(path: &Path) -> Result<(), StoreError> {
    fs::create_dir_all(path).map_err(|source| StoreError::Io {
        action: "create",
        path: path.to_owned(),
        source,
    })
}

fn absolute(path: &Path) -> Result<PathBuf, StoreError> {
    std::path::absolute(path).map_err(|source| StoreError::Io {
        action: "find",
        path: path.to_owned(),
        source,
    })
}

/// `20261123-034100` in UTC: folders sort by it.
fn timestamp() -> String {
    let now = humantime::format_rfc3339_seconds(SystemTime::now()).to_string();
    now.trim_end_matches('Z')
        .replace(['-', ':'], "")
        .replace('T', "-")
}

/// `stack.json`: the stack of the thread in which a deterministic run's failure showed.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Stack {
    /// When it was taken, and what the thread did.
    pub moment: String,
    /// As gdb prints them, the innermost first.
    pub frames: Vec<String>,
}

impl Stack {
    pub(crate) fn read(run: &Path) -> Option<Self> {
        serde_json::from_slice(&std::fs::read(run.join(FILE)).ok()?).ok()
    }
}

/// The lists of the folders that were asked about.
#[derive(Default)]
pub(crate) struct Withheld(HashMap<PathBuf, BTreeSet<String>>);

impl Withheld {
    /// Returns whether a run around this file withholds it.
    pub(crate) fn has(&mut self, file: &Path) -> bool {
        file.ancestors().skip(1).any(|run| {
            let list = self.0.entry(run.to_owned()).or_insert_with(|| read(run));
            let name = file.strip_prefix(run).unwrap_or(file);
            list.contains(UNMASKED) && is_foreign(name) || list.contains(&line(name))
        })
    }
}

fn read(run: &Path) -> BTreeSet<String> {
    let text = fs::read_to_string(run.join(LIST)).unwrap_or_default();
    text.lines().map(str::to_owned).collect()
}

fn line(name: &Path) -> String {
    let steps = name.iter().map(|it| it.to_string_lossy());
    Vec::from_iter(steps).join("/").escape_debug().to_string()
}

/// Returns whether a file of a run has what other programs wrote. The plan, the history and the
/// reports never get a secret.
fn is_foreign(name: &Path) -> bool {
    name.iter().count() > 1 || is_raw(name) || name.extension().is_some_and(|it| it == "changes")
}

/// Returns whether a file is a log or a packet capture.
fn is_raw(name: &Path) -> bool {
    (name.extension()).is_some_and(|it| it == "log" || it == "pcapng" || it == "pcap")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn folders_made_in_one_second_have_distinct_names() {
        let store = tempfile::tempdir().expect("a temporary folder");
        let plan = Plan::default();
        let first = RunFolder::for_plan(store.path(), &plan).expect("writable");
        let second = RunFolder::for_plan(store.path(), &plan).expect("writable");
        assert_ne!(first, second);
        assert_eq!(RunFolder::list(store.path()).expect("readable").len(), 2);
        assert_eq!(first.read_plan().expect("just written"), plan);
    }

    #[test]
    #[cfg(unix)]
    fn a_new_store_and_each_run_are_private() {
        use std::os::unix::fs::MetadataExt;
        let parent = tempfile::tempdir().unwrap();
        let store = parent.path().join("a/runs");
        let run = RunFolder::for_plan(&store, &Plan::default()).unwrap();
        for path in [&store, run.path()] {
            assert_eq!(path.metadata().unwrap().mode() & 0o777, 0o700);
        }
    }

    #[test]
    fn a_store_that_is_a_file_is_an_error_with_its_name() {
        let store = tempfile::NamedTempFile::new().expect("a temporary file");
        let error = RunFolder::for_plan(store.path(), &Plan::default()).expect_err("not a folder");
        assert!(
            error.to_string().starts_with("failed to create "),
            "{error}"
        );
    }

    #[test]
    fn a_folder_without_a_plan_is_not_opened() {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let error = RunFolder::open(folder.path()).expect_err("empty");
        assert!(
            error.to_string().contains("is not a run directory"),
            "{error}"
        );
    }

    #[test]
    fn replacing_a_file_touches_no_other() {
        let folder = tempfile::tempdir().unwrap();
        let [report, beside] =
            ["report.html", ".report.html.new"].map(|name| folder.path().join(name));
        fs::write(&beside, "mine").unwrap();
        replace(folder.path(), "report.html", b"new").unwrap();
        assert_eq!(fs::read_to_string(&report).unwrap(), "new");
        assert_eq!(fs::read_to_string(&beside).unwrap(), "mine");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 2);
        let permissions = |path| fs::metadata(path).unwrap().permissions();
        assert_eq!(permissions(&report), permissions(&beside));
    }
}
