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

pub(crate) use docker::bundled;

use std::net::{Ipv4Addr, UdpSocket};
use std::time::Duration;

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
mod net;
mod netem;
mod opening;
mod session;
mod ssh;
mod survey;
mod tools;
mod wire;

/// An agent assumes that its controller is dead after this long without a request. A live
/// controller requests logs several times a second.
const SILENCE_LIMIT: Duration = Duration::from_secs(60);

/// Returns the local source address used to reach `peer`. Sends no packets.
fn source_towards(peer: Ipv4Addr) -> std::io::Result<Ipv4Addr> {
    // Connecting a UDP socket picks its address from the routing table. Any port will do.
    let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?;
    socket.connect((peer, 9))?;
    match socket.local_addr()? {
        std::net::SocketAddr::V4(address) => Ok(*address.ip()),
        std::net::SocketAddr::V6(address) => Err(std::io::Error::other(format!(
            "packets to {peer} come from {address}"
        ))),
    }
}
