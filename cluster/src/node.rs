//! A node's processes, from their specification to their exit.
//!
//! `spec` says what to run. `running` starts, kills, pauses and limits it, each time in a new `life`
//! below the init of `stage`, which serves the `held_calls`.
//! `piped` runs a program below the same init, without a cluster.

mod held_calls;
mod life;
pub(crate) mod log;
pub(crate) mod piped;
pub(crate) mod running;
pub(crate) mod spec;
pub(crate) mod stage;
mod temporary;
pub(crate) mod versions;

pub use crate::exit::{ExitCallback, NodeExit};
pub use spec::{Check, NodeCommand, NodeSpec, Readiness, User};
pub use versions::StartCallback;
