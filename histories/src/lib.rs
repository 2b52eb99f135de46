//! Histories of concurrent operations.
//!
//! [`read_file`] and [`read`] load a [`History`] in any [`Format`]. [`History::operations`] pairs
//! its events into [`Operations`], which the checkers take.
//!
//! ```
//! let text = "{:process 0, :type :invoke, :f :read}\n{:process 0, :type :ok, :f :read, :value 3}";
//! let history = histories::read("example", text.as_bytes(), None)?;
//! let operations = history.operations().to_vec();
//! assert_eq!(operations[0].output, histories::Value::Int(3));
//! # Ok::<(), histories::ReadError>(())
//! ```

#[cfg(test)]
mod chance;
mod drains;
pub mod edn;
pub mod envelope;
mod event;
mod events;
mod fault;
mod formats;
#[cfg(any(test, feature = "fuzz"))]
pub mod fuzz;
mod history;
mod json;
mod kafka;
mod naming;
mod numbers;
mod operations;
mod pairing;
mod patterns;
mod position;
mod recorder;
mod scanner;
mod spans;
mod tuples;
mod typed;
mod validate;
mod value;

pub use formats::{Format, ReadError, read, read_file, records};
pub use history::{History, Operation, Outcome, Point};
pub use operations::Operations;
pub use value::Value;

// For Whitewater's other crates.
pub use {
    event::{Event, EventType, Process},
    events::{EVENTS_MAX, Events, Iter, List, Packed, Symbol},
    fault::{Fault, FaultPhase, NotAFault},
    formats::{
        CHUNK_EVENTS_MAX, CannotExpress, Encoding, HISTORY_BYTES_MAX, Parts, ReadErrorKind, Tail,
        UnknownFormat, VERSION, WriteError, compare, detect, left_out, open, write, write_binary,
        write_jsonl,
    },
    history::{FailedCas, Header, RunInfo},
    kafka::{REBALANCE_LOG, SEEK_TO_BEGINNING},
    operations::{OperationIter, PackedOperation, Place, Turn, Turns},
    position::Position,
    recorder::{
        CHUNK_LINGER_MS_MAX, Completion, Invocation, Observer, QUEUE_EVENTS_MAX,
        RECORDED_CHUNK_EVENTS_MAX, RecordError, Recorded, Recorder,
    },
    spans::FaultSpan,
    tuples::{NotTuples, Tuples},
    typed::{from_value, or_default, to_value},
    validate::{At, Contradiction, Inconsistency},
};
