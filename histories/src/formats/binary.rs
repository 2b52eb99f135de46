//! The binary history format. It takes about a tenth of the space and time of JSON lines.
//!
//! ```text
//! magic (8 bytes), version (4 bytes)
//! frame: kind 1, flags 1, zero 2, events 4, length 4, CRC32 of the payload 4, CRC32 of all this 4
//!        payload: of a header frame the first line of the JSON format, of a chunk its events
//! ```
//!
//! All numbers are little-endian. A chunk is self-contained: it holds up to [`CHUNK_EVENTS_MAX`]
//! events and every name and value they use. Each column has the smallest width (0, 1, 2, 4 or 8
//! bytes) that fits its largest number. Unlike varints, such columns decode at memory speed.
//! Indexes and times are delta-encoded. See `encode` and `decode` for the columns.
//!
//! If the file ends inside a frame, as after `kill -9`, the reader drops that frame and marks the
//! history as torn. A checksum mismatch is an error, both in the payload and in the 20-byte frame
//! header that holds its length.

mod decode;
mod encode;

use std::io::{self, Read, Write};
use std::ops::RangeInclusive;

pub(crate) use encode::Chunk;

use super::HISTORY_BYTES_MAX;
use super::error::{ReadError, ReadErrorKind};
use super::input::unreadable;
use super::jsonl;
use super::parts::Start;
use crate::events::{EVENTS_MAX, Events};
use crate::fault::Fault;
use crate::history::{FailedCas, Header, History};
use crate::json;

/// The file signature. The first byte cannot start UTF-8 text, and the last four reveal corruption
/// by a tool that treats the file as text.
pub(crate) const MAGIC: [u8; 8] = *b"\x89WWH\r\n\x1a\n";

/// The only format version that is written and read.
const VERSION: u32 = 1;

/// The maximum number of events in a chunk.
pub const CHUNK_EVENTS_MAX: usize = 1 << 16;

/// A chunk is closed once its strings reach about this size.
const CHUNK_TEXT_BYTES_MAX: usize = 8 << 20;

/// The kinds of frames.
const HEADER_FRAME: u8 = 1;
const CHUNK_FRAME: u8 = 2;

/// Marks a chunk that has log positions. Readers that do not know the flag reject the chunk.
const POSITIONS: u8 = 1 << 1;

/// The size of a frame header.
const FRAME_BYTES: usize = 20;

/// Writes a history in the binary format, so that reading it gives the same events.
///
/// # Errors
///
/// Fails if writing to `out` fails.
pub fn write_binary(history: &History, mut out: impl Write) -> io::Result<()> {
    let mut bytes = Vec::new();
    write_preamble(&history.header, history.failed_cas, &mut bytes)?;
    let mut chunk = Chunk::default();
    for (at, event) in history.events.iter().enumerate() {
        chunk.push(&event, history.events.annotation(at));
        if chunk.is_full() {
            chunk.write(&mut bytes)?;
            out.write_all(&bytes)?;
            bytes.clear();
        }
    }
    chunk.write(&mut bytes)?;
    out.write_all(&bytes)?;
    out.flush()
}

/// Writes the magic number, the version and the header frame.
pub(crate) fn write_preamble(
    header: &Header,
    failed_cas: FailedCas,
    out: &mut Vec<u8>,
) -> io::Result<()> {
    out.extend_from_slice(&MAGIC);
    out.extend_from_slice(&VERSION.to_le_bytes());
    let mut line = Vec::new();
    jsonl::write_header(header, failed_cas, &mut line);
    write_frame(HEADER_FRAME, 0, 0, &line, out)
}

fn write_frame(
    kind: u8,
    flags: u8,
    events: usize,
    payload: &[u8],
    out: &mut Vec<u8>,
) -> io::Result<()> {
    let too_long = |_| io::Error::other("a chunk of a history is longer than 4 GB");
    let length = u32::try_from(payload.len()).map_err(too_long)?;
    let begin = out.len();
    out.extend_from_slice(&[kind, flags, 0, 0]);
    out.extend_from_slice(&u32::try_from(events).map_err(too_long)?.to_le_bytes());
    out.extend_from_slice(&length.to_le_bytes());
    out.extend_from_slice(&crc32fast::hash(payload).to_le_bytes());
    let crc = crc32fast::hash(&out[begin..]);
    out.extend_from_slice(&crc.to_le_bytes());
    out.extend_from_slice(payload);
    Ok(())
}

