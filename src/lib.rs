#![doc = include_str!("../docs/library.md")]
// Portable modules have parts that only a run uses.
#![cfg_attr(not(target_os = "linux"), allow(dead_code))]

// The flow. Each folder imports only those above it.
mod plan;

#[doc(hidden)]
pub mod store;

mod notes;

mod judge;

mod report;

mod import;

mod run;

mod search;

mod peer;
mod serve;

#[doc(hidden)]
pub mod cli;

// What the folders share.
mod exit;
mod interrupt;
mod migrate;
mod notice;
mod options;
mod symptom;
mod terminal;
mod units;

mod library;

pub use library::*;
