//! Makes an operation of each record, and refuses a history whose fields could be misread.

use std::collections::{HashMap, HashSet};
use std::ptr;

use super::calls::{Calls, Sign};
use super::mapping::Mapping;
use super::names::{self, Role};
use super::outcomes::{self, Meaning, Said, word_of};
use super::roles::{Field, Record, Roles};
use super::timeline::{Entry, Timeline};
use super::times::{self, Clock, Kind, Time};
use super::{Layout, Origin, Text, csv, json, malformed, malformed_at};
use crate::event::EventType;
use crate::events::Packed;
use crate::formats::error::ReadError;
use crate::history::History;
use crate::tuples::QUERIES;
use crate::value::Value;

/// The name of every operation that has its whole input as the argument.
const WHOLE: &str = "call";

/// A record, as a file has it.
pub(super) struct Row<'a> {
    pub record: &'a Value,
    pub line: u32,
    /// For a table: the cells that lost spaces, although its header has no padding.
    pub trimmed: Option<&'a [Value]>,
}

/// A file's number, and a line.
type Place = (u32, u32);

/// The operations of all files so far.
pub(super) struct Table<'m> {
    mapping: &'m Mapping,
    roles: Roles<'m>,
    calls: Calls<'m>,
    clock: Clock,
    timeline: Timeline,
    /// The names of the first time of call and of the last other time. They may give the unit.
    time_names: Vec<String>,
    /// For each name of an operation: the ways in which its records say that they succeeded.
    successes: HashMap<String, Successes>,
    /// For each result that looks like a status: where it is first, and the message.
    odd_results: HashMap<Packed, (Place, String)>,
    has_keys: bool,
    has_returns: bool,
}

/// Go leaves out a flag that is false. So if some records have one, those without it are in doubt.
#[derive(Default)]
struct Successes {
    /// The name of a flag or status that said so.
    named: Vec<(Role, String)>,
    /// For a flag of success, a status and a flag of a swap: the first success without it.
    lacking: [Option<Place>; 3],
}

const SIGNS_OF_SUCCESS: [Role; 3] = [Role::Ok, Role::Status, Role::Swapped];

