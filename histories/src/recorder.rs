//! The recorder, which alone assigns indexes and times to events.

mod secrets;

use std::io::{self, Write};
use std::mem;
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, TryRecvError, sync_channel};
use std::sync::{Arc, OnceLock};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::event::{Event, EventType, Process};
use crate::fault::Fault;
use crate::formats::Encoding;
use crate::formats::binary::{self, Chunk};
use crate::formats::jsonl;
use crate::history::{FailedCas, Header, Outcome, Point};
use crate::position::Position;
use crate::value::Value;

/// The capacity of the writer's queue. Recording blocks while the queue is full.
pub(crate) const QUEUE_EVENTS_MAX: usize = 4096;

/// The writer flushes a batch of this size even if more events are queued.
const BATCH_BYTES_MAX: usize = 64 * 1024;

/// The maximum number of events in a recorded chunk. It is below the format's limit, because
/// buffered events are lost if the process is killed.
pub const RECORDED_CHUNK_EVENTS_MAX: usize = 4096;

/// The longest time that an event waits for its chunk to fill, in milliseconds.
pub(crate) const CHUNK_LINGER_MS_MAX: u64 = 50;

/// A request that a client is about to send.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invocation {
    /// The calling process; it must have no other operation open.
    pub process: u64,
    /// The operation's name.
    pub f: Arc<str>,
    /// The key, if the workload has keys.
    pub key: Option<Value>,
    /// The argument.
    pub value: Value,
    /// The first node it will be sent to, if known.
    pub node: Option<Arc<str>>,
}

/// The result of an operation, as its client saw it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Completion {
    /// The calling process.
    pub process: u64,
    /// The operation's name, as at its invocation.
    pub f: Arc<str>,
    /// The key, as at its invocation.
    pub key: Option<Value>,
    /// How it ended.
    pub outcome: Outcome,
    /// The result.
    pub value: Value,
    /// The last node contacted.
    pub node: Option<Arc<str>>,
    /// The reason for a failed or unknown outcome.
    pub error: Option<Arc<str>>,
    /// All nodes tried, if there was more than one.
    pub path: Vec<Arc<str>>,
}

/// Counts of the events and bytes written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Recorded {
    /// All events.
    pub events: u64,
    /// Operations begun.
    pub invoked: u64,
    /// Operations that took effect.
    pub ok: u64,
    /// Operations that definitely had no effect.
    pub fail: u64,
    /// Operations given up with unknown outcome.
    pub info: u64,
    /// Fault events.
    pub faults: u64,
    /// Bytes, the header included.
    pub bytes: u64,
}

/// An error from recording an event. Events already written remain readable.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RecordError {
    /// Writing failed. Every later call returns the same error.
    #[error("the history cannot be written: {message}")]
    Write {
        /// The kind of I/O error.
        kind: io::ErrorKind,
        /// The I/O error's message.
        message: String,
    },
    /// The writer thread exited early.
    #[error("the writer of the history has stopped")]
    Stopped,
    /// The recorder has already finished.
    #[error("the history is finished already")]
    Finished,
}

impl From<RecordError> for basics::Error {
    fn from(error: RecordError) -> Self {
        basics::Error::failed(error)
    }
}

/// Records a live history as JSON lines or binary chunks, written by a background thread.
///
/// An operation's interval may be widened, never narrowed, so call [`Recorder::invoke`] *before*
/// the request is sent and [`Recorder::complete`] *after* the response is received. Both assign
/// the index and time under one short lock, so file order, index order and time order agree. If a
/// client gives up without recording a completion, its operation stays open.
///
/// A line is written about a millisecond after its event, without syncing to disk. If the process
/// is killed, queued events are lost and the last line may be torn. A binary history also loses
/// its pending chunk, which is written once it has [`RECORDED_CHUNK_EVENTS_MAX`] events or is
/// `CHUNK_LINGER_MS_MAX` old. The file always holds a prefix of the history.
pub struct Recorder {
    stamp: Mutex<Stamp>,
    failure: Arc<OnceLock<RecordError>>,
    writer: Mutex<Writer>,
}

