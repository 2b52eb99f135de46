//! Reads logs with any names for their fields: one record for each operation, or two events.
//!
//! ```text
//! {"ClientId":0,"Input":{"Op":"put","Key":"a","Value":"1"},"Call":10,"Output":{},"Return":20}
//! ```
//!
//! `logged` removes a logger's envelope. `json`, `edn` and `csv` yield rows as maps, and `shape` tells records, events and metadata apart.
//! `roles` finds what each field stands for. `pairs` matches events, which then count as one record.
//! `table` makes an operation of each record, and `timeline` sorts their calls and returns.

mod batches;
mod calls;
mod csv;
mod edn;
mod guesses;
mod json;
mod literals;
mod logged;
mod mapping;
mod metadata;
mod names;
mod outcomes;
mod pairs;
mod roles;
mod screening;
mod shape;
pub(super) mod standard;
mod successes;
mod suspects;
mod table;
mod timeline;
mod times;
mod unwritten;
mod whole;

use std::borrow::Cow;
use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;

use super::error::{ReadError, ReadErrorKind};
use super::{BYTE_ORDER_MARK, Format, Opened, polysi, wrapping};
use crate::history::History;
use crate::scanner::SyntaxError;
use crate::value::Value;
pub use guesses::Guess;
pub use mapping::Mapping;
pub(crate) use outcomes::hints_at_failure;
pub use screening::{PREAMBLE_BYTES_MAX, is_binary};
use table::{Row, Table};

/// A format whose fields are mapped, or that lists the steps of transactions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Layout {
    /// One JSON object for each operation or event: in a sequence, or in arrays.
    JsonRecords,
    /// A table with one row for each operation or event.
    Csv,
    /// Lines `r(key,value,session,transaction)` and `w(…)`, as PolySI, Plume and AWDIT read them.
    Polysi,
}

impl Layout {
    /// Every layout.
    pub const ALL: &[Layout] = &[Layout::JsonRecords, Layout::Csv, Layout::Polysi];

    /// Returns the name that `--format` accepts.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// What is known of a history that was read in a [`Layout`].
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Origin {
    /// What was assumed in reading it.
    pub assumptions: Vec<String>,
    /// Whether its processes are not the real clients, which were unnamed or overlapped themselves.
    pub lacks_sessions: bool,
    /// Whether its reads and writes carry versions.
    pub has_versions: bool,
    /// What its rows were taken for, and the role of each field.
    pub reading: Option<String>,
    /// The initial value that its metadata gives.
    pub initial: Option<Value>,
    /// What had to be guessed, each with the indexes of the invocations that it is about.
    pub guesses: guesses::Guessed,
    /// The outputs that [`Guess::Timeout`] is about, by the indexes of their invocations.
    pub withheld_outputs: HashMap<u64, Value>,
    /// Whether its events have another order than in the files.
    is_reordered: bool,
    files: Vec<String>,
    /// The file of each event, if there are several.
    file_of: Vec<u32>,
    literals: HashMap<u64, String>,
}

impl Origin {
    /// Returns the name of the file that the event with this index is from.
    pub fn file(&self, index: u64) -> &str {
        let number = self.file_of.get(index as usize).copied().unwrap_or(0);
        self.files.get(number as usize).map_or("", String::as_str)
    }
}

impl History {
    /// Returns what is known of it, if it was read in a [`Layout`].
    pub fn origin(&self) -> Option<Arc<Origin>> {
        self.events.origin.clone()
    }
}

/// The text of one file.
struct Text<'a> {
    name: String,
    text: Cow<'a, str>,
    layout: Layout,
    /// Whether it is a logger's output that only a clock of whole seconds puts in order.
    is_coarse: bool,
}

/// What a file has around its rows.
#[derive(Default)]
struct Surroundings {
    /// The header of a table.
    columns: Vec<String>,
    /// The names of the arrays of rows in an object, and its other members.
    arrays: Vec<String>,
    members: Vec<(Value, Value)>,
    /// The number of arrays of rows, with or without a name.
    lists: usize,
}

impl<'a> Text<'a> {
    fn new(name: String, text: Cow<'a, str>, layout: Layout) -> Self {
        Text {
            name,
            text,
            layout,
            is_coarse: false,
        }
    }

