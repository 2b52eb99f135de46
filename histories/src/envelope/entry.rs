//! Tells a logger's fields from the program's, and finds the program's wherever they are nested.

use std::sync::LazyLock;

use rustc_hash::FxHashMap;

use super::datum::{self, Datum, Members};
use super::moment::{Moment, is_like_zone};
use super::text::{self, Damage, Parts};
use super::{DATE, Line, STACKS, ZONE};

/// How deep the program's fields may be nested, and in how many fields of a line they are sought.
const DEPTH_MAX: usize = 3;
const NESTS_MAX: usize = 16;
/// No event has more fields than this, so the others need no look.
pub(crate) const FIELDS_MAX: usize = 256;

/// What a field is to a logger.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Purpose {
    Level,
    Message,
    Time,
    /// The time once more, or in place of the usual field.
    SpareTime,
    Uptime,
    Zone,
    /// A map whose fields the program gave.
    Container,
    Span,
    /// Only a logger writes it.
    Bookkeeping,
    /// Loggers write it, and programs may.
    Label,
}

/// The names that loggers use, in lower case and without punctuation. Only Serilog's keep their `@`.
#[rustfmt::skip]
const NAMES: [(Purpose, &str); 10] = [
    (Purpose::Level, "level levelname lvl severity loglevel @l"),
    (Purpose::Message, "msg message messagetemplate @m @mt"),
    (Purpose::Time, "time ts timestamp asctime fieldstime timemillis @t"),
    (Purpose::SpareTime, "created instant"),
    (Purpose::Uptime, "relativecreated"),
    (Purpose::Zone, "tz tzname tzoffset timezone utcoffset zone offset"),
    (Purpose::Container, "fields extra mdc contextmap properties"),
    (Purpose::Span, "span spans"),
    (Purpose::Bookkeeping, "levelno levelvalue lineno linenumber funcname pathname stacktrace msecs \
        endofbatch loggerfqcn threadpriority logtarget logmodulepath logfile logline modulepath \
        ecsversion sequencenumber nanoseconds @i @r @sp @tr"),
    (Purpose::Label, "name logger loggername loglogger target module file filename line func function \
        source src pid process processname thread threadid threadname taskname hostname host tag \
        sourcecontext"),
];

/// The levels, as they are written. Numbers are those of pino and bunyan.
#[rustfmt::skip]
const ORDINARY: [&str; 17] = [
    "info", "debug", "trace", "notice", "information", "fine", "verbose", "silly", "inf",
    "dbg", "trc", "vrb", "debu", "trac", "10", "20", "30",
];
#[rustfmt::skip]
const ALARMING: [&str; 16] = [
    "warn", "warning", "error", "severe", "critical", "fatal", "panic", "dpanic", "wrn",
    "err", "ftl", "erro", "fata", "40", "50", "60",
];

/// One line, without its envelope.
#[derive(Debug, Clone, Default, PartialEq)]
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
    pub(crate) is_alarming: bool,
    /// Whether it had an envelope.
    pub is_logged: bool,
    /// How many of the first fields lay around the message or the map that held the others.
    pub outer: usize,
    /// What looks like a time, and is not the logger's or the program's.
    pub(crate) unread_times: Vec<Stamp>,
    /// The last pair, if its value has no quotes and may have taken in words that only follow it.
    pub(crate) overrun: Option<String>,
    /// Whether a bracket around its pairs is never closed.
    is_cut: bool,
}

/// A time in a line.
#[derive(Debug, Clone, PartialEq)]
pub struct Stamp {
    /// The name of its field.
    pub name: String,
    /// As it was written.
    pub(crate) value: Datum,
    /// Whether it counts milliseconds, as the `time` of pino does.
    pub(crate) is_in_ms: bool,
}

impl Stamp {
    pub(super) fn of_text(name: &str, text: &str) -> Stamp {
        Stamp {
            name: name.to_owned(),
            value: Datum::Text(text.to_owned()),
            is_in_ms: false,
        }
    }