impl<'m> Table<'m> {
    /// Reads the files as one history.
    pub fn read(texts: &[Text<'_>], mapping: &'m Mapping) -> Result<(History, Origin), ReadError> {
        let mut table = Table::pass(texts, mapping, HashSet::new())?;
        if table.calls.needs_second_pass() {
            let signs = std::mem::take(&mut table.calls.signs);
            drop(table);
            table = Table::pass(texts, mapping, signs)?;
        }
        table.finish(texts).map_err(|(place, what)| {
            let text = texts.get(place.map_or(0, |it| it.0) as usize);
            let error = match place {
                Some((_, line)) => malformed_at(line, what),
                None => malformed(what),
            };
            match text {
                Some(text) => text.blame(error),
                None => error,
            }
        })
    }

    fn pass(
        texts: &[Text<'_>],
        mapping: &'m Mapping,
        earlier: HashSet<Sign>,
    ) -> Result<Self, ReadError> {
        let mut table = Table {
            mapping,
            roles: Roles::new(mapping),
            calls: Calls::new(mapping, earlier),
            clock: Clock::default(),
            timeline: Timeline::default(),
            time_names: Vec::new(),
            successes: HashMap::new(),
            odd_results: HashMap::new(),
            has_keys: false,
            has_returns: false,
        };
        for (file, text) in (0..).zip(texts) {
            let add = &mut |row: Row<'_>| table.add(&row, file);
            let blame = |error| text.blame(error);
            if text.layout == Layout::Csv {
                // A row leaves out its empty cells, so the header shows which columns there are.
                let columns = csv::read(text.content(), mapping, add).map_err(blame)?;
                let columns = columns.into_iter().filter(|name| !name.is_empty());
                let header = Value::Map(columns.map(|name| (name.into(), Value::Nil)).collect());
                table.roles.assign(&header);
            } else {
                let others = json::read(text.content(), mapping, add).map_err(blame)?;
                table.timeline.passed_over.extend(others);
            }
            let ended = table.clock.end_file();
            ended.map_err(|(line, what)| blame(malformed_at(line, what)))?;
        }
        Ok(table)
    }

    fn add(&mut self, row: &Row<'_>, file: u32) -> Result<(), String> {
        let record = self.roles.assign(row.record);
        let Some(call) = record
            .get(Role::Call)?
            .filter(|it| !times::is_unset(it.value))
        else {
            let hint = match self.mapping.path(Role::Call) {
                Some(path) => format!("in {path}"),
                None => "(hint: --field call=NAME,return=NAME)".to_owned(),
            };
            return Err(format!("the record has no time of call {hint}"));
        };
        let is_given = |it: &Field<'_>| {
            self.mapping
                .no_return
                .iter()
                .any(|word| *word == word_of(it.value))
        };
        let end = record.get(Role::Return)?;
        let end = end.filter(|it| !times::is_unset(it.value) && !is_given(it));
        let mut entry = self
            .timeline
            .entry(record.value(Role::Client)?, file, row.line)?;
        let is_endless = end.is_some_and(|it| times::is_endless(it.value));
        let is_answered = match self.mapping.is_whole {
            // In Porcupine, the model decides what the output of such an operation means.
            true => end.is_some() && (!is_endless || record.value(Role::Output)?.is_some()),
            false => end.is_some() && !is_endless,
        };
        self.has_returns |= end.is_some();
        match self.mapping.is_whole {
            true => self.take_whole(row, &record, is_answered, &mut entry)?,
            false => self.interpret(row, &record, is_answered, &mut entry)?,
        }
        entry.call = self.time(call, row)?;
        entry.end = match end {
            Some(_) if is_endless && entry.kind == EventType::Ok => Time::MAX,
            Some(end) if entry.kind == EventType::Ok => {
                let time = self.time(end, row)?;
                if time < entry.call {
                    let written = word_of(end.value);
                    return Err(format!(
                        "the operation returns at {written}, before its call at {} (hint: \
                         --no-return={written} if that stands for no return)",
                        word_of(call.value)
                    ));
                }
                time
            }
            // After any other outcome, a harness may write anything there.
            end => {
                let time = end
                    .filter(|_| !is_endless)
                    .and_then(|it| self.time(it, row).ok());
                time.filter(|it| *it >= entry.call).unwrap_or_else(|| {
                    // Without a reason, a failed `cas` may count as an observation in its interval.
                    let symbols = &mut self.timeline.events.symbols;
                    entry
                        .error
                        .get_or_insert_with(|| symbols.intern("no return"));
                    entry.call
                })
            }
        };
        self.timeline.entries.push(entry);
        Ok(())
    }

    fn time(&mut self, field: Field<'_>, row: &Row<'_>) -> Result<Time, String> {
        if !self.time_names.iter().take(2).any(|it| it == field.name) {
            let first = self.time_names.first();
            let units = first
                .and_then(|it| names::unit_ns(it))
                .zip(names::unit_ns(field.name));
            if let (Some(first), true) = (first, units.is_some_and(|(one, other)| one != other)) {
                return Err(format!(
                    "the times {first} and {field} have different units"
                ));
            }
            self.time_names.truncate(1);
            self.time_names.push(field.name.to_owned());
        }
        self.clock.read(field, row.trimmed.map(|_| row.line))
    }

    /// Keeps the input and output as they are, for a model that knows them.
    fn take_whole(
        &mut self,
        row: &Row<'_>,
        record: &Record<'_>,
        is_answered: bool,
        entry: &mut Entry,
    ) -> Result<(), String> {
        let is_mapped = |role| self.mapping.path(role).is_some();
        let is_beside = |role| record.has(role) && !is_mapped(role);
        let is_mixed = !is_mapped(Role::Input) && (is_beside(Role::Op) || is_beside(Role::Key));
        let is_flat = !record.has(Role::Input) || is_mixed;
        let mut said = outcomes::said(record, WHOLE, self.mapping);
        let (input, output) = if is_flat {
            let frame = [Role::Client, Role::Call, Role::Return].map(|it| record.value(it));
            let is_frame = |value| {
                frame
                    .iter()
                    .flatten()
                    .flatten()
                    .any(|it| ptr::eq(*it, value))
            };
            let Value::Map(members) = row.record else {
                return Ok(());
            };
            let rest = members.iter().filter(|(_, value)| !is_frame(value));
            // The model sees the status, and knows better what it means.
            said.doubt = None;
            let rest = self
                .timeline
                .events
                .pack(&Value::Map(rest.cloned().collect()));
            (rest, rest)
        } else {
            said.doubt = said.doubt.or((said.meaning == Some(Meaning::Negative)).then(|| {
                "the status beside the output would not reach the model (hint: --field input= passes \
                 on the whole record)".to_owned()
            }));
            let [input, output] = [Role::Input, Role::Output].map(|it| record.value(it));
            let mut pack =
                |value: Option<&Value>| self.timeline.events.pack(value.unwrap_or(&Value::Nil));
            (pack(input?), pack(output?))
        };
        if is_flat && said.meaning == Some(Meaning::Fail) && self.mapping.statuses.is_empty() {
            said.meaning = None;
        }
        self.end(entry, said, is_answered)?;
        let key = record
            .value(Role::Key)
            .ok()
            .flatten()
            .filter(|_| self.mapping.path(Role::Key).is_some());
        entry.key = self.timeline.events.pack(key.unwrap_or(&Value::Nil));
        entry.f = self.timeline.events.symbols.intern(WHOLE);
        entry.input = input;
        entry.output = if entry.kind == EventType::Ok {
            output
        } else {
            Packed::NIL
        };
        Ok(())
    }

    /// Sets the outcome.
    fn end(&mut self, entry: &mut Entry, said: Said, is_answered: bool) -> Result<(), String> {
        if let Some(doubt) = said.doubt.filter(|_| is_answered) {
            return Err(doubt);
        }
        entry.kind = match said.meaning {
            Some(Meaning::Fail) => EventType::Fail,
            Some(Meaning::Unknown) => EventType::Info,
            _ if !is_answered => {
                self.timeline.unanswered += 1;
                EventType::Info
            }
            _ => return Ok(()),
        };
        entry.error = said
            .error
            .map(|it| self.timeline.events.symbols.intern(&it));
        Ok(())
    }

    /// Translates a record into an operation of the built-in models.
    fn interpret(
        &mut self,
        row: &Row<'_>,
        record: &Record<'_>,
        is_answered: bool,
        entry: &mut Entry,
    ) -> Result<(), String> {
        let f = &*self.calls.name(record)?;
        let argument = self.calls.argument(record, f)?;
        if f == "append" && row.trimmed.is_some_and(|it| it.contains(&argument)) {
            return Err(format!(
                "the spaces around {argument} may be padding or part of the appended text (hint: \
                 remove them, or record JSON)"
            ));
        }
        let is_versioned = record.value(Role::ExpectedVersion)?.is_some();
        let name = if is_versioned && ["put", "write"].contains(&f) {
            "cas"
        } else {
            f
        };
        let mut said = outcomes::said(record, f, self.mapping);
        let written = record
            .value(Role::Result)?
            .or(record.value(Role::Value)?.filter(|_| QUERIES.contains(&f)));
        let is_unsaid = said.meaning.is_none() && said.doubt.is_none();
        let in_result = written.filter(|_| is_unsaid && record.outcomes.is_empty());
        let in_result = in_result.and_then(|it| outcomes::given(self.mapping, f, &word_of(it)));
        let in_nothing =
            || outcomes::given(self.mapping, f, "").filter(|_| lacks_success(record, f));
        let is_open = said.doubt.is_none() && said.meaning <= Some(Meaning::Ok);
        let told = in_result.or_else(|| in_nothing().filter(|_| is_open));
        said.meaning = told.or(said.meaning);
        let meaning = said.meaning;
        self.end(entry, said, is_answered)?;
        let place = (entry.file, entry.line);
        if entry.kind == EventType::Ok {
            let result = match (in_result, QUERIES.contains(&f)) {
                (Some(Meaning::Negative), true) | (Some(Meaning::Ok), false) => Value::Nil,
                _ => self.calls.result(record, (f, &argument), meaning)?,
            };
            entry.output = self.timeline.events.pack(&result);
            let odd = result
                .as_text()
                .filter(|it| QUERIES.contains(&f) && outcomes::is_like_status(it));
            if let Some(word) = odd.filter(|_| self.mapping.path(Role::Result).is_none()) {
                self.odd_results.entry(entry.output).or_insert_with(|| {
                    (place, format!(
                        "the {f} returned {word:?}, which nothing wrote and which may be a status \
                         (hint: --status '{word}=MEANING' with unknown, fail or missing; --field \
                         status=NAME for a field of statuses; --field result=NAME if it is a value)"
                    ))
                });
            }
            if told.is_none() && meaning != Some(Meaning::Negative) && result != false.into() {
                self.note_success(record, f, place, result.is_nil() && meaning.is_none());
            }
        }
        let key = record.value(Role::Key)?;
        self.has_keys |= key.is_some();
        let events = &mut self.timeline.events;
        entry.key = events.pack(key.unwrap_or(&Value::Nil));
        (entry.f, entry.input) = (events.symbols.intern(name), events.pack(&argument));
        Ok(())
    }

    /// Remembers by which fields an operation counts as a success. `is_silent` if there are none.
    fn note_success(&mut self, record: &Record<'_>, f: &str, place: Place, is_silent: bool) {
        if !self.successes.contains_key(f) {
            self.successes.insert(f.to_owned(), Successes::default());
        }
        let Some(successes) = self.successes.get_mut(f) else {
            return;
        };
        for (role, lacking) in SIGNS_OF_SUCCESS.into_iter().zip(&mut successes.lacking) {
            let name = match field_of(record, role) {
                Some(field) => Some(field.name),
                None => {
                    lacking.get_or_insert(place);
                    (f == "cas" && is_silent && role == Role::Swapped).then_some("")
                }
            };
            if let Some(name) = name.filter(|_| !successes.named.iter().any(|it| it.0 == role)) {
                successes.named.push((role, name.to_owned()));
            }
        }
    }

    /// Returns the first success that lacks a field which others of its name have.
    fn doubtful_success(&self) -> Option<(Place, String)> {
        let doubts = self.successes.iter().flat_map(|(f, successes)| {
            successes.named.iter().filter_map(move |(role, name)| {
                let at = SIGNS_OF_SUCCESS.iter().position(|it| it == role)?;
                let what = match &**name {
                    "" => "does not say whether it swapped".to_owned(),
                    name => format!("lacks the field {name}, by which others say that they succeeded"),
                };
                Some((successes.lacking[at]?, format!(
                    "the {f} {what} (hint: --status '{f}:=MEANING' with ok, fail, unknown, missing \
                     or mismatch)"
                )))
            })
        });
        doubts.min()
    }

    /// Returns what is in doubt about the fields of the history as a whole.
    fn doubt(&self) -> Option<String> {
        let has = |sign| self.calls.signs.contains(&sign);
        let unknown = Vec::from_iter(self.roles.unknown.iter().map(String::as_str)).join(", ");
        let lacking = |role: Role, is_optional: bool| {
            let is_asked =
                self.mapping.path(role).is_none() && !(is_optional && unknown.is_empty());
            let others = if unknown.is_empty() {
                String::new()
            } else {
                format!(", but there is {unknown}")
            };
            let none = if is_optional {
                format!(", or --field {role}= if there is none")
            } else {
                String::new()
            };
            is_asked.then(|| {
                format!("no record has a {role}{others} (hint: --field {role}=NAME{none})")
            })
        };
        let has_results = has(Sign::OwnResult) || has(Sign::SharedResult);
        let is_interpreted = !self.mapping.is_whole;
        let is_blank = has(Sign::EmptyResult) || has(Sign::AbsentResult);
        let doubts = [
            self.roles.missed(),
            lacking(Role::Return, false).filter(|_| !self.has_returns),
            lacking(Role::Value, false).filter(|_| has(Sign::EmptyWrite) && !has(Sign::Write)),
            lacking(Role::Result, true).filter(|_| has(Sign::AbsentResult) && !has_results),
            lacking(Role::Key, true).filter(|_| is_interpreted && !self.has_keys),
            (has(Sign::OwnResult) && has(Sign::SharedResult)).then(|| {
                "some queries have a value, and others a result (hint: --field result=NAME)"
                    .to_owned()
            }),
            (is_blank && has(Sign::EmptyWrite) && self.mapping.initial.is_none()).then(|| {
                "empty values are written and read, so an empty result may or may not be a missing \
                 key (hint: --initial '\"\"' or --initial 0 if keys start so, else --initial nil)"
                    .to_owned()
            }),
        ];
        doubts.into_iter().flatten().next()
    }

    fn finish(mut self, texts: &[Text<'_>]) -> Result<(History, Origin), (Option<Place>, String)> {
        if self.timeline.entries.is_empty() {
            return Err((None, "has no operations".to_owned()));
        }
        if let Some(doubt) = self.doubt() {
            return Err((None, doubt));
        }
        for entry in &self.timeline.entries {
            if !self.odd_results.is_empty() {
                let pair = self.timeline.events.list(entry.input);
                self.odd_results
                    .remove(&pair.and_then(|it| it.get(1)).unwrap_or(entry.input));
            }
        }
        let odd_result = self.odd_results.values().min().cloned();
        if let Some((place, what)) = odd_result.or_else(|| self.doubtful_success()) {
            return Err((Some(place), what));
        }
        let is_in_seconds = self.clock.kind != Some(Kind::Number) || self.clock.has_fractions;
        let named = self.time_names.first().and_then(|it| names::unit_ns(it));
        let named = named.filter(|_| self.clock.kind == Some(Kind::Number));
        let unit_ns = named.unwrap_or(if is_in_seconds { 1_000_000_000 } else { 1 });
        let (mut history, mut origin) = self.timeline.finish(texts.len(), unit_ns, &self.clock)?;
        history.passed_over.extend(self.roles.unknown);
        let assumptions = &mut origin.assumptions;
        assumptions.extend(self.calls.assumptions.iter().map(|it| (*it).to_owned()));
        if self.clock.kind == Some(Kind::DateWithoutZone) {
            assumptions
                .push("the times name no zone, and are taken to be in the same one".to_owned());
        }
        let has = |sign| self.calls.signs.contains(&sign);
        if has(Sign::DeleteMissing) && !has(Sign::DeleteFound) {
            assumptions.push(
                "no delete says that it found its key, so that flag is taken to be unused"
                    .to_owned(),
            );
        }
        origin.has_versions = has(Sign::Versions);
        Ok((history, origin))
    }
}

fn field_of<'a>(record: &Record<'a>, role: Role) -> Option<Field<'a>> {
    let shared = record
        .outcomes
        .iter()
        .find(|it| it.0 == role)
        .map(|it| it.1);
    shared.or(record.get(role).ok().flatten())
}

/// Returns true if a record lacks the field by which its operation would say that it succeeded.
fn lacks_success(record: &Record<'_>, f: &str) -> bool {
    let lacks = |role| field_of(record, role).is_none();
    match f {
        "cas" => {
            let has_flag = matches!(record.value(Role::Result), Ok(Some(Value::Bool(_))));
            let is_reply = |it: Field<'_>| it.scope == names::Scope::Output;
            !has_flag && lacks(Role::Swapped) && !field_of(record, Role::Ok).is_some_and(is_reply)
        }
        _ => lacks(Role::Ok) && lacks(Role::Status),
    }
}
