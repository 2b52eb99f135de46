//! Decodes a chunk's payload into events. The input is untrusted: every reference is
//! bounds-checked, and allocations are bounded by the size of the input.
//!
//! Stamps and contents are decoded separately, in sequence or on two threads. Each decoder skips
//! the other's columns.

use super::chunks::{DecodeError, RawChunk};
use super::encode::{JSON, TEXT, unzigzag};
use crate::event::EventType;
use crate::events::{Contents, NEMESIS, Packed, Stamps, Symbol};
use crate::json;
use crate::position::Annotation;
use crate::value::Value;

/// A description of the expected input, for error messages.
type Expected = &'static str;

/// Appends a chunk's events. On error, the columns may be partly filled.
pub(super) fn both(
    to_stamps: &mut Stamps<'_>,
    to_contents: &mut Contents<'_>,
    raw: &RawChunk,
) -> Result<(), DecodeError> {
    match (stamps(to_stamps, raw), contents(to_contents, raw)) {
        (Ok(()), Ok(())) => Ok(()),
        (Err(failure), Ok(())) | (Ok(()), Err(failure)) => Err(failure),
        (Err(one), Err(other)) => Err(one.min(other)),
    }
}

/// Appends a chunk's stamps. On error, the columns may be partly filled.
pub(super) fn stamps(stamps: &mut Stamps<'_>, raw: &RawChunk) -> Result<(), DecodeError> {
    if let Some(events) = raw.estimated_events {
        stamps.reserve(events);
    }
    let mut bytes = Bytes(&raw.payload);
    try_stamps(stamps, raw, &mut bytes)
        .map_err(|expected| raw.decode_error(bytes.0.len(), expected))
}

/// Appends a chunk's contents. On error, the columns may be partly filled.
pub(super) fn contents(contents: &mut Contents<'_>, raw: &RawChunk) -> Result<(), DecodeError> {
    if let Some(events) = raw.estimated_events {
        contents.reserve(events);
    }
    let mut bytes = Bytes(&raw.payload);
    try_contents(contents, raw, &mut bytes)
        .map_err(|expected| raw.decode_error(bytes.0.len(), expected))
}

fn try_stamps(
    stamps: &mut Stamps<'_>,
    raw: &RawChunk,
    bytes: &mut Bytes<'_>,
) -> Result<(), Expected> {
    bytes.skip_names()?;
    bytes.skip_table()?;
    let mut slots = Vec::new();
    for _ in 0..bytes.varint()? {
        slots.push(stamps.processes.client_slot(bytes.varint()?));
    }
    let count = raw.events;
    if count == 0 {
        return Err("a chunk of one event at least");
    }
    kinds(stamps, bytes.take(count)?)?;
    indexes(stamps, bytes, count)?;
    let mut time_ns = bytes.fixed()?;
    stamps.times.push(time_ns);
    bytes.column(count - 1)?.extend(stamps.times, |difference| {
        time_ns = time_ns.wrapping_add(difference);
        time_ns
    });
    let mut valid = true;
    let mut position = raw.first;
    let nemesis = &mut *stamps.nemesis;
    bytes.column(count)?.extend(stamps.slots, |number| {
        let slot = match number.checked_sub(1) {
            None => {
                nemesis.push(position);
                NEMESIS
            }
            Some(at) => find(&slots, at, &mut valid),
        };
        position += 1;
        slot
    });
    stamps.lines.repeat(0, count);
    valid.then_some(()).ok_or(NUMBER)
}

