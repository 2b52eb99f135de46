//! Encodes events as a chunk payload, in this order:
//!
//! 1. Length-prefixed lists of names, non-inline values and client processes. Columns refer to
//!    their entries by number.
//! 2. One type byte per event.
//! 3. The columns: index gap, time delta, process (its number plus one, or 0 for the nemesis),
//!    operation, key, value and node (its name's number plus one, or 0 for none).
//! 4. Errors and paths, by event position.
//! 5. Log positions, if the frame has the [`POSITIONS`] flag: their count, then columns of event
//!    gaps, field flags, `change` and `as_of`. The last two are each stored as a minimum followed
//!    by offsets from it.

use std::io;

use super::{CHUNK_EVENTS_MAX, CHUNK_FRAME, CHUNK_TEXT_BYTES_MAX, POSITIONS, write_frame};
use crate::event::Event;
use crate::events::{Events, NEMESIS, Packed};
use crate::json;
use crate::position::{Annotation, Position};
use crate::value::Value;

/// The tag for a string, stored verbatim.
pub(super) const TEXT: u8 = 0;
/// The tag for any other value, stored as JSON.
pub(super) const JSON: u8 = 1;

/// A chunk under construction.
#[derive(Debug, Default)]
pub(crate) struct Chunk {
    events: Events,
    /// The approximate total size of its strings.
    text_bytes: usize,
}

impl Chunk {
    pub(crate) fn push(&mut self, event: &Event, annotation: impl Into<Annotation>) {
        self.text_bytes += event.key.as_ref().map_or(0, text_bytes) + text_bytes(&event.value);
        self.text_bytes += event.error.as_ref().map_or(0, |error| error.len());
        self.events.push_with_line(event, annotation, 0);
    }

    /// Returns the number of events.
    pub(crate) fn len(&self) -> usize {
        self.events.len()
    }

    /// Returns true if the chunk has reached its event or size limit.
    pub(crate) fn is_full(&self) -> bool {
        self.len() >= CHUNK_EVENTS_MAX || self.text_bytes >= CHUNK_TEXT_BYTES_MAX
    }

    /// Writes and resets the chunk. Does nothing if it is empty.
    pub(crate) fn write(&mut self, out: &mut Vec<u8>) -> io::Result<()> {
        if !self.events.is_empty() {
            let mut payload = Vec::new();
            encode(&self.events, &mut payload);
            let flags = match self.events.positions.len() {
                0 => 0,
                _ => POSITIONS,
            };
            write_frame(CHUNK_FRAME, flags, self.events.len(), &payload, out)?;
            *self = Chunk::default();
        }
        Ok(())
    }
}

/// Estimates the total size of the strings in a value.
fn text_bytes(value: &Value) -> usize {
    match value {
        Value::Text(text) => text.len(),
        Value::List(values) => values.iter().map(|value| 8 + text_bytes(value)).sum(),
        Value::Map(entries) => {
            let both = |(key, value): &(Value, Value)| 8 + text_bytes(key) + text_bytes(value);
            entries.iter().map(both).sum()
        }
        Value::Nil | Value::Bool(_) | Value::Int(_) => 0,
    }
}

fn encode(events: &Events, out: &mut Vec<u8>) {
    let names = events.symbols.names();
    put_varint(names.len() as u64, out);
    for name in names {
        put_bytes(name.as_bytes(), out);
    }
    let table = Table::of(events);
    put_varint(table.values.len() as u64, out);
    let mut json = Vec::new();
    for value in &table.values {
        match events.value_of(*value) {
            Value::Text(text) => {
                out.push(TEXT);
                put_bytes(text.as_bytes(), out);
            }
            other => {
                json.clear();
                json::write(&other, &mut json);
                out.push(JSON);
                put_bytes(&json, out);
            }
        }
    }
    let clients = events.processes.clients();
    put_varint(clients.len() as u64, out);
    clients.iter().for_each(|client| put_varint(*client, out));
    put_columns(events, &table, out);
    put_sparse_columns(events, out);
    if events.positions.len() > 0 {
        put_positions(events, out);
    }
}

/// The chunk's value table. It omits values that occur only inside other values.
struct Table {
    values: Vec<Packed>,
    /// Maps indexes in the history's table to indexes in this one.
    numbers: Vec<u32>,
}

impl Table {
    fn of(events: &Events) -> Self {
        let mut table = Table {
            values: Vec::new(),
            numbers: vec![u32::MAX; events.table.len()],
        };
        for value in events.keys.iter().chain(&events.values) {
            if let Some(number) = value.table_number()
                && table.numbers[number] == u32::MAX
            {
                table.numbers[number] = table.values.len() as u32;
                table.values.push(*value);
            }
        }
        table
    }