/// An event with its position in the system's log.
type Placed = (Event, Position);

/// The state that orders events. It is locked only to stamp and enqueue one.
struct Stamp {
    next_index: u64,
    last_time_ns: u64,
    clock: Box<dyn Fn() -> u64 + Send>,
    queue: Option<SyncSender<Placed>>,
}

enum Writer {
    Running(JoinHandle<Recorded>),
    Finished(Result<Recorded, RecordError>),
}

impl Recorder {
    /// The writer's usual polling interval.
    pub const LINGER: Duration = Duration::from_millis(1);

    /// Starts a history in `out`, which should not buffer: each call of `write` is a batch of whole
    /// lines, or a chunk. `clock` gives nanoseconds since the run's start. The header is written
    /// before this returns. The writer lets events gather for `linger`, usually [`Recorder::LINGER`].
    ///
    /// # Errors
    ///
    /// Fails if the header cannot be written or the writer thread cannot be spawned.
    pub fn start(
        linger: Duration,
        encoding: Encoding,
        mut out: impl Write + Send + 'static,
        header: &Header,
        clock: impl Fn() -> u64 + Send + Sync + 'static,
    ) -> Result<Self, RecordError> {
        let mut beginning = Vec::new();
        match encoding {
            Encoding::Jsonl => {
                jsonl::write_header(header, FailedCas::NoEffect, &mut beginning);
                Ok(())
            }
            Encoding::Binary => binary::write_preamble(header, FailedCas::NoEffect, &mut beginning),
        }
        .and_then(|()| out.write_all(&beginning))
        .and_then(|()| out.flush())
        .map_err(write_error)?;
        let (queue, events) = sync_channel(QUEUE_EVENTS_MAX);
        let failure = Arc::new(OnceLock::new());
        let counts = Recorded {
            bytes: beginning.len() as u64,
            ..Recorded::default()
        };
        let write = {
            let failure = failure.clone();
            let pending = Pending::new(encoding);
            move || write_events(&events, linger, out, pending, counts, &failure)
        };
        let writer = thread::Builder::new()
            .name("history-writer".to_owned())
            .spawn(write)
            .map_err(write_error)?;
        Ok(Recorder {
            stamp: Mutex::new(Stamp {
                next_index: 0,
                last_time_ns: 0,
                clock: Box::new(clock),
                queue: Some(queue),
            }),
            failure,
            writer: Mutex::new(Writer::Running(writer)),
        })
    }

    /// Records that an operation begins. Call it before the request is sent.
    ///
    /// # Errors
    ///
    /// Fails if the history cannot be written. Do not send the request in that case.
    pub fn invoke(&self, invocation: Invocation) -> Result<Point, RecordError> {
        let process = Process::Client(invocation.process);
        self.record(Event {
            key: invocation.key,
            node: invocation.node,
            ..Event::new(process, EventType::Invoke, invocation.f, invocation.value)
        })
    }

    /// Records how an operation ended. Call it after the response was received.
    ///
    /// # Errors
    ///
    /// Fails if the history cannot be written.
    pub fn complete(&self, completion: Completion) -> Result<Point, RecordError> {
        self.complete_at(completion, Position::default())
    }

    /// Records a completion with its position in the system's log. Call it after the response is
    /// received.
    ///
    /// # Errors
    ///
    /// Fails if the history cannot be written.
    pub fn complete_at(
        &self,
        completion: Completion,
        position: Position,
    ) -> Result<Point, RecordError> {
        let (process, kind) = (
            Process::Client(completion.process),
            completion.outcome.into(),
        );
        let event = Event {
            key: completion.key,
            node: completion.node,
            error: completion.error,
            path: completion.path,
            ..Event::new(process, kind, completion.f, completion.value)
        };
        self.record_at(event, position, None)
    }

