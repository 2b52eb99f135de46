//! Turns a logger's output into plain lines of JSON, which keep their numbers.

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};

use super::mapping::Mapping;
use super::names::{self, Role};
use super::roles::follow;
use super::shape::{self, Phase};
use super::{malformed_at, outcomes};
use crate::envelope::{Damage, Datum, Entry, Line, Members, Reader, is_of_runner};
use crate::formats::error::ReadError;
use crate::formats::{BYTE_ORDER_MARK, Format, detect, jsonl};

/// The first operation must be among this many lines.
const LINES_MAX: usize = 1_000;
/// A test runner ends its output with at most this many lines.
const CLOSING_LINES: usize = 3;

/// Returns true if the first operation has an envelope, or is part of a test runner's output.
pub(super) fn is_logged(beginning: &[u8], mapping: &Mapping) -> bool {
    let beginning = beginning.strip_prefix(BYTE_ORDER_MARK).unwrap_or(beginning);
    let has_lines = matches!(detect(beginning), Ok(Format::Jsonl) | Err(_));
    if !has_lines || jsonl::has_header(beginning) {
        return false;
    }
    let lines = beginning.split(|byte| *byte == b'\n');
    let mut closing = lines.clone().rev().take(CLOSING_LINES);
    let mut has_runner = closing.any(|line| is_of_runner(&String::from_utf8_lossy(line)));
    let mut reader = Reader::default();
    for line in lines.take(LINES_MAX).map(String::from_utf8_lossy) {
        has_runner |= is_of_runner(&line);
        match reader.read(&line, &|entry| is_operation(entry, mapping)) {
            Line::Wanted(entry) => return entry.is_logged || has_runner,
            // JSON may span several lines.
            Line::Damaged(_) => return false,
            // A plain file may have any shape, and must not cost a search.
            Line::Other(entry) if !entry.is_logged && entry.field("process").is_some() => {
                return false;
            }
            Line::Other(_) | Line::Nothing => {}
        }
    }
    false
}

fn is_operation(entry: &Entry, mapping: &Mapping) -> bool {
    let mut members = entry.fields.clone();
    members.extend(entry.labels.iter().chain(&entry.spans).cloned());
    members.extend(type_in_message(entry, mapping));
    let row = Datum::map_to_value(&members);
    let has = |role| mapping.name_in(&row, role).is_some();
    let mut paths = mapping.fields.iter().map(|(_, path)| path);
    shape::type_of(&row, mapping).is_some()
        || has(Role::Call) && (has(Role::Op) || has(Role::Input))
        || paths.any(|path| path.contains('.') && follow(&row, path, &mut Vec::new()).is_some())
}

/// Reads the message of a line such as `INFO call client=1` as the type of its event.
fn type_in_message(entry: &Entry, mapping: &Mapping) -> Option<(String, Datum)> {
    let word = entry
        .message
        .as_deref()
        .filter(|text| !text.contains(' '))?;
    let name = mapping
        .path(Role::Event)
        .filter(|path| ["msg", "message"].contains(path));
    let is_word = |word: &str| {
        shape::phase(&word.into(), mapping) != Phase::Outcome || outcomes::is_word(word)
    };
    let has_type = entry.fields.iter().any(|(name, value)| {
        names::may_be_type(name)
            && value.text().is_some_and(is_word)
            && !mapping.gives(name, Role::Status)
            || mapping.gives(name, Role::Call)
    });
    (name.is_some() || is_word(word) && !has_type).then(|| {
        (
            name.unwrap_or("event").to_owned(),
            Datum::Text(word.to_owned()),
        )
    })
}

