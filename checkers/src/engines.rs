//! Decides whether one part of a history is linearizable.
//!
//! 1. `normalise` parses the operations and splits them into parts. `columns` does so for plain
//!    registers without unpacking them. Either gives a `subject`.
//! 2. `witness` tries the order of the system's own log.
//! 3. `dispatch` chooses among the model's monitor, the engines for `registers`, the counting
//!    arguments of `moves` and `replaced`, and the general `search`.
//!
//! `replay` verifies an order, and `repair` mends one that nearly fits. The [`oracle`] shares no
//! code with the others, and so can check them.

mod agree;
pub(crate) mod columns;
pub(crate) mod components;
pub(crate) mod dispatch;
pub(crate) mod elements;
pub(crate) mod moves;
pub(crate) mod normalise;
pub mod oracle;
pub(crate) mod registers;
pub(crate) mod repair;
pub(crate) mod replaced;
pub(crate) mod replay;
pub(crate) mod search;
mod single;
pub(crate) mod subject;
pub(crate) mod witness;

pub use agree::disagreement;
pub use single::{Engine, Registers};
