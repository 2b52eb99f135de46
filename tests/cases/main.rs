//! Histories that other people recorded. They are not part of the repository, so `cargo test` leaves
//! these tests out: `WHITEWATER_CASES=FOLDER cargo test --test cases` runs them.

#![allow(clippy::unwrap_used)]

mod reading;
mod verdicts;

use std::path::PathBuf;

/// Returns the folder of cases.
fn folder() -> PathBuf {
    let folder = std::env::var_os("WHITEWATER_CASES");
    folder.expect("WHITEWATER_CASES names a folder").into()
}
