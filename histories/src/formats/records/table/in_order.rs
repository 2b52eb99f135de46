//! Pairs the events of one ordered list as they come, so that only the open invocations are kept.
//!
//! It gives up wherever [`pairs`](super::super::pairs) would have to sort the events, or choose between
//! invocations.

use std::sync::Arc;

use basics::{Error, Result};
use rustc_hash::FxHashMap;

use super::repeats::{Match, parse_again};
use super::{Row, Table};
use crate::events::Packed;
use crate::formats::records::names::Role;
use crate::formats::records::pairs::Order;
use crate::formats::records::roles::Record;
use crate::formats::records::shape::Phase;
use crate::formats::records::timeline::Entry;
use crate::formats::records::times::{Time, UNIT};
use crate::value::Value;

/// What is kept of the events so far.
#[derive(Default)]
pub(super) struct InOrder<'t> {
    /// By their ids, or else by their clients.
    open: FxHashMap<Option<Packed>, Invocation<'t>>,
    /// The rows of completed invocations, to be written over.
    spare_rows: Vec<Value>,
    count: u32,
    has_ids: bool,
    first_time: Time,
    last_time: Time,
}

pub(super) struct Invocation<'t> {
    pub kept: Kept<'t>,
    pub entry: Entry,
}

pub(super) enum Kept<'t> {
    /// With [`Row::trimmed`].
    Row(Value, Option<Box<[Value]>>),
    Line(Match<'t>),
}

/// What orders an event, and pairs it with another.
pub(super) struct Heading {
    phase: Phase,
    line: u32,
    pub time: Option<Time>,
    pub index: Option<u64>,
    /// In [`Table::waiting`].
    pub id: Option<Packed>,
    pub client: Option<Packed>,
}

impl Heading {
    pub(crate) fn new(phase: Phase, line: u32) -> Self {
        Heading {
            phase,
            line,
            time: None,
            index: None,
            id: None,
            client: None,
        }
    }
}

fn not_in_order() -> Error {
    Error::usage("the events cannot be paired as they come")
}

impl Table<'_> {
    pub(super) fn add_in_order(
        &mut self,
        log: &mut InOrder<'_>,
        row: &Row<'_>,
        event: Record<'_>,
        (phase, marker): (Phase, &str),
        time: Option<Time>,
    ) -> Result<()> {
        let heading = Heading {
            time,
            index: event.value(Role::Index)?.and_then(Value::as_u64),
            id: event.value(Role::Id)?.map(|id| self.waiting.pack(id)),
            client: self.client_of(&event)?,
            ..Heading::new(phase, row.line)
        };
        // An unread field may be a clock, which shows only in the order of the invocations.
        if time.is_none() && heading.index.is_none() && event.unread().next().is_some() {
            return Err(not_in_order());
        }
        let keep = |spare_rows: &mut Vec<Value>| {
            let mut kept = spare_rows.pop().unwrap_or_default();
            copy_over(row.record, &mut kept);
            Kept::Row(kept, row.trimmed.map(Box::from))
        };
        if let Some(call) = self.pair(log, &heading, keep)? {
            self.complete(&call, marker, Some((row, event)))?;
            if let Kept::Row(spare, _) = call.kept {
                log.spare_rows.push(spare);
            }
        }
        Ok(())
    }

    /// Keeps an invocation, or returns the one that a completion belongs to.
    #[inline]
    pub(super) fn pair<'t>(
        &mut self,
        log: &mut InOrder<'t>,
        event: &Heading,
        keep: impl FnOnce(&mut Vec<Value>) -> Kept<'t>,
    ) -> Result<Option<Invocation<'t>>> {
        let (order, time) = match (event.time, event.index) {
            (Some(time), _) => (Order::Times, time),
            (None, Some(index)) => (Order::Indexes, Time::from(index) * UNIT),
            (None, None) => (Order::File, Time::from(log.count) * UNIT),
        };
        if log.count == 0 {
            (self.order, log.has_ids) = (Some(order), event.id.is_some());
            (log.first_time, log.last_time) = (time, Time::MIN);
        }
        let is_next = time > log.last_time || order == Order::Times && time == log.last_time;
        if !is_next || self.order != Some(order) || log.has_ids != event.id.is_some() {
            return Err(not_in_order());
        }
        (log.count, log.last_time) = (log.count + 1, time);
        let bond = event.id.or(event.client);
        if event.phase == Phase::Invocation {
            let mut entry = self.timeline.entry(event.client, 0, event.line)?;
            (entry.call, entry.end, entry.ranks) = (time, time, [log.count; 2]);
            let kept = keep(&mut log.spare_rows);
            let earlier = log.open.insert(bond, Invocation { kept, entry });
            return earlier.map_or(Ok(None), |_| Err(not_in_order()));
        }
        let mut call = log.open.remove(&bond).ok_or_else(not_in_order)?;
        (call.entry.end, call.entry.ranks[1]) = (time, log.count);
        Ok(Some(call))
    }

    /// Adds the operations that never completed.
    pub(super) fn end_in_order(&mut self, log: InOrder<'_>, marker: &str) -> Result<()> {
        // A time that never changes is none.
        if self.lists > 1 || log.first_time == log.last_time {
            return Err(not_in_order());
        }
        let mut open = Vec::from_iter(log.open.into_values());
        open.sort_unstable_by_key(|call| call.entry.ranks);
        open.iter()
            .try_for_each(|call| self.complete(call, marker, None))
    }

    pub(super) fn complete(
        &mut self,
        call: &Invocation<'_>,
        marker: &str,
        end: Option<(&Row<'_>, Record<'_>)>,
    ) -> Result<()> {
        let (record, trimmed) = match &call.kept {
            Kept::Row(record, trimmed) => (record, trimmed.as_deref()),
            Kept::Line(event) => (&parse_again(event.line), None),
        };
        let row = Row {
            trimmed,
            ..Row::new(record, call.entry.line)
        };
        let mut asked = self.roles.assign_event(record, marker, Phase::Invocation);
        let (reply, mut answered) = end.unzip();
        self.add_operation(call.entry, (&row, &mut asked), reply.zip(answered.as_mut()))
    }
}

/// Copies a row over a similar one, which saves most allocations and reference counts.
fn copy_over(source: &Value, target: &mut Value) {
    match (source, &mut *target) {
        (Value::Map(members), Value::Map(old)) if members.len() == old.len() => {
            for ((name, value), (old_name, old_value)) in members.iter().zip(old) {
                copy_over(name, old_name);
                copy_over(value, old_value);
            }
        }
        (Value::Text(text), Value::Text(old)) if Arc::ptr_eq(text, old) => {}
        _ => *target = source.clone(),
    }
}
