//! Reads the files of a history. They may have any names for their fields: one record for each
//! operation, or two events.
//!
//! ```text
//! {"ClientId":0,"Input":{"Op":"put","Key":"a","Value":"1"},"Call":10,"Output":{},"Return":20}
//! ```
//!
//! `logged` removes a logger's envelope. `json`, `edn` and `csv` yield rows as maps. `standard` takes
//! those with Jepsen's names. For all others, `shape` tells records, events and metadata apart, and
//! `columns` finds what each field stands for. `pairs` matches events, which then count as one
//! `record`. `table` makes an operation of each, `ledger` accounts for the fields that are left, and
//! `timeline` sorts the calls and returns.

pub(super) mod calls;
mod columns;
mod csv;
pub(super) mod edn;
mod json;
mod ledger;
mod literals;
mod logged;
mod mapping;
mod metadata;
mod names;
mod origin;
mod outcomes;
mod pairs;
mod record;
mod shape;
pub(crate) mod standard;
mod successes;
mod table;
mod timeline;
mod times;
mod unwritten;
mod weights;
mod whole;

use std::borrow::Cow;
use std::sync::Arc;

use super::error::{ReadError, ReadErrorKind};
use super::input::decode;
pub use super::input::{Input, PREAMBLE_BYTES_MAX, is_binary};
use super::{Format, binary, format_of, jepsen_log, joined, jsonl, pasted, polysi};
use crate::edn::Marks;
use crate::history::History;
use crate::scanner::{SyntaxDeviations, SyntaxError};
use crate::value::Value;
pub use mapping::Mapping;
pub use origin::{Guess, Order, Origin};
pub(crate) use outcomes::hints_at_failure;
use table::Table;

/// A history, with its format unless it has a [`Layout`].
type Read = Result<(History, Option<Format>), ReadError>;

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

/// The text of one file.
struct Text<'a> {
    name: String,
    text: Cow<'a, str>,
    /// `None` if it has a [`Format`].
    layout: Option<Layout>,
    /// Whether it is a logger's output with times, and whether only such of whole seconds put it in order.
    has_stamps: bool,
    is_coarse: bool,
}

/// A record, an event or metadata, as a file has it.
struct Row<'a> {
    record: &'a mut Value,
    line: u32,
    column: u32,
    /// For a table: the cells that lost spaces, although its header has no padding.
    trimmed: &'a [Value],
    marks: Marks,
}

type AddRow<'f> = dyn FnMut(&mut Row<'_>) -> Result<(), ReadError> + 'f;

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
    deviations: SyntaxDeviations,
}

impl Text<'_> {
    /// Returns the same file with another text.
    fn with<'t>(&self, text: Cow<'t, str>) -> Text<'t> {
        let name = self.name.clone();
        Text {
            name,
            text,
            ..*self
        }
    }

    /// Passes each row to `add`.
    fn rows(&self, mapping: &Mapping, add: &mut AddRow<'_>) -> Result<Surroundings, ReadError> {
        match self.layout {
            Some(Layout::Csv) => csv::read(&self.text, mapping, add),
            _ if self.is_edn() => edn::read(&self.text, mapping, add),
            _ => json::read(&self.text, mapping, add),
        }
    }

    fn is_edn(&self) -> bool {
        format_of(self.text.as_bytes()).is_ok_and(Format::is_edn)
    }

    fn blame(&self, error: ReadError) -> ReadError {
        error.in_file(&self.name)
    }
}

/// Reads the files as one history. A single one may be in any [`Format`], which is then returned.
///
/// # Errors
///
/// Fails if a file cannot be read, or if the meaning of a field is in doubt. The error names the
/// file, the line and the option that settles it.
pub fn read(inputs: &[Input], mapping: &Mapping) -> Read {
    if let [input] = inputs {
        return read_one(input, mapping).map_err(|error| error.in_file(&input.name));
    }
    let bytes = inputs
        .iter()
        .map(|it| it.bytes().map_err(|error| error.in_file(&it.name)));
    let (bytes, mut texts, mut notes) = (
        bytes.collect::<Result<Vec<_>, _>>()?,
        Vec::new(),
        Vec::new(),
    );
    for (input, bytes) in inputs.iter().zip(&bytes) {
        // A client may have stopped before its first operation.
        if !matches!(bytes.trim_ascii(), b"" | b"[]" | b"null") {
            let (text, note) = classify(input, decode(bytes), false, mapping)
                .map_err(|it| it.in_file(&input.name))?;
            notes.extend(note.map(|note| format!("{}: {note}", input.name)));
            texts.push(text);
        }
    }
    let mut history = read_texts(&texts, mapping)?;
    history.events.notes.extend(notes);
    Ok((history, None))
}

