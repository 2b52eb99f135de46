//! Collects the rows of all files. Once all are known, `operations` interprets them, and `finish`
//! accounts for the whole.

mod finish;
mod operations;

use basics::{Error, Result};
use rustc_hash::FxHashSet;

use super::columns::{Cell, Columns, Heading, Side};
use super::mapping::Mapping;
use super::metadata::Metadata;
use super::names::{self, Role};
use super::origin::Origin;
use super::outcomes::word_of;
use super::pairs::{Doubt, Half};
use super::shape::{Content, Phase, Shape};
use super::times::{self, Clock, Time};
use super::{Layout, Row, Text, json, malformed, malformed_at, whole};
use crate::events::{Packed, Values};
use crate::formats::error::ReadError;
use crate::formats::fields::ABRIDGED;
use crate::history::History;
use crate::value::Value;

/// A row that has a whole operation.
struct Whole {
    call: Half,
    end: End,
    /// All its fields but the client and the times, if a user's model is to get them.
    rest: Option<Packed>,
}

/// When a record returns.
enum End {
    Never,
    /// At a time that stands for the end of the history.
    Last,
    At(Time),
    /// What is wrong with the time. That counts only for a success.
    Wrong(Box<str>),
}

/// The rows of all files so far.
pub(super) struct Table<'m> {
    mapping: &'m Mapping,
    columns: Columns<'m>,
    records: Vec<Whole>,
    halves: Vec<Half>,
    /// The table of the events' ids and indexes.
    ids: Values,
    clock: Clock,
    /// The name of the first time, and the last column of another. They may give the unit.
    time_name: Option<(String, usize)>,
    /// The names of the arrays in a file that has several.
    arrays: Vec<String>,
    /// The number of files and arrays. Only times give an order between two.
    lists: usize,
    is_torn: bool,
    metadata: Metadata,
    /// The cells of tables that lost spaces, although the header has no padding.
    trimmed: FxHashSet<Packed>,
}