/// A frame header.
struct Frame {
    kind: u8,
    flags: u8,
    events: usize,
    length: u32,
    payload_crc: u32,
}

impl Frame {
    /// Returns true if the chunk has log position columns.
    fn has_positions(&self) -> bool {
        self.flags & POSITIONS != 0
    }

    /// Parses a frame header. Returns `None` on a checksum mismatch.
    fn parse(bytes: &[u8; FRAME_BYTES]) -> Option<Frame> {
        let number = |at: usize| {
            let four = bytes[at..].first_chunk::<4>();
            u32::from_le_bytes(four.copied().unwrap_or_default())
        };
        (crc32fast::hash(&bytes[..FRAME_BYTES - 4]) == number(FRAME_BYTES - 4)).then(|| Frame {
            kind: bytes[0],
            flags: bytes[1],
            events: number(4) as usize,
            length: number(8),
            payload_crc: number(12),
        })
    }
}

/// Reads a binary history of about `length` bytes.
pub(crate) fn read(source: impl Read, length: u64) -> Result<History, ReadError> {
    let mut source = source.take(HISTORY_BYTES_MAX.max(length).saturating_add(1));
    let history = read_section(&mut source, &mut Start::default(), length..=u64::MAX)?;
    if source.limit() == 0 {
        return Err(ReadErrorKind::TooLong.nowhere());
    }
    history.validate()?;
    Ok(history)
}

/// Reads chunks until they total the most `bytes`, and counts them in `start`. It expects the least.
pub(crate) fn read_section(
    source: &mut impl Read,
    start: &mut Start,
    bytes: RangeInclusive<u64>,
) -> Result<History, ReadError> {
    let (mut history, mut payload, mut read) = (History::default(), Vec::new(), 0);
    history.torn = start.offset == 0 && !read_preamble(source, &mut payload, &mut history)?;
    let events = &mut history.events;
    while read < *bytes.end() && !history.torn {
        let (chunk, first) = (start.records, start.events + events.len());
        let frame = match read_frame(source, &mut payload, chunk, first)? {
            Next::Frame(_) if events.len() > EVENTS_MAX - CHUNK_EVENTS_MAX => {
                return Err(ReadErrorKind::TooLong.nowhere());
            }
            Next::Frame(frame) => frame,
            next => {
                history.torn = matches!(next, Next::Torn);
                break;
            }
        };
        check_frame(&frame, chunk)?;
        decode::chunk(events, &frame, &payload).map_err(|expected| {
            let end = first + frame.events;
            malformed(&format!(
                "chunk {chunk}, events {first} to {end}: expected {expected}, found something else"
            ))
        })?;
        if read == 0 {
            events.reserve(
                frame
                    .events
                    .saturating_mul(*bytes.start() as usize / payload.len()),
            );
        }
        (start.records, read) = (chunk + 1, read + u64::from(frame.length));
    }
    for event in events.nemesis() {
        Fault::check(&event).map_err(|why| malformed(&format!("event {}: {why}", event.index)))?;
    }
    Ok(history)
}

/// Recomputes all checksums, so that mutated frames reach the decoder.
#[cfg(any(test, feature = "fuzz"))]
pub(crate) fn repair(bytes: &mut [u8]) {
    let mut at = MAGIC.len() + 4;
    while bytes.len() >= at + FRAME_BYTES {
        let length = bytes[at + 8..].first_chunk::<4>().copied();
        let length = u32::from_le_bytes(length.unwrap_or_default()) as usize;
        let begin = at + FRAME_BYTES;
        let end = begin.saturating_add(length).min(bytes.len());
        let crc = crc32fast::hash(&bytes[begin..end]);
        bytes[at + 12..at + 16].copy_from_slice(&crc.to_le_bytes());
        let crc = crc32fast::hash(&bytes[at..begin - 4]);
        bytes[begin - 4..begin].copy_from_slice(&crc.to_le_bytes());
        at = end;
    }
}

/// An incremental reader for a growing binary history. Input may be split at any byte.
#[derive(Debug, Default)]
pub(crate) struct IncrementalReader {
    /// The bytes after the last complete frame.
    rest: Vec<u8>,
    next: Start,
}