/// Returns the lines without their envelopes, and a note for the verdict. `is_alone` says that no
/// other file is merged with this one.
pub(super) fn unwrap(
    bytes: &[u8],
    mapping: &Mapping,
    is_alone: bool,
) -> Result<(String, String), ReadError> {
    let text = String::from_utf8_lossy(bytes.strip_prefix(BYTE_ORDER_MARK).unwrap_or(bytes));
    let (mut reader, mut lines) = (Reader::default(), Vec::new());
    let (mut first_test, mut skipped, mut is_torn) = (None, 0, false);
    for (number, line) in (1..).zip(text.split_inclusive('\n')) {
        let opened = reader.read(line.trim_end_matches(['\r', '\n']), &|entry| {
            is_operation(entry, mapping)
        });
        lines.push(match opened {
            Line::Wanted(entry) => {
                let test = reader.test().map(str::to_owned);
                if *first_test.get_or_insert_with(|| test.clone()) != test {
                    return Err(malformed_at(number, TWO_TESTS));
                }
                if matches!(text, Cow::Owned(_)) && line.contains(char::REPLACEMENT_CHARACTER) {
                    return Err(malformed_at(number, "the operation is not UTF-8"));
                }
                Some((entry, true))
            }
            Line::Other(entry) if is_misspelt(&entry, mapping) => {
                return Err(malformed_at(number, MISSPELT));
            }
            Line::Other(entry) if may_matter(&entry, mapping) => Some((entry, false)),
            Line::Other(_) => {
                skipped += 1;
                None
            }
            Line::Damaged(Damage::EndsEarly) if !line.ends_with('\n') => {
                is_torn = true;
                None
            }
            Line::Damaged(_) => return Err(malformed_at(number, DAMAGED)),
            Line::Nothing => None,
        });
    }
    let operations = lines
        .iter()
        .flatten()
        .filter(|(_, is_operation)| *is_operation);
    let operations = Vec::from_iter(operations.map(|(entry, _)| entry));
    let mut habits = Habits::of(&operations, mapping);
    habits
        .stamps
        .take_if(|_| is_alone && is_finer_than_its_times(&operations));
    let mut plain = Vec::from_iter(lines.iter().map(|line| {
        let row = line
            .as_ref()
            .map(|(entry, _)| Datum::Map(habits.row(entry)));
        row.map(|row| row.to_string()).unwrap_or_default()
    }));
    // The reader of the rows decides whether a torn last one may be left out.
    plain.push(
        if is_torn || reader.is_within_line() {
            "{\""
        } else {
            ""
        }
        .to_owned(),
    );
    let note = format!("read as a logger's output (lines skipped as no operations: {skipped})");
    Ok((plain.join("\n"), note))
}

const TWO_TESTS: &str = "this operation is from another test than the first (hint: keep the output of each test in a file of its own)";
const MISSPELT: &str = "this line may be an event, but has its type in an unusual field (hint: --field event=NAME, or log it like the others)";
const DAMAGED: &str = "this line has a broken piece of JSON, which may have been an operation (hint: write each operation in one call, or to a file of its own)";

/// Returns true if some field, however deep, passes the test.
fn has_field(fields: &Members, test: &dyn Fn(&str, &Datum) -> bool) -> bool {
    fields.iter().any(|(name, value)| {
        test(name, value) || value.members().is_some_and(|inner| has_field(inner, test))
    })
}

/// Returns true for a line of a client that has a word such as `return` in some field.
fn is_misspelt(entry: &Entry, mapping: &Mapping) -> bool {
    let is_phase = |_: &str, value: &Datum| {
        let word = value.text().filter(|word| {
            word.starts_with(char::is_alphabetic) && !["true", "false"].contains(word)
        });
        word.is_some_and(|word| shape::phase(&word.into(), mapping) != Phase::Outcome)
    };
    let is_owner = |name: &str, _: &Datum| {
        matches!(mapping.role_in_event(name), Some(Role::Client | Role::Id))
    };
    has_field(&entry.fields, &is_owner) && has_field(&entry.fields, &is_phase)
}

/// Returns true if a line that is no operation may be a part of one, or give the initial value.
/// The reader of the rows then decides.
fn may_matter(entry: &Entry, mapping: &Mapping) -> bool {
    use Role::{Call, Client, Id, Initial, Input, Op, Output, Result, Return, Value};
    has_field(&entry.fields, &|name, _| {
        matches!(
            mapping.role_in_event(name),
            Some(Call | Client | Id | Initial | Input | Op | Output | Result | Return | Value)
        )
    })
}

/// A logger's clock may tick only once a second, and events with one time count as concurrent. But
/// one process writes its lines in their true order.
fn is_finer_than_its_times(operations: &[&Entry]) -> bool {
    let times = operations.iter().map(|entry| {
        let stamp = entry
            .time()
            .filter(|stamp| stamp.is_in_ms || stamp.value.text().is_some());
        stamp?.ns()
    });
    let writers = operations.iter().map(|entry| {
        Vec::from_iter(
            entry
                .labels
                .iter()
                .filter(|(name, _)| ["pid", "hostname", "host"].contains(&&**name)),
        )
    });
    let writers = Vec::from_iter(writers);
    times.collect::<Option<Vec<u64>>>().is_some_and(|times| {
        times.is_sorted()
            && times.windows(2).any(|pair| pair[0] == pair[1])
            && writers.windows(2).all(|pair| pair[0] == pair[1])
    })
}

