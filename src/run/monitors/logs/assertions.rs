//! Reads the lines of the Antithesis SDK: records the failed assertions, and lists the others.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};
use std::time::{Duration, Instant};

use histories::Recorder;
use regex::Regex;
use serde::Deserialize;
use serde_json::Value as Json;
use serde_json::value::RawValue;
use systems::definition::Definition;

use super::is_tolerated;
use crate::notes::Note;
use crate::notes::inside::{Assertion, Assertions, FailedAssertion};

/// How many different assertions are listed, and how many failures recorded.
const ASSERTIONS_MAX: usize = 10_000;
const FAILURES_MAX: usize = 2_000;
const TEXT_CHARS_MAX: usize = 200;
const DETAILS_CHARS_MAX: usize = 1_000;
/// Within this time a program's assertion is recorded once. It may fail again when no fault
/// excuses it, so it is not left at one.
const REPEAT_GAP: Duration = Duration::from_millis(50);
/// How many errors of one line are skipped in search of further assertions.
const ERRORS_MAX: usize = 8;

const ASSERT: &str = "antithesis_assert";
/// Python writes these numbers, which JSON lacks.
static NOT_FINITE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"([:,\[] ?)(NaN|-?Infinity)\b").expect("a valid expression"));

/// An assertion's line. `display_type` is free text, so the other fields decide.
#[derive(Deserialize)]
struct Line {
    id: Option<String>,
    message: String,
    assert_type: AssertType,
    must_hit: bool,
    /// False if the line only declares the assertion.
    hit: bool,
    condition: bool,
    #[serde(default)]
    location: Json,
    details: Option<Box<RawValue>>,
}

#[derive(Deserialize, Clone, Copy)]
#[serde(rename_all = "lowercase")]
enum AssertType {
    Always,
    Sometimes,
    Reachability,
}

/// What the lines of all programs have told so far.
#[derive(Default)]
pub(super) struct Book {
    /// The definition of each node.
    pub definitions: BTreeMap<String, Arc<Definition>>,
    has_lines: bool,
    /// For each program that uses the SDK, whether it has declared an assertion.
    has_catalog: BTreeMap<String, bool>,
    /// By id.
    stated: BTreeMap<String, Assertion>,
    /// When each program's assertion was last recorded as failed.
    failed: BTreeMap<(String, String), Instant>,
    failures: usize,
    /// The failures from before the history began.
    early: Vec<FailedAssertion>,
    recorder: Option<Arc<Recorder>>,
    /// Why the first line that may be an assertion's could not be read, and how many there were.
    unread: Option<(String, u64)>,
    ignored: u64,
}

/// Returns the messages of the assertions that fail in one line.
pub(crate) fn failures_in(line: &str) -> Vec<String> {
    let mut book = Book::default();
    book.read("", line);
    book.early
        .into_iter()
        .map(|failure| failure.message)
        .collect()
}

impl Book {
    /// Records the failures so far at once, and the others as they are found.
    pub(crate) fn record_into(&mut self, recorder: Arc<Recorder>) {
        self.early.drain(..).for_each(|it| it.record(&recorder));
        self.recorder = Some(recorder);
    }

    /// Reads a line of a node or a test. Returns the names of its events, and the messages of the
    /// assertions that it has reached.
    pub(crate) fn read(&mut self, who: &str, line: &str) -> Vec<String> {
        self.has_lines = true;
        let line = NOT_FINITE.replace_all(line, "${1}null");
        let (mut rest, mut reached) = (&*line, Vec::new());
        // Writers that share a file may have run into each other's lines.
        for _ in 0..ERRORS_MAX {
            let Err((at, why)) = self.read_objects(who, rest, &mut reached) else {
                break;
            };
            rest = rest[at..].trim_start();
            match rest.contains(ASSERT) {
                true => self.miss(who, &why),
                false => self.ignored += 1,
            }
            let mut later = rest.match_indices("{\"antithesis_").map(|it| it.0);
            rest = &rest[later.find(|at| *at > 0).unwrap_or(rest.len())..];
        }
        reached
    }

    /// Reads objects until one is malformed. The error has its offset.
    fn read_objects(
        &mut self,
        who: &str,
        text: &str,
        reached: &mut Vec<String>,
    ) -> Result<(), (usize, serde_json::Error)> {
        let mut objects = serde_json::Deserializer::from_str(text).into_iter();
        loop {
            let at = objects.byte_offset();
            let object: BTreeMap<String, &RawValue> = match objects.next() {
                Some(object) => object.map_err(|why| (at, why))?,
                None => return Ok(()),
            };
            for (name, value) in object {
                match &*name {
                    ASSERT => match serde_json::from_str(value.get()) {
                        Ok(line) => reached.extend(self.take(who, line)),
                        Err(why) => self.miss(who, &why),
                    },
                    "antithesis_sdk" => self.note_user(who, false),
                    "antithesis_guidance" => {}
                    _ => reached.push(name),
                }
            }
        }
    }

