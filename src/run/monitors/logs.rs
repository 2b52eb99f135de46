//! Finds failures, errors, crashes, events and assertions in the logs of nodes and tests, and reads log tails.

mod assertions;
mod changes;
mod clients;
mod crashes;
mod errors;
mod events;
mod excuses;
mod log;
mod search;
mod traces;
mod watcher;

use std::fs::File;
use std::io::{Read, Seek, SeekFrom};
use std::path::Path;

use crate::run::system::System;
use crate::store::RunFolder;
pub(crate) use assertions::failures_in;
pub(crate) use crashes::is_tolerated;
pub(crate) use excuses::Excuses;
pub(crate) use watcher::LogWatcher;

/// How many characters of a line are reported.
const LINE_CHARS_MAX: usize = 300;
/// How many lines of a log's tail are reported, and how many bytes are read to find them.
const LAST_LINES: usize = 3;
const LAST_BYTES: u64 = 16 * 1024;

/// Returns the tail or last panic of node `at`'s standard error, or else of its standard output.
/// Returns `None` if both are empty or missing.
pub(crate) fn last_lines(system: &System, folder: &RunFolder, at: usize) -> Option<String> {
    let node = folder.node_path(&system.place(at).name);
    let mut logs = ["stderr.log", "stdout.log"].into_iter();
    logs.find_map(|name| {
        let mut file = File::open(node.join(name)).ok()?;
        let from = file.metadata().ok()?.len().saturating_sub(LAST_BYTES);
        file.seek(SeekFrom::Start(from)).ok()?;
        let mut bytes = Vec::new();
        file.take(LAST_BYTES).read_to_end(&mut bytes).ok()?;
        let text = String::from_utf8_lossy(&bytes);
        let lines = Vec::from_iter(text.lines().filter(|line| !line.trim().is_empty()));
        let shortened = last_of(&lines)
            .iter()
            .map(|line| line.trim().chars().take(LINE_CHARS_MAX));
        let shortened: Vec<String> = shortened.map(Iterator::collect).collect();
        (!shortened.is_empty()).then(|| shortened.join(" | "))
    })
}

/// Returns the first few lines of the last panic, or else the last few lines.
fn last_of<'a>(lines: &'a [&'a str]) -> &'a [&'a str] {
    // The runtime's frames follow the message. They are indented, except for the names of Go's functions.
    let is_frame = |line: &str| line.starts_with([' ', '\t']) || line.contains("panic(");
    let is_panic =
        |line: &&str| (line.contains("panic") || line.contains("fatal error")) && !is_frame(line);
    let last = lines.len().saturating_sub(LAST_LINES);
    let from = lines.iter().rposition(is_panic).unwrap_or(last);
    &lines[from..lines.len().min(from + LAST_LINES)]
}

/// Returns the path relative to the `nodes` folder, such as `n1/stderr.log`, or else to the run's.
fn shown(folder: &RunFolder, path: &Path) -> String {
    let below = path.strip_prefix(folder.path().join("nodes"));
    let below = below.or_else(|_| path.strip_prefix(folder.path()));
    below.unwrap_or(path).display().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_tail_starts_at_the_last_panic() {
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

    #[test]
    fn a_frame_of_the_runtime_is_not_taken_for_the_panic() {
        for lines in [
            [
                "panic: no log",
                "goroutine 1",
                "panic({0x9e5600?})",
                "\t/go/src/runtime/panic.go:860",
            ],
            [
                "thread 'main' panicked",
                "no log",
                "   1: core::panicking::panic_fmt",
                "             at src/panicking.rs:75",
            ],
        ] {
            assert_eq!(last_of(&lines), &lines[..3]);
        }
    }
}
