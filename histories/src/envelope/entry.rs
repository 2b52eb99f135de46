//! Tells a logger's fields from the program's, and finds the program's wherever they are nested.

use super::datum::{self, Datum, Members};
use super::text::{self, Damage, Parts};
use super::{Line, STACKS};
use crate::formats::records::since_1970;

/// How deep the program's fields may be nested, and in how many fields of a line they are sought.
const DEPTH_MAX: usize = 3;
const NESTS_MAX: usize = 16;

/// The names that loggers use, in lower case and without punctuation.
const LEVELS: &str = "level levelname lvl severity loglevel";
const MESSAGES: &str = "msg message";
const TIMES: &str = "time ts timestamp asctime fieldstime timemillis";
/// Maps whose fields the program gave.
const CONTAINERS: &str = "fields extra mdc contextmap";
/// What only a logger writes.
const BOOKKEEPING: &str = "levelno levelvalue lineno linenumber funcname pathname stacktrace created \
    msecs relativecreated instant endofbatch loggerfqcn threadpriority logtarget logmodulepath \
    logfile logline modulepath ecsversion sequencenumber nanoseconds";
/// What loggers write, and programs may.
const LABELS: &str = "name logger loggername loglogger target module file filename line func function \
    source src pid process processname thread threadid threadname taskname hostname host tag";

/// The levels, as they are written. Numbers are those of pino and bunyan.
const ORDINARY: &str = "trace debug info notice fine verbose silly trc dbg inf debu trac 10 20 30";
const ALARMING: &str =
    "warn warning error severe critical fatal panic dpanic wrn err ftl erro fata 40 50 60";

/// One line, without its envelope.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Entry {
    /// The program's fields.
    pub fields: Members,
    /// Fields that are usually the logger's, such as `pid` and `target`.
    pub labels: Members,
    /// The fields of the spans around it, the innermost first.
    pub spans: Members,
    /// Its times, the outermost first.
    pub stamps: Vec<Stamp>,
    /// Its message, unless that held the fields.
    pub message: Option<String>,
    /// Its place in the source, such as `raft.go:9`.
    pub location: Option<String>,
    /// Whether its level is a warning or worse.
    pub is_alarming: bool,
    /// Whether it had an envelope.
    pub is_logged: bool,
}

/// A time in a line.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Stamp {
    /// The name of its field.
    pub name: String,
    /// As it was written.
    pub value: Datum,
    /// Whether it is the `time` of pino, which counts milliseconds.
    pub is_in_ms: bool,
}

impl Stamp {
    /// Returns it in nanoseconds. The size of a number since 1970 tells its unit.
    pub fn ns(&self) -> Option<u64> {
        let word = self.value.word()?;
        let Ok(number) = word.parse::<f64>() else {
            return since_1970(word)?.as_nanos().try_into().ok();
        };
        let unit_ns = match number {
            _ if self.is_in_ms => 1_000_000,
            ..1e11 => 1_000_000_000,
            ..1e14 => 1_000_000,
            ..1e17 => 1_000,
            _ => 1,
        };
        match word.parse::<u64>() {
            Ok(whole) => whole.checked_mul(unit_ns),
            Err(_) => Some((number * unit_ns as f64).round() as u64),
        }
    }
}

fn is_in(list: &str, word: &str) -> bool {
    list.split(' ').any(|own| own.eq_ignore_ascii_case(word))
}

/// Returns whether a level is alarming, or `None` if the word is no level.
fn level(word: &str) -> Option<bool> {
    let is_alarming = is_in(ALARMING, word);
    (is_alarming || is_in(ORDINARY, word)).then_some(is_alarming)
}

/// Returns true for a word such as `raft.go:9`.
fn is_location(word: &str) -> bool {
    word.rsplit_once(':').is_some_and(|(file, line)| {
        let ending = file.rsplit_once('.').map_or("", |(_, ending)| ending);
        ending.starts_with(char::is_alphabetic) && ending.len() <= 4 && line.parse::<u32>().is_ok()
    })
}

