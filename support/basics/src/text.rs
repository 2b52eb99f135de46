//! Reads a file of settings, such as a definition or a plan.

use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

/// A plan with a hundred thousand faults is shorter.
const BYTES_MAX: u64 = 64 << 20;
/// Binary data shows within this many bytes.
const START_BYTES: u64 = 8 << 10;
const NO_TEXT: &str = "it is not UTF-8 text";

/// Like [`std::fs::read_to_string`], but gives up early on binary data and on a file that is too long.
///
/// # Errors
/// Fails in those cases, and if the file cannot be read or is not UTF-8.
pub fn read_text(path: impl AsRef<Path>) -> io::Result<String> {
    let invalid = |why: &str| io::Error::new(ErrorKind::InvalidData, why);
    let (file, mut bytes) = (File::open(path)?, Vec::new());
    (&file).take(START_BYTES).read_to_end(&mut bytes)?;
    // Of a short file, the parser can name the line.
    if bytes.len() as u64 == START_BYTES && bytes.contains(&0) {
        return Err(invalid(NO_TEXT));
    }
    file.take(BYTES_MAX).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > BYTES_MAX {
        return Err(invalid(&format!(
            "it is longer than {} MiB",
            BYTES_MAX >> 20
        )));
    }
    String::from_utf8(bytes).map_err(|_| invalid(NO_TEXT))
}

#[cfg(all(test, unix))]
mod tests {
    #[test]
    fn endless_zeros_are_refused() {
        let error = super::read_text("/dev/zero").expect_err("no text");
        assert_eq!(error.to_string(), "it is not UTF-8 text");
    }
}
