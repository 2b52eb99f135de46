//! Detects, reads and writes history formats.

pub(crate) mod binary;
mod error;
pub(crate) mod fields;
mod foreign;
mod input;
mod jepsen_log;
mod joined;
pub(crate) mod jsonl;
pub(crate) mod lines;
mod parts;
mod pasted;
mod plain;
mod polysi;
pub mod records;
mod tail;
mod threads;
mod write;

use std::path::Path;
use std::str::FromStr;

use records::{Input, Mapping};

pub use binary::{CHUNK_EVENTS_MAX, write_binary};
pub use error::{ReadError, ReadErrorKind};
pub(crate) use jsonl::VERSION;
pub use jsonl::write_jsonl;
pub use parts::Parts;
pub use tail::Tail;
pub use write::{CannotExpress, WriteError, compare, left_out, write};

use crate::history::History;

/// The longest history that is read from a pipe or in a foreign format, in bytes. Files that
/// Whitewater wrote have no limit; see [`Parts`].
pub(crate) const HISTORY_BYTES_MAX: u64 = 4 << 30;

/// Format detection searches this many lines of a log for an operation.
const DETECTION_LINES_MAX: usize = 100_000;

/// A log may start like EDN, with a comment or a prompt. This many lines tell them apart.
const PREAMBLE_LINES_MAX: usize = 20;

/// A history file format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, strum::IntoStaticStr, strum::Display)]
#[strum(serialize_all = "kebab-case")]
pub enum Format {
    /// Whitewater's text format: one JSON object per line, with an optional header.
    Jsonl,
    /// Whitewater's binary format: checksummed chunks of columns.
    Binary,
    /// The text log that Jepsen prints while it runs, or its `history.txt`.
    JepsenLog,
    /// The input of `elle-cli`: a JSON array or sequence of operations.
    ElleJson,
    /// Jepsen's `history.edn`: a list or sequence of operation maps.
    Edn,
    /// The key-value histories in Porcupine's tests: one EDN map per line.
    PorcupineKv,
}

/// A format that histories are recorded in.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub enum Encoding {
    /// Human-readable JSON lines.
    #[default]
    Jsonl,
    /// Compact binary chunks.
    Binary,
}

impl Encoding {
    /// All encodings.
    pub const ALL: [Encoding; 2] = [Encoding::Jsonl, Encoding::Binary];

    /// Returns the corresponding format.
    pub fn format(self) -> Format {
        match self {
            Encoding::Jsonl => Format::Jsonl,
            Encoding::Binary => Format::Binary,
        }
    }

    /// Returns the file name of a run's history in this encoding.
    pub fn file_name(self) -> &'static str {
        match self {
            Encoding::Jsonl => "history.jsonl",
            Encoding::Binary => "history.bin",
        }
    }
}

/// The error for an unknown format name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown format {0:?}: expected jsonl, binary, jepsen-log, edn, elle-json or porcupine-kv")]
pub struct UnknownFormat(pub String);

impl Format {
    /// Every format.
    pub const ALL: [Format; 6] = [
        Format::Jsonl,
        Format::Binary,
        Format::JepsenLog,
        Format::Edn,
        Format::ElleJson,
        Format::PorcupineKv,
    ];

    fn is_edn(self) -> bool {
        matches!(self, Format::Edn | Format::PorcupineKv)
    }

    /// Returns the name that `--format` accepts.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl FromStr for Format {
    type Err = UnknownFormat;

    fn from_str(name: &str) -> Result<Self, UnknownFormat> {
        let named = Self::ALL.into_iter().find(|format| format.name() == name);
        named.ok_or_else(|| UnknownFormat(name.to_owned()))
    }
}

/// Reads a history file. Detects the format if `format` is `None`.
///
/// # Errors
///
/// Fails if the file cannot be read, and in the same cases as [`read`].
pub fn read_file(path: &Path, format: Option<Format>) -> Result<History, ReadError> {
    let mapping = Mapping {
        format,
        ..Mapping::default()
    };
    Ok(records::read(&[Input::open(path, &mapping)?], &mapping)?.0)
}

