//! Integration tests for reading, writing and recording histories.

mod binary;
mod consistency;
mod edn;
mod finals;
mod foreign;
mod formats;
mod jepsen_log;
mod jsonl;
mod logged;
mod parts;
mod pasted;
mod polysi;
mod positions;
mod properties;
mod recorder;
mod records;
mod shapes;
mod views;
mod wrapping;

use histories::{Format, History, ReadError};

/// Reads `text` under the name `h`. Detects the format if `format` is `None`.
fn read(text: &str, format: Option<Format>) -> Result<History, ReadError> {
    histories::read("h", text.as_bytes(), format)
}

/// Returns the source line of each event.
fn lines(history: &History) -> Vec<u32> {
    let positions = 0..history.events.len();
    positions
        .filter_map(|position| history.events.line(position))
        .collect()
}

/// Checks that reading `text` fails with exactly `message`.
#[track_caller]
fn refused(text: &str, format: Option<Format>, message: &str) {
    match read(text, format) {
        Ok(history) => panic!("read {} events of:\n{text}", history.events.len()),
        Err(error) => assert_eq!(error.to_string(), message, "for:\n{text}"),
    }
}
