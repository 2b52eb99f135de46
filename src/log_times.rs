//! When each line of a node's log was written, in the run's time.
//!
//! The log stays as the node wrote it. `NAME.times` beside it has lines `LENGTH MILLISECONDS`: the log
//! was first seen with that length at that time.

use std::fs;
use std::io;
use std::path::Path;
use std::time::Duration;

const EXTENSION: &str = "times";

/// Writes the index of a log.
pub fn write(log: &Path, lengths: impl Iterator<Item = (u64, Duration)>) -> io::Result<()> {
    let lines = lengths.map(|(length, at)| format!("{length} {}\n", at.as_millis()));
    fs::write(
        log.with_added_extension(EXTENSION),
        lines.collect::<String>(),
    )
}