    fn note_user(&mut self, who: &str, declares: bool) {
        *self.has_catalog.entry(who.to_owned()).or_default() |= declares;
    }

    /// Returns the assertion's message if the line has reached it.
    fn take(&mut self, who: &str, line: Line) -> Option<String> {
        self.note_user(who, !line.hit);
        let (is_reached, has_failed) = match line.assert_type {
            _ if !line.hit => (false, false),
            AssertType::Always => (true, !line.condition),
            AssertType::Sometimes => (line.condition, false),
            AssertType::Reachability => (true, !line.must_hit),
        };
        let message = cut(&line.message, TEXT_CHARS_MAX);
        let id = cut(line.id.as_ref().unwrap_or(&line.message), TEXT_CHARS_MAX);
        if self.stated.len() < ASSERTIONS_MAX || self.stated.contains_key(&id) {
            let new = || Assertion {
                message: message.clone(),
                is_wanted: line.must_hit,
                is_reached,
            };
            self.stated.entry(id.clone()).or_insert_with(new).is_reached |= is_reached;
        }
        if has_failed && self.is_news(who, id) {
            let details = line.details.as_ref().map(|it| it.get());
            let failure = FailedAssertion {
                who: who.to_owned(),
                is_tolerated: (self.definitions.get(who))
                    .is_some_and(|it| is_tolerated(it, &message)),
                message: message.clone(),
                place: cut(&place(&line.location), TEXT_CHARS_MAX),
                details: cut(
                    details.filter(|it| *it != "{}").unwrap_or_default(),
                    DETAILS_CHARS_MAX,
                ),
            };
            match &self.recorder {
                Some(recorder) => failure.record(recorder),
                None => self.early.push(failure),
            }
        }
        is_reached.then_some(message)
    }

    /// Returns whether a failure is to be recorded, and counts it.
    fn is_news(&mut self, who: &str, id: String) -> bool {
        let key = (who.to_owned(), id);
        if (self.failed.get(&key)).is_some_and(|last| last.elapsed() < REPEAT_GAP) {
            return false;
        }
        self.failures += 1;
        if self.failures <= FAILURES_MAX {
            self.failed.insert(key, Instant::now());
        }
        self.failures <= FAILURES_MAX
    }

    fn miss(&mut self, who: &str, why: &serde_json::Error) {
        let first = || {
            (
                format!("{who}: {}", cut(&why.to_string(), TEXT_CHARS_MAX)),
                0,
            )
        };
        self.unread.get_or_insert_with(first).1 += 1;
    }

    /// Returns the note, unless no line came. `unread` has the logs that were not read whole.
    pub(crate) fn to_note(&self, mut unread: Vec<String>) -> Option<Assertions> {
        unread.extend(self.unread.iter().map(|(why, count)| match count {
            1 => format!("an assertion's line is malformed or over 1 MiB ({why})"),
            _ => format!("{count} assertions' lines are malformed or over 1 MiB ({why})"),
        }));
        if self.failures > FAILURES_MAX {
            unread.push(format!(
                "only the first {FAILURES_MAX} failures were recorded"
            ));
        }
        let uncataloged = self.has_catalog.iter().filter(|(_, has_one)| !**has_one);
        (self.has_lines || !unread.is_empty()).then(|| Assertions {
            stated: self.stated.values().cloned().collect(),
            unread,
            ignored: self.ignored,
            uncataloged: uncataloged.map(|(who, _)| who.clone()).collect(),
        })
    }
}

fn cut(text: &str, chars_max: usize) -> String {
    // A secret that is cut in two would no longer be found.
    let text = basics::secrets::hide(text);
    text.chars().take(chars_max).collect()
}

/// Formats a `location`, as far as it has its parts.
fn place(location: &Json) -> String {
    let text = |field| location[field].as_str().filter(|it| !it.is_empty());
    let line = location["begin_line"].as_u64().filter(|it| *it > 0);
    let parts = [
        text("file").map(String::from),
        line.map(|line| format!(":{line}")),
        text("function").map(|name| format!(" in {name}")),
    ];
    String::from_iter(parts.into_iter().flatten())
        .trim()
        .to_owned()
}
