//! Turns a logger's output into plain lines of JSON, which keep their numbers.
//!
//! `layout` infers once what the lines with the same fields are. `order` decides whether their order
//! is the real one. Both need the whole file, so it is read as its beginning suggests, and once more
//! if the rest shows otherwise.

mod layout;
mod order;

use rustc_hash::FxHashMap;

use super::malformed_at;
use super::mapping::Mapping;
use super::names::{self, Role};
use super::shape::{self, Phase};
use crate::envelope::{
    Damage, Datum, Entry, FIELDS_MAX, Line, Members, Reader, Templates, is_of_runner,
};
use crate::formats::error::ReadError;
use crate::formats::{Format, format_of, jsonl};
use crate::patterns;
use layout::{Habits, Layout, Layouts};
use order::Chronology;

/// The first operation must be among this many lines.
const LINES_MAX: usize = 1_000;
/// A test runner ends its output with at most this many lines.
const CLOSING_LINES: usize = 3;

const TWO_TESTS: &str = "this operation is from another test than the first (hint: keep the output of each test in a file of its own)";
const MISSPELT: &str = "this line may be an event, but has its type in an unusual field (hint: --field event=NAME, or log it like the others)";
const DAMAGED: &str = "this line has a broken piece of JSON, which may have been an operation (hint: write each operation in one call, or to a file of its own)";

/// A log without its envelopes.
pub(super) struct Unwrapped {
    pub lines: String,
    /// For the verdict.
    pub note: String,
    pub has_stamps: bool,
    /// Whether only the logger's times give the order.
    pub is_merged: bool,
    /// Whether those are whole seconds.
    pub is_coarse: bool,
}

/// Returns true if the first operation has an envelope, or is part of a test runner's output.
pub(super) fn is_logged(text: &str, mapping: &Mapping) -> bool {
    let has_lines = matches!(format_of(text.as_bytes()), Ok(Format::Jsonl) | Err(_));
    if !has_lines || jsonl::has_header(text.as_bytes()) {
        return false;
    }
    let mut has_runner = text.rsplit('\n').take(CLOSING_LINES).any(is_of_runner);
    let (mut reader, layouts) = (Reader::default(), Layouts::new(mapping, Habits::default()));
    for line in text.split('\n').take(LINES_MAX) {
        has_runner |= is_of_runner(line);
        match reader.read(line, &|entry| layouts.is_operation(entry)) {
            Line::Wanted(entry) => return entry.is_logged || has_runner,
            // JSON may span several lines.
            Line::Damaged(damage) => return damage == Damage::Withheld,
            // A plain file may have any shape, and must not cost a search.
            Line::Other(entry) if !entry.is_logged && entry.field("process").is_some() => {
                return false;
            }
            Line::Other(_) | Line::Nothing => {}
        }
    }
    false
}

/// Removes the envelopes. `is_alone` says that no other file is merged with this one.
/// Unless the text `is_utf8`, it has lost bytes.
pub(super) fn unwrap(
    (text, is_utf8): (&str, bool),
    mapping: &Mapping,
    is_alone: bool,
) -> Result<Unwrapped, ReadError> {
    let read = |habits, lines_max| {
        let (layouts, mut survey) = (Layouts::new(mapping, habits), Survey::default());
        let (lines, note) = convert((text, is_utf8), lines_max, &layouts, &mut survey)?;
        Ok::<_, ReadError>((lines, note, survey))
    };
    let supposed = read(Habits::default(), LINES_MAX)?.2.habits(is_alone);
    let (mut lines, note, survey) = read(supposed.clone(), usize::MAX)?;
    let habits = survey.habits(is_alone);
    if mapping.path(Role::Time).is_none()
        && !survey.has_own_times
        && let Some((line, what)) = survey.chronology.doubt(survey.stamps > 0, is_alone)
    {
        return Err(malformed_at(line, what));
    }
    let is_merged = habits.stamps.is_some() && survey.chronology.is_merged(is_alone);
    if habits != supposed {
        lines = read(habits, usize::MAX)?.0;
    }
    Ok(Unwrapped {
        lines: String::from_utf8(lines).expect("JSON is text"),
        note,
        has_stamps: survey.stamps > 0,
        is_merged,
        is_coarse: is_merged && !survey.chronology.has_fractions,
    })
}