impl Entry {
    pub(super) fn open(line: &str, is_carried: bool, is_wanted: &dyn Fn(&Entry) -> bool) -> Line {
        let parts = match text::split(line) {
            Ok(_) if line == "{" => return Line::Damaged(Damage::EndsEarly),
            Ok(parts) => parts,
            Err(damage) => return Line::Damaged(damage),
        };
        let mut entry = Entry::of(parts);
        entry.is_logged |= is_carried;
        match entry.search(0, is_wanted, DEPTH_MAX) {
            Ok(Some(wanted)) => Line::Wanted(wanted),
            Ok(None) if is_wanted(&entry) => Line::Wanted(entry),
            Ok(None) => Line::Other(entry.with_object_of_message()),
            Err(damage) => Line::Damaged(damage),
        }
    }

    pub(super) fn of(parts: Parts) -> Entry {
        let mut entry = Entry::default();
        entry.take(parts);
        entry
    }

    /// Returns one of the program's fields. Case does not count.
    pub fn field(&self, name: &str) -> Option<&Datum> {
        datum::find(&self.fields, name)
    }

    /// Returns the program's own time if it has one, or else the logger's. Most loggers write theirs
    /// first, and the others write it as a date.
    pub fn time(&self) -> Option<&Stamp> {
        let is_number = |stamp: &&Stamp| matches!(stamp.value, Datum::Number(_));
        let mut stamps = self.stamps.iter().enumerate();
        let own = stamps.rfind(|(place, stamp)| {
            is_number(stamp) && (*place > 0 || !stamp.is_in_ms && stamp.name != "ts")
        });
        own.map(|(_, stamp)| stamp).or(self.stamps.last())
    }

    /// Unless this is wanted as it is, opens its message, and its fields from the place `first` on.
    fn search(
        &self,
        first: usize,
        is_wanted: &dyn Fn(&Entry) -> bool,
        depth: usize,
    ) -> Result<Option<Entry>, Damage> {
        if depth == 0 || is_wanted(self) {
            return Ok(None);
        }
        let is_nest = |place: &usize| match &self.fields[*place].1 {
            Datum::Text(text) => text.starts_with(['{', '&']),
            value => value.members().is_some(),
        };
        let nests = (first..self.fields.len()).filter(is_nest).take(NESTS_MAX);
        let has_fields = |message: &&String| message.contains(['{', '}', '=']);
        let in_message = self.message.as_ref().filter(has_fields).map(|_| None);
        for place in in_message.into_iter().chain(nests.map(Some)) {
            let mut inner = self.clone();
            let nest = match place {
                Some(place) => inner.fields.remove(place).1,
                None => Datum::Text(inner.message.take().unwrap_or_default()),
            };
            inner.is_logged |= place.is_none();
            let first = inner.take(match nest {
                Datum::Map(members) => Parts {
                    members,
                    ..Parts::default()
                },
                nest => text::split(nest.text().unwrap_or_default())?,
            });
            match inner.search(first, is_wanted, depth - 1)? {
                Some(wanted) => return Ok(Some(wanted)),
                None if is_wanted(&inner) => return Ok(Some(inner)),
                None => {}
            }
        }
        Ok(None)
    }

    /// A message that is an object is no prose, even if it is not wanted.
    fn with_object_of_message(mut self) -> Entry {
        if let Some(Datum::Map(members)) = self.message.as_deref().and_then(Datum::parse) {
            self.message = None;
            self.take(Parts {
                members,
                ..Parts::default()
            });
        }
        self
    }

    /// Adds a layer, whose fields replace those of outer layers. Returns the place of its first field.
    fn take(&mut self, parts: Parts) -> usize {
        let mut outer = std::mem::take(&mut self.fields);
        self.is_logged |= parts.has_pairs;
        self.spans.splice(..0, parts.spans);
        self.take_prose(&parts.prose);
        self.take_members(parts.members);
        outer.retain(|(name, _)| self.field(name).is_none());
        let first = outer.len();
        self.fields.splice(..0, outer);
        first
    }

