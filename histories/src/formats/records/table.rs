//! Makes an operation of each record, and of each pair of events.

mod events;
mod finish;
mod in_order;
mod repeats;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use basics::{Error, Result};
use rustc_hash::FxHashSet;

use super::calls::{Calls, Sign, is_placeholder, is_zero};
use super::mapping::Mapping;
use super::metadata::Metadata;
use super::names::{self, Role};
use super::outcomes::{self, Meaning, Said, word_of};
use super::pairs::{Doubt, Half, Order};
use super::roles::{Field, Record, Roles};
use super::shape::{Content, Phase, Shape};
use super::successes::{Successes, lacks_success};
use super::suspects::Suspects;
use super::timeline::{Entry, Timeline};
use super::times::{self, Clock, Time};
use super::{Origin, Surroundings, Text, json, malformed, malformed_at, whole};
use crate::edn::Marks;
use crate::event::EventType;
use crate::events::{Events, Packed};
use crate::formats::error::ReadError;
use crate::formats::fields::ABRIDGED;
use crate::history::History;
use crate::tuples::QUERIES;
use crate::value::Value;
use in_order::InOrder;

/// The verdict lists the fields of this many operations.
const SAMPLES_MAX: usize = 200;

/// A record, an event or metadata, as a file has it.
pub(super) struct Row<'a> {
    pub record: &'a Value,
    pub line: u32,
    /// For a table: the cells that lost spaces, although its header has no padding.
    pub trimmed: Option<&'a [Value]>,
    pub marks: Marks,
}

impl<'a> Row<'a> {
    pub(crate) fn new(record: &'a Value, line: u32) -> Self {
        Row {
            record,
            line,
            trimmed: None,
            marks: Marks::default(),
        }
    }
}

/// The ways to read events, from the fastest to the one that reads any. All give the same history.
#[derive(Clone, Copy, PartialEq)]
enum Way {
    Patterns,
    InOrder,
    General,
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
    has_records: bool,
    is_torn: bool,
    metadata: Metadata,
    /// The roles and paths of the fields that were read.
    used: BTreeSet<(Role, String)>,
    /// The events that are not paired as they come, and the table of their values.
    halves: Vec<Half>,
    waiting: Events,
    /// The number of files and arrays. Only times give an order between two.
    lists: usize,
    /// Set if there are events.
    order: Option<Order>,
    is_reordered: bool,
    suspects: Suspects,
}