impl IncrementalReader {
    /// Consumes the next bytes and returns the events of the chunks they complete.
    pub(crate) fn take(&mut self, bytes: &[u8]) -> Result<Events, ReadError> {
        self.rest.extend_from_slice(bytes);
        let (mut events, mut rest) = (Events::new(), &self.rest[..]);
        while !rest.is_empty() {
            let (mut source, next) = (rest, &mut self.next);
            let section = read_section(&mut source, next, 0..=u64::from(next.offset > 0))?;
            if section.torn {
                break;
            }
            next.offset += (rest.len() - source.len()) as u64;
            (next.events, rest) = (next.events + section.events.len(), source);
            events.append(section.events, 0);
        }
        self.rest = rest.to_vec();
        Ok(events)
    }
}

/// Reads the magic number, the version and the header. Returns false if they are truncated.
fn read_preamble(
    source: &mut impl Read,
    payload: &mut Vec<u8>,
    history: &mut History,
) -> Result<bool, ReadError> {
    match read_some(&mut *source, MAGIC.len() + 4, payload)? {
        [] => return Err(ReadErrorKind::Empty.nowhere()),
        start if !MAGIC.starts_with(&start[..start.len().min(MAGIC.len())]) => {
            return Err(malformed("expected a binary history, found other bytes"));
        }
        _ => {}
    }
    let Some(version) = payload.get(MAGIC.len()..).and_then(<[u8]>::first_chunk) else {
        return Ok(false);
    };
    let version = u32::from_le_bytes(*version);
    if version != VERSION {
        let found = version.to_string();
        return Err(ReadErrorKind::Version { found }.nowhere());
    }
    let frame = match read_frame(source, payload, 0, 0)? {
        Next::Frame(frame) => frame,
        Next::Torn | Next::End => return Ok(false),
    };
    if frame.kind != HEADER_FRAME || frame.flags != 0 {
        return Err(malformed("expected the header first, found another frame"));
    }
    let line = std::str::from_utf8(payload).map_err(|_| ReadErrorKind::NotText.nowhere())?;
    let value = json::parse(line).map_err(|error| malformed(&format!("its header: {error}")))?;
    let (header, failed_cas) = jsonl::read_header(&value).map_err(ReadErrorKind::nowhere)?;
    (history.header, history.failed_cas) = (header, failed_cas);
    Ok(true)
}

/// The result of reading a frame.
enum Next {
    /// A complete frame. Its payload is in the caller's buffer.
    Frame(Frame),
    /// A truncated frame.
    Torn,
    /// The end of the file.
    End,
}

/// Reads the frame of chunk number `chunk`, which follows `first` events.
fn read_frame(
    source: &mut impl Read,
    payload: &mut Vec<u8>,
    chunk: usize,
    first: usize,
) -> Result<Next, ReadError> {
    let damaged = |events_len: Option<usize>| {
        let last = events_len.map(|len| first + len);
        ReadErrorKind::Damaged { chunk, first, last }.nowhere()
    };
    let Some(head) = read_some(&mut *source, FRAME_BYTES, payload)?.first_chunk() else {
        return Ok(if payload.is_empty() {
            Next::End
        } else {
            Next::Torn
        });
    };
    let frame = Frame::parse(head).ok_or_else(|| damaged(None))?;
    if read_some(source, frame.length as usize, payload)?.len() < frame.length as usize {
        return Ok(Next::Torn);
    }
    if crc32fast::hash(payload) != frame.payload_crc {
        return Err(damaged(Some(frame.events)));
    }
    Ok(Next::Frame(frame))
}

/// Rejects a frame that is not a chunk, has too many events or has unknown flags.
fn check_frame(frame: &Frame, chunk: usize) -> Result<(), ReadError> {
    if frame.kind != CHUNK_FRAME || frame.events > CHUNK_EVENTS_MAX {
        return Err(malformed(&format!(
            "chunk {chunk} is of a kind or size that is unknown here \
             (hint: use the Whitewater that recorded it, or a newer one)"
        )));
    }
    if frame.flags & !POSITIONS != 0 {
        return Err(malformed(&format!(
            "chunk {chunk} is written in a way that is unknown here, perhaps compressed \
             (hint: use the Whitewater that recorded it, or a newer one)"
        )));
    }
    Ok(())
}

/// Overwrites `buffer` with the next `count` bytes, or with all that are left.
fn read_some(source: impl Read, count: usize, buffer: &mut Vec<u8>) -> Result<&[u8], ReadError> {
    buffer.clear();
    (source.take(count as u64).read_to_end(buffer)).map_err(unreadable)?;
    Ok(buffer)
}

fn malformed(what: &str) -> ReadError {
    ReadErrorKind::Malformed(what.to_owned()).nowhere()
}

#[cfg(test)]
mod tests;
