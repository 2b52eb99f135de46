//! Runs a coverage tool in a scratch folder, within limits.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use regex::Regex;
use tempfile::TempDir;

use super::name_of;
use crate::terminal::shortened;

const TIME_LIMIT: Duration = Duration::from_secs(600);
const POLL_INTERVAL: Duration = Duration::from_millis(10);
const OUTPUT_BYTES_MAX: u64 = 1 << 30;
const MESSAGES_BYTES_MAX: u64 = 64 << 10;
const MESSAGE_COLUMNS_MAX: usize = 300;

/// The path of a file of counters. It differs from run to run, and is gone when a report is read.
static COUNTERS_PATH: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"/\S*/counters/\S*/nodes/[^\s:]*").expect("a valid expression"));

/// Why counters were not read.
#[derive(Debug)]
pub(super) enum Failure {
    /// There is no such tool.
    Missing(String),
    /// The tool has failed, perhaps for one of the files.
    Refused(String),
    /// Fewer files would fare no better.
    Other(String),
}

impl Failure {
    pub(super) fn other(why: impl ToString) -> Self {
        Failure::Other(why.to_string())
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Failure::other(error)
    }
}

/// Where tools run, and what they have warned of.
pub(super) struct Workshop {
    folder: TempDir,
    pub warnings: BTreeSet<String>,
}

impl Workshop {
    pub(super) fn new() -> io::Result<Self> {
        Ok(Workshop {
            folder: tempfile::tempdir()?,
            warnings: BTreeSet::new(),
        })
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Writes a file with a path on each line, since a command line would be too short.
    pub(super) fn list(&self, files: &[PathBuf]) -> io::Result<PathBuf> {
        let (list, lines) = (self.path("list"), files.iter());
        let lines = lines.map(|it| format!("{}\n", it.display()));
        fs::write(&list, String::from_iter(lines)).map(|()| list)
    }

    /// Returns the text of a file that a tool has written.
    pub(super) fn text(&self, name: &str) -> Result<String, Failure> {
        match self.path(name).metadata()?.len() {
            ..=OUTPUT_BYTES_MAX => Ok(start_of(&self.path(name), OUTPUT_BYTES_MAX)?),
            _ => Err(Failure::other("the tool's report has over 1 GiB")),
        }
    }

    /// Returns what a command prints. It runs in the scratch folder, unless it names another.
    pub(super) fn run(&mut self, command: &mut Command) -> Result<String, Failure> {
        let name = name_of(command.get_program().as_ref()).into_owned();
        if command.get_current_dir().is_none() {
            command.current_dir(&self.folder);
        }
        command.stdin(Stdio::null());
        command.stdout(File::create(self.path("stdout"))?);
        command.stderr(File::create(self.path("stderr"))?);
        let unstarted = |error| Failure::Other(format!("failed to start {name}: {error}"));
        let (mut child, begun) = (command.spawn().map_err(unstarted)?, Instant::now());
        let status = loop {
            match child.try_wait()? {
                Some(status) => break status,
                None if begun.elapsed() < TIME_LIMIT => std::thread::sleep(POLL_INTERVAL),
                None => {
                    child.kill().and_then(|()| child.wait())?;
                    let why = format!("{name} did not end within {} s", TIME_LIMIT.as_secs());
                    return Err(Failure::Other(why));
                }
            }
        };
        let said = start_of(&self.path("stderr"), MESSAGES_BYTES_MAX)?;
        if !status.success() {
            let first = said.lines().map(str::trim).find(|it| !it.is_empty());
            let why = first.map_or_else(|| status.to_string(), message);
            return Err(Failure::Refused(format!("{name}: {why}")));
        }
        self.hear(&said);
        self.text("stdout")
    }

    /// Keeps the first warning among a tool's messages.
    pub(super) fn hear(&mut self, said: &str) {
        let is_warning = |line: &&str| line.to_lowercase().contains("warn");
        (self.warnings).extend(said.lines().find(is_warning).map(message));
    }
}

fn message(line: &str) -> String {
    let line = COUNTERS_PATH.replace_all(line, "FILE");
    shortened(&line, MESSAGE_COLUMNS_MAX).into_owned()
}

fn start_of(file: &Path, bytes_max: u64) -> io::Result<String> {
    let mut bytes = Vec::new();
    File::open(file)?.take(bytes_max).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy_owned(bytes))
}