impl<'m> Table<'m> {
    /// Reads the files as one history.
    pub(crate) fn read(
        texts: &[Text<'_>],
        mapping: &'m Mapping,
    ) -> Result<(History, Origin), ReadError> {
        let shapes = Vec::from_iter(texts.iter().map(|text| Shape::of(text, mapping)));
        if let Some(name) = shapes
            .iter()
            .flatten()
            .find_map(|it| it.response_time(mapping))
        {
            let mut mapping = mapping.clone();
            mapping.fields.push((Role::Return, name));
            return Table::read(texts, &mapping);
        }
        let mut table = Table {
            mapping,
            columns: Columns::new(mapping),
            records: Vec::new(),
            halves: Vec::new(),
            ids: Values::default(),
            clock: Clock::default(),
            time_name: None,
            arrays: Vec::new(),
            lists: 0,
            is_torn: false,
            metadata: Metadata::default(),
            trimmed: FxHashSet::default(),
        };
        for ((file, text), shape) in (0..).zip(texts).zip(shapes) {
            table
                .add_file(text, file, shape)
                .map_err(|error| text.blame(error))?;
        }
        table.finish(texts).map_err(|doubt| locate(doubt, texts))
    }

    fn add_file(
        &mut self,
        text: &Text<'_>,
        file: u32,
        mut shape: Option<Shape>,
    ) -> Result<(), ReadError> {
        let marker = shape
            .as_ref()
            .filter(|it| it.has_events)
            .map(|it| it.marker.clone());
        self.columns.begin(marker.as_deref());
        // Unlike a record, an event is logged before its operation can take effect.
        let intact = json::without_torn_line(text).filter(|_| marker.is_some());
        self.is_torn |= intact.is_some();
        let (text, mapping, mut number) = (intact.as_ref().unwrap_or(text), self.mapping, 0);
        let (is_table, is_one_line) = (
            text.layout == Some(Layout::Csv),
            json::is_one_line(&text.text),
        );
        let around = text.rows(mapping, &mut |row| {
            let content =
                (shape.as_mut()).map(|shape| shape.content(row.record, number as usize, mapping));
            number += 1;
            let place = (file, if is_one_line { number } else { row.line });
            let added = content
                .unwrap_or(Ok(Content::Record))
                .and_then(|content| self.add_row(row, place, is_table, content));
            added.map_err(|what| match is_one_line && number > 1 {
                true => malformed_at(row.line, what.within(format!("record {number}"))),
                false => malformed_at(row.line, what),
            })
        })?;
        // A row leaves out its empty cells, so the header shows which columns there are.
        let columns = around.columns.into_iter().filter(|name| !name.is_empty());
        let header = Value::Map(columns.map(|name| (name.into(), Value::Nil)).collect());
        let side = marker.map_or(Side::Record, |_| Side::Completion);
        self.columns.assign(&header, side).map_err(malformed)?;
        (self
            .metadata
            .add_members(&Value::Map(around.members), mapping))
        .map_err(malformed)?;
        self.lists += around.lists.max(1);
        if around.arrays.len() > 1 {
            self.arrays = around.arrays;
        }
        self.clock
            .end_file()
            .map_err(|(line, what)| malformed_at(line, what))
    }

    fn add_row(
        &mut self,
        row: &Row<'_>,
        place: (u32, u32),
        is_table: bool,
        content: Content,
    ) -> Result<()> {
        let (side, own) = match content {
            Content::Metadata => return self.metadata.add_row(row.record, self.mapping),
            _ if row.marks.is_abridged => return Err(Error::usage(ABRIDGED)),
            Content::Record => (Side::Record, Role::Call),
            Content::Event(Phase::Invocation) => (Side::Invocation, Role::Call),
            Content::Event(_) => (Side::Completion, Role::Return),
        };
        let (start, line) = (self.columns.kept.len(), is_table.then_some(place.1));
        let heading = self.columns.assign(row.record, side)?;
        if let (Content::Event(Phase::Outcome), Some((column, word))) =
            (content, heading.slots[Role::Event as usize])
        {
            self.columns.keep(column, Some(Role::Event), word);
        }
        let is_named = |role| self.mapping.path(role).is_some();
        let role = match heading.slots[Role::Time as usize] {
            _ if side == Side::Record => own,
            _ if self.mapping.path(Role::Time) == Some("") => Role::Time,
            Some(_) if !is_named(own) => Role::Time,
            _ => own,
        };
        let is_named = is_named(if side == Side::Record {
            own
        } else {
            Role::Time
        });
        let time = self.time(&heading, role, line)?;
        (self.clock)
            .require_one_setting(heading.setting.map(|it| self.columns.at(it)), is_named)?;
        self.columns.cell(&heading, Role::Client)?;
        // If two fields could be the id or the index, the client and the file still tell.
        let [id, index] =
            [Role::Id, Role::Index].map(|role| self.columns.cell(&heading, role).ok().flatten());
        if let Some(index) = index.filter(|it| time.is_none() && it.value.as_text().is_some()) {
            return Err(Error::usage(format!(
                "{index} is {}, which is not a whole number",
                index.value
            ))
            .with_hint("--field index= if the order of the file counts"));
        }
        let [id, index] =
            [id, index].map(|cell| cell.map_or(Packed::NIL, |it| self.ids.pack(it.value)));
        let events = &mut self.columns.events;
        events.has_sets |= row.marks.has_set;
        self.trimmed
            .extend(row.trimmed.iter().map(|cell| events.pack(cell)));
        let half = Half {
            fields: start as u32..self.columns.kept.len() as u32,
            is_call: side != Side::Completion,
            place,
            time: time.unwrap_or(0),
            is_timed: time.is_some(),
            position: 0,
            index,
            client: heading.slots[Role::Client as usize]
                .map_or(Packed::NIL, |(_, it)| events.pack(it)),
            id,
        };
        match side {
            Side::Record => self.add_record(row.record, &heading, half, line)?,
            _ => self.halves.push(half),
        }
        Ok(())
    }

    fn add_record(
        &mut self,
        row: &Value,
        heading: &Heading<'_>,
        call: Half,
        line: Option<u32>,
    ) -> Result<()> {
        if !call.is_timed {
            let error = "the record has no time of call";
            return Err(match self.mapping.path(Role::Call) {
                Some(path) => Error::usage(format!("{error} in {path}")),
                None => Error::usage(error)
                    .with_hint("--field call=NAME,return=NAME; for events, --field event=NAME"),
            });
        }
        let written = |role: Role| {
            heading.slots[role as usize]
                .map(|(_, it)| word_of(it))
                .unwrap_or_default()
        };
        let is_given =
            |it: &Cell<'_>| (self.mapping.no_return.iter()).any(|word| *word == word_of(it.value));
        let end = match self.columns.cell(heading, Role::Return)?.filter(|it| !is_given(it)) {
            None => End::Never,
            Some(end) if times::is_endless(end.value) => End::Last,
            Some(_) => match self.time(heading, Role::Return, line) {
                Ok(None) => End::Never,
                Ok(Some(time)) if time >= call.time => End::At(time),
                Ok(Some(_)) => End::Wrong(format!(
                    "the operation returns at {}, before its call at {} (hint: --no-return={} if that stands for no return)",
                    written(Role::Return),
                    written(Role::Call),
                    basics::shell_word(written(Role::Return))
                ).into()),
                Err(error) => End::Wrong(String::from(error).into()),
            },
        };
        let rest = whole::rest(row, heading, call.fields(&self.columns.kept), self.mapping);
        let rest = rest.map(|rest| self.columns.events.pack(&rest));
        self.records.push(Whole { call, end, rest });
        Ok(())
    }

    /// Reads the time with this role. `line` is given for a table.
    fn time(
        &mut self,
        heading: &Heading<'_>,
        role: Role,
        line: Option<u32>,
    ) -> Result<Option<Time>> {
        let Some(cell) = self
            .columns
            .cell(heading, role)?
            .filter(|it| !times::is_unset(it.value))
        else {
            return Ok(None);
        };
        let (name, number) = (&*cell.column.name, cell.column.number);
        let (first, last) = self
            .time_name
            .get_or_insert_with(|| (name.to_owned(), number));
        if first != name
            && std::mem::replace(last, number) != number
            && names::unit_ns(first)
                .zip(names::unit_ns(name))
                .is_some_and(|(one, other)| one != other)
        {
            *last = 0;
            return Err(Error::usage(format!(
                "the times {first} and {cell} have different units"
            )));
        }
        self.clock.read(cell, line).map(Some)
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