    /// Records a fault event.
    ///
    /// # Errors
    ///
    /// Fails if the history cannot be written.
    pub fn fault(&self, fault: &Fault) -> Result<Point, RecordError> {
        self.record(fault.to_event(0, 0))
    }

    /// Records a nemesis event other than a fault, such as a leader change.
    ///
    /// # Errors
    ///
    /// Fails if the history cannot be written.
    pub fn note(&self, f: &str, value: Value) -> Result<Point, RecordError> {
        self.record(Event::note(f, value))
    }

    /// Records an event of another history at the time that it has there, unless that is past.
    ///
    /// # Errors
    ///
    /// Fails if the history cannot be written.
    pub fn copy(&self, event: Event, position: Position) -> Result<Point, RecordError> {
        let time_ns = event.time_ns;
        self.record_at(event, position, Some(time_ns))
    }

    /// Waits until all events are written and returns the totals. Later events are rejected.
    /// Calling this again returns the same result.
    ///
    /// # Errors
    ///
    /// Fails if some events could not be written.
    pub fn finish(&self) -> Result<Recorded, RecordError> {
        let mut writer = self.writer.lock();
        self.stamp.lock().queue = None;
        let before = mem::replace(&mut *writer, Writer::Finished(Err(RecordError::Stopped)));
        let result = match before {
            Writer::Finished(result) => result,
            Writer::Running(thread) => match (thread.join(), self.failure.get()) {
                (_, Some(failure)) => Err(failure.clone()),
                (Ok(counts), None) => Ok(counts),
                (Err(_), None) => Err(RecordError::Stopped),
            },
        };
        *writer = Writer::Finished(result.clone());
        result
    }

    fn record(&self, event: Event) -> Result<Point, RecordError> {
        self.record_at(event, Position::default(), None)
    }

    /// Gives the event its index and time and hands it to the writer.
    fn record_at(
        &self,
        mut event: Event,
        position: Position,
        time_ns: Option<u64>,
    ) -> Result<Point, RecordError> {
        if let Some(failure) = self.failure.get() {
            return Err(failure.clone());
        }
        event.hide_secrets();
        let mut stamp = self.stamp.lock();
        // Keep times monotonic, or readers would reject the history.
        let time_ns = stamp.last_time_ns.max(time_ns.unwrap_or_else(&stamp.clock));
        let index = stamp.next_index;
        event.index = index;
        event.time_ns = time_ns;
        let Some(queue) = &stamp.queue else {
            return Err(RecordError::Finished);
        };
        if queue.send((event, position)).is_err() {
            return Err(self.failure.get().cloned().unwrap_or(RecordError::Stopped));
        }
        stamp.next_index += 1;
        stamp.last_time_ns = time_ns;
        Ok(Point { index, time_ns })
    }
}

/// Dropping the recorder writes all queued events.
impl Drop for Recorder {
    fn drop(&mut self) {
        // Callers that need the error must call `finish` themselves.
        let _ = self.finish();
    }
}

/// Runs the writer thread: writes batches of events until the queue closes or a write fails.
fn write_events(
    queue: &Receiver<Placed>,
    linger: Duration,
    mut out: impl Write,
    mut pending: Pending,
    mut counts: Recorded,
    failure: &OnceLock<RecordError>,
) -> Recorded {
    let mut batch = Vec::new();
    let mut bytes = Vec::with_capacity(BATCH_BYTES_MAX);
    let mut open = true;
    while open {
        match wait(queue, linger, pending.due) {
            Ok(first) => {
                let mut next = Some(first);
                while let Some((event, position)) = next {
                    pending.push(&event, position);
                    batch.push(event);
                    next = if pending.is_full() {
                        None
                    } else {
                        queue.try_recv().ok()
                    };
                }
            }
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => open = false,
        }
        if open && !pending.is_due() {
            continue;
        }
        // After a failure nothing more is written, so that a torn line stays the last one.
        let written = pending
            .take(&mut bytes)
            .and_then(|()| out.write_all(&bytes))
            .and_then(|()| out.flush());
        if let Err(error) = written {
            let _ = failure.set(write_error(error));
            break;
        }
        counts.bytes += bytes.len() as u64;
        bytes.clear();
        for event in batch.drain(..) {
            counts.add(&event);
        }
    }
    counts
}

