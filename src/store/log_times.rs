//! Timestamps for node log lines, relative to the start of the run.
//!
//! The log is not modified. A separate index, `NAME.times`, has lines `LENGTH MILLISECONDS` that
//! record when the log was first seen at each length.

use std::fs;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::time::Duration;

const EXTENSION: &str = "times";

/// Writes the index of a log.
pub(crate) fn write(log: &Path, lengths: impl Iterator<Item = (u64, Duration)>) -> io::Result<()> {
    let lines = lengths.map(|(length, at)| format!("{length} {}\n", at.as_millis()));
    fs::write(
        log.with_added_extension(EXTENSION),
        lines.collect::<String>(),
    )
}

/// A line of a log.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Line {
    pub number: u64,
    /// `None` if it came after the index was written, as a dump of stacks does.
    pub time_ms: Option<u64>,
    pub text: String,
}

/// Returns the logs below a folder in order: those with an index, and standard streams with output.
pub(crate) fn logs_in(folder: &Path) -> Vec<PathBuf> {
    let mut logs = Vec::new();
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        let is_stream = ["stderr.log", "stdout.log"]
            .iter()
            .any(|it| path.ends_with(it));
        let is_log = path.with_added_extension(EXTENSION).is_file()
            || is_stream && entry.metadata().is_ok_and(|it| it.len() > 0);
        match entry.file_type() {
            Ok(kind) if kind.is_dir() => logs.extend(logs_in(&path)),
            Ok(kind) if kind.is_file() && is_log => logs.push(path),
            _ => {}
        }
    }
    logs.sort();
    logs
}

/// Reads the lines of a log, each with the time of its first byte.
pub(crate) fn read(log: &Path) -> io::Result<impl Iterator<Item = Line> + use<>> {
    let index = fs::read_to_string(log.with_added_extension(EXTENSION)).unwrap_or_default();
    let entry = |line: &str| {
        line.split_once(' ')
            .and_then(|(length, time)| length.parse().ok().zip(time.parse().ok()))
    };
    let index: Vec<(u64, u64)> = index.lines().map_while(entry).collect();
    let lines = BufReader::new(fs::File::open(log)?)
        .split(b'\n')
        .map_while(Result::ok);
    Ok((1..).zip(lines).scan(0, move |offset, (number, bytes)| {
        let entry = index.get(index.partition_point(|(length, _)| length <= offset));
        *offset += bytes.len() as u64 + 1;
        Some(Line {
            number,
            time_ms: entry.map(|(_, time_ms)| *time_ms),
            text: String::from_utf8_lossy(&bytes).into_owned(),
        })
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_has_the_time_at_which_it_began() {
        let folder = tempfile::tempdir().unwrap();
        let log = folder.path().join("stderr.log");
        fs::write(&log, "a\nb\ncc\nd\nlate").unwrap();
        write(
            &log,
            [(4, 10), (5, 20), (8, 30)]
                .map(|(length, ms)| (length, Duration::from_millis(ms)))
                .into_iter(),
        )
        .unwrap();
        let lines: Vec<String> = read(&log)
            .unwrap()
            .map(|it| format!("{} {} {}", it.number, it.time_ms.unwrap_or(99), it.text))
            .collect();
        assert_eq!(
            lines,
            ["1 10 a", "2 10 b", "3 20 cc", "4 30 d", "5 99 late"]
        );
        let without_index = folder.path().join("stdout.log");
        fs::write(&without_index, "late").unwrap();
        assert_eq!(read(&without_index).unwrap().count(), 1);
        assert_eq!(logs_in(folder.path()), [log, without_index]);
    }
}