/// The labels of a line, with its message as one.
fn labels(entry: &Entry) -> impl Iterator<Item = (String, Datum)> {
    let message = entry
        .message
        .clone()
        .map(|text| ("msg".to_owned(), Datum::Text(text)));
    entry.labels.iter().cloned().chain(message)
}

/// What all operations of a file show. Each line must be read in the same way.
struct Habits<'a> {
    mapping: &'a Mapping,
    /// The labels that are not the same in all of them. The others tell no operations apart.
    varying: Vec<String>,
    /// Whether their messages are the types of the events.
    has_typed_messages: bool,
    /// How many stamps a line has if it has the time that counts.
    stamps: Option<usize>,
}

impl<'a> Habits<'a> {
    fn of(operations: &[&Entry], mapping: &'a Mapping) -> Self {
        let mut seen = HashMap::<String, (Datum, usize)>::new();
        for (name, value) in operations.iter().flat_map(|entry| labels(entry)) {
            let (first, same) = seen.entry(name).or_insert_with(|| (value.clone(), 0));
            *same += usize::from(*first == value);
        }
        seen.retain(|_, (_, same)| *same != operations.len());
        let names = HashSet::<&String>::from_iter(
            operations
                .iter()
                .flat_map(|entry| &entry.fields)
                .map(|(name, _)| name),
        );
        let has_own_times = names.iter().any(|name| {
            matches!(
                mapping.role_in_event(name),
                Some(Role::Time | Role::Call | Role::Return)
            )
        });
        let stamps = operations.iter().map(|entry| entry.stamps.len()).max();
        Habits {
            mapping,
            varying: seen.into_keys().collect(),
            has_typed_messages: operations
                .iter()
                .all(|entry| type_in_message(entry, mapping).is_some()),
            stamps: stamps.filter(|_| !has_own_times),
        }
    }

    /// Returns true if the user has given a role to this field.
    fn is_named(&self, name: &str) -> bool {
        let mut paths = self.mapping.fields.iter().map(|(_, path)| path);
        paths.any(|path| names::plain(path).eq(names::plain(name)))
    }

    /// Returns the program's fields, and those of the logger that say what the program's do not.
    fn row(&self, entry: &Entry) -> Members {
        let role = |name: &str| self.mapping.role_in_event(name);
        let mut row = entry.fields.clone();
        row.extend(type_in_message(entry, self.mapping).filter(|_| self.has_typed_messages));
        let mut labels = Vec::from_iter(labels(entry).filter_map(|(name, value)| match &*name {
            "msg" if self.has_typed_messages => None,
            "msg" if self.is_named("message") => Some(("message".to_owned(), value)),
            // Jepsen's events need it, even if there is only one.
            "process" if entry.field("f").is_some() => Some((name, value)),
            _ => (self.varying.contains(&name) || self.is_named(&name)).then_some((name, value)),
        }));
        // Of several that may be the client, the first counts.
        labels.sort_by_key(|(name, _)| (name != "process", name == "pid"));
        let spans = entry.spans.iter().filter(|(name, _)| {
            self.is_named(name)
                || matches!(
                    role(name),
                    Some(Role::Client | Role::Id | Role::Key | Role::Op)
                )
        });
        for (name, value) in spans.cloned().chain(labels) {
            let is_taken =
                |own: Role| !own.is_shared() && row.iter().any(|(name, _)| role(name) == Some(own));
            if !role(&name).is_some_and(is_taken) {
                row.push((name, value));
            }
        }
        let named = entry
            .stamps
            .iter()
            .rfind(|stamp| self.is_named(&stamp.name));
        let stamp = named.or(entry
            .time()
            .filter(|_| self.stamps == Some(entry.stamps.len())));
        row.extend(stamp.map(|stamp| {
            let name = match &*stamp.name {
                name if named.is_some() => name,
                _ if stamp.is_in_ms => "time_ms",
                "timeMillis" => "time_ms",
                "fields.time" => "time",
                name => name,
            };
            (name.to_owned(), stamp.value.clone())
        }));
        // A warning may be all that tells of a failure.
        let level = Datum::Text(if entry.is_alarming { "warn" } else { "info" }.to_owned());
        row.extend(
            (entry.is_alarming || self.is_named("level")).then(|| ("level".to_owned(), level)),
        );
        row
    }
}