fn read_one(input: &Input, mapping: &Mapping) -> Read {
    if mapping
        .format
        .map_or(input.is_binary_history(), |it| it == Format::Binary)
    {
        let (source, length) = input.reader()?;
        mapping
            .keeps_standard()
            .then_some(())
            .ok_or_else(unmappable)?;
        return standard::accept(binary::read(source, length)?, Format::Binary, mapping);
    }
    let mut streamed = None;
    let (start, _) = decode(&input.start);
    if input.rest.is_some()
        && mapping.keeps_standard()
        && !is_logged(input, &start, mapping)
        && layout_of(input, &start, mapping).is_none()
        && let Some(format) = mapping.format.or(format_of(start.as_bytes()).ok())
    {
        let has_header = jsonl::has_header(&input.start);
        match standard::stream(input, format)? {
            Some(read)
                if has_header
                    || read
                        .as_ref()
                        .is_ok_and(|it| standard::is_settled(it, format, mapping)) =>
            {
                let (mut history, format) = standard::accept(read?, format, mapping)?;
                history.events.may_be_joined =
                    format == Some(Format::Jsonl) && joined::is_in_pieces(&history.events);
                return Ok((history, format));
            }
            read => streamed = read,
        }
    }
    let bytes = input.bytes()?;
    let (text, is_exact) = decode(&bytes);
    let error = match read_text(input, (Cow::Borrowed(&text), is_exact), streamed, mapping) {
        Err(error)
            if pasted::may_cause(&error.kind)
                && layout_of(input, &text, mapping) != Some(Layout::Csv) =>
        {
            error
        }
        read => return read,
    };
    match pasted::plain(&text)
        .map(|plain| read_text(input, (plain.into(), is_exact), None, mapping))
    {
        Some(Ok((mut history, format))) if !history.events.is_empty() => {
            history.events.notes.push(pasted::NOTE.to_owned());
            Ok((history, format))
        }
        // The reader that got further has found the real fault.
        Some(Err(later)) if later.line > error.line => Err(later),
        _ => Err(error),
    }
}

