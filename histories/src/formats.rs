//! Detects, reads and writes history formats.

pub(crate) mod binary;
mod blocks;
pub(crate) mod edn_lines;
mod elle_json;
mod error;
mod fields;
mod foreign;
mod jepsen_log;
mod joined;
pub(crate) mod jsonl;
mod maps;
mod parts;
mod pasted;
mod plain;
mod polysi;
pub mod records;
mod tail;
mod threads;
pub(crate) mod window;
mod wrapping;
mod write;

use std::fmt;
use std::fs::{self, File};
use std::io::{Cursor, Read};
use std::path::Path;
use std::str::FromStr;

use records::{Mapping, standard};
use window::Window;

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

/// The size of the file prefix that format detection tries first.
const PREFIX_BYTES: u64 = 1 << 20;

/// A file up to this size that does not parse is loaded whole, for the second tries that a
/// short file gets.
const PASTED_BYTES_MAX: u64 = 64 << 20;

/// A log may start like EDN, with a comment or a prompt. This many lines tell them apart.
const PREAMBLE_LINES_MAX: usize = 20;

/// A history file format.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, strum::IntoStaticStr)]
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

    /// Returns the name that `--format` accepts.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

impl fmt::Display for Format {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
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
    match format {
        Some(_) => open(path, format).map(|(history, _)| history),
        None => records::open(&[path], None, &Mapping::default()).map(|(history, _)| history),
    }
}

/// Like [`read_file`], but only for a file in a [`Format`], which it also returns.
///
/// # Errors
///
/// Fails in the same cases as `read_file`.
pub fn open(path: &Path, format: Option<Format>) -> Result<(History, Format), ReadError> {
    records::open_as(path, format, &Mapping::default())
}

/// A file whose beginning has been read. It may be a pipe, which cannot be opened again.
struct Opened<'a> {
    path: &'a Path,
    bytes: Vec<u8>,
    /// The file, unless `bytes` are all of it.
    rest: Option<(File, fs::Metadata)>,
}

fn unreadable(error: std::io::Error) -> ReadError {
    ReadErrorKind::Unreadable(error).nowhere()
}

impl<'a> Opened<'a> {
    fn new(path: &'a Path) -> Result<Self, ReadError> {
        let mut file = File::open(path).map_err(unreadable)?;
        let metadata = file.metadata().map_err(unreadable)?;
        let mut bytes = Vec::new();
        let mut beginning = (&mut file).take(PREFIX_BYTES);
        beginning.read_to_end(&mut bytes).map_err(unreadable)?;
        if metadata.len() > HISTORY_BYTES_MAX && parts::own_encoding(&bytes).is_none() {
            return Err(ReadErrorKind::TooLong.nowhere());
        }
        let rest = (bytes.len() as u64 == PREFIX_BYTES).then_some((file, metadata));
        Ok(Opened { path, bytes, rest })
    }

    fn beginning(&self) -> &[u8] {
        &self.bytes
    }

    fn all(self) -> Result<Vec<u8>, ReadError> {
        match self.rest {
            Some((file, metadata)) => {
                let room = Vec::with_capacity(metadata.len().min(HISTORY_BYTES_MAX) as usize);
                all_into(room, Cursor::new(self.bytes).chain(file))
            }
            None => Ok(self.bytes),
        }
    }

    /// Loads and decodes the file if it is compressed, or not in UTF-8.
    fn unwrapped(self) -> Result<Self, ReadError> {
        if !wrapping::is_wrapped(&self.bytes) {
            return Ok(self);
        }
        let (path, rest) = (self.path, None);
        let bytes = wrapping::unwrap(&self.all()?)?;
        Ok(Opened { path, bytes, rest })
    }

    /// Streams the file in blocks if its type and format allow. Otherwise loads it whole.
    fn read(
        self,
        format: Option<Format>,
        mapping: &Mapping,
    ) -> Result<(History, Format), ReadError> {
        let Opened { path, bytes, rest } = self.unwrapped()?;
        let name = &path.display().to_string();
        let Some((file, metadata)) = rest else {
            return read_loaded(name, &bytes, format, mapping);
        };
        // A pipe cannot be read again, as mapping its fields may require.
        let can_stream = metadata.is_file() || standard::mappable(&bytes).is_none();
        let recognised = format.or_else(|| detect(&bytes).ok());
        let Some(recognised) = recognised.filter(|_| can_stream) else {
            return read_loaded(name, &all(bytes.chain(file))?, format, mapping);
        };
        let history = match recognised {
            Format::Jsonl if metadata.is_file() => jsonl::read(file, metadata.len()),
            Format::Edn if metadata.is_file() => edn_lines::read(file, metadata.len()),
            format => read_source(bytes.chain(file), metadata.len(), format),
        };
        let load = || fs::read(path).map_err(unreadable);
        match history.map(|history| (history, recognised)) {
            read if !metadata.is_file() => read,
            Err(error) if metadata.len() <= PASTED_BYTES_MAX && pasted::may_cause(&error.kind) => {
                read_loaded(name, &load()?, format, mapping)
            }
            read => standard::review(read, (name, &bytes), format, || Ok(load()?.into()), mapping),
        }
    }
}

