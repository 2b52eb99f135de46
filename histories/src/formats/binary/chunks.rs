//! Reads chunks sequentially and decodes them on up to two threads.
//!
//! One thread reads, verifies checksums and decodes the stamps. The other decodes the contents of
//! the same chunks ([`super::decode`]) into separate columns. The earliest error in the file is
//! reported, regardless of thread timing.

use std::io::{Read, Take};
use std::sync::Arc;
use std::sync::mpsc::sync_channel;
use std::{panic, thread};

use super::{
    CHUNK_EVENTS_MAX, FRAME_BYTES, Frame, Next, check_frame, decode, malformed, read_frame,
};
use crate::events::{EVENTS_MAX, Events};
use crate::formats::HISTORY_BYTES_MAX;
use crate::formats::error::{ReadError, ReadErrorKind};

/// The maximum number of chunks queued for the second thread.
const WAITING_CHUNKS_MAX: usize = 4;

/// An undecoded chunk and its place in the history.
#[derive(Debug, Default)]
pub(super) struct RawChunk {
    /// Its number, from 0.
    pub number: usize,
    /// The position of its first event.
    pub first: u32,
    /// The number of events.
    pub events: usize,
    /// Whether it has log position columns.
    pub has_positions: bool,
    /// The estimated number of events in the file. Set only on the first chunk.
    pub estimated_events: Option<usize>,
    pub payload: Vec<u8>,
}

impl RawChunk {
    /// Builds a decoding error located `rest_bytes` before the end of the payload.
    pub(crate) fn decode_error(&self, rest_bytes: usize, expected: &'static str) -> DecodeError {
        DecodeError {
            chunk: self.number,
            offset: self.payload.len() - rest_bytes,
            first: self.first as usize,
            events: self.events,
            expected,
        }
    }
}

/// A decoding error. Errors are ordered by their position in the file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct DecodeError {
    chunk: usize,
    offset: usize,
    first: usize,
    events: usize,
    expected: &'static str,
}

impl DecodeError {
    /// Converts to a read error, adding `before` to the event positions.
    pub(crate) fn error(self, before: usize) -> ReadError {
        let first = before + self.first;
        malformed(&format!(
            "chunk {}, events {first} to {}: expected {}, found something else",
            self.chunk,
            first + self.events,
            self.expected
        ))
    }
}

/// A chunk reader. The source must be positioned at the first chunk.
pub(super) struct Chunks<R> {
    source: Take<R>,
    length: u64,
    number: usize,
    events: usize,
    torn: bool,
}

impl<R: Read> Chunks<R> {
    /// Creates a reader for a history of about `length` bytes.
    pub(crate) fn new(source: Take<R>, length: u64) -> Self {
        Chunks {
            source,
            length,
            number: 0,
            events: 0,
            torn: false,
        }
    }

    /// Reads and decodes all chunks. Returns true if the last one is torn.
    pub(crate) fn read(&mut self, events: &mut Events) -> Result<bool, ReadError> {
        let (mut stamps, mut contents) = events.halves();
        let mut raw = RawChunk::default();
        while self.next_into(&mut raw)? {
            decode::both(&mut stamps, &mut contents, &raw).map_err(|failure| failure.error(0))?;
        }
        Ok(self.torn)
    }

    /// Like `read`, but decodes the contents on a second thread if the system grants one.
    pub(crate) fn read_on_two_threads(&mut self, events: &mut Events) -> Result<bool, ReadError> {
        let (mut stamps, mut contents) = events.halves();
        let results = thread::scope(|scope| {
            let (to_other, raws) = sync_channel::<Arc<RawChunk>>(WAITING_CHUNKS_MAX);
            let work = move || {
                raws.iter()
                    .try_for_each(|raw| decode::contents(&mut contents, &raw))
            };
            let other = thread::Builder::new().spawn_scoped(scope, work).ok()?;
            let mut spare: Vec<Arc<RawChunk>> = Vec::new();
            let mine = loop {
                let mut raw = take_unused(&mut spare);
                match Arc::get_mut(&mut raw).map(|raw| self.next_into(raw)) {
                    Some(Ok(true)) => {}
                    Some(Err(error)) => break Err(ReaderError::Read(error)),
                    Some(Ok(false)) | None => break Ok(()),
                }
                // The other thread drops its receiver after a decoding error.
                if to_other.send(raw.clone()).is_err() {
                    break Ok(());
                }
                if let Err(failure) = decode::stamps(&mut stamps, &raw) {
                    break Err(ReaderError::Decode(failure));
                }
                spare.push(raw);
            };
            drop(to_other);
            let others = other.join();
            let others = others.unwrap_or_else(|panic| panic::resume_unwind(panic));
            Some((mine, others))
        });
        let Some((mine, others)) = results else {
            return self.read(events);
        };
        match (mine, others) {
            (Ok(()), Ok(())) => Ok(self.torn),
            (Err(ReaderError::Decode(mine)), Err(others)) => Err(mine.min(others).error(0)),
            (Err(ReaderError::Decode(failure)), Ok(())) => Err(failure.error(0)),
            // A decoding error is earlier in the file than any read error.
            (_, Err(failure)) => Err(failure.error(0)),
            (Err(ReaderError::Read(error)), Ok(())) => Err(error),
        }
    }

    /// Overwrites `raw` with the next chunk. Returns false if no complete chunk is left.
    fn next_into(&mut self, raw: &mut RawChunk) -> Result<bool, ReadError> {
        let (number, first) = (self.number, self.events);
        if self.source.limit() == 0 || first > EVENTS_MAX - CHUNK_EVENTS_MAX {
            return Err(ReadErrorKind::TooLong.nowhere());
        }
        let frame = match read_frame(&mut self.source, &mut raw.payload, number, first)? {
            Next::Frame(frame) => frame,
            Next::Torn if self.source.limit() == 0 => {
                return Err(ReadErrorKind::TooLong.nowhere());
            }
            Next::Torn => {
                self.torn = true;
                return Ok(false);
            }
            Next::End => return Ok(false),
        };
        check_frame(&frame, number)?;
        raw.number = number;
        raw.first = first as u32;
        raw.events = frame.events;
        raw.has_positions = frame.has_positions();
        raw.estimated_events = (number == 0).then(|| estimated_events(&frame, self.length));
        self.number += 1;
        self.events += frame.events;
        Ok(true)
    }
}

/// An error on the reading thread.
enum ReaderError {
    /// The next chunk cannot be read.
    Read(ReadError),
    /// It cannot be decoded.
    Decode(DecodeError),
}

/// Reuses a buffer that the other thread has released, or allocates one.
fn take_unused(spare: &mut Vec<Arc<RawChunk>>) -> Arc<RawChunk> {
    let unused = spare.iter_mut().position(|raw| Arc::get_mut(raw).is_some());
    unused.map_or_else(Arc::default, |at| spare.swap_remove(at))
}

/// Estimates the number of events in the file by extrapolating from one chunk.
fn estimated_events(frame: &Frame, length: u64) -> usize {
    let bytes = u64::from(frame.length) + FRAME_BYTES as u64;
    let chunks = length.min(HISTORY_BYTES_MAX) / bytes + 1;
    // Do not trust the count: each event takes at least one byte.
    let per_chunk = (frame.events as u64).min(u64::from(frame.length));
    per_chunk.saturating_mul(chunks) as usize
}
