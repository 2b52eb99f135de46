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
pub use event::{Event, EventType, Process};
pub use events::{Events, List, Packed, Symbol};
pub use fault::{Fault, FaultPhase};
pub use formats::{
    CHUNK_EVENTS_MAX, CannotExpress, Encoding, Parts, ReadErrorKind, Tail, WriteError, compare,
    detect, left_out, read_mapped, write, write_binary, write_jsonl,
};
pub use history::{FailedCas, Header, RunInfo};
pub use kafka::{REBALANCE_LOG, SEEK_TO_BEGINNING};
pub use operations::{PackedOperation, Place, Turn, Turns};
pub use position::Position;
pub use recorder::{
    Completion, Invocation, RECORDED_CHUNK_EVENTS_MAX, RecordError, Recorded, Recorder,
};
pub use spans::FaultSpan;
pub use tuples::{NotTuples, Tuples};
pub use typed::{from_value, or_default, to_value};
pub use validate::{At, Contradiction, Inconsistency};