/// Events that are not written yet.
struct Pending {
    form: Form,
    /// The deadline for writing the pending chunk, if there is one.
    due: Option<Instant>,
}

/// The buffer for each encoding.
enum Form {
    Lines(Vec<u8>),
    Chunk(Box<Chunk>),
}

impl Pending {
    fn new(encoding: Encoding) -> Self {
        let form = match encoding {
            Encoding::Jsonl => Form::Lines(Vec::with_capacity(BATCH_BYTES_MAX)),
            Encoding::Binary => Form::Chunk(Box::default()),
        };
        Pending { form, due: None }
    }

    fn push(&mut self, event: &Event, position: Position) {
        match &mut self.form {
            Form::Lines(lines) => jsonl::write_event(event, position, lines),
            Form::Chunk(chunk) => {
                chunk.push(event, position);
                let linger = Duration::from_millis(CHUNK_LINGER_MS_MAX);
                self.due.get_or_insert_with(|| Instant::now() + linger);
            }
        }
    }

    /// Returns true if the buffer must be written before it takes more events.
    fn is_full(&self) -> bool {
        match &self.form {
            Form::Lines(lines) => lines.len() >= BATCH_BYTES_MAX,
            Form::Chunk(chunk) => chunk.len() >= RECORDED_CHUNK_EVENTS_MAX || chunk.is_full(),
        }
    }

    /// Returns true if it is time to write: always for lines, and for a full or overdue chunk.
    fn is_due(&self) -> bool {
        match self.form {
            Form::Lines(_) => true,
            Form::Chunk(_) => self.is_full() || self.due.is_some_and(|due| Instant::now() >= due),
        }
    }

    /// Moves the encoded events to `bytes` and resets the buffer.
    fn take(&mut self, bytes: &mut Vec<u8>) -> io::Result<()> {
        self.due = None;
        match &mut self.form {
            Form::Lines(lines) => {
                bytes.append(lines);
                Ok(())
            }
            Form::Chunk(chunk) => chunk.write(bytes),
        }
    }
}

/// Waits for the next event, or until `due` if it is set.
///
/// Waking a writer that is blocked in `recv` costs the caller several times as much as the rest of
/// recording. The writer therefore sleeps first, and blocks only if no event came meanwhile.
fn wait(
    queue: &Receiver<Placed>,
    linger: Duration,
    due: Option<Instant>,
) -> Result<Placed, RecvTimeoutError> {
    match queue.try_recv() {
        Ok(event) => return Ok(event),
        Err(TryRecvError::Disconnected) => return Err(RecvTimeoutError::Disconnected),
        Err(TryRecvError::Empty) if due.is_some_and(|due| Instant::now() >= due) => {
            return Err(RecvTimeoutError::Timeout);
        }
        Err(TryRecvError::Empty) => thread::sleep(linger),
    }
    match due {
        Some(due) => queue.recv_timeout(due.saturating_duration_since(Instant::now())),
        None => queue.recv().map_err(RecvTimeoutError::from),
    }
}

impl Recorded {
    fn add(&mut self, event: &Event) {
        self.events += 1;
        *match (event.process, event.kind) {
            (Process::Nemesis, _) => &mut self.faults,
            (_, EventType::Invoke) => &mut self.invoked,
            (_, EventType::Ok) => &mut self.ok,
            (_, EventType::Fail) => &mut self.fail,
            (_, EventType::Info) => &mut self.info,
        } += 1;
    }
}

// Takes the error by value for use with `map_err`.
fn write_error(error: io::Error) -> RecordError {
    RecordError::Write {
        kind: error.kind(),
        message: error.to_string(),
    }
}
