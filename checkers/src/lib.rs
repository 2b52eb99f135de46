//! Decides whether a correct system could have produced a history.
//!
//! Checkers are pure functions of a history. The main one, [`linearizability`], has four steps:
//!
//! 1. A [`Model`] parses the operations and splits them into independent *parts* (`normalise`).
//! 2. The engines decide each part (`dispatch`, `search`).
//! 3. The decisions are combined into one [`Verdict`].
//! 4. A violation is explained by a small [`Counterexample`].
//!
//! [`assumptions`] checks whether the history could have revealed a violation at all. [`recovery`]
//! checks whether the system recovered from the faults. An [`Analysis`] checks a property other
//! than linearizability, for example that no acknowledged write was lost. [`Report::new`] combines
//! the checks, and the worst verdict wins.
//!
//! Use a built-in model ([`ModelKind`]) or write your own ([`Model`] has a full example). [`laws`]
//! tests a model's hints.
//!
//! This crate never panics on any input, touches the system, or runs without a limit. It reads the
//! clock only to enforce the time limit.
//!
//! ```
//! use checkers::{Cancel, Limits, ModelKind, ModelOptions, Verdict, linearizability};
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let recorded = br#"{"process":0,"type":"invoke","f":"write","key":"x","value":1}
//! {"process":0,"type":"ok","f":"write","key":"x"}
//! {"process":1,"type":"invoke","f":"read","key":"x"}
//! {"process":1,"type":"ok","f":"read","key":"x","value":2}
//! "#;
//! let history = histories::read("recorded", recorded, None)?; // or histories::read_file
//! let (operations, options) = (history.operations(), ModelOptions::new(ModelKind::Register));
//! let judged = linearizability(&operations, &options, &Limits::default(), &Cancel::new())?;
//! assert_eq!(judged.check.verdict, Verdict::Invalid);
//! let shown = judged.counterexample.ok_or("a violation has one")?;
//! for (core, lane) in shown.core.iter().zip(checkers::lanes(&shown, 40)) {
//!     println!("{:>8} {lane}", core.operation.f);
//! }
//! assert_eq!(
//!     shown.explanation,
//!     ["value out of nowhere: the read of 2 by process 1 returned a value that was never written"]
//! );
//! # Ok(())
//! # }
//! ```

mod analyses;
mod assumptions;
pub mod certificate;
mod columns;
mod components;
mod counterexample;
mod dispatch;
pub mod engines;
mod erased;
mod explain;
mod findings;
mod groups;
pub mod laws;
mod limits;
mod linearizability;
mod model;
mod models;
mod monitors;
mod moves;
mod normalise;
mod numbered;
mod online;
pub mod oracle;
mod recovery;
mod registers;
mod repair;
mod replaced;
mod replicas;
mod search;
mod subject;
#[cfg(test)]
mod testing;
mod verdict;
mod weaker;
mod witness;
mod words;

pub use analyses::{
    Analysis, AnalysisContext, Consistency, OnlinePositions, UnknownAnalysis, UnknownConsistency,
    starting_balances,
};
pub use assumptions::{Contention, assumptions};
pub use counterexample::{CoreOperation, Counterexample};
pub use explain::{Pattern, lanes};
pub use findings::{Anomaly, Findings, Latency, Witness};
pub use limits::{Cancel, Limits};
pub use linearizability::{JudgeError, Judgement, linearizability, linearizability_of};
pub use model::{Marks, Model, ModelError, Monitored, Moves, NilReads, Touches};
pub use models::{
    AppendList, AppendListOp, Bank, BankOp, Counter, CounterOp, Element, Fence, FencedLock,
    FencedLockOp, FifoQueue, FifoQueueOp, Hold, InitialError, Kv, KvOp, ModelKind, ModelOptions,
    MultiRegister, Mutex, MutexOp, Owner, Pile, PriorityQueue, PriorityQueueOp, ReentrantMutex,
    ReentrantMutexOp, Register, RegisterOp, Set, SetOp, Stack, StackOp, Transaction, Transfer,
    UnknownModel, Versioned, VersionedOp, VersionedRegister,
};
pub use online::{Online, OnlineLimit, OnlineLimits, OnlineUndecided, OnlineViolation};
pub use recovery::recovery;
pub use registers::{Access, RegisterView};
pub use replicas::{durability, replicas};
pub use verdict::{Check, Report, Verdict};
pub use weaker::{Finding, Guarantee, Guarantees, StaleRead, Staleness, Standing};
