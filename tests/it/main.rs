//! End to end: the real binary, real clusters of real processes, on loopback and in namespaces.
//!
//! `cargo test --test it` runs them. What a machine does not allow is skipped with its reason, and
//! fails where the environment has `CI`.

#![allow(clippy::unwrap_used)]

mod basics;
mod browser;
mod campaigns;
mod certificates;
mod clients;
mod clocks;
mod convert;
mod course;
mod definitions;
mod dialects;
mod disks;
mod docker;
mod engine;
mod evidence;
mod files;
mod hosts;
mod hosts_disturbed;
mod input;
mod kernel;
mod kills;
mod known;
mod lab;
mod library;
mod limits;
mod long;
mod machine;
mod maelstrom;
mod network;
mod nights;
mod online;
mod processes;
mod replicas;
mod report;
mod runs;
mod schema;
mod serve;
mod sql;
mod stops;
mod stores;
mod support;
mod systems;
mod upgrades;
mod workloads;
mod zoo;
