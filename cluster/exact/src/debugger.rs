//! Debugs a replay from outside its sandbox.
//!
//! ```text
//! gdb ──remote protocol──► stub ──► timeline ──orders──► supervisor of the current replay
//! ```
//!
//! A supervisor can only run forward. To go back, the [`Timeline`] starts another replay, so gdb's
//! connection must end outside the sandbox.

pub(crate) mod protocol;
mod stub;
mod timeline;

pub use protocol::{Halt, Reason, Run, Scope, Sink, Thread, Trap, Writes, Written};
pub use stub::{Farewell, serve};
pub use timeline::{Aborted, Position, Replays, Timeline};
