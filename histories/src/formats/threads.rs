//! Parses blocks of lines in parallel and merges the results in order.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Read};
use std::num::NonZero;
use std::sync::mpsc::sync_channel;
use std::{iter, thread};

use parking_lot::Mutex;

use super::HISTORY_BYTES_MAX;
use super::error::{ReadError, ReadErrorKind};
use super::fields::Style;
use super::input::unreadable;
use super::lines::Lines;

const BLOCK_BYTES: u64 = 1 << 20;

/// A typical line length, used to preallocate columns.
const USUAL_LINE_BYTES: usize = 80;

/// The thread limit per file. With more threads, merging becomes the bottleneck.
const THREADS_MAX: usize = 8;

/// Overwrites `block` with the next `bytes`, and the rest of the line that they end in.
pub(super) fn next_block(
    source: &mut impl BufRead,
    bytes: u64,
    block: &mut Vec<u8>,
) -> Result<(), ReadError> {
    block.clear();
    source.take(bytes).read_to_end(block).map_err(unreadable)?;
    source.read_until(b'\n', block).map_err(unreadable)?;
    Ok(())
}

/// Reads all lines of a source of about `length` bytes. Returns `None` if a line may be invalid.
/// The caller must then fall back to the reader of any layout.
pub(super) fn read(
    source: impl Read + Send,
    length: u64,
    style: Style,
) -> Result<Option<Lines>, ReadError> {
    let source = BufReader::new(source).take(HISTORY_BYTES_MAX.max(length) + 1);
    let source = Mutex::new((source, 0..));
    // Returns a block's number, and its lines unless they were rejected.
    let next_part = |block: &mut Vec<u8>| {
        let mut source = source.lock();
        let (number, got) = (
            source.1.next()?,
            next_block(&mut source.0, BLOCK_BYTES, block),
        );
        if got.is_err() || source.0.limit() == 0 {
            return Some((number, got.and(Err(ReadErrorKind::TooLong.nowhere()))));
        }
        drop(source);
        let mut lines = Lines::new(style, number == 0);
        lines.builder.reserve(block.len() / USUAL_LINE_BYTES);
        (!block.is_empty()).then(|| (number, Ok(lines.read(block).is_ok().then_some(lines))))
    };
    let mut block = Vec::new();
    let mut whole = match next_part(&mut block).map(|(_, part)| part).transpose()? {
        Some(Some(first)) if block.len() as u64 >= BLOCK_BYTES => first,
        Some(only) => return Ok(only),
        None => return Ok(Some(Lines::new(style, true))),
    };
    let events = whole.builder.events().len() as u64;
    let expected = events.saturating_mul(length.min(HISTORY_BYTES_MAX)) / block.len() as u64;
    // Reserve a little extra to avoid reallocating the columns.
    whole.builder.reserve((expected + expected / 32) as usize);
    let threads = (thread::available_parallelism().map_or(1, NonZero::get)).min(THREADS_MAX);
    let (parts_in, parts) = sync_channel(2 * threads);
    thread::scope(|scope| {
        for parts_in in vec![parts_in; threads] {
            let (next_part, mut block) = (&next_part, Vec::new());
            let work =
                move || iter::from_fn(|| next_part(&mut block)).all(|it| parts_in.send(it).is_ok());
            drop(thread::Builder::new().spawn_scoped(scope, work));
        }
        let (mut waiting, mut next) = (BTreeMap::new(), 1);
        // If the system grants no thread, this one does the work.
        for (number, part) in (parts.into_iter()).chain(iter::from_fn(|| next_part(&mut block))) {
            waiting.insert(number, part);
            while let Some(part) = waiting.remove(&next) {
                if !part?.is_some_and(|part| whole.append(part)) {
                    return Ok(None);
                }
                next += 1;
            }
        }
        Ok(Some(whole))
    })
}

/// Passes each item to `consume`, while another thread produces the next ones, if the system grants it.
pub(super) fn pipeline<T: Send>(
    mut items: impl Iterator<Item = T> + Clone + Send,
    consume: impl FnMut(T) -> Result<(), ReadError>,
) -> Result<(), ReadError> {
    const AHEAD_MAX: usize = 16;
    let (mut ahead, (sender, receiver)) = (items.clone(), sync_channel(AHEAD_MAX));
    let produce = move || ahead.all(|item| sender.send(item).is_ok());
    thread::scope(
        |scope| match thread::Builder::new().spawn_scoped(scope, produce) {
            Ok(_) => receiver.into_iter().try_for_each(consume),
            Err(_) => items.try_for_each(consume),
        },
    )
}