    /// Returns the same file with another text.
    fn with<'t>(&self, text: Cow<'t, str>) -> Text<'t> {
        Text {
            name: self.name.clone(),
            text,
            layout: self.layout,
            is_coarse: self.is_coarse,
        }
    }

    /// Passes each row to `add`.
    fn rows(
        &self,
        mapping: &Mapping,
        add: &mut dyn FnMut(Row<'_>) -> basics::Result<()>,
    ) -> Result<Surroundings, ReadError> {
        match self.layout {
            Layout::Csv => csv::read(self.content(), mapping, add),
            _ if self.is_edn() => edn::read(self.content(), mapping, add),
            _ => json::read(self.content(), mapping, add),
        }
    }

    fn is_edn(&self) -> bool {
        matches!(
            super::detect(self.text.as_bytes()),
            Ok(Format::Edn | Format::PorcupineKv)
        )
    }

    fn content(&self) -> &str {
        self.text.trim_start_matches('\u{feff}')
    }

    fn blame(&self, error: ReadError) -> ReadError {
        let file = self.name.clone();
        ReadError { file, ..error }
    }
}

/// Reads the files as one history. If `layout` is `None` it is detected, and a single file may
/// also be in any [`Format`], which is then returned.
///
/// # Errors
///
/// Fails if a file cannot be read, or if the meaning of a field is in doubt. The error names the
/// file, the line and the option that settles it.
pub fn open(
    paths: &[impl AsRef<Path>],
    layout: Option<Layout>,
    mapping: &Mapping,
) -> Result<(History, Option<Format>), ReadError> {
    let (mut texts, mut notes) = (Vec::new(), Vec::new());
    for path in paths.iter().map(AsRef::as_ref) {
        let name = path.display().to_string();
        let blame = |error| ReadError {
            file: name.clone(),
            ..error
        };
        let ending = path.extension().unwrap_or_default().to_ascii_lowercase();
        if ["xlsx", "xls", "ods"].iter().any(|it| ending == *it) {
            return Err(blame(malformed("is a workbook (hint: save it as CSV)")));
        }
        let is_table = ending == "csv" || ending == "tsv";
        let file =
            Opened::new(path).and_then(|it| it.screened(layout.is_some() || is_table, mapping));
        let mut file = file.and_then(Opened::unwrapped).map_err(blame)?;
        let (mut is_merged, mut is_coarse) = (false, false);
        // A row that has a time and then JSON looks like a logger's line.
        let has_header = || detect(file.beginning(), mapping, false) == Some(Layout::Csv);
        if !is_table && logged::is_logged(file.beginning(), mapping) && !has_header() {
            let all = file.all().map_err(blame)?;
            let log = logged::unwrap(&all, mapping, paths.len() == 1).map_err(blame)?;
            let (bytes, rest, note) = (log.lines, None, log.note);
            file = Opened { path, bytes, rest };
            (is_merged, is_coarse) = (log.is_merged, log.is_coarse);
            notes.push(match paths.len() {
                1 => note,
                _ => format!("{name}: {note}"),
            });
        }
        let is_alone = paths.len() == 1 && !mapping.is_given() && !is_merged;
        let has_fields = !is_alone && standard::mappable(file.beginning()).is_some();
        let layout = layout.or_else(|| detect(file.beginning(), mapping, is_table));
        match layout.or(has_fields.then_some(Layout::JsonRecords)) {
            // A client may have stopped before its first operation.
            _ if paths.len() > 1
                && matches!(file.beginning().trim_ascii(), b"" | b"[]" | b"null") => {}
            Some(layout) => {
                let text = decode(file.all().map_err(blame)?.into(), layout);
                let text = text.map_err(blame)?;
                texts.push(Text {
                    name,
                    text,
                    layout,
                    is_coarse,
                });
            }
            None if is_alone => {
                let (mut history, format) = file.read(None, mapping).map_err(blame)?;
                history.events.notes.extend(notes);
                return Ok((history, Some(format)));
            }
            None => {
                return Err(blame(malformed(
                    "has no fields to map, and no times to merge it by (hint: name only your own \
                     logs in JSON, EDN or CSV; a history with Whitewater's header and a text log \
                     of Jepsen stand alone)",
                )));
            }
        }
    }
    let mut history = read_texts(&mut texts, mapping)?;
    history.events.notes.extend(notes);
    Ok((history, None))
}

/// Reads one file in this format. If it has other fields than the standard ones, they are mapped.
///
/// # Errors
///
/// As [`open`].
pub fn open_as(
    path: &Path,
    format: Option<Format>,
    mapping: &Mapping,
) -> Result<(History, Format), ReadError> {
    let file = Opened::new(path).and_then(|file| file.screened(format.is_some(), mapping));
    let read = file.and_then(|file| file.read(format, mapping));
    read.map_err(|error| ReadError {
        file: path.display().to_string(),
        ..error
    })
}

