//! Pairs the events of one ordered list as they come, so that only the open invocations are kept.
//!
//! It gives up wherever [`pairs`](super::super::pairs) would have to sort the events, or choose between
//! invocations.

use std::sync::Arc;

use basics::{Error, Result};
use rustc_hash::FxHashMap;

use super::events::Assigned;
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
pub(super) struct InOrder {
    /// By their ids, or else by their clients.
    open: FxHashMap<Packed, Invocation>,
    /// The rows of completed invocations, to be written over.
    spare_rows: Vec<Value>,
    count: u32,
    /// The path of an event's type.
    marker: Arc<str>,
    has_ids: bool,
    first_time: Time,
    last_time: Time,
}

struct Invocation {
    row: Value,
    trimmed: Option<Box<[Value]>>,
    entry: Entry,
}

fn not_in_order() -> Error {
    Error::usage("the events cannot be paired as they come")
}

impl<'m> Table<'m> {
    pub(super) fn add_in_order(
        &mut self,
        log: &mut InOrder,
        row: &Row<'_>,
        event: Record<'_>,
        (phase, marker): (Phase, &Arc<str>),
        time: Option<Time>,
    ) -> Result<()> {
        let (order, time) = match (time, event.value(Role::Index)?.and_then(Value::as_u64)) {
            (Some(time), _) => (Order::Times, time),
            (None, Some(index)) => (Order::Indexes, Time::from(index) * UNIT),
            (None, None) => (Order::File, Time::from(log.count) * UNIT),
        };
        let (id, client) = (event.value(Role::Id)?, event.value(Role::Client)?);
        if log.count == 0 {
            (self.order, log.has_ids) = (Some(order), id.is_some());
            (log.first_time, log.last_time, log.marker) = (time, Time::MIN, marker.clone());
        }
        let is_next = match order {
            Order::Times => time >= log.last_time,
            Order::Indexes => time > log.last_time,
            // An unread field may be a clock, which shows only in the order of the invocations.
            Order::File => event.unread().next().is_none(),
        };
        if !is_next || self.order != Some(order) || log.has_ids != id.is_some() {
            return Err(not_in_order());
        }
        (log.count, log.last_time) = (log.count + 1, time);
        let bond = self.waiting.pack(id.or(client).unwrap_or(&Value::Nil));
        if phase == Phase::Invocation {
            let mut entry = self.timeline.entry(client, 0, row.line)?;
            (entry.call, entry.end, entry.ranks) = (time, time, [log.count; 2]);
            let mut kept = log.spare_rows.pop().unwrap_or_default();
            copy_over(row.record, &mut kept);
            let call = Invocation {
                row: kept,
                trimmed: row.trimmed.map(Box::from),
                entry,
            };
            return log
                .open
                .insert(bond, call)
                .map_or(Ok(()), |_| Err(not_in_order()));
        }
        let mut call = log.open.remove(&bond).ok_or_else(not_in_order)?;
        (call.entry.end, call.entry.ranks[1]) = (time, log.count);
        self.complete(&call, marker, Some((row, &mut { event })))?;
        log.spare_rows.push(call.row);
        Ok(())
    }

    /// Adds the operations that never completed.
    pub(super) fn end_in_order(&mut self, log: InOrder) -> Result<()> {
        // A time that never changes is none.
        if self.lists > 1 || log.first_time == log.last_time {
            return Err(not_in_order());
        }
        let mut open = Vec::from_iter(log.open.into_values());
        open.sort_unstable_by_key(|call| call.entry.ranks);
        open.iter()
            .try_for_each(|call| self.complete(call, &log.marker, None))
    }

    fn complete<'a>(
        &mut self,
        call: &'a Invocation,
        marker: &'a str,
        end: Option<Assigned<'_, 'a>>,
    ) -> Result<()>
    where
        'm: 'a,
    {
        let row = Row {
            trimmed: call.trimmed.as_deref(),
            ..Row::new(&call.row, call.entry.line)
        };
        let mut asked = self
            .roles
            .assign_event(&call.row, marker, Phase::Invocation);
        self.add_operation(call.entry, (&row, &mut asked), end)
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

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::formats::records::{Layout, Mapping, Text};

    /// Each turn has a client, and a number that makes a few events irregular.
    fn log(
        turns: &[(usize, u32)],
        [has_times, has_indexes, has_ids, has_clients]: [bool; 4],
    ) -> String {
        let mut open = [None; 3];
        let lines = turns.iter().enumerate().map(|(index, &(client, oddity))| {
            let call = open[client].take().filter(|_| oddity != 0);
            open[client] = call.is_none().then_some(index);
            let id = call.unwrap_or(index);
            let kind = call.map_or("call", |_| {
                ["return", "return", "info", "fail"][oddity as usize % 4]
            });
            let stamp = if oddity == 1 { 0 } else { index };
            let fields = [
                (
                    has_times != (oddity == 2),
                    format!(r#","ts":{}"#, stamp / 2),
                ),
                (has_indexes != (oddity == 3), format!(r#","seq":{stamp}"#)),
                (has_ids != (oddity == 4), format!(r#","id":{id}"#)),
                (
                    has_clients != (oddity == 5),
                    format!(r#","worker":"w{client}""#),
                ),
                (oddity == 6, r#","note":"connection reset""#.to_owned()),
                (oddity == 7, format!(r#","position":{index}"#)),
            ];
            let fields = String::from_iter(
                fields
                    .into_iter()
                    .filter_map(|(is_there, field)| is_there.then_some(field)),
            );
            let op = ["write", "read"][id % 2];
            format!("{{\"event\":\"{kind}\",\"op\":\"{op}\",\"value\":{id}{fields}}}\n")
        });
        lines.collect()
    }

    fn read(text: &str, is_in_order: bool) -> Option<String> {
        let text = Text::new(String::new(), text.into(), Layout::JsonRecords);
        let (mut texts, mapping) = ([text], Mapping::default());
        let table = Table::pass_as(&texts, &mapping, Default::default(), is_in_order).ok()?;
        let Ok((history, origin)) = table.finish(&mut texts) else {
            return Some("refused".to_owned());
        };
        let positions = Vec::from_iter(history.events.log_positions());
        Some(format!(
            "{:?} {positions:?} {origin:?}",
            Vec::from_iter(history.events.iter())
        ))
    }

    #[test]
    fn a_regular_log_is_paired_as_it_comes() {
        for bits in 4..16 {
            let text = log(
                &[0, 1, 1, 2, 0].map(|client| (client, 8)),
                [1, 2, 4, 8].map(|bit| bits & bit > 0),
            );
            assert!(
                read(&text, true).is_some_and(|read| read != "refused"),
                "{text}"
            );
        }
    }

    proptest! {
        #[test]
        fn what_is_read_in_order_is_what_sorting_gives(turns in prop::collection::vec((0..3_usize, 0..60_u32), 1..12), fields: [bool; 4]) {
            let text = log(&turns, fields);
            if let Some(history) = read(&text, true) {
                prop_assert_eq!(Some(history), read(&text, false), "{}", text);
            }
        }
    }
}
