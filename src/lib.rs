//! Whitewater starts a real cluster, injects faults, and checks the history of its clients.
//!
//! A [`plan`] describes a run. The [`controller`] executes it with the binaries that [`programs`]
//! finds, and [`store`] keeps the results. [`online`] checks the history during the run, [`judge`]
//! checks it against its [`criteria`] afterwards, and [`reports`] present the verdict. [`run`] does
//! all of these steps.

// Portable modules have parts that only a run uses.
#![cfg_attr(not(target_os = "linux"), allow(dead_code))]

#[doc(hidden)]
pub mod cli;
#[doc(hidden)]
pub mod judge;
#[doc(hidden)]
pub mod plan;
#[doc(hidden)]
pub mod store;
mod terminal;

mod compat;
mod exit;
mod import;
#[doc(hidden)]
pub mod interrupt;
mod notes;
mod notice;
mod options;
mod report;
mod run;
mod search;
mod units;

#[doc(hidden)]
pub use compat::*;