/// Reads one history from memory. Error messages refer to it as `name`.
///
/// # Errors
///
/// As [`open`].
pub fn read(
    name: &str,
    bytes: &[u8],
    layout: Layout,
    mapping: &Mapping,
) -> Result<History, ReadError> {
    let name = name.to_owned();
    let bytes = match wrapping::is_wrapped(bytes) {
        true => wrapping::unwrap(bytes).map(Cow::Owned),
        false => Ok(Cow::Borrowed(bytes)),
    };
    match bytes.and_then(|bytes| decode(bytes, layout)) {
        Ok(text) => read_texts(&mut [Text::new(name, text, layout)], mapping),
        Err(error) => Err(ReadError {
            file: name,
            ..error
        }),
    }
}

/// Detects the layout from the start of a file. `is_table` says that its name ends like a table's.
pub(super) fn detect(beginning: &[u8], mapping: &Mapping, is_table: bool) -> Option<Layout> {
    /// Enough for any first record that has the size of an operation.
    const BYTES_MAX: usize = 1 << 20;
    if beginning.starts_with(&super::binary::MAGIC) {
        return None;
    }
    let beginning = beginning.strip_prefix(BYTE_ORDER_MARK).unwrap_or(beginning);
    let text = String::from_utf8_lossy(&beginning[..beginning.len().min(BYTES_MAX)]);
    let start = super::after_comments(beginning);
    match start.first()? {
        b'{' | b'[' => json::has_records(&text, mapping).then_some(Layout::JsonRecords),
        _ if polysi::begins(start) => Some(Layout::Polysi),
        _ if csv::has_header(&text, mapping) => Some(Layout::Csv),
        _ => (is_table && super::detect(beginning).is_err()).then_some(Layout::Csv),
    }
}

fn decode(bytes: Cow<'_, [u8]>, layout: Layout) -> Result<Cow<'_, str>, ReadError> {
    let (error, bytes) = match bytes {
        Cow::Borrowed(bytes) => match str::from_utf8(bytes) {
            Ok(text) => return Ok(text.into()),
            Err(error) => (error, Cow::Borrowed(bytes)),
        },
        Cow::Owned(bytes) => match String::from_utf8(bytes) {
            Ok(text) => return Ok(text.into()),
            Err(error) => (error.utf8_error(), error.into_bytes().into()),
        },
    };
    // Spreadsheets save in the system's code page. Whichever it is, equal texts stay equal.
    if layout == Layout::Csv {
        return Ok(bytes.iter().copied().map(char::from).collect());
    }
    let line = Lines::new(&bytes).at(error.valid_up_to());
    Err(ReadErrorKind::NotText.at_line(line as usize))
}

fn read_texts(texts: &mut [Text<'_>], mapping: &Mapping) -> Result<History, ReadError> {
    let steps = texts.iter().find(|it| it.layout == Layout::Polysi);
    let (mut history, mut origin) = match steps {
        None => Table::read(texts, mapping)?,
        Some(one) if texts.len() > 1 || mapping.is_given() => {
            let what = "is in PolySI's form, which has one file and no fields to map";
            return Err(one.blame(malformed(what)));
        }
        Some(one) => polysi::read(one.content(), mapping.initial.is_some())
            .map_err(|error| one.blame(error))?,
    };
    origin.literals = literals::find(&history, texts, mapping)?;
    origin.files = texts.iter().map(|it| it.name.clone()).collect();
    history.events.origin = Some(Arc::new(origin));
    Ok(history)
}

fn malformed(what: impl Into<String>) -> ReadError {
    ReadErrorKind::Malformed(what.into()).nowhere()
}

fn malformed_at(line: u32, what: impl Into<String>) -> ReadError {
    ReadErrorKind::Malformed(what.into()).at_line(line as usize)
}

/// Finds the lines of growing offsets in linear time.
struct Lines<'a> {
    bytes: &'a [u8],
    offset: usize,
    line: u32,
}

impl<'a> Lines<'a> {
    fn new(bytes: &'a [u8]) -> Self {
        let (offset, line) = (0, 1);
        Lines {
            bytes,
            offset,
            line,
        }
    }

    fn locate(&mut self, error: &SyntaxError) -> ReadError {
        let kind = match error.cut_off() {
            true => ReadErrorKind::CutOff(error.to_string()),
            false => ReadErrorKind::Malformed(error.to_string()),
        };
        kind.at_line(self.at(error.offset) as usize)
    }

    fn at(&mut self, offset: usize) -> u32 {
        let passed = self.bytes.get(self.offset..offset).unwrap_or_default();
        let newlines = memchr::memchr_iter(b'\n', passed).count();
        self.offset = self.offset.max(offset);
        self.line = self.line.saturating_add(newlines as u32);
        self.line
    }
}