/// Reads a history from `bytes`. Detects the format if `format` is `None`. Error messages refer to
/// the history as `name`.
///
/// The returned history is consistent, and its times are in order.
///
/// # Errors
///
/// Fails if the format is not recognised, or if a line is malformed, truncated or inconsistent with
/// another. The error names the line. [`Format::Jsonl`] allows a truncated last line.
pub fn read(name: &str, bytes: &[u8], format: Option<Format>) -> Result<History, ReadError> {
    read_mapped(
        name,
        bytes,
        &Mapping {
            format,
            ..Mapping::default()
        },
    )
}

/// Like [`read`], with all that the user says of the file.
///
/// # Errors
///
/// As [`records::read`].
pub fn read_mapped(name: &str, bytes: &[u8], mapping: &Mapping) -> Result<History, ReadError> {
    Ok(records::read(&[Input::new(name, bytes, None, mapping)?], mapping)?.0)
}

/// Detects the format from the start of a file.
///
/// # Errors
///
/// Fails if the file is empty or in no known format.
pub fn detect(bytes: &[u8]) -> Result<Format, ReadError> {
    match bytes.starts_with(&binary::MAGIC) {
        true => Ok(Format::Binary),
        false => format_of(input::decode(bytes).0.as_bytes()),
    }
}

/// Detects the format of a text.
fn format_of(bytes: &[u8]) -> Result<Format, ReadError> {
    let start = after_comments(bytes);
    let (object, element) = (inside(start, b'{'), inside(start, b'['));
    // `jq -s` puts an array into another.
    let slurped = element.map(|element| inside(element, b'[').unwrap_or(element));
    let begins = |text: Option<&[u8]>, bytes: &[u8]| {
        text.and_then(<[u8]>::first)
            .is_some_and(|first| bytes.contains(first))
    };
    match start.first() {
        None => Err(ReadErrorKind::Empty.nowhere()),
        Some(b'{') if begins(object, b"\"") => Ok(Format::Jsonl),
        Some(b'{') if is_porcupine_kv(start) => Ok(Format::PorcupineKv),
        Some(b'(' | b'#' | b';') if jepsen_log::is_log(start, PREAMBLE_LINES_MAX) => {
            Ok(Format::JepsenLog)
        }
        Some(b'{' | b'(' | b'#' | b'^' | b';') => Ok(Format::Edn),
        Some(b'[') if begins(slurped.and_then(|element| inside(element, b'{')), b"\"") => {
            Ok(Format::ElleJson)
        }
        Some(b'[') if begins(element, b"{]#^;") => Ok(Format::Edn),
        Some(_) if polysi::begins(start) => Err(ReadErrorKind::Unrecognised.nowhere()),
        Some(_) if jepsen_log::is_log(start, DETECTION_LINES_MAX) => Ok(Format::JepsenLog),
        Some(_) if jepsen_log::is_of_test(start) => Ok(Format::JepsenLog),
        Some(_) => Err(ReadErrorKind::Unrecognised.nowhere()),
    }
}

/// Returns true if the first line is an operation of a key-value history.
fn is_porcupine_kv(text: &[u8]) -> bool {
    let line = text.split(|byte| *byte == b'\n').next().unwrap_or_default();
    let first = crate::edn::first_value(&String::from_utf8_lossy(line)).unwrap_or_default();
    let text_of = |name| first.get(name)?.as_text();
    matches!(text_of("f"), Some("get" | "put" | "append")) && text_of("key").is_some()
}

/// Strips a leading `byte` and the whitespace and comments after it.
fn inside(text: &[u8], byte: u8) -> Option<&[u8]> {
    Some(after_comments(text.strip_prefix(&[byte])?))
}

/// Skips leading whitespace and comment lines that start with `#` and no EDN.
fn after_comments(text: &[u8]) -> &[u8] {
    let mut rest = text.trim_ascii_start();
    while let [b'#', b' ' | b'\t' | b'#' | b'!' | b'\r' | b'\n', ..] = rest {
        let newline = rest.iter().position(|byte| *byte == b'\n');
        rest = rest[newline.unwrap_or(rest.len())..].trim_ascii_start();
    }
    rest
}
