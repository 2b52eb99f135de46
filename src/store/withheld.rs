//! The files of a run that have a secret, and so stay out of archives, merges and uploads.

use std::collections::{BTreeSet, HashMap};
use std::fs;
use std::path::{Path, PathBuf};

/// The file of a run folder that lists them.
pub(super) const LIST: &str = "withheld.txt";
/// Stands in the list until the secrets are masked, so that it stays there if the run is killed. As a
/// pattern, it serves `tar --exclude-from` too.
pub(super) const UNMASKED: &str = "*/*";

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

pub(super) fn read(run: &Path) -> BTreeSet<String> {
    let text = fs::read_to_string(run.join(LIST)).unwrap_or_default();
    text.lines().map(str::to_owned).collect()
}

pub(super) fn line(name: &Path) -> String {
    let steps = name.iter().map(|it| it.to_string_lossy());
    Vec::from_iter(steps).join("/").escape_debug().to_string()
}

/// Returns whether a file of a run has what other programs wrote. The plan, the history and the
/// reports never get a secret.
pub(super) fn is_foreign(name: &Path) -> bool {
    name.iter().count() > 1 || is_raw(name) || name.extension().is_some_and(|it| it == "changes")
}

/// Returns whether a file is a log or a packet capture.
pub(super) fn is_raw(name: &Path) -> bool {
    (name.extension()).is_some_and(|it| it == "log" || it == "pcapng" || it == "pcap")
}
