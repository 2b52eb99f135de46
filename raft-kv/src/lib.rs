//! The embedded system under test: a small but real Raft key-value server with one process per
//! node. Well-known protocol bugs can be switched on by name.
//!
//! - [`raft`] is consensus as a pure state machine, and [`kv`] is the replicated state. [`replica`]
//!   combines them and tracks pending client calls. None of these reads a clock or does I/O.
//! - [`storage`] handles the disk, `transport` the network and `server` the process.
//! - `invariants` states what must hold in a node, as assertions that `sdk` writes.
//! - `bugs` lists the switchable bugs, and [`cli`] is the command line.

// A part of Whitewater, not of its documented interface.

mod bugs;
pub mod cli;
mod invariants;
pub mod kv;
pub mod raft;
pub mod replica;
mod sdk;
mod server;
pub mod storage;
mod transport;

pub use bugs::{Bug, Bugs, Property, Recipe};
