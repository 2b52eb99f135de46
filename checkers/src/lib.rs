//! Decides whether a correct system could have produced a history.
//!
//! [`judge::linearizability`] checks a history against a built-in model ([`models::ModelKind`]). It
//! returns a [`Verdict`], and explains a violation by a small [`results::Counterexample`].
//!
//! To check against your own model, implement [`Model`], which has a full example, and call
//! [`judge::linearizability_of`]. [`laws::check`] tests the model.
//!
//! This crate never panics on any input, touches the system, or runs without a limit. It reads the
//! clock only to enforce the time limit.
//!
//! ```
//! use checkers::judge::linearizability;
//! use checkers::models::{ModelKind, ModelOptions};
//! use checkers::results::Pattern;
//! use checkers::{Cancel, Limits, Verdict};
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
//! assert_eq!(shown.pattern, Some(Pattern::OutOfNowhere));
//! assert_eq!(
//!     shown.explanation,
//!     ["value out of nowhere: the read of 2 by process 1 returned a value that was never written"]
//! );
//! # Ok(())
//! # }
//! ```

// Imports run one way: each group uses only those below it.

pub mod analyses;
pub mod certificates;
pub mod laws;
pub mod live;
pub mod raft;

pub mod judge;
pub mod keys;

mod explain;

pub mod engines;

pub mod models;

mod model;
pub mod results;

mod groups;
mod limits;
mod registry;
mod sort;
mod words;

#[cfg(test)]
mod testing;

pub use analyses::{Consistency, Contention, starting_balances};
pub use engines::oracle;
pub use explain::describe_process;
pub use judge::{JudgeError, Judgement, linearizability_of};
pub use limits::{Cancel, Limits};
pub use model::{Access, RegisterView, abridged, brief};
pub use model::{Interval, Proposal};
pub use model::{Model, ModelError, NilReads};
pub use results::{Anomaly, Check, Counterexample, Findings, Pattern, Report, Verdict};
pub use results::{
    CoreOperation, Finding, Guarantee, Guarantees, Latency, StaleRead, Staleness, Standing,
};
