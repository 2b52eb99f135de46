//! Describes data lost in crashes and power failures, which often explains a violation.

mod reordered;

use std::sync::LazyLock;

use checkers::Verdict;
use checkers::results::Report;
use faults::evidence::{Losses, NameChange};
use faults::kinds::Kind;
use histories::{FaultSpan, History};
use regex::Regex;

use super::diagnosis::Scene;
use super::record::Record;
use crate::judge::spans::{hits, is};
use crate::notes::ending::Nodes;
use crate::notes::setup::Disk;
use crate::units::seconds;
use faults::target::DiskModel;

/// The maximum number of names or files listed per loss.
const NAMES_MAX: usize = 3;
const LOSSES_MAX: usize = 8;
/// What a history has in place of the path of a file that the node had removed, or not yet linked.
const NAMELESS: [&str; 2] = ["(removed)", "(unnamed)"];

/// Adds the losses that can have had a part in a run's violation to its leading check.
pub(super) fn add(history: &History, record: &Record<'_>, report: &mut Report) {
    if report.verdict != Verdict::Invalid || !record.is_run() {
        return;
    }
    let scene = Scene::new(history, report);
    let lost = losses(record, &scene.faults_of_story());
    let leading = report.leading().map(|check| check.name);
    if let Some(check) = (report.checks.iter_mut()).find(|it| Some(it.name) == leading) {
        check.details.extend(lost);
    }
}

/// Returns one sentence per loss.
fn losses(record: &Record<'_>, faults: &[&FaultSpan]) -> Vec<String> {
    let faults = faults.iter().copied();
    let mut losses: Vec<String> = faults.clone().flat_map(of_fault).collect();
    let count = losses.len();
    let is_strict = matches!(record.note(), Some(Disk(DiskModel::Strict)));
    let mut lost = faults.clone().flat_map(Losses::of);
    let names = lost.any(|(_, loss)| unsynced_names(&loss).is_some());
    losses.truncate(LOSSES_MAX);
    if is_strict && names {
        losses.push(
            "the disks were strict: on ext4 a new file's fsync keeps its name too (--disk ext4)"
                .to_owned(),
        );
    }
    if count > LOSSES_MAX {
        losses.push(format!("and {} more losses", count - LOSSES_MAX));
    }
    let mut nodes = record.note::<Nodes>().unwrap_or_default().without_data;
    nodes.retain(|node| (faults.clone()).any(|it| is(it, Kind::ends_nodes) && hits(it, node)));
    if !nodes.is_empty() {
        losses.push(format!(
            "{} wrote nothing to disk: whatever was only in memory was lost when the process ended",
            nodes.join(", ")
        ));
    }
    losses
}

/// Describes the data lost in a fault's power failures. Groups nodes with identical losses.
pub(crate) fn of_fault(fault: &FaultSpan) -> Vec<String> {
    let mut losses: Vec<(String, Vec<&str>)> = Vec::new();
    for (node, loss) in Losses::of(fault) {
        let Some(what) = described(&loss) else {
            continue;
        };
        match losses.iter_mut().find(|(known, _)| *known == what) {
            Some((_, nodes)) => nodes.push(node),
            None => losses.push((what, vec![node])),
        }
    }
    let at = seconds(fault.inject.map_or(0, |inject| inject.time_ns));
    let sentences = losses.into_iter().map(|(what, nodes)| {
        let nodes = nodes.join(", ");
        format!(
            "lost with the power of {nodes} (fault {}, {at}): {what}",
            fault.id
        )
    });
    sentences.collect()
}

/// Describes what one node lost in a fault.
pub(crate) fn of_node(fault: &FaultSpan, node: &str) -> Option<String> {
    Losses::of(fault).find_map(|(it, loss)| described(&loss).filter(|_| it == node))
}

fn described(loss: &Losses) -> Option<String> {
    if let Some(reordered) = &loss.reordered {
        let sentence = reordered::sentence(reordered);
        return Some(format!("some unsynced changes: {sentence}"));
    }
    let parts = [unsynced_names(loss), unsynced_bytes(loss)];
    let parts: Vec<String> = parts.into_iter().flatten().collect();
    (!parts.is_empty()).then(|| parts.join("; "))
}

/// Returns whether a node lost writes that a failed fsync had stranded.
pub(crate) fn took_stranded_data(fault: &FaultSpan) -> bool {
    Losses::of(fault).any(|(_, loss)| !loss.stranded.is_empty())
}

/// Describes lost creates and renames, listing only the topmost paths.
fn unsynced_names(loss: &Losses) -> Option<String> {
    let mut made: Vec<&str> = Vec::new();
    for change in &loss.names {
        let name = match change {
            NameChange::Create(path) => Some(path.as_str()),
            NameChange::Rename { from, to } => {
                made.retain(|name| name != from);
                Some(to.as_str())
            }
            NameChange::Remove(path) => {
                made.retain(|name| name != path);
                None
            }
        };
        made.extend(name.filter(|name| !made.contains(name)));
    }
    let is_below = |name: &str| {
        let mut folders = made.iter().filter_map(|folder| name.strip_prefix(folder));
        folders.any(|rest| rest.starts_with('/'))
    };
    let top: Vec<&str> = made
        .iter()
        .copied()
        .filter(|name| !is_below(name) && !is_temporary(name))
        .collect();
    let list = listed(top.iter().map(|name| format!("`{name}`")))?;
    Some(format!(
        "{list}, made or renamed since the parent directory was last synced"
    ))
}

/// Returns whether a path is, by its name, that of something which was still being prepared. A correct
/// node does not rely on it before the rename, so its loss explains nothing.
fn is_temporary(path: &str) -> bool {
    static TEMPORARY: LazyLock<Regex> = LazyLock::new(|| {
        let suffix = r"[._-](?:te?mp|new|part|partial)(?:[._-][^/]*|\d*)(?:/|$)|~$";
        let prefix = r"(?:^|/)\.?(?:tmp|temp[\d._-])[^/]*$";
        Regex::new(&format!("{suffix}|{prefix}")).expect("a valid pattern")
    });
    TEMPORARY.is_match(path)
}

/// Describes lost unsynced writes.
fn unsynced_bytes(loss: &Losses) -> Option<String> {
    let mut files = loss.files.clone();
    files.retain(|(file, _)| !NAMELESS.contains(&file.as_str()) && !is_temporary(file));
    let list = bytes(&files)?;
    let cause = match loss.stranded[..] {
        [] => "",
        _ => ", some or all because an fsync failed",
    };
    Some(format!("{list}, written and never synced{cause}"))
}

/// Lists a count of bytes for each file.
fn bytes(files: &[(String, u64)]) -> Option<String> {
    listed((files.iter()).map(|(file, bytes)| format!("{bytes} bytes of `{file}`")))
}

/// Lists the first few items and counts the rest.
fn listed(all: impl ExactSizeIterator<Item = String>) -> Option<String> {
    let count = all.len();
    let first: Vec<String> = all.take(NAMES_MAX).collect();
    let more = match count.saturating_sub(NAMES_MAX) {
        0 => String::new(),
        more => format!(" and {more} more"),
    };
    (count > 0).then(|| format!("{}{more}", first.join(", ")))
}