    fn take_members(&mut self, members: Members) {
        let written_level = datum::find(&members, "level");
        let is_of_node_js = datum::find(&members, "pid")
            .and(datum::find(&members, "hostname"))
            .is_some()
            || matches!(written_level, Some(Datum::Number(number)) if level(number).is_some());
        let is_bunyan = is_of_node_js && datum::find(&members, "name").is_some();
        let has_level = members.iter().any(|(name, value)| {
            is_in(LEVELS, &plain(name)) && value.word().and_then(level).is_some()
        });
        let mut is_first_time = true;
        for (name, value) in members {
            let is = {
                let plain = plain(&name);
                move |list| is_in(list, &plain)
            };
            match value {
                Datum::Text(word) | Datum::Number(word)
                    if has_level && is(LEVELS) && level(&word).is_some() =>
                {
                    self.is_logged = true;
                    self.is_alarming |= level(&word) == Some(true);
                }
                Datum::Text(message) if is(MESSAGES) => {
                    self.message = Some(message).filter(|text| !text.is_empty())
                }
                Datum::Null if is(MESSAGES) => {}
                Datum::Text(_) | Datum::Number(_) if is(TIMES) => {
                    let is_in_ms = is_of_node_js
                        && std::mem::take(&mut is_first_time)
                        && matches!(&value, Datum::Number(number) if name == "time" && !number.contains('.'));
                    self.stamps.push(Stamp {
                        name,
                        value,
                        is_in_ms,
                    });
                }
                Datum::Text(word) if is("caller source") && is_location(&word) => {
                    self.location = Some(word)
                }
                Datum::Map(_) if is("source src") && value.get("line").is_some() => {
                    let part = |name| value.get(name).and_then(Datum::word).unwrap_or_default();
                    let file = part("file").rsplit('/').next().unwrap_or_default();
                    self.location = Some(format!("{file}:{}", part("line")));
                }
                Datum::Map(inner) if has_level && is(CONTAINERS) => self.take_members(inner),
                Datum::Map(inner) if has_level && is("span") => drop(self.spans.splice(..0, inner)),
                Datum::List(spans) if has_level && is("spans") => {
                    self.spans.extend(
                        spans
                            .iter()
                            .rev()
                            .filter_map(Datum::members)
                            .flatten()
                            .cloned(),
                    );
                }
                _ if is_bunyan && name == "v" && value.is_zero() || name == "@version" => {}
                _ if (self.is_logged || has_level)
                    && is(BOOKKEEPING)
                    && !STACKS.contains(&&*name) => {}
                _ if is(LABELS) => self.labels.push((name, value)),
                // A logger may repeat a field that was bound to it.
                _ if self
                    .fields
                    .iter()
                    .take(NESTS_MAX)
                    .any(|own| own.0 == name && own.1 == value) => {}
                _ => self.fields.push((name, value)),
            }
        }
    }

    /// Reads a header such as `2026/05/04 10:00:00 INFO raft.go:9:`. What follows it is the message.
    fn take_prose(&mut self, prose: &str) {
        if !prose.contains(char::is_alphanumeric) {
            return;
        }
        self.is_logged = true;
        let words = Vec::from_iter(
            prose
                .split_whitespace()
                .map(|word| (word, word.trim_matches(['[', ']', ':', '<', '>', '|']))),
        );
        let (mut header, mut has_level, mut has_time) = (0, false, false);
        for (place, &(word, bare)) in words.iter().enumerate() {
            let first_part = bare.split([':', '[']).next().unwrap_or_default();
            let is_marked = word != first_part || !word.contains(char::is_lowercase);
            let written_level =
                level(first_part).filter(|_| is_marked && !has_level && first_part.len() > 2);
            let next = words.get(place + 1).map_or("", |(_, bare)| bare);
            let is_date = !has_time
                && bare.len() >= 10
                && bare.starts_with(|first: char| first.is_ascii_digit());
            let dates = is_date.then(|| {
                [
                    bare.to_owned(),
                    format!("{} {next}", bare.replace('/', "-")),
                ]
            });
            if let Some(date) = dates
                .into_iter()
                .flatten()
                .find(|date| since_1970(date).is_some())
            {
                header = place + date.split(' ').count();
                has_time = true;
                self.stamps.push(Stamp {
                    name: "timestamp".to_owned(),
                    value: Datum::Text(date),
                    is_in_ms: false,
                });
            } else if let Some(is_alarming) = written_level {
                (header, has_level) = (place + 1, true);
                self.is_alarming |= is_alarming;
            } else if is_location(bare) && (place == header || word.ends_with(':')) {
                (header, self.location) = (place + 1, Some(bare.to_owned()));
            } else if place == header
                && (word.ends_with([':', ']']) || bare.is_empty() || bare == "-")
            {
                header = place + 1;
            }
        }
        let message = Vec::from_iter(words.iter().skip(header).map(|(word, _)| *word));
        self.message = (!message.is_empty()).then(|| message.join(" "));
    }
}

fn plain(name: &str) -> String {
    name.chars().filter(char::is_ascii_alphanumeric).collect()
}
