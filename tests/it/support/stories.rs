//! Runs `tests/stories/verify.py`, which holds each line of a story to the history.

use std::process::Command;

use super::{BINARY, Running, there_is};

const VERIFIER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/stories/verify.py");

/// Requires that the verifier has no objection to the runs that these arguments name.
#[track_caller]
pub(crate) fn assert_true(args: &[&str]) {
    if there_is("python3", "--version") {
        let mut command = Command::new("python3");
        command
            .args(["-B", VERIFIER, "--whitewater", BINARY])
            .args(args);
        Running::start(command).finish().expect(0);
    }
}
