//! Errors from reading a history.

use std::fmt;
use std::io;

use crate::formats::foreign::Span;
use crate::formats::{HISTORY_BYTES_MAX, VERSION};
use crate::validate::{At, Inconsistency};

/// An error from reading a history, with its location.
#[derive(Debug, thiserror::Error)]
pub struct ReadError {
    /// The history's name, usually its path.
    pub(crate) file: String,
    /// The 1-based line, if the error has one.
    pub line: Option<u32>,
    /// The 1-based column in characters, if known.
    pub(crate) column: Option<u32>,
    /// The cause.
    pub kind: ReadErrorKind,
}

/// The reason that a history cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ReadErrorKind {
    /// An I/O error occurred.
    #[error("cannot be read: {0}")]
    Unreadable(io::Error),
    /// It is longer than `formats::HISTORY_BYTES_MAX`.
    #[error("is longer than {HISTORY_BYTES_MAX} bytes")]
    TooLong,
    /// The file is empty.
    #[error("is empty: expected a history")]
    Empty,
    /// The format is not recognised.
    #[error(
        "is in no known format of histories (hint: name one of jsonl, binary, jepsen-log, edn, \
         elle-json, porcupine-kv, json-records, csv and polysi)"
    )]
    Unrecognised,
    /// It is compressed, or an archive, whose contents this command prints.
    #[error("is compressed (hint: {0} | whitewater check - …)")]
    Compressed(&'static str),
    /// It is in no encoding that is read.
    #[error(
        "expected UTF-8 text, or UTF-16 with a byte order mark, found other bytes (hint: save it as \
         UTF-8, as iconv -f WINDOWS-1252 -t UTF-8 FILE does with a file from Windows)"
    )]
    NotText,
    /// It is a Whitewater history of a version this program does not know.
    #[error(
        "has format version {found}, and only version {VERSION} is known here (hint: use the \
         Whitewater that recorded it, or a newer one)"
    )]
    Version {
        /// The version that the file declares.
        found: String,
    },
    /// The file violates its format.
    #[error("{0}")]
    Malformed(String),
    /// The file is truncated.
    #[error("is cut off: {0}")]
    CutOff(String),
    /// A chunk of a binary history fails its checksum.
    #[error(
        "chunk {chunk}, events {first} to {}, is damaged: its checksum is wrong",
        last.map_or("?".to_owned(), |last| last.saturating_sub(1).to_string())
    )]
    Damaged {
        /// Its number, from 0.
        chunk: usize,
        /// The position of its first event.
        first: usize,
        /// The position after its last event, where that is known.
        last: Option<usize>,
    },
    /// Time steps back further than a race between recording threads can explain.
    #[error(
        "time steps back by {} here, further than threads that race to a log: the events may be in \
         another order (hint: sort them by time; or leave the times out, or give every event its \
         index, where the order of the file is the true one)",
        Span(*back_ns)
    )]
    Unordered {
        /// How far time steps back.
        back_ns: u64,
    },
    /// It contradicts itself.
    #[error("the history contradicts itself: {}", .0.contradiction)]
    Inconsistent(Inconsistency),
    /// The history names no processes, and is inconsistent when read as a single process.
    #[error(
        "no operation names a process, so that one, 0, is taken to have called them all; but then {} \
         (hint: give every operation its process)",
        .0.contradiction
    )]
    InconsistentAlone(Box<Inconsistency>),
}

impl ReadErrorKind {
    pub(crate) fn nowhere(self) -> ReadError {
        ReadError {
            file: String::new(),
            line: None,
            column: None,
            kind: self,
        }
    }

    pub(crate) fn at_line(self, line: usize) -> ReadError {
        ReadError {
            line: Some(u32::try_from(line).unwrap_or(u32::MAX)),
            ..self.nowhere()
        }
    }

    pub(crate) fn at(self, (line, column): (u32, u32)) -> ReadError {
        ReadError {
            line: Some(line),
            column: Some(column),
            ..self.nowhere()
        }
    }
}

impl ReadError {
    /// Names the file, unless it names one.
    pub(crate) fn in_file(mut self, name: &str) -> Self {
        if self.file.is_empty() {
            name.clone_into(&mut self.file);
        }
        self
    }

    /// Adapts an inconsistency error for a history that names no processes.
    pub(crate) fn for_single_process(self) -> Self {
        let kind = match self.kind {
            ReadErrorKind::Inconsistent(found) => ReadErrorKind::InconsistentAlone(Box::new(found)),
            kind => kind,
        };
        ReadError { kind, ..self }
    }
}

/// Converts a byte offset in `line` to a 1-based character column.
pub(crate) fn column(line: &str, offset: usize) -> u32 {
    let before = line.get(..offset).unwrap_or(line);
    let chars = u32::try_from(before.chars().count());
    chars.unwrap_or(u32::MAX).saturating_add(1)
}

impl fmt::Display for ReadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.file.is_empty() {
            "history"
        } else {
            &self.file
        })?;
        if let Some(line) = self.line {
            write!(f, ":{line}")?;
        }
        if let Some(column) = self.column {
            write!(f, ":{column}")?;
        }
        write!(f, ": {}", self.kind)
    }
}

impl From<ReadError> for basics::Error {
    fn from(error: ReadError) -> Self {
        basics::Error::usage(error)
    }
}

/// Keeps the event's line number, if it has one.
impl From<Inconsistency> for ReadError {
    fn from(inconsistency: Inconsistency) -> Self {
        let at = inconsistency.at;
        let kind = ReadErrorKind::Inconsistent(inconsistency);
        match at {
            At::Line(line) => kind.at_line(line as usize),
            At::Index(_) => kind.nowhere(),
        }
    }
}
