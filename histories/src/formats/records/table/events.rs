//! Keeps events until all files are read, and then makes an operation of each pair.

use std::sync::Arc;

use basics::{Error, Result};

use super::in_order::InOrder;
use super::{Row, Table};
use crate::event::EventType;
use crate::formats::fields::{Fields, Style};
use crate::formats::joined;
use crate::formats::records::names::{self, Role};
use crate::formats::records::outcomes::{self, Meaning, word_of};
use crate::formats::records::pairs::{self, Doubt, Half, Order, Pair};
use crate::formats::records::roles::Record;
use crate::formats::records::shape::Phase;
use crate::formats::records::timeline::Entry;
use crate::formats::records::times::Time;
use crate::formats::records::{times, whole};
use crate::position::Annotation;
use crate::value::Value;

/// An event, and its fields by role.
type Assigned<'r, 'a> = (&'r Row<'r>, &'r mut Record<'a>);

impl Table<'_> {
    pub(super) fn add_event(
        &mut self,
        row: &Row<'_>,
        file: u32,
        phase: Phase,
        marker: &Arc<str>,
        log: Option<&mut InOrder<'_>>,
    ) -> Result<()> {
        refuse_repeats(row.record)?;
        let event = self.roles.assign_event(row.record, marker, phase);
        let time = self.time_of_event(&event, row, phase)?;
        let is_named = self.mapping.path(Role::Time).is_some();
        self.clock.require_one_setting(&event, is_named)?;
        if let Some(log) = log {
            return self.add_in_order(log, row, event, (phase, marker), time);
        }
        let mut pack = |value: Option<&Value>| self.waiting.pack(value.unwrap_or(&Value::Nil));
        // If two fields could be the id or the index, the client and the file still tell.
        let sole = |role| event.value(role).ok().flatten();
        let members = match row.record {
            Value::Map(members) => &members[..],
            _ => &[],
        };
        self.halves.push(Half {
            members: members
                .iter()
                .map(|(name, value)| [name, value].map(Some).map(&mut pack))
                .collect(),
            marker: marker.clone(),
            phase,
            place: (file, row.line),
            time,
            position: 0,
            index: sole(Role::Index).and_then(Value::as_u64),
            client: pack(event.value(Role::Client)?),
            id: pack(sole(Role::Id)),
            content: [Role::Op, Role::Key, Role::Value].map(|role| pack(sole(role))),
            trimmed: row.trimmed.map(Box::from),
        });
        Ok(())
    }

    fn time_of_event(
        &mut self,
        event: &Record<'_>,
        row: &Row<'_>,
        phase: Phase,
    ) -> Result<Option<Time>> {
        let own = if phase == Phase::Invocation {
            Role::Call
        } else {
            Role::Return
        };
        let time = match (self.mapping.path(Role::Time), self.mapping.path(own)) {
            (Some(""), _) => None,
            (_, Some(_)) => event.get(own)?,
            _ => event.get(Role::Time)?.or(event.first(own)),
        };
        match (
            time.filter(|field| !times::is_unset(field.value)),
            event.first(Role::Index),
        ) {
            (Some(field), _) => self.time(field, row).map(Some),
            (None, Some(index)) if index.value.as_text().is_some() => Err(Error::usage(format!(
                "{index} is {}, which is not a whole number",
                index.value
            ))
            .with_hint("--field index= if the order of the file counts")),
            _ => Ok(None),
        }
    }

    /// Adds the operations of all events.
    pub(super) fn pair_events(&mut self) -> Result<(), Doubt> {
        let mut halves = std::mem::take(&mut self.halves);
        if halves.is_empty() {
            return Ok(());
        }
        let order = pairs::stamp(&mut halves, self.lists == 1)?;
        let indexes = halves
            .iter()
            .filter_map(|half| Some((half.client, half.index?)));
        let is_untold = self.mapping.path(Role::Time).is_none();
        if order == Order::File && is_untold && joined::restarts_indexes(indexes) {
            return Err((None, joined::UNTIMED.to_owned()));
        }
        self.is_reordered = !halves.is_sorted_by_key(|half| half.time);
        halves.sort_by_key(|half| half.time);
        (1..)
            .zip(&mut halves)
            .for_each(|(position, half)| half.position = position);
        let pairs = pairs::pair(&halves)?;
        let is_instant = |(call, end): &Pair<'_>| end.is_none_or(|end| end.time == call.time);
        let is_guessed = order == Order::Times && is_untold;
        let is_answered = pairs.iter().any(|(_, end)| end.is_some());
        if is_guessed && self.is_reordered && is_answered && pairs.iter().all(is_instant) {
            let what = "every completion has the time of its invocation, which may be a copy (hint: \
                        --field time=NAME if it is the true time, or --field time= if the order of \
                        the file counts)";
            return Err((None, what.to_owned()));
        }
        self.order = Some(order);
        let as_in_file = |(call, end): &Pair<'_>| [call.position, end.unwrap_or(call).position];
        let ranks = match self.lists == 1 && !self.is_reordered {
            true => pairs.iter().map(as_in_file).collect(),
            false => pairs::rank(&pairs),
        };
        pairs
            .into_iter()
            .zip(ranks)
            .try_for_each(|((call, end), ranks)| {
                let added = self.add_pair(call, end, ranks);
                added.map_err(|what| (Some(end.unwrap_or(call).place), what.into()))
            })
    }

    fn add_pair(&mut self, call: &Half, end: Option<&Half>, ranks: [u32; 2]) -> Result<()> {
        let [request, reply] = [Some(call), end].map(|half| {
            let members = half.iter().flat_map(|half| &half.members);
            let members =
                members.map(|member| member.map(|part| self.waiting.value_of(part)).into());
            Value::Map(members.collect())
        });
        let mut asked = self.roles.assign_event(&request, &call.marker, call.phase);
        let mut answered = end.map(|end| self.roles.assign_event(&reply, &end.marker, end.phase));
        let (file, line) = call.place;
        let request = Row {
            trimmed: call.trimmed.as_deref(),
            ..Row::new(&request, line)
        };
        let client = self.client_of(&asked)?;
        let mut entry = self.timeline.entry(client, file, line)?;
        entry.call = call.time.unwrap_or_default();
        entry.end = end.and_then(|end| end.time).unwrap_or(entry.call);
        entry.ranks = ranks;
        let reply = Row::new(&reply, line);
        self.add_operation(
            entry,
            (&request, &mut asked),
            Some(&reply).zip(answered.as_mut()),
        )
    }

    /// Completes an entry that has its client and its times, and adds it.
    pub(super) fn add_operation<'a>(
        &mut self,
        mut entry: Entry,
        (row, record): Assigned<'_, 'a>,
        end: Option<Assigned<'_, 'a>>,
    ) -> Result<()> {
        let (reply, answered) = end.unzip();
        self.suspects.note(record, answered.as_deref());
        if self.order == Some(Order::File) {
            self.suspects.note_untimed(record, answered.as_deref());
        }
        match answered {
            Some(answered) => self.roles.join(record, answered)?,
            None => self.roles.join(record, &mut Record::default())?,
        }
        let is_flat = record.has(Role::Op) || record.has(Role::Key) || !record.has(Role::Input);
        match self.mapping.is_whole {
            true if is_flat => self.take_verbatim(record, reply.is_some(), &mut entry)?,
            true => self.take_whole(row, record, reply.is_some(), &mut entry)?,
            false => self.interpret(row, record, reply.is_some(), &mut entry)?,
        }
        self.has_returns = true;
        let reply = reply.map_or(&Value::Nil, |reply| reply.record);
        self.timeline.annotate_next(annotation([row.record, reply]));
        self.push(entry, record)
    }

    /// Keeps the name, argument and result as they are, for a model that knows them.
    fn take_verbatim(
        &mut self,
        record: &Record<'_>,
        is_answered: bool,
        entry: &mut Entry,
    ) -> Result<()> {
        use Role::{Amount, ExpectedVersion, Found, From, Swapped, To, Value as Shared, Version};
        let name = record.value(Role::Op)?.map(word_of);
        let name = name.as_deref().or(record.tag).unwrap_or(whole::NAME);
        let f = self.mapping.renamed(name).unwrap_or(name);
        let said = outcomes::said(record, f, self.mapping);
        let beside = [
            From,
            To,
            Amount,
            ExpectedVersion,
            Version,
            Found,
            Swapped,
            Shared,
        ];
        let beside = beside.into_iter().filter_map(|role| record.first(role));
        let refusal = record
            .outcomes
            .last()
            .filter(|_| said.meaning == Some(Meaning::Negative));
        let mut lost = beside
            .chain(refusal.map(|(_, field)| *field))
            .chain(record.stranger);
        if let Some(field) = lost.find(|field| !field.value.is_nil()) {
            return Err(
                Error::usage(format!("the field {field} would not reach the model")).with_hint(
                    format!(
                        "--whole=false translates it, and --field ignore={field} leaves it out"
                    ),
                ),
            );
        }
        self.end(entry, said, is_answered)?;
        let key = record.value(Role::Key)?;
        let input = record.value(Role::Input)?.or(record.value(Role::Argument)?);
        let output = record.value(Role::Output)?.or(record.value(Role::Result)?);
        let output = output.filter(|_| entry.kind == EventType::Ok);
        self.has_keys |= key.is_some();
        let events = &mut self.timeline.events;
        [entry.key, entry.input, entry.output] =
            [key, input, output].map(|part| events.pack(part.unwrap_or(&Value::Nil)));
        entry.f = events.symbols.intern(f);
        Ok(())
    }
}