/// Reads the source to its end. Fails if it exceeds `HISTORY_BYTES_MAX`.
fn all(source: impl Read) -> Result<Vec<u8>, ReadError> {
    all_into(Vec::new(), source)
}

fn all_into(mut bytes: Vec<u8>, source: impl Read) -> Result<Vec<u8>, ReadError> {
    let mut source = source.take(HISTORY_BYTES_MAX + 1);
    source.read_to_end(&mut bytes).map_err(unreadable)?;
    match bytes.len() as u64 > HISTORY_BYTES_MAX {
        true => Err(ReadErrorKind::TooLong.nowhere()),
        false => Ok(bytes),
    }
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
    let mapping = Mapping::default();
    if let (None, Some(layout)) = (format, records::detect(bytes, &mapping, false)) {
        return records::read(name, bytes, layout, &mapping);
    }
    let read = read_loaded(name, bytes, format, &mapping).map_err(|error| ReadError {
        file: name.to_owned(),
        ..error
    });
    read.map(|(history, _)| history)
}

fn read_loaded(
    name: &str,
    bytes: &[u8],
    format: Option<Format>,
    mapping: &Mapping,
) -> Result<(History, Format), ReadError> {
    if wrapping::is_wrapped(bytes) {
        return read_loaded(name, &wrapping::unwrap(bytes)?, format, mapping);
    }
    standard::review(
        read_bytes(bytes, format),
        (name, bytes),
        format,
        || Ok(bytes.into()),
        mapping,
    )
}

/// Reads events with the standard names, if need be as pasted text.
fn read_bytes(bytes: &[u8], format: Option<Format>) -> Result<(History, Format), ReadError> {
    let error = match read_text(bytes, format) {
        Err(error) if pasted::may_cause(&error.kind) => error,
        read => return read,
    };
    match pasted::plain(bytes).map(|text| read_text(text.as_bytes(), format)) {
        Some(Ok((mut history, format))) if !history.events.is_empty() => {
            history.events.notes.push(pasted::NOTE.to_owned());
            Ok((history, format))
        }
        // The reader that got further has found the real fault.
        Some(Err(later)) if later.line > error.line => Err(later),
        _ => Err(error),
    }
}

/// Parses `bytes` without unwrapping them or cleaning up pasted text.
fn read_text(bytes: &[u8], named: Option<Format>) -> Result<(History, Format), ReadError> {
    let format = match named {
        Some(format) => format,
        None => detect(bytes)?,
    };
    let history = match format {
        Format::Jsonl => jsonl::read(Cursor::new(bytes), bytes.len() as u64),
        Format::Edn => edn_lines::read(Cursor::new(bytes), bytes.len() as u64),
        format => read_source(bytes, bytes.len() as u64, format),
    };
    match history {
        // Only the first line was like Porcupine's.
        Err(_) if named.is_none() && format == Format::PorcupineKv => {
            read_text(bytes, Some(Format::Edn))
        }
        history => Ok((history?, format)),
    }
}

/// Reads a history of about `length` bytes, buffering as little as the format allows.
fn read_source(source: impl Read, length: u64, format: Format) -> Result<History, ReadError> {
    match format {
        // The JSON lines reader may need to rewind.
        Format::Jsonl => read_bytes(&all(source)?, Some(format)).map(|(history, _)| history),
        Format::Binary => binary::read(source, length),
        Format::JepsenLog => jepsen_log::read(source),
        Format::Edn => maps::read_edn(Window::new(source)),
        Format::ElleJson => elle_json::read(Window::new(source)),
        Format::PorcupineKv => maps::read_porcupine_kv(source),
    }
}

/// Detects the format from the start of a file.
///
/// # Errors
///
/// Fails if the file is empty or in no known format.
pub fn detect(bytes: &[u8]) -> Result<Format, ReadError> {
    if bytes.starts_with(&binary::MAGIC) {
        return Ok(Format::Binary);
    }
    if wrapping::is_wrapped(bytes) {
        return detect(&wrapping::unwrap(bytes)?);
    }
    let bytes = bytes.strip_prefix(BYTE_ORDER_MARK).unwrap_or(bytes);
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
        Some(b'{') if maps::is_porcupine_kv(start) => Ok(Format::PorcupineKv),
        Some(b'(' | b'#' | b';') if jepsen_log::is_log(start, PREAMBLE_LINES_MAX) => {
            Ok(Format::JepsenLog)
        }
        Some(b'{' | b'(' | b'#' | b'^' | b';') => Ok(Format::Edn),
        Some(b'[') if begins(slurped.and_then(|element| inside(element, b'{')), b"\"") => {
            Ok(Format::ElleJson)
        }
        Some(b'[') if begins(element, b"{]#^;") => Ok(Format::Edn),
        Some(_) if jepsen_log::is_log(start, DETECTION_LINES_MAX) => Ok(Format::JepsenLog),
        Some(_) if jepsen_log::is_of_test(start) => Ok(Format::JepsenLog),
        Some(_) if start.starts_with(b"JEPSEN") => {
            let what = "is in Jepsen's binary format (hint: name the history.edn beside it)";
            Err(ReadErrorKind::Malformed(what.to_owned()).nowhere())
        }
        Some(_) => Err(ReadErrorKind::Unrecognised.nowhere()),
    }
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

/// Some editors write this at the start of a file.
const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();
