//! Writes the files that a node is given.

use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

/// Writes a file and creates its folder. A private key is open only to its owner, because servers
/// such as PostgreSQL refuse any other.
///
/// # Errors
/// Fails if the folder or the file cannot be written.
pub fn write_file(path: &Path, text: &str) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    let is_key = text.starts_with("-----BEGIN PRIVATE KEY-----");
    let mut options = OpenOptions::new();
    options.write(true).create(true).truncate(true);
    let mut file = options
        .mode(if is_key { 0o600 } else { 0o666 })
        .open(path)?;
    file.write_all(text.as_bytes())
}