/// Refuses a line in which two events have run into each other.
fn refuse_repeats(event: &Value) -> Result<()> {
    // Names that differ in length or in their first or last byte need no sort.
    let mut taken = [false; 256];
    let may_repeat = names::members(event).any(|(name, _)| {
        let [first, last] = [name.bytes().next(), name.bytes().next_back()]
            .map(|byte| usize::from(byte.unwrap_or(0)));
        std::mem::replace(
            &mut taken[(first + 29 * last + 83 * name.len()) % 256],
            true,
        )
    });
    if !may_repeat {
        return Ok(());
    }
    let mut names = Vec::from_iter(names::members(event).map(|(name, _)| name));
    names.sort_unstable();
    match names.windows(2).find(|pair| pair[0] == pair[1]) {
        Some(pair) => Err(Error::usage(format!("the event has {} twice", pair[0]))),
        None => Ok(()),
    }
}

/// Reads an operation's position in the system's log, and its mark as final.
fn annotation(events: [&Value; 2]) -> Annotation {
    let mut fields: Option<Fields> = None;
    for (name, value) in events.into_iter().flat_map(names::members) {
        if names::ANNOTATIONS.contains(&name) {
            fields
                .get_or_insert_default()
                .set(Style::Json, name, value.clone());
        }
    }
    fields
        .as_mut()
        .map(|fields| fields.annotation())
        .unwrap_or_default()
}