impl<'m> Table<'m> {
    /// Reads the files as one history. Unless the mapping is whole, their texts are then freed.
    pub(crate) fn read(
        texts: &mut [Text<'_>],
        mapping: &'m Mapping,
    ) -> Result<(History, Origin), ReadError> {
        if let Some(name) = texts
            .iter()
            .find_map(|text| Shape::of(text, mapping)?.response_time(mapping))
        {
            let mut mapping = mapping.clone();
            mapping.fields.push((Role::Return, name));
            return Table::read(texts, &mapping);
        }
        let mut table = Table::pass(texts, mapping, FxHashSet::default())?;
        if let (None, Some(initial)) = (&mapping.initial, &table.metadata.initial) {
            // It decides what empty values mean, and may stand after the operations.
            let mut mapping = mapping.clone();
            mapping.initial = Some(initial.clone());
            drop(table);
            return Table::read(texts, &mapping);
        }
        if table.calls.needs_second_pass() {
            let signs = std::mem::take(&mut table.calls.signs);
            drop(table);
            table = Table::pass(texts, mapping, signs)?;
        }
        table.finish(texts).map_err(|doubt| locate(doubt, texts))
    }

    fn pass(
        texts: &[Text<'_>],
        mapping: &'m Mapping,
        earlier: FxHashSet<Sign>,
    ) -> Result<Self, ReadError> {
        let pass = |way| Table::pass_as(texts, mapping, earlier.clone(), way);
        // Most logs of events are one file in order. The general way knows what is wrong with the others.
        match texts {
            [text] if Shape::of(text, mapping).is_some_and(|shape| shape.has_events) => {
                let in_order = pass(Way::Patterns).or_else(|_| pass(Way::InOrder));
                in_order.or_else(|_| pass(Way::General))
            }
            _ => pass(Way::General),
        }
    }

    fn pass_as(
        texts: &[Text<'_>],
        mapping: &'m Mapping,
        earlier: FxHashSet<Sign>,
        way: Way,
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
            has_records: false,
            is_torn: false,
            metadata: Metadata::default(),
            used: BTreeSet::new(),
            halves: Vec::new(),
            waiting: Events::new(),
            lists: 0,
            order: None,
            is_reordered: false,
            suspects: Suspects::default(),
        };
        for (file, text) in (0..).zip(texts) {
            table
                .add_file(text, file, way)
                .map_err(|error| text.blame(error))?;
        }
        table.pair_events().map_err(|doubt| locate(doubt, texts))?;
        Ok(table)
    }

    fn add_file(&mut self, text: &Text<'_>, file: u32, way: Way) -> Result<(), ReadError> {
        let (mapping, mut shape) = (self.mapping, Shape::of(text, self.mapping));
        let has_events = shape.as_ref().is_some_and(|shape| shape.has_events);
        // Unlike a record, an event is logged before its operation can take effect.
        let intact = json::without_torn_line(text).filter(|_| has_events);
        self.is_torn |= intact.is_some();
        let (text, mut number) = (intact.as_ref().unwrap_or(text), 0);
        let mut log = (way != Way::General).then(InOrder::default);
        let around = match (&mut shape, &mut log) {
            (Some(shape), Some(log)) if way == Way::Patterns => {
                let added = self.add_lines(text, shape, log);
                added.map(|()| Surroundings::default()).map_err(malformed)?
            }
            (shape, log) => text.rows(mapping, &mut |row| {
                let content = shape
                    .as_mut()
                    .map(|shape| shape.content(row.record, number, mapping));
                number += 1;
                let content = content.unwrap_or(Ok(Content::Record))?;
                self.add_row(&row, file, content, log.as_mut())
            })?,
        };
        // A row leaves out its empty cells, so the header shows which columns there are.
        let columns = around.columns.into_iter().filter(|name| !name.is_empty());
        let header = Value::Map(columns.map(|name| (name.into(), Value::Nil)).collect());
        match shape.as_ref().filter(|_| has_events) {
            Some(shape) => drop(
                self.roles
                    .assign_event(&header, &shape.marker, Phase::Return),
            ),
            None => drop(self.roles.assign(&header)),
        }
        self.metadata
            .add_members(&Value::Map(around.members), mapping)
            .map_err(malformed)?;
        self.lists += around.lists.max(1);
        if around.arrays.len() > 1 {
            self.arrays = around.arrays;
        }
        if let Some((log, shape)) = log.zip(shape) {
            self.end_in_order(log, &shape.marker).map_err(malformed)?;
        }
        self.clock
            .end_file()
            .map_err(|(line, what)| malformed_at(line, what))
    }

    fn add_row(
        &mut self,
        row: &Row<'_>,
        file: u32,
        content: Content<'_>,
        log: Option<&mut InOrder<'_>>,
    ) -> Result<()> {
        match content {
            Content::Metadata => return self.metadata.add_row(row.record, self.mapping),
            _ if row.marks.is_abridged => return Err(Error::usage(ABRIDGED)),
            Content::Event(phase, marker) => self.add_event(row, file, phase, marker, log)?,
            Content::Record => self.add_record(row, file)?,
        }
        self.timeline.events.has_sets |= row.marks.has_set;
        Ok(())
    }

    fn add_record(&mut self, row: &Row<'_>, file: u32) -> Result<()> {
        self.has_records = true;
        let record = self.roles.assign(row.record);
        let Some(call) = record
            .get(Role::Call)?
            .filter(|it| !times::is_unset(it.value))
        else {
            let error = "the record has no time of call";
            return Err(match self.mapping.path(Role::Call) {
                Some(path) => Error::usage(format!("{error} in {path}")),
                None => Error::usage(error)
                    .with_hint("--field call=NAME,return=NAME; for events, --field event=NAME"),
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
        let client = self.client_of(&record)?;
        let mut entry = self.timeline.entry(client, file, row.line)?;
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
        let is_named = self.mapping.path(Role::Call).is_some();
        self.clock.require_one_setting(&record, is_named)?;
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
                        "--no-return={} if that stands for no return",
                        basics::shell_word(&written)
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
        self.push(entry, &record)
    }

    fn client_of(&mut self, record: &Record<'_>) -> Result<Option<Packed>> {
        let client = record.value(Role::Client)?;
        Ok(client.map(|client| self.timeline.events.pack(client)))
    }

    fn push(&mut self, mut entry: Entry, record: &Record<'_>) -> Result<()> {
        let is_open = self.mapping.initial.is_none() && !self.mapping.is_whole;
        if let Some(field) = record.first(Role::Initial).filter(|_| is_open) {
            return Err(Error::usage(format!("{field} may be the initial value"))
                .with_hint(format!("--initial VALUE, or --field ignore={field}")));
        }
        if self.timeline.entries.len() < SAMPLES_MAX {
            let is_whole = self.mapping.is_whole;
            let read = record
                .all()
                .filter(|(role, _)| is_whole || !matches!(role, Role::Input | Role::Output));
            self.used
                .extend(read.map(|(role, field)| (role, field.to_string())));
        }
        let node = record
            .first(Role::Node)
            .filter(|field| !field.value.is_nil());
        entry.node = node.map(|field| self.timeline.events.symbols.intern(&word_of(field.value)));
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
                "statuses and errors are for the model to interpret, so their operations take \
                 effect before they return (--status WORD=unknown, '*=unknown' or WORD=fail says \
                 otherwise)",
            );
        }
        let (number, guesses) = (
            self.timeline.entries.len() as u64,
            &mut self.timeline.guesses,
        );
        guesses.has_own_statuses |= said.has_own_status;
        if said.meaning == Some(Meaning::Unknown) && is_answered {
            if let Some(status) = said.error.clone().filter(|_| said.may_be_answer) {
                guesses.note_timeout(number, status, parts[2].clone().into_owned());
            }
            self.calls.assume(
                "the model gets no output that indicates a timeout or another unknown outcome \
                 (--status WORD=ok if that is the system's answer)",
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
        let is_unsaid = record.outcomes.iter().all(|(role, _)| *role == Role::Event);
        let is_open = said.doubt.is_none() && said.meaning <= Some(Meaning::Ok);
        let in_result = written.filter(|_| is_unsaid && is_open);
        let in_result = in_result.and_then(|it| outcomes::given(self.mapping, f, &word_of(it)));
        let in_nothing =
            || outcomes::given(self.mapping, f, "").filter(|_| lacks_success(record, f));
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
            let (number, guesses) = (
                self.timeline.entries.len() as u64,
                &mut self.timeline.guesses,
            );
            if meaning.is_none() {
                let has_result =
                    || !is_zero(&result) && !is_placeholder(&result) && result != argument;
                guesses.note_success(
                    number,
                    self.timeline.events.symbols.intern(f),
                    record,
                    has_result,
                );
            }
            if ["add", "increment"].contains(&f) && result.as_int().is_some() && result == argument
            {
                guesses.note_echo(number, record, self.mapping);
            }
            if told.is_none() && meaning != Some(Meaning::Negative) && result != false.into() {
                self.successes
                    .note(record, f, place, result.is_nil() && meaning.is_none());
            }
        }
        let key = record.value(Role::Key)?;
        // A query has a pair only as Jepsen's tuple `[key nil]`.
        let is_tuple = QUERIES.contains(&f) && matches!(argument.as_list(), Some([_, Value::Nil]));
        self.has_keys |= key.is_some() || is_tuple;
        let events = &mut self.timeline.events;
        entry.key = events.pack(key.unwrap_or(&Value::Nil));
        (entry.f, entry.input) = (events.symbols.intern(name), events.pack(&argument));
        Ok(())
    }
}

fn locate((place, what): Doubt, texts: &[Text<'_>]) -> ReadError {
    let error = match place {
        Some((_, line)) => malformed_at(line, what),
        None => malformed(what),
    };
    match texts.get(place.map_or(0, |(file, _)| file) as usize) {
        Some(text) => text.blame(error),
        None => error,
    }
}
