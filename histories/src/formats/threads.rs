//! Parses blocks of lines in parallel and merges the results in order.

use std::collections::BTreeMap;
use std::io::Read;
use std::num::NonZero;
use std::sync::mpsc::{SyncSender, sync_channel};
use std::thread;

use parking_lot::Mutex;

use super::HISTORY_BYTES_MAX;
use super::blocks::{BlockError, Blocks};
use super::error::ReadError;
use super::fields::HistoryBuilder;

/// A typical line length, used to preallocate columns.
const USUAL_LINE_BYTES: usize = 80;

/// The thread limit per file. With more threads, merging becomes the bottleneck.
const THREADS_MAX: usize = 8;

/// A line parser whose results can be merged.
pub(super) trait Lines: Send + Sized {
    /// Creates an empty parser. `is_beginning` is true for the file's first block.
    fn new(is_beginning: bool) -> Self;

    /// Parses a block of lines. Returns false if it rejects one.
    fn read(&mut self, block: &[u8]) -> bool;

    /// Appends the next block's results. Returns false if they are incompatible with these.
    fn append(&mut self, next: Self) -> bool;

    /// Whether the last line was torn, so that none may follow.
    fn is_torn(&self) -> bool;

    /// Returns the events parsed so far.
    fn builder(&mut self) -> &mut HistoryBuilder;
}

/// Reads all lines of a source of about `length` bytes. Returns `None` if a line may be invalid.
/// The caller must then fall back to the exact reader.
pub(super) fn read<L: Lines>(
    source: impl Read + Send,
    length: u64,
) -> Result<Option<L>, ReadError> {
    let mut blocks = Blocks::new(source, HISTORY_BYTES_MAX.max(length));
    let mut block = Vec::new();
    if !blocks.next_into(&mut block)? {
        return Ok(Some(L::new(true)));
    }
    let mut whole = L::new(true);
    if !whole.read(&block) {
        return Ok(None);
    }
    if block.len() as u64 >= length || whole.is_torn() {
        // There is probably only one block, but `length` is an estimate.
        return read_alone(whole, &mut blocks);
    }
    let read_so_far = block.len() as u64;
    let events = whole.builder().events_len() as u64;
    let expected = events.saturating_mul(length.min(HISTORY_BYTES_MAX)) / read_so_far;
    // Reserve a little extra to avoid reallocating the columns.
    whole.builder().reserve((expected + expected / 32) as usize);
    let threads = thread::available_parallelism().map_or(1, NonZero::get);
    read_on(whole, blocks, threads.min(THREADS_MAX))
}

/// Reads the remaining blocks on this thread.
fn read_alone<L: Lines>(
    mut whole: L,
    blocks: &mut Blocks<impl Read>,
) -> Result<Option<L>, ReadError> {
    let mut block = Vec::new();
    while blocks.next_into(&mut block)? {
        if !whole.read(&block) {
            return Ok(None);
        }
    }
    Ok(Some(whole))
}

/// A block's number and its parsed lines, or `None` if the parser rejected it.
type Part<L> = (usize, Result<Option<L>, BlockError>);

/// Reads the blocks after the first, on as many of the `threads` as the system grants.
fn read_on<L: Lines>(
    mut whole: L,
    blocks: Blocks<impl Read + Send>,
    threads: usize,
) -> Result<Option<L>, ReadError> {
    let blocks = Mutex::new((blocks, 0));
    let (parts_in, parts) = sync_channel(2 * threads);
    thread::scope(|scope| {
        let start = |_: &usize| {
            let (blocks, parts_in) = (&blocks, parts_in.clone());
            let work = move || read_blocks(blocks, &parts_in);
            thread::Builder::new().spawn_scoped(scope, work).is_ok()
        };
        if (0..threads).take_while(start).count() == 0 {
            let mut blocks = blocks.lock();
            return read_alone(whole, &mut blocks.0);
        }
        drop(parts_in);
        let mut waiting = BTreeMap::new();
        let mut next = 0;
        for (number, part) in parts {
            waiting.insert(number, part);
            while let Some(part) = waiting.remove(&next) {
                let Some(part) = part? else {
                    return Ok(None);
                };
                if whole.is_torn() || !whole.append(part) {
                    return Ok(None);
                }
                next += 1;
            }
        }
        Ok(Some(whole))
    })
}

/// Parses blocks until the source ends or the receiver is dropped.
fn read_blocks<L: Lines>(blocks: &Mutex<(Blocks<impl Read>, usize)>, parts: &SyncSender<Part<L>>) {
    let mut block = Vec::new();
    loop {
        let (number, got) = {
            let mut blocks = blocks.lock();
            let number = blocks.1;
            blocks.1 += 1;
            (number, blocks.0.next_into(&mut block))
        };
        let part = match got {
            Ok(false) => return,
            Ok(true) => {
                let mut lines = L::new(false);
                lines.builder().reserve(block.len() / USUAL_LINE_BYTES);
                Ok(lines.read(&block).then_some(lines))
            }
            Err(error) => Err(error),
        };
        if parts.send((number, part)).is_err() {
            return;
        }
    }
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
