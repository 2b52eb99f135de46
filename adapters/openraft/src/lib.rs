//! Writes Whitewater's Raft trace for openraft, by wrapping a node's log store, state machine and
//! network. Import `Trace` from the module of your version. `README.md` shows the wiring.

mod event;
mod trace;
mod tracer;
#[cfg(feature = "v0_10")]
pub mod v0_10;
#[cfg(feature = "v0_9")]
pub mod v0_9;

pub use trace::{Trace, Traced, TracedPeer};
