//! Finds a test in Jepsen's store: its history, its name and the options in its log.
//!
//! ```text
//! store/latest -> etcd-register/20260102T030405
//! store/etcd-register/latest -> 20260102T030405
//! store/etcd-register/20260102T030405/history.edn
//! ```

use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};

/// Jepsen's history file names, most detailed first.
pub const FILES: [&str; 3] = ["history.edn", "history.txt", LOG];

const LOG: &str = "jepsen.log";

/// The link to the test that ran last.
const LATEST: &str = "latest";

/// The options under which tests name the consistency that they expect.
const CONSISTENCY_OPTIONS: [&str; 2] = [":consistency-models ", ":expected-consistency-model "];

/// A log lists the test's options within this many bytes of its start.
const OPTIONS_BYTES_MAX: u64 = 1 << 20;

/// Finds the history in a run's folder, or that of the latest run of a test or a store.
pub fn history_in(folder: &Path) -> Option<PathBuf> {
    let own = || file_in(folder);
    let linked = || file_in(&folder.join(LATEST));
    // Archives and copies often lose the links.
    let newest = || {
        let tests = folders_in(folder).chain([folder.to_owned()]);
        let runs = tests.flat_map(|test| folders_in(&test));
        let runs = runs.filter(|run| is_timestamp(run));
        file_in(&runs.max_by_key(|run| run.file_name().map(ToOwned::to_owned))?)
    };
    own().or_else(linked).or_else(newest)
}

/// Returns the most detailed history of a run. A run that was killed leaves empty files.
fn file_in(run: &Path) -> Option<PathBuf> {
    let names = FILES.map(|name| [name.to_owned(), format!("{name}.gz")]);
    let mut files = names.iter().flatten().map(|name| run.join(name));
    files.find(|file| fs::metadata(file).is_ok_and(|it| it.is_file() && it.len() > 0))
}

fn folders_in(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).filter(|it| it.is_dir())
}

/// Returns true for a name such as `20260102T030405.000Z`.
fn is_timestamp(run: &Path) -> bool {
    let name = run.file_name().unwrap_or_default().to_string_lossy();
    let day = name.split_once('T').map_or("", |(day, _)| day);
    day.len() == 8 && day.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns the test's name, which is the name of the run folder's parent.
pub fn test_name(file: &Path) -> String {
    let file = fs::canonicalize(file).unwrap_or_else(|_| file.to_owned());
    let name = file.ancestors().nth(2).and_then(Path::file_name);
    name.unwrap_or_default().to_string_lossy().to_lowercase()
}

/// Returns the consistency models among the options in the log beside a history.
pub fn logged_consistency(file: &Path) -> Vec<String> {
    let mut start = Vec::new();
    if let Ok(log) = File::open(file.with_file_name(LOG)) {
        // Without the log, the test's name decides.
        let _ = log.take(OPTIONS_BYTES_MAX).read_to_end(&mut start);
    }
    let start = String::from_utf8_lossy(&start);
    let named = |option: &&str| {
        let value = start.split_once(option)?.1.trim_start();
        let names = match value.strip_prefix(['[', '(']) {
            Some(list) => list.split([']', ')']).next()?,
            None => value.split([',', '}', '\n']).next()?,
        };
        let names = names.split_whitespace();
        let names = names.map_while(|name| Some(name.strip_prefix(':')?.to_owned()));
        Some(names.collect::<Vec<_>>()).filter(|names| !names.is_empty())
    };
    let models = CONSISTENCY_OPTIONS.iter().find_map(named);
    models.unwrap_or_default()
}
