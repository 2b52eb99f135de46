//! Runs nodes on remote hosts over SSH.
//!
//! The user's `ssh` command connects, with their configuration and ssh-agent. Nothing is installed
//! on a host. Each connection first transfers this executable, unless the host has it cached, and
//! then carries requests to it as the *agent* of one node. The agent reuses the local code
//! ([`Cluster`](crate::Cluster) in plain mode), so process, limit and clock faults work the same
//! way. It cuts links with its own table in the host's nf_tables.
//!
//! When the connection closes for any reason, the agent undoes its changes and removes its folder.
//! It records each change beforehand, so its guardian can clean up if the agent is killed, and
//! [`heal`] can if the guardian is killed too.
//!
//! * [`Host`]: how a host is named, reached and addressed.
//! * [`Remote`]: a cluster with a node on each of several hosts, as [`faults::Target`].
//! * [`examine`] checks the hosts' capabilities. [`heal`] removes the leftovers of dead runs.
//! * [`docker`]: the same in containers of a Docker engine.

pub use cluster::{NodePlace, Remote, Shell};
pub use error::RemoteError;
pub use host::Host;
pub use launch::{HostOptions, RemoteNode, RemoteNodes};
pub use survey::{HostFacts, examine, heal, heal_here};
pub use wire::Healed;

pub(crate) mod agent;
mod cluster;
mod command;
pub mod docker;
mod duplicates;
mod error;
mod executable;
mod host;
mod launch;
mod ledger;
mod leftovers;
mod logs;
mod netem;
mod opening;
mod placement;
mod session;
mod ssh;
mod survey;
mod tools;
mod wire;
