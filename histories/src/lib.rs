//! Histories of concurrent operations: events, the recorder and the file formats.
//!
//! A history is read ([`read`], [`read_file`]) or recorded ([`Recorder`]), and then validated
//! ([`History::validate`]). It has two views: operations ([`History::operations`]) and faults
//! ([`History::faults`]).

#[cfg(test)]
mod chance;
mod drains;
pub mod edn;
mod event;
mod events;
mod fault;
mod foreign;
mod formats;
#[cfg(any(test, feature = "fuzz"))]
pub mod fuzz;
mod history;
mod json;
mod numbers;
mod operations;
mod pairing;
mod position;
mod recorder;
mod scanner;
mod spans;
mod tuples;
mod typed;
mod validate;
mod value;

pub use event::{Event, EventType, Process};
pub use events::{EVENTS_MAX, Events, Iter, List, Packed, Symbol};
pub use fault::{Fault, FaultPhase, NotAFault};
pub use formats::{
    CHUNK_EVENTS_MAX, CannotExpress, Encoding, Format, HISTORY_BYTES_MAX, PartId, Parts, ReadError,
    ReadErrorKind, Splitter, Tail, UnknownFormat, VERSION, WriteError, compare, detect, left_out,
    open, read, read_file, write, write_binary, write_jsonl,
};
pub use history::{Header, History, Operation, Outcome, Point, RunInfo};
pub use operations::{FailedCas, OperationIter, Operations, PackedOperation, Place, Turn, Turns};
pub use position::Position;
pub use recorder::{
    CHUNK_LINGER_MS_MAX, Completion, Invocation, Observer, QUEUE_EVENTS_MAX,
    RECORDED_CHUNK_EVENTS_MAX, RecordError, Recorded, Recorder,
};
pub use spans::FaultSpan;
pub use tuples::{NotTuples, Tuples};
pub use typed::{from_value, to_value};
pub use validate::{At, Contradiction, Inconsistency};
pub use value::Value;