    /// Renumbers a packed value for this table.
    fn packed(&self, value: Packed) -> Packed {
        let number = value.table_number();
        number.map_or(value, |number| Packed::in_table(self.numbers[number]))
    }
}

fn put_columns(events: &Events, table: &Table, out: &mut Vec<u8>) {
    let len = events.len();
    out.extend(events.kinds.iter().map(|kind| *kind as u8));
    // The first event's predecessor counts as -1 (wrapping), so its gap equals its index.
    let gap = |at: usize| {
        let before = at.checked_sub(1).map_or(u64::MAX, |at| events.index(at));
        events.index(at).wrapping_sub(before).wrapping_sub(1)
    };
    out.extend_from_slice(&gap(0).to_le_bytes());
    put_column((1..len).map(gap), out);
    out.extend_from_slice(&events.times[0].to_le_bytes());
    let pairs = events.times.windows(2);
    put_column(pairs.map(|pair| pair[1].wrapping_sub(pair[0])), out);
    let slot = |slot: &u32| {
        if *slot == NEMESIS {
            0
        } else {
            u64::from(*slot) + 1
        }
    };
    put_column(events.slots.iter().map(slot), out);
    put_column(events.fs.iter().map(|f| u64::from(f.0)), out);
    let bits = |value: Packed| zigzag(table.packed(value));
    put_column((0..len).map(|at| bits(events.key(at))), out);
    put_column(events.values.iter().map(|value| bits(*value)), out);
    let node = |at: usize| events.nodes.get(at).copied().map_or(0, u64::from);
    put_column((0..len).map(node), out);
}

fn put_sparse_columns(events: &Events, out: &mut Vec<u8>) {
    put_varint(events.errors.len() as u64, out);
    for (position, error) in &events.errors {
        put_varint(u64::from(*position), out);
        put_varint(u64::from(error.0), out);
    }
    put_varint(events.paths.len() as u64, out);
    for (position, _) in &events.paths {
        let path = events.path(*position as usize);
        put_varint(u64::from(*position), out);
        put_varint(path.len() as u64, out);
        path.iter()
            .for_each(|node| put_varint(u64::from(node.0), out));
    }
}

fn put_positions(events: &Events, out: &mut Vec<u8>) {
    let rows = || events.positions.iter();
    put_varint(events.positions.len() as u64, out);
    let mut next = 0;
    let gaps: Vec<u64> = rows()
        .map(|(at, _)| u64::from(at - std::mem::replace(&mut next, at + 1)))
        .collect();
    put_column(gaps.into_iter(), out);
    let parts = rows().map(|(_, row)| u64::from(row.parts()));
    put_column(parts, out);
    let parts: [fn(Position) -> Option<u64>; 2] = [|it| it.change, |it| it.as_of];
    for part in parts {
        let least = rows().filter_map(|(_, row)| part(row.position)).min();
        let least = least.unwrap_or(0);
        out.extend_from_slice(&least.to_le_bytes());
        let above =
            |(_, row): (_, Annotation)| part(row.position).map_or(0, |number| number - least);
        put_column(rows().map(above), out);
    }
}

/// Returns a packed value's bits, zigzag-encoding integers so that small negative ones stay small.
pub(super) fn zigzag(packed: Packed) -> u64 {
    match packed.as_int() {
        // The number fits 63 bits, so the result still has room for the tag bit.
        Some(number) => ((number << 1) ^ (number >> 63)).cast_unsigned() << 1,
        None => packed.to_bits(),
    }
}

/// Inverts [`zigzag`], returning the packed value's bits.
#[inline]
pub(super) fn unzigzag(bits: u64) -> u64 {
    if bits & 1 == 1 {
        return bits;
    }
    let zigzag = bits >> 1;
    let number = (zigzag >> 1) ^ (zigzag & 1).wrapping_neg();
    number << 1
}

/// Writes a column with the smallest width that fits its largest number.
fn put_column(numbers: impl Iterator<Item = u64> + Clone, out: &mut Vec<u8>) {
    let largest = numbers.clone().fold(0, |all, number| all | number);
    let width: u8 = match largest {
        0 => 0,
        1..=0xff => 1,
        0x100..=0xffff => 2,
        0x1_0000..=0xffff_ffff => 4,
        _ => 8,
    };
    out.push(width);
    if width > 0 {
        for number in numbers {
            out.extend_from_slice(&number.to_le_bytes()[..usize::from(width)]);
        }
    }
}

fn put_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    put_varint(bytes.len() as u64, out);
    out.extend_from_slice(bytes);
}

/// Writes an unsigned LEB128 varint: seven bits per byte, lowest first, plus a continuation bit.
fn put_varint(mut number: u64, out: &mut Vec<u8>) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}
