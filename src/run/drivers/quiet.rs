//! `ANTITHESIS_STOP_FAULTS`: a program by which a test asks for some seconds without faults.

use std::fs::{self, File, Permissions};
use std::io::{BufRead, BufReader};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use basics::{Context, Result};
use parking_lot::Mutex;

const SCRIPT: &str = r#"#!/bin/sh
case $1 in '' | . | *[!0-9.]* | *.*.*) echo "usage: $0 SECONDS" >&2; exit 2 ;; esac
echo "$1" >>"$0.asked"
"#;
/// No run is longer.
const SECONDS_MAX: f64 = 7.0 * 24.0 * 3_600.0;

/// The requests of a run's tests.
pub(crate) struct Quiet {
    pub program: PathBuf,
    /// The requests, and when the last of those read so far ends.
    asked: Mutex<(BufReader<File>, Option<Instant>)>,
}

impl Quiet {
    /// Puts the program into this folder.
    pub(crate) fn new(folder: &Path) -> Result<Self> {
        let program = folder.join("stop-faults");
        let make = || {
            fs::create_dir_all(folder)?;
            fs::write(&program, SCRIPT)?;
            fs::set_permissions(&program, Permissions::from_mode(0o755))?;
            fs::write(program.with_extension("asked"), "")?;
            File::open(program.with_extension("asked"))
        };
        let asked = make().or_failed(format!("failed to write {}", program.display()))?;
        let asked = Mutex::new((BufReader::new(asked), None));
        Ok(Quiet { program, asked })
    }

    /// Returns whether a request is in force. Each counts from the first call after it.
    pub(crate) fn is_asked_for(&self) -> bool {
        let (requests, until) = &mut *self.asked.lock();
        for line in requests.lines().map_while(Result::ok) {
            let seconds = line.parse().map_or(0.0, |it: f64| it.min(SECONDS_MAX));
            let time = Duration::try_from_secs_f64(seconds).unwrap_or_default();
            *until = Some(Instant::now() + time).max(*until);
        }
        until.is_some_and(|it| Instant::now() < it)
    }

    /// Returns whether a request has been read.
    pub(crate) fn was_asked_for(&self) -> bool {
        self.asked.lock().1.is_some()
    }
}
