//! Operation generators, and clients for the protocols of the systems under test.
//!
//! - [`Workload`]: a mix of operations and the model that checks them. Each has its own file, and
//!   [`by_name`] looks one up.
//! - [`Generator`]: draws one client's operations from its own random stream, without I/O.
//! - [`KeyRing`]: the keys in use, shared by all clients of a run.
//! - [`Client`]: the interface to a system under test. [`clients`] has the implementations.
//!
//! This crate is independent of faults, and only [`clients`] uses the network.

mod append;
mod bank;
mod broadcast;
mod client;
pub mod clients;
mod counter;
mod drawn;
mod generator;
mod keys;
mod kv;
mod leader_election;
mod lock;
mod options;
mod pattern;
mod queue;
mod register;
mod set;
pub mod template;
mod txn;
mod unique_ids;
mod watch;
mod workload;

pub use append::APPEND;
pub use bank::{ACCOUNTS, BANK, INITIAL_BALANCE};
pub use broadcast::BROADCAST;
pub use client::{Client, Completion, Outcome};
pub use counter::COUNTER;
pub use drawn::ByWeight;
pub use keys::{KeyRing, SLOTS_MAX};
pub use kv::Kv;
pub use leader_election::LEADER_ELECTION;
pub use lock::{FENCED_LOCK, LOCK, Locks};
pub use options::{KeyChoice, Mix, Options, TransactionOptions, UnknownValues, Values};
pub use pattern::Pattern;
pub use queue::QUEUE;
pub use register::Register;
pub use set::SET;
pub use txn::{LIST_APPEND, RW_REGISTER, Transactions};
pub use unique_ids::UNIQUE_IDS;
pub use watch::Watch;
pub use workload::{
    ALL, Context, FINAL_READS_MAX, Generator, Invocation, UnknownWorkload, Workload, by_name,
};