/// Reads the text of the only file, unless it has been `streamed`.
fn read_text(
    input: &Input,
    decoded: (Cow<'_, str>, bool),
    streamed: Option<Result<History, ReadError>>,
    mapping: &Mapping,
) -> Read {
    let is_exact = decoded.1;
    let (text, note) = classify(input, decoded, true, mapping)?;
    let detected = format_of(text.text.as_bytes());
    let (mut history, format) = match (
        text.layout,
        mapping
            .format
            .ok_or(())
            .or_else(|()| format_of(text.text.as_bytes())),
    ) {
        (Some(_), _) => (read_texts(std::slice::from_ref(&text), mapping)?, None),
        (None, Ok(format @ Format::JepsenLog)) => {
            (jepsen_log::read(&text.text, is_exact)?, Some(format))
        }
        (None, format) => {
            let format = format?;
            let read = streamed.unwrap_or_else(|| standard::parse(&text.text, format));
            // The file may not be what the user says that it is.
            match detected.is_ok_and(|it| it == format) && !jsonl::has_header(text.text.as_bytes())
                || read.is_ok() && format.is_edn()
            {
                true => standard::review(read, &text, format, mapping)?,
                false => standard::accept(read?, format, mapping)?,
            }
        }
    };
    // In Jepsen's own formats, the order of the file is the real one.
    let is_open =
        !text.has_stamps && !text.is_edn() && matches!(format, None | Some(Format::Jsonl));
    history.events.may_be_joined = is_open && joined::is_in_pieces(&history.events);
    history.events.notes.extend(note);
    Ok((history, format))
}

/// Finds out what a text is, and removes a logger's envelopes. Also returns a note on that.
fn classify<'a>(
    input: &Input,
    (mut text, is_exact): (Cow<'a, str>, bool),
    is_alone: bool,
    mapping: &Mapping,
) -> Result<(Text<'a>, Option<String>), ReadError> {
    let (mut note, mut is_merged, mut has_stamps, mut is_coarse) = (None, !is_alone, false, false);
    if is_logged(input, &text, mapping) {
        let log = logged::unwrap((&text, is_exact), mapping, is_alone)?;
        (text, note, is_coarse) = (log.lines.into(), Some(log.note), log.is_coarse);
        (is_merged, has_stamps) = (is_merged || log.is_merged, log.has_stamps);
    }
    let (mut layout, format) = (
        layout_of(input, &text, mapping),
        format_of(text.as_bytes()).ok(),
    );
    // The lines that a log skips may be in any encoding.
    let skips_lines =
        note.is_some() || layout.is_none() && mapping.format.or(format) == Some(Format::JepsenLog);
    let is_torn_cell = layout == Some(Layout::Csv) && text.ends_with(char::REPLACEMENT_CHARACTER);
    if (!is_exact && !skips_lines || is_torn_cell)
        && let Some(at) = text.find(char::REPLACEMENT_CHARACTER)
    {
        return Err(ReadErrorKind::NotText.at_line(Lines::new(&text).at(at).0 as usize));
    }
    let has_header = jsonl::has_header(text.as_bytes());
    let is_only_sorted = has_header
        && mapping
            .fields
            .iter()
            .all(|it| *it == (names::Role::Time, "time".to_owned()))
        && !mapping.has_rules();
    if layout.is_none() && (is_merged || !mapping.keeps_standard() && !is_only_sorted) {
        let format =
            format.filter(|it| !matches!(it, Format::Binary | Format::JepsenLog) && !has_header);
        let named = mapping
            .format
            .or(format)
            .filter(|it| *it != Format::JepsenLog);
        format
            .zip(named)
            .filter(|(it, named)| it.is_edn() == named.is_edn())
            .ok_or_else(unmappable)?;
        layout = Some(Layout::JsonRecords);
    }
    let name = input.name.clone();
    Ok((
        Text {
            name,
            text,
            layout,
            has_stamps,
            is_coarse,
        },
        note,
    ))
}

fn unmappable() -> ReadError {
    malformed(
        "has no fields to map, and no times to merge it by (hint: name only your own logs in JSON, EDN or \
         CSV, and no other --format; a history with Whitewater's header and a text log of Jepsen stand alone)",
    )
}

/// Returns true if a text begins as a history in any form.
pub(super) fn is_recognised(text: &str, mapping: &Mapping) -> bool {
    format_of(text.as_bytes()).is_ok()
        || detect_layout(text, mapping).is_some()
        || logged::is_logged(text, mapping)
}

fn is_logged(input: &Input, text: &str, mapping: &Mapping) -> bool {
    let is_named = mapping.format.is_some() && !mapping.is_given() || input.is_table();
    // A row that has a time and then JSON looks like a logger's line.
    !is_named
        && logged::is_logged(text, mapping)
        && detect_layout(text, mapping) != Some(Layout::Csv)
}

fn layout_of(input: &Input, text: &str, mapping: &Mapping) -> Option<Layout> {
    let is_open = mapping.format.is_none() || mapping.is_given();
    let by_name =
        || (input.is_table() && format_of(text.as_bytes()).is_err()).then_some(Layout::Csv);
    let detected = || {
        detect_layout(text, mapping)
            .or_else(by_name)
            .filter(|it| mapping.format.is_none() || *it == Layout::JsonRecords)
    };
    mapping.layout.or_else(|| is_open.then(detected)?)
}

fn detect_layout(text: &str, mapping: &Mapping) -> Option<Layout> {
    /// Enough for any first record that has the size of an operation.
    const BYTES_MAX: usize = 1 << 20;
    let text = &text[..text.floor_char_boundary(BYTES_MAX)];
    let start = super::after_comments(text.as_bytes());
    match start.first()? {
        b'{' | b'[' => json::has_records(text, mapping).then_some(Layout::JsonRecords),
        _ if polysi::begins(start) => Some(Layout::Polysi),
        _ => csv::has_header(text, mapping).then_some(Layout::Csv),
    }
}

fn read_texts(texts: &[Text<'_>], mapping: &Mapping) -> Result<History, ReadError> {
    let steps = texts.iter().find(|it| it.layout == Some(Layout::Polysi));
    let (mut history, mut origin) = match steps {
        None => Table::read(texts, mapping)?,
        Some(one) if texts.len() > 1 || mapping.is_given() => {
            let what = "is in PolySI's form, which has one file and no fields to map";
            return Err(one.blame(malformed(what)));
        }
        Some(one) => {
            polysi::read(&one.text, mapping.initial.is_some()).map_err(|error| one.blame(error))?
        }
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

/// Finds the lines and columns of growing offsets in linear time.
struct Lines<'a> {
    text: &'a str,
    offset: usize,
    place: (u32, u32),
}

impl<'a> Lines<'a> {
    fn new(text: &'a str) -> Self {
        let (offset, place) = (0, (1, 1));
        Lines {
            text,
            offset,
            place,
        }
    }

    /// Locates an error in the row that begins at the last offset, or after that row.
    fn locate(&mut self, error: &SyntaxError) -> ReadError {
        let (begin, place) = (self.place.0, self.at(error.offset));
        let what = match begin == place.0 {
            true => error.to_string(),
            false => format!("{error} (the last operation begins on line {begin})"),
        };
        match error.cut_off() {
            true => ReadErrorKind::CutOff(what).at(place),
            false => ReadErrorKind::Malformed(what).at(place),
        }
    }

    fn at(&mut self, offset: usize) -> (u32, u32) {
        let mut passed = self.text.get(self.offset..offset).unwrap_or_default();
        while let Some(newline) = memchr::memchr(b'\n', passed.as_bytes()) {
            (passed, self.place) = (&passed[newline + 1..], (self.place.0.saturating_add(1), 1));
        }
        self.place.1 = self.place.1.saturating_add(passed.chars().count() as u32);
        self.offset = self.offset.max(offset);
        self.place
    }
}
