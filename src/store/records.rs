//! Tells what a run or a campaign has recorded from the reports that can be made again.

use std::path::{Path, PathBuf};

use walkdir::WalkDir;

const FILES: [&str; 10] = [
    "campaign.json",
    "plan.toml",
    "history.jsonl",
    "history.bin",
    "ledger.jsonl",
    "messages.jsonl",
    "packets.pcapng",
    "verdict.json",
    "rewind.json",
    super::PROGRAMS,
];

/// The folders of a run.
const FOLDERS: [&str; 6] = [
    "nodes",
    super::CLIENTS,
    super::TESTS,
    "programs",
    "images",
    "deterministic",
];

/// Returns the records at any depth below a folder, and the files that `is_wanted` adds. A file
/// stands for itself.
pub(crate) fn below(path: &Path, is_wanted: fn(&Path) -> bool) -> Vec<PathBuf> {
    let is_named = |path: &Path, names: &[&str]| names.iter().any(|name| path.ends_with(name));
    let is_of_run = |it: &Path| is_named(it, &FOLDERS) && it.with_file_name("plan.toml").exists();
    let entries = WalkDir::new(path).into_iter().flatten();
    let files = entries.map(walkdir::DirEntry::into_path);
    Vec::from_iter(files.filter(|file| {
        file == path || is_named(file, &FILES) || is_wanted(file) || file.ancestors().any(is_of_run)
    }))
}

/// Returns the records of a run, or nothing if this is not a run's folder.
pub(crate) fn of_run(folder: &Path) -> Vec<PathBuf> {
    match folder.join("plan.toml").exists() {
        true => below(folder, |_| false),
        false => Vec::new(),
    }
}