/// Returns a row for each line, and a note.
fn convert(
    (text, is_utf8): (&str, bool),
    lines_max: usize,
    layouts: &Layouts<'_>,
    survey: &mut Survey,
) -> Result<(Vec<u8>, String), ReadError> {
    let (mut reader, mut rows, mapping) = (Reader::default(), Vec::new(), layouts.mapping);
    let (mut first_test, mut skipped, mut is_torn) = (None, 0, false);
    let is_operation = |entry: &Entry| layouts.is_operation(entry);
    let mut templates = Templates::new(names::may_be_type);
    let (mut of_templates, mut are_idle) = (FxHashMap::default(), FxHashMap::default());
    for (number, line) in (1..).zip(patterns::lines(text).take(lines_max)) {
        let refuse = |what: &str| Err(malformed_at(number, what));
        let (read, template) = templates.read(
            &mut reader,
            line.trim_end_matches(['\r', '\n']),
            &is_operation,
        );
        match read {
            Line::Wanted(entry) => {
                let first_test = first_test.get_or_insert_with(|| reader.test().map(str::to_owned));
                if first_test.as_deref() != reader.test() {
                    return refuse(TWO_TESTS);
                }
                if !is_utf8 && line.contains(char::REPLACEMENT_CHARACTER) {
                    return refuse("the operation is not UTF-8");
                }
                if let Some(name) = entry.overrun.as_ref().filter(|name| is_data(name, mapping)) {
                    return refuse(&format!(
                        "the value of {name} has no quotes, and its last words may not belong to it \
                         (hint: --field ROLE={name} if they do, or else quote it)"
                    ));
                }
                // The lines of a template share their layout and their labels.
                let mut lay_out = || {
                    let layout = layouts.of(entry);
                    survey.note(entry, &layout, number);
                    layout
                };
                let layout: &Layout = match template {
                    Some(template) => of_templates.entry(template).or_insert_with(lay_out),
                    None => &lay_out(),
                };
                survey.chronology.note(entry, layout.client(entry), number);
                layouts.write(entry, layout, &mut rows);
            }
            // The lines of a template have the same names. Without a client, none is misspelt.
            Line::Other(entry)
                if template.is_some_and(|it| {
                    *are_idle
                        .entry(it)
                        .or_insert_with(|| !may_matter(entry, layouts))
                }) =>
            {
                skipped += 1
            }
            Line::Other(entry) if is_misspelt(entry, layouts) => return refuse(MISSPELT),
            Line::Other(entry) if may_matter(entry, layouts) => {
                layouts.write(entry, &layouts.of(entry), &mut rows);
            }
            Line::Other(_) => skipped += 1,
            Line::Damaged(Damage::EndsEarly) if !line.ends_with('\n') => is_torn = true,
            Line::Damaged(Damage::Withheld) => return refuse(Damage::WITHHELD),
            Line::Damaged(_) => return refuse(DAMAGED),
            Line::Nothing => {}
        }
        rows.push(b'\n');
    }
    // The reader of the rows decides whether a torn last one may be left out.
    if is_torn || reader.is_within_line() {
        rows.extend(b"{\"");
    }
    let note = format!("read as a logger's output (lines skipped as no operations: {skipped})");
    Ok((rows, note))
}

/// Returns true if a model gets this field, and the user has not said so.
fn is_data(name: &str, mapping: &Mapping) -> bool {
    let role = mapping.role_in_event(name);
    role.is_some_and(|role| !role.is_shared()) && !mapping.names(name)
}

/// Returns true if some field, however deep, passes the test.
fn has_field(fields: &Members, test: &dyn Fn(&str, &Datum) -> bool) -> bool {
    fields.iter().take(FIELDS_MAX).any(|(name, value)| {
        test(name, value) || value.members().is_some_and(|inner| has_field(inner, test))
    })
}

/// Returns true for a line of a client that has a word such as `return` in some field.
fn is_misspelt(entry: &Entry, layouts: &Layouts<'_>) -> bool {
    let is_phase = |_: &str, value: &Datum| {
        let word = value.text().filter(|word| {
            word.starts_with(char::is_alphabetic) && !["true", "false"].contains(word)
        });
        word.is_some_and(|word| shape::phase(&word.into(), layouts.mapping) != Phase::Outcome)
    };
    let is_owner =
        |name: &str, _: &Datum| matches!(layouts.role(name), Some(Role::Client | Role::Id));
    has_field(&entry.fields, &is_owner) && has_field(&entry.fields, &is_phase)
}

/// Returns true if a line that is no operation may be a part of one, or give the initial value.
/// The reader of the rows then decides.
fn may_matter(entry: &Entry, layouts: &Layouts<'_>) -> bool {
    use Role::{Call, Client, Id, Initial, Input, Op, Output, Result, Return, Value};
    has_field(&entry.fields, &|name, _| {
        matches!(
            layouts.role(name),
            Some(Call | Client | Id | Initial | Input | Op | Output | Result | Return | Value)
        )
    })
}

/// What the operations of a file have shown so far.
#[derive(Default)]
struct Survey {
    /// The labels of the first, and its message.
    first: Option<(Members, Option<String>)>,
    varying: Vec<String>,
    has_untyped_message: bool,
    has_own_times: bool,
    has_other_names: bool,
    /// The most times in a line.
    stamps: usize,
    chronology: Chronology,
}

impl Survey {
    fn note(&mut self, entry: &Entry, layout: &Layout, line: u32) {
        let first = self
            .first
            .get_or_insert_with(|| (entry.labels.clone(), entry.message.clone()));
        let labels = first.0.iter().chain(&entry.labels);
        let differing = labels.filter(|it| !first.0.contains(it) || !entry.labels.contains(it));
        let message = (first.1 != entry.message).then_some("msg");
        for name in differing.map(|(name, _)| &**name).chain(message) {
            if !self.varying.iter().any(|own| own == name) {
                self.chronology
                    .note_change(name, layout.has_own_client, line);
                self.varying.push(name.to_owned());
            }
        }
        self.has_untyped_message |= layout.type_in_message.is_none();
        self.has_own_times |= layout.has_own_times;
        self.has_other_names |= !layout.is_standard;
        self.stamps = self.stamps.max(entry.stamps.len());
    }

    fn habits(&self, is_alone: bool) -> Habits {
        let is_redundant = is_alone
            && self
                .chronology
                .is_finer_than_its_times(!self.has_other_names);
        Habits {
            varying: self.varying.clone(),
            has_typed_messages: !self.has_untyped_message,
            stamps: Some(self.stamps)
                .filter(|count| *count > 0 && !self.has_own_times && !is_redundant),
        }
    }
}