fn try_contents(
    contents: &mut Contents<'_>,
    raw: &RawChunk,
    bytes: &mut Bytes<'_>,
) -> Result<(), Expected> {
    let names = names(contents, bytes)?;
    let table = table(contents, bytes)?;
    let count = raw.events;
    bytes.skip_clients()?;
    if count == 0 {
        return Err("a chunk of one event at least");
    }
    bytes.take(count)?;
    for columns_len in [count - 1, count - 1] {
        bytes.fixed()?;
        bytes.column(columns_len)?;
    }
    bytes.column(count)?;

    let mut valid = true;
    let nameless = contents.symbols.find("");
    let mut named = true;
    bytes.column(count)?.extend(contents.fs, |number| {
        let name = find(&names, number, &mut valid);
        named &= Some(name) != nameless;
        name
    });
    if valid && !named {
        return Err("an operation's name");
    }
    let column = bytes.column(count)?;
    if !column.is_nil() {
        contents.keys.resize(raw.first as usize, Packed::NIL);
        column.extend(contents.keys, |bits| packed(&table, bits, &mut valid));
    }
    bytes
        .column(count)?
        .extend(contents.values, |bits| packed(&table, bits, &mut valid));
    nodes(contents, bytes, raw, &names)?;
    sparse_columns(contents, bytes, raw, &names)?;
    if raw.has_positions {
        log_positions(contents, bytes, raw)?;
    }
    match (valid, bytes.0) {
        (false, _) => Err(NUMBER),
        (true, []) => Ok(()),
        (true, _) => Err("the end of the chunk"),
    }
}

/// The error for a reference outside the chunk's tables.
const NUMBER: Expected = "a number of what the chunk holds";

/// Returns `items[number]`. If that is out of bounds, clears `valid` and returns the default.
#[inline]
fn find<T: Copy + Default>(items: &[T], number: u64, valid: &mut bool) -> T {
    match items.get(number as usize) {
        Some(item) => *item,
        None => {
            *valid = false;
            T::default()
        }
    }
}

/// Decodes a packed value. Clears `valid` if the bits are invalid.
#[inline]
fn packed(table: &[Packed], bits: u64, valid: &mut bool) -> Packed {
    let bits = unzigzag(bits);
    if let Some(packed) = Packed::from_inline_bits(bits) {
        return packed;
    }
    match Packed::table_number_of_bits(bits) {
        Some(number) => find(table, number, valid),
        None => {
            *valid = false;
            Packed::NIL
        }
    }
}

/// Reads and interns the chunk's names.
fn names(contents: &mut Contents<'_>, bytes: &mut Bytes<'_>) -> Result<Vec<Symbol>, Expected> {
    let mut names = Vec::new();
    for _ in 0..bytes.varint()? {
        names.push(contents.symbols.intern(bytes.text()?));
    }
    Ok(names)
}

/// Reads and packs the chunk's value table.
fn table(contents: &mut Contents<'_>, bytes: &mut Bytes<'_>) -> Result<Vec<Packed>, Expected> {
    let mut table = Vec::new();
    for _ in 0..bytes.varint()? {
        table.push(match bytes.take(1)? {
            [TEXT] => contents.table.pack_text(bytes.text()?),
            [JSON] => {
                let value: Value = json::parse(bytes.text()?).map_err(|_| "a value as JSON")?;
                contents.table.pack(&value)
            }
            _ => return Err("a kind of value that is known"),
        });
    }
    Ok(table)
}

fn kinds(stamps: &mut Stamps<'_>, bytes: &[u8]) -> Result<(), Expected> {
    let is_unknown = |kind: &u8| usize::from(*kind) >= EventType::ALL.len();
    if bytes.iter().any(is_unknown) {
        return Err("a type of event");
    }
    let kind = |kind: &u8| EventType::ALL[usize::from(*kind & 3)];
    stamps.kinds.extend(bytes.iter().map(kind));
    Ok(())
}

fn indexes(stamps: &mut Stamps<'_>, bytes: &mut Bytes<'_>, count: usize) -> Result<(), Expected> {
    let mut index = bytes.fixed()?;
    stamps.indexes.push(index);
    let gaps = bytes.column(count - 1)?;
    if gaps.width == 0 {
        stamps.indexes.count_from(index.wrapping_add(1), count - 1);
    } else {
        gaps.for_each(|gap| {
            index = index.wrapping_add(gap).wrapping_add(1);
            stamps.indexes.push(index);
        });
    }
    Ok(())
}

