//! Makes an operation of each record, and refuses a history whose fields could be misread.

use std::collections::HashSet;

use basics::{Error, Result};

use super::calls::{Calls, Sign};
use super::mapping::Mapping;
use super::names::{self, Role};
use super::outcomes::{self, Meaning, Said, word_of};
use super::roles::{Field, Record, Roles};
use super::successes::{Successes, lacks_success};
use super::timeline::{Entry, Place, Timeline};
use super::times::{self, Clock, Kind, Time};
use super::{Layout, Origin, Text, csv, json, malformed, malformed_at, unwritten, whole};
use crate::event::EventType;
use crate::events::Packed;
use crate::formats::error::ReadError;
use crate::history::History;
use crate::tuples::QUERIES;
use crate::value::Value;

/// A record, as a file has it.
pub(super) struct Row<'a> {
    pub record: &'a Value,
    pub line: u32,
    /// For a table: the cells that lost spaces, although its header has no padding.
    pub trimmed: Option<&'a [Value]>,
}

/// The operations of all files so far.
pub(super) struct Table<'m> {
    mapping: &'m Mapping,
    roles: Roles<'m>,
    calls: Calls<'m>,
    clock: Clock,
    timeline: Timeline,
    /// The names of the first time of call and of the last other time. They may give the unit.
    time_names: Vec<String>,
    /// The names of the arrays in a file that has several.
    arrays: Vec<String>,
    successes: Successes,
    has_keys: bool,
    has_returns: bool,
}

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
            arrays: Vec::new(),
            successes: Successes::default(),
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
                let members = json::read(text.content(), mapping, add).map_err(blame)?;
                table.timeline.passed_over.extend(members.others);
                if members.arrays.len() > 1 {
                    table.arrays = members.arrays;
                }
            }
            let ended = table.clock.end_file();
            ended.map_err(|(line, what)| blame(malformed_at(line, what)))?;
        }
        Ok(table)
    }

    fn add(&mut self, row: &Row<'_>, file: u32) -> Result<()> {
        let record = self.roles.assign(row.record);
        let Some(call) = record
            .get(Role::Call)?
            .filter(|it| !times::is_unset(it.value))
        else {
            let error = "the record has no time of call";
            return Err(match self.mapping.path(Role::Call) {
                Some(path) => Error::usage(format!("{error} in {path}")),
                None => Error::usage(error).with_hint("--field call=NAME,return=NAME"),
            });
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
                    return Err(Error::usage(format!(
                        "the operation returns at {written}, before its call at {}",
                        word_of(call.value)
                    ))
                    .with_hint(format!(
                        "--no-return={written} if that stands for no return"
                    )));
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

    fn time(&mut self, field: Field<'_>, row: &Row<'_>) -> Result<Time> {
        if !self.time_names.iter().take(2).any(|it| it == field.name) {
            let first = self.time_names.first();
            let units = first
                .and_then(|it| names::unit_ns(it))
                .zip(names::unit_ns(field.name));
            if let (Some(first), true) = (first, units.is_some_and(|(one, other)| one != other)) {
                return Err(Error::usage(format!(
                    "the times {first} and {field} have different units"
                )));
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
    ) -> Result<()> {
        let (parts, said) = whole::read(row.record, record, self.mapping)?;
        if said.is_left_to_model && said.meaning <= Some(Meaning::Ok) {
            self.calls.assume(
                "errors are for the model to judge, so their operations take effect before they \
                 return (--status '*=unknown' or WORD=fail says otherwise)",
            );
        }
        self.end(entry, said, is_answered)?;
        self.has_keys |= !parts[0].is_nil() || record.has(Role::Key) || record.has(Role::Input);
        let events = &mut self.timeline.events;
        [entry.key, entry.input, entry.output] = parts.map(|part| events.pack(&part));
        entry.f = events.symbols.intern(whole::NAME);
        if entry.kind != EventType::Ok {
            entry.output = Packed::NIL;
        }
        Ok(())
    }

    /// Sets the outcome.
    fn end(&mut self, entry: &mut Entry, said: Said, is_answered: bool) -> Result<()> {
        if let Some(doubt) = said.doubt.filter(|_| is_answered) {
            return Err(Error::usage(doubt));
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
    ) -> Result<()> {
        let f = &*self.calls.name(record)?;
        let argument = self.calls.argument(record, f)?;
        if f == "append" && row.trimmed.is_some_and(|it| it.contains(&argument)) {
            return Err(Error::usage(format!(
                "the spaces around {argument} may be padding or part of the appended text"
            ))
            .with_hint("remove them, or record JSON"));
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
            if told.is_none() && meaning != Some(Meaning::Negative) && result != false.into() {
                self.successes
                    .note(record, f, place, result.is_nil() && meaning.is_none());
            }
        }
        let key = record.value(Role::Key)?;
        self.has_keys |= key.is_some();
        let events = &mut self.timeline.events;
        entry.key = events.pack(key.unwrap_or(&Value::Nil));
        (entry.f, entry.input) = (events.symbols.intern(name), events.pack(&argument));
        Ok(())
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
        let may_be_key = |name: &String| !names::is_of_client(name);
        let may_be_keys = self.arrays.iter().any(may_be_key) && !self.has_keys;
        let doubts = [
            (may_be_keys && self.mapping.path(Role::Key).is_none()).then(|| {
                format!(
                    "no record has a key, and the names of the arrays {} may be keys (hint: give \
                     each record its key, or --field key= if there is none)",
                    self.arrays.join(", ")
                )
            }),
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

    fn finish(self, texts: &[Text<'_>]) -> Result<(History, Origin), (Option<Place>, String)> {
        if self.timeline.entries.is_empty() {
            return Err((None, "has no operations".to_owned()));
        }
        if let Some(doubt) = self.doubt() {
            return Err((None, doubt));
        }
        let is_table = texts.iter().any(|it| it.layout == Layout::Csv);
        let is_mapped = self.mapping.path(Role::Result).is_some();
        let odd_result = (!is_mapped)
            .then(|| unwritten::doubt(&self.timeline, is_table))
            .flatten();
        if let Some((place, what)) = odd_result.or_else(|| self.successes.doubt()) {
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
        if texts.iter().any(|it| json::is_one_line(it.content())) && history.events.len() > 2 {
            let note = "in a file of one line, each record counts as a line";
            assumptions.push(note.to_owned());
        }
        origin.has_versions = has(Sign::Versions);
        Ok((history, origin))
    }
}
