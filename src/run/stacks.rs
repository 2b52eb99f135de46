//! Shows where the threads of stuck nodes wait.
//!
//! A Go program ends when it prints its stacks, and a debugger stops a process. So this comes after
//! all that a verdict rests on, or just before a node is killed anyway.

mod dump;
mod ranking;

use std::collections::HashMap;
use std::fmt::Write;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use cluster::crash::threads;
use faults::Name;

use super::backends::Backend;
use crate::notes::ending::{Stacks, WaitingThreads};
use crate::store::RunFolder;
use crate::units::amount;
use dump::Dump;
use ranking::Group;

pub(super) const STOP_FILE: &str = "stacks-at-stop.txt";

/// A server that forks for each client may have hundreds, and its first ones do the work.
const PROCESSES_MAX: usize = 6;

/// Takes the stacks of every node that runs on this machine, and writes them to [`Stacks::FILE`].
/// Returns `None` if there is none.
pub(super) fn take(backend: &dyn Backend, folder: &RunFolder) -> Option<Stacks> {
    let nodes = backend.target().nodes();
    let dumps = thread::scope(|scope| {
        // All at once, since the end of one node changes what its peers do.
        let taking = Vec::from_iter(nodes.iter().map(|node| {
            let (pids, path) = (backend.pids(node), folder.node_path(node));
            scope.spawn(move || dump::of_node(&pids[..pids.len().min(PROCESSES_MAX)], &path))
        }));
        Vec::from_iter(
            taking
                .into_iter()
                .map(|dump| dump.join().unwrap_or_default()),
        )
    });
    let dumps = Vec::from_iter(
        nodes
            .iter()
            .zip(dumps)
            .filter(|(_, dump)| !dump.text.is_empty()),
    );
    store(&dumps, folder, Stacks::FILE)
}

/// Returns what writes the stacks of the first node that does not stop in time to [`STOP_FILE`]. The
/// run goes on, so nothing may be printed into the node's logs.
pub(super) fn of_overdue_stop(folder: RunFolder) -> impl Fn(&str, &[i32]) + Send + Sync {
    let is_taken = AtomicBool::new(false);
    move |node, pids| {
        if !is_taken.swap(true, Ordering::Relaxed) {
            let dump = dump::from_outside(&pids[..pids.len().min(PROCESSES_MAX)]);
            store(&[(&node.into(), dump)], &folder, STOP_FILE);
        }
    }
}

fn store(dumps: &[(&Name, Dump)], folder: &RunFolder, file: &str) -> Option<Stacks> {
    dumps.first()?;
    let groups = ranking::ranked(
        dumps
            .iter()
            .map(|(node, dump)| (&***node, threads::in_dump(&dump.text))),
    );
    let mut text = String::new();
    for Group {
        node,
        count,
        thread,
    } in &groups
    {
        let _ = writeln!(
            text,
            "{node}: {}, {:?}",
            amount(*count, "thread"),
            thread.activity
        );
        text.extend(thread.frames.iter().map(|frame| format!("    {frame}\n")));
        text.push('\n');
    }
    for (node, dump) in dumps {
        let _ = writeln!(text, "==== All threads of {node} ====\n{}", dump.text);
    }
    if let Err(error) = folder.write(file, basics::secrets::hide(&text).as_bytes()) {
        tracing::warn!(%error, "the stacks were not written");
    }
    // Only the judge can tell which nodes are stuck.
    let mut counts = HashMap::new();
    let waiting = groups.into_iter().filter(|group| {
        let count = counts.entry(group.node).or_insert(0);
        *count += 1;
        group.thread.activity != threads::Activity::Other && *count <= Stacks::NAMED_MAX
    });
    let waiting = waiting.map(|group| WaitingThreads {
        node: group.node.to_owned(),
        count: group.count,
        frames: group.thread.frames,
    });
    Some(Stacks {
        waiting: waiting.collect(),
        remedy: dumps
            .iter()
            .find_map(|(_, dump)| dump.remedy)
            .map(String::from),
    })
}