    /// Returns it in nanoseconds. The size of a number since 1970 tells its unit.
    pub fn ns(&self) -> Option<u64> {
        let word = self.value.word()?;
        let Ok(number) = word.parse::<f64>() else {
            let moment = Moment::parse(word).filter(|moment| moment.form.has_date);
            return moment?.ns.try_into().ok();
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

fn purpose(name: &str) -> Option<Purpose> {
    static PURPOSES: LazyLock<FxHashMap<&str, Purpose>> = LazyLock::new(|| {
        let rows = NAMES.map(|(purpose, names)| names.split(' ').map(move |name| (name, purpose)));
        rows.into_iter().flatten().collect()
    });
    let known = PURPOSES.get(name).copied();
    if known.is_some() || name.bytes().all(|byte| byte.is_ascii_lowercase()) {
        return known;
    }
    let mut plain = name.to_ascii_lowercase();
    plain.retain(|letter| letter.is_ascii_alphanumeric());
    PURPOSES.get(&*plain).copied()
}

/// Returns true if the value of a field with this name may decide whether it is the program's.
pub(super) fn is_interpreted(name: &str) -> bool {
    purpose(name).is_some() || is_one_of(["caller", "v"], name)
}

/// Returns whether a level is alarming, or `None` if the word is no level.
pub(super) fn level(word: &str) -> Option<bool> {
    let is_in = |levels: &[&str]| levels.iter().any(|own| own.eq_ignore_ascii_case(word));
    (is_in(&ORDINARY).then_some(false)).or_else(|| is_in(&ALARMING).then_some(true))
}

/// Returns true for a word such as `raft.go:9`.
pub(super) fn is_location(word: &str) -> bool {
    word.rsplit_once(':').is_some_and(|(file, line)| {
        let ending = file.rsplit_once('.').map_or("", |(_, ending)| ending);
        ending.starts_with(char::is_alphabetic) && ending.len() <= 4 && line.parse::<u32>().is_ok()
    })
}

impl Entry {
    /// Reads a line into what its carrier has said of it.
    pub(super) fn open(mut self, line: &str, is_wanted: &dyn Fn(&Entry) -> bool) -> Line {
        match text::split(line) {
            Ok(_) if line == "{" => return Line::Damaged(Damage::EndsEarly),
            Ok(parts) => self.take(parts),
            Err(damage) => return Line::Damaged(damage),
        }
        let found = match is_wanted(&self) {
            true => Ok(Some(std::mem::take(&mut self))),
            false => self.search(is_wanted, DEPTH_MAX),
        };
        match found {
            Ok(Some(wanted)) if wanted.is_cut => Line::Damaged(Damage::EndsEarly),
            Ok(Some(wanted)) => Line::Wanted(wanted),
            Ok(None) => Line::Other(self.with_object_of_message()),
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

    /// If its time lacks the date or the offset, returns what the line says in place of each.
    pub fn local_origin(&self) -> Option<[Option<String>; 2]> {
        let form = Moment::parse(self.time()?.value.text()?)?.form;
        let label =
            |name| datum::find(&self.labels, name).map_or_else(String::new, Datum::to_string);
        let parts = [(form.has_date, DATE), (form.has_zone, ZONE)];
        (!form.has_date || !form.has_zone)
            .then(|| parts.map(|(is_read, name)| (!is_read).then(|| label(name))))
    }

    /// Returns its time in nanoseconds since midnight, if that has no date.
    pub fn time_of_day_ns(&self) -> Option<u64> {
        let moment = Moment::parse(self.time()?.value.text()?).filter(|it| !it.form.has_date);
        moment?.ns.try_into().ok()
    }

    /// Opens the message and the fields of the innermost layer, until one is wanted.
    fn search(
        &self,
        is_wanted: &dyn Fn(&Entry) -> bool,
        depth: usize,
    ) -> Result<Option<Entry>, Damage> {
        let is_nest = |place: &usize| match &self.fields[*place].1 {
            Datum::Text(text) => text.starts_with(['{', '&']),
            value => value.members().is_some(),
        };
        let nests = (self.outer..self.fields.len())
            .filter(is_nest)
            .take(NESTS_MAX);
        let has_fields = |message: &&String| message.contains(['{', '}', '=']);
        let in_message = self.message.as_ref().filter(has_fields).map(|_| None);
        for place in in_message.into_iter().chain(nests.map(Some)) {
            let mut inner = self.clone();
            let nest = match place {
                Some(place) => inner.fields.remove(place).1,
                None => Datum::Text(inner.message.take().unwrap_or_default()),
            };
            inner.is_logged |= place.is_none();
            inner.take(match nest {
                Datum::Map(members) => Parts {
                    members,
                    ..Parts::default()
                },
                nest => text::split(nest.text().unwrap_or_default())?,
            });
            if is_wanted(&inner) {
                return Ok(Some(inner));
            }
            if depth > 1
                && let Some(wanted) = inner.search(is_wanted, depth - 1)?
            {
                return Ok(Some(wanted));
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

    /// Adds a layer, whose fields replace those of outer layers.
    fn take(&mut self, parts: Parts) {
        let mut outer = std::mem::take(&mut self.fields);
        self.is_logged |= parts.has_pairs;
        (self.is_cut, self.overrun) = (parts.is_cut, parts.overrun);
        self.spans.splice(..0, parts.spans);
        self.take_prose(&parts.prose);
        self.take_members(parts.members);
        outer.retain(|(name, _)| self.field(name).is_none());
        self.outer = outer.len();
        self.fields.splice(..0, outer);
    }

    fn take_members(&mut self, mut members: Members) {
        if members.len() > FIELDS_MAX {
            let surplus = Datum::List(
                members
                    .drain(FIELDS_MAX..)
                    .map(|(_, value)| value)
                    .collect(),
            );
            members.push(("further fields".to_owned(), surplus));
        }
        let has = |name| datum::find(&members, name).is_some();
        let is_of_node_js = has("pid") && has("hostname")
            || matches!(datum::find(&members, "level"), Some(Datum::Number(number)) if level(number).is_some());
        let is_bunyan = is_of_node_js && has("name");
        // The first time of these loggers counts milliseconds.
        let mut in_ms = [
            (is_of_node_js, "time"),
            (has("loggerName"), "timestamp"),
            (true, "timeMillis"),
        ]
        .into_iter()
        .find_map(|(applies, name)| (applies && has(name)).then_some(name));
        let purposes = Vec::from_iter(members.iter().map(|(name, _)| purpose(name)));
        let level_of = |value: &Datum| value.word().and_then(level);
        let has_level = (members.iter().zip(&purposes)).any(|((_, value), purpose)| {
            *purpose == Some(Purpose::Level) && level_of(value).is_some()
        });
        self.is_logged |= has_level || has("@t");
        let has_time = purposes.contains(&Some(Purpose::Time));
        self.fields.reserve(members.len());
        for ((name, value), purpose) in members.into_iter().zip(purposes) {
            match (purpose, value) {
                (Some(Purpose::Level), value) if level_of(&value).is_some() => {
                    self.is_alarming |= level_of(&value) == Some(true);
                }
                (Some(Purpose::Message), Datum::Text(message)) => {
                    self.message = Some(message).filter(|text| !text.is_empty())
                }
                (Some(Purpose::Message), Datum::Null) => {}
                (Some(Purpose::Time), value @ (Datum::Text(_) | Datum::Number(_))) => {
                    let is_in_ms = in_ms.take() == Some(&name)
                        && matches!(&value, Datum::Number(number) if !number.contains('.'));
                    self.stamps.push(Stamp {
                        name,
                        value,
                        is_in_ms,
                    });
                }
                (Some(Purpose::SpareTime), value) if self.is_logged => {
                    let is_needed = !has_time && self.stamps.is_empty();
                    self.stamps.extend(spare_time(&value).filter(|_| is_needed));
                }
                (Some(Purpose::Uptime), Datum::Number(number)) => {
                    self.unread_times.push(Stamp::of_text(&name, &number));
                }
                (Some(Purpose::Zone), Datum::Text(word) | Datum::Number(word))
                    if is_zone(&name, &word) =>
                {
                    self.label(ZONE, &word);
                }
                (_, Datum::Text(word))
                    if is_one_of(["caller", "source"], &name) && is_location(&word) =>
                {
                    self.location = Some(word)
                }
                (_, value)
                    if is_one_of(["source", "src"], &name) && value.get("line").is_some() =>
                {
                    let part = |name| value.get(name).and_then(Datum::word).unwrap_or_default();
                    let file = part("file").rsplit('/').next().unwrap_or_default();
                    self.location = Some(format!("{file}:{}", part("line")));
                }
                (Some(Purpose::Container), Datum::Map(inner)) if has_level => {
                    self.take_members(inner)
                }
                (Some(Purpose::Span), Datum::Map(inner)) if has_level => {
                    drop(self.spans.splice(..0, inner))
                }
                (Some(Purpose::Span), Datum::List(spans)) if has_level => {
                    let spans = spans.iter().rev().filter_map(Datum::members);
                    self.spans.extend(spans.flatten().cloned());
                }
                (_, value) if is_bunyan && name == "v" && value.is_zero() || name == "@version" => {
                }
                (Some(Purpose::Bookkeeping), _) if self.is_logged && !STACKS.contains(&&*name) => {}
                (Some(Purpose::Label), value) => self.labels.push((name, value)),
                // A logger may repeat a field that was bound to it.
                (_, value)
                    if (self.fields.iter().take(NESTS_MAX))
                        .any(|own| own.0 == name && own.1 == value) => {}
                (_, value) => self.fields.push((name, value)),
            }
        }
    }
}

fn is_one_of(names: [&str; 2], name: &str) -> bool {
    names.iter().any(|own| own.eq_ignore_ascii_case(name))
}

/// Returns true if a field gives a time zone. A `zone` may also be a data centre.
pub(crate) fn is_zone(name: &str, word: &str) -> bool {
    purpose(name) == Some(Purpose::Zone)
        && (!is_one_of(["zone", "offset"], name) || is_like_zone(word))
}

/// Reads Python's `created` and log4j's `instant`, in seconds.
fn spare_time(value: &Datum) -> Option<Stamp> {
    let part = |name| value.get(name)?.word();
    let of_parts = || {
        Some(format!(
            "{}.{:0>9}",
            part("epochSecond")?,
            part("nanoOfSecond")?
        ))
    };
    Some(Stamp {
        name: "ts".to_owned(),
        value: Datum::Number(value.word().map(str::to_owned).or_else(of_parts)?),
        is_in_ms: false,
    })
}