fn nodes(
    contents: &mut Contents<'_>,
    bytes: &mut Bytes<'_>,
    raw: &RawChunk,
    names: &[Symbol],
) -> Result<(), Expected> {
    let column = bytes.column(raw.events)?;
    if column.width == 0 {
        return Ok(());
    }
    let mut valid = true;
    let nodes = &mut *contents.nodes;
    nodes.resize(raw.first as usize, 0);
    column.extend(nodes, |number| match number.checked_sub(1) {
        None => 0,
        Some(at) => find(names, at, &mut valid).0 + 1,
    });
    valid.then_some(()).ok_or("the number of a node")
}

/// Decodes the sparse columns: errors and paths.
fn sparse_columns(
    contents: &mut Contents<'_>,
    bytes: &mut Bytes<'_>,
    raw: &RawChunk,
    names: &[Symbol],
) -> Result<(), Expected> {
    let name = |bytes: &mut Bytes<'_>| {
        let number = usize::try_from(bytes.varint()?).unwrap_or(usize::MAX);
        names.get(number).copied().ok_or("the number of a name")
    };
    let mut next = 0;
    for _ in 0..bytes.varint()? {
        let position = raw.first + position(bytes, &mut next, raw.events)?;
        contents.errors.push((position, name(bytes)?));
    }
    next = 0;
    for _ in 0..bytes.varint()? {
        let position = raw.first + position(bytes, &mut next, raw.events)?;
        let length = bytes.varint()?;
        if length == 0 {
            return Err("a node of a path");
        }
        for _ in 0..length {
            let node = name(bytes)?;
            contents.path_nodes.push(node);
        }
        contents.end_path(position);
    }
    Ok(())
}

/// Decodes the positions in the system's log.
fn log_positions(
    contents: &mut Contents<'_>,
    bytes: &mut Bytes<'_>,
    raw: &RawChunk,
) -> Result<(), Expected> {
    let count = usize::try_from(bytes.varint()?).unwrap_or(usize::MAX);
    if count == 0 || count > raw.events {
        return Err("as many positions as events at most");
    }
    let (mut gaps, mut parts) = (Vec::new(), Vec::new());
    bytes.column(count)?.extend(&mut gaps, |gap| gap);
    bytes.column(count)?.extend(&mut parts, |parts| parts);
    let (mut changes, mut as_ofs) = (Vec::new(), Vec::new());
    for numbers in [&mut changes, &mut as_ofs] {
        let least = bytes.fixed()?;
        let column = bytes.column(count)?;
        column.extend(numbers, |above| least.wrapping_add(above));
    }
    let mut next = 0_u64;
    let rows = gaps.iter().zip(parts).zip(changes.iter().zip(as_ofs));
    for ((gap, parts), (change, as_of)) in rows {
        let at = next.saturating_add(*gap);
        if at >= raw.events as u64 {
            return Err("positions in order");
        }
        next = at + 1;
        let parts = u8::try_from(parts).unwrap_or(0);
        let row = Annotation::from_parts(parts, *change, as_of).ok_or("the parts of a position")?;
        contents.positions.push(raw.first + at as u32, row);
    }
    Ok(())
}

/// Reads an event position within the chunk, which must be at least `next`.
fn position(bytes: &mut Bytes<'_>, next: &mut u64, count: usize) -> Result<u32, Expected> {
    let position = bytes.varint()?;
    if position < *next || position >= count as u64 {
        return Err("positions in order");
    }
    *next = position + 1;
    Ok(position as u32)
}

/// The unread part of a payload.
struct Bytes<'a>(&'a [u8]);

