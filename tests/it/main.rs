//! End to end: the real binary, real clusters of real processes, on loopback and in namespaces.
//!
//! `cargo test --test it` runs them. What a machine does not allow is skipped with its reason, and
//! fails if `WHITEWATER_NO_SKIPS` is set.

#![allow(clippy::unwrap_used)]

mod basics;
mod browser;
mod campaigns;
mod certificates;
mod clients;
mod clocks;
mod command_line;
mod convert;
mod crashes;
mod debugger;
mod definitions;
mod deterministic;
mod dialects;
mod disks;
mod docker;
mod environment_failures;
mod events;
mod evidence;
mod files;
mod groups;
mod habits;
mod hosts;
mod hosts_disturbed;
mod input;
mod inside;
mod interruptions;
mod jepsen_checks;
mod joining;
mod kafka;
mod kills;
mod known;
mod leftovers;
mod library;
mod life;
mod limits;
mod linux_guarantees;
mod localhost;
mod logs;
mod long;
mod maelstrom;
mod maelstrom_solutions;
mod members;
mod model_programs;
mod network;
mod nights;
mod obligations;
mod online;
mod pages;
mod problems;
mod processes;
mod raft_groups;
mod raft_trace;
mod records;
mod released;
mod replicas;
mod report;
mod runs;
mod scenarios;
mod schema;
mod screen;
mod serve;
mod sql;
mod stores;
mod stories;
mod support;
mod systems;
mod table;
mod tls;
mod upgrades;
mod workloads;
mod zoo;
