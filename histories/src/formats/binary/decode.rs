//! Decodes a chunk's payload into events. The input is untrusted: every reference is
//! bounds-checked, and allocations are bounded by the size of the input.

use super::Frame;
use super::encode::{JSON, TEXT, unzigzag};
use crate::event::EventType;
use crate::events::{Events, NEMESIS, Packed, Symbol};
use crate::json;
use crate::position::Annotation;

/// A description of the expected input, for error messages.
type Expected = &'static str;

/// Appends a chunk's events. On error, the columns may be partly filled.
pub(super) fn chunk(events: &mut Events, frame: &Frame, payload: &[u8]) -> Result<(), Expected> {
    let (bytes, first, count) = (&mut Bytes(payload), events.next_position(), frame.events);
    let names = bytes.list(|bytes| Ok(events.symbols.intern(bytes.text()?)))?;
    let table = bytes.list(|bytes| match bytes.take(1)? {
        [TEXT] => Ok(events.table.pack_text(bytes.text()?)),
        [JSON] => Ok(events.pack(&json::parse(bytes.text()?).map_err(|_| "a value as JSON")?)),
        _ => Err("a kind of value that is known"),
    })?;
    let slots = bytes.list(|bytes| Ok(events.processes.client_slot(bytes.varint()?)))?;
    if count == 0 {
        return Err("a chunk of one event at least");
    }
    stamps(events, bytes, count)?;
    let (mut valid, mut position) = (true, first);
    bytes.column(count)?.extend(&mut events.slots, |number| {
        position += 1;
        if number == 0 {
            events.nemesis.push(position - 1);
        }
        (number.checked_sub(1)).map_or(NEMESIS, |at| find(&slots, at, &mut valid))
    });
    (bytes.column(count)?).extend(&mut events.fs, |number| find(&names, number, &mut valid));
    if valid && (events.symbol("")).is_some_and(|it| events.fs[first as usize..].contains(&it)) {
        return Err("an operation's name");
    }
    let keys = bytes.column(count)?;
    if !keys.is_nil() {
        events.keys.resize(first as usize, Packed::NIL);
        keys.extend(&mut events.keys, |bits| packed(&table, bits, &mut valid));
    }
    (bytes.column(count)?).extend(&mut events.values, |bits| packed(&table, bits, &mut valid));
    valid.then_some(()).ok_or(NUMBER)?;
    let nodes = bytes.column(count)?;
    if nodes.width > 0 {
        events.nodes.resize(first as usize, 0);
        nodes.extend(&mut events.nodes, |number| {
            (number.checked_sub(1)).map_or(0, |at| find(&names, at, &mut valid).0 + 1)
        });
    }
    valid.then_some(()).ok_or("the number of a node")?;
    sparse_columns(events, bytes, (first, count), &names)?;
    if frame.has_positions() {
        log_positions(events, bytes, (first, count))?;
    }
    (bytes.0.is_empty().then_some(())).ok_or("the end of the chunk")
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

/// Decodes the types, indexes and times.
fn stamps(events: &mut Events, bytes: &mut Bytes<'_>, count: usize) -> Result<(), Expected> {
    let kinds = bytes.take(count)?;
    if (kinds.iter()).any(|kind| usize::from(*kind) >= EventType::ALL.len()) {
        return Err("a type of event");
    }
    (events.kinds).extend(kinds.iter().map(|it| EventType::ALL[usize::from(it & 3)]));
    let mut index = bytes.fixed()?;
    match bytes.column(count - 1)? {
        gaps if gaps.width == 0 => events.indexes.count_from(index, count),
        gaps => {
            events.indexes.push(index);
            gaps.extend(&mut Vec::new(), |gap| {
                index = index.wrapping_add(gap).wrapping_add(1);
                events.indexes.push(index);
            });
        }
    }
    let mut time_ns = bytes.fixed()?;
    events.times.push(time_ns);
    bytes.column(count - 1)?.extend(&mut events.times, |step| {
        time_ns = time_ns.wrapping_add(step);
        time_ns
    });
    events.lines.repeat(0, count);
    Ok(())
}

/// Decodes the sparse columns: errors and paths.
fn sparse_columns(
    events: &mut Events,
    bytes: &mut Bytes<'_>,
    (first, count): (u32, usize),
    names: &[Symbol],
) -> Result<(), Expected> {
    let name = |bytes: &mut Bytes<'_>| {
        let number = usize::try_from(bytes.varint()?).unwrap_or(usize::MAX);
        names.get(number).copied().ok_or("the number of a name")
    };
    let mut next = 0;
    let errors = bytes.list(|it| Ok((first + position(it, &mut next, count)?, name(it)?)))?;
    events.errors.extend(errors);
    next = 0;
    for _ in 0..bytes.varint()? {
        let position = first + position(bytes, &mut next, count)?;
        let path = Some(bytes.list(name)?).filter(|path| !path.is_empty());
        events.path_nodes.extend(path.ok_or("a node of a path")?);
        events.end_path(position);
    }
    Ok(())
}

/// Decodes the positions in the system's log.
fn log_positions(
    events: &mut Events,
    bytes: &mut Bytes<'_>,
    (first, events_len): (u32, usize),
) -> Result<(), Expected> {
    let count = usize::try_from(bytes.varint()?).unwrap_or(usize::MAX);
    if count == 0 || count > events_len {
        return Err("as many positions as events at most");
    }
    let mut columns = [const { Vec::new() }; 4];
    for (at, numbers) in columns.iter_mut().enumerate() {
        let least = if at < 2 { 0 } else { bytes.fixed()? };
        (bytes.column(count)?).extend(numbers, |above| least.wrapping_add(above));
    }
    let mut next = 0_u64;
    for row in 0..count {
        let [gap, parts, change, as_of] = columns.each_ref().map(|numbers| numbers[row]);
        let at = next.saturating_add(gap);
        if at >= events_len as u64 {
            return Err("positions in order");
        }
        next = at + 1;
        let parts = u8::try_from(parts).unwrap_or(0);
        let row = Annotation::from_parts(parts, change, as_of).ok_or("the parts of a position")?;
        events.positions.push(first + at as u32, row);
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
        let length = usize::try_from(self.varint()?).map_err(|_| "more bytes")?;
        str::from_utf8(self.take(length)?).map_err(|_| "UTF-8 text")
    }

    /// Reads a count, and so many items. Each takes at least one byte.
    fn list<T>(
        &mut self,
        mut item: impl FnMut(&mut Self) -> Result<T, Expected>,
    ) -> Result<Vec<T>, Expected> {
        (0..self.varint()?).map(|_| item(self)).collect()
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

    /// Maps each number through `of` and appends the results to `out`.
    #[inline]
    fn extend<T>(&self, out: &mut Vec<T>, mut of: impl FnMut(u64) -> T) {
        fn numbers<const N: usize>(bytes: &[u8]) -> impl Iterator<Item = u64> {
            bytes.as_chunks::<N>().0.iter().map(|number| {
                let mut wide = [0; 8];
                wide[..N].copy_from_slice(number);
                u64::from_le_bytes(wide)
            })
        }
        match self.width {
            0 => out.extend((0..self.count).map(|_| of(0))),
            1 => out.extend(numbers::<1>(self.bytes).map(of)),
            2 => out.extend(numbers::<2>(self.bytes).map(of)),
            4 => out.extend(numbers::<4>(self.bytes).map(of)),
            _ => out.extend(numbers::<8>(self.bytes).map(of)),
        }
    }
}
