//! What in the nodes' logs is a failure of the system, by its definition, and what they ended with.

mod keeper;
mod search;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use faults::Kind;
use histories::{Fault, FaultPhase};

use super::system::System;
use crate::store::RunFolder;
pub(super) use keeper::Keeper;

/// How much of a line is told, in characters.
const LINE_CHARS_MAX: usize = 300;
/// How many lines are told of the end of a log, and how many bytes are read for them.
const LAST_LINES: usize = 3;
const LAST_BYTES: u64 = 16 * 1024;

/// The parts of logs that were written under a fault of which a node may end: a failure there says nothing
/// against the system, as an exit then says nothing.
#[derive(Debug, Default)]
pub(super) struct Excuses(Mutex<Vec<Excuse>>);

#[derive(Debug)]
struct Excuse {
    fault: u64,
    kind: Kind,
    /// How long each log was when the fault began, and when it was healed.
    parts: BTreeMap<PathBuf, (u64, u64)>,
}

impl Excuses {
    /// Takes in what happens to a fault.
    pub fn note(&self, fault: &Fault, system: &System, folder: &RunFolder) {
        let kind = fault.kind.parse().ok();
        let Some(kind) = kind.filter(|kind: &Kind| kind.may_end_nodes()) else {
            return;
        };
        let mut excuses = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let known = excuses.iter_mut().find(|excuse| excuse.fault == fault.id);
        match (fault.phase, known) {
            (FaultPhase::Heal, Some(excuse)) if kind != Kind::BitFlip => {
                for (log, (_, to)) in &mut excuse.parts {
                    *to = size(log);
                }
            }
            (FaultPhase::Begin | FaultPhase::Inject, None) => {
                let nodes = 0..system.nodes_count();
                let hit = nodes.filter(|at| {
                    let name = &system.place(*at).name;
                    fault.targets.iter().any(|target| **target == **name)
                });
                let logs = hit.flat_map(|at| files(system, folder, at));
                excuses.push(Excuse {
                    fault: fault.id,
                    kind,
                    parts: logs
                        .map(|log| (log.clone(), (size(&log), u64::MAX)))
                        .collect(),
                });
            }
            _ => {}
        }
    }

    /// The fault under which this place of a log was written: `fault 3 (io-error)`.
    fn of(&self, log: &Path, offset: u64) -> Option<String> {
        let excuses = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let covers = |excuse: &&Excuse| {
            let part = excuse.parts.get(log);
            part.is_some_and(|(from, to)| (*from..*to).contains(&offset))
        };
        let excuse = excuses.iter().find(covers)?;
        Some(format!("fault {} ({})", excuse.fault, excuse.kind))
    }
}

fn size(log: &Path) -> u64 {
    std::fs::metadata(log).map_or(0, |facts| facts.len())
}

/// The last lines that the programs of the node at this place wrote on standard error, or else on standard
/// output, or the last panic with what follows it; nothing where they wrote nothing, or elsewhere.
pub(super) fn last_lines(system: &System, folder: &RunFolder, at: usize) -> Option<String> {
    let node = folder.node_path(&system.place(at).name);
    let mut logs = ["stderr.log", "stdout.log"].into_iter();
    logs.find_map(|name| {
        let mut file = File::open(node.join(name)).ok()?;
        let from = file.metadata().ok()?.len().saturating_sub(LAST_BYTES);
        file.seek(SeekFrom::Start(from)).ok()?;
        let mut bytes = Vec::new();
        file.take(LAST_BYTES).read_to_end(&mut bytes).ok()?;
        let text = String::from_utf8_lossy(&bytes);
        let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
        let lines: Vec<&str> = lines.collect();
        let shortened = last_of(&lines)
            .iter()
            .map(|line| line.chars().take(LINE_CHARS_MAX));
        let shortened: Vec<String> = shortened.map(Iterator::collect).collect();
        (!shortened.is_empty()).then(|| shortened.join(" | "))
    })
}

/// The last few lines, or the last panic with what follows it, before its stack.
fn last_of<'a>(lines: &'a [&'a str]) -> &'a [&'a str] {
    let is_panic = |line: &&str| line.contains("panic") || line.contains("fatal error");
    let last = lines.len().saturating_sub(LAST_LINES);
    let from = lines.iter().rposition(is_panic).unwrap_or(last);
    &lines[from..lines.len().min(from + LAST_LINES)]
}

/// The logs of a node, each once.
fn files(system: &System, folder: &RunFolder, at: usize) -> BTreeSet<PathBuf> {
    let mut files = BTreeSet::new();
    // Those that could not be told of have been refused before the nodes were started.
    let own = system.own_logs(at).unwrap_or_default();
    files.extend(own.iter().map(|log| system.kept(folder, at, log)));
    let node = folder.node_path(&system.place(at).name);
    files.extend(["stdout.log", "stderr.log"].map(|name| node.join(name)));
    files
}

/// `n1/stderr.log`, below the folder of all nodes.
fn shown(folder: &RunFolder, path: &Path) -> String {
    let nodes = folder.path().join("nodes");
    path.strip_prefix(nodes)
        .unwrap_or(path)
        .display()
        .to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_ends_with_its_panic_whatever_the_stack() {
        let lines = [
            "one",
            "panic: no log",
            "goroutine 1",
            "main.main()",
            "at 324",
            "+0xbd",
        ];
        assert_eq!(last_of(&lines), &lines[1..4]);
        assert_eq!(last_of(&lines[2..]), &lines[3..]);
        assert_eq!(last_of(&lines[..1]), &lines[..1]);
    }
}
