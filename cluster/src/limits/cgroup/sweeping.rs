//! Removes the cgroups that dead runs have left.

use std::fs;
use std::path::{Path, PathBuf};

use super::{Controller, PREFIX, groups_in, parents, remove_empty};

/// Removes the empty groups of the run with this token. Returns whether it had any groups.
pub(crate) fn sweep(token: &str) -> bool {
    let groups = groups_named(|name| name.starts_with(&format!("{token}-")));
    for group in &groups {
        let _ = remove_empty(group);
    }
    !groups.is_empty()
}

/// Removes and returns the empty groups of runs whose janitor was killed too.
pub(crate) fn sweep_orphans() -> Vec<PathBuf> {
    // A token begins with the pid of its run.
    let mut groups = groups_named(|name| {
        let pid = name
            .split('-')
            .next()
            .filter(|pid| pid.parse::<u32>().is_ok());
        pid.is_some_and(|pid| !Path::new("/proc").join(pid).exists())
    });
    groups.retain(|group| {
        fs::read(group.join("cgroup.procs")).is_ok_and(|members| members.is_empty())
            && remove_empty(group).is_ok()
    });
    groups
}

/// Lists our groups whose name, without the prefix, satisfies `is_match`.
fn groups_named(is_match: impl Fn(&str) -> bool) -> Vec<PathBuf> {
    let mut groups = Vec::new();
    for parent in Controller::ALL.into_iter().flat_map(parents).flatten() {
        groups.extend(groups_in(&parent.folder));
    }
    groups.retain(|group| {
        is_match(
            group
                .file_name()
                .unwrap_or_default()
                .to_string_lossy()
                .trim_start_matches(PREFIX),
        )
    });
    groups
}
