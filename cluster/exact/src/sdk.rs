//! The names of the files into which programs write the lines of the Antithesis SDK.
//!
//! An SDK may empty its file, and write from the start. So each `open` of the path that it was told
//! gets a file of its own: from the supervisor in a deterministic run, and otherwise from the init.

/// The folder that has a folder for each start of a program.
pub const FOLDER: &str = "sdk";
/// The file there that an SDK is told to open.
pub const OFFERED: &str = "local.jsonl";

/// Returns the name of the file that the `open` with this number gets.
pub fn own_file(number: u64) -> String {
    format!("local-{number}.jsonl")
}

/// The reverse of [`own_file`].
pub fn number_of(name: &str) -> Option<u64> {
    let number = name.strip_prefix("local-")?.strip_suffix(".jsonl")?;
    number.parse().ok()
}