impl<'a> Bytes<'a> {
    fn take(&mut self, count: usize) -> Result<&'a [u8], Expected> {
        let (taken, rest) = self.0.split_at_checked(count).ok_or("more bytes")?;
        self.0 = rest;
        Ok(taken)
    }

    fn fixed(&mut self) -> Result<u64, Expected> {
        let bytes = self.take(8)?.first_chunk().copied();
        Ok(u64::from_le_bytes(bytes.unwrap_or_default()))
    }

    fn varint(&mut self) -> Result<u64, Expected> {
        let mut number = 0;
        for shift in (0..64).step_by(7) {
            let byte = self.take(1)?[0];
            let bits = u64::from(byte & 0x7f);
            if bits << shift >> shift != bits {
                return Err("a number of 64 bits");
            }
            number |= bits << shift;
            if byte < 0x80 {
                return Ok(number);
            }
        }
        Err("a number of 64 bits")
    }

    fn text(&mut self) -> Result<&'a str, Expected> {
        let text = Bytes(self.0).text_bytes()?;
        let text = std::str::from_utf8(text).map_err(|_| "UTF-8 text")?;
        self.text_bytes()?;
        Ok(text)
    }

    fn text_bytes(&mut self) -> Result<&'a [u8], Expected> {
        let length = usize::try_from(self.varint()?).map_err(|_| "more bytes")?;
        self.take(length)
    }

    /// Skips the chunk's names.
    fn skip_names(&mut self) -> Result<(), Expected> {
        for _ in 0..self.varint()? {
            self.text_bytes()?;
        }
        Ok(())
    }

    /// Skips the chunk's value table.
    fn skip_table(&mut self) -> Result<(), Expected> {
        for _ in 0..self.varint()? {
            self.take(1)?;
            self.text_bytes()?;
        }
        Ok(())
    }

    /// Skips the chunk's client processes.
    fn skip_clients(&mut self) -> Result<(), Expected> {
        for _ in 0..self.varint()? {
            self.varint()?;
        }
        Ok(())
    }

    fn column(&mut self, count: usize) -> Result<Column<'a>, Expected> {
        let width = usize::from(self.take(1)?[0]);
        if ![0, 1, 2, 4, 8].contains(&width) {
            return Err("a column of 0, 1, 2, 4 or 8 bytes");
        }
        let bytes = self.take(width * count)?;
        Ok(Column {
            width,
            count,
            bytes,
        })
    }
}

/// A column of fixed-width integers.
struct Column<'a> {
    width: usize,
    count: usize,
    bytes: &'a [u8],
}

impl Column<'_> {
    /// Returns true if every entry encodes nil, as in the key column of a history without keys.
    fn is_nil(&self) -> bool {
        let nil = Packed::NIL.to_bits();
        self.width == 1 && self.bytes.iter().all(|byte| u64::from(*byte) == nil)
    }

    #[inline]
    fn for_each(&self, each: impl FnMut(u64)) {
        let mut done: Vec<()> = Vec::new();
        self.extend(&mut done, each);
    }

    /// Maps each number through `of` and appends the results to `out`.
    #[inline]
    fn extend<T>(&self, out: &mut Vec<T>, mut of: impl FnMut(u64) -> T) {
        match self.width {
            0 => out.extend((0..self.count).map(|_| of(0))),
            1 => out.extend(self.bytes.iter().map(|byte| of(u64::from(*byte)))),
            2 => {
                let (numbers, _) = self.bytes.as_chunks::<2>();
                out.extend(
                    numbers
                        .iter()
                        .map(|n| of(u64::from(u16::from_le_bytes(*n)))),
                );
            }
            4 => {
                let (numbers, _) = self.bytes.as_chunks::<4>();
                out.extend(
                    numbers
                        .iter()
                        .map(|n| of(u64::from(u32::from_le_bytes(*n)))),
                );
            }
            _ => {
                let (numbers, _) = self.bytes.as_chunks::<8>();
                out.extend(numbers.iter().map(|n| of(u64::from_le_bytes(*n))));
            }
        }
    }
}
