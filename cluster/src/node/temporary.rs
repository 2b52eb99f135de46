//! Keeps a node's temporary directory from growing with each restart. This runs in the node's init.

use std::fs::{self, DirEntry};
use std::path::Path;

use crate::trace::OrWarn;

/// Names the directory that Whitewater has made for the node. Its `TMPDIR` may be another.
pub(super) const OWN_DIRECTORY: &str = "WHITEWATER_INIT_TEMPORARY";

/// A name with so many hexadecimal digits in a row was made up at random.
const RANDOM_DIGITS_MIN: usize = 8;

/// Removes the native libraries that the node's earlier starts have unpacked under random names, as
/// a JVM does at each start. Other files stay until the run ends, since the node may need them.
pub(super) fn remove_unpacked_libraries(directory: &Path) {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    for library in entries.filter(is_unpacked_library) {
        fs::remove_file(library.path()).or_warn("remove an unpacked library");
    }
}

fn is_unpacked_library(entry: &DirEntry) -> bool {
    let name = entry.file_name();
    let name = name.as_encoded_bytes();
    let mut digits = name.split(|byte| !byte.is_ascii_hexdigit());
    name.ends_with(b".so")
        && digits.any(|run| run.len() >= RANDOM_DIGITS_MIN)
        && entry.file_type().is_ok_and(|kind| kind.is_file())
}
