//! Log file formats and their compatibility.
//!
//! Format 1 starts with the first record. Format 2 has a header line before the records. A node
//! that writes format 2 reads both formats. A node that writes format 1 reads only format 1.

use std::io;

use clap::ValueEnum;

/// The format of the log's file.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub enum LogFormat {
    /// Records, and nothing else.
    #[default]
    #[value(name = "1")]
    One,
    /// A line that names the format, and the same records.
    #[value(name = "2")]
    Two,
}

/// The prefix of a header line. Read as a record length, it would exceed the maximum.
const NAME: &[u8] = b"raft-kv log ";

impl LogFormat {
    /// Returns the header that precedes the first record.
    pub(super) fn head(self) -> &'static [u8] {
        match self {
            LogFormat::One => b"",
            LogFormat::Two => b"raft-kv log 2\n",
        }
    }

    /// Detects the format of `log`.
    ///
    /// # Errors
    /// Fails if a node that writes format `self` cannot read the log.
    pub(super) fn detect(self, log: &[u8]) -> io::Result<LogFormat> {
        let found = match number_of(log) {
            None => return Ok(LogFormat::One),
            Some(2) if self == LogFormat::Two => return Ok(LogFormat::Two),
            Some(number) => number,
        };
        let (known, hint) = match found {
            2 => (1, "start it with --log-format 2"),
            _ => (2, "start the version that wrote it"),
        };
        Err(io::Error::new(
            io::ErrorKind::Unsupported,
            format!(
                "a newer version wrote it in format {found}, and this one reads formats up to \
                 {known} (hint: {hint})"
            ),
        ))
    }
}

/// Returns the format number in the header line, or `None` if the line is missing or damaged.
fn number_of(log: &[u8]) -> Option<u32> {
    let rest = log.strip_prefix(NAME)?;
    let end = rest.iter().take(10).position(|byte| *byte == b'\n')?;
    std::str::from_utf8(&rest[..end]).ok()?.parse().ok()
}
